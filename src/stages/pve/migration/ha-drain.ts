/**
 * Watches the HA manager move guests off a node in maintenance. The HA manager retries failed moves forever, so we read the cluster's task
 * list to detect moves that will never succeed.
 */
import { findFailureCauseInLog } from '../../../clients/core/failure-cause.ts';
import { runningContainersQuery, classifyGuestCommandFailure } from '../../../clients/proxmox/guests/qm-pct.ts';
import { filterRunningTasks, type ClusterTask } from '../../../clients/proxmox/pvesh.ts';
import { runQuery, errorToUnknownQueryResult } from '../../../clients/core/query.ts';
import {
  formatClearHaErrorHint,
  type GuestFacts,
  formatGuestTitle,
  mayGuestBeRunning,
  isKnownToBeRunning,
  getHaServiceId,
  formatUnlockCommand,
} from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type DrainStep, type StepId } from '../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import type { StepProbeResult } from '../../../engine/steps/step-handler.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { findFailedHaServices, explainWhyNotInHaMaintenance, listHaServices } from '../discovery/ha-settled.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import { readClusterTasks, taskLogQuery } from '../clients/tasks.ts';
import { formatGuestLogHint, saveGuestOperationLog } from './guest-operation.ts';

/**
 * Returns the HA services that ran on the node when its maintenance began. The set is empty if an older release started the maintenance.
 */
export function getHaServicesBeforeMaintenance(node: string, context: RunContext): ReadonlySet<string> {
  const services = getStepRecoveryData(context.state(), buildNodeStepId(node, 'maintenance-on'))?.['services'];
  return new Set(Array.isArray(services) ? (services as readonly string[]) : []);
}

/** Returns the node on which each HA guest from the drained node is now, in the form in which the drain step writes it to the journal. */
export function getHaGuestLocations(
  node: string,
  guests: readonly GuestFacts[],
  context: RunContext,
): Pick<Extract<StepProbeResult, { yes: true }>, 'managed'> {
  const services = getHaServicesBeforeMaintenance(node, context);
  // A resumed run requests HA maintenance a second time. Guests that left the node during the first maintenance can then only be found in
  // the plan.
  const nodePlan = context.state().plan?.tracks.find((other) => other.node === node);
  const planned = new Set(nodePlan?.guests.flatMap(({ vmid, way: direction }) => (direction === 'ha-manager' ? [vmid] : [])));
  const managed = guests
    .filter((guest) => services.has(getHaServiceId(guest)) || (guest.ha !== undefined && planned.has(guest.vmid)))
    .map((guest) => ({ vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest), on: guest.node }));
  return managed.length === 0 ? {} : { managed };
}

/**
 * Explains why the node is not in HA maintenance yet, or returns `undefined` if there is nothing to wait for. A drain is only complete once
 * maintenance is active, even if all guests have already left.
 */
export function describePendingHaMaintenance(node: string, cluster: ClusterState, context: RunContext): string | undefined {
  if (!context.state().loans.some((change) => change.kind === 'ha-maintenance' && change.node === node)) return undefined;
  return cluster.ha.known ? explainWhyNotInHaMaintenance(cluster.ha.value, node) : cluster.ha.why;
}

/**
 * Describes the HA services that the HA manager still has to move off the node, or is moving to it.
 *
 * The function goes by the state of the HA service instead of the guest's status, because a container is stopped while it migrates and
 * would seem to need no move. Services that are stopped, in the error state or only queued to start are ignored.
 */
export function describeActiveHaMoves(node: string, observed: ClusterWithGuests): string | undefined {
  const moving = listActiveHaMoves(node, observed);
  if (moving.length === 0) return undefined;
  return `the HA manager is still handling ${moving.map(({ sid, state }) => `${sid} (${state})`).join(', ')}`;
}

/** Lists the HA services that `describeActiveHaMoves` describes. */
export function listActiveHaMoves(node: string, { guests, snapshot: cluster }: ClusterWithGuests): ReturnType<typeof listHaServices> {
  const here = new Set(guests.filter((guest) => guest.node === node).map(getHaServiceId));
  return listHaServices(cluster).filter(
    ({ sid, state, target, requested }) =>
      (here.has(sid) || target === node) &&
      !/^(ignored|removed)$/.test(requested) &&
      !/^(stopped|freeze|error|request_start|queued)$/.test(state),
  );
}

/**
 * Describes a container that the HA manager has moved but not started yet, or returns `undefined` if there is none.
 *
 * Each node that has received a container is queried directly, because the cluster-wide status may date from before the move.
 *
 * @param direction If this is `back`, containers on all nodes are checked, because the HA manager also stops containers that it then fails
 * to move back.
 */
