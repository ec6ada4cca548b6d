/** Passes from a command to the service who asked for its start and why, and which package lists the command has just refreshed. */
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { sanitizeRunReason } from '../../model/run/audit.ts';
import type { StateStore } from '../../ports/store.ts';
import { parseUserName } from './control-requests.ts';
import type { CompletedListRefresh } from '../../model/run/list-refresh.ts';

export const requesterPath = 'asked-by';

export interface Requester {
  readonly by?: string;
  readonly reason?: string;
  readonly refreshed?: readonly CompletedListRefresh[];
  /** The unfinished run that the command is about. */
  readonly run?: string;
}

/** The file is also written for an unknown user, because its absence means that the service was started with `systemctl start`. */
export async function saveRequester(store: StateStore, { by = '', reason = '', refreshed = [], run }: Requester): Promise<void> {
  const details = [
    ...(refreshed.length === 0 && run === undefined ? [] : [JSON.stringify(refreshed)]),
    ...(run === undefined ? [] : [run]),
  ];
  await store.write(requesterPath, [by, reason, ...details, ''].join('\n'));
}

export async function clearRequester(store: StateStore): Promise<void> {
  await store.remove(requesterPath);
}

/** Returns who asked for this start of the service. The file is then deleted, because someone else may start the service next time. */
export async function readAndClearRequester(store: StateStore): Promise<Requester | undefined> {
  const text = await store.read(requesterPath);
  await clearRequester(store);
  if (text === undefined) return undefined;
  const [by, reason, refreshes = '', run = ''] = text.split('\n');
  return omitUndefined({
    by: parseUserName(by),
    reason: sanitizeRunReason(reason),
    refreshed: parseRefreshes(refreshes),
    run: run || undefined,
  });
}

/** A missing or damaged line only means that the run refreshes the lists itself. */
function parseRefreshes(line: string): readonly CompletedListRefresh[] | undefined {
  try {
    return z.array(z.object({ machine: z.string(), atMs: z.number() })).safeParse(JSON.parse(line)).data;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
