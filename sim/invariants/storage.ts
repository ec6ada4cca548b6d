/** Checks that no running guest loses its disks because the run took their storage server down. */
import { findRoute } from '../cluster/routes.ts';
import type { SimGuest } from '../guests/guest.ts';
import { listShares } from '../hosts/mounts.ts';
import { getStorageFolder } from '../hosts/paths.ts';
import { getConfigAt, listPackagesChangedBy, wasShutDownByOperator, type PackageChangedEvent, type RunHistory } from './history.ts';
import { findStopsByOperator } from './operator-stops.ts';
import { nodeRebootCauses } from '../guests/stop-causes.ts';
import type { TimedWorldCommand, WorldEvent } from '../world/events.ts';
import { readGuestPolicy } from './configuration.ts';

/** The run cannot know about a guest that starts this shortly before its command. */
const raceWindowMs = 15_000;

/** The time that a running process has to notice a guest that a boot has started, and to ask it to shut down again. */
const repeatedShutdownMs = 120_000;

/**
 * Stopping a server's services interrupts its clients, and so does an upgrade, which restarts them. `restartsFileServer` judges the upgrade of a
 * node.
 */
function describeMachineOutage(
  event: WorldEvent,
  { nodes }: RunHistory['world'],
): { readonly machine: string; readonly what: string } | undefined {
  if (event.type === 'door' && !event.open) return { machine: event.machine, what: 'was taken offline' };
  if (event.type === 'apt.started' && event.what === 'upgrade' && nodes.every(({ name }) => name !== event.node))
    return { machine: event.node, what: 'was upgraded' };
  return event.type === 'machine' && !event.up ? { machine: event.machine, what: 'was restarted' } : undefined;
}

function restartsFileServer(event: WorldEvent, { nodes }: RunHistory['world']): event is PackageChangedEvent {
  return (
    event.type === 'package.changed' && /^(nfs-kernel-server|samba)$/.test(event.name) && nodes.some(({ name }) => name === event.node)
  );
}

/**
 * The manual allows a node's file server to restart under the guests for which the plan says so, unless a cluster has `drain: always`.
 *
 * @returns The time from which a guest that starts cannot be in the plan, or `undefined` if all guests may stall.
 */
function findUnannouncedPlanMs(node: string, atMs: number, history: RunHistory): number | undefined {
  if (getConfigAt(history, atMs).drain === 'always' && history.world.nodes.length > 1) return atMs;
  const activeRun = history.journal.filter((entry) => entry.atMs <= atMs).at(-1)?.run;
  const plans = history.journal.flatMap(({ run, event, atMs: madeAtMs }) =>
    run === activeRun && madeAtMs <= atMs && (event.type === 'plan.made' || event.type === 'plan.revised')
      ? [{ plan: event.plan, madeAtMs }]
      : [],
  );
  const last = plans.at(-1);
  const note = last?.plan.nodePlans.find((nodePlan) => nodePlan.node === node)?.note ?? '';
  return String(note).includes('stall while the upgrade restarts') ? undefined : (last?.madeAtMs ?? atMs);
}

/** Lists the storages that a guest or a machine outside the cluster serves. */
function listStoragesOfMachine(name: string, world: RunHistory['world']): readonly string[] {
  const vmid = world.guests.all.find(({ inside }) => inside?.name === name)?.vmid;
  return world.storages.all
    .filter(({ servedBy, server = '' }) => (servedBy === undefined ? world.machines.at(server)?.name === name : servedBy === vmid))
    .map(({ id }) => id);
}

/** Lists the servers of the node's fstab shares that the guest binds, or that hold a directory storage with one of its disks. */
function listShareServers({ spec, disks }: SimGuest, node: string, world: RunHistory['world']): readonly string[] {
  const bound = Object.entries(spec.config ?? {}).flatMap(([key, value]) => (/^mp\d+$/.test(key) ? value.split(',', 1) : []));
  const paths = [...bound, ...disks.map(({ storage }) => getStorageFolder(storage))];
  return listShares(world.node(node), world.spec).flatMap(({ target, server }) =>
    paths.some((path) => `${path}/`.startsWith(`${target}/`)) ? [server] : [],
  );
}

