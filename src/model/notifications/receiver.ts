/** Receivers of notifications, with their secrets: never print them as a whole. */
import { isSeverityAtLeast, type NotificationMessage, type NotificationKind, type NotificationSeverity } from './message.ts';

export type NotificationReceiver = MailReceiver | DiscordReceiver | NtfyReceiver | GotifyReceiver | WebhookReceiver;

interface ReceiverBase {
  readonly name: string;
  /** Messages below it are not sent. */
  readonly severity: NotificationSeverity;
  /** Only these kinds; empty means all. */
  readonly about: readonly NotificationKind[];
}

export interface MailReceiver extends ReceiverBase {
  readonly kind: 'mail';
  readonly to: readonly [string, ...string[]];
  readonly from?: string;
  /** Missing: by the sendmail of the node. */
  readonly smtp?: SmtpServer;
}

export interface SmtpServer {
  readonly host: string;
  readonly port: number;
  /** `starttls` is demanded, not merely offered. */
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
  /** Without a path at its end. */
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
  /** Missing: the whole message as JSON. */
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

/** The result of one attempt. `later`: try again, after `afterMs` if the receiver said so. `refused`: the same would be refused again. */
export type DeliveryResult =
  | { readonly kind: 'delivered' }
  | { readonly kind: 'later'; readonly why: string; readonly afterMs?: number }
  | { readonly kind: 'refused'; readonly why: string };
