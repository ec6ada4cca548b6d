/**
 * Checks time limits: every step ends or pauses by its deadline, and no turn starts after the run's deadline, and neither a turn nor a
 * disruption begins outside the maintenance windows.
 */
import { formatDuration } from '../../src/model/text/format.ts';
import { isMachineStep, type Step, type StepId } from '../../src/model/plan/step.ts';
import { getStepTimeoutAndRetryLimits, getStepHandler } from '../../src/engine/waiting/step-timeouts-and-attempts.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { defaultCephRecoveryMs } from '../cluster/ceph.ts';
import { getConfigAt, splitIntoRuns, type RunHistory } from './history.ts';
import { findDisruptionOutsideWindows, isWindowClosed } from './windows.ts';

/** A step checks its deadline only between polls, and each query of the last poll can run into its own timeout. */
const slackMs = 15 * 60_000;

/** The longest time that a run waits for storage to recover. */
const maxResyncMs = 6 * 3_600_000;

/** `deadlines.update` stops an idle command. One that keeps working gets this many times as long. */
const busyUpdaterFactor = 12;

export function checkDeadlinesMet(history: RunHistory): string | undefined {
  const lateStarts = splitIntoRuns(history.journal).flatMap((run) => findLateStart(run, history) ?? []);
  return findOverlongStep(history) ?? lateStarts[0] ?? findDisruptionOutsideWindows(history);
}

/** Returns the extra time that a step may wait for the guests' startup delays and for the recovery of storage. */
function getStartupDelaysMs({ guests, spec, ceph, beganMs, log }: RunHistory['world'], rejoins: number): number {
  const delays = guests.all.map((guest) => Number(/(?:^|,)up=(\d+)/.exec(guest.given('startup') ?? '')?.[1] ?? 0));
  // Ceph's recovery starts again with each host that returns.
  const healingMs = (spec.ceph?.healingMs ?? defaultCephRecoveryMs) * (1 + rejoins);
  const resyncs = Object.values(spec.nodes).filter(
    ({ redundantStorage }) => redundantStorage?.some((system) => system === 'multipath' || system === 'nvme') !== true,
  );
  // The simulator has no resilver of its own, so scenarios replace the output of `zpool status` instead.
  const mayResilver = log.entries.some(({ event }) => event.type === 'fault' && /^zpool status .*lies/.test(event.text));
  const resyncMs = mayResilver ? maxResyncMs : Math.min(maxResyncMs, Math.max(0, ...resyncs.map((node) => node.resyncMs ?? 0)));
  return delays.reduce((sum, seconds) => sum + seconds * 1000, healingMs + resyncMs + ceph.rebalancesUntilMs - beganMs);
}

