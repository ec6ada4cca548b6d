/** Mail, through an SMTP server or the sendmail of the node. */
import type { SmtpServer } from '../model/notifications/receiver.ts';

export interface MailMessage {
  readonly from: string;
  readonly to: readonly string[];
  readonly subject: string;
  readonly text: string;
  readonly html: string;
  readonly atMs: number;
  readonly attached?: { readonly name: string; readonly html: string };
}

export type MailTransport = { readonly kind: 'sendmail' } | ({ readonly kind: 'smtp' } & SmtpServer);

export interface Mailer {
  /** Resolves when the letter was accepted; it may not be delivered yet. @throws MailError */
  send(letter: MailMessage, way: MailTransport, deadlineMs: number): Promise<void>;
  /** Only logs in. @throws MailError */
  probe(way: MailTransport, deadlineMs: number): Promise<void>;
}

/**
 * `unreachable`, `no-answer`, `later`: worth another try. `certificate`, `login`, `refused`: the same would be refused again. `certificate`: also if
 * the server does not offer the TLS that was asked for.
 */
export type MailErrorKind = 'unreachable' | 'no-answer' | 'later' | 'certificate' | 'login' | 'refused';

export class MailError extends Error {
  override readonly name = 'MailFailure';
  /** @param detail may contain secrets that the server repeats */
  constructor(
    readonly kind: MailErrorKind,
    detail: string,
    options?: { readonly cause?: unknown },
  ) {
    super(detail, options);
  }
}
