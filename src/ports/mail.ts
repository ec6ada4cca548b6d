/** The interface for sending mail through an SMTP server or the node's sendmail. */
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
  /**
   * Resolves when the mail has been accepted, which may be before it is delivered.
   *
   * @throws MailError
   */
  send(letter: MailMessage, method: MailTransport, deadlineMs: number): Promise<void>;
  /**
   * Tests the connection and the login without sending anything.
   *
   * @throws MailError
   */
  probe(method: MailTransport, deadlineMs: number): Promise<void>;
}

/**
 * Says why an e-mail could not be sent. The errors `unreachable`, `no-answer` and `later` are temporary and worth retrying; the others are
 * permanent. `certificate` is also used if the server does not offer the required TLS.
 */
export type MailErrorKind = 'unreachable' | 'no-answer' | 'later' | 'certificate' | 'login' | 'refused';

export class MailError extends Error {
  override readonly name = 'MailError';
  /** The detail may contain secrets that the server echoed, so it must be redacted before it is shown. */
  constructor(
    readonly kind: MailErrorKind,
    detail: string,
    options?: { readonly cause?: unknown },
  ) {
    super(detail, options);
  }
}
