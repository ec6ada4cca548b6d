/** Guests that the HA manager moves off a node in maintenance. It tries for ever, so whether that is in vain is seen from its tasks. */
import { findFailureCause } from '../../../clients/core/failure-cause.ts';
import { runningContainersQuery, classifyGuestCommandFailure } from '../../../clients/proxmox/guests/qm-pct.ts';
import { filterRunningTasks, type ClusterTask } from '../../../clients/proxmox/pvesh.ts';
import { runQuery, errorToUnknownValue } from '../../../clients/core/query.ts';
import {
  formatClearHaErrorHint,
  type GuestFacts,
  formatGuestTitle,
  needsEvacuation,
  isKnownToBeRunning,
  getHaServiceId,
  formatUnlockCommand,
} from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type DrainStep, type StepId } from '../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext, type StepProbeResult } from '../../../engine/run-context.ts';
import { getStepMemo } from '../../../engine/journal/run-state.ts';
import { findFailedHaServices, explainPendingMaintenance, listHaServices } from '../discovery/ha-settled.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import { readClusterTasks, taskLogQuery } from '../clients/tasks.ts';
import { formatGuestLogHint, saveGuestOperationLog } from './guest-operation.ts';

/** @returns the services that ran on the node when its maintenance began; unknown, and so empty, for one that an older release began */
export function getHaServicesBeforeMaintenance(node: string, context: RunContext): ReadonlySet<string> {
  const services = getStepMemo(context.state(), buildNodeStepId(node, 'maintenance-on'))?.['services'];
  return new Set(Array.isArray(services) ? (services as readonly string[]) : []);
}

/** Where guests are now that the manager moves for this node, for the journal; nothing where there are none. */
export function getHaGuestLocations(
  node: string,
  guests: readonly GuestFacts[],
  context: RunContext,
): Pick<Extract<StepProbeResult, { yes: true }>, 'managed'> {
  const services = getHaServicesBeforeMaintenance(node, context);
  // After a pause the maintenance is asked for once more, and guests that left the first time are away already.
  const track = context.state().plan?.tracks.find((other) => other.node === node);
  const planned = new Set(track?.guests.flatMap(({ vmid, way }) => (way === 'ha-manager' ? [vmid] : [])));
  const managed = guests
    .filter((guest) => services.has(getHaServiceId(guest)) || (guest.ha !== undefined && planned.has(guest.vmid)))
    .map((guest) => ({ vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest), on: guest.node }));
  return managed.length === 0 ? {} : { managed };
}

/** Its guests may be gone before the manager has the node wholly in maintenance; only then are its services out of the way. */
export function describePendingHaMaintenance(node: string, snapshot: ClusterState, context: RunContext): string | undefined {
  if (!context.state().loans.some((loan) => loan.kind === 'ha-maintenance' && loan.node === node)) return undefined;
  return snapshot.ha.known ? explainPendingMaintenance(snapshot.ha.value, node) : snapshot.ha.why;
}

/**
 * Guests that the manager has not got off the node, or is bringing to it. A container is down while it is moved, and looks as if it were
 * out of the way; one that is to be stopped, given up or told to start later is.
 */
export function describeActiveHaMoves(node: string, { guests, snapshot }: ClusterWithGuests): string | undefined {
  const here = new Set(guests.filter((guest) => guest.node === node).map(getHaServiceId));
  const moving = listHaServices(snapshot).filter(
    ({ sid, state, target, requested }) =>
      (here.has(sid) || target === node) &&
      !/^(ignored|removed)$/.test(requested) &&
      !/^(stopped|freeze|error|request_start|queued)$/.test(state),
  );
  if (moving.length === 0) return undefined;
  return `the HA manager is at work on ${moving.map(({ sid, state }) => `${sid} (${state})`).join(', ')}`;
}

