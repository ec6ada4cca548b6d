/** Compares what happened in the world with the plan that an operator confirmed or approved, in every window of the run. */
import { type MachinePlan, type NodePlan, type Plan, getTurnMachine } from '../../src/model/plan/plan.ts';
import { getFaultEffect, type WorldLogEntry } from '../world/events.ts';
import { nodeRebootCauses } from '../guests/stop-causes.ts';
import { describeCommand } from './disruptions.ts';
import { isGuestArrival } from './guests.ts';
import {
  listApprovalsOfRun,
  getConfigAt,
  happenedJustBefore,
  isAdmittedAsTimerRun,
  listPackagesChangedBy,
  type RunHistory,
} from './history.ts';

/** Returns the plans that the run may execute at a time, or `undefined` if it is free to plan again. */
export function findBindingPlans(history: RunHistory, atMs: number): readonly Plan[] | undefined {
  const { journal, admission, onDisk } = history;
  const past = journal.filter((entry) => entry.atMs <= atMs);
  const began = past.map(({ event }) => event.type).lastIndexOf('run.began');
  // An approval says nothing about a run that somebody starts on another node.
  if (past[began]?.by !== onDisk.by) return undefined;
  const isRollback = startsRollback(past[began]);
  // An operator starts a rollback, so the timer's approval says nothing about it.
  if (isRollback && !admission.isConfirmed) return undefined;
  const approvals = listApprovalsOfRun(history, began).filter(({ journalLength }) => journalLength <= past.length);
  const during = approvals.filter(({ journalLength }) => journalLength > began).map(({ plan }) => plan);
  const before = approvals.filter(({ journalLength }) => journalLength <= began).slice(-1);
  const needsApproval = getConfigAt(history, atMs).timer === 'approved-plans';
  // The confirmation of a rollback says nothing about the run after it, nor that of a run about a later rollback.
  const isSpent = past
    .slice(before[0]?.journalLength ?? began, began)
    .some((entry) => entry.event.type === 'run.began' && (isRollback || startsRollback(entry)));
  // Nor does it bind a later run that the timer may begin with any plan.
  const beganAtMs = past[began].atMs;
  const isTimersOwn = !needsApproval && history.processes.filter((process) => process.atMs <= beganAtMs).at(-1)?.isStartedByTimer === true;
  if ((admission.isConfirmed && !isSpent && !isTimersOwn) || (isAdmittedAsTimerRun(history, beganAtMs) && needsApproval))
    return [...before.map(({ plan }) => plan), ...during];
  if (!needsApproval || !wasResumedByTimer(history, atMs)) return undefined;
  // An operator's run that is bound to no plan may revise its own until the timer takes it over.
  const run = past.slice(began);
  // A start by the timer that is refused, for example during a hold, takes nothing over.
  const takenOverAtMs =
    run
      .filter(({ event }) => event.type === 'run.began' || event.type === 'run.resumed')
      .map((entry) => history.processes.filter((process) => process.atMs <= entry.atMs).at(-1))
      .find((process) => process?.isStartedByTimer === true)?.atMs ?? 0;
  const own = run.flatMap((entry) =>
    entry.event.type === 'plan.made' || (entry.event.type === 'plan.revised' && entry.atMs < takenOverAtMs) ? [entry.event.plan] : [],
  );
  return [...own, ...during];
}

function startsRollback({ event }: RunHistory['journal'][number]): boolean {
  return event.type === 'run.began' && (event.rollback ?? event.guestRollback) !== undefined;
}

/** The process that continues a run after a crash or the reboot of its node acts for whoever resumed the run last. */
function wasResumedByTimer({ journal, processes }: RunHistory, atMs: number): boolean {
  const allRuns = journal.filter((entry) => entry.atMs <= atMs && entry.event.type.startsWith('run.'));
  const lifecycle = allRuns.slice(allRuns.map(({ event }) => event.type).lastIndexOf('run.began'));
  const resumed = lifecycle[lifecycle.map(({ event }) => event.type).lastIndexOf('run.paused') + 1];
  return processes.filter((process) => process.atMs <= (resumed?.atMs ?? atMs)).at(-1)?.isStartedByTimer === true;
}

