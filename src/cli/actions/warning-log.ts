/** Remembers which warnings each schedule has reported, so that a run with nothing to do does not repeat them every night. */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { readJsonFile } from '../../engine/json-file.ts';
import type { NotificationMessage } from '../../model/notifications/message.ts';
import type { StateStore } from '../../ports/store.ts';

const path = 'reported-warnings.json';
const logSchema = z.array(z.object({ source: z.string(), atMs: z.number(), warnings: z.array(z.string()) }));

/** A lasting warning is repeated once a week. The interval is a little shorter, because runs do not end at the same minute each day. */
const repeatAfterMs = 6.5 * 86_400_000;

export interface WarningReport {
  readonly message: Pick<NotificationMessage, 'kind' | 'schedule' | 'atMs'>;
  readonly warnings: readonly Warning[];
  /** True if the message is sent whatever its warnings are. */
  readonly isSentAnyway: boolean;
}

export interface Warning {
  readonly subject: string;
  readonly text: string;
}

/** Records the current warnings, and returns whether their message is due: one of them is new, or the last message is a week old. */
export async function claimWarnings(store: StateStore, { message, warnings, isSentAnyway }: WarningReport): Promise<boolean> {
  const log = (await readJsonFile(store, path, logSchema)) ?? [];
  const source = `${message.kind}/${message.schedule ?? ''}`;
  const last = log.find((entry) => entry.source === source);
  const ids = warnings.map(getWarningId);
  if (ids.length === 0 && last === undefined) return isSentAnyway;
  const isKnown = last !== undefined && Math.abs(message.atMs - last.atMs) < repeatAfterMs && ids.every((id) => last.warnings.includes(id));
  const isDue = isSentAnyway || (ids.length > 0 && !isKnown);
  // A warning that has ended is forgotten, so that it is reported at once if it returns.
  const current = ids.length === 0 ? [] : [{ source, atMs: isDue ? message.atMs : (last?.atMs ?? message.atMs), warnings: ids }];
  await store.write(path, `${JSON.stringify([...log.filter((entry) => entry !== last), ...current])}\n`);
  return isDue;
}

/** A count or an age changes from night to night without making a warning new. The digits within a name, such as pve2, do count. */
function getWarningId({ subject, text }: Warning): string {
  const withoutCounts = text.replaceAll(/(?<![\w.:+~-])\d+(\.\d+)? (%|[a-zA-Z]+)/g, '#');
  return createHash('sha256').update(`${subject}\n${withoutCounts}`).digest('hex').slice(0, 16);
}
