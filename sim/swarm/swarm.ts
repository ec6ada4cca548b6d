/**
 * Random faults (swarm testing). Each seed enables only some kinds of fault, so different seeds explore different behaviour.
 * Most faults end by themselves, and `healAllFaults` repairs whatever remains.
 */
import { z } from 'zod';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import { agentFaults } from '../faults/agent.ts';
import { aptFaults } from '../faults/apt.ts';
import { cephFaults } from '../faults/ceph.ts';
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
  /** The mean time between two faults. */
  readonly everyMs: number;
  /** The probability that a shell call fails or that the agent is killed during it. */
  readonly callChance: number;
  /** The agent is down for this long, once, shortly after a guest with a snapshot has started its upgrade. */
  readonly absenceMs?: number;
}

type FaultDraw = (context: FaultContext, stream: RandomStream) => readonly { readonly fault: Fault; readonly afterMs: number }[];

const immediately = (fault: Fault): { fault: Fault; afterMs: number }[] => [{ fault, afterMs: 0 }];
const temporarily = (begin: Fault, end: Fault, afterMs: number) => [...immediately(begin), { fault: end, afterMs }];
const pickNode = ({ world }: FaultContext, stream: RandomStream): string => stream.pick(world.nodes).name;
const pickDurationMs = (stream: RandomStream, maxMinutes: number): number => Math.ceil(60_000 * maxMinutes * stream.next());

const faultDraws: Readonly<Record<string, FaultDraw>> = {
  kill: (_scene, stream) => immediately(agentFaults.kill(pickDurationMs(stream, 10))),
  'power cycle': (context, stream) => immediately(nodeFaults.powerCycles(pickNode(context, stream))),
  'power off': (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(nodeFaults.goesDown(node), nodeFaults.isSwitchedOn(node), pickDurationMs(stream, 30));
  },
  link: (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(nodeFaults.losesLink(node), nodeFaults.getsLink(node), pickDurationMs(stream, 5));
  },
  flapping: (context, stream) => immediately(nodeFaults.flaps(pickNode(context, stream), 5_000 + stream.int(20_000), 3)),
  hang: (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(nodeFaults.hangs(node), nodeFaults.thaws(node), pickDurationMs(stream, 5));
  },
  'slow boot': (context, stream) => immediately(nodeFaults.returnsAfter(pickNode(context, stream), pickDurationMs(stream, 40))),
  login: (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(nodeFaults.refusesLogin(node), nodeFaults.acceptsLogin(node), pickDurationMs(stream, 10));
  },
  'apt lock': (context, stream) => immediately(aptFaults.locked(pickNode(context, stream), pickDurationMs(stream, 10))),
  storage: (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(nodeFaults.losesStorage(node, 'shared'), nodeFaults.findsStorage(node, 'shared'), pickDurationMs(stream, 10));
  },
  'guest lock': (context, stream) => {
    const vmid = pickGuest(context, stream);
    return vmid === undefined ? [] : temporarily(guestFaults.isLocked(vmid, 'snapshot'), unlockGuestFault(vmid), pickDurationMs(stream, 5));
  },
  backup: (context, stream) => {
    const vmid = pickGuest(context, stream);
    return vmid === undefined ? [] : immediately(operatorFaults.startsBackup(vmid, pickDurationMs(stream, 15)));
  },
  'guest moved': (context, stream) => {
    const vmid = pickGuest(context, stream);
    if (vmid === undefined) return [];
    // A container restarts when it is moved, so moving a file server by hand would cut off its consumers whatever the run does.
    const isFileServer = context.world.guest(vmid).kind === 'lxc' && context.world.storages.all.some(({ servedBy }) => servedBy === vmid);
    return isFileServer ? [] : immediately(guestFaults.isMoved(vmid, pickNode(context, stream)));
  },
  'guest appears': (context, stream) => {
    const on = pickNode(context, stream);
    const appeared = context.world.log.entries.filter(({ event }) => getFaultEffect(event, 'brings-guest') !== undefined).length;
    // Eight extra guests fit on every generated cluster. With more, a run could rightly refuse to start.
    if (appeared >= 8) return [];
    return immediately(guestFaults.appears(900 + appeared, { on, memoryBytes: GiB }));
  },
  'guest deleted': (context, stream) => {
    const vmid = pickGuest(context, stream);
    if (vmid === undefined) return [];
    // Deleting either of these would also need a change to the configuration of proxroll or of the storages.
    const storage = context.world.guest(vmid).disks[0]?.storage;
    const storages = context.world.storages.all;
    const isNamedInConfig = storage === 'local' || storages.some(({ id, servedBy }) => id === storage && servedBy !== undefined);
    const servesStorage = storages.some(({ servedBy }) => servedBy === vmid);
    return isNamedInConfig || servesStorage ? [] : immediately(guestFaults.isDeleted(vmid));
  },
  'disk full': (_scene, stream) => temporarily(agentFaults.diskFull(), agentFaults.diskRoomy(), pickDurationMs(stream, 10)),
  clock: (_scene, stream) => immediately(agentFaults.clockJumps((stream.int(120) - 60) * 60_000)),
  qdevice: (context, stream) =>
    context.world.corosync.qdeviceVotes === 0
      ? []
      : temporarily(nodeFaults.qdevice(false), nodeFaults.qdevice(true), pickDurationMs(stream, 20)),
  person: () => immediately(operatorFaults.acts({ kind: 'pauses' })),
  service: () => immediately(operatorFaults.acts({ kind: 'terminates' })),
};

