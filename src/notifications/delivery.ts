/** One message to one receiver, one attempt: which client speaks to which kind, and what its answer means. */
import { buildCurlConfig, type CurlNotification } from '../clients/notifications/curl-config.ts';
import { parseDiscordResponse, buildDiscordProbe, buildDiscordRequest } from '../clients/notifications/discord.ts';
import { parseGotifyResponse, buildGotifyProbe, buildGotifyRequest } from '../clients/notifications/gotify.ts';
import { parseNtfyResponse, buildNtfyProbe, buildNtfyRequest } from '../clients/notifications/ntfy.ts';
import { describeHttpResponse, notificationTimeoutMs } from '../clients/core/web-service.ts';
import { parseWebhookResponse, buildWebhookProbe, buildWebhookRequest } from '../clients/notifications/webhook.ts';
import { sanitizeNotification, type NotificationMessage, type NotificationKind } from '../model/notifications/message.ts';
import {
  receiverAcceptsMessage,
  type DeliveryResult,
  type MailReceiver,
  type NotificationReceiver,
} from '../model/notifications/receiver.ts';
import { HttpRequestError, type Http, type HttpResponse, type HttpRequest } from '../ports/http.ts';
import { MailError, type Mailer, type MailTransport } from '../ports/mail.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { buildNodeDownMessage } from './run-messages.ts';
import { buildEmail } from './email.ts';

/** How a message leaves the node. */
export interface NotificationTransports {
  readonly http: Http;
  readonly mail: Mailer;
}

/** @returns the report page of a run, free of secrets; nothing where it cannot be made */
export type ReportHtmlLoader = (run: string) => Promise<string | undefined>;

/** Mails of these kinds have the report attached. */
const kindsWithReport: readonly NotificationKind[] = ['paused', 'failed', 'finished', 'abandoned'];

/** A mail server may think about a letter for a while. */
const mailTimeoutMs = 30_000;

type HttpReceiver = Exclude<NotificationReceiver, MailReceiver>;

interface ReceiverClient {
  readonly request: (message: NotificationMessage) => HttpRequest;
  /** Asks it without telling it anything. */
  readonly probe: () => HttpRequest;
  readonly delivery: (answer: HttpResponse) => DeliveryResult;
}

function getReceiverClient(receiver: HttpReceiver): ReceiverClient {
  switch (receiver.kind) {
    case 'discord':
      return {
        request: (message) => buildDiscordRequest(receiver, message),
        probe: () => buildDiscordProbe(receiver),
        delivery: parseDiscordResponse,
      };
    case 'ntfy':
      return {
        request: (message) => buildNtfyRequest(receiver, message),
        probe: () => buildNtfyProbe(receiver),
        delivery: parseNtfyResponse,
      };
    case 'gotify':
      return {
        request: (message) => buildGotifyRequest(receiver, message),
        probe: () => buildGotifyProbe(receiver),
        delivery: parseGotifyResponse,
      };
    case 'webhook':
      return {
        request: (message) => buildWebhookRequest(receiver, message),
        probe: () => buildWebhookProbe(receiver),
        delivery: parseWebhookResponse,
      };
    default:
      return receiver satisfies never;
  }
}

export function buildNotificationRequest(receiver: HttpReceiver, message: NotificationMessage): HttpRequest {
  return getReceiverClient(receiver).request(sanitizeNotification(message));
}

/** Never throws for what may go wrong on the way; `why` may repeat what a server said, and must be redacted before it is shown. */
export async function deliverNotification(
  receiver: NotificationReceiver,
  message: NotificationMessage,
  { http, mail }: NotificationTransports,
  pageOf?: ReportHtmlLoader,
): Promise<DeliveryResult> {
  try {
    if (receiver.kind === 'mail') {
      const page = message.run === undefined || !kindsWithReport.includes(message.kind) ? undefined : await pageOf?.(message.run);
      await mail.send(buildEmail(receiver, message, page), getMailTransport(receiver), mailTimeoutMs);
      return { kind: 'delivered' };
    }
    const { links, ...unlinked } = message;
    const read = getReceiverClient(receiver).delivery;
    const delivery = read(await http.send(buildNotificationRequest(receiver, message)));
    if (delivery.kind !== 'refused' || links === undefined) return delivery;
    // Discord refuses a message because of a link to a name without a dot, such as https://pve1:8006.
    return read(await http.send(buildNotificationRequest(receiver, unlinked)));
  } catch (error) {
    if (error instanceof HttpRequestError)
      return { kind: error.kind === 'certificate' || error.kind === 'dry-run' ? 'refused' : 'later', why: error.message };
    if (error instanceof MailError)
      return { kind: /^(certificate|login|refused)$/.test(error.kind) ? 'refused' : 'later', why: describeMailFailure(receiver, error) };
    throw error;
  }
}

