/** Helpers for sending the service's stderr output to journald with the right priorities. */
import { fstatSync } from 'node:fs';
import type { Level } from 'pino';

/** These are the syslog priorities from sd-daemon(3). */
const priorities: Readonly<Record<Level, number>> = { fatal: 2, error: 3, warn: 4, info: 6, debug: 7, trace: 7 };

/** journald strips this prefix from a line and stores it as the priority that `journalctl -p` filters by. */
export function formatJournaldPriorityPrefix(level: Level): string {
  return `<${priorities[level]}>`;
}

/**
 * Checks that a file descriptor is the journal stream that systemd gave this process. JOURNAL_STREAM being set is not enough, because a
 * child process with redirected output inherits it too (systemd.exec(5)).
 *
 * @param journalStream The value of JOURNAL_STREAM, a device and an inode such as `8:12345`.
 */
export function isConnectedToJournald(journalStream: string | undefined, descriptor: number): boolean {
  if (journalStream === undefined) return false;
  const { dev, ino } = fstatSync(descriptor, { bigint: true });
  return journalStream === `${dev}:${ino}`;
}
