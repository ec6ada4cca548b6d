/** Checks that a run keeps the snapshots and drains of its approved plan. Only the world's log says whether they happened. */
import { isShutdownMethod } from '../../src/model/guest-policies/evacuation-method.ts';
import { type MachinePlan, type NodePlan, type PlannedTurn, getTurnMachine } from '../../src/model/plan/plan.ts';
import type { TimedWorldCommand } from '../world/events.ts';
import { findBindingPlans, lateArrivalMs, isUnforeseenMove, wasAccepted } from './approved-plan.ts';
import { readGuestPolicyAt } from './configuration.ts';
import { happenedJustBefore, listPackagesChangedBy, type RunHistory, type TimedJournalEvent } from './history.ts';

export function findDroppedProtection(history: RunHistory): string | undefined {
  for (const command of history.world.log.commands) {
    if (command.action !== 'upgrade' && command.action !== 'update-command') continue;
    const plans = findBindingPlans(history, command.atMs) ?? [];
    const began = history.journal.filter(({ event, at }) => event.type === 'run.began' && at <= command.at).at(-1);
    if (began === undefined) continue;
    const isOwn = (turn: PlannedTurn): boolean => getTurnMachine(turn) === command.machine;
    // A plan that was approved during the run is as good as the first one, so a protection is due only if all of them have it.
    const violations = [
      ...plans.flatMap(({ machines = [] }) => machines.filter(isOwn)).map((turn) => findDroppedSnapshot(turn, command, began, history)),
      ...plans.flatMap(({ nodePlans }) => nodePlans.filter(isOwn)).map((turn) => findDroppedDrain(turn, command, began, history)),
    ];
    if (!violations.includes(undefined) && violations.length > 0) return violations[0];
  }
  return undefined;
}

function findDroppedSnapshot(
  { steps }: MachinePlan,
  command: TimedWorldCommand,
  began: TimedJournalEvent,
  { world }: RunHistory,
): string | undefined {
  const vmid = steps.find(({ kind }) => kind.endsWith(':snapshot'))?.guest?.vmid;
  const isTaken = world.log.commands.some(
    (other) => other.action === 'snapshot' && other.vmid === vmid && other.at >= began.at && other.at <= command.at,
  );
  return vmid === undefined || isTaken ? undefined : `${command.machine} was changed without the snapshot that the approved plan contains`;
}

/** A drain may be dropped together with a package or the reboot, because either may have been its reason. */
function findDroppedDrain(turn: NodePlan, command: TimedWorldCommand, began: TimedJournalEvent, history: RunHistory): string | undefined {
  const { facts, journal, world } = history;
  const { node, steps, set, guests } = turn;
  const upgradeIndex = steps.findIndex(({ kind }) => kind === 'upgrade');
  const drains = steps.flatMap((step, index) => (step.kind === 'drain' && index < upgradeIndex ? [step] : []));
  if (drains.length === 0 || wasAccepted(history, command.atMs, `${node}: is no longer drained`)) return undefined;
  const installed = listPackagesChangedBy(command, facts).map(({ name }) => name);
  if (!set.changes.every(({ name }) => installed.includes(name))) return undefined;
  const nextRunAt = journal.find(({ event, at }) => event.type === 'run.began' && at > began.at)?.at ?? Infinity;
  const isRebooted = world.log.commands.some(
    ({ action, machine, at }) => action === 'reboot' && machine === node && at >= command.at && at < nextRunAt,
  );
  if (steps.some(({ kind }) => kind === 'reboot') && !isRebooted) return undefined;

  const start = facts
    .slice(command.at)
    .find(({ event }) => event.type === 'apt.started' && event.node === node && event.what === 'upgrade');
  if (start?.event.type !== 'apt.started') return undefined;
  // Release 0.6.0 planned a drain of the HA guests, which protects nothing.
  const running = drains.some(({ onlyHa }) => onlyHa !== true) ? start.event.guests : [];
  const stayed = guests
    .filter(({ vmid, method }) => running.includes(vmid) && !isShutdownMethod(method) && method !== 'leave')
    // A guest whose policy has changed no longer moves. Invariant 36 judges whether it may be stopped instead.
    .filter(({ vmid }) => !['shutdown', 'leave'].includes(readGuestPolicyAt(vmid, start.index, history)))
    .filter(({ vmid }) => !facts.slice(command.at, start.index).some(({ event }) => isUnforeseenMove(event, vmid, node)))
    .filter(({ vmid }) => !happenedJustBefore(facts, command.at, lateArrivalMs, (event) => isUnforeseenMove(event, vmid, node)))
    .map(({ vmid }) => vmid);
  return stayed.length === 0
    ? undefined
    : `${node} was upgraded while guests ${stayed.join(', ')} were running there, although the approved plan moves them away first`;
}