export async function describePendingHaContainerStart(
  node: string,
  { guests, snapshot: cluster }: ClusterWithGuests,
  context: RunContext,
  direction: 'off' | 'back' = 'off',
): Promise<string | undefined> {
  const before = getHaServicesBeforeMaintenance(node, context);
  const moved = new Set(
    listHaServices(cluster)
      .filter(({ sid, maintenanceNode }) => maintenanceNode === node || before.has(sid))
      .filter(({ requested, state }) => requested === 'started' && state !== 'error')
      .map(({ sid }) => sid),
  );
  const awaited = guests.filter(
    (guest) => guest.kind === 'lxc' && (direction === 'back' || guest.node !== node) && moved.has(getHaServiceId(guest)),
  );
  for (const home of new Set(awaited.map((guest) => guest.node))) {
    const up = await runQuery(getHostShell(context, home), runningContainersQuery);
    const down = awaited.find((guest) => guest.node === home && !up.includes(guest.vmid));
    if (down !== undefined) return `the HA manager has not yet started ${formatGuestTitle(down)} on ${home}`;
  }
  return undefined;
}

/**
 * Pauses the run if an HA guest is in the `error` state, because the HA manager never moves such a guest. Guests on a failed node need no
 * such check, because the HA manager recovers them.
 *
 * @throws PauseError
 */
export function assertNoHaGuestInErrorState(managed: readonly GuestFacts[], node: string): void {
  const stuck = managed.filter((guest) => guest.ha?.crmState === 'error');
  if (stuck.length === 0) return;
  throw new PauseError('drain.refused', {
    what: `the HA manager will not move ${stuck.map(formatGuestTitle).join(', ')} off ${node}`,
    seen: stuck.map((guest) => `${formatGuestTitle(guest)} is in state ${guest.ha?.crmState ?? ''}`).join('; '),
    next: (retry) =>
      `check ha-manager status, fix the cause and clear the error: ${stuck.map((guest) => formatClearHaErrorHint(getHaServiceId(guest))).join('; ')}; then: ${retry}`,
  });
}

/**
 * Pauses the run at once if any HA guest is down and the HA manager will not start it again, whether or not this run moved it.
 *
 * @throws PauseError
 */
export function assertNoGuestAbandonedByHa({ guests, snapshot: cluster }: ClusterWithGuests): void {
  const errors = new Set(listHaServices(cluster).flatMap(({ sid, state }) => (state === 'error' ? [sid] : [])));
  const lost = guests.find((guest) => errors.has(getHaServiceId(guest)) && guest.ha?.requested === 'started' && !isKnownToBeRunning(guest));
  const why = findFailedHaServices(cluster);
  if (lost === undefined || why === undefined) return;
  throw new PauseError('guest.lost', {
    what: `${formatGuestTitle(lost)} is not running, and the HA manager has stopped trying to start it`,
    seen: why.seen,
    next: why.next,
  });
}

/** Lists the node's HA guests that are stopped although their requested state is `started`. */
function listStoppedHaGuests(node: string, guests: readonly GuestFacts[]): readonly GuestFacts[] {
  return guests.filter((guest) => guest.node === node && guest.ha?.requested === 'started' && !mayGuestBeRunning(guest) && !guest.template);
}

/**
 * Pauses the run if an HA guest stays down because of a stale lock, such as one left by a power failure. The HA manager can neither start
 * nor move a locked guest, and retries forever. Reading the task list starts a slow `pvesh` process, so the list is only read if a stopped
 * guest is locked.
 *
 * @throws PauseError
 */
export async function assertNoHaGuestStuckOnLock(node: string, guests: readonly GuestFacts[], context: RunContext): Promise<void> {
  const down = listStoppedHaGuests(node, guests).filter(({ lock }) => lock !== undefined);
  if (down.length === 0) return;
  const busyVmids = new Set(filterRunningTasks(await readClusterTasks(getLocalShell(context))).map(({ id }) => id));
  const lost = down.find(({ vmid }) => !busyVmids.has(String(vmid)));
  if (lost === undefined) return;
  throw new PauseError('guest.lost', {
    what: `${formatGuestTitle(lost)} is not running, and the HA manager can neither start nor move it`,
    seen: `it is locked (${lost.lock ?? ''}) on ${node}, but no task is using it`,
    next: (retry) => `on ${node}: ${formatUnlockCommand(lost)}; then: ${retry}`,
  });
}

/**
 * While a container is being replicated, the HA manager keeps it stopped and retries the move every 20 s. After this many attempts (five
 * minutes) we give up, so that the container can be restarted on its current node.
 */
const maxBusyHaMoveAttempts = 15;

/**
 * Pauses the run if the HA manager has stopped a container and repeatedly fails to move it.
 *
 * The HA manager stops a container before it knows whether the move will work, and does not restart it on a node in maintenance. The
 * manager then retries forever while the container stays down (`migrate` in PVE::HA::Resources::PVECT, `next_state_started` in
 * PVE::HA::Manager). More failures are tolerated if a running replication causes them, because replication usually takes only minutes.
 *
 * Reading the task list starts a slow `pvesh` process, so the list is only read if an unlocked container is down.
 *
 * @throws PauseError
 */
