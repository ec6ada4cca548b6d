/**
 * The kinds of random fault. A draw picks the target and the duration, and returns nothing if the fault is impossible in this world or
 * at this moment.
 */
import { agentFaults } from '../faults/agent.ts';
import { alertmanagerFaults } from '../faults/alertmanager.ts';
import { aptFaults } from '../faults/apt.ts';
import { bootFaults } from '../faults/boots.ts';
import { cephFaults } from '../faults/ceph.ts';
import { type Fault, type FaultContext, injectFault } from '../faults/fault.ts';
import { guestFaults } from '../faults/guest.ts';
import { nodeFaults } from '../faults/node.ts';
import { chooseCancelAction, operatorFaults } from '../faults/operator.ts';
import { getFaultEffect } from '../world/events.ts';
import type { RandomStream } from '../runtime/random.ts';
import { GiB } from '../world/spec.ts';
import { rejectionFaults } from '../faults/rejection.ts';
import { drawWorsening } from './worsening.ts';

/** The alert that the kind `alert` fires. It blocks a run only if `alertmanager.wait_for` names it. */
export const randomAlertName = 'DiskFailing';

/** `activeNode` is the node that the run is working on, if the fault follows an event of the run. */
type FaultDraw = (
  context: FaultContext,
  stream: RandomStream,
  activeNode?: string,
) => readonly { readonly fault: Fault; readonly afterMs: number }[];

const immediately = (fault: Fault): { fault: Fault; afterMs: number }[] => [{ fault, afterMs: 0 }];
const temporarily = (begin: Fault, end: Fault, afterMs: number) => [...immediately(begin), { fault: end, afterMs }];
const pickNode = ({ world }: FaultContext, stream: RandomStream): string => stream.pick(world.nodes).name;
export const pickDurationMs = (stream: RandomStream, maxMinutes: number): number => Math.ceil(60_000 * maxMinutes * stream.next());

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
    // A container restarts when it is moved, so moving a server by hand would cut off its clients whatever the run does.
    const { kind, spec } = context.world.guest(vmid);
    const isServer = spec.inside?.product !== undefined || context.world.storages.all.some(({ servedBy }) => servedBy === vmid);
    return kind === 'lxc' && isServer ? [] : immediately(guestFaults.isMoved(vmid, pickNode(context, stream)));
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
    // Deleting any of these would also need a change to the configuration of proxroll, the storages or the network.
    const storage = context.world.guest(vmid).disks[0]?.storage;
    const storages = context.world.storages.all;
    const isNamedInConfig = storage === 'local' || storages.some(({ id, servedBy }) => id === storage && servedBy !== undefined);
    const servesStorage = storages.some(({ servedBy }) => servedBy === vmid);
    const isRouter = context.world.spec.routes?.some(({ through }) => through === vmid) === true;
    return isNamedInConfig || servesStorage || isRouter ? [] : immediately(guestFaults.isDeleted(vmid));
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
    const gets93 = nodes.some(({ spec }) => spec.pending?.some(({ name, to }) => name === 'pve-manager' && to.startsWith('9.3.')) === true);
    const release = nodes[0]?.pve === 8 ? '8.4' : gets93 ? '9.3' : '9.1';
    const newest = (on: readonly string[]): Fault => aptFaults.published(on, [{ name: 'pve-manager', to: `${release}.${20 + moves()}` }]);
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

