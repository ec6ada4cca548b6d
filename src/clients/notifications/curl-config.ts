/**
 * Writes notifications as a curl config file, so that a node without proxroll can send them. A file is used instead of arguments because
 * URLs and headers contain secrets. Source: `man curl`, --config and --next.
 */
import { formatMailSubject, formatPlainTextBody, type NotificationMessage } from '../../model/notifications/message.ts';
import type { MailReceiver } from '../../model/notifications/receiver.ts';
import type { HttpRequest } from '../../ports/http.ts';

export type CurlNotification =
  | { readonly request: HttpRequest }
  | { readonly mail: MailReceiver & { readonly smtp: object }; readonly message: NotificationMessage };

/** These options keep curl quiet and make it retry after temporary failures. */
const commonOptions = [
  'silent',
  'show-error',
  'fail',
  'globoff',
  formatOption('max-time', '30'),
  formatOption('retry', '5'),
  'retry-connrefused',
  formatOption('output', '/dev/null'),
];

/**
 * Builds a curl config file that sends the notifications, or returns `undefined` if there are none.
 *
 * @param caPath - The file with the certificates for the receivers that have their own CA.
 */
export function buildCurlConfig(notifications: readonly CurlNotification[], caPath: string): string | undefined {
  if (notifications.length === 0) return undefined;
  const transfers = notifications.map((notification) => {
    const [{ trusts }, options] =
      'request' in notification
        ? [notification.request, buildHttpOptions(notification.request)]
        : [notification.mail.smtp, buildMailOptions(notification.mail, notification.message)];
    return [...commonOptions, ...(trusts === undefined ? [] : [formatOption('cacert', caPath)]), ...options].join('\n');
  });
  return `${transfers.join('\nnext\n')}\n`;
}

function buildHttpOptions({ method, url, headers = {}, body }: HttpRequest): readonly string[] {
  return [
    formatOption('url', url),
    formatOption('request', method),
    ...Object.entries(headers).map(([name, value]) => formatOption('header', `${name}: ${value}`)),
    ...(body === undefined ? [] : [formatOption('data-raw', body)]),
  ];
}

function buildMailOptions({ to, from, smtp }: MailReceiver, message: NotificationMessage): readonly string[] {
  if (smtp === undefined) return [];
  const { host, port, tls, login } = smtp;
  const sender = from ?? `root@${message.host}`;
  return [
    formatOption('url', `${tls === 'implicit' ? 'smtps' : 'smtp'}://${host.includes(':') ? `[${host}]` : host}:${port}`),
    ...(tls === 'starttls' ? ['ssl-reqd'] : []),
    ...(login === undefined ? [] : [formatOption('user', `${login.user}:${login.password}`)]),
    formatOption('mail-from', sender),
    ...to.map((address) => formatOption('mail-rcpt', address)),
    formatOption('header', `From: ${sender}`),
    formatOption('header', `To: ${to.join(', ')}`),
    formatOption('header', `Subject: ${formatMailSubject(message).replaceAll(/[^\x20-\x7e]/g, '?')}`),
    formatOption('header', 'Auto-Submitted: auto-generated'),
    formatOption('form-string', `=${formatPlainTextBody(message)}\n`),
  ];
}

function formatOption(name: string, value: string): string {
  const escaped = value
    .replaceAll('\\', '\\\\')
    .replaceAll('"', '\\"')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')
    .replaceAll('\t', '\\t');
  return `${name} = "${escaped}"`;
}
