/**
 * Renders a notification as an e-mail with a plain-text and an HTML part. The HTML uses only simple elements and inline styles, which all mail
 * clients support.
 */
import { formatBytes, mib } from '../model/text/format.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import {
  sanitizeNotification,
  formatMailSubject,
  formatNotificationSubject,
  type NotificationMessage,
  type NotificationSeverity,
} from '../model/notifications/message.ts';
import type { MailReceiver } from '../model/notifications/receiver.ts';
import type { MailMessage } from '../ports/mail.ts';
import { formatDateTime } from '../report/terminal/time-format.ts';
import { isDestructiveCommand } from '../model/text/destructive-commands.ts';
import { splitFact, splitText } from './message-parts.ts';
import type { TextPart } from '../model/text/rich-text.ts';

interface MailSection {
  readonly name: string;
  readonly parts: readonly TextPart[];
}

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
  const sections = original.facts.map((fact) => ({ name: toSingleLine(fact.name), parts: splitFact(fact) }));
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
    text: `${[formatNotificationSubject(message), ...formatTextBody(message, sections), ...formatTextLinks(message), formatTextParts(buildFooter(message, attachmentNote))].join('\n\n')}\n`,
    html: renderEmailHtml(message, sections, attachmentNote),
    atMs: message.atMs,
    ...(report === undefined || bytes > maxAttachmentBytes
      ? {}
      : { attached: { name: `proxroll-${message.run ?? 'run'}.html`, html: report } }),
  };
}

function formatTextBody({ text, run }: NotificationMessage, sections: readonly MailSection[]): readonly string[] {
  const lines = sections.map(({ name, parts }) => {
    const section = `${name}:${parts[0]?.kind === 'command' ? '\n' : ' '}${formatTextParts(parts)}`;
    return section.includes('\n') ? `${section}\n` : section;
  });
  return [formatTextParts(splitText(text)), lines.join('\n').trimEnd(), run === undefined ? '' : `run ${run}`].filter(
    (part) => part !== '',
  );
}

function formatTextParts(parts: readonly TextPart[]): string {
  return parts.map(({ kind, text }, index) => `${kind === 'command' ? '    ' : index === 0 ? '' : '  '}${text}`).join('\n');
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

function renderEmailHtml(message: NotificationMessage, sections: readonly MailSection[], attachmentNote: string): string {
  const { outcome, text, severity, cluster, host, links = [] } = message;
  const anchors = links.map(({ label, url }) => `<a href="${escapeHtml(url)}" style="color:#0b57d0;">${escapeHtml(label)}</a>`);
  const where = cluster === '' || cluster === host ? host : `${cluster}, ${host}`;
  // A name stands above its value, because two columns leave a phone no room for a command.
  const rows = sections.map(
    ({ name, parts }) => `<div style="padding:8px 0;border-top:1px solid #d9dde3;"><b>${escapeHtml(name)}</b>${renderParts(parts)}</div>`,
  );
  return [
    '<!doctype html>',
    '<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">',
    `<meta name="color-scheme" content="light"><title>${escapeHtml(formatNotificationSubject(message))}</title></head>`,
    '<body style="margin:0;padding:8px;background:#eef0f3;color:#1b1f24;font:15px/1.5 system-ui,-apple-system,\'Segoe UI\',Roboto,sans-serif;">',
    '<table role="presentation" style="width:100%;max-width:640px;margin:0 auto;border-collapse:collapse;table-layout:fixed;word-wrap:break-word;background:#ffffff;">',
    `<tr><td style="padding:14px 16px;background:${severityColours[severity]};color:#ffffff;">`,
    `<div style="font-size:13px;">${escapeHtml(where)} · ${severityLabels[severity]}</div>`,
    `<h1 style="margin:2px 0 0;font-size:19px;line-height:1.3;font-weight:600;">${escapeHtml(outcome)}</h1></td></tr>`,
    text === '' ? '' : `<tr><td style="padding:14px 16px 0;">${renderParts(splitText(text))}</td></tr>`,
    rows.length === 0 ? '' : `<tr><td style="padding:14px 16px;font-size:14px;">${rows.join('')}</td></tr>`,
    anchors.length === 0 ? '' : `<tr><td style="padding:4px 16px;font-weight:600;">${anchors.join(' · ')}</td></tr>`,
    `<tr><td style="padding:10px 16px 14px;font-size:13px;color:#57606a;">${renderParts(buildFooter(message, attachmentNote))}</td></tr>`,
    '</table></body></html>',
    '',
  ]
    .filter((line, index, all) => line !== '' || index === all.length - 1)
    .join('\n');
}

/** A long command wraps on the screen, but is still copied as one line. */
function renderParts(parts: readonly TextPart[]): string {
  const style = 'margin:4px 0 8px;padding:6px 8px;font:13px/1.4 ui-monospace,Menlo,Consolas,monospace;white-space:pre-wrap;color:#1b1f24;';
  return parts
    .map(({ kind, text }) => {
      if (kind === 'prose') return `<div>${escapeHtml(text)}</div>`;
      const colours = isDestructiveCommand(text)
        ? `background:#fdf0ef;border-left:3px solid ${severityColours.error};`
        : 'background:#eef0f3;';
      return `<pre style="${style}${colours}">${escapeHtml(text)}</pre>`;
    })
    .join('');
}

function buildFooter({ host, atMs, run, facts }: NotificationMessage, attachmentNote: string): readonly TextPart[] {
  const text = `proxroll on ${host}, ${formatDateTime(atMs)}${attachmentNote === '' ? '' : `; ${attachmentNote}`}`;
  if (run === undefined || facts.some(({ name }) => name === 'report')) return [{ kind: 'prose', text }];
  return [
    { kind: 'prose', text: `${text}; for details:` },
    { kind: 'command', text: 'proxroll status' },
    { kind: 'command', text: `proxroll report ${run}` },
  ];
}

function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}