/**
 * Containers that the manager has moved off the node and not started yet; on their way `back` it shuts down also those that then stay away. What is broadcast of them is from before their way,
 * so the nodes that have them now are asked, each once.
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function describePendingHaContainerStart(
  node: string,
  { guests, snapshot }: ClusterWithGuests,
  context: RunContext,
  way: 'off' | 'back' = 'off',
): Promise<string | undefined> {
  const before = getHaServicesBeforeMaintenance(node, context);
  const moved = new Set(
    listHaServices(snapshot)
      .filter(({ sid, maintenanceNode }) => maintenanceNode === node || before.has(sid))
      .filter(({ requested, state }) => requested === 'started' && state !== 'error')
      .map(({ sid }) => sid),
  );
  const awaited = guests.filter(
    (guest) => guest.kind === 'lxc' && (way === 'back' || guest.node !== node) && moved.has(getHaServiceId(guest)),
  );
  for (const home of new Set(awaited.map((guest) => guest.node))) {
    const up = await runQuery(getHostShell(context, home), runningContainersQuery);
    const down = awaited.find((guest) => guest.node === home && !up.includes(guest.vmid));
    if (down !== undefined) return `the HA manager has yet to start ${formatGuestTitle(down)} on ${home}`;
  }
  return undefined;
}

/** The manager leaves a service in `error` alone. One whose node is lost it recovers. @throws PauseError */
export function assertNoHaGuestInErrorState(managed: readonly GuestFacts[], node: string): void {
  const stuck = managed.filter((guest) => guest.ha?.crmState === 'error');
  if (stuck.length === 0) return;
  throw new PauseError('drain.refused', {
    what: `the HA manager does not move ${stuck.map(formatGuestTitle).join(', ')} off ${node}`,
    seen: stuck.map((guest) => `${formatGuestTitle(guest)} is in state ${guest.ha?.crmState ?? ''}`).join('; '),
    next: `ha-manager status; when the cause is fixed: ${stuck.map((guest) => formatClearHaErrorHint(getHaServiceId(guest))).join('; ')}; then: proxroll resume`,
  });
}

/** Whether it was moved or not: a guest that is down and that the manager will not start again is told at once. @throws PauseError */
export function assertNoGuestAbandonedByHa({ guests, snapshot }: ClusterWithGuests): void {
  const errors = new Set(listHaServices(snapshot).flatMap(({ sid, state }) => (state === 'error' ? [sid] : [])));
  const lost = guests.find((guest) => errors.has(getHaServiceId(guest)) && guest.ha?.requested === 'started' && !isKnownToBeRunning(guest));
  const why = findFailedHaServices(snapshot);
  if (lost === undefined || why === undefined) return;
  throw new PauseError('guest.lost', {
    what: `${formatGuestTitle(lost)} does not run, and the HA manager has given up on it`,
    seen: why.seen,
    next: why.next,
  });
}

/** Guests of the node that the manager is to have running, and that are down. */
function listStoppedHaGuests(node: string, guests: readonly GuestFacts[]): readonly GuestFacts[] {
  return guests.filter((guest) => guest.node === node && guest.ha?.requested === 'started' && !needsEvacuation(guest) && !guest.template);
}

/**
 * A lock that a power cut has left behind keeps a guest down, and the manager can neither start nor move it: it tries for ever.
 * One pvesh process, and only where there is such a guest.
 * @throws PauseError
 */
export async function assertNoHaGuestStuckOnLock(node: string, guests: readonly GuestFacts[], context: RunContext): Promise<void> {
  const down = listStoppedHaGuests(node, guests).filter(({ lock }) => lock !== undefined);
  if (down.length === 0) return;
  const workedOn = new Set(filterRunningTasks(await readClusterTasks(getLocalShell(context))).map(({ id }) => id));
  const lost = down.find(({ vmid }) => !workedOn.has(String(vmid)));
  if (lost === undefined) return;
  throw new PauseError('guest.lost', {
    what: `${formatGuestTitle(lost)} does not run, and the HA manager can neither start nor move it`,
    seen: `it is locked (${lost.lock ?? ''}) on ${node}, and no task works on it`,
    next: `on ${node}: ${formatUnlockCommand(lost)}; then: proxroll resume`,
  });
}

/** The manager tries every 20 s to move a container that is being replicated: after five minutes of that it is better off where it was. */
const maxBusyHaMoveAttempts = 15;

/**
 * The manager shuts a container down before it is known whether it can move, and does not start it again while its node is in maintenance: one
 * that cannot move is tried for ever, and is down all that time (migrate of PVE::HA::Resources::PVECT, next_state_started in PVE::HA::Manager).
 * While its disks are replicated it is worth waiting: a sync takes minutes at most, as a rule. One pvesh process, and only where one is down that
 * is not locked.
 * @throws PauseError
 */
export async function assertNoHaContainerStuckStopped(
  { id, node }: DrainStep,
  guests: readonly GuestFacts[],
  context: RunContext,
): Promise<void> {
  const down = listStoppedHaGuests(node, guests).filter(({ kind, lock }) => kind === 'lxc' && lock === undefined);
  if (down.length === 0) return;
  const movesOf = await readFailedMigrationTasks(id, context);
  for (const guest of down) {
    const moves = movesOf(guest);
    const last = moves.at(-1);
    const firm = moves.filter(({ outcome = '' }) => classifyGuestCommandFailure(outcome) !== 'busy');
    if (last === undefined || (firm.length < context.runtime.config.attempts.guest && moves.length < maxBusyHaMoveAttempts)) continue;
    const seen = formatMigrationFailures(moves, await readMigrationFailureCause(last, context));
    throw await buildHaMovePause(
      `the HA manager has shut ${formatGuestTitle(guest)} down and cannot move it off ${node}`,
      seen,
      guest,
      context,
    );
  }
}

