/**
 * Faults by chance. A seed enables some kinds and leaves others out, so that every seed has a character of its own; each kind
 * knows how to strike and how to end by itself. What is still there when the faults are over, `heal` mends.
 */
import { z } from 'zod';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import { agentFaults } from '../faults/agent.ts';
import { aptFaults } from '../faults/apt.ts';
import { type Fault, type FaultContext, injectFault } from '../faults/fault.ts';
import { guestFaults } from '../faults/guest.ts';
import { restoreOriginalFile, nodeFaults } from '../faults/node.ts';
import { operatorFaults } from '../faults/operator.ts';
import { getFaultEffect } from '../world/events.ts';
import type { SeededRandom, RandomStream } from '../runtime/random.ts';
import type { ShellCall, ShellHooks, ShellHookVerdict } from '../runtime/shell.ts';
import { GiB } from '../world/spec.ts';

export interface FaultSwarm {
  readonly kinds: readonly string[];
  /** Between two faults, on average. */
  readonly everyMs: number;
  /** That a call across the shell fails, or that the agent dies at it. */
  readonly callChance: number;
  /** The agent is gone for this long, once, shortly after a guest with a snapshot has begun its upgrade. */
  readonly absenceMs?: number;
}

type FaultDraw = (scene: FaultContext, stream: RandomStream) => readonly { readonly fault: Fault; readonly afterMs: number }[];

const immediately = (fault: Fault): { fault: Fault; afterMs: number }[] => [{ fault, afterMs: 0 }];
const temporarily = (begin: Fault, end: Fault, afterMs: number) => [...immediately(begin), { fault: end, afterMs }];
const pickNode = ({ world }: FaultContext, stream: RandomStream): string => stream.pick(world.nodes).name;
const pickDurationMs = (stream: RandomStream, most: number): number => Math.ceil(60_000 * most * stream.next());

const faultDraws: Readonly<Record<string, FaultDraw>> = {
  kill: (_scene, stream) => immediately(agentFaults.kill(pickDurationMs(stream, 10))),
  'power cycle': (scene, stream) => immediately(nodeFaults.powerCycles(pickNode(scene, stream))),
  'power off': (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(nodeFaults.goesDown(node), nodeFaults.isSwitchedOn(node), pickDurationMs(stream, 30));
  },
  link: (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(nodeFaults.losesLink(node), nodeFaults.getsLink(node), pickDurationMs(stream, 5));
  },
  flapping: (scene, stream) => immediately(nodeFaults.flaps(pickNode(scene, stream), 5_000 + stream.int(20_000), 3)),
  hang: (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(nodeFaults.hangs(node), nodeFaults.thaws(node), pickDurationMs(stream, 5));
  },
  'slow boot': (scene, stream) => immediately(nodeFaults.returnsAfter(pickNode(scene, stream), pickDurationMs(stream, 40))),
  login: (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(nodeFaults.refusesLogin(node), nodeFaults.acceptsLogin(node), pickDurationMs(stream, 10));
  },
  'apt lock': (scene, stream) => immediately(aptFaults.locked(pickNode(scene, stream), pickDurationMs(stream, 10))),
  storage: (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(nodeFaults.losesStorage(node, 'shared'), nodeFaults.findsStorage(node, 'shared'), pickDurationMs(stream, 10));
  },
  'guest lock': (scene, stream) => {
    const vmid = pickGuest(scene, stream);
    return vmid === undefined ? [] : temporarily(guestFaults.isLocked(vmid, 'snapshot'), unlockGuestFault(vmid), pickDurationMs(stream, 5));
  },
  backup: (scene, stream) => {
    const vmid = pickGuest(scene, stream);
    return vmid === undefined ? [] : immediately(operatorFaults.startsBackup(vmid, pickDurationMs(stream, 15)));
  },
  'guest moved': (scene, stream) => {
    const vmid = pickGuest(scene, stream);
    return vmid === undefined ? [] : immediately(guestFaults.isMoved(vmid, pickNode(scene, stream)));
  },
  'guest appears': (scene, stream) => {
    const on = pickNode(scene, stream);
    const appeared = scene.world.log.entries.filter(({ event }) => getFaultEffect(event, 'brings-guest') !== undefined).length;
    // So many find room on any of these clusters; with more of them a run has every reason to refuse.
    if (appeared >= 8) return [];
    return immediately(guestFaults.appears(900 + appeared, { on, memoryBytes: GiB }));
  },
  'guest deleted': (scene, stream) => {
    const vmid = pickGuest(scene, stream);
    // A guest that the config names would have to be taken out there first.
    return vmid === undefined || scene.world.guest(vmid).disks[0]?.storage === 'local' ? [] : immediately(guestFaults.isDeleted(vmid));
  },
  'disk full': (_scene, stream) => temporarily(agentFaults.diskFull(), agentFaults.diskRoomy(), pickDurationMs(stream, 10)),
  clock: (_scene, stream) => immediately(agentFaults.clockJumps((stream.int(120) - 60) * 60_000)),
  qdevice: (scene, stream) =>
    scene.world.corosync.qdeviceVotes === 0
      ? []
      : temporarily(nodeFaults.qdevice(false), nodeFaults.qdevice(true), pickDurationMs(stream, 20)),
  person: () => immediately(operatorFaults.acts({ kind: 'pauses' })),
  service: () => immediately(operatorFaults.acts({ kind: 'terminates' })),
};

