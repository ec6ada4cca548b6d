/**
 * When a step that waits for guests, members or the HA manager looks at all of them again. A look reads the configs of all guests, which are
 * megabytes on a large site; asking pmxcfs whether any file has changed takes a few milliseconds.
 */
import { runQuery } from '../../../clients/core/query.ts';
import { getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { getPollIntervalMs } from '../../../engine/steps/waiting.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { pmxcfsVersionQuery } from '../clients/tasks.ts';

/** Ask before a look, and compare after it. @returns nothing when pmxcfs does not answer: then the clock alone decides */
export async function readPmxcfsVersion(context: RunContext): Promise<string | undefined> {
  try {
    return (await runQuery(getLocalShell(context), pmxcfsVersionQuery)).files;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return undefined;
  }
}

export async function hasPmxcfsChanged(before: string | undefined, context: RunContext): Promise<boolean> {
  return before !== undefined && (await readPmxcfsVersion(context)) !== before;
}

/** Waits until a file has changed since `before`, and no longer than `longestMs`. */
export async function waitForPmxcfsChange(before: string | undefined, longestMs: number, context: RunContext): Promise<void> {
  const { clock } = context.runtime.ports;
  const endMs = clock.elapsed() + longestMs;
  for (;;) {
    const leftMs = endMs - clock.elapsed();
    if (leftMs <= 0 || context.stop.aborted) return;
    await clock.sleep(before === undefined ? leftMs : Math.min(1000, leftMs), context.stop);
    if (await hasPmxcfsChanged(before, context)) return;
  }
}

/** The last look at all guests. Times are on the clock's `elapsed`. */
export interface GuestPollState {
  /** What was waited for, in words. */
  readonly seen: string;
  /** The guests that were waited for, and since when they are the same: the words change with every state of the HA manager. */
  readonly waitingVmids: string;
  readonly sinceMs: number;
  /** How many errands were under way after it: one that has ended since is a reason to look, until a look has succeeded. */
  readonly operations: number;
  /** When the next look is due though nothing has changed. */
  readonly nextMs: number;
  /** The counts of pmxcfs from before it; missing where they are unknown, and where only errands are waited for. */
  readonly files: string | undefined;
}

export const initialGuestPollState: GuestPollState = {
  seen: '',
  waitingVmids: '',
  sinceMs: 0,
  operations: 0,
  nextMs: Number.NEGATIVE_INFINITY,
  files: undefined,
};

const shortIntervalMs = 2000;
/** The end of errands and changes by the HA manager are noticed without a look; only a guest that somebody starts would be seen late. */
const idleIntervalMs = 30_000;

interface PollResult {
  readonly seen: string;
  readonly waiting: readonly { readonly vmid: number }[];
  readonly operations: number;
  /**
   * What is waited for beside the end of errands: all that the HA manager does is in files whose changes pmxcfs counts, but a lock, room or a guest
   * that boots may pass without such a change.
   */
  readonly waitsFor: 'nothing' | 'ha-manager' | 'anything';
  readonly files: string | undefined;
}

/** @param toSend whether a guest waits to be sent off @param hasRoom whether one more may be under way */
export function classifyPollWait(errands: number, toSend: boolean, hasRoom: boolean): PollResult['waitsFor'] {
  if (toSend && (hasRoom || errands === 0)) return 'anything';
  return errands === 0 ? 'ha-manager' : 'nothing';
}

export function isPollDue(now: number, errands: number, last: GuestPollState): boolean {
  return errands !== last.operations || now >= last.nextMs;
}

export function recordPoll(
  now: number,
  { seen, waiting, operations: errands, waitsFor: beside, files }: PollResult,
  last: GuestPollState,
): GuestPollState {
  const who = waiting.map(({ vmid }) => vmid).join(',');
  const sinceMs = who === last.waitingVmids && last !== initialGuestPollState ? last.sinceMs : now;
  return {
    seen,
    waitingVmids: who,
    sinceMs,
    operations: errands,
    files: beside === 'nothing' ? undefined : files,
    nextMs:
      now +
      (beside === 'anything' || (beside === 'ha-manager' && files === undefined)
        ? getPollIntervalMs(now - sinceMs, shortIntervalMs)
        : idleIntervalMs),
  };
}