export async function assertNoHaContainerStuckStopped(
  { id, node }: DrainStep,
  guests: readonly GuestFacts[],
  context: RunContext,
): Promise<void> {
  const down = listStoppedHaGuests(node, guests).filter(({ kind, lock }) => kind === 'lxc' && lock === undefined);
  if (down.length === 0) return;
  const getFailedMoves = await readFailedMigrationTasks(id, context);
  for (const guest of down) {
    const moves = getFailedMoves(guest);
    const last = moves.at(-1);
    const permanentFailures = moves.filter(({ outcome = '' }) => classifyGuestCommandFailure(outcome) !== 'busy');
    if (last === undefined || (permanentFailures.length < context.runtime.config.attempts.guest && moves.length < maxBusyHaMoveAttempts))
      continue;
    const seen = formatMigrationFailures(moves, await readMigrationFailureCause(last, context));
    throw await buildHaMovePause(
      `the HA manager has shut ${formatGuestTitle(guest)} down and cannot move it off ${node}`,
      seen,
      guest,
      context,
    );
  }
}

/** A failure counts as permanent once the migration has failed this many times for the same reason. */
const minRepeatedHaFailures = 3;

/**
 * Pauses the run if an HA migration keeps failing for the same permanent reason.
 *
 * A VM keeps running while the HA manager retries, so temporary causes such as network errors, locks and replication are waited out.
 *
 * @param managed The node's HA guests that have not moved for several minutes.
 * @throws PauseError
 */
export async function assertNoHaMoveKeepsFailing(
  { id, node }: DrainStep,
  managed: readonly GuestFacts[],
  context: RunContext,
): Promise<void> {
  if (managed.length === 0) return;
  const getFailedMoves = await readFailedMigrationTasks(id, context);
  for (const guest of managed) {
    const moves = getFailedMoves(guest);
    const [first, last] = [moves[0], moves.at(-1)];
    if (first === undefined || last === undefined || moves.length < minRepeatedHaFailures) continue;
    const [before, now] = [await readMigrationFailureCause(first, context), await readMigrationFailureCause(last, context)];
    if (now.isTransient || now.why !== before.why) continue;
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
  const next = (retry: string) =>
    `fix the cause, or allow proxroll to shut the guest down (guests.by_vmid.${vmid}: shutdown)${log}; then: ${retry}`;
  return new PauseError('drain.refused', { what, seen, next });
}

/** Returns one line for each guest whose HA migration has failed, with the number of failures and the latest cause. */
export async function describeFailedHaMoves(
  { id }: DrainStep,
  managed: readonly GuestFacts[],
  context: RunContext,
): Promise<readonly string[]> {
  if (managed.length === 0) return [];
  const getFailedMoves = await readFailedMigrationTasks(id, context);
  const lines: string[] = [];
  for (const guest of managed) {
    const moves = getFailedMoves(guest);
    const last = moves.at(-1);
    if (last === undefined) continue;
    const why = formatMigrationFailures(moves, await readMigrationFailureCause(last, context));
    lines.push(`${formatGuestTitle(guest)}: ${why}${await formatGuestLogHint(guest.vmid, context, 'ha')}`);
  }
  return lines;
}

/**
 * Reads the migration tasks that have failed since the given step began, using a single `pvesh` call.
 *
 * @param types Matches the task types that count as part of a migration.
 * @returns A function that selects the tasks of one guest, oldest first.
 */
export async function readFailedMigrationTasks(
  since: StepId,
  context: RunContext,
  types: RegExp = /^(qmigrate|vzmigrate)$/,
): Promise<(guest: Pick<GuestFacts, 'vmid'>) => readonly ClusterTask[]> {
  const step = context.state().steps.get(since);
  const sinceS = step === undefined || step.status === 'waiting' ? 0 : step.startedAtMs / 1000;
  const tasks = (await readClusterTasks(getLocalShell(context))).filter(
    ({ type, startedAtS, outcome = 'OK' }) => types.test(type) && startedAtS >= sinceS && !/^(OK|WARNINGS)/.test(outcome),
  );
  return ({ vmid }) => tasks.filter(({ id }) => id === String(vmid));
}

interface MigrationFailureCause {
  readonly why: string;
  readonly isTransient: boolean;
}

/** Reads the task's log with pvesh on the task's node. If the log is unreadable, the task's exit status is used as the cause. */
export async function readMigrationFailureCause(task: ClusterTask, context: RunContext): Promise<MigrationFailureCause> {
  const log = await readTaskLog(task, context);
  if (log === undefined) return { why: task.outcome ?? 'it failed', isTransient: true };
  await saveGuestOperationLog({ vmid: Number(task.id), attempt: 'ha' }, log, context);
  return { why: findFailureCauseInLog(log), isTransient: /^(busy|no-quorum)$/.test(classifyGuestCommandFailure(log)) };
}

async function readTaskLog(task: ClusterTask, context: RunContext): Promise<string | undefined> {
  try {
    return await runQuery(getHostShell(context, task.node), taskLogQuery(task));
  } catch (error) {
    // An unreadable task log is not an error. This call rethrows only errors that indicate a bug, and its result is not needed.
    errorToUnknownQueryResult(error);
    return undefined;
  }
}

function formatMigrationFailures(moves: readonly ClusterTask[], { why }: MigrationFailureCause): string {
  return `its migration has failed ${moves.length === 1 ? 'once' : `${moves.length} times`}: ${why}`;
}