function findOverlongStep({ facts, journal, config, endMs, stuck, processes, world }: RunHistory): string | undefined {
  const steps = new Map<StepId, Step>();
  const open = new Map<StepId, number>();
  const atPause = new Set<StepId>();
  const previousRevertSteps = new Map<StepId, StepId | undefined>();
  const findLateness = (step: StepId, atMs: number): string | undefined => {
    const openedMs = open.get(step);
    const planned = steps.get(step);
    if (openedMs === undefined || planned === undefined) return undefined;
    // Before its second attempt, a reboot waits for the step that starts the OSDs again, which is judged by its own limit.
    const osdStarts = journal.filter(
      ({ event, atMs: doneMs }) => doneMs <= atMs && event.type === 'step.done' && event.step === `pve/${planned.machine}/start-osds`,
    );
    // A canary that is locked after its step has started waits for the lock first, and that wait has its own limit too.
    const unlocks = journal.filter(
      ({ event, atMs: clearedMs }) =>
        clearedMs <= atMs && event.type === 'warned' && event.subject === planned.machine && event.takesBack?.includes('a canary') === true,
    );
    // The guests that need a storage server are started by one step for each of their nodes.
    const guestStarts = journal.filter(
      ({ event, atMs: doneMs }) => doneMs <= atMs && event.type === 'step.done' && /^put-back\/.*\/return$/.test(event.step),
    );
    const restarts = { reboot: osdStarts, canary: unlocks, 'machines:start-guests': guestStarts }[planned.kind as string] ?? [];
    const sinceMs = Math.max(openedMs, ...restarts.map((entry) => entry.atMs));
    const rejoins = facts.filter((fact) => fact.event.type === 'node.rejoined' && fact.atMs >= sinceMs && fact.atMs <= atMs).length;
    // The wait for a guest's lock or for a repository has its own limit, provided that the run has announced it.
    const hasAnnouncedWait = journal.some(
      ({ event, atMs: warnedMs }) =>
        warnedMs >= sinceMs &&
        warnedMs <= atMs &&
        event.type === 'warned' &&
        event.subject === planned.machine &&
        (event.headline.includes('has locked the guest') ||
          (/(refresh|fetch)$/.test(planned.kind) && event.headline.includes('its repositories to answer'))),
    );
    const updater = facts
      .flatMap(({ event, atMs: startMs }) =>
        startMs <= atMs && event.type === 'update-command' && event.machine === planned.machine ? [event] : [],
      )
      .at(-1);
    const isUpdaterAtWork = planned.kind.endsWith(':update-app') && updater?.isIdle === false;
    const allowedMs =
      (isUpdaterAtWork ? (busyUpdaterFactor - 1) * config.deadlines.update * 60_000 : 0) +
      (hasAnnouncedWait ? config.deadlines.drain * 60_000 : 0) +
      getStepTimeoutAndRetryLimits(getStepHandler(planned, patchRunStages).traits, config).deadlineMs +
      slackMs +
      (['rejoin', 'restart-ceph', 'start-osds'].includes(planned.kind) ? getStartupDelaysMs(world, rejoins) : 0);
    return atMs - sinceMs > allowedMs
      ? `${step} took ${formatDuration(atMs - sinceMs)}, but the limit is ${formatDuration(allowedMs)}`
      : undefined;
  };
  /** Closes the matching open steps and reports any that were late. */
  const closeSteps = (matches: (step: Step) => boolean, atMs: number): string | undefined => {
    const present = [...open.keys()].filter((id) => {
      const step = steps.get(id);
      return step !== undefined && matches(step);
    });
    const what = present.map((step) => findLateness(step, atMs)).find((text) => text !== undefined);
    for (const step of present) open.delete(step);
    return what;
  };
  const processStartsMs = processes.map(({ atMs }) => atMs);
  for (const { atMs, event } of journal) {
    // A new process is not in any step until it has acquired the lock and resumed the run.
    for (; processStartsMs[0] !== undefined && processStartsMs[0] <= atMs; processStartsMs.shift())
      for (const step of open.keys()) open.set(step, Infinity);
    switch (event.type) {
      case 'steps.planned':
        for (const [index, step] of event.steps.entries()) {
          steps.set(step.id, step);
          previousRevertSteps.set(step.id, event.wave === 'put-back' ? event.steps[index - 1]?.id : undefined);
          if (event.wave === 'put-back') atPause.add(step.id);
          // The steps of a failed machine end before its temporary changes are reverted.
          if (event.wave !== 'put-back') continue;
          const what = closeSteps((candidate) => isRevertedBy(candidate, step), atMs);
          if (what !== undefined) return what;
        }
        break;
      case 'step.started': {
        // Revert steps run one after another, and one that fails ends with only a warning.
        const what = closeSteps(({ id }) => id === previousRevertSteps.get(event.step), atMs);
        if (what !== undefined) return what;
        open.set(event.step, atMs);
        break;
      }
      case 'step.done': {
        const what = findLateness(event.step, atMs);
        if (what !== undefined) return what;
        open.delete(event.step);
        break;
      }
      // A machine that was given up on ends its current step.
      case 'node.done': {
        const what = closeSteps(({ machine }) => machine === event.machine, atMs);
        if (what !== undefined) return what;
        break;
      }
      // So does a node that the timer skips.
      case 'warned': {
        const what = closeSteps(({ machine }) => event.limit?.nodes.includes(machine) === true, atMs);
        if (what !== undefined) return what;
        break;
      }
      // The "after" hooks of a turn run once its last step has ended or failed, and have a timeout of their own.
      case 'hook.started': {
        const what = event.phase === 'after' ? closeSteps(({ machine }) => machine === event.subject.turn, atMs) : undefined;
        if (what !== undefined) return what;
        break;
      }
      case 'work.postponed':
      case 'run.paused': {
        const what = [...open.keys()].map((step) => findLateness(step, atMs)).find((text) => text !== undefined);
        if (what !== undefined) return what;
        open.clear();
        break;
      }
      // The new process now continues the open steps. Steps that belonged to a pause or to the end are planned again when
      // needed.
      case 'run.resumed':
        for (const step of atPause) open.delete(step);
        for (const step of open.keys()) open.set(step, atMs);
        break;
      default:
    }
  }
  // Open steps count as late only if the run hung, not if the agent is dead.
  return stuck ? [...open.keys()].map((step) => findLateness(step, endMs)).find((text) => text !== undefined) : undefined;
}