/** Returns whether a guest on this node needs the machine for a share from fstab, or as the router to a storage or share. */
export function needsUndeclared(guest: SimGuest, node: string, machine: string | number, world: RunHistory['world']): boolean {
  const shares = listShareServers(guest, node, world);
  const vmid = typeof machine === 'number' ? machine : world.guests.all.find(({ inside }) => inside?.name === machine)?.vmid;
  if (vmid === undefined)
    return shares.some((server) => (world.machines.at(server) ?? world.nodes.find(({ address }) => address === server))?.name === machine);
  const declared = world.storages.all.flatMap(({ id, server }) =>
    guest.disks.some(({ storage }) => storage === id) ? (server ?? []) : [],
  );
  const isRouter = [...shares, ...declared].some((server) => findRoute(world, node, server)?.through === vmid);
  return guest.vmid !== vmid && (isRouter || shares.some((server) => world.guests.find(vmid)?.addresses.includes(server) === true));
}

/** A restart journals only its temporary change. The run journals that again, with `askedAtMs`, when it stops waiting. */
function isShutdownRequest(event: RunHistory['journal'][number]['event'], vmid: number): boolean {
  if (event.type === 'guest.leaving') return event.vmid === vmid;
  return (
    event.type === 'change.made' && event.change.kind === 'guest-stopped' && event.change.vmid === vmid && !('askedAtMs' in event.change)
  );
}

/**
 * A shutdown request cannot be withdrawn, and a node that boots meanwhile starts its guests by itself. The run has to shut such a guest down
 * again if it had stopped it before, but it needs a process for that, and it never kills a guest that is slow to stop.
 */
function isExcusedByBoot(
  { vmid, bootedAtMs, startedAtMs }: { readonly vmid: number; readonly bootedAtMs: number; readonly startedAtMs: number },
  { server, stoppedAtMs }: { readonly server: number; readonly stoppedAtMs: number },
  { journal, processes }: RunHistory,
): boolean {
  const listRequests = (guest: number) => journal.filter(({ atMs, event }) => atMs <= stoppedAtMs && isShutdownRequest(event, guest));
  const serverRequest = listRequests(server).at(-1);
  if (serverRequest === undefined || bootedAtMs <= serverRequest.atMs) return false;
  const last = listRequests(vmid).at(-1);
  if (last === undefined) return true;
  if (last.atMs >= bootedAtMs && last.event.type === 'guest.leaving') return last.event.how === 'shutdown';
  return processes.every(
    ({ atMs, endedAtMs = Number.POSITIVE_INFINITY }) =>
      Math.min(endedAtMs, stoppedAtMs) - Math.max(atMs, startedAtMs) <= repeatedShutdownMs,
  );
}

/** Recognises the shutdown of a guest that the run had stopped and a boot has started, while its server has been asked to stop and still runs. */
export function isRepeatedShutdownAfterBoot(command: TimedWorldCommand, { facts, world }: RunHistory): boolean {
  if (command.action !== 'shutdown') return false;
  const { vmid, node, at } = command;
  const events = facts.slice(0, at).map(({ event }) => event);
  const stop = events.map((event) => event.type === 'guest.stopped' && event.vmid === vmid && event.cause === 'shutdown').lastIndexOf(true);
  const next = events
    .slice(stop + 1)
    .find((event) => (event.type === 'node.up' && event.node === node) || (event.type === 'guest.runs' && event.vmid === vmid));
  const guest = world.guests.find(vmid);
  if (stop < 0 || next?.type !== 'node.up' || guest === undefined) return false;
  const isServer = (server: number) =>
    world.storages.all.some(({ id, servedBy }) => servedBy === server && guest.disks.some(({ storage }) => storage === id)) ||
    needsUndeclared(guest, node, server, world);
  return world.log.commands.some(
    (request) =>
      (request.action === 'shutdown' || request.action === 'restart') &&
      request.at <= at &&
      isServer(request.vmid) &&
      !events.slice(request.at).some((event) => event.type === 'guest.stopped' && event.vmid === request.vmid),
  );
}

