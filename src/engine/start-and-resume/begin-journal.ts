/** Writes the first journal entry of a run, whether it begins on its own or takes over from another. */
import { listProtectedGuests } from '../../config/selector-problems.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { RunEventPayload } from '../../model/run/event.ts';
import { findCounterAheadOfClock } from '../stored-runs/counter.ts';
import { Journal } from '../journal/journal.ts';
import { listUnfinishedRuns, writeResumeMarker } from '../stored-runs/stored-runs.ts';
import type { RunEventListener } from '../context/run-context.ts';
import type { Runtime } from '../context/runtime.ts';
import { moveRunToEnd } from '../stored-runs/run-order.ts';
import { markAsPassed } from './other-runs.ts';
import type { GuestIdentities } from '../../model/guests/guest-identities.ts';

type RunBeginning = Omit<RunEventPayload<'run.began'>, 'type' | 'counter' | 'version' | 'protectedGuests'>;

/** From then on, the run resumes after a crash. */
export async function beginJournal(
  runtime: Runtime,
  beginning: RunBeginning,
  onEvent: RunEventListener,
  guests?: GuestIdentities,
): Promise<Journal> {
  const { store, clock } = runtime.ports;
  const paused = await listUnfinishedRuns(store);
  for (const state of [...paused].reverse()) {
    await markAsPassed(store, state);
    // Only the newest runs are searched for unfinished ones, so it must stay among them.
    await moveRunToEnd(runtime.ports, state.run);
  }
  const protectedGuests = listProtectedGuests(runtime.config);
  const began = {
    type: 'run.began' as const,
    ...omitUndefined({ counter: await findCounterAheadOfClock(store, await store.list('plans'), clock.now()) }),
    version: runtime.version,
    ...beginning,
    ...(protectedGuests.length === 0 ? {} : { protectedGuests }),
    ...(paused.length === 0 ? {} : { pausedRuns: paused.map(({ run }) => run) }),
  };
  const journal = await Journal.begin(store, clock, began, guests);
  journal.listen(onEvent);
  onEvent({ v: 1, seq: 0, at: clock.now(), event: began }, journal.state);
  await writeResumeMarker(store, began.run);
  return journal;
}