/** Each of these kinds is drawn from its own random stream, so adding one does not change the draws for the others. */
const independentFaultDraws: Readonly<Record<string, FaultDraw>> = {
  'new kernel hangs': (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(nodeFaults.hangsInNewKernel(node), powerOnFault(node), pickDurationMs(stream, 40));
  },
  'old kernel': (context, stream) => immediately(nodeFaults.bootsOldKernel(pickNode(context, stream))),
  'no fast restart': (context, stream) => immediately(nodeFaults.panicsInstead(pickNode(context, stream))),
  'kernel error': (context, stream) =>
    immediately(nodeFaults.returnsWithKernelError(pickNode(context, stream), 'nvme nvme0: I/O 12 QID 3 timeout, aborting')),
  'boots without storage': (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(
      nodeFaults.returnsWithoutStorage(node, 'shared'),
      nodeFaults.findsStorage(node, 'shared'),
      pickDurationMs(stream, 40),
    );
  },
  'boots without guests': (context, stream) => immediately(nodeFaults.returnsWithoutGuests(pickNode(context, stream))),
  'boots without a link': (context, stream) => immediately(nodeFaults.returnsWithoutCorosyncLink(pickNode(context, stream), 1)),
  'next boot': (context, stream) => {
    const node = pickNode(context, stream);
    const { losesDisk, needsNoDisk, losesName, findsName } = nodeFaults;
    const [begins, ends] = stream.pick([[losesDisk, needsNoDisk] as const, [losesName, findsName] as const]);
    return temporarily(begins(node), ends(node), pickDurationMs(stream, 40));
  },
  'lists locked': (context, stream) => immediately(aptFaults.listsLocked(pickNode(context, stream), pickDurationMs(stream, 5))),
  'archives locked': (context, stream) => immediately(aptFaults.archivesLocked(pickNode(context, stream), pickDurationMs(stream, 5))),
  'repository moves': (scene, stream) => {
    const { nodes, log } = scene.world;
    const moves = (): number => log.entries.filter(({ event }) => getFaultEffect(event, 'publishes') !== undefined).length;
    const newest = (on: readonly string[]): Fault =>
      aptFaults.published(on, [{ name: 'pve-manager', to: `${nodes[0]?.pve === 8 ? '8.4' : '9.1'}.${20 + moves()}` }]);
    // The other mirrors catch up after a short time.
    const late: Fault = {
      title: 'the mirrors are alike again',
      inject: (context) => newest(nodes.map(({ name }) => name)).inject(context),
    };
    return temporarily(newest([pickNode(scene, stream)]), late, stream.chance(0.7) ? 1 : pickDurationMs(stream, 20));
  },
  'failing postinst': (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(aptFaults.failingPostinst(node, 'pve-manager'), aptFaults.mended(node), pickDurationMs(stream, 30));
  },
  hold: (context, stream) => {
    const node = pickNode(context, stream);
    return temporarily(operatorFaults.holdsNode(node, 'replacing a disk'), operatorFaults.releasesNode(node), pickDurationMs(stream, 30));
  },
  'guest refuses': (context, stream) => {
    const vmid = pickGuest(context, stream);
    return vmid === undefined
      ? []
      : temporarily(guestFaults.refusesMigration(vmid), ifGuestExists(vmid, guestFaults.agreesToMigrate), pickDurationMs(stream, 20));
  },
  'ceph rebalances': ({ world }, stream) => (world.ceph.present ? immediately(cephFaults.rebalances(pickDurationMs(stream, 10))) : []),
  torn: (_scene, stream) => immediately(agentFaults.killInWrite(pickDurationMs(stream, 5))),
};

