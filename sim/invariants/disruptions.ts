/**
 * Picks the commands that begin a disruption out of the world's log. Several invariants restrict when that may happen.
 *
 * Such a command upgrades, reboots or restarts something, stops a Ceph daemon, turns on HA maintenance, or shuts down or migrates a running
 * guest. Rolling a guest back does not count. `returns.ts` lists the moves home.
 */
import { getFaultEffect, type TimedWorldCommand } from '../world/events.ts';
import type { RunHistory } from './history.ts';
import { isRepeatedShutdownAfterBoot } from './storage.ts';

/** A command that arrives this shortly after a change was already on its way. */
export const commandLatencyMs = 10_000;

export interface Disruption {
  readonly command: TimedWorldCommand;
  /** The earliest time at which the run can have decided on the command. */
  readonly decidedAtMs: number;
}

/** Lists the commands that interrupt service, or put it at risk, apart from the moves home. */
export function listDisruptions(history: RunHistory): readonly Disruption[] {
  return listCommands('disrupts', history);
}

/** Lists the commands that migrate a running guest back to a node that it has left, or shut it down for that. */
export function listMovesHome(history: RunHistory): readonly Disruption[] {
  return listCommands('moves-home', history);
}

type CommandEffect = 'disrupts' | 'moves-home' | 'harmless';

function listCommands(effect: CommandEffect, history: RunHistory): readonly Disruption[] {
  const { commands } = history.world.log;
  return commands
    .filter((command, index) => classifyCommand(command, commands.slice(0, index), commands.slice(index + 1), history) === effect)
    .filter((command) => !isShutdownForRollback(command, history) && !isRepeatedShutdownAfterBoot(command, history))
    .map((command) => ({ command, decidedAtMs: findDecisionTimeMs(command, history) }));
}

/**
 * No rollback follows the shutdown if the snapshot has become too old meanwhile, which a jump of the clock can cause without warning.
 * Stopping a container that the run has started only undoes that.
 */
function isShutdownForRollback({ action, machine, atMs }: TimedWorldCommand, { journal }: RunHistory): boolean {
  if (action !== 'shutdown') return false;
  const last = journal
    .filter((entry) => entry.atMs <= atMs && entry.event.type === 'step.started' && entry.event.step.includes(`/${machine}/`))
    .at(-1)?.event;
  return last?.type === 'step.started' && /\/(shut-down|power-off)$/.test(last.step);
}

function classifyCommand(
  command: TimedWorldCommand,
  earlier: readonly TimedWorldCommand[],
  later: readonly TimedWorldCommand[],
  history: RunHistory,
): CommandEffect {
  if (!('vmid' in command)) return command.action === 'unhold' ? 'harmless' : 'disrupts';
  if (!command.wasUp || ['snapshot', 'rollback', 'unlock'].includes(command.action)) return 'harmless';
  if (command.action === 'backup') return command.interrupts ? 'disrupts' : 'harmless';
  const isSameGuest = (other: TimedWorldCommand): boolean => 'vmid' in other && other.vmid === command.vmid;
  // The HA manager moves or recovers the guests of a node that the run has put into maintenance, without a command for each.
  const wasMovedByHa = (home: string, { action, machine, at }: TimedWorldCommand): boolean =>
    action === 'maintenance-on' && machine === home && findGuestNodeAt(command.vmid, at, history) === home;
  const hasLeft = (home: string | undefined): boolean =>
    home !== undefined &&
    earlier.some((other) => (other.action === 'migrate' ? isSameGuest(other) && other.node === home : wasMovedByHa(home, other)));
  if (command.action === 'migrate') return hasLeft(command.to) ? 'moves-home' : 'disrupts';
  if (command.action === 'restart') return 'disrupts';
  // A guest is also shut down in order to roll it back, or to bring it home if it cannot migrate live.
  const isSave = (other: TimedWorldCommand): boolean =>
    (other.action === 'snapshot' || other.action === 'backup') &&
    !other.wasUp &&
    history.journal.some(
      ({ at, event }) =>
        at >= command.at && at <= other.at && event.type === 'step.started' && event.step.endsWith(`/${other.machine}/save-state`),
    );
  const next = later.find((other) => isSameGuest(other) && other.action !== 'shutdown' && other.action !== 'unlock');
  if (next !== undefined && (next.action === 'rollback' || isSave(next))) return 'harmless';
  // No migration follows if the guest ignores the shutdown.
  return hasLeft(next?.action === 'migrate' ? next.to : findNodeOfReturnStep(command, history)) ? 'moves-home' : 'disrupts';
}

