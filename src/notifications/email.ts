/**
 * Renders a notification as an e-mail with a plain-text and an HTML part. The HTML uses only simple elements and inline styles, which all mail
 * clients support.
 */
import { escapeHtml } from '../report/html/markup.ts';
import { formatBytes, mib } from '../model/text/format.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import {
  getShownSeverity,
  formatMailSubject,
  formatNotificationSubject,
  type NotificationMessage,
  type NotificationSeverity,
} from '../model/notifications/message.ts';
import type { MailReceiver } from '../model/notifications/receiver.ts';
import type { MailMessage } from '../ports/mail.ts';
import { formatDateTime } from '../report/terminal/time-format.ts';
import { isDestructiveCommand } from '../model/text/destructive-commands.ts';
import type { TextPart } from '../model/text/rich-text.ts';
import {
  formatMailBlock,
  formatParts,
  getDetailsCommand,
  getHeadline,
  listMailBlocks,
  type MailBlock,
} from '../model/notifications/layout.ts';
import { separateDestructiveCommands, splitAdvice } from '../model/text/advice-parts.ts';

/** Encoding enlarges an attachment by more than a third, and mail servers commonly limit a message to 10 MB. */
const maxAttachmentBytes = 5 * mib;

/**
 * Builds the e-mail for a notification.
 *
 * @param receiver - If it has no `from` address, the sender is root at this node.
 * @param report - The run's HTML report, which is attached unless it is too large.
 */
export function buildEmail(receiver: Pick<MailReceiver, 'to' | 'from'>, original: NotificationMessage, report?: string): MailMessage {
  const message = { ...original, outcome: getHeadline(original) };
  const blocks = original.plain === undefined ? listBlocksOfFields(original) : listMailBlocks(original);
  const bytes = Buffer.byteLength(report ?? '');
  const attachmentNote =
    report === undefined
      ? ''
      : bytes <= maxAttachmentBytes
        ? 'The report is attached.'
        : `The report is too large to attach (${formatBytes(bytes)}).`;
  return {
    from: receiver.from ?? `proxroll <root@${message.host}>`,
    to: receiver.to,
    // A line break in the subject would start a new header.
    subject: toSingleLine(formatMailSubject(message)),
    text: `${[formatNotificationSubject(message), ...blocks.map(formatMailBlock), formatParts(buildFooter(message, attachmentNote)), ...formatTextLinks(message)].join('\n\n')}\n`,
    html: renderEmailHtml(message, blocks, attachmentNote),
    atMs: message.atMs,
    ...(report === undefined || bytes > maxAttachmentBytes
      ? {}
      : { attached: { name: `proxroll-${message.run ?? 'run'}.html`, html: report } }),
  };
}

/** Lays out a message that has no paragraphs. */
function listBlocksOfFields({ text, facts }: NotificationMessage): readonly MailBlock[] {
  return [{ name: '', value: text }, ...facts]
    .filter(({ value }) => value !== '')
    .map(({ name, value }) => ({
      lead: name && `${toSingleLine(name)}:`,
      isEmphasized: true,
      parts: separateDestructiveCommands(splitAdvice(value)),
    }));
}

function formatTextLinks({ links = [] }: NotificationMessage): readonly string[] {
  return links.length === 0 ? [] : [links.map(({ label, url }) => `${label}: ${url}`).join('\n')];
}

/** These background colours are dark enough for white text. */
const severityColours: Readonly<Record<NotificationSeverity, string>> = { info: '#1f6f43', warning: '#8a4b00', error: '#a3201d' };
const severityLabels: Readonly<Record<NotificationSeverity, string>> = {
  info: 'information',
  warning: 'warning',
  error: 'action needed',
};

function renderEmailHtml(message: NotificationMessage, blocks: readonly MailBlock[], attachmentNote: string): string {
  const { outcome, cluster, host, links = [] } = message;
  const severity = getShownSeverity(message);
  const anchors = links.map(({ label, url }) => `<a href="${escapeHtml(url)}" style="color:#0b57d0;">${escapeHtml(label)}</a>`);
  const where = cluster === '' || cluster === host ? host : `${cluster}, ${host}`;
  const rows = blocks.map(({ lead, isEmphasized, parts }) => {
    const heading = isEmphasized && lead !== '' ? `<b>${escapeHtml(lead)}</b>` : escapeHtml(lead);
    return `<div style="padding:7px 0;">${heading} ${renderParts(parts)}</div>`;
  });
  return [
    '<!doctype html>',
    '<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">',
    `<meta name="color-scheme" content="light"><title>${escapeHtml(formatNotificationSubject(message))}</title></head>`,
    '<body style="margin:0;padding:8px;background:#eef0f3;color:#1b1f24;font:15px/1.5 system-ui,-apple-system,\'Segoe UI\',Roboto,sans-serif;">',
    '<table role="presentation" style="width:100%;max-width:640px;margin:0 auto;border-collapse:collapse;table-layout:fixed;word-wrap:break-word;background:#ffffff;">',
    `<tr><td style="padding:14px 16px;background:${severityColours[severity]};color:#ffffff;">`,
    `<div style="font-size:13px;">${escapeHtml(where)} · ${severityLabels[severity]}</div>`,
    `<h1 style="margin:2px 0 0;font-size:19px;line-height:1.3;font-weight:600;">${escapeHtml(outcome)}</h1></td></tr>`,
    rows.length === 0 ? '' : `<tr><td style="padding:8px 16px;">${rows.join('')}</td></tr>`,
    anchors.length === 0 ? '' : `<tr><td style="padding:4px 16px;font-weight:600;">${anchors.join(' · ')}</td></tr>`,
    `<tr><td style="padding:10px 16px 14px;font-size:13px;color:#57606a;">${renderParts(buildFooter(message, attachmentNote))}</td></tr>`,
    '</table></body></html>',
    '',
  ]
    .filter((line, index, all) => line !== '' || index === all.length - 1)
    .join('\n');
}

/** A long command scrolls, because a wrapped one looks like two. */
function renderParts(parts: readonly TextPart[]): string {
  const style =
    'margin:4px 0 8px;padding:6px 8px;font:13px/1.4 ui-monospace,Menlo,Consolas,monospace;white-space:pre;word-wrap:normal;overflow-x:auto;color:#1b1f24;';
  return parts
    .map(({ kind, text }) => {
      if (kind === 'prose') return `${escapeHtml(text)} `;
      const colours = isDestructiveCommand(text)
        ? `background:#fdf0ef;border-left:3px solid ${severityColours.error};`
        : 'background:#eef0f3;';
      return `<pre style="${style}${colours}">${escapeHtml(text)}</pre>`;
    })
    .join('');
}

function buildFooter(message: NotificationMessage, attachmentNote: string): readonly TextPart[] {
  const { host, atMs, reportUrl } = message;
  const text = `proxroll wrote this on ${host} at ${formatDateTime(atMs)}. ${attachmentNote}`.trimEnd();
  if (reportUrl !== undefined || message.kind === 'test' || message.kind === 'not-back') return [{ kind: 'prose', text }];
  return [
    { kind: 'prose', text: `${text} For details, run:` },
    { kind: 'command', text: getDetailsCommand(message) },
  ];
}
