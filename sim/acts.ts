/**
 * The two acts of a run by chance. Safety: faults at will for two virtual hours, the run may pause, nothing may break. Liveness: all
 * faults heal, a person who does what each pause asks for resumes, and the run must come to its end.
 */
import { agentFaults } from './faults/agent.ts';
import { strike, type Scene } from './faults/fault.ts';
import { somebody } from './person.ts';
import { SeededRandom, type Stream } from './random.ts';
import type { RehearsalOptions } from './rehearsal.ts';
import type { ShellHooks } from './shell.ts';
import { heal, letLoose } from './swarm.ts';
import type { Swarm } from './swarm.ts';

const actMs = 2 * 3_600_000;
const dayMs = 86_400_000;
const settleMs = 300_000;
/** In the first act a person looks so often; the second leaves time for the longest deadlines. */
const lookMs = 900_000;
const looks = 6;

/** @param seed of the streams that say when which fault strikes whom @param config of which the person edits what a pause asks for */
export function actsOf(
  swarm: Swarm,
  seed: number,
  config: Readonly<Record<string, unknown>>,
): Required<Pick<RehearsalOptions, 'hooks' | 'patience' | 'settleMs' | 'limitMs'>> {
  const random = new SeededRandom(seed);
  const loose = (scene: Scene): ShellHooks => {
    const absenceLeftMs = scheduleAbsence(scene, swarm, random.stream('absence'));
    scene.world.timers.after(actMs, () => {
      heal(scene);
      scene.agent.startAfter(Math.max(settleMs, absenceLeftMs()));
    });
    return letLoose(scene, swarm, random.stream('faults'), random.stream('call-faults'), actMs);
  };
  return {
    limitMs: dayMs + (swarm.absenceMs ?? 0),
    hooks: [loose],
    patience: { afterMs: lookMs, times: looks, forgivesMs: actMs, mends: somebody(config) },
    settleMs,
  };
}

/**
 * Kills the agent for hours or days while a guest is between its snapshot and its verification. Other faults may start it earlier.
 *
 * @returns a function that tells how much of the absence is left.
 */
function scheduleAbsence(scene: Scene, { absenceMs }: Swarm, stream: Stream): () => number {
  const { log, timers, guests } = scene.world;
  let isScheduled = false;
  let endsAtMs = 0;
  log.listen(({ event }) => {
    if (absenceMs === undefined || isScheduled || event.type !== 'package.changed') return;
    if (guests.all.every(({ snapshotTakenAtMs }) => snapshotTakenAtMs.size === 0)) return;
    isScheduled = true;
    timers.after(1 + stream.int(120_000), () => {
      endsAtMs = timers.now() + absenceMs;
      strike(scene, agentFaults.kill(absenceMs));
    });
  });
  return () => endsAtMs - timers.now();
}