const allFaultDraws = { ...faultDraws, ...independentFaultDraws };

/** Returns a fault that powers the node on, unless it is already running. */
function powerOnFault(node: string): Fault {
  const fault = nodeFaults.isSwitchedOn(node);
  return {
    title: fault.title,
    inject: (context) => {
      if (context.world.node(node).power === 'off') fault.inject(context);
    },
  };
}

function unlockGuestFault(vmid: number): Fault {
  return ifGuestExists(vmid, guestFaults.isUnlocked);
}

/** Returns a fault that does nothing if the guest has been deleted in the meantime. */
function ifGuestExists(vmid: number, kind: (vmid: number) => Fault): Fault {
  const fault = kind(vmid);
  return {
    title: fault.title,
    inject: (context) => {
      if (context.world.guests.find(vmid) !== undefined) fault.inject(context);
    },
  };
}

/** Picks any existing guest, including stopped ones. */
function pickGuest({ world }: FaultContext, stream: RandomStream): number | undefined {
  return world.guests.all.length === 0 ? undefined : stream.pick(world.guests.all).vmid;
}

/** Generated maintenance windows are on Sundays, so an absence ends on the same day or a week later. */
const absenceHours = [1, 3, 8, 7 * 24];

/** Draws the enabled kinds of fault and their frequency from the seed. */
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

/** Parses the `chance` key of a scenario file. */
export const faultSwarmSchema = z
  .strictObject({
    kinds: z.array(z.enum(Object.keys(allFaultDraws) as [string, ...string[]])).min(1),
    every: timeSpanSchema,
    'calls-fail': z.number().min(0).max(1).default(0),
    absence: timeSpanSchema.optional(),
  })
  .transform((fields): FaultSwarm => ({
    kinds: fields.kinds,
    everyMs: fields.every,
    callChance: fields['calls-fail'],
    ...omitUndefined({ absenceMs: fields.absence }),
  }));

export function serializeFaultSwarm({ kinds: names, everyMs, callChance, absenceMs }: FaultSwarm): z.input<typeof faultSwarmSchema> {
  return {
    kinds: [...names],
    every: `${everyMs}ms`,
    'calls-fail': callChance,
    ...(absenceMs === undefined ? {} : { absence: `${absenceMs}ms` }),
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
      for (const { fault, afterMs } of allFaultDraws[stream.pick(swarm.kinds)]?.(context, stream) ?? [])
        if (afterMs === 0) injectFault(context, fault);
        else timers.after(afterMs, () => injectFault(context, fault));
      next();
    });
  };
  next();
  // Commands that change something fail ten times as often, because a failure there is more dangerous.
  const shouldFail = ({ commands }: ShellCall): boolean =>
    !isOver() && calls.chance(Math.min(0.5, swarm.callChance * (commands.some(({ effect }) => effect === 'changes') ? 10 : 1)));
  return {
    before: (call) => (shouldFail(call) ? drawVerdictBeforeCall(context, call, calls) : undefined),
    after: (call) => (shouldFail(call) ? drawVerdictAfterCall(context, call, calls) : undefined),
  };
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
