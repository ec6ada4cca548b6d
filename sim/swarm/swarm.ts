/**
 * Random faults (swarm testing). Each seed enables only some kinds of fault, so different seeds explore different behaviour.
 * Most faults end by themselves, and `healAllFaults` repairs whatever remains.
 */
import { z } from 'zod';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import type { OperatorHabits } from '../operator/operator.ts';
import { pauseEdits } from '../operator/pause-edits.ts';
import { agentFaults } from '../faults/agent.ts';
import { type FaultContext, injectFault } from '../faults/fault.ts';
import { restoreOriginalFile } from '../faults/node.ts';
import { restoreKernelDamage } from '../faults/regression.ts';
import { listServedStorageIds, restartsWithout } from '../faults/restart-damage.ts';
import type { SeededRandom, RandomStream } from '../runtime/random.ts';
import type { ShellCall, ShellHooks, ShellHookVerdict } from '../runtime/shell.ts';
import { makePoolsMisbehave } from './pool-faults.ts';
import { rollbackHabits, type RollbackHabitName } from './rollback-habit.ts';
import { drawEventFaults, eventFaultsSchema, formatEventFaults, type EventFaults } from './event-faults.ts';
import { allFaultKinds, basicFaultKinds, independentFaultKinds, injectRandomFault, pickDurationMs } from './fault-draws.ts';
import { snapshotLocks } from '../guests/guest.ts';

export interface FaultSwarm extends OperatorHabits {
  readonly kinds: readonly string[];
  /** The mean time between two faults. */
  readonly everyMs: number;
  /** The probability that a shell call fails or that the agent is killed during it. */
  readonly callChance: number;
  /** The agent is down for this long, once, shortly after a guest with a snapshot has started its upgrade. */
  readonly absenceMs?: number;
  /** If true, some of the first snapshots, deletions and rollbacks fail halfway. */
  readonly snapshotsFail?: boolean;
  /** If true, the pools under guests fill up or become unhealthy for a while, and other tools add to ZFS volumes. */
  readonly poolsMisbehave?: boolean;
  /** If true, up to two guests lose a service, their resolver or their backup storage after their next restart. */
  readonly restartsDamage?: boolean;
  /** Faults that follow events of the run instead of arriving at random times. */
  readonly after?: EventFaults;
  /** If true, the operator leaves a run that waits for the next window to the timer. */
  readonly timer?: boolean;
  /** The operator pauses the run once the first node is patched, and takes its kernel or one of its packages back. */
  readonly rollsBack?: RollbackHabitName;
}

/** An absence ends on the same day or a week later. */
const absenceHours = [1, 3, 8, 7 * 24];

/** Draws the enabled kinds of fault and their frequency from the seed. */
export function drawFaultSwarm(random: SeededRandom): FaultSwarm {
  const stream = random.stream('swarm');
  const count = 1 + stream.int(6);
  const first = stream.shuffled(basicFaultKinds).slice(0, count);
  const later = independentFaultKinds.filter((name) => random.stream(`swarm ${name}`).chance(0.1));
  const absence = random.stream('swarm absence');
  // A run with frequent faults often gets nowhere until they heal, so half of the seeds leave it to the faults that follow its events.
  const isCalm = random.stream('swarm calm').chance(0.5);
  const regret = random.stream('swarm rollback');
  const editing = random.stream('swarm edits');
  const edits = editing.chance(0.1) ? editing.pick(pauseEdits) : undefined;
  return {
    ...(absence.chance(0.5) ? { absenceMs: absence.pick(absenceHours) * 3_600_000 } : {}),
    ...(random.stream('swarm snapshots fail').chance(0.3) ? { snapshotsFail: true } : {}),
    ...(random.stream('swarm pools misbehave').chance(0.5) ? { poolsMisbehave: true } : {}),
    ...(random.stream('swarm restarts damage').chance(0.25) ? { restartsDamage: true } : {}),
    kinds: [...first, ...later].sort(),
    everyMs: isCalm ? 1_800_000 : stream.pick([45_000, 120_000, 480_000]),
    callChance: isCalm ? 0 : stream.pick([0, 0, 0.002, 0.02]),
    after: drawEventFaults(random),
    timer: true,
    startsOver: random.stream('swarm starts over').chance(0.5),
    // An edit often changes the plan, so an operator who edits accepts more often.
    ...(random.stream('swarm acceptance').chance(edits === undefined ? 0.15 : 0.6) ? { acceptsPlans: true } : {}),
    ...(random.stream('swarm resumes now').chance(0.1) ? { resumesNow: true } : {}),
    ...(random.stream('swarm takes rollbacks').chance(0.3) ? { takesRollbacks: true } : {}),
    ...(random.stream('swarm late rollback').chance(0.2) ? { rollsBack: 'kernel-in-next-turn' as const } : {}),
    ...(regret.chance(0.1) ? { rollsBack: regret.pick(['kernel', 'kernel', 'package'] as const) } : {}),
    ...omitUndefined({ edits }),
  };
}

