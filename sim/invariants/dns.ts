/** Checks that a run never takes all DNS servers out of service together, whether it patches them or drains their node. */
import type { SimGuest } from '../guests/guest.ts';
import { listServicePorts } from '../services/service-ports.ts';
import type { WorldEvent } from '../world/events.ts';
import { readGuestPolicyAt } from './configuration.ts';
import { wasShutDownByOperator, type RunHistory } from './history.ts';
import { findStopsByOperator } from './operator-stops.ts';

export function checkDnsStaysAvailable(history: RunHistory): string | undefined {
  const { facts, world } = history;
  const servers = world.guests.all.filter(
    ({ spec }) => spec.status !== 'stopped' && listServicePorts({ services: spec.inside?.services ?? [] }).includes(53),
  );
  if (servers.length < 2) return undefined;
  /** The node on which each stopped server last ran. */
  const stopped = new Map<number, string>();
  // An upgrade restarts services, so a server does not count as available during one.
  const upgrading = new Set<string>();
  const stopsByOperator = findStopsByOperator(history);
  for (const { event, index } of facts) {
    if (event.type === 'apt.started' && event.what === 'upgrade') upgrading.add(event.node);
    if (event.type === 'apt.ended') upgrading.delete(event.node);
    if (event.type === 'guest.runs') stopped.delete(event.vmid);
    if (event.type === 'guest.stopped') {
      upgrading.delete(world.guests.find(event.vmid)?.inside?.name ?? '');
      if (!stopsByOperator.has(index) && isOrderlyStop(event) && !wasShutDownByOperator(facts, event.node, index))
        stopped.set(event.vmid, event.node);
    }
    const areAllOut = servers.every(({ vmid, inside }) => stopped.has(vmid) || upgrading.has(inside?.name ?? ''));
    if (areAllOut && !mustStopTogether(servers, stopped, index, history) && !areStoppedForPatchedServer(servers, upgrading, index, history))
      return `the DNS servers ${servers.map(({ title }) => title).join(' and ')} were out of service at the same time`;
  }
  return undefined;
}

function isOrderlyStop({ cause }: Extract<WorldEvent, { type: 'guest.stopped' }>): boolean {
  return !['power-loss', 'node-down', 'storage-full'].includes(cause);
}

/** Servers that may not move have to stop together if they depend on the same machine, as their node or for their disks. */
function mustStopTogether(servers: readonly SimGuest[], stopped: ReadonlyMap<number, string>, index: number, history: RunHistory): boolean {
  if (!servers.every(({ vmid }) => stopped.has(vmid) && ['shutdown', 'leave'].includes(readGuestPolicyAt(vmid, index, history))))
    return false;
  const [first = [], ...others] = servers.map((guest) => [stopped.get(guest.vmid), ...listStorageHosts(guest, history)]);
  return first.some((machine) => others.every((machines) => machines.includes(machine)));
}

/** A DNS server that also has the disks of all the others can only be patched while they are shut down. */
function areStoppedForPatchedServer(
  servers: readonly SimGuest[],
  upgrading: ReadonlySet<string>,
  index: number,
  history: RunHistory,
): boolean {
  const mustStopFor = (guest: SimGuest, provider: SimGuest) =>
    readGuestPolicyAt(guest.vmid, index, history) === 'shutdown' &&
    history.world.storages.all.some(({ id, servedBy }) => servedBy === provider.vmid && guest.disks.some(({ storage }) => storage === id));
  return servers.some(
    (provider) =>
      upgrading.has(provider.inside?.name ?? '') && servers.every((guest) => guest === provider || mustStopFor(guest, provider)),
  );
}

/** Lists the nodes and other machines whose restart takes the guest's disks away. */
function listStorageHosts({ disks }: SimGuest, { world }: RunHistory): readonly string[] {
  return world.storages.all
    .filter(({ id }) => disks.some(({ storage }) => storage === id))
    .flatMap(({ servedBy, server = '' }) => {
      if (servedBy !== undefined) return world.spec.guests?.[servedBy]?.on ?? [];
      return (world.machines.at(server) ?? world.nodes.find(({ address }) => address === server))?.name ?? [];
    });
}
