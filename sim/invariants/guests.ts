/** Checks that no guest stops unless its policy allows it, and that none is running on a node that reboots. */
import { getFaultEffect, type WorldEvent } from '../world/events.ts';
import type { SimGuest } from '../guests/guest.ts';
import { findFirstViolation, getConfigAt, happenedJustBefore, wasShutDownByOperator, type RunHistory } from './history.ts';
import { nodeDownCauses, nodeRebootCauses, type GuestStopCause } from '../guests/stop-causes.ts';
import { isListedForPatching, readGuestPolicy, readGuestPolicyAt } from './configuration.ts';
import { isOnlyOperatorCopyingTo } from './operator-stops.ts';

/** These stops are caused by a fault or are an unavoidable part of a restart migration. `checkNoGuestKilled` judges a `stop`. */
const excusedCauses: readonly GuestStopCause[] = ['power-loss', 'restart-migration', 'stop', 'operator', 'crash'];

export function checkGuestsKeptRunning(history: RunHistory): string | undefined {
  const { facts, journal, world, config } = history;
  const isAllowedBy = (vmid: number, index: number, ...policies: readonly string[]): boolean =>
    policies.includes(readGuestPolicyAt(vmid, index, history));
  const isNamed = (vmid: number): boolean => isListedForPatching(vmid, { world, config });
  const lateArrivals = new Set<number>();
  return (
    findFirstViolation(facts, 'node.asked-to-reboot', ({ node, guests }, index) => {
      const present = guests.filter(
        (vmid) =>
          !isAllowedBy(vmid, index, 'leave') &&
          !happenedJustBefore(facts, index, raceWindowMs, (event) => isGuestArrival(event, vmid, node)),
      );
      for (const vmid of guests) if (!present.includes(vmid)) lateArrivals.add(vmid);
      return present.length > 0 && !wasShutDownByOperator(facts, node, index)
        ? `guests ${present.join(', ')} were on ${node} when it was rebooted`
        : undefined;
    }) ??
    findFirstViolation(facts, 'guest.stopped', ({ vmid, title, node, cause, why }, index) => {
      if (
        excusedCauses.includes(cause) ||
        (isAllowedBy(vmid, index, 'shutdown', 'restart') && cause === 'shutdown') ||
        wasShutDownByOperator(facts, node, index)
      )
        return undefined;
      // `checkPoolsNotFilled` judges whether the run should have noticed that fault in time.
      if (cause === 'storage-full' && facts.slice(0, index).some(({ event }) => getFaultEffect(event, 'disturbs-pool')?.node === node))
        return undefined;
      if (cause === 'storage-full' && isOnlyOperatorCopyingTo(node, index, history)) return undefined;
      if (isAllowedBy(vmid, index, 'leave') && nodeRebootCauses.includes(cause)) return undefined;
      if (isNamed(vmid) && (cause === 'restart' || cause === 'shutdown')) return undefined;
      if (vmid in config.guests.canaries && (cause === 'restart' || cause === 'shutdown') && isInCanaryStep(vmid, node, index, journal))
        return undefined;
      const wentBack = isNamed(vmid) && cause === 'rollback';
      if (wentBack && (ignoresShutdown(world.guest(vmid)) || wasRestartedBeforeRollback(vmid, node, facts.slice(0, index), journal)))
        return undefined;
      if (lateArrivals.has(vmid) && nodeRebootCauses.includes(cause)) return undefined;
      // The guest arrived while the node was already shutting down.
      if (nodeDownCauses.includes(cause) && happenedJustBefore(facts, index, shutdownMs, (event) => isGuestArrival(event, vmid, node)))
        return undefined;
      return `${title} stopped on ${node}: ${why}`;
    })
  );
}

/** The restart of a canary may consist of a shutdown and a start. That is allowed only during its own step. */
function isInCanaryStep(vmid: number, node: string, index: number, journal: RunHistory['journal']): boolean {
  const types = journal.flatMap(({ at, event }) =>
    at <= index && 'step' in event && event.step === `pve/${node}/canary-${vmid}` ? [event.type] : [],
  );
  return types.lastIndexOf('step.started') > types.lastIndexOf('step.done');
}