export function formatFaultSwarm({
  kinds: names,
  everyMs,
  callChance,
  absenceMs,
  snapshotsFail,
  poolsMisbehave,
  restartsDamage,
  after = {},
}: FaultSwarm): string {
  const absence = absenceMs === undefined ? '' : `; away for ${absenceMs / 3_600_000} h after a snapshot`;
  return `${names.join(', ')}, every ${everyMs / 1000} s; ${callChance * 100} % of the calls fail${absence}${snapshotsFail === true ? '; snapshots fail' : ''}${poolsMisbehave === true ? '; pools misbehave' : ''}${restartsDamage === true ? '; restarts do damage' : ''}${formatEventFaults(after)}`;
}

/** Parses the `chance` key of a scenario file. */
export const faultSwarmSchema = z
  .strictObject({
    kinds: z.array(z.enum(allFaultKinds as [string, ...string[]])).min(1),
    every: timeSpanSchema,
    'calls-fail': z.number().min(0).max(1).default(0),
    absence: timeSpanSchema.optional(),
    'snapshots-fail': z.boolean().optional(),
    'pools-misbehave': z.boolean().optional(),
    'restarts-damage': z.boolean().optional(),
    after: eventFaultsSchema.optional(),
    timer: z.boolean().optional(),
    'starts-over': z.boolean().optional(),
    'accepts-plans': z.boolean().optional(),
    'resumes-now': z.boolean().optional(),
    'takes-rollbacks': z.boolean().optional(),
    edits: z.enum(pauseEdits).optional(),
    'rolls-back': z.enum(rollbackHabits).optional(),
  })
  .transform((fields): FaultSwarm => ({
    kinds: fields.kinds,
    everyMs: fields.every,
    callChance: fields['calls-fail'],
    ...omitUndefined({
      snapshotsFail: fields['snapshots-fail'],
      poolsMisbehave: fields['pools-misbehave'],
      rollsBack: fields['rolls-back'],
      takesRollbacks: fields['takes-rollbacks'],
      restartsDamage: fields['restarts-damage'],
    }),
    ...omitUndefined({ absenceMs: fields.absence, after: fields.after, timer: fields.timer, startsOver: fields['starts-over'] }),
    ...omitUndefined({ acceptsPlans: fields['accepts-plans'], resumesNow: fields['resumes-now'], edits: fields.edits }),
  }));

export function serializeFaultSwarm(swarm: FaultSwarm): z.input<typeof faultSwarmSchema> {
  const { kinds: names, everyMs, callChance, absenceMs, after, timer, startsOver, acceptsPlans, resumesNow, edits } = swarm;
  return {
    kinds: [...names],
    every: `${everyMs}ms`,
    'calls-fail': callChance,
    ...omitUndefined({ 'snapshots-fail': swarm.snapshotsFail, 'rolls-back': swarm.rollsBack, 'restarts-damage': swarm.restartsDamage }),
    ...omitUndefined({ 'takes-rollbacks': swarm.takesRollbacks, 'pools-misbehave': swarm.poolsMisbehave }),
    ...(absenceMs === undefined ? {} : { absence: `${absenceMs}ms` }),
    ...omitUndefined({ after, timer, 'starts-over': startsOver, 'accepts-plans': acceptsPlans, 'resumes-now': resumesNow, edits }),
  };
}

/**
 * Injects random faults until `untilMs` of virtual time has passed.
 *
 * @returns Shell hooks that make random calls fail during that time.
 */