/** Each is drawn by itself, so that one more of them changes none of the others. */
const independentFaultDraws: Readonly<Record<string, FaultDraw>> = {
  'new kernel hangs': (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(nodeFaults.hangsInNewKernel(node), powerOnFault(node), pickDurationMs(stream, 40));
  },
  'old kernel': (scene, stream) => immediately(nodeFaults.bootsOldKernel(pickNode(scene, stream))),
  'no fast restart': (scene, stream) => immediately(nodeFaults.panicsInstead(pickNode(scene, stream))),
  'kernel error': (scene, stream) =>
    immediately(nodeFaults.returnsWithKernelError(pickNode(scene, stream), 'nvme nvme0: I/O 12 QID 3 timeout, aborting')),
  'boots without storage': (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(
      nodeFaults.returnsWithoutStorage(node, 'shared'),
      nodeFaults.findsStorage(node, 'shared'),
      pickDurationMs(stream, 40),
    );
  },
  'boots without guests': (scene, stream) => immediately(nodeFaults.returnsWithoutGuests(pickNode(scene, stream))),
  'boots without a link': (scene, stream) => immediately(nodeFaults.returnsWithoutCorosyncLink(pickNode(scene, stream), 1)),
  'next boot': (scene, stream) => {
    const node = pickNode(scene, stream);
    const { losesDisk, needsNoDisk, losesName, findsName } = nodeFaults;
    const [begins, ends] = stream.pick([[losesDisk, needsNoDisk] as const, [losesName, findsName] as const]);
    return temporarily(begins(node), ends(node), pickDurationMs(stream, 40));
  },
  'lists locked': (scene, stream) => immediately(aptFaults.listsLocked(pickNode(scene, stream), pickDurationMs(stream, 5))),
  'archives locked': (scene, stream) => immediately(aptFaults.archivesLocked(pickNode(scene, stream), pickDurationMs(stream, 5))),
  'repository moves': (scene, stream) => {
    const { nodes, log } = scene.world;
    const moves = (): number => log.entries.filter(({ event }) => getFaultEffect(event, 'publishes') !== undefined).length;
    const newest = (on: readonly string[]): Fault =>
      aptFaults.published(on, [{ name: 'pve-manager', to: `${nodes[0]?.pve === 8 ? '8.4' : '9.1'}.${20 + moves()}` }]);
    // A mirror follows the others before long.
    const late: Fault = { title: 'the mirrors are alike again', inject: (inIt) => newest(nodes.map(({ name }) => name)).inject(inIt) };
    return temporarily(newest([pickNode(scene, stream)]), late, stream.chance(0.7) ? 1 : pickDurationMs(stream, 20));
  },
  'failing postinst': (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(aptFaults.failingPostinst(node, 'pve-manager'), aptFaults.mended(node), pickDurationMs(stream, 30));
  },
  hold: (scene, stream) => {
    const node = pickNode(scene, stream);
    return temporarily(operatorFaults.holdsNode(node, 'replacing a disk'), operatorFaults.releasesNode(node), pickDurationMs(stream, 30));
  },
  'guest refuses': (scene, stream) => {
    const vmid = pickGuest(scene, stream);
    return vmid === undefined
      ? []
      : temporarily(guestFaults.refusesMigration(vmid), ifGuestExists(vmid, guestFaults.agreesToMigrate), pickDurationMs(stream, 20));
  },
  torn: (_scene, stream) => immediately(agentFaults.killInWrite(pickDurationMs(stream, 5))),
};

const allFaultDraws = { ...faultDraws, ...independentFaultDraws };

/** The push of a button on a node that may run by now. */
function powerOnFault(node: string): Fault {
  const fault = nodeFaults.isSwitchedOn(node);
  return {
    title: fault.title,
    inject: (scene) => {
      if (scene.world.node(node).power === 'off') fault.inject(scene);
    },
  };
}

function unlockGuestFault(vmid: number): Fault {
  return ifGuestExists(vmid, guestFaults.isUnlocked);
}

/** If it is still there by then. */
function ifGuestExists(vmid: number, kind: (vmid: number) => Fault): Fault {
  const fault = kind(vmid);
  return {
    title: fault.title,
    inject: (scene) => {
      if (scene.world.guests.find(vmid) !== undefined) fault.inject(scene);
    },
  };
}

/** Of those there are; a stopped one may be struck too. */
function pickGuest({ world }: FaultContext, stream: RandomStream): number | undefined {
  return world.guests.all.length === 0 ? undefined : stream.pick(world.guests.all).vmid;
}

/** The maintenance windows of seeds are on Sundays, so an absence ends on the same day or a week later. */
const absenceHours = [1, 3, 8, 7 * 24];

