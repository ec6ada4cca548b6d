/** Follows the journal of a run for as long as the service works on it. */
import type { HostShell } from '../../clients/core/command.ts';
import { runQuery, runQueries } from '../../clients/core/query.ts';
import {
  proxrollServiceLogQuery,
  proxrollServiceStateQuery,
  type ProxrollServiceState,
} from '../../clients/linux/systemd/proxroll-units.ts';
import { isShuttingDownQuery, unitStateQuery } from '../../clients/linux/systemd/systemd.ts';
import { rebootUnitName } from '../../clients/linux/systemd/unit-names.ts';
import type { ProgressByStep } from '../../model/run/progress.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { Ports } from '../../ports/ports.ts';
import { readCancelRequest } from '../../engine/requests/control-requests.ts';
import { countEntriesBeforeUndrain } from '../../engine/journal/drained-node.ts';
import { readStepProgress } from '../../engine/stored-runs/progress.ts';
import { JournalDamagedError, getJournalPath, parseJournal } from '../../engine/journal/journal.ts';
import { isTransientError } from '../../engine/errors/transient-errors.ts';
import { findUnfinishedRun, listRuns, readResumeMarker } from '../../engine/stored-runs/stored-runs.ts';
import { findCompletedHandover, type RunState } from '../../engine/journal/run-state.ts';
import { applyJournalEntry } from '../../engine/journal/run-state-reducer.ts';
import type { FollowRunResult } from '../interfaces.ts';
import { Exit } from '../errors/exit-codes.ts';
import { isLocalNodeRebooting } from '../output/run-outcome.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { canBePassed } from '../../engine/paused-runs/reservations.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const pollIntervalMs = 1000;
/**
 * The journal is polled this often while the local node is about to reboot. The node ends all sessions half a second after the reboot is
 * scheduled, and the user must be informed before then.
 */
const rebootPollIntervalMs = 200;
/**
 * Fast polling stops after this time. By then, the reboot has either been scheduled, or it is delayed and may not happen for a long time.
 */
const fastPollingDurationMs = 60_000;
/** systemd does not answer for a moment while it is being upgraded, so errors are tolerated for this long. */
const systemdTimeoutMs = 60_000;
/** After the service has restarted, it gets this much time to resume its run. */
const serviceRestartGraceMs = 10_000;

/**
 * Polls the journal and calls `onEntry` for each new entry, until the service ends or a signal aborts. The entries that exist already
 * are reported first, except those of a drain that is over, and those before a handover.
 *
 * @param findEndedRun Returns the run that the service has worked on, which may be over before a poll sees it.
 * @param replacedRun A run that the service is to end for a rollback. It is followed from the start of that handover.
 * @param requestedRun The paused run that the service has been asked to continue.
 * @throws CommandRefusedError if another release of proxroll has taken over the journal.
 * @throws the error of the last status query if systemd does not answer for a minute.
 */
