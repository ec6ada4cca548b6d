/** One errand of a guest: journaled, then begun as a transient unit on the node that the guest is on. How it ended is in `operation-result.ts`. */
import {
  liveMigrationArgv,
  offlineMigrationArgv,
  restartMigrationArgv,
  guestShutdownArgv,
  guestStartArgv,
} from '../../../clients/proxmox/guests/qm-pct.ts';
import { clusterMembersQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { guestUnitName } from '../../../clients/linux/unit-names.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { getBytesToCopyByStorage } from '../../../model/guests/disks.ts';
import type { GuestOperation } from '../../../model/run/event.ts';
import { type GuestFacts, formatGuestTitle } from '../../../model/guests/guest.ts';
import type { TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import type { Argv } from '../../../ports/shell.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { saveRunFile } from '../../../engine/journal/stored-runs.ts';
import { listActiveGuestMoves, type GuestMove } from '../../../engine/journal/run-state.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';
import { startSystemdJob } from '../../debian/systemd-job.ts';

/** How long a guest gets to shut down, unless its config gives it more. A guest that does not shut down is left running, never killed. */
const defaultShutdownTimeoutS = 180;
/** How long a shutdown is waited for after its last order, when the tool has given up. Other guests may be down until that is over. */
export const shutdownGracePeriodMs = 10 * 60_000;

/** When this resolves the journal has the errand and its unit was started. @throws CommandFailedError, ShellError, DiskFullError */
export async function startGuestOperation(guest: GuestFacts, how: GuestOperation, to: string, context: RunContext): Promise<void> {
  const { vmid, kind, node: from } = guest;
  const memory = guest.memoryBytes.known ? { memoryBytes: guest.memoryBytes.value } : {};
  const status = guest.status.known ? { paused: guest.status.value.kind === 'paused' } : {};
  await context.record({ type: 'guest.leaving', vmid, kind, title: formatGuestTitle(guest), from, to, how, ...memory, ...status });
  const trip = context.state().guests.at(-1);
  if (trip === undefined) throw new Error('an errand that was journaled is not in the state');
  await startSystemdJob(getHostShell(context, guest.node), getGuestOperationUnit(trip, context), buildOperationArgv(guest, how, to));
}

export function getActiveMoves(context: RunContext): readonly GuestMove[] {
  return listActiveGuestMoves(context.state());
}

export function findGuestTemporaryChange(vmid: number, context: RunContext): TemporaryGuestChange | undefined {
  return context.state().loans.find((loan): loan is TemporaryGuestChange => 'vmid' in loan && loan.vmid === vmid);
}

/**
 * For a guest that is down, or may be soon: it is started again, also when the run is given up.
 *
 * @param sake the other node for whose reboot it is shut down
 */
export async function recordGuestStopped(
  guest: Pick<GuestMove, 'vmid' | 'kind' | 'title'>,
  home: string,
  context: RunContext,
  sake?: string,
): Promise<void> {
  const { vmid, kind, title } = guest;
  await context.record({ type: 'loan.taken', loan: { kind: 'guest-stopped', vmid, guest: kind, title, home, ...omitUndefined({ sake }) } });
}

export function getGuestOperationUnit(trip: GuestMove, context: RunContext): string {
  return guestUnitName(trip.vmid, context.state().run, trip.attempt);
}

function buildOperationArgv(guest: GuestFacts, how: GuestOperation, to: string): Argv {
  switch (how) {
    case 'live-migration':
      return liveMigrationArgv(guest.vmid, to, false);
    case 'disk-migration':
      return liveMigrationArgv(guest.vmid, to, true);
    case 'restart-migration':
      return restartMigrationArgv(guest.vmid, to, getShutdownTimeoutS(guest));
    case 'offline-migration':
      return offlineMigrationArgv(guest, to);
    case 'halt':
    case 'shutdown':
      return guestShutdownArgv(guest, getShutdownTimeoutS(guest));
    case 'start':
      return guestStartArgv(guest);
    default:
      return how satisfies never;
  }
}

/** Proxmox VE would kill a guest whose time is up; we do not, so a shorter time than the usual one has no point. */
function getShutdownTimeoutS({ config }: GuestFacts): number {
  return Math.max(defaultShutdownTimeoutS, (config.known ? config.value.shutdownS : undefined) ?? 0);
}

interface GuestLogKey {
  readonly vmid: number;
  /** `ha` for a task of the HA manager, which tries again and again. */
  readonly attempt: number | 'ha';
}

/** What a failed errand wrote stays with the run: the journal of the node may be rotated away. */
export async function saveGuestOperationLog(errand: GuestLogKey, log: string, context: RunContext): Promise<void> {
  await saveRunFile(context.runtime.ports.store, context.state().run, getGuestLogName(errand), `${log.trimEnd()}\n`);
}

/** @returns where to read on about the last errand that failed, as a part of what is to be done next; empty where there is no log */
export async function formatGuestLogHint(vmid: number, context: RunContext, whose: 'ours' | 'ha' = 'ours'): Promise<string> {
  const { run, guests } = context.state();
  const kept = await context.runtime.ports.store.list(`runs/${run}`);
  const errands: readonly GuestLogKey[] = whose === 'ha' ? [{ vmid, attempt: 'ha' }] : guests.filter((trip) => trip.vmid === vmid);
  const last = errands
    .map(getGuestLogName)
    .filter((name) => kept.includes(name))
    .at(-1);
  return last === undefined ? '' : `; its log lies in the run's folder (${last})`;
}

function getGuestLogName({ vmid, attempt }: GuestLogKey): `${string}.log` {
  return `guest-${vmid}-${attempt}.log`;
}

/** A target that was only restarting its corosync is back before. */
const targetOfflineTimeoutMs = 60_000;
/** How often the members of the cluster are read for it. */
const membershipPollIntervalMs = 10_000;

interface WatchedOperation {
  /** When this process saw it at work first, on the clock's `elapsed`: a wall clock that jumps must not cancel a healthy move. */
  readonly firstSeenMs: number;
  askedMs: number;
  /** Since when its target is no member, on the clock's `elapsed`. */
  awaySinceMs?: number | undefined;
  cancelled?: string;
}

const getWatchedOperations = createPerRunState(() => new Map<string, WatchedOperation>());

/**
 * SIGTERM ends a migration and the guest runs on at its source (measured), so cancelling is safe.
 * @returns why a unit at work must be cancelled now, or nothing: its time is over, or its target is dead. `qm migrate` then hangs without a word
 * until the target is back (measured: 356 s).
 */
export async function checkMoveCancellation(trip: GuestMove, unit: string, context: RunContext): Promise<string | undefined> {
  const now = context.runtime.ports.clock.elapsed();
  const followed = getWatchedOperation(unit, context);
  const allowedMin =
    Math.max(context.runtime.config.deadlines.guest, estimateMemoryCopyMinutes(trip)) + estimateDiskCopyMinutes(trip, context);
  if (now - followed.firstSeenMs > minutesToMs(allowedMin)) followed.cancelled = `cancelled after ${allowedMin} min`;
  else if (trip.to !== trip.from && now - followed.askedMs >= membershipPollIntervalMs) {
    followed.askedMs = now;
    if (!(await hasLeftCluster(trip.to, context))) followed.awaySinceMs = undefined;
    else followed.awaySinceMs ??= now;
    if (followed.awaySinceMs !== undefined && now - followed.awaySinceMs >= targetOfflineTimeoutMs)
      followed.cancelled = `cancelled, because ${trip.to} is no member of the cluster any more`;
  }
  return followed.cancelled;
}

export function getMoveCancellationReason(unit: string, context: RunContext): string | undefined {
  return getWatchedOperation(unit, context).cancelled;
}

function getWatchedOperation(unit: string, context: RunContext): WatchedOperation {
  const units = getWatchedOperations(context);
  const now = context.runtime.ports.clock.elapsed();
  // Most moves are over before their target has to be looked at.
  const followed = units.get(unit) ?? { firstSeenMs: now, askedMs: now + targetOfflineTimeoutMs - membershipPollIntervalMs };
  units.set(unit, followed);
  return followed;
}

/** Only a quorate cluster counts: a node that is cut off itself sees no other. */
async function hasLeftCluster(node: string, context: RunContext): Promise<boolean> {
  const members = await runQuery(getLocalShell(context), clusterMembersQuery);
  return members.kind === 'cluster' && members.quorate && !members.nodes.some(({ name, online }) => name === node && online);
}

/**
 * The share of a gigabit that is left to one of several copies side by side. A healthy one that is cancelled begins anew, and a container is
 * down all that time.
 */
const slowCopyBytesPerS = 20_000_000;

/** How long the memory of a VM that moves live may take. */
function estimateMemoryCopyMinutes({ how, memoryBytes = 0 }: GuestMove): number {
  return how === 'live-migration' || how === 'disk-migration' ? Math.ceil(memoryBytes / slowCopyBytesPerS / 60) : 0;
}

/** How long the guest's local disks may take besides. */
function estimateDiskCopyMinutes({ vmid, from, to }: GuestMove, context: RunContext): number {
  const snapshot = context.getClusterState();
  const guest = snapshot.guests.known && from !== to ? snapshot.guests.value.find((one) => one.vmid === vmid) : undefined;
  if (guest === undefined) return 0;
  const bytes = [...getBytesToCopyByStorage(guest, to, snapshot).values()].reduce((sum, size) => sum + size, 0);
  return Math.ceil(bytes / slowCopyBytesPerS / 60);
}