/** Few kinds often, or many kinds seldom. */
export function drawFaultSwarm(random: SeededRandom): FaultSwarm {
  const stream = random.stream('swarm');
  const count = 1 + stream.int(6);
  const first = stream.shuffled(Object.keys(faultDraws)).slice(0, count);
  const later = Object.keys(independentFaultDraws).filter((name) => random.stream(`swarm ${name}`).chance(0.1));
  const absence = random.stream('swarm absence');
  return {
    ...(absence.chance(0.5) ? { absenceMs: absence.pick(absenceHours) * 3_600_000 } : {}),
    kinds: [...first, ...later].sort(),
    everyMs: stream.pick([45_000, 120_000, 480_000]),
    callChance: stream.pick([0, 0, 0.002, 0.02]),
  };
}

export function formatFaultSwarm({ kinds: names, everyMs, callChance, absenceMs }: FaultSwarm): string {
  const absence = absenceMs === undefined ? '' : `; away for ${absenceMs / 3_600_000} h after a snapshot`;
  return `${names.join(', ')}, every ${everyMs / 1000} s; ${callChance * 100} % of the calls fail${absence}`;
}

/** As a scenario says it. */
export const faultSwarmSchema = z
  .strictObject({
    kinds: z.array(z.enum(Object.keys(allFaultDraws) as [string, ...string[]])).min(1),
    every: timeSpanSchema,
    'calls-fail': z.number().min(0).max(1).default(0),
    absence: timeSpanSchema.optional(),
  })
  .transform((words): FaultSwarm => ({
    kinds: words.kinds,
    everyMs: words.every,
    callChance: words['calls-fail'],
    ...omitUndefined({ absenceMs: words.absence }),
  }));

export function serializeFaultSwarm({ kinds: names, everyMs, callChance, absenceMs }: FaultSwarm): z.input<typeof faultSwarmSchema> {
  return {
    kinds: [...names],
    every: `${everyMs}ms`,
    'calls-fail': callChance,
    ...(absenceMs === undefined ? {} : { absence: `${absenceMs}ms` }),
  };
}

/** Lets the swarm loose until `getSpanEndMs` of virtual time. @returns what sits in front of the shell meanwhile */
export function startFaultSwarm(
  scene: FaultContext,
  swarm: FaultSwarm,
  stream: RandomStream,
  calls: RandomStream,
  untilMs: number,
): ShellHooks {
  const { timers } = scene.world;
  const beganMs = timers.now();
  const over = (): boolean => timers.now() - beganMs >= untilMs;
  const next = (): void => {
    timers.after(-Math.log(1 - stream.next()) * swarm.everyMs, () => {
      if (over()) return;
      for (const { fault, afterMs } of allFaultDraws[stream.pick(swarm.kinds)]?.(scene, stream) ?? [])
        if (afterMs === 0) injectFault(scene, fault);
        else timers.after(afterMs, () => injectFault(scene, fault));
      next();
    });
  };
  next();
  // Where something changes is where it hurts: there it is ten times likelier.
  const hit = ({ commands }: ShellCall): boolean =>
    !over() && calls.chance(Math.min(0.5, swarm.callChance * (commands.some(({ effect }) => effect === 'changes') ? 10 : 1)));
  return {
    before: (call) => (hit(call) ? drawVerdictBeforeCall(scene, call, calls) : undefined),
    after: (call) => (hit(call) ? drawVerdictAfterCall(scene, call, calls) : undefined),
  };
}

function drawVerdictBeforeCall(scene: FaultContext, call: ShellCall, stream: RandomStream): ShellHookVerdict {
  if (stream.chance(0.3)) return killAgent(scene, stream);
  return call.own
    ? {
        do: 'answer',
        answers: call.commands.map(() => ({ exitCode: 1, stdout: '', stderr: 'cannot fork: Resource temporarily unavailable\n' })),
      }
    : { do: 'fail', kind: stream.pick(['unreachable', 'no-answer']), detail: 'the simulator refused it' };
}

function drawVerdictAfterCall(scene: FaultContext, _call: ShellCall, stream: RandomStream): ShellHookVerdict {
  return stream.chance(0.3) ? killAgent(scene, stream) : { do: 'fail', kind: 'no-answer', detail: 'the simulator lost the answer' };
}

function killAgent(scene: FaultContext, stream: RandomStream): ShellHookVerdict {
  injectFault(scene, agentFaults.kill(pickDurationMs(stream, 5)));
  return { do: 'never' };
}

/** The end of all trouble: what was cut is whole, what is off is switched on, what is broken is mended by somebody who knows how. */
export function healAllFaults({ world, agent }: FaultContext): void {
  world.log.record({ type: 'fault', text: 'all faults heal', did: { kind: 'heals-all' } });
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
    node.clockOffsetMs = node.spec.clock?.offsetMs ?? 0;
    node.missingStorages.clear();
    node.sickUnits.clear();
    node.apt.failing.clear();
    if (node.apt.lockedBy?.program === 'unattended-upgr') node.apt.unlock();
    if (node.power === 'off') world.nodeCameUp(node.name);
  }
  for (const guest of world.guests.all) {
    if (guest.lock === 'snapshot') guest.lock = undefined;
    guest.refusal = undefined;
  }
}