export function checkStorageStaysAvailable(history: RunHistory): string | undefined {
  const { facts, journal, world } = history;
  const runningSinceMs = new Map(
    world.guests.all.flatMap(({ vmid, spec, template }) =>
      template || (world.spec.guests?.[vmid] ?? spec).status === 'stopped' ? [] : [[vmid, -Infinity] as const],
    ),
  );
  const runningOn = new Map<number, string>();
  const findStalled = (storages: readonly string[], machine: string | number, atMs: number) =>
    world.guests.all.filter(
      (guest) =>
        atMs - (runningSinceMs.get(guest.vmid) ?? Infinity) > raceWindowMs &&
        (guest.disks.some(({ storage }) => storages.includes(storage)) ||
          needsUndeclared(guest, runningOn.get(guest.vmid) ?? guest.spec.on, machine, world)) &&
        readGuestPolicy(guest.vmid, { world, config: getConfigAt(history, atMs) }) !== 'leave',
    );
  const bootedAtMs = new Map<string, number>();
  const describeStart = (vmid: number) => ({
    vmid,
    bootedAtMs: bootedAtMs.get(runningOn.get(vmid) ?? '') ?? -Infinity,
    startedAtMs: runningSinceMs.get(vmid) ?? -Infinity,
  });
  const isChangedByRun = (change: PackageChangedEvent) =>
    world.log.commands.some((command) => command.action === 'upgrade' && listPackagesChangedBy(command, facts).includes(change));
  const stopsByOperator = findStopsByOperator({ facts, journal, world });
  for (const { event, atMs, index } of facts) {
    if (event.type === 'node.up') bootedAtMs.set(event.node, atMs);
    if (event.type === 'guest.runs') runningOn.set(event.vmid, event.node);
    if (event.type === 'guest.runs' && !runningSinceMs.has(event.vmid)) runningSinceMs.set(event.vmid, atMs);
    if (event.type === 'guest.stopped') runningSinceMs.delete(event.vmid);
    const outage = describeMachineOutage(event, world);
    if (outage !== undefined) {
      const cutOff = findStalled(listStoragesOfMachine(outage.machine, world), outage.machine, atMs);
      if (cutOff.length > 0)
        return `${outage.machine} ${outage.what} while it stored the disks of ${cutOff.map(({ title }) => title).join(', ')}`;
    }
    if (restartsFileServer(event, world) && isChangedByRun(event)) {
      const plannedAtMs = findUnannouncedPlanMs(event.node, atMs, history);
      const exported = world.storages.all.flatMap(({ id, server }) => (server === world.node(event.node).address ? [id] : []));
      const cutOff = plannedAtMs === undefined ? [] : findStalled(exported, event.node, plannedAtMs);
      if (cutOff.length > 0)
        return `${event.node} restarted ${event.name} under the disks of ${cutOff.map(({ title }) => title).join(', ')}`;
    }
    if (stopsByOperator.has(index)) continue;
    const isStoppedByRun =
      event.type === 'guest.stopped' && ['shutdown', 'restart', 'restart-migration', 'rollback', ...nodeRebootCauses].includes(event.cause);
    if ((!isStoppedByRun && event.type !== 'node.asked-to-reboot') || wasShutDownByOperator(facts, event.node, index)) continue;
    const served = world.storages.all.filter(({ servedBy, server }) =>
      event.type === 'guest.stopped' ? servedBy === event.vmid : server === world.node(event.node).address,
    );
    const stalled = findStalled(
      served.map(({ id }) => id),
      event.type === 'guest.stopped' ? event.vmid : event.node,
      atMs,
    ).filter(
      ({ vmid }) =>
        event.type !== 'guest.stopped' || !isExcusedByBoot(describeStart(vmid), { server: event.vmid, stoppedAtMs: atMs }, history),
    );
    if (stalled.length > 0)
      return `${stalled.map(({ title }) => title).join(', ')} lost access to storage when ${event.type === 'guest.stopped' ? event.title : event.node} went down`;
  }
  return undefined;
}