/**
 * Returns whether `back` reverts the temporary changes of `step`.
 *
 * @param back A step that reverts changes, for example by starting a guest that was shut down.
 */
function isRevertedBy(step: Step, back: Step): boolean {
  if (isMachineStep(back)) return step.machine === back.machine;
  const vmid = isMachineStep(step) ? step.guest?.vmid : undefined;
  return back.kind === 'return' && vmid !== undefined && back.vmids?.includes(vmid) === true;
}

function findLateStart(journal: RunHistory['journal'], history: RunHistory): string | undefined {
  const [began] = journal;
  // The operator chooses the time of a drain, so neither the windows nor the run's deadline apply.
  if (began?.event.type === 'run.began' && began.event.manualNode !== undefined) return undefined;
  let beganMs = began?.atMs ?? 0;
  // Pauses do not count towards the run's deadline, and the run may not know how far its clock was set back while its node was down.
  let [pausedMs, pausedSinceMs] = [0, Number.NaN];
  let [setBackMs, aheadMs, previousAt] = [0, Number.NEGATIVE_INFINITY, 0];
  for (const { at, atMs, wallMs, by, event } of journal) {
    // A run that is started after a cancellation has its own deadline.
    if (event.type === 'run.began') [beganMs, pausedMs, pausedSinceMs, setBackMs] = [atMs, 0, Number.NaN, 0];
    // A process that could not resume the run logs a second pause.
    if (event.type === 'run.paused' && Number.isNaN(pausedSinceMs)) pausedSinceMs = atMs;
    if (event.type === 'run.resumed' && !Number.isNaN(pausedSinceMs))
      [pausedMs, pausedSinceMs] = [pausedMs + atMs - pausedSinceMs, Number.NaN];
    const hasBooted = history.facts.slice(previousAt, at).some((fact) => fact.event.type === 'node.up' && fact.event.node === by);
    if (hasBooted) setBackMs += Math.max(0, aheadMs - (wallMs - atMs));
    [aheadMs, previousAt] = [wallMs - atMs, at];
    if (event.type !== 'steps.planned' || !event.wave.startsWith('before:')) continue;
    const node = event.wave.slice('before:'.length);
    const config = getConfigAt(history, atMs);
    if (isWindowClosed(history, atMs, wallMs)) return `${node} was started outside the maintenance windows`;
    const lateMs = atMs - beganMs - pausedMs - setBackMs - config.deadlines.run * 60_000;
    if (lateMs > 0) return `${node} was started ${formatDuration(lateMs)} after the run's deadline`;
  }
  return undefined;
}
