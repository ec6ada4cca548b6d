/** Checks that a run never takes all DNS servers out of service together, whether it patches them or drains their node. */
import type { SimGuest } from '../guests/guest.ts';
import { listServicePorts } from '../services/service-ports.ts';
import { getFaultEffect, type WorldEvent } from '../world/events.ts';
import { readGuestPolicy } from './configuration.ts';
import { wasShutDownByOperator, type RunHistory } from './history.ts';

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
  const movedByOperator = new Set<number>();
  for (const { event, index } of facts) {
    const moved = getFaultEffect(event, 'moves-guest');
    if (moved !== undefined) movedByOperator.add(moved.vmid);
    if (event.type === 'apt.started' && event.what === 'upgrade') upgrading.add(event.node);
    if (event.type === 'apt.ended') upgrading.delete(event.node);
    if (event.type === 'guest.runs') stopped.delete(event.vmid);
    if (event.type === 'guest.stopped') {
      upgrading.delete(world.guests.find(event.vmid)?.inside?.name ?? '');
      const wasMoved = event.cause === 'restart-migration' && movedByOperator.delete(event.vmid);
      if (!wasMoved && isOrderlyStop(event) && !wasShutDownByOperator(facts, event.node, index)) stopped.set(event.vmid, event.node);
    }
    const areAllOut = servers.every(({ vmid, inside }) => stopped.has(vmid) || upgrading.has(inside?.name ?? ''));
    if (areAllOut && !mustStopTogether(servers, stopped, history))
      return `the DNS servers ${servers.map(({ title }) => title).join(' and ')} were out of service at the same time`;
  }
  return undefined;
}

function isOrderlyStop({ cause }: Extract<WorldEvent, { type: 'guest.stopped' }>): boolean {
  return !['operator', 'power-loss', 'node-down', 'storage-full'].includes(cause);
}

/** Servers that may not move share the reboot of their node, and those with disks on one storage server share its restart. */
function mustStopTogether(servers: readonly SimGuest[], stopped: ReadonlyMap<number, string>, history: RunHistory): boolean {
  const { storages } = history.world;
  if (!servers.every(({ vmid }) => stopped.has(vmid) && ['shutdown', 'leave'].includes(readGuestPolicy(vmid, history)))) return false;
  const isOnOneNode = new Set(servers.map(({ vmid }) => stopped.get(vmid))).size === 1;
  return (
    isOnOneNode ||
    storages.all.some(
      ({ id }) => servers.every(({ disks }) => disks.some(({ storage }) => storage === id)) && hasStoppableServer(id, history),
    )
  );
}

function hasStoppableServer(storage: string, { world }: RunHistory): boolean {
  const { servedBy, server = '' } = world.storages.all.find(({ id }) => id === storage) ?? {};
  return servedBy !== undefined || world.machines.at(server) !== undefined || world.nodes.some(({ address }) => address === server);
}
