/** Reads from the world's log what a run has done to guests, nodes and packages. */
import { getFaultEffect, type WorldLogEntry } from '../../world/events.ts';
import { arrivedAfterRebootOrder } from '../guests.ts';
import { findPendingHaMoveRequest } from '../ha-requests.ts';
import { listPackagesChangedBy, wasShutDownByOperator, type RunHistory } from '../history.ts';
import { findStopsByOperator } from '../operator-stops.ts';
import { listStartedContainers } from '../stopped-containers.ts';

/** A report must name what the run has `caused`. It may also name what else has `happened` meanwhile, because it cannot always tell. */
export interface Effects<T> {
  readonly caused: T;
  readonly happened: T;
}

export interface RunEffects {
  /** Guests by type and VMID, such as `ct 121`. */
  readonly interruptions: Effects<ReadonlySet<string>>;
  /** Nodes and machines outside the cluster, once for each run. */
  readonly reboots: Effects<ReadonlySet<string>>;
  /** The names of the packages, by machine. */
  readonly packages: Effects<ReadonlyMap<string, ReadonlySet<string>>>;
  /** Returns a package's version in the end. The log lacks the packages that other programs install. */
  readonly getFinalVersion: (machine: string, name: string) => string | undefined;
}

/** The indexes in the world's log at which a run began and ended. */
export interface RunSpan {
  readonly from: number;
  readonly to: number;
}

type WorldRecord = Pick<RunHistory, 'facts' | 'journal' | 'world'>;

export function readRunEffects(record: WorldRecord, span: RunSpan): RunEffects {
  const machines = [...record.world.nodes, ...record.world.allMachines];
  return {
    interruptions: listInterruptions(record, span),
    reboots: listReboots(record, span),
    packages: listPackages(record, span),
    getFinalVersion: (machine, name) => machines.find((other) => other.name === machine)?.apt.installed.get(name),
  };
}

function listCommands({ world }: WorldRecord, { from, to }: RunSpan): WorldRecord['world']['log']['commands'] {
  return world.log.commands.filter(({ at }) => at >= from && at <= to);
}

