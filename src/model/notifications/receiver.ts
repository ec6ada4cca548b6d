/** Types for notification receivers. They contain secrets, so a receiver must never be printed as a whole. */
import { isSeverityAtLeast, type NotificationMessage, type NotificationTopic, type NotificationSeverity } from './message.ts';

export type NotificationReceiver = MailReceiver | DiscordReceiver | NtfyReceiver | GotifyReceiver | TelegramReceiver | WebhookReceiver;

interface ReceiverBase {
  readonly name: string;
  /** Notifications with a lower severity are not sent. */
  readonly severity: NotificationSeverity;
  /** The topics to send. An empty list means all of them. */
  readonly about: readonly NotificationTopic[];
}

export interface MailReceiver extends ReceiverBase {
  readonly kind: 'mail';
  readonly to: readonly [string, ...string[]];
  readonly from?: string;
  /** If this is missing, mail is sent through the node's sendmail. */
  readonly smtp?: SmtpServer;
}

export interface SmtpServer {
  readonly host: string;
  readonly port: number;
  /** With `starttls`, the connection fails if the server does not offer TLS. */
  readonly tls: 'starttls' | 'implicit' | 'none';
  readonly login?: { readonly user: string; readonly password: string };
  readonly trusts?: string;
}

export interface DiscordReceiver extends ReceiverBase {
  readonly kind: 'discord';
  readonly url: string;
}

export interface NtfyReceiver extends ReceiverBase {
  readonly kind: 'ntfy';
  /** The URL of the ntfy server, without the topic. */
  readonly server: string;
  readonly topic: string;
  readonly token?: string;
  readonly click?: string;
  readonly trusts?: string;
}

export interface GotifyReceiver extends ReceiverBase {
  readonly kind: 'gotify';
  readonly server: string;
  readonly token: string;
  readonly trusts?: string;
}

export interface TelegramReceiver extends ReceiverBase {
  readonly kind: 'telegram';
  /** The URL of the Bot API server. */
  readonly server: string;
  readonly token: string;
  readonly chatId: string;
}

export interface WebhookReceiver extends ReceiverBase {
  readonly kind: 'webhook';
  readonly url: string;
  readonly method: 'POST' | 'PUT';
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string;
  /** The body template. If it is missing, the whole notification is sent as JSON. */
  readonly template?: string;
  readonly trusts?: string;
}

/** The topics of the mail that root gets without any configuration. */
export const defaultTopics: readonly NotificationTopic[] = [
  'planned',
  'own-reboot',
  'paused',
  'drained',
  'failed',
  'blocked',
  'result',
  'not-back',
];

/** What decides which messages a receiver gets. It is known even if the receiver's secrets cannot be read. */
export type Subscriber = Pick<NotificationReceiver, 'name' | 'kind' | 'severity' | 'about'>;

type RoutedMessage = Pick<NotificationMessage, 'kind' | 'severity' | 'isOwnReboot' | 'hadEmptyPlan' | 'followsUp' | 'isRoutine'>;
type Subscription = Pick<NotificationReceiver, 'severity' | 'about'> & Partial<Pick<NotificationReceiver, 'kind'>>;

export function receiverAcceptsMessage(receiver: Subscription, message: RoutedMessage): boolean {
  const { severity, about } = receiver;
  if (message.kind === 'test') return true;
  if (message.followsUp?.some((alarm) => receiverAcceptsMessage(receiver, alarm)) === true) return true;
  if (message.isRoutine === true && !wantsRoutineMessages(receiver)) return false;
  return (
    isSeverityAtLeast(message.severity, severity) && (about.length === 0 || listTopics(message).some((topic) => about.includes(topic)))
  );
}

function wantsRoutineMessages({ kind, about }: Subscription): boolean {
  return kind === 'webhook' || (about.length > 0 && [...about].sort().join() !== [...defaultTopics].sort().join());
}

function listTopics({ kind, severity, isOwnReboot, hadEmptyPlan }: RoutedMessage): readonly NotificationTopic[] {
  if (isOwnReboot === true) return [kind, 'own-reboot'];
  if (kind === 'abandoned') return [kind, 'result'];
  // A forgotten node suspends all runs, so its reminder also goes to those who want to know when runs wait for them.
  if (kind === 'drained' && severity !== 'info') return [kind, 'paused'];
  if (kind === 'unhealthy') return [kind, 'failed', 'problems'];
  if (kind !== 'finished') return [kind];
  // A finished run with a failed machine also counts as `failed`.
  if (severity === 'error') return [kind, 'result', 'failed'];
  return hadEmptyPlan === true && severity === 'info' ? [kind] : [kind, 'result'];
}

/**
 * The result of one delivery attempt. `later` means that the delivery should be retried, after `afterMs` if the receiver asked for a delay.
 * `refused` means that a retry would fail too.
 */
export type DeliveryResult =
  | { readonly kind: 'delivered' }
  | { readonly kind: 'later'; readonly why: string; readonly afterMs?: number }
  | { readonly kind: 'refused'; readonly why: string };