/** Returns whether an operator has passed `--accept` for a difference from the plan whose description contains all the phrases. */
export function wasAccepted({ journal, processes }: RunHistory, atMs: number, ...phrases: readonly string[]): boolean {
  const ids = processes.flatMap((process) => (process.atMs <= atMs ? (process.accept ?? []) : []));
  return journal
    .flatMap(({ event }) => (event.type === 'run.paused' && event.code === 'plan.moved' ? (event.acceptable ?? []) : []))
    .some(({ id, headline }) => ids.includes(id) && phrases.every((phrase) => headline.includes(phrase)));
}

/** Finds a package or a reboot that the plan lacks. `on_repository_change: continue` accepts other packages, but no further reboot. */
export function findUnapprovedChange(history: RunHistory): string | undefined {
  const { facts, world } = history;
  for (const command of world.log.commands) {
    if (!['upgrade', 'update-command', 'reboot'].includes(command.action)) continue;
    const plans = findBindingPlans(history, command.atMs);
    if (plans === undefined) continue;
    const nodePlans = plans
      .flatMap(({ nodePlans: nodes, machines = [] }) => [...nodes, ...machines])
      .filter((turn) => getTurnMachine(turn) === command.machine);
    const plansReboot = nodePlans.some(announcesOwnRestart);
    const isAccepted = (phrase: string): boolean => wasAccepted(history, command.atMs, `${command.machine}: `, phrase);
    const isAdded = isAccepted('is patched too');
    if (!isAdded && (nodePlans.length === 0 || (command.action === 'reboot' && !plansReboot && !isAccepted('is rebooted'))))
      return `${describeCommand(command)}, which the approved plan does not contain`;
    if (command.action !== 'upgrade' || getConfigAt(history, command.atMs).on_repository_change === 'continue') continue;
    const planned = nodePlans.flatMap(({ set }) => set?.changes ?? []);
    const extra = listPackagesChangedBy(command, facts).find(
      ({ name, to }) =>
        to !== undefined &&
        !isAccepted(`${name}=${to}`) &&
        !planned.some((change) => change.name === name && withoutEpoch(change.to) === withoutEpoch(to)),
    );
    if (extra !== undefined) return `${extra.name} ${extra.to ?? ''} was installed on ${command.machine}, but is not in the approved plan`;
  }
  return findUnplannedBackup(history, false);
}

/** Finds a backup, or with `isFreeze` a backup that interrupts its guest, which no binding plan announces. A save is part of its rollback. */
function findUnplannedBackup(history: RunHistory, isFreeze: boolean): string | undefined {
  for (const command of history.world.log.commands) {
    if (command.action !== 'backup' || (isFreeze && !command.interrupts)) continue;
    const { machine, vmid, storage, atMs, wasUp } = command;
    const plans = findBindingPlans(history, atMs);
    if (!wasUp && plans?.some((plan) => isPlannedRollback(plan, vmid, atMs, history) || isRequestedSave(plan, machine)) === true) continue;
    const isPlanned = plans
      ?.flatMap(({ machines = [] }) => machines.flatMap(({ machine: title, steps }) => (title === machine ? steps : [])))
      .some(({ backup }) => (isFreeze ? backup?.freeze === 'copy' : backup?.storage === storage));
    const phrases = ['is patched too', isFreeze ? 'is frozen' : `is backed up to ${storage}`];
    if (isPlanned === false && !phrases.some((phrase) => wasAccepted(history, atMs, `${machine}: `, phrase)))
      return `${machine} was ${isFreeze ? 'interrupted for its backup' : `backed up to ${storage}`}, but the approved plan does not announce that`;
  }
  return undefined;
}

function isRequestedSave({ machines = [] }: Plan, machine: string): boolean {
  return machines.some(({ machine: title, steps }) => title === machine && steps.some(({ kind }) => kind.endsWith(':save-state')));
}

/** Nearly every machine has a `lateRestart`, but its plan mentions that only if it also has `restartCauses`. */
function announcesOwnRestart(turn: NodePlan | MachinePlan): boolean {
  return 'restartCauses' in turn || turn.steps.some(({ kind }) => /^reboot$|:restart$/.test(kind));
}

/** dnf prints the epoch of a version even if it is zero. */
function withoutEpoch(version: string): string {
  return version.replace(/^0:/, '');
}

