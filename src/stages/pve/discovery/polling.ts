/**
 * Decides how often to poll while waiting for guests, nodes or the HA manager. A full poll reads every guest's configuration, which is
 * megabytes on a large cluster. Asking the cluster file system (pmxcfs) whether any file has changed takes only a few milliseconds.
 */
import { runQuery } from '../../../clients/core/query.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { getPollIntervalMs } from '../../../engine/waiting/wait.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import { pmxcfsVersionQuery } from '../clients/tasks.ts';

/**
 * Reads the change counters of the cluster file system (pmxcfs). Callers compare two readings to find out whether any cluster file has
 * changed.
 *
 * @returns `undefined` if pmxcfs does not respond. Callers then poll at fixed intervals instead.
 */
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

/** Describes the last poll of all guests. Times are values of the monotonic `clock.elapsed()`. */
export interface GuestPollState {
  /**
   * The comma-separated VMIDs of the guests that the step has been waiting for since `sinceMs`. A change in this list counts as progress.
   */
  readonly waitingVmids: string;
  readonly sinceMs: number;
  /** The number of migrations, starts and stops that were running after the last successful poll. A change triggers another poll. */
  readonly operations: number;
  /** The next poll is due at this time even if nothing changes. */
  readonly nextMs: number;
  /**
   * The pmxcfs change counters as they were before the poll. The value is `undefined` if they could not be read, or if the step only waits
   * for its own migrations, starts and stops.
   */
  readonly files: string | undefined;
}

export const initialGuestPollState: GuestPollState = {
  waitingVmids: '',
  sinceMs: 0,
  operations: 0,
  nextMs: Number.NEGATIVE_INFINITY,
  files: undefined,
};

const shortIntervalMs = 2000;
/**
 * How often all guests are polled while nothing seems to change. The interval can be long, because finished guest operations and HA changes
 * are detected by cheaper means. Only a guest that someone starts by hand is noticed late.
 */
const idleIntervalMs = 30_000;

interface PollResult {
  readonly waiting: readonly { readonly vmid: number }[];
  readonly operations: number;
  /**
   * What the step is waiting for, apart from its own migrations, starts and stops. This determines how often it polls.
   * - `ha-manager` needs few polls, because every action of the HA manager changes a pmxcfs counter.
   * - `anything` needs frequent polls, because a released lock, freed memory or a booting guest may not change any counter.
   */
  readonly waitsFor: 'nothing' | 'ha-manager' | 'anything';
  readonly files: string | undefined;
}

/**
 * Determines what a step that moves guests is waiting for, which decides how often it polls.
 *
 * @param hasQueuedGuest Whether a guest is waiting to be moved.
 * @param hasFreeSlot Whether the concurrency limit allows another migration, start or stop.
 */
export function getGuestPollWaitReason(operations: number, hasQueuedGuest: boolean, hasFreeSlot: boolean): PollResult['waitsFor'] {
  if (hasQueuedGuest && (hasFreeSlot || operations === 0)) return 'anything';
  return operations === 0 ? 'ha-manager' : 'nothing';
}

export function isGuestPollDue(now: number, operations: number, last: GuestPollState): boolean {
  return operations !== last.operations || now >= last.nextMs;
}

export function recordGuestPoll(now: number, { waiting, operations, waitsFor, files }: PollResult, last: GuestPollState): GuestPollState {
  const waitingVmids = waiting.map(({ vmid }) => vmid).join(',');
  const sinceMs = waitingVmids === last.waitingVmids && last !== initialGuestPollState ? last.sinceMs : now;
  return {
    waitingVmids,
    sinceMs,
    operations,
    files: waitsFor === 'nothing' ? undefined : files,
    nextMs:
      now +
      (waitsFor === 'anything' || (waitsFor === 'ha-manager' && files === undefined)
        ? getPollIntervalMs(now - sinceMs, shortIntervalMs)
        : idleIntervalMs),
  };
}