function listInterruptions(record: WorldRecord, span: RunSpan): RunEffects['interruptions'] {
  const { facts } = record;
  const byOperator = findStopsByOperator(record);
  const commands = listCommands(record, span);
  const caused = new Set<string>();
  const happened = new Set<string>();
  const downAtStart = new Set<string>();
  const nameGuest = (vmid: number): string => `${record.world.spec.guests?.[vmid]?.kind === 'lxc' ? 'ct' : 'vm'} ${vmid}`;
  for (const { event, index } of facts.slice(0, span.to)) {
    // A guest that is deleted stops running without a `guest.stopped` event.
    const deleted = index < span.from ? undefined : getFaultEffect(event, 'deletes-guest')?.vmid;
    if (deleted !== undefined) happened.add(nameGuest(deleted));
    const moved = index < span.from ? undefined : getFaultEffect(event, 'moves-guest')?.vmid;
    if (moved !== undefined && wasLeftToStop(moved, index, record)) happened.add(nameGuest(moved));
    if (event.type !== 'guest.stopped' && event.type !== 'guest.runs') continue;
    const { vmid } = event;
    const guest = event.title.replace(/ \(.*/, '');
    if (index < span.from) downAtStart[event.type === 'guest.stopped' ? 'add' : 'delete'](guest);
    if (index < span.from || event.type !== 'guest.stopped') continue;
    happened.add(guest);
    if (byOperator.has(index)) continue;
    const earlier = commands.filter(({ at }) => at <= index);
    const wasOrdered = earlier.some(
      (command) => 'vmid' in command && command.vmid === vmid && command.action !== 'snapshot' && command.action !== 'backup',
    );
    const isForMaintenance =
      findPendingHaMoveRequest(facts, vmid, index) !== undefined && earlier.some(({ action }) => action === 'maintenance-on');
    const isRebooted =
      earlier.some(({ action, machine }) => action === 'reboot' && machine === event.node) &&
      !arrivedAfterRebootOrder(vmid, facts.slice(0, index + 1));
    const isCaused = {
      'restart-migration': wasOrdered || isForMaintenance,
      shutdown: wasOrdered,
      restart: wasOrdered,
      stop: wasOrdered,
      rollback: wasOrdered,
      'ha-stop': true,
      'node-reboot': isRebooted,
      'node-reboot-in-ha': isRebooted,
      'node-down': isRebooted,
      operator: false,
      crash: false,
      'power-loss': false,
      'storage-full': false,
    }[event.cause];
    if (isCaused && !wasStopErased(vmid, event.node, facts.slice(index, span.to))) caused.add(guest);
  }
  for (const { vmid } of listStartedContainers(record)) caused.delete(nameGuest(vmid));
  return { caused, happened: new Set([...happened, ...downAtStart]) };
}

/**
 * A power cut loses the result of a shutdown, and starts the guest again. The run's next attempt reports the downtime, unless the guest is
 * deleted before it. The report then only says that it is gone, which is harmless.
 */
function wasStopErased(vmid: number, node: string, later: readonly WorldLogEntry[]): boolean {
  return (
    later.some(({ event }) => event.type === 'node.down' && event.node === node && event.how !== 'reboot') &&
    later.some(({ event }) => getFaultEffect(event, 'deletes-guest')?.vmid === vmid)
  );
}

/** The report takes such a guest to have gone down with its node, even if a person has moved it away first. */
function wasLeftToStop(vmid: number, index: number, { journal }: WorldRecord): boolean {
  return journal.some(
    ({ at, event }) => at <= index && event.type === 'change.made' && event.change.kind === 'guest-left' && event.change.vmid === vmid,
  );
}

function listReboots(record: WorldRecord, span: RunSpan): RunEffects['reboots'] {
  const { facts, world } = record;
  const ordered = listCommands(record, span).filter(({ action }) => action === 'reboot');
  const caused = new Set<string>();
  const happened = new Set<string>();
  // An operator may reboot the node of a paused run during another run, whose facts are hidden.
  for (const { event } of world.log.entries.slice(span.from, span.to))
    if (event.type === 'node.asked-to-reboot' || event.type === 'node.down') happened.add(event.node);
  for (const { event, index } of facts.slice(span.from, span.to)) {
    if (event.type === 'machine' && !event.up) happened.add(event.machine);
    const name =
      event.type === 'node.down' && event.how === 'reboot' ? event.node : event.type === 'machine' && !event.up ? event.machine : undefined;
    const isGuest = world.guests.all.some(({ inside }) => inside?.name === name);
    if (name === undefined || isGuest || wasShutDownByOperator(facts, name, index)) continue;
    if (ordered.some(({ machine, at }) => machine === name && at <= index)) caused.add(name);
  }
  return { caused, happened };
}

function listPackages(record: WorldRecord, span: RunSpan): RunEffects['packages'] {
  const facts: readonly WorldLogEntry[] = record.facts.slice(0, span.to);
  const caused = new Map<string, Set<string>>();
  const happened = new Map<string, Set<string>>();
  const add = (packages: typeof caused, machine: string, name: string): void =>
    void packages.set(machine, (packages.get(machine) ?? new Set()).add(name));
  for (const command of listCommands(record, span).filter(({ action }) => action === 'upgrade'))
    for (const { name, to } of listPackagesChangedBy(command, facts)) if (to !== undefined) add(caused, command.machine, name);
  for (const { event } of facts.slice(span.from)) {
    if (event.type === 'package.changed' && event.to !== undefined) add(happened, event.node, event.name);
    if (event.type !== 'guest.went-back') continue;
    // The guest may have been deleted since, so only the log has its name.
    for (const machine of caused.keys()) if (machine.replace(/ \(.*/, '') === event.title) caused.delete(machine);
    const guest = record.world.guests.find(event.vmid);
    // The disks of a guest whose rollback has failed may be in either state.
    if (guest?.inside !== undefined && guest.isFreshlyRolledBack) happened.delete(guest.inside.name);
  }
  return { caused, happened };
}
