/**
 * A run with random faults has two phases. In the safety phase, faults are injected for two virtual hours; the run may pause,
 * but no invariant may break. In the liveness phase, all faults heal, a simulated operator follows the advice of each pause and
 * resumes, and the run must finish.
 */
import { agentFaults } from '../faults/agent.ts';
import { injectFault, type FaultContext } from '../faults/fault.ts';
import { SimOperator } from '../operator/operator.ts';
import { listRecurringPauses, listSelfMadeObstacles } from '../operator/verdict.ts';
import { SeededRandom, type RandomStream } from '../runtime/random.ts';
import type { ResumePolicy, ScenarioRunOptions } from '../scenario/runner-types.ts';
import type { ShellHooks } from '../runtime/shell.ts';
import { createWindowWait } from '../scenario/window-wait.ts';
import { createEventFaultListener } from './event-faults.ts';
import { healAllFaults, startFaultSwarm } from './swarm.ts';
import type { FaultSwarm } from './swarm.ts';
import { createRollbackHabit } from './rollback-habit.ts';

const chaosPhaseMs = 2 * 3_600_000;
const dayMs = 86_400_000;
const settleMs = 300_000;
/** The operator checks on the run at this interval. The number of checks leaves time for the longest timeouts. */
const checkIntervalMs = 900_000;
const maxChecks = 6;

/**
 * Builds the runner options for both phases.
 *
 * @param seed Seeds the random streams that choose each fault, its time and its target.
 * @param config The configuration that the operator edits when a pause asks for it.
 */
export function buildSwarmPhases(
  swarm: FaultSwarm,
  seed: number,
  config: Readonly<Record<string, unknown>>,
): Required<Pick<ScenarioRunOptions, 'hooks' | 'onRunEvent' | 'resumePolicy' | 'settleMs' | 'limitMs'>> {
  const random = new SeededRandom(seed);
  const windowWait = createWindowWait(config);
  let hasHealed = false;
  let healedAtMs = Number.POSITIVE_INFINITY;
  let isWaitingForWindow = false;
  const getWindowWaitMs: NonNullable<ResumePolicy['getWindowWaitMs']> = (context, ending) => {
    const waitMs =
      swarm.timer === true && !(swarm.resumesNow === true && ending.kind === 'paused') ? windowWait(context, ending) : undefined;
    isWaitingForWindow = waitMs !== undefined;
    return waitMs;
  };
  const startFaults = (context: FaultContext): ShellHooks => {
    const absenceLeftMs = scheduleAbsence(context, swarm, random.stream('absence'));
    context.world.timers.after(chaosPhaseMs, () => {
      hasHealed = true;
      healedAtMs = context.world.timers.now();
      healAllFaults(context);
      context.world.timers.after(Math.max(settleMs, absenceLeftMs()), () => {
        if (!isWaitingForWindow) context.agent.start();
      });
    });
    return startFaultSwarm(context, swarm, random.stream('faults'), random.stream('call-faults'), chaosPhaseMs);
  };
  const onEventFault = createEventFaultListener(swarm.after ?? {}, random.stream('event-faults'), () => hasHealed);
  const habit = createRollbackHabit(swarm.rollsBack, random.stream('rollback'));
  const operator = new SimOperator(config, { ...swarm, mayRepair: () => hasHealed });
  return {
    limitMs: (swarm.timer === true ? 2 : 1) * dayMs + (swarm.absenceMs ?? 0),
    hooks: [startFaults],
    onRunEvent: (event, context) => {
      onEventFault(event, context);
      habit.onRunEvent(event, context);
      operator.rollbacks.onRunEvent(event, context.world);
    },
    resumePolicy: {
      afterMs: checkIntervalMs,
      times: maxChecks,
      isExpected: (ending) => ending.kind === 'paused' && ending.code === 'first-node.done',
      gracePeriodMs: chaosPhaseMs,
      repair: async (context, ending, problems) => {
        const usual = await operator.respond(context, problems);
        // The operator does not begin their rollback again instead of following the advice of its pause.
        const decision = operator.rollbacks.isRunning ? usual : habit.decide(usual, ending);
        if (decision !== usual && typeof decision === 'object' && decision.kind === 'rolls-back')
          operator.rollbacks.requested = { decision, isAdvised: false };
        return decision;
      },
      judge: (world, last) => [
        ...listRecurringPauses(operator.attempts, last, healedAtMs, world),
        ...operator.rollbacks.listProblems(last),
        ...listSelfMadeObstacles(operator.attempts, world),
      ],
      getWindowWaitMs,
    },
    settleMs,
  };
}

/**
 * Kills the agent for hours or days while a guest is between its snapshot and its verification. Other faults may restart it
 * earlier.
 *
 * @returns A function that returns the remaining time of the absence.
 */
function scheduleAbsence(context: FaultContext, { absenceMs }: FaultSwarm, stream: RandomStream): () => number {
  const { log, timers, guests } = context.world;
  let isScheduled = false;
  let endsAtMs = 0;
  log.listen(({ event }) => {
    if (absenceMs === undefined || isScheduled || event.type !== 'package.changed') return;
    if (guests.all.every(({ snapshotTakenAtMs }) => snapshotTakenAtMs.size === 0)) return;
    isScheduled = true;
    timers.after(1 + stream.int(120_000), () => {
      endsAtMs = timers.now() + absenceMs;
      injectFault(context, agentFaults.kill(absenceMs));
    });
  });
  return () => endsAtMs - timers.now();
}