/** These kinds matter only at certain points of a run, so seeds inject them after its events (see `event-faults.ts`). */
const eventFaultDraws: Readonly<Record<string, FaultDraw>> = {
  cancel: (context) => {
    const action = chooseCancelAction(context);
    return action === undefined ? [] : immediately(operatorFaults.acts(action));
  },
  pause: ({ agent }, stream) =>
    agent.alive ? immediately(operatorFaults.acts({ kind: stream.pick(['pauses', 'pauses', 'pauses-after-node'] as const) })) : [],
  timer: ({ hasUnfinishedRun }) => (hasUnfinishedRun() ? immediately(operatorFaults.acts({ kind: 'lets-timer-start' })) : []),
  'second run': (context, stream) => {
    const { world, agent, hasUnfinishedRun } = context;
    const node = pickNode(context, stream);
    const isPossible = agent.alive && hasUnfinishedRun() && node !== agent.ownNode && world.node(node).alive;
    return isPossible ? immediately(operatorFaults.acts({ kind: 'starts-another', node })) : [];
  },
  'patched node gets worse': ({ world }, stream) => {
    const fault = drawWorsening(world, stream);
    return fault === undefined ? [] : immediately(fault);
  },
  'manual reboot': (context, stream) => {
    const node = pickNode(context, stream);
    return context.world.node(node).alive ? immediately(bootFaults.isRebooted(node)) : [];
  },
  'guest started': ({ world }, stream) => {
    const guests = world.guests.all.filter(
      ({ up, meantToRun, lock, spec }) => !up && !meantToRun && lock === undefined && spec.ha === undefined,
    );
    return guests.length === 0 ? [] : immediately(operatorFaults.startsGuest(stream.pick(guests).vmid));
  },
  'guest stopped': ({ world }, stream) => {
    // The run would rightly refuse to continue without a server that the configuration names or that other guests need.
    const guests = world.guests.all.filter(
      ({ vmid, up, lock, inside, spec }) =>
        up &&
        lock === undefined &&
        inside === undefined &&
        spec.ha === undefined &&
        world.storages.all.every(({ servedBy }) => servedBy !== vmid),
    );
    return guests.length === 0 ? [] : immediately(operatorFaults.stopsGuest(stream.pick(guests).vmid));
  },
  'manual shutdown': (context, stream) => {
    const node = pickNode(context, stream);
    // The node is off for long enough that its slowest guest has shut down.
    const offMs = 600_000 + pickDurationMs(stream, 20);
    return context.world.node(node).alive ? temporarily(operatorFaults.stopsNode(node), powerOnFault(node), offMs) : [];
  },
  'manual maintenance': (context, stream) => {
    const { ha, nodes } = context.world;
    const node = pickNode(context, stream);
    // During a release upgrade, the HA manager would move the guests to an older release whatever the run does.
    const hasOneRelease = new Set(nodes.map(({ pve }) => pve)).size === 1;
    if (!ha.used || !hasOneRelease || ha.nodes.get(node)?.requested === true) return [];
    // This outlasts the run's wait for a blocker to clear, but ends before the final state of the world is checked.
    return temporarily(operatorFaults.putsIntoMaintenance(node), operatorFaults.endsMaintenance(node), pickDurationMs(stream, 4));
  },
  'maintenance ended': ({ world }) => {
    const node = [...world.ha.nodes.values()].find(({ requested }) => requested);
    // During a release upgrade, the HA manager would move the guests to another release whatever the run does.
    const hasOneRelease = new Set(world.nodes.map(({ pve }) => pve)).size === 1;
    return node === undefined || !hasOneRelease ? [] : immediately(operatorFaults.endsMaintenance(node.name));
  },
  'lists refreshed': (context, stream) => {
    const node = pickNode(context, stream);
    // Updates that appear after a node's upgrade belong to the next run.
    const isPatched = context.world.log.commands.some(({ action, machine }) => machine === node && ['upgrade', 'reboot'].includes(action));
    return isPatched ? [] : immediately(aptFaults.refreshed(node));
  },
  'long backup': ({ world }, stream, activeNode) => {
    const guests = world.guests.all.filter(({ node, up, lock }) => up && lock === undefined && node === (activeNode ?? node));
    return guests.length === 0 ? [] : immediately(operatorFaults.startsBackup(stream.pick(guests).vmid, pickDurationMs(stream, 45)));
  },
  'client work': ({ world }, stream) => {
    const servers = world.allMachines.filter(({ serving }) => serving.stores.size > 0);
    return servers.length === 0
      ? []
      : immediately(operatorFaults.startsClientBackup(stream.pick(servers).name, pickDurationMs(stream, 10)));
  },
  alert: (context, stream) =>
    context.world.alertmanager === undefined
      ? []
      : immediately(alertmanagerFaults.receives(randomAlertName, `${pickNode(context, stream)}:9100`, pickDurationMs(stream, 40))),
  'alertmanager down': ({ world }, stream) =>
    world.alertmanager === undefined ? [] : immediately(alertmanagerFaults.goesDown('stops', pickDurationMs(stream, 10))),
  'version rejected': ({ world }, stream) => {
    const all = [...world.nodes, ...world.allMachines];
    // Once a machine has a kernel or QEMU, rejecting it calls for a rollback, without which the run rightly stops.
    const hasBegun = world.log.commands.some(({ action }) => action === 'upgrade');
    const updates = all
      .flatMap(({ apt }) => apt.pending)
      .filter(({ name, kernel }) => !hasBegun || (kernel === undefined && name !== 'pve-qemu-kvm'));
    if (updates.length === 0) return [];
    const { name, source, kernel, to } = stream.pick(updates);
    const version = stream.chance(0.3) ? `${to.slice(0, -1)}*` : to;
    return immediately(rejectionFaults.rejects({ package: kernel === undefined ? name : source, version }));
  },
  'guest repository moves': ({ world }, stream) => {
    const machines = world.allMachines.filter((machine) => !world.nodes.includes(machine));
    const moves = world.log.entries.filter(({ event }) => getFaultEffect(event, 'publishes') !== undefined).length;
    if (machines.length === 0) return [];
    return immediately(aptFaults.published([stream.pick(machines).name], [{ name: 'libc6', to: `2.41-${20 + moves}` }]));
  },
};

const allFaultDraws = { ...faultDraws, ...independentFaultDraws, ...eventFaultDraws };

export const basicFaultKinds: readonly string[] = Object.keys(faultDraws);
export const independentFaultKinds: readonly string[] = Object.keys(independentFaultDraws);
export const allFaultKinds: readonly string[] = Object.keys(allFaultDraws);

/** Injects one fault of this kind, and schedules its end if it has one. */
export function injectRandomFault(kind: string, context: FaultContext, stream: RandomStream, activeNode?: string): void {
  for (const { fault, afterMs } of allFaultDraws[kind]?.(context, stream, activeNode) ?? [])
    if (afterMs === 0) injectFault(context, fault);
    else context.world.timers.after(afterMs, () => injectFault(context, fault));
}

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