/** So often a guest has failed over the same thing before it counts as one that always will. */
const minRepeatedHaFailures = 3;

/**
 * A VM that the manager cannot move runs on where it is, so it may be tried for a while: the links, locks and replicas that it fails over may pass.
 * A service that fails over the same thing from first to last is not helped by trying.
 * @param managed guests of the node that are the manager's to move, and have not moved for minutes
 * @throws PauseError
 */
export async function assertNoHaMoveKeepsFailing(
  { id, node }: DrainStep,
  managed: readonly GuestFacts[],
  context: RunContext,
): Promise<void> {
  if (managed.length === 0) return;
  const movesOf = await readFailedMigrationTasks(id, context);
  for (const guest of managed) {
    const moves = movesOf(guest);
    const [first, last] = [moves[0], moves.at(-1)];
    if (first === undefined || last === undefined || moves.length < minRepeatedHaFailures) continue;
    const [before, now] = [await readMigrationFailureCause(first, context), await readMigrationFailureCause(last, context)];
    if (now.mayPass || now.why !== before.why) continue;
    throw await buildHaMovePause(
      `the HA manager cannot move ${formatGuestTitle(guest)} off ${node}`,
      formatMigrationFailures(moves, now),
      guest,
      context,
    );
  }
}

async function buildHaMovePause(what: string, seen: string, { vmid }: GuestFacts, context: RunContext): Promise<PauseError> {
  const log = await formatGuestLogHint(vmid, context, 'ha');
  const next = `fix that, or let it be stopped (guests.by_vmid.${vmid}: shutdown)${log}; then: proxroll resume`;
  return new PauseError('drain.refused', { what, seen, next });
}

/** @returns for each of them whose moves have failed: how often, and over what at last */
export async function describeFailedHaMoves(
  { id }: DrainStep,
  managed: readonly GuestFacts[],
  context: RunContext,
): Promise<readonly string[]> {
  if (managed.length === 0) return [];
  const movesOf = await readFailedMigrationTasks(id, context);
  const told: string[] = [];
  for (const guest of managed) {
    const moves = movesOf(guest);
    const last = moves.at(-1);
    if (last === undefined) continue;
    const why = formatMigrationFailures(moves, await readMigrationFailureCause(last, context));
    told.push(`${formatGuestTitle(guest)}: ${why}${await formatGuestLogHint(guest.vmid, context, 'ha')}`);
  }
  return told;
}

/** One pvesh process. @returns the moves of a guest that have failed since this step began, oldest first @throws CommandFailedError, UnparsableOutputError, ShellError */
export async function readFailedMigrationTasks(
  since: StepId,
  context: RunContext,
): Promise<(guest: Pick<GuestFacts, 'vmid'>) => readonly ClusterTask[]> {
  const step = context.state().steps.get(since);
  const sinceS = step === undefined || step.status === 'waiting' ? 0 : step.startedAtMs / 1000;
  const tasks = (await readClusterTasks(getLocalShell(context))).filter(
    ({ type, startedAtS, outcome = 'OK' }) =>
      /^(qmigrate|vzmigrate)$/.test(type) && startedAtS >= sinceS && !/^(OK|WARNINGS)/.test(outcome),
  );
  return ({ vmid }) => tasks.filter(({ id }) => id === String(vmid));
}

interface MigrationFailureCause {
  readonly why: string;
  readonly mayPass: boolean;
}

/** One pvesh process on the node of the task. Where its log cannot be read, the outcome is all there is. */
export async function readMigrationFailureCause(task: ClusterTask, context: RunContext): Promise<MigrationFailureCause> {
  const log = await readTaskLog(task, context);
  if (log === undefined) return { why: task.outcome ?? 'it failed', mayPass: true };
  await saveGuestOperationLog({ vmid: Number(task.id), attempt: 'ha' }, log, context);
  return { why: findFailureCause(log), mayPass: /^(busy|no-quorum)$/.test(classifyGuestCommandFailure(log)) };
}

async function readTaskLog(task: ClusterTask, context: RunContext): Promise<string | undefined> {
  try {
    return await runQuery(getHostShell(context, task.node), taskLogQuery(task));
  } catch (error) {
    // Throws on what is a mistake of ours.
    errorToUnknownValue(error);
    return undefined;
  }
}

function formatMigrationFailures(moves: readonly ClusterTask[], { why }: MigrationFailureCause): string {
  return `its migration has failed ${moves.length === 1 ? 'once' : `${moves.length} times`}: ${why}`;
}