/** Whether the receiver could be told, found out without telling it anything. @returns what is wrong, or nothing */
export async function probeReceiver(receiver: NotificationReceiver, { http, mail }: NotificationTransports): Promise<string | undefined> {
  try {
    if (receiver.kind === 'mail') {
      await mail.probe(getMailTransport(receiver), notificationTimeoutMs);
      return undefined;
    }
    return findProbeProblem(receiver, await http.send(getReceiverClient(receiver).probe()));
  } catch (error) {
    if (error instanceof HttpRequestError) return `${httpFailureTexts[error.kind]}: ${error.message}`;
    if (error instanceof MailError) return describeMailFailure(receiver, error);
    throw error;
  }
}

/** A webhook's root may answer whatever it likes: that it answers is enough. */
function findProbeProblem(receiver: NotificationReceiver, answer: HttpResponse): string | undefined {
  if (receiver.kind === 'webhook' || (answer.status >= 200 && answer.status < 300)) return undefined;
  if (receiver.kind === 'discord' && (answer.status === 401 || answer.status === 404))
    return `${describeHttpResponse(answer)}: there is no such webhook any more`;
  if (receiver.kind === 'ntfy' && answer.status === 401) return `${describeHttpResponse(answer)}: the server does not know this token`;
  return describeHttpResponse(answer);
}

function getMailTransport({ smtp }: MailReceiver): MailTransport {
  return smtp === undefined ? { kind: 'sendmail' } : { kind: 'smtp', ...smtp };
}

const httpFailureTexts: Readonly<Record<HttpRequestError['kind'], string>> = {
  unreachable: 'cannot be reached',
  certificate: 'has a certificate that is not trusted',
  'no-answer': 'does not answer',
  'dry-run': 'was not asked',
};

const mailFailureTexts: Readonly<Record<MailError['kind'], string>> = {
  unreachable: 'cannot be reached',
  'no-answer': 'does not answer',
  later: 'cannot take mail now',
  certificate: 'offers no TLS that can be trusted',
  login: 'refused the login',
  refused: 'refused the mail',
};

function describeMailFailure(receiver: NotificationReceiver, { kind, message }: MailError): string {
  const where = receiver.kind === 'mail' && receiver.smtp !== undefined ? `${receiver.smtp.host}:${receiver.smtp.port}` : 'sendmail';
  return `${where} ${mailFailureTexts[kind]}: ${message}`;
}

/**
 * The messages that another node sends when the one proxroll runs on does not come back.
 * @returns the file that the peer gives to curl, secrets included; nothing without receivers. The guard itself sends mail by sendmail. Servers
 * that are trusted by a file are left out, because the peer does not have that file.
 */
export function buildNodeDownCurlConfig(
  receivers: readonly NotificationReceiver[],
  state: RunState,
  peer: string,
  waitedMs: number,
): string | undefined {
  const message = buildNodeDownMessage(state, peer, waitedMs);
  return buildCurlConfig(
    receivers
      .filter((receiver) => receiverAcceptsMessage(receiver, message))
      .flatMap((receiver): readonly CurlNotification[] => {
        if (receiver.kind !== 'mail') {
          const request = buildNotificationRequest(receiver, message);
          return request.trusts === undefined ? [{ request }] : [];
        }
        const { smtp } = receiver;
        return smtp === undefined || smtp.trusts !== undefined ? [] : [{ mail: { ...receiver, smtp }, message }];
      }),
  );
}