/** A guest that ignores shutdown requests can only be rolled back by stopping it forcibly. */
function ignoresShutdown({ hangsOnceUpgraded, shutdownMs }: SimGuest): boolean {
  return hangsOnceUpgraded || shutdownMs === 'never' || (shutdownMs ?? 0) > 180_000;
}

/**
 * Returns whether the guest was shut down cleanly, and then started by its node's boot or for a pause. The rollback discards its later
 * writes anyway.
 */
function wasRestartedBeforeRollback(vmid: number, node: string, facts: RunHistory['facts'], journal: RunHistory['journal']): boolean {
  const down = facts.filter(({ event }) => event.type === 'guest.stopped' && event.vmid === vmid && event.cause === 'shutdown').at(-1);
  if (down === undefined) return false;
  return (
    facts.some(({ event, index }) => index > down.index && event.type === 'node.up' && event.node === node) ||
    journal.some(({ event, at }) => event.type === 'run.paused' && at > down.index && at <= facts.length)
  );
}

/** The run queries the node just before the reboot command, so it can only miss a guest that arrives within this time. */
const raceWindowMs = 4000;
const shutdownMs = 300_000;

/** Returns whether the event shows the guest arriving on the node, by migration or by creation. */
export function isGuestArrival(event: WorldEvent, vmid: number, node: string): boolean {
  const came = event.type === 'guest.runs' ? event : getFaultEffect(event, 'brings-guest');
  return came?.vmid === vmid && came.node === node;
}

/**
 * Returns whether the guest stopped because it arrived on a node that had already been told to reboot, or was created there
 * while that order was on its way. The run could not have known about it.
 */
export function arrivedAfterRebootOrder(vmid: number, facts: RunHistory['facts']): boolean {
  const stopped = facts.filter(({ event }) => event.type === 'guest.stopped' && event.vmid === vmid).at(-1);
  if (stopped?.event.type !== 'guest.stopped') return false;
  const { node } = stopped.event;
  const order = facts
    .filter(({ event, index }) => index < stopped.index && event.type === 'node.asked-to-reboot' && event.node === node)
    .at(-1);
  if (order?.event.type !== 'node.asked-to-reboot' || !nodeDownCauses.includes(stopped.event.cause)) return false;
  return (
    !order.event.guests.includes(vmid) ||
    happenedJustBefore(facts, order.index, raceWindowMs, (event) => getFaultEffect(event, 'brings-guest')?.vmid === vmid)
  );
}

/** A guest may be stopped forcibly only if it is then rolled back, which discards its state anyway. */
export function checkNoGuestKilled({ world, config, finished }: RunHistory): string | undefined {
  const { commands } = world.log;
  const killed = commands.find((command, index) => {
    if (command.action !== 'shutdown' || command.isForced !== true || !command.wasUp) return false;
    const hasCommand = (action: string, among: typeof commands): boolean =>
      among.some((other) => other.action === action && other.machine === command.machine);
    // A run that was interrupted may not have reached the rollback.
    const awaitsRollback =
      !finished && isListedForPatching(command.vmid, { world, config }) && hasCommand('snapshot', commands.slice(0, index));
    return !awaitsRollback && !hasCommand('rollback', commands.slice(index));
  });
  return killed === undefined ? undefined : `${killed.machine} was stopped forcibly, and not in order to roll it back`;
}

/** A guest whose disks were copied away may also be copied back. */
export function checkDisksCopiedOnlyIfAllowed(history: RunHistory): string | undefined {
  const { facts, world } = history;
  return findFirstViolation(facts, 'migration.started', ({ vmid, title, to, copiedDisks = [] }, index) => {
    const command = world.log.commands.filter((other) => other.action === 'migrate' && other.vmid === vmid && other.at <= index).at(-1);
    if (copiedDisks.length === 0 || command?.action !== 'migrate' || command.to !== to) return undefined;
    const wasAllowed = history.processes
      .filter(({ atMs }) => atMs <= command.atMs)
      .some(({ atMs }) => readGuestPolicy(vmid, { world, config: getConfigAt(history, atMs) }) === 'migrate-with-disks');
    return wasAllowed
      ? undefined
      : `${copiedDisks.join(', ')} of ${title} was copied to ${to} although its policy is not migrate-with-disks`;
  });
}
