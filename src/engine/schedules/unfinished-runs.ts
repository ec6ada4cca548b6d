/** Reads what each unfinished run waits for, and when the timer continues it. */
import { applyRunSchedule, listSchedules } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import { getScheduleName } from '../../model/schedules/run-schedule.ts';
import type { Ports } from '../../ports/ports.ts';
import type { RunState } from '../journal/run-state.ts';
import { listUnfinishedRuns, readCancelRequestOf } from '../stored-runs/stored-runs.ts';
import { hasRunOptions } from '../service-options/run-request.ts';
import { getConfiguredWindowStatus, getFollowingWindowMs } from '../time-budget/time-left.ts';
import type { UnfinishedRunFacts } from './due-starts.ts';
import { describePausedRun } from '../paused-runs/holding-run.ts';
import { canBePassed, findRunAhead, holdsUpSchedule } from '../paused-runs/reservations.ts';
import { awaitsLateNode, isLateNodeBack } from '../paused-runs/returned-node.ts';
import { decideLateResume, findNextPollMs } from '../../gates/run-control/late-return.ts';
import { isHeldAt } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { readClusterHoldFile } from '../turn-permission/cluster-hold.ts';
import { getLocalShell, type ScheduleEnvironment } from './timer-state.ts';
import { readScheduleHolds } from './schedule-holds.ts';

interface Environment {
  readonly config: Config;
  readonly ports: Pick<Ports, 'store' | 'clock'>;
}

/** This file has the time at which the timer last tried to continue the run. A hold or a busy cluster leaves no trace in the journal. */
const getAttemptPath = (run: string): string => `runs/${run}/resume-attempt`;

/** The most urgent run comes first. */
export async function readUnfinishedRunFacts(environment: ScheduleEnvironment): Promise<readonly UnfinishedRunFacts[]> {
  const { store, clock } = environment.ports;
  const facts: UnfinishedRunFacts[] = [];
  const unfinished = await listUnfinishedRuns(store);
  for (const state of unfinished) {
    const pause = describePausedRun({ ...state, cancelling: await readCancelRequestOf(store, state.run) });
    const own = { ...environment, config: applyRunSchedule(environment.config, state.schedule) };
    // The options of a manual run would apply to the next run too.
    const mayBePassed = pause !== undefined && !(facts.length === 0 && (await hasRunOptions(store)));
    facts.push({
      run: state.run,
      schedule: getScheduleName(state),
      isStartedByTimer: state.trigger === 'timer',
      lastAtMs: state.lastAtMs,
      pause,
      letsOthersPass: mayBePassed && canBePassed(state),
      heldSchedules: listSchedules(environment.config).flatMap(({ name }) =>
        holdsUpSchedule(state, name, environment.config) ? name : [],
      ),
      waitsForOtherRun: findRunAhead(state, unfinished) !== undefined,
      isWindowOpen: getConfiguredWindowStatus(own.config, clock.now()).kind !== 'closed',
      resumesAtMs: pause?.waitsFor === 'window' ? await readResumeTimeMs(own, state) : undefined,
      ...(pause !== undefined && awaitsLateNode(state) ? await readLateNodeFacts(own, state) : {}),
    });
  }
  return facts;
}

async function readLateNodeFacts(
  environment: ScheduleEnvironment,
  state: RunState,
): Promise<Pick<UnfinishedRunFacts, 'lateResume' | 'pollsAtMs'>> {
  const { store, clock, shell } = environment.ports;
  const pausedAtMs = state.paused?.atMs ?? 0;
  if (!(await isLateNodeBack(shell, state))) return { pollsAtMs: findNextPollMs(pausedAtMs, clock.now()) };
  const ownHolds = await readScheduleHolds(store, getScheduleName(state));
  if (isHeldAt(await readClusterHoldFile(getLocalShell(environment)), clock.now(), ownHolds)) return {};
  const lateResume = decideLateResume({
    sincePauseMs: clock.now() - pausedAtMs,
    sinceAttemptMs: clock.now() - Number((await store.read(getAttemptPath(state.run))) ?? 0),
    window: getConfiguredWindowStatus(environment.config, clock.now()).kind,
    hasRunHooks: state.hooks.some(({ subject }) => subject.kind === 'run'),
  });
  return { lateResume };
}

/** The timer tries once in each window. The result lies in the past if that window is open now. */
export async function readResumeTimeMs({ config, ports: { store, clock } }: Environment, { run, paused }: RunState): Promise<number> {
  const nowMs = clock.now();
  const { kind } = getConfiguredWindowStatus(config, nowMs);
  if (kind === 'closed') return getFollowingWindowMs(config, nowMs);
  // A time in the future comes from a wrong clock.
  const timesMs = [paused?.atMs ?? 0, Number(await store.read(getAttemptPath(run)))].filter((ms) => ms <= nowMs);
  const lastMs = Math.max(0, ...timesMs);
  // If the windows have been removed, nobody has chosen a time for the run, so it waits for its schedule.
  return kind === 'always' ? Infinity : getFollowingWindowMs(config, lastMs);
}

export async function recordResumeAttempt({ store, clock }: Environment['ports'], run: string): Promise<void> {
  await store.write(getAttemptPath(run), `${clock.now()}\n`);
}
