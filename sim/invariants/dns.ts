/** Checks that a run never takes all DNS servers out of service together, whether it patches them or drains their node. */
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import type { SimGuest } from '../guests/guest.ts';
import { listServicePorts } from '../services/service-ports.ts';
import type { WorldEvent } from '../world/events.ts';
import { readGuestPolicyAt } from './configuration.ts';
import { wasShutDownByOperator, type RunHistory, type TimedJournalEvent } from './history.ts';
import { findStopsByOperator } from './operator-stops.ts';
import { needsUndeclared } from './storage.ts';

export function checkDnsStaysAvailable(history: RunHistory): string | undefined {
  const servers = history.world.guests.all.filter(({ spec }) => listServicePorts({ services: spec.inside?.services ?? [] }).includes(53));
  const running = servers.filter(({ spec }) => spec.status !== 'stopped');
  const nameServers = running.filter((guest) => isNameServerOfNodes(guest, history));
  // A drain enters no guest, so it knows only the name servers in `resolv.conf`. Any other DNS server is known once it is patched.
  const isPatchingMachine = (index: number): boolean =>
    listMachinesInTurn(index, history).some((machine) => history.world.findNode(machine) === undefined);
  return (
    findOverlappingTurns(servers, history) ??
    findCommonOutage(nameServers, () => true, history) ??
    findCommonOutage(running, isPatchingMachine, history)
  );
}

function isNameServerOfNodes({ inside }: SimGuest, { world, onDisk }: RunHistory): boolean {
  const lines = world.node(onDisk.by).files.get('/etc/resolv.conf')?.split('\n') ?? [];
  return inside !== undefined && lines.includes(`nameserver ${inside.address}`);
}

function listMachinesInTurn(index: number, { journal }: RunHistory): readonly string[] {
  const inTurn = new Set<string>();
  for (const entry of journal.filter(({ at }) => at <= index)) trackTurns(inTurn, entry);
  return [...inTurn];
}

function findOverlappingTurns(servers: readonly SimGuest[], { journal }: RunHistory): string | undefined {
  const titles = servers.map((guest) => formatGuestTitle(guest));
  const inTurn = new Set<string>();
  for (const entry of journal) {
    trackTurns(inTurn, entry);
    const patched = titles.filter((title) => inTurn.has(title));
    if (patched.length > 1) return `${patched.join(' and ')} are both DNS servers and were patched at the same time`;
  }
  return undefined;
}

/** Updates the set of the nodes and machines whose turn has begun and not ended. */
function trackTurns(inTurn: Set<string>, { event }: TimedJournalEvent): void {
  if (event.type === 'run.began') inTurn.clear();
  if (event.type === 'node.done') inTurn.delete(event.machine);
  const machine = event.type === 'steps.planned' ? /^(?:before|turn):(.*)$/.exec(event.wave)?.[1] : undefined;
  if (machine !== undefined) inTurn.add(machine);
}

function findCommonOutage(servers: readonly SimGuest[], appliesAt: (index: number) => boolean, history: RunHistory): string | undefined {
  if (servers.length < 2) return undefined;
  const { facts, world } = history;
  const stopped = new Set<number>();
  // An upgrade restarts services, so a server does not count as available during one.
  const upgrading = new Set<string>();
  const stopsByOperator = findStopsByOperator(history);
  const isOut = ({ vmid, inside }: SimGuest): boolean => stopped.has(vmid) || upgrading.has(inside?.name ?? '');
  for (const { event, index } of facts) {
    const wereAllOut = servers.every(isOut);
    if (event.type === 'apt.started' && event.what === 'upgrade') upgrading.add(event.node);
    if (event.type === 'apt.ended') upgrading.delete(event.node);
    if (event.type === 'guest.runs') stopped.delete(event.vmid);
    if (event.type === 'guest.stopped') {
      upgrading.delete(world.guests.find(event.vmid)?.inside?.name ?? '');
      if (!stopsByOperator.has(index) && isOrderlyStop(event) && !wasShutDownByOperator(facts, event.node, index)) stopped.add(event.vmid);
    }
    if (!wereAllOut && servers.every(isOut) && appliesAt(index) && !mustStopTogether(servers, index, history))
      return `the DNS servers ${servers.map(({ title }) => title).join(' and ')} were out of service at the same time`;
  }
  return undefined;
}

function isOrderlyStop({ cause }: Extract<WorldEvent, { type: 'guest.stopped' }>): boolean {
  return !['power-loss', 'node-down', 'storage-full', 'crash'].includes(cause);
}

/** Returns whether the run is working on a machine that every server either is, or depends on with a policy that forbids it to move. */
function mustStopTogether(servers: readonly SimGuest[], index: number, history: RunHistory): boolean {
  const mustStopFor = (machine: string, guest: SimGuest): boolean =>
    formatGuestTitle(guest) === machine ||
    (['shutdown', 'leave'].includes(readGuestPolicyAt(guest.vmid, index, history)) &&
      listRequiredMachines(guest, index, history).includes(machine));
  return listMachinesInTurn(index, history).some((machine) => servers.every((guest) => mustStopFor(machine, guest)));
}

/** Lists the guest's node, and the machines whose restart takes its disks or its shares away. */
function listRequiredMachines(guest: SimGuest, index: number, { world, facts }: RunHistory): readonly string[] {
  const findNode = ({ vmid, spec }: SimGuest): string =>
    facts
      .slice(0, index)
      .flatMap(({ event }) => ((event.type === 'guest.runs' || event.type === 'guest.moved') && event.vmid === vmid ? [event.node] : []))
      .at(-1) ?? spec.on;
  const storageHosts = world.storages.all
    .filter(({ id }) => guest.disks.some(({ storage }) => storage === id))
    .flatMap(({ servedBy, server = '' }) => {
      const provider = servedBy === undefined ? undefined : world.guests.find(servedBy);
      if (provider !== undefined) return [formatGuestTitle(provider), findNode(provider)];
      return (world.machines.at(server) ?? world.nodes.find(({ address }) => address === server))?.name ?? [];
    });
  const needs = (machine: string | number): boolean => needsUndeclared(guest, findNode(guest), machine, world);
  const providers = world.guests.all
    .filter(({ vmid }) => needs(vmid))
    .flatMap((provider) => [formatGuestTitle(provider), findNode(provider)]);
  return [findNode(guest), ...storageHosts, ...providers, ...world.allMachines.map(({ name }) => name).filter(needs)];
}
