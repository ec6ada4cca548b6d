/**
 * The two acts of a run by chance. Safety: faults at will for two virtual hours, the run may pause, nothing may break. Liveness: all
 * faults heal, a person who does what each pause asks for resumes, and the run must come to its end.
 */
import { agentFaults } from '../faults/agent.ts';
import { injectFault, type FaultContext } from '../faults/fault.ts';
import { createSimOperator } from '../scenario/operator.ts';
import { SeededRandom, type RandomStream } from '../runtime/random.ts';
import type { ScenarioRunOptions } from '../scenario/runner-types.ts';
import type { ShellHooks } from '../runtime/shell.ts';
import { healAllFaults, startFaultSwarm } from './swarm.ts';
import type { FaultSwarm } from './swarm.ts';

const chaosPhaseMs = 2 * 3_600_000;
const dayMs = 86_400_000;
const settleMs = 300_000;
/** In the first act a person looks so often; the second leaves time for the longest deadlines. */
const checkIntervalMs = 900_000;
const maxChecks = 6;

/** @param seed of the streams that say when which fault strikes whom @param config of which the person edits what a pause asks for */
export function buildSwarmPhases(
  swarm: FaultSwarm,
  seed: number,
  config: Readonly<Record<string, unknown>>,
): Required<Pick<ScenarioRunOptions, 'hooks' | 'patience' | 'settleMs' | 'limitMs'>> {
  const random = new SeededRandom(seed);
  const loose = (scene: FaultContext): ShellHooks => {
    const absenceLeftMs = scheduleAbsence(scene, swarm, random.stream('absence'));
    scene.world.timers.after(chaosPhaseMs, () => {
      healAllFaults(scene);
      scene.agent.startAfter(Math.max(settleMs, absenceLeftMs()));
    });
    return startFaultSwarm(scene, swarm, random.stream('faults'), random.stream('call-faults'), chaosPhaseMs);
  };
  return {
    limitMs: dayMs + (swarm.absenceMs ?? 0),
    hooks: [loose],
    patience: { afterMs: checkIntervalMs, times: maxChecks, forgivesMs: chaosPhaseMs, mends: createSimOperator(config) },
    settleMs,
  };
}

/**
 * Kills the agent for hours or days while a guest is between its snapshot and its verification. Other faults may start it earlier.
 *
 * @returns a function that tells how much of the absence is left.
 */
function scheduleAbsence(scene: FaultContext, { absenceMs }: FaultSwarm, stream: RandomStream): () => number {
  const { log, timers, guests } = scene.world;
  let isScheduled = false;
  let endsAtMs = 0;
  log.listen(({ event }) => {
    if (absenceMs === undefined || isScheduled || event.type !== 'package.changed') return;
    if (guests.all.every(({ snapshotTakenAtMs }) => snapshotTakenAtMs.size === 0)) return;
    isScheduled = true;
    timers.after(1 + stream.int(120_000), () => {
      endsAtMs = timers.now() + absenceMs;
      injectFault(scene, agentFaults.kill(absenceMs));
    });
  });
  return () => endsAtMs - timers.now();
}
