/** The outbox holds each message, once for each receiver, until it has arrived there. These rules bound it. */
import { notificationSeverities, type NotificationKind, type NotificationMessage } from '../model/notifications/message.ts';
import { formatDateTime } from '../report/terminal/time-format.ts';
import { rich } from '../model/text/rich-text.ts';
import { sortParagraphs, type Paragraph } from '../model/notifications/paragraph.ts';

export interface OutboxEntry {
  readonly id: string;
  readonly receiver: string;
  /** It is set while a process is delivering the message. */
  readonly claimedAtMs?: number | undefined;
  readonly message: NotificationMessage;
}

/** No method rejects. Each returns false if the file cannot be used. */
export interface Outbox {
  hasEntries(): Promise<boolean>;
  update(change: (entries: readonly OutboxEntry[]) => readonly OutboxEntry[]): Promise<boolean>;
}

const hourMs = 3_600_000;
/** After this time, the process that has claimed a message is assumed to have died. */
const claimTimeoutMs = hourMs / 4;
const maxEntriesPerReceiver = 20;
const maxAgeMs = 14 * 24 * hourMs;
/** These messages describe a moment, and would mislead later. */
const maxAgeMsByKind: Readonly<Partial<Record<NotificationKind, number>>> = {
  started: hourMs,
  reboot: hourMs,
  drained: hourMs,
  planned: 24 * hourMs,
};

/** Drops what is too old. If a receiver still has too many messages, the least severe go first, and among those the oldest. */
export function pruneOutbox(entries: readonly OutboxEntry[], nowMs: number): readonly OutboxEntry[] {
  const fresh = entries.filter(({ message }) => Math.abs(nowMs - message.atMs) <= (maxAgeMsByKind[message.kind] ?? maxAgeMs));
  const getRank = ({ message }: OutboxEntry): number => notificationSeverities.indexOf(message.severity);
  const counts = new Map<string, number>();
  const kept = new Set<OutboxEntry>();
  for (const entry of [...fresh].sort((a, b) => getRank(a) - getRank(b)).reverse()) {
    const count = counts.get(entry.receiver) ?? 0;
    if (count < maxEntriesPerReceiver) kept.add(entry);
    counts.set(entry.receiver, count + 1);
  }
  return fresh.filter((entry) => kept.has(entry));
}

export function isUnclaimed({ claimedAtMs }: OutboxEntry, nowMs: number): boolean {
  return claimedAtMs === undefined || Math.abs(nowMs - claimedAtMs) >= claimTimeoutMs;
}

export function markAsDelayed(message: NotificationMessage): NotificationMessage {
  const time = formatDateTime(message.atMs);
  const note = `This notification of ${time} could not be delivered earlier, and may be out of date.`;
  const [first, ...rest] = sortParagraphs(message.plain ?? []);
  const lead: Paragraph | undefined = first && {
    level: first.level,
    headline: `${first.headline} (delayed notification of ${time.slice(0, 10)})`,
    fullHeadline: `This notification could not be delivered on ${time}, and may be out of date`,
    advice: [{ text: 'Before you act on it, see what is still open', command: 'proxroll status' }],
    members: [
      { headline: `This is what it said: ${first.fullHeadline ?? first.headline}`, details: first.details, advice: first.advice },
      ...(first.members ?? []),
    ],
  };
  return { ...message, text: message.text === '' ? note : rich`${note} ${message.text}`, ...(lead && { plain: [lead, ...rest] }) };
}
