/** Makes a single attempt to deliver a notification, using the client for the receiver's type. Retries are left to the notifier. */
import { buildCurlConfig, type CurlNotification } from '../clients/notifications/curl-config.ts';
import { parseDiscordResponse, buildDiscordProbeRequest, buildDiscordRequest } from '../clients/notifications/discord.ts';
import { parseTelegramResponse, buildTelegramProbeRequest, buildTelegramRequest } from '../clients/notifications/telegram.ts';
import { parseGotifyResponse, buildGotifyProbeRequest, buildGotifyRequest } from '../clients/notifications/gotify.ts';
import { parseNtfyResponse, buildNtfyProbeRequest, buildNtfyRequest } from '../clients/notifications/ntfy.ts';
import { describeHttpResponse, notificationTimeoutMs } from '../clients/core/web-service.ts';
import { parseWebhookResponse, buildWebhookProbeRequest, buildWebhookRequest } from '../clients/notifications/webhook.ts';
import { sanitizeNotification, type NotificationMessage, type NotificationKind } from '../model/notifications/message.ts';
import {
  receiverAcceptsMessage,
  type DeliveryResult,
  type MailReceiver,
  type NotificationReceiver,
} from '../model/notifications/receiver.ts';
import { HttpRequestError, type HttpClient, type HttpResponse, type HttpRequest } from '../ports/http.ts';
import { MailError, type Mailer, type MailTransport } from '../ports/mail.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { buildNodeDownNotification } from './run-messages.ts';
import { buildEmail } from './email.ts';
import { getRebootAlertCaPath } from '../clients/linux/systemd/unit-names.ts';
import { toReadableNotification } from '../model/notifications/layout.ts';

export interface NotificationTransports {
  readonly http: HttpClient;
  readonly mail: Mailer;
}

/** Returns the HTML report of a run with secrets removed, or `undefined` if it cannot be generated. */
export type HtmlRunReportLoader = (run: string) => Promise<string | undefined>;

/** E-mails of these kinds have the HTML report attached. */
const kindsWithReport: readonly NotificationKind[] = ['paused', 'drained', 'failed', 'finished', 'abandoned'];

/** The timeout is long because mail servers can be slow to accept a message. */
const mailTimeoutMs = 30_000;

type HttpReceiver = Exclude<NotificationReceiver, MailReceiver>;

interface ReceiverClient {
  readonly request: (message: NotificationMessage) => HttpRequest;
  /** Builds a request that checks the receiver without posting a message. */
  readonly probe: () => HttpRequest;
  readonly delivery: (response: HttpResponse) => DeliveryResult;
}

function getReceiverClient(receiver: HttpReceiver): ReceiverClient {
  switch (receiver.kind) {
    case 'discord':
      return {
        request: (message) => buildDiscordRequest(receiver, message),
        probe: () => buildDiscordProbeRequest(receiver),
        delivery: parseDiscordResponse,
      };
    case 'ntfy':
      return {
        request: (message) => buildNtfyRequest(receiver, message),
        probe: () => buildNtfyProbeRequest(receiver),
        delivery: parseNtfyResponse,
      };
    case 'gotify':
      return {
        request: (message) => buildGotifyRequest(receiver, message),
        probe: () => buildGotifyProbeRequest(receiver),
        delivery: parseGotifyResponse,
      };
    case 'telegram':
      return {
        request: (message) => buildTelegramRequest(receiver, message),
        probe: () => buildTelegramProbeRequest(receiver),
        delivery: parseTelegramResponse,
      };
    case 'webhook':
      return {
        request: (message) => buildWebhookRequest(receiver, message),
        probe: () => buildWebhookProbeRequest(receiver),
        delivery: parseWebhookResponse,
      };
    default:
      return receiver satisfies never;
  }
}

export function buildNotificationRequest(receiver: HttpReceiver, message: NotificationMessage): HttpRequest {
  const worded = receiver.kind === 'webhook' ? message : toReadableNotification(message, 'push');
  return getReceiverClient(receiver).request(sanitizeNotification(worded));
}

/**
 * Sends one notification. Network and server errors are returned rather than thrown.
 *
 * @returns The outcome. Its `why` may quote the server, so it must be redacted before it is shown.
 */