export async function followRunJournal(
  localShell: HostShell,
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  version: string,
  onEntry: (entry: JournalEntry, state: RunState) => void,
  signals: readonly AbortSignal[],
  onDoing?: (doing: ProgressByStep) => void,
  findEndedRun?: () => Promise<string | undefined>,
  replacedRun?: string,
  requestedRun?: string,
): Promise<FollowRunResult> {
  let reportedCount = 0;
  let state: RunState | undefined;
  let run: string | undefined;
  let [unavailableSince, endedSince, rebootingSince]: (number | undefined)[] = [];
  const hasElapsed = (since: number, ms: number) => clock.elapsed() - since >= ms;
  for (;;) {
    // The service state is read before the journal, so that no entry written just before the service ended is missed.
    const service = await tryReadServiceState(localShell);
    if (service instanceof Error) unavailableSince ??= clock.elapsed();
    else unavailableSince = undefined;
    if (!(service instanceof Error))
      run ??= service.active ? (requestedRun ?? replacedRun ?? (await findActiveRun(store))) : await findEndedRun?.();
    const text = run === undefined ? undefined : await store.read(getJournalPath(run));
    if (run !== undefined && text?.includes('\n') === true) {
      const { entries } = parseFollowedJournal(run, text, version);
      const handoverIndex = entries.map(({ event }) => event.type === 'run.resumed' && event.handover !== undefined).lastIndexOf(true);
      const cancelling = service instanceof Error || service.active ? await readCancelRequest(store) : undefined;
      if (state !== undefined) state = { ...state, cancelling };
      const outdatedCount = reportedCount === 0 ? Math.max(countEntriesBeforeUndrain(entries), handoverIndex) : 0;
      const known = run === replacedRun && handoverIndex < 0 ? [] : entries;
      for (const [index, entry] of known.slice(reportedCount).entries()) {
        state = { ...applyJournalEntry(state, entry), cancelling };
        if (index >= outdatedCount) onEntry(entry, state);
      }
      reportedCount = known.length;
      onDoing?.(await readStepProgress(store, run));
    }
    // The rollback that has taken over is followed next.
    const newest = state !== undefined && findCompletedHandover(state) !== undefined ? (await listRuns(store)).at(-1) : run;
    if (newest !== run) {
      [run, state, reportedCount] = [newest, undefined, 0];
      continue;
    }
    const isRebooting = state !== undefined && isLocalNodeRebooting(state);
    rebootingSince = isRebooting ? (rebootingSince ?? clock.elapsed()) : undefined;
    if (state !== undefined && isRebooting && (service instanceof Error || (await isRebootScheduled(localShell, state))))
      return { kind: 'ended', state };
    if (service instanceof Error) {
      if (unavailableSince !== undefined && hasElapsed(unavailableSince, systemdTimeoutMs)) throw service;
    } else if (service.active) endedSince = undefined;
    else if (state === undefined) return describeEndWithoutRun(localShell, service);
    else {
      endedSince ??= clock.elapsed();
      if (state.phase !== 'running' || isRebooting || hasElapsed(endedSince, serviceRestartGraceMs)) return { kind: 'ended', state };
    }
    if (signals.some(({ aborted }) => aborted)) return { kind: 'interrupted' };
    await clock.sleep(
      rebootingSince !== undefined && !hasElapsed(rebootingSince, fastPollingDurationMs) ? rebootPollIntervalMs : pollIntervalMs,
      signals[0],
    );
  }
}

/** The service may be about to begin another run while this one is paused. */
async function findActiveRun(store: Ports['store']): Promise<string | undefined> {
  const state = await findUnfinishedRun(store);
  return state === undefined || (canBePassed(state) && (await readResumeMarker(store)) !== state.run) ? undefined : state.run;
}

async function tryReadServiceState(localShell: HostShell): Promise<ProxrollServiceState | Error> {
  try {
    return await runQuery(localShell, proxrollServiceStateQuery);
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return error;
  }
}

/** Checks whether the local node's reboot is scheduled or under way. A node that cannot answer is assumed to be shutting down. */
async function isRebootScheduled(localShell: HostShell, { run }: RunState): Promise<boolean> {
  try {
    const { stopping, timer } = await runQueries(localShell, {
      stopping: isShuttingDownQuery,
      timer: unitStateQuery(`${rebootUnitName(run)}.timer`),
    });
    return !stopping.known || stopping.value || !timer.known || timer.value.kind !== 'absent';
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return true;
  }
}

function parseFollowedJournal(run: string, text: string, version: string): ReturnType<typeof parseJournal> {
  try {
    return parseJournal(run, text);
  } catch (error) {
    const writerVersion = error instanceof JournalDamagedError ? error.before?.version : undefined;
    if (writerVersion === undefined || writerVersion === version) throw error;
    throw new CommandRefusedError(
      `proxroll was upgraded to ${writerVersion} during the run, and the run continues with that version`,
      '',
      rich`keep watching the run with: ${cmd`proxroll status --follow`}`,
      Exit.ok,
      'upgraded',
    );
  }
}

async function describeEndWithoutRun(localShell: HostShell, service: ProxrollServiceState): Promise<FollowRunResult> {
  if (service.invocation === '') return { kind: 'idle' };
  return { kind: 'no-run', log: await runQuery(localShell, proxrollServiceLogQuery(service.invocation)), exit: service.exitStatus };
}
