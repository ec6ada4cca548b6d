/** Time: every step ends or pauses by its deadline, and no node is begun outside of a window or after the run's own deadline. */
import { formatDuration } from '../../src/model/text/format.ts';
import { isMachineStep, type Step, type StepId } from '../../src/model/plan/step.ts';
import { getStepLimits, getStepHandler } from '../../src/engine/steps/step-limits.ts';
import { allStages } from '../../src/stages/index.ts';
import { getConfiguredWindowStatus } from '../../src/engine/safety/time-left.ts';
import { defaultCephRecoveryMs } from '../cluster/ceph.ts';
import type { RunHistory } from './history.ts';

/** A deadline is looked at between two rounds of a step, and each question of the last round may wait for its own. */
const slackMs = 15 * 60_000;

export function checkDeadlinesMet(history: RunHistory): string | undefined {
  return findOverlongStep(history) ?? findLateStart(history);
}

/** A node is not back before it has started its guests, with the delays that their configs ask for, and before Ceph has healed. */
function getStartupDelaysMs({ guests, spec }: RunHistory['world'], rejoins: number): number {
  const delays = guests.all.map((guest) => Number(/(?:^|,)up=(\d+)/.exec(guest.given('startup') ?? '')?.[1] ?? 0));
  // Ceph begins anew with each host that comes back meanwhile.
  const healingMs = (spec.ceph?.healingMs ?? defaultCephRecoveryMs) * (1 + rejoins);
  return delays.reduce((sum, seconds) => sum + seconds * 1000, healingMs);
}

function findOverlongStep({ facts, journal, config, endMs, stuck, startsMs, world }: RunHistory): string | undefined {
  const steps = new Map<StepId, Step>();
  const open = new Map<StepId, number>();
  const atPause = new Set<StepId>();
  const late = (step: StepId, atMs: number): string | undefined => {
    const sinceMs = open.get(step);
    const planned = steps.get(step);
    if (sinceMs === undefined || planned === undefined) return undefined;
    const rejoins = facts.filter((fact) => fact.event.type === 'node.rejoined' && fact.atMs >= sinceMs && fact.atMs <= atMs).length;
    const mayMs =
      getStepLimits(getStepHandler(planned, allStages).traits, config).deadlineMs +
      slackMs +
      (planned.kind === 'rejoin' ? getStartupDelaysMs(world, rejoins) : 0);
    return atMs - sinceMs > mayMs ? `${step} took ${formatDuration(atMs - sinceMs)} and may take ${formatDuration(mayMs)}` : undefined;
  };
  /** Nothing more is done there. */
  const leave = (isThere: (step: Step) => boolean, atMs: number): string | undefined => {
    const there = [...open.keys()].filter((id) => {
      const step = steps.get(id);
      return step !== undefined && isThere(step);
    });
    const what = there.map((step) => late(step, atMs)).find((text) => text !== undefined);
    for (const step of there) open.delete(step);
    return what;
  };
  const lives = [...startsMs];
  for (const { atMs, event } of journal) {
    // Until it has taken the run up, a new process is in none of its steps: it waits for the lock.
    for (; lives[0] !== undefined && lives[0] <= atMs; lives.shift()) for (const step of open.keys()) open.set(step, Infinity);
    switch (event.type) {
      case 'steps.planned':
        for (const step of event.steps) {
          steps.set(step.id, step);
          if (event.wave === 'put-back') atPause.add(step.id);
          // A machine that failed is left before what was borrowed for it goes back.
          if (event.wave !== 'put-back') continue;
          const what = leave((one) => isRevertedBy(one, step), atMs);
          if (what !== undefined) return what;
        }
        break;
      case 'step.started':
        open.set(event.step, atMs);
        break;
      case 'step.done': {
        const what = late(event.step, atMs);
        if (what !== undefined) return what;
        open.delete(event.step);
        break;
      }
      // A machine that was given up leaves the step that it was in.
      case 'node.done': {
        const what = leave(({ node }) => node === event.node, atMs);
        if (what !== undefined) return what;
        break;
      }
      case 'run.paused': {
        const what = [...open.keys()].map((step) => late(step, atMs)).find((text) => text !== undefined);
        if (what !== undefined) return what;
        open.clear();
        break;
      }
      // From here on a new process is in them, but not in what belonged to a pause or an end: that is planned anew when it comes.
      case 'run.resumed':
        for (const step of atPause) open.delete(step);
        for (const step of open.keys()) open.set(step, atMs);
        break;
      default:
    }
  }
  // An agent that is gone waits for nothing.
  return stuck ? [...open.keys()].map((step) => late(step, endMs)).find((text) => text !== undefined) : undefined;
}

/** @param back a step that returns what was borrowed, such as a guest that went down for its own restart */
function isRevertedBy(step: Step, back: Step): boolean {
  if (isMachineStep(back)) return step.node === back.node;
  const vmid = isMachineStep(step) ? step.guest?.vmid : undefined;
  return back.kind === 'return' && vmid !== undefined && back.vmids?.includes(vmid) === true;
}

function findLateStart({ journal, config }: RunHistory): string | undefined {
  const beganMs = journal.find(({ event }) => event.type === 'run.began')?.atMs ?? 0;
  // A pause is no part of the run's own time, and a run that goes by its clock cannot know by how much that was set back.
  let [pausedMs, pausedSinceMs] = [0, Number.NaN];
  let [setBackMs, aheadMs] = [0, Number.NEGATIVE_INFINITY];
  for (const { atMs, wallMs, event } of journal) {
    // A process that could not take it up has paused it once more.
    if (event.type === 'run.paused' && Number.isNaN(pausedSinceMs)) pausedSinceMs = atMs;
    if (event.type === 'run.resumed' && !Number.isNaN(pausedSinceMs))
      [pausedMs, pausedSinceMs] = [pausedMs + atMs - pausedSinceMs, Number.NaN];
    setBackMs += Math.max(0, aheadMs - (wallMs - atMs));
    aheadMs = wallMs - atMs;
    if (event.type !== 'steps.planned' || !event.wave.startsWith('before:')) continue;
    const node = event.wave.slice('before:'.length);
    if (getConfiguredWindowStatus(config, wallMs).kind === 'closed') return `${node} was begun while no window was open`;
    const lateMs = atMs - beganMs - pausedMs - setBackMs - config.deadlines.run * 60_000;
    if (lateMs > 0) return `${node} was begun ${formatDuration(lateMs)} after the run's deadline`;
  }
  return undefined;
}