export function startFaultSwarm(
  context: FaultContext,
  swarm: FaultSwarm,
  stream: RandomStream,
  calls: RandomStream,
  untilMs: number,
): ShellHooks {
  const { timers } = context.world;
  const beganMs = timers.now();
  const isOver = (): boolean => timers.now() - beganMs >= untilMs;
  const next = (): void => {
    timers.after(-Math.log(1 - stream.next()) * swarm.everyMs, () => {
      if (isOver()) return;
      injectRandomFault(stream.pick(swarm.kinds), context, stream);
      next();
    });
  };
  next();
  if (swarm.snapshotsFail === true) makeSnapshotOperationsFail(context);
  if (swarm.poolsMisbehave === true) makePoolsMisbehave(context, isOver);
  if (swarm.restartsDamage === true) makeRestartsDoDamage(context);
  // Commands that change something fail ten times as often, because a failure there is more dangerous.
  const shouldFail = ({ commands }: ShellCall): boolean =>
    !isOver() && calls.chance(Math.min(0.5, swarm.callChance * (commands.some(({ effect }) => effect === 'changes') ? 10 : 1)));
  return {
    before: (call) => (shouldFail(call) ? drawVerdictBeforeCall(context, call, calls) : undefined),
    after: (call) => (shouldFail(call) ? drawVerdictAfterCall(context, call, calls) : undefined),
  };
}

/** A rollback fails only once, because a guest whose rollback keeps failing rightly stays down until an administrator repairs it. */
function makeSnapshotOperationsFail({ world }: FaultContext): void {
  const stream = world.random.stream('snapshot failures');
  for (const guest of world.guests.all)
    for (const lock of snapshotLocks.filter(() => stream.chance(0.4)))
      guest.failingSnapshotOperations.set(lock, lock === 'rollback' ? 1 : 1 + stream.int(2));
}

/** Only backup storages are lost, because a guest whose disk is gone rightly stays down until an administrator repairs its server. */
function makeRestartsDoDamage(context: FaultContext): void {
  const { world } = context;
  const stream = world.random.stream('restart damage');
  const isBackupStorage = (id: string) => world.storages.all.some((storage) => storage.id === id && storage.type === 'pbs');
  for (const guest of stream.shuffled(world.guests.all.filter(({ inside }) => inside !== undefined)).slice(0, 2)) {
    const served = listServedStorageIds(guest, world);
    const kind = served.length > 0 && served.every(isBackupStorage) ? 'storages' : stream.pick(['resolver', 'service'] as const);
    injectFault(context, restartsWithout(guest.vmid, kind, stream.pick([0, 0, 30_000, 240_000])));
  }
}

function drawVerdictBeforeCall(context: FaultContext, call: ShellCall, stream: RandomStream): ShellHookVerdict {
  if (stream.chance(0.3)) return killAgent(context, stream);
  return call.own
    ? {
        do: 'answer',
        answers: call.commands.map(() => ({ exitCode: 1, stdout: '', stderr: 'cannot fork: Resource temporarily unavailable\n' })),
      }
    : { do: 'fail', kind: stream.pick(['unreachable', 'no-answer']), detail: 'the simulator refused it' };
}

function drawVerdictAfterCall(context: FaultContext, _call: ShellCall, stream: RandomStream): ShellHookVerdict {
  return stream.chance(0.3) ? killAgent(context, stream) : { do: 'fail', kind: 'no-answer', detail: 'the simulator lost the answer' };
}

function killAgent(context: FaultContext, stream: RandomStream): ShellHookVerdict {
  injectFault(context, agentFaults.kill(pickDurationMs(stream, 5)));
  return { do: 'never' };
}

/** Ends all faults: restores network links, powers nodes on and repairs what an administrator could repair. */
export function healAllFaults({ world, agent }: FaultContext): void {
  world.log.record({ type: 'fault', text: 'all faults heal', effect: { kind: 'heals-all' } });
  agent.disk.freeBytes = Number.POSITIVE_INFINITY;
  world.corosync.setQdevice(true);
  for (const node of world.nodes) {
    world.cut(node.name, false);
    world.hang(node.name, false);
    node.nextBoot = {};
    node.badKernels.clear();
    node.downLinks.clear();
    node.deadCorosyncLinks.clear();
    for (const path of ['/etc/proxroll/hold', '/etc/fstab', '/etc/hosts']) restoreOriginalFile(node, path);
    node.login = 'works';
    node.setClockOffset(node.spec.clock?.offsetMs ?? 0, world.timers.now());
    node.missingStorages.clear();
    node.sickUnits.clear();
    node.apt.failing.clear();
    if (node.apt.lockedBy?.program === 'unattended-upgr') node.apt.unlock();
    if (node.power === 'off') world.nodeCameUp(node.name);
  }
  for (const guest of world.guests.all) {
    if (guest.lock === 'snapshot' && guest.lockedForSnapshot === undefined) guest.lock = undefined;
    guest.failingSnapshotOperations.clear();
    guest.refusal = undefined;
    guest.failsToStartOn = undefined;
  }
  restoreKernelDamage(world);
}
