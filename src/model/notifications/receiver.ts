/** Types for notification receivers. They contain secrets, so a receiver must never be printed as a whole. */
import { isSeverityAtLeast, type NotificationMessage, type NotificationKind, type NotificationSeverity } from './message.ts';

export type NotificationReceiver = MailReceiver | DiscordReceiver | NtfyReceiver | GotifyReceiver | WebhookReceiver;

interface ReceiverBase {
  readonly name: string;
  /** Notifications with a lower severity are not sent. */
  readonly severity: NotificationSeverity;
  /** The kinds of notification to send. An empty list means all kinds. */
  readonly about: readonly NotificationKind[];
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

export function receiverAcceptsMessage(
  { severity, about }: Pick<NotificationReceiver, 'severity' | 'about'>,
  message: Pick<NotificationMessage, 'kind' | 'severity'>,
): boolean {
  if (message.kind === 'test') return true;
  // A finished run with a failed machine also counts as `failed`.
  const kinds = message.kind === 'finished' && message.severity === 'error' ? (['finished', 'failed'] as const) : [message.kind];
  return isSeverityAtLeast(message.severity, severity) && (about.length === 0 || kinds.some((kind) => about.includes(kind)));
}

/**
 * The result of one delivery attempt. `later` means that the delivery should be retried, after `afterMs` if the receiver asked for a delay.
 * `refused` means that a retry would fail too.
 */
export type DeliveryResult =
  | { readonly kind: 'delivered' }
  | { readonly kind: 'later'; readonly why: string; readonly afterMs?: number }
  | { readonly kind: 'refused'; readonly why: string };
