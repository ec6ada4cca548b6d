/** What the operator does about advice in words. The first row that matches an instruction applies. */
import { compareVersions } from '../../src/model/packages/version.ts';
import { bootFaults } from '../faults/boots.ts';
import { injectFault, injectFaultUnlogged, type FaultContext } from '../faults/fault.ts';
import { guestFaults } from '../faults/guest.ts';
import { nodeFaults } from '../faults/node.ts';
import { operatorFaults } from '../faults/operator.ts';
import { listServedStorageIds, repairRestartDamage } from '../faults/restart-damage.ts';
import type { SimGuest } from '../guests/guest.ts';
import { compareKernelsNaturally, type SimNode } from '../hosts/node.ts';
import { act, joinActions, listNamedGuests, listNamedNodes, repair } from './action.ts';
import type { AdviceAction, AdviceActions, Situation } from './action.ts';
import { runProgram } from './commands.ts';
import { moveGuest } from './move-guest.ts';
import { listRepairs } from './symptoms.ts';
import { applyPackageInstall } from '../packages/apt.ts';

interface Instruction extends Situation {
  /** The first group of the pattern. */
  readonly name: string;
  /** The machines that the instruction names, or else those in the headline. */
  readonly nodes: readonly SimNode[];
  readonly guests: readonly SimGuest[];
}

type Remedy = (instruction: Instruction) => AdviceActions;

