/**
 * Renders a notification as an e-mail with a plain-text and an HTML part. The HTML uses only tables and inline styles, which all mail
 * clients support.
 */
import { formatBytes, mib } from '../model/text/format.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import {
  sanitizeNotification,
  formatMailSubject,
  formatPlainTextBody,
  formatNotificationSubject,
  type NotificationMessage,
  type NotificationSeverity,
} from '../model/notifications/message.ts';
import type { MailReceiver } from '../model/notifications/receiver.ts';
import type { MailMessage } from '../ports/mail.ts';
import { formatDateTime } from '../report/terminal/time-format.ts';

/** Encoding enlarges an attachment by more than a third, and mail servers commonly limit a message to 10 MB. */
const maxAttachmentBytes = 5 * mib;

/**
 * Builds the e-mail for a notification.
 *
 * @param receiver - If it has no `from` address, the sender is root at this node.
 * @param report - The run's HTML report, which is attached unless it is too large.
 */
export function buildEmail(receiver: Pick<MailReceiver, 'to' | 'from'>, original: NotificationMessage, report?: string): MailMessage {
  const message = sanitizeNotification(original);
  const bytes = Buffer.byteLength(report ?? '');
  const attachmentNote =
    report === undefined
      ? ''
      : bytes <= maxAttachmentBytes
        ? 'the report is attached'
        : `the report is too large to attach (${formatBytes(bytes)})`;
  return {
    from: receiver.from ?? `proxroll <root@${message.host}>`,
    to: receiver.to,
    // A line break in the subject would start a new header.
    subject: toSingleLine(formatMailSubject(message)),
    text: `${[formatNotificationSubject(message), formatPlainTextBody(message), ...formatTextLinks(message), formatFooter(message, attachmentNote)].join('\n\n')}\n`,
    html: renderEmailHtml(message, attachmentNote),
    atMs: message.atMs,
    ...(report === undefined || bytes > maxAttachmentBytes
      ? {}
      : { attached: { name: `proxroll-${message.run ?? 'run'}.html`, html: report } }),
  };
}

/**
 * Formats the notification's links as one paragraph, omitting URLs that the email text already contains. Returns an empty list if no link
 * remains.
 */
function formatTextLinks({ links = [], facts }: NotificationMessage): readonly string[] {
  const lines = links.filter(({ url }) => !facts.some(({ value }) => value === url)).map(({ label, url }) => `${label}: ${url}`);
  return lines.length === 0 ? [] : [lines.join('\n')];
}

/** These background colours are dark enough for white text. */
const severityColours: Readonly<Record<NotificationSeverity, string>> = { info: '#1f6f43', warning: '#8a4b00', error: '#a3201d' };
const severityLabels: Readonly<Record<NotificationSeverity, string>> = {
  info: 'information',
  warning: 'warning',
  error: 'action needed',
};

function renderEmailHtml(message: NotificationMessage, attachmentNote: string): string {
  const { outcome, text, facts, severity, cluster, host, links = [] } = message;
  const anchors = links.map(({ label, url }) => `<a href="${escapeHtml(url)}" style="color:#0b57d0;">${escapeHtml(label)}</a>`);
  const where = cluster === '' || cluster === host ? host : `${cluster}, ${host}`;
  const cell = 'padding:8px 12px;border-top:1px solid #d9dde3;vertical-align:top;text-align:left;';
  const rows = facts.map(
    ({ name, value }) =>
      `<tr><th scope="row" style="${cell}font-weight:600;white-space:nowrap;">${escapeHtml(name)}</th><td style="${cell}">${escapeHtml(value)}</td></tr>`,
  );
  return [
    '<!doctype html>',
    '<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">',
    `<meta name="color-scheme" content="light"><title>${escapeHtml(formatNotificationSubject(message))}</title></head>`,
    '<body style="margin:0;padding:16px;background:#eef0f3;color:#1b1f24;font:15px/1.5 system-ui,-apple-system,\'Segoe UI\',Roboto,sans-serif;">',
    '<table role="presentation" style="width:100%;max-width:640px;margin:0 auto;border-collapse:collapse;background:#ffffff;">',
    `<tr><td style="padding:14px 16px;background:${severityColours[severity]};color:#ffffff;">`,
    `<div style="font-size:13px;">${escapeHtml(where)} · ${severityLabels[severity]}</div>`,
    `<h1 style="margin:2px 0 0;font-size:19px;line-height:1.3;font-weight:600;">${escapeHtml(outcome)}</h1></td></tr>`,
    text === '' ? '' : `<tr><td style="padding:14px 16px 0;">${escapeHtml(text)}</td></tr>`,
    rows.length === 0
      ? ''
      : `<tr><td style="padding:14px 4px;"><table style="width:100%;border-collapse:collapse;font-size:14px;">${rows.join('')}</table></td></tr>`,
    anchors.length === 0 ? '' : `<tr><td style="padding:4px 16px;font-weight:600;">${anchors.join(' · ')}</td></tr>`,
    `<tr><td style="padding:10px 16px 14px;font-size:13px;color:#57606a;">${escapeHtml(formatFooter(message, attachmentNote))}</td></tr>`,
    '</table></body></html>',
    '',
  ]
    .filter((line, index, all) => line !== '' || index === all.length - 1)
    .join('\n');
}

function formatFooter({ host, atMs, run }: NotificationMessage, attachmentNote: string): string {
  const more = run === undefined ? [] : [`for details: proxroll status, proxroll report ${run}`];
  return [`proxroll on ${host}, ${formatDateTime(atMs)}`, ...(attachmentNote === '' ? [] : [attachmentNote]), ...more].join('; ');
}

function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}
