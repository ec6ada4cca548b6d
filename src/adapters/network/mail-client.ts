/** Sends mail over SMTP with nodemailer, or through the local sendmail. nodemailer is only loaded when it is first needed. */
import type { Transporter } from 'nodemailer';
import { MailError, type MailMessage, type Mailer, type MailErrorKind, type MailTransport } from '../../ports/mail.ts';
import { LocalProgramError, runLocalProgram } from '../process/local-program.ts';

/** Every mail transfer agent in Debian installs sendmail at this path. */
const sendmailPath = '/usr/sbin/sendmail';

export function createMailClient(sendmail = sendmailPath): Mailer {
  return {
    async send(mail, transportConfig, deadlineMs) {
      if (transportConfig.kind === 'sendmail') return sendWithSendmail(sendmail, mail, deadlineMs);
      await withTransport(transportConfig, deadlineMs, (transport) => transport.sendMail(buildMailOptions(mail)));
    },
    async probe(transportConfig, deadlineMs) {
      if (transportConfig.kind === 'smtp') return withTransport(transportConfig, deadlineMs, (transport) => transport.verify());
      const { access, constants } = await import('node:fs/promises');
      await access(sendmail, constants.X_OK).catch(() => {
        throw new MailError('refused', `there is no ${sendmail} on this node`);
      });
    },
  };
}

function buildMailOptions({ from, to, subject, text, html, atMs, attached }: MailMessage) {
  return {
    from,
    to: [...to],
    subject,
    text,
    html,
    date: new Date(atMs),
    // Prevents out-of-office replies (RFC 3834).
    headers: { 'Auto-Submitted': 'auto-generated' },
    ...(attached === undefined
      ? {}
      : { attachments: [{ filename: attached.name, content: attached.html, contentType: 'text/html; charset=utf-8' }] }),
    disableFileAccess: true,
    disableUrlAccess: true,
  };
}

async function withTransport(
  { host, port, tls, login, trusts }: Extract<MailTransport, { kind: 'smtp' }>,
  deadlineMs: number,
  use: (transport: Transporter) => Promise<unknown>,
): Promise<void> {
  const { createTransport } = await import('nodemailer');
  const transport = createTransport({
    host,
    port,
    secure: tls === 'implicit',
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'none',
    connectionTimeout: deadlineMs,
    greetingTimeout: deadlineMs,
    socketTimeout: deadlineMs,
    ...(login === undefined ? {} : { auth: { user: login.user, pass: login.password } }),
    ...(trusts === undefined ? {} : { tls: { ca: trusts } }),
  });
  const timeoutSignal = AbortSignal.timeout(deadlineMs);
  try {
    await Promise.race([
      use(transport as Transporter),
      new Promise<never>((_resolve, reject) =>
        timeoutSignal.addEventListener(
          'abort',
          () => reject(new MailError('no-answer', `no answer within ${Math.round(deadlineMs / 1000)} s`)),
          {
            once: true,
          },
        ),
      ),
    ]);
  } catch (error) {
    throw error instanceof MailError ? error : toSmtpFailure(error);
  } finally {
    transport.close();
  }
}

interface SmtpError extends Error {
  readonly code?: string;
  readonly responseCode?: number;
}

function toSmtpFailure(error: unknown): MailError {
  const { message, code = '', responseCode } = error as SmtpError;
  return new MailError(classifySmtpError(code, message, responseCode), message.split('\n')[0] ?? '');
}

/**
 * Classifies an SMTP failure by the error codes and messages of nodemailer and OpenSSL, and by the SMTP reply code: 4xx is temporary and
 * 5xx is permanent (RFC 5321).
 */
function classifySmtpError(code: string, message: string, responseCode: number | undefined): MailErrorKind {
  if (code === 'ETLS' || /certificate|altname|self.signed|SSL routines|wrong version number/i.test(message)) return 'certificate';
  if (code === 'EAUTH' || code === 'ENOAUTH') return responseCode !== undefined && responseCode < 500 ? 'later' : 'login';
  if (responseCode !== undefined) return responseCode < 500 ? 'later' : 'refused';
  if (/ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_/.test(`${code} ${message}`) || code === 'EDNS') return 'unreachable';
  return code === 'EENVELOPE' || code === 'EMESSAGE' || code === 'ECONFIG' ? 'refused' : 'no-answer';
}

/**
 * Passes a mail to the local sendmail. Its exit code 0 only means that the mail was queued, and 75 means a temporary failure (EX_TEMPFAIL
 * in sysexits.h).
 */
async function sendWithSendmail(program: string, mail: MailMessage, deadlineMs: number): Promise<void> {
  const { createTransport } = await import('nodemailer');
  const composer = createTransport({ streamTransport: true, buffer: true, newline: 'unix' });
  const { message, envelope } = await composer.sendMail(buildMailOptions({ ...mail, to: [] }));
  const from = typeof envelope.from === 'string' ? envelope.from : mail.from;
  // The `-i` option stops sendmail from treating a line with a single dot as the end of the message.
  const args = ['-i', '-B', '8BITMIME', '-f', from, '--', ...mail.to];
  // We write the To header ourselves, because nodemailer drops addresses without a domain, such as root.
  const input = `To: ${mail.to.join(', ')}\n${(message as Buffer).toString()}`;
  const { exitCode, stderr } = await runLocalProgram([program, ...args], { input, timeoutMs: deadlineMs }).catch((error: unknown) => {
    throw error instanceof LocalProgramError ? toMailFailure(error, program, deadlineMs) : error;
  });
  if (exitCode === 0) return;
  const lastErrorLine = stderr.trim().split('\n').at(-1) ?? '';
  throw new MailError(
    exitCode === 75 ? 'later' : 'refused',
    `sendmail failed with exit code ${exitCode}${lastErrorLine === '' ? '' : `: ${lastErrorLine}`}`,
  );
}

function toMailFailure({ kind, detail }: LocalProgramError, program: string, timeoutMs: number): MailError {
  if (kind === 'not-found') return new MailError('refused', `there is no ${program} on this node`);
  if (kind === 'timeout') return new MailError('no-answer', `sendmail did not finish within ${Math.round(timeoutMs / 1000)} s`);
  return new MailError('later', kind === 'killed' ? `sendmail was ${detail}` : `sendmail ${detail}`);
}