const remedies: readonly (readonly [RegExp, Remedy])[] = [
  [/^fix the problems? (?:listed )?above/, repairEachProblem],
  [
    /^(?:fix (?:the cause|the error|what)|repair it|bring (?:it|them) back first)|, (?:and )?fix (?:what|the cause)/,
    (it) => listRepairs(it),
  ],
  [/^check the internet connection/, (it) => listRepairs(it)],
  [/^find (?:and fix )?the cause(?! and bring)/, (it) => [...(listRepairs(it) ?? []), ...startStorageServers(it)]],
  [/^make (?:the storage|storage (\S+)) available again/, restoreStorage],
  [/^make sure that corosync-qdevice is connected|missing node or QDevice back/, restoreVotes],
  [
    /^(?:start \S+ and wait|switch \S+ on|check the console)|bring the node back|is online and runs pvestatd|reachable again/,
    ({ nodes, context }) => switchOn(nodes, context),
  ],
  [/bring (?:the missing|all) nodes/, ({ context }) => switchOn(context.world.nodes, context)],
  [/^bring \w*\d\b.* back online$/, ({ nodes, context }) => switchOn(nodes, context)],
  [/reboot it manually into (\S+)|^select (\S+) in the boot menu/, bootKernel],
  [/select the previous one at its console/, bootPreviousKernel],
  [/^reboot \S+ \(this stops its guests\)/, rebootByHand],
  [/^shut each one down from inside/, shutDownFromInside],
  [/^reboot (\S+)$/, ({ nodes, context }) => nodes.map((node) => act(() => context.world.boot.cutPower(node, 'power', true)))],
  [
    /^stop (?:it|them)$/,
    ({ problem, context }) => stopGuests(problem.headline.match(/(?:vm|ct) \d+[^;]* keeps? /g)?.join() ?? '', context),
  ],
  [/^stop those guests .*turn off their start at boot/, keepConsumersStopped],
  [/^stop those guests/, ({ problem, context }) => stopGuests(extractConsumers(problem.evidence), context)],
  [/^shut those guests down/, ({ problem, context }) => stopGuests(problem.evidence.match(/storage for [^;]+/g)?.join() ?? '', context)],
  [/^shut .+ down from inside the guest/, shutDownFromInside],
  [/\bstart (?:it|them)(?: manually|$)/, ({ guests, context }) => guests.map((guest) => startGuest(guest, context))],
  [/^make sure that the storage server .* has stopped and is running again$/, restartByForce],
  [/^migrate .+ manually/, migrateByHand],
  [
    /take \S+ out of \/etc\/fstab/,
    ({ nodes, context }) => nodes.map(({ name }) => repair(() => nodeFaults.needsNoDisk(name).inject(context))),
  ],
  [/name to \/etc\/hosts/, ({ nodes, context }) => nodes.map(({ name }) => repair(() => nodeFaults.findsName(name).inject(context)))],
  [/blocks the reboot, and wait/, ({ nodes }) => nodes.map((node) => repair(() => (node.rebootBlocked = false)))],
  [/^check that process on \S+ and wait/, ({ nodes }) => nodes.map(({ apt }) => repair(() => apt.unlock()))],
  [
    /^start (?:the OSDs of|each OSD)/,
    (it) => [...it.nodes.map((node) => repair(() => (node.osdsDown = false))), ...startCrashedDaemons(it)],
  ],
  [/check the daemons and Ceph's networks/, startCrashedDaemons],
  [/^ZFS advises: Replace the device/, (it) => listRepairs(it, it.problem.headline)],
  [/compare their repositories/, (it) => (haveEqualRepositories(it) ? [] : alignRepositories(it))],
  [/^run a guest of guests\.canaries on /, moveCanary],
  [/recent replica/, ({ guests, context }) => guests.map((guest) => act(() => replicate(guest, context)))],
  [/^make sure that no task is using/, ({ guests, context }) => (guests.some((guest) => hasRunningTask(guest, context)) ? undefined : [])],
  [/\bpatch (\S+) on its own first|^upgrade (\S+) to pve-manager .* before you undrain/, installNewerVersions],
  // The repositories of the other nodes do not offer those versions.
  [/^give another node the same pve-manager and QEMU/, () => undefined],
  [/^raise deadlines\.run/, () => [{ kind: 'set', path: ['deadlines', 'run'], value: 14 * 24 * 60 }]],
  [/^name its server with storage_servers: \{ (\S+): ADDRESS/, nameStorageServer],
  // These only ask the operator to read something or to wait, or they state a fact.
  [/^(?:check|review|see|find out|investigate|wait|no action|if they are harmless|to see) |^wait:|^on \S+, check/, () => []],
  [
    /^(?:\S+ status (?:shows|lists)|the full log|proxroll\.timer will|a resumed run|any guests that|a guest keeps|a guest without onboot|after a power cycle|start a new run|it may )/,
    () => [],
  ],
];

/** Returns `'unknown'` if no row matches. */
export function interpretProse(text: string, situation: Situation): AdviceActions | 'unknown' {
  const { context, problem } = situation;
  const pick = <T>(list: (from: string, context: FaultContext) => readonly T[]): readonly T[] =>
    list(text, context).length > 0 ? list(text, context) : list(problem.headline, context);
  for (const [pattern, remedy] of remedies) {
    const match = pattern.exec(text);
    if (match !== null)
      return remedy({ ...situation, name: match[1] ?? match[2] ?? '', nodes: pick(listNamedNodes), guests: pick(listNamedGuests) });
  }
  return 'unknown';
}

/** Lines that begin with "suspect" are guesses at the cause, and not problems. */
function repairEachProblem(situation: Situation): AdviceActions {
  const problems = situation.problem.evidence.split('; ').filter((text) => !text.startsWith('suspect'));
  return joinActions(problems.map((text) => listRepairs(situation, text)));
}

function startCrashedDaemons({ problem, context: { world } }: Situation): readonly AdviceAction[] {
  const named = problem.evidence.split(/[\s,;]+/);
  const crashed = world.ceph.daemons.all.filter(({ type, id, state }) => state === 'failed' && named.includes(`${type}.${id}`));
  return crashed.map((daemon) => repair(() => world.ceph.daemons.start(daemon)));
}

/** The task log of a guest that could not start names the storage that it lacks. */
function startStorageServers({ problem, context }: Situation): readonly AdviceAction[] {
  const { world } = context;
  const storages = listNamedGuests(problem.headline, context).flatMap(({ disks }) =>
    disks.map(({ storage }) => world.storages.find(storage)),
  );
  const servers = world.guests.all.filter(({ vmid, up }) => !up && storages.some((storage) => storage?.servedBy === vmid));
  return servers.map((server) => startGuest(server, context));
}

/** Told to look at the storage itself, the operator also finds the guest that serves or routes it. */
function restoreStorage({ name, problem, context }: Instruction): AdviceActions {
  const { world } = context;
  const ids = name === '' ? [...problem.headline.matchAll(/storage (\S+) is not/g)].map(([, id]) => id) : [name];
  return world.storages.all
    .filter(({ id }) => ids.includes(id))
    .flatMap(({ id, server }) => {
      const isRouter = ({ vmid }: SimGuest) => world.spec.routes?.some(({ through, to }) => through === vmid && to === server) === true;
      const providers = world.guests.all.filter((guest) => isRouter(guest) || listServedStorageIds(guest, world).includes(id));
      return [
        repair(() => world.nodes.forEach(({ missingStorages }) => missingStorages.delete(id))),
        ...providers.flatMap((guest) => [repair(() => repairRestartDamage(guest, world)), startGuest(guest, context)]),
      ];
    });
}

/** The operator knows which machine serves each storage. */
function nameStorageServer({ name, context: { world } }: Instruction): AdviceActions {
  const storage = world.storages.all.find(({ id }) => id === name);
  return storage && [{ kind: 'set', path: ['storage_servers', name], value: storage.server ?? 'none' }];
}

function restoreVotes({ context }: Instruction): AdviceActions {
  const { spec, guests, corosync, nodes } = context.world;
  const routers = (spec.routes ?? []).filter(({ to }) => to === 'qdevice').map(({ through }) => through);
  const providers = guests.all.filter(({ vmid }) => routers.includes(vmid) || vmid === spec.quorum?.qdevice?.on);
  return [repair(() => corosync.setQdevice(true)), ...switchOn(nodes, context), ...providers.map((guest) => startGuest(guest, context))];
}

function switchOn(nodes: readonly SimNode[], { world }: FaultContext): readonly AdviceAction[] {
  return nodes.map(({ name, cut, hung }) =>
    repair(() => {
      if (cut) world.cut(name, false);
      if (hung) world.hang(name, false);
      world.nodeCameUp(name);
    }),
  );
}

/** Nobody selects a kernel again that has just hung. */
function bootKernel({ name: kernel, nodes: [node], context: { world } }: Instruction): AdviceActions {
  if (node?.kernels.includes(kernel) !== true) return undefined;
  if (node.badKernels.has(kernel) || !node.alive || node.runningKernel === kernel) return [];
  return [
    act(() => {
      world.boot.cutPower(node, 'power', false);
      node.nextBoot = { ...node.nextBoot, oldKernel: false, fromMenu: kernel };
      world.nodeCameUp(node.name);
    }),
  ];
}

function bootPreviousKernel({ nodes: [node], context }: Instruction): AdviceActions {
  if (node === undefined) return undefined;
  return [waitForBoot(() => selectPreviousKernelAtConsole(node, context), context), ...switchOn([node], context)];
}

/** Resets the node and selects the kernel before its newest one in the boot menu. A node that already runs an older one is left alone. */
export function selectPreviousKernelAtConsole(node: SimNode, { world }: FaultContext): void {
  const [newest, previous] = [...node.kernels].sort((a, b) => compareKernelsNaturally(b, a));
  if (previous === undefined || (node.power !== 'off' && node.runningKernel !== newest)) return;
  world.boot.cutPower(node, 'power', false);
  node.nextBoot = { ...node.nextBoot, oldKernel: false, fromMenu: previous };
  world.nodeCameUp(node.name);
}

function rebootByHand({ nodes, context }: Instruction): AdviceActions {
  return nodes.map(({ name }) => waitForBoot(() => injectFault(context, bootFaults.isRebooted(name)), context));
}

const bootWaitMs = 240_000;

/** The operator watches the node come back before typing the next command. */
function waitForBoot(boot: () => void, { world }: FaultContext): AdviceAction {
  const run = (): Promise<undefined> => {
    boot();
    return new Promise((resolve) => void world.timers.after(bootWaitMs, () => resolve(undefined)));
  };
  return { kind: 'act', run };
}

function stopGuests(text: string, context: FaultContext): AdviceActions {
  const guests = listNamedGuests(text, context);
  if (guests.length === 0) return undefined;
  const stop = ({ vmid, shutdownMs }: SimGuest) => operatorFaults[shutdownMs === 'never' ? 'killsGuest' : 'stopsGuest'](vmid);
  return guests.filter(({ up }) => up).map((guest) => act(() => injectFault(context, stop(guest))));
}

function extractConsumers(evidence: string): string {
  return evidence.match(/its server is [^;]+; [^;]+/g)?.join() ?? '';
}

function keepConsumersStopped({ problem, context }: Instruction): AdviceActions {
  const consumers = extractConsumers(problem.evidence);
  const starting = listNamedGuests(consumers, context).filter(({ onBoot }) => onBoot);
  return stopGuests(consumers, context)?.concat(starting.map((guest) => act(() => void (guest.onBoot = false))));
}

/** A guest that ignores the request of its node can still be shut down from its own console, unless it hangs. */
function shutDownFromInside({ guests, context }: Instruction): AdviceActions {
  if (guests.some(({ hangs }) => hangs)) return undefined;
  return guests.filter(({ up }) => up).map(({ vmid }) => act(() => injectFaultUnlogged(context, operatorFaults.killsGuest(vmid))));
}

/** Proxmox VE refuses to start an HA guest in the error state, and says that it must be disabled first. */
function startGuest(guest: SimGuest, context: FaultContext): AdviceAction {
  const { kind, vmid, sid, node, up } = guest;
  const { world } = context;
  if (up) return act(() => undefined);
  if (world.ha.services.find(sid)?.state === 'error') return repair(() => world.ha.services.clearError(sid));
  return runProgram(`${kind === 'qemu' ? 'qm' : 'pct'} start ${vmid}`, world.node(node), context);
}

function restartByForce({ guests, context }: Instruction): AdviceActions {
  return guests.flatMap(({ vmid }) => [
    act(() => injectFault(context, operatorFaults.killsGuest(vmid))),
    act(() => injectFault(context, operatorFaults.startsGuest(vmid))),
  ]);
}

/** Takes the guests from the evidence, and moves them to the next node that is up. */
function migrateByHand({ problem, context }: Instruction): AdviceActions {
  const [source] = listNamedNodes(problem.headline, context);
  const target = context.world.nodes.find((node) => node !== source && node.alive);
  if (target === undefined) return undefined;
  return listNamedGuests(`${problem.headline}; ${problem.evidence}`, context)
    .filter(({ node }) => node === source?.name)
    .map(({ vmid }) => act(() => injectFault(context, guestFaults.isMoved(vmid, target.name))));
}

function moveCanary({ nodes: [target], problem, context, takesFirstAdvice }: Instruction): AdviceActions {
  const canary = listNamedGuests(problem.evidence, context).find(({ up, node }) => up && node !== target?.name);
  if (takesFirstAdvice !== true || canary === undefined || target === undefined) return undefined;
  return moveGuest(canary, target, context);
}

/** Gives the named nodes the repository that offers the oldest version of each named package. */
function alignRepositories({ problem, context, takesFirstAdvice }: Instruction): AdviceActions {
  if (takesFirstAdvice !== true) return undefined;
  return problem.evidence.split('; ').map((text) =>
    repair(() => {
      const nodes = listNamedNodes(text, context);
      const offers = nodes.flatMap(({ apt }) => apt.pending.filter(({ name }) => text.startsWith(`${name} `)));
      const [oldest] = offers.sort((a, b) => compareVersions(a.to, b.to));
      for (const { apt } of nodes)
        apt.pending = apt.pending.map((offer) => (offer.name === oldest?.name ? { ...oldest, from: offer.from } : offer));
    }),
  );
}

/** Refreshing the package lists does not help if the repositories offer different versions. */
function haveEqualRepositories({ problem, context }: Instruction): boolean {
  return problem.evidence.split('; ').every((text) => {
    const offers = listNamedNodes(text, context).flatMap(({ apt }) =>
      [...apt.pending, ...apt.unseen].filter(({ name }) => text.startsWith(`${name} `)).slice(-1),
    );
    return new Set(offers.map(({ to }) => to)).size <= 1;
  });
}

/** This stands for `pvesr run --id`, because replication does not catch up by itself in these worlds. */
function replicate(guest: SimGuest, { world }: FaultContext): void {
  guest.replicas = new Map([...guest.replicas].map(([node, replica]) => [node, { ...replica, syncedAtMs: world.timers.now() }]));
}

function hasRunningTask({ vmid }: SimGuest, { world }: FaultContext): boolean {
  return world.tasks.all.some(({ id, status }) => id === String(vmid) && status === undefined);
}

/** A scenario has only one run at a time, so the operator installs the packages that matter by hand. */
function installNewerVersions({ name, context: { world } }: Instruction): AdviceActions {
  const node = world.findNode(name);
  if (node === undefined) return undefined;
  const updates = node.apt.upgradable.filter((update) => update.name === 'pve-manager' || update.name === 'pve-qemu-kvm');
  return updates.map((update) => act(() => applyPackageInstall(world, node, update)));
}
