/** Pauses a drain that has stalled, or whose node does not enter HA maintenance in time. */
import { type GuestFacts, formatGuestTitle, mayGuestBeRunning, formatUnlockCommand } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { DrainStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { isHaInUse } from '../discovery/node-selectors.ts';
import type { DrainState } from '../migration/drain-dispatch.ts';
import { haMaintenanceOnHandler } from './ha-maintenance.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { assertNoHaGuestStuckOnLock, assertNoHaMoveKeepsFailing, describeFailedHaMoves } from '../migration/ha-drain.ts';

/** A warning is logged if no guest has moved for this long. */
const stallTimeoutMs = 5 * 60_000;

export interface DrainStepState extends DrainState {
  /**
   * Tracks a stalled drain: which guests are not moving, when they were last checked for permanent failures, and whether the user was
   * warned.
   */
  stall: { readonly vmids: string; readonly checkedAtMs: number; readonly hasWarned: boolean };
  hasWarnedOfPause: boolean;
  /**
   * The guests that will probably migrate next, whose migration preconditions are prefetched. The value is `undefined` before the first
   * poll.
   */
  next: readonly GuestFacts[] | undefined;
}

/**
 * Warns once if no guest has moved for a while.
 *
 * @throws PauseError if an HA guest is stuck and waiting cannot help.
 */
export async function checkForStall(
  seen: string,
  remaining: readonly GuestFacts[],
  guests: readonly GuestFacts[],
  activeMoves: readonly GuestMove[],
  drain: DrainStepState,
): Promise<void> {
  const { step, context } = drain;
  const { clock } = context.runtime.ports;
  const vmids = remaining.map((guest) => guest.vmid).join(',');
  const now = clock.elapsed();
  // Guests that were given extra time to shut down do not count as a stall, because the user has already been told about them.
  const areAllShuttingDown = remaining.every((guest) => isShuttingDown(guest, drain)) && remaining.length > 0;
  if (vmids !== drain.stall.vmids || activeMoves.length > 0 || areAllShuttingDown)
    drain.stall = { vmids, checkedAtMs: now, hasWarned: false };
  if (now - drain.stall.checkedAtMs < stallTimeoutMs) return;
  const { hasWarned } = drain.stall;
  drain.stall = { ...drain.stall, checkedAtMs: now, hasWarned: true };
  await assertNoHaGuestStuckOnLock(step.node, guests, context);
  await assertNoHaMoveKeepsFailing(step, remaining.filter(isRunningHaGuest), context);
  if (hasWarned) return;
  await context.record({
    type: 'warned',
    subject: step.node,
    what: `no guest has moved for ${stallTimeoutMs / 60_000} minutes: ${seen}`,
    next: `${formatStallAdvice(remaining)}; the drain times out after ${context.runtime.config.deadlines.drain} min in total`,
  });
}

export function isShuttingDown({ vmid }: GuestFacts, { records }: DrainState): boolean {
  return records.get(vmid).pendingShutdown !== undefined;
}

function isRunningHaGuest(guest: GuestFacts): boolean {
  return guest.ha !== undefined && mayGuestBeRunning(guest);
}

/** Explains why HA guests are still on the node. The list is empty if that cannot be read. */
export async function describeStuckHaGuests(step: DrainStep, context: RunContext): Promise<readonly string[]> {
  if (!isHaInUse(context.getClusterState())) return [];
  try {
    const { guests } = await refreshClusterState(context);
    return await describeFailedHaMoves(
      step,
      guests.filter((guest) => guest.node === step.node && isRunningHaGuest(guest)),
      context,
    );
  } catch (error) {
    if (isTransientError(error)) return [];
    throw error;
  }
}

function formatStallAdvice(remaining: readonly GuestFacts[]): string {
  const locked = remaining.find((guest) => guest.lock !== undefined);
  if (locked !== undefined)
    return `check whether a task is using ${formatGuestTitle(locked)}; if not, unlock it on ${locked.node}: ${formatUnlockCommand(locked)}`;
  const haGuests = remaining.filter((guest) => guest.ha !== undefined);
  if (remaining.length > 0 && haGuests.length === 0) return 'check the status and task logs of these guests in Proxmox VE';
  const container = haGuests.find(({ kind }) => kind === 'lxc');
  // The HA manager shuts a container down to move it and never kills it (`migrate` in PVE::HA::Resources::PVECT). We suggest `lxc-stop`,
  // because `pct stop` would tell the manager to keep the container stopped.
  const killAdvice =
    container === undefined
      ? ''
      : `; if ${formatGuestTitle(container)} does not shut down, force it off on ${container.node}: lxc-stop --kill --name ${container.vmid}`;
  return `check ha-manager status and the pve-ha-crm log on the HA master${killAdvice}`;
}

/** @throws PauseError if the HA manager has not put the node into maintenance within `deadlines.maintenance`. */
export function assertMaintenanceInTime(
  pendingMaintenance: string | undefined,
  { ha }: ClusterState,
  { step, beganAtMs, context }: DrainStepState,
): void {
  const { config, ports } = context.runtime;
  if (pendingMaintenance === undefined || ports.clock.elapsed() - beganAtMs < minutesToMs(config.deadlines.maintenance)) return;
  const state = ha.known && ha.value.kind === 'used' ? ha.value.nodes[step.node]?.state : undefined;
  if (state === 'unknown' || state === 'fence')
    throw new PauseError('maintenance.deadline', {
      what: `${step.node} went offline while its guests were being moved`,
      seen: pendingMaintenance,
      next: `find the cause and bring the node back online (HA restarts its guests on other nodes); then: proxroll resume`,
    });
  throw new PauseError(
    'maintenance.deadline',
    haMaintenanceOnHandler.onTimeout({ ...step, kind: 'maintenance-on' }, pendingMaintenance).reason,
  );
}
