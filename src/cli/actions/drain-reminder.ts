/** Reminds the administrator of a node that is still drained, at most once a day. */
import { findDrainedNode } from '../../engine/journal/drained-node.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { readLatestAndUnfinishedRuns } from '../../engine/journal/stored-runs.ts';
import type { ReminderOccasion, RunListener } from '../../notifications/run-listener.ts';
import type { Ports } from '../../ports/ports.ts';
import { ignoreDiskFullError } from '../../ports/store.ts';

/** This file holds the time of the last reminder, so that the limit applies across processes and reboots. */
const lastReminderPath = 'drain-reminder';
/** The daily refresh starts at a random minute, so a gap of 24 hours would suppress about every second reminder. */
const minGapMs = 12 * 3_600_000;

/** Sends the daily reminder if a node is drained and the reminder is due, and waits for its delivery. */
export async function remindOfDrainedNode(ports: Pick<Ports, 'store' | 'clock'>, listener: RunListener): Promise<void> {
  for (const run of await readLatestAndUnfinishedRuns(ports.store))
    if (run.readable && findDrainedNode(run.state) !== undefined) await remindOfPausedRun(ports, listener, run.state, 'daily-refresh');
  await listener.waitForPending();
}

/** Tells the listener that a run is waiting for the administrator. For a drained node, both occasions share one daily limit. */
export async function remindOfPausedRun(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  listener: RunListener,
  state: RunState,
  occasion: ReminderOccasion,
): Promise<void> {
  const drained = findDrainedNode(state);
  if (drained !== undefined) {
    const nowMs = clock.now();
    const storedMs = Number(await store.read(lastReminderPath));
    // A reminder from before this drain was about an earlier one. The drain's own notification counts as the first reminder, except that
    // it has not told anybody about a run that the timer could not start.
    const lastMs = storedMs >= drained.sinceMs ? storedMs : occasion === 'daily-refresh' ? drained.sinceMs : undefined;
    if (lastMs !== undefined && !isReminderDue(lastMs, nowMs)) return;
    await ignoreDiskFullError(store.write(lastReminderPath, `${nowMs}\n`));
  }
  listener.onOperatorNeeded(state, occasion);
}

/** A last reminder that lies far in the future comes from a wrong clock, and must not suppress all further reminders. */
function isReminderDue(lastMs: number, nowMs: number): boolean {
  return Math.abs(nowMs - lastMs) >= minGapMs && new Date(nowMs).toDateString() !== new Date(lastMs).toDateString();
}