function findNodeOfReturnStep({ atMs }: TimedWorldCommand, { journal }: RunHistory): string | undefined {
  const last = journal.filter((entry) => entry.atMs <= atMs && entry.event.type === 'step.started').at(-1)?.event;
  return last?.type === 'step.started' ? /^(?:pve|put-back)\/([^/]+)\/return$/.exec(last.step)?.[1] : undefined;
}

function findGuestNodeAt(vmid: number, factIndex: number, { facts, world }: RunHistory): string | undefined {
  const nodes = facts
    .slice(0, factIndex)
    .flatMap(({ event }) => ((event.type === 'guest.runs' || event.type === 'guest.moved') && event.vmid === vmid ? [event.node] : []));
  return nodes.at(-1) ?? world.guests.find(vmid)?.spec.on;
}

/** A node that hangs executes the commands that it was sent only once it thaws. */
function findDecisionTimeMs({ at, atMs }: TimedWorldCommand, { facts }: RunHistory): number {
  const before = facts.slice(0, at);
  const thawed = before.flatMap((fact) =>
    atMs - fact.atMs <= commandLatencyMs ? (getFaultEffect(fact.event, 'goes-on')?.node ?? []) : [],
  );
  const hangsMs = thawed.map((node) => before.filter(({ event }) => getFaultEffect(event, 'hangs')?.node === node).at(-1)?.atMs ?? atMs);
  return Math.min(atMs, ...hangsMs) - commandLatencyMs;
}

/** Finds a disruption that was forbidden from the earliest time at which the run can have decided on it, until its command arrived. */
export function findDisruptionWhile(isForbiddenAt: (atMs: number) => boolean, disruptions: readonly Disruption[]): Disruption | undefined {
  return disruptions.find(({ command, decidedAtMs }) => holdsThroughout(isForbiddenAt, decidedAtMs, command.atMs));
}

/** A condition such as an alert can end and come back within seconds, and the run may have asked in between. */
function holdsThroughout(holdsAt: (atMs: number) => boolean, fromMs: number, toMs: number): boolean {
  for (let atMs = toMs; atMs > fromMs; atMs -= 1000) if (!holdsAt(atMs)) return false;
  return holdsAt(fromMs);
}

/** Returns the node whose turn the command belongs to, or `undefined` if it belongs to the turn of a guest or another machine. */
export function findNodeInTurn(command: TimedWorldCommand, { world, journal }: RunHistory): string | undefined {
  if (!('vmid' in command)) return world.findNode(command.machine)?.name;
  const last = journal.filter(({ atMs, event }) => atMs <= command.atMs && event.type === 'step.started').at(-1)?.event;
  return last?.type === 'step.started' ? /^pve\/([^/]+)\/(?:drain|stop-guests)$/.exec(last.step)?.[1] : undefined;
}

export function describeCommand(command: TimedWorldCommand): string {
  const { machine } = command;
  if (command.action === 'ceph-stop') return `${command.daemon} was stopped on ${machine}`;
  if (command.action === 'migrate') return `${machine} was migrated to ${command.to}`;
  return `${machine} ${actionTexts[command.action]}`;
}

const actionTexts = {
  upgrade: 'was upgraded',
  'update-command': 'ran its update command',
  reboot: 'was rebooted',
  'maintenance-on': 'was put into HA maintenance',
  'device-restart': 'was restarted',
  shutdown: 'was shut down',
  restart: 'was restarted',
  snapshot: 'got a snapshot',
  backup: 'was backed up',
  restore: 'was restored',
  rollback: 'was rolled back',
  unlock: 'was unlocked',
  unhold: 'had a held package released',
} as const;
