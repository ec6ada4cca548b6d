/** Follows the journal of a run for as long as the service works on it. */
import type { HostShell } from '../../clients/core/command.ts';
import { runQuery, runQueries } from '../../clients/core/query.ts';
import { proxrollServiceLogQuery, proxrollServiceStateQuery, type ProxrollServiceState } from '../../clients/linux/proxroll-units.ts';
import { isShuttingDownQuery, unitStateQuery } from '../../clients/linux/systemd.ts';
import { rebootUnitName } from '../../clients/linux/unit-names.ts';
import type { ProgressByStep } from '../../model/run/progress.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { Ports } from '../../ports/ports.ts';
import { readCancelRequest } from '../../engine/lifecycle/control-requests.ts';
import { readStepProgress } from '../../engine/journal/progress.ts';
import { JournalDamagedError, getJournalPath, parseJournal } from '../../engine/journal/journal.ts';
import { isTransientError } from '../../engine/steps/transient-errors.ts';
import { findUnfinishedRun } from '../../engine/journal/stored-runs.ts';
import { applyJournalEntry, type RunState } from '../../engine/journal/run-state.ts';
import type { FollowResult } from '../interfaces.ts';
import { Exit } from '../exit-codes.ts';
import { isLocalNodeRebooting } from '../run-outcome.ts';
import { CommandRefusedError } from '../errors.ts';

/** How often a follower looks whether there is something new. */
const pollIntervalMs = 1000;
/** The order to reboot is given half a second before the node ends all sessions: after that it cannot be seen any more. */
const rebootPollIntervalMs = 200;
/** The steps before that order are over by then, or take long. */
const fastPollingDurationMs = 60_000;
/** systemd is replaced by its own upgrade, and answers again after a moment. */
const systemdTimeoutMs = 60_000;
/** A service that was restarted, or that stood still, goes on with its run after a moment. */
const serviceRestartGraceMs = 10_000;

/** @param ending a run that may be over before the first look @throws what systemd fails with when that lasts; CommandRefusedError when another release writes the journal by now */
export async function followRun(
  own: HostShell,
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  version: string,
  onEntry: (entry: JournalEntry, state: RunState) => void,
  signals: readonly AbortSignal[],
  onDoing?: (doing: ProgressByStep) => void,
  ending?: string,
): Promise<FollowResult> {
  let told = 0;
  let state: RunState | undefined;
  let run: string | undefined;
  let [silentSince, endedSince, rebootsSince]: (number | undefined)[] = [];
  const lasts = (since: number, ms: number) => clock.elapsed() - since >= ms;
  for (;;) {
    // Asked before reading: what the service wrote before it ended is then read for certain.
    const service = await tryReadServiceState(own);
    if (service instanceof Error) silentSince ??= clock.elapsed();
    else silentSince = undefined;
    if (!(service instanceof Error)) run ??= service.active ? (await findUnfinishedRun(store))?.run : ending;
    const text = run === undefined ? undefined : await store.read(getJournalPath(run));
    if (run !== undefined && text?.includes('\n') === true) {
      const { entries } = parseFollowedJournal(run, text, version);
      const cancelling = service instanceof Error || service.active ? await readCancelRequest(store) : undefined;
      if (state !== undefined) state = { ...state, cancelling };
      for (const entry of entries.slice(told)) {
        state = { ...applyJournalEntry(state, entry), cancelling };
        onEntry(entry, state);
      }
      told = entries.length;
      onDoing?.(await readStepProgress(store, run));
    }
    const reboots = state !== undefined && isLocalNodeRebooting(state);
    rebootsSince = reboots ? (rebootsSince ?? clock.elapsed()) : undefined;
    if (state !== undefined && reboots && (service instanceof Error || (await isRebootScheduled(own, state))))
      return { kind: 'ended', state };
    if (service instanceof Error) {
      if (silentSince !== undefined && lasts(silentSince, systemdTimeoutMs)) throw service;
    } else if (service.active) endedSince = undefined;
    else if (state === undefined) return describeEndWithoutRun(own, service);
    else {
      endedSince ??= clock.elapsed();
      if (state.phase !== 'running' || reboots || lasts(endedSince, serviceRestartGraceMs)) return { kind: 'ended', state };
    }
    if (signals.some(({ aborted }) => aborted)) return { kind: 'interrupted' };
    await clock.sleep(
      rebootsSince !== undefined && !lasts(rebootsSince, fastPollingDurationMs) ? rebootPollIntervalMs : pollIntervalMs,
      signals[0],
    );
  }
}

async function tryReadServiceState(own: HostShell): Promise<ProxrollServiceState | Error> {
  try {
    return await runQuery(own, proxrollServiceStateQuery);
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return error;
  }
}

/** Whether the own node was told to reboot, or already does. A node that cannot tell is on its way down. */
async function isRebootScheduled(own: HostShell, { run }: RunState): Promise<boolean> {
  try {
    const { stopping, timer } = await runQueries(own, {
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
    const by = error instanceof JournalDamagedError ? error.before?.version : undefined;
    if (by === undefined || by === version) throw error;
    throw new CommandRefusedError(
      `proxroll was replaced by release ${by} meanwhile, and the run goes on with that`,
      '',
      'watch it again: proxroll status --follow',
      Exit.ok,
    );
  }
}

async function describeEndWithoutRun(own: HostShell, service: ProxrollServiceState): Promise<FollowResult> {
  if (service.invocation === '') return { kind: 'idle' };
  return { kind: 'no-run', log: await runQuery(own, proxrollServiceLogQuery(service.invocation)), exit: service.exitStatus };
}