/** A warning does not count, because only the plan's data decides its digest and who may start it. */
export function checkStoppedGuestsPlanned(history: RunHistory): string | undefined {
  for (const { vmid, atMs, what } of [...listGuestStopCommands(history), ...listIndirectGuestStops(history)]) {
    const plans = findBindingPlans(history, atMs);
    if (plans === undefined || plans.some((plan) => listAnnouncedGuests(plan).includes(vmid))) continue;
    if (plans.some((plan) => isPlannedRollback(plan, vmid, atMs, history))) continue;
    if (!wasAccepted(history, atMs, ` ${vmid} (`)) return `${what}, but the approved plan does not announce that`;
  }
  return findUnplannedBackup(history, true);
}

interface GuestStop {
  readonly vmid: number;
  readonly atMs: number;
  readonly what: string;
}

function listGuestStopCommands({ world }: RunHistory): readonly GuestStop[] {
  return world.log.commands.flatMap((command) => {
    if (!('vmid' in command) || !command.wasUp || ['snapshot', 'backup', 'unlock'].includes(command.action)) return [];
    const isLive = command.action === 'migrate' && command.machine.startsWith('vm ');
    return isLive ? [] : [{ vmid: command.vmid, atMs: command.atMs, what: describeCommand(command) }];
  });
}

/** A guest that arrives this shortly before it stops may have come after the run's last check. */
export const lateArrivalMs = 300_000;

/** Lists the guests that went down with a node that the run rebooted, or that the HA manager restarted to empty a node for the run. */
function listIndirectGuestStops({ facts, world }: RunHistory): readonly GuestStop[] {
  return facts.flatMap(({ event, atMs, index }) => {
    if (event.type !== 'guest.stopped') return [];
    const { vmid, node, cause, title, why } = event;
    const isHaRestart = cause === 'restart-migration' && world.spec.guests?.[vmid]?.ha !== undefined;
    const action = nodeRebootCauses.includes(cause) ? 'reboot' : isHaRestart ? 'maintenance-on' : undefined;
    const command = world.log.commands.filter((other) => other.action === action && other.machine === node && other.at <= index).at(-1);
    if (command === undefined) return [];
    const isOver = facts
      .slice(command.at, index)
      .some(({ event: since }) => (since.type === 'node.up' || (since.type === 'ha.maintenance' && !since.on)) && since.node === node);
    if (isOver || happenedJustBefore(facts, index, lateArrivalMs, (other) => isUnforeseenMove(other, vmid, node))) return [];
    return [{ vmid, atMs, what: `${title} stopped on ${node} (${why})` }];
  });
}

export function isUnforeseenMove(event: WorldLogEntry['event'], vmid: number, node: string): boolean {
  return isGuestArrival(event, vmid, node) || getFaultEffect(event, 'moves-guest')?.vmid === vmid;
}

/** It is not enough that the plan patches a guest or migrates it live. Plans of 0.4.0 and earlier have no `disrupts`. */
function listAnnouncedGuests({ nodePlans, machines = [] }: Plan): readonly number[] {
  return [
    ...nodePlans.flatMap(({ disrupts, guests }): readonly { readonly vmid: number }[] => disrupts ?? guests),
    ...machines.flatMap(
      ({ disrupts, steps }): readonly { readonly vmid: number }[] => disrupts ?? steps.flatMap(({ dependants = [] }) => dependants),
    ),
    // Only the plan of a requested rollback has this step.
    ...machines.flatMap(({ steps }) => steps.flatMap(({ kind, guest }) => (kind.endsWith(':shut-down') ? (guest ?? []) : []))),
    ...machines.filter(announcesOwnRestart).flatMap(({ steps }) => steps.flatMap(({ guest }) => guest ?? [])),
  ].map(({ vmid }) => vmid);
}

/** A plan that takes a snapshot of a guest thereby announces that the guest is stopped if it has to be rolled back. */
function isPlannedRollback({ machines = [] }: Plan, vmid: number, atMs: number, { journal }: RunHistory): boolean {
  const turn = machines.find(({ steps }) => steps.some(({ kind, guest }) => kind.endsWith(':snapshot') && guest?.vmid === vmid));
  return (
    turn !== undefined &&
    journal.some(
      ({ atMs: plannedMs, event }) => plannedMs <= atMs && event.type === 'steps.planned' && event.wave === `undo:${turn.machine}`,
    )
  );
}