export async function deliverNotification(
  receiver: NotificationReceiver,
  message: NotificationMessage,
  { http, mail }: NotificationTransports,
  loadReport?: HtmlRunReportLoader,
): Promise<DeliveryResult> {
  try {
    if (receiver.kind === 'mail') {
      const report = message.run === undefined || !kindsWithReport.includes(message.kind) ? undefined : await loadReport?.(message.run);
      await mail.send(buildEmail(receiver, message, report), getMailTransport(receiver), mailTimeoutMs);
      return { kind: 'delivered' };
    }
    const { links, ...unlinked } = message;
    const interpret = getReceiverClient(receiver).delivery;
    const delivery = interpret(await http.send(buildNotificationRequest(receiver, message)));
    if (delivery.kind !== 'refused' || links === undefined) return delivery;
    // Discord rejects a message that links to a host name without a dot, such as https://pve1:8006, so it is sent again without links.
    return interpret(await http.send(buildNotificationRequest(receiver, unlinked)));
  } catch (error) {
    if (error instanceof HttpRequestError)
      return { kind: error.kind === 'certificate' || error.kind === 'dry-run' ? 'refused' : 'later', why: error.message };
    if (error instanceof MailError)
      return { kind: /^(certificate|login|refused)$/.test(error.kind) ? 'refused' : 'later', why: describeMailFailure(receiver, error) };
    throw error;
  }
}

/**
 * Checks that a receiver is usable, without sending it a message.
 *
 * @returns A description of the problem, or `undefined` if there is none.
 */
export async function probeNotificationReceiver(
  receiver: NotificationReceiver,
  { http, mail }: NotificationTransports,
): Promise<string | undefined> {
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

/** A generic webhook may answer the probe with any status, so any response counts as success. */
function findProbeProblem(receiver: NotificationReceiver, response: HttpResponse): string | undefined {
  if (receiver.kind === 'webhook' || (response.status >= 200 && response.status < 300)) return undefined;
  if (receiver.kind === 'discord' && (response.status === 401 || response.status === 404))
    return `${describeHttpResponse(response)}: this webhook no longer exists`;
  if (receiver.kind === 'ntfy' && response.status === 401) return `${describeHttpResponse(response)}: the server rejected the access token`;
  if (receiver.kind === 'telegram' && (response.status === 401 || response.status === 404))
    return `${describeHttpResponse(response)}: Telegram rejected the bot token`;
  if (receiver.kind === 'telegram' && response.status === 400)
    return `${describeHttpResponse(response)}: the bot does not know this chat; check chat_id, and send the bot a message first`;
  return describeHttpResponse(response);
}

function getMailTransport({ smtp }: MailReceiver): MailTransport {
  return smtp === undefined ? { kind: 'sendmail' } : { kind: 'smtp', ...smtp };
}

const httpFailureTexts: Readonly<Record<HttpRequestError['kind'], string>> = {
  unreachable: 'cannot be reached',
  certificate: 'has an untrusted TLS certificate',
  'no-answer': 'does not respond',
  'dry-run': 'was not contacted (dry run)',
};

const mailFailureTexts: Readonly<Record<MailError['kind'], string>> = {
  unreachable: 'cannot be reached',
  'no-answer': 'does not respond',
  later: 'is not accepting email at the moment',
  certificate: 'does not offer TLS with a trusted certificate',
  login: 'refused the login',
  refused: 'refused the email',
};

function describeMailFailure(receiver: NotificationReceiver, { kind, message }: MailError): string {
  const where = receiver.kind === 'mail' && receiver.smtp !== undefined ? `${receiver.smtp.host}:${receiver.smtp.port}` : 'sendmail';
  return `${where} ${mailFailureTexts[kind]}: ${message}`;
}

/**
 * Builds the curl configuration with which a peer node sends an alert if the node that runs proxroll does not come back from its reboot.
 *
 * Receivers that use sendmail are omitted, because the script on the peer node sends those e-mails without curl.
 *
 * @returns The file's contents including secrets, or `undefined` if no receiver remains.
 */
export function buildNodeDownAlertCurlConfig(
  receivers: readonly NotificationReceiver[],
  state: RunState,
  peer: string,
  waitedMs: number,
): string | undefined {
  const message = buildNodeDownNotification(state, peer, waitedMs);
  return buildCurlConfig(
    receivers
      .filter((receiver) => receiverAcceptsMessage(receiver, message))
      .flatMap((receiver): readonly CurlNotification[] => {
        if (receiver.kind !== 'mail') return [{ request: buildNotificationRequest(receiver, message) }];
        const { smtp } = receiver;
        return smtp === undefined ? [] : [{ mail: { ...receiver, smtp }, message: toReadableNotification(message, 'mail') }];
      }),
    getRebootAlertCaPath(state.run),
  );
}

/** Joins the certificates of the receivers' CA files. Anything else in those files is left out, because the peer's copy is not secret. */
export function bundleReceiverCertificates(receivers: readonly NotificationReceiver[]): string | undefined {
  const certificates = receivers
    .flatMap((receiver) => (receiver.kind === 'mail' ? receiver.smtp?.trusts : 'trusts' in receiver ? receiver.trusts : undefined) ?? [])
    .flatMap((text) => text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []);
  return certificates.length === 0 ? undefined : `${[...new Set(certificates)].join('\n')}\n`;
}
