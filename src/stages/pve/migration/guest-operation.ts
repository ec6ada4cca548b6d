/**
 * Starts and supervises guest operations: migrations, shutdowns and starts. Each one is journaled first and then runs as a transient
 * systemd unit on the guest's node. `operation-result.ts` determines the result.
 */
import {
  liveMigrationArgv,
  offlineMigrationArgv,
  restartMigrationArgv,
  guestShutdownArgv,
  guestStartArgv,
} from '../../../clients/proxmox/guests/qm-pct.ts';
import { clusterMembersQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { guestOperationUnitName } from '../../../clients/linux/unit-names.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { getBytesToCopyByStorage } from '../../../model/guests/disk-capacity.ts';
import type { GuestOperation } from '../../../model/run/event.ts';
import { type GuestFacts, formatGuestTitle } from '../../../model/guests/guest.ts';
import type { TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import type { Argv } from '../../../ports/shell.ts';
import type { PerRunState } from '../../../engine/per-run-state.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { writeFileToRunDirectory } from '../../../engine/journal/stored-runs.ts';
import { listActiveGuestMoves, type GuestMove } from '../../../engine/journal/run-state.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { startSystemdJob } from '../../debian/systemd-job.ts';
import { beginGuestDisruption } from '../../../engine/safety/disruptions.ts';

/** How long a guest gets to shut down, unless its own configuration sets a longer timeout. A guest that takes longer is never killed. */
const defaultShutdownTimeoutS = 180;
/**
 * How long the run keeps waiting for a guest to stop after the last shutdown request, even if `qm` or `pct` has already timed out. Other
 * guests may be down during this wait.
 */
export const shutdownGracePeriodMs = 10 * 60_000;

/** Journals the operation and starts its systemd unit. It does not wait for the operation to finish. */
export async function startGuestOperation(guest: GuestFacts, how: GuestOperation, to: string, context: RunContext): Promise<void> {
  const { vmid, kind, node: from } = guest;
  await runHooksBeforeGuestOperation(guest, how, context);
  const memory = guest.memoryBytes.known ? { memoryBytes: guest.memoryBytes.value } : {};
  const status = guest.status.known ? { paused: guest.status.value.kind === 'paused' } : {};
  await context.record({ type: 'guest.leaving', vmid, kind, title: formatGuestTitle(guest), from, to, how, ...memory, ...status });
  const move = context.state().guests.at(-1);
  if (move === undefined)
    throw new Error('internal error: the migration, shutdown or start of a guest was just recorded, but the record is missing');
  await startSystemdJob(getHostShell(context, guest.node), getGuestOperationSystemdUnit(move, context), buildOperationArgv(guest, how, to));
}

/**
 * Creates the guest's silences and runs its "before" hooks, if the operation interrupts the guest.
 *
 * @returns True if a hook ran. The reasons for the operation are then stale, so the caller must observe the cluster again.
 */
export async function runHooksBeforeGuestOperation(guest: GuestFacts, how: GuestOperation, context: RunContext): Promise<boolean> {
  const interrupts = how === 'shutdown' || how === 'halt' || how === 'restart-migration';
  return interrupts && beginGuestDisruption(guest, findNodeInTurn(context) ?? guest.node, context);
}

/**
 * Returns the node whose guests are being migrated, stopped or moved back right now. The last such step is used, because an earlier step
 * that a pause interrupted may also still be marked as running.
 */
function findNodeInTurn(context: RunContext): string | undefined {
  const inFlight = [...context.state().steps.values()].filter(
    ({ status, step }) => status === 'in-flight' && /^(drain|stop-guests|return)$/.test(step.kind),
  );
  return inFlight.at(-1)?.step.node;
}

export function getActiveGuestMoves(context: RunContext): readonly GuestMove[] {
  return listActiveGuestMoves(context.state());
}

export function findGuestTemporaryChange(vmid: number, context: RunContext): TemporaryGuestChange | undefined {
  return context.state().loans.find((change): change is TemporaryGuestChange => 'vmid' in change && change.vmid === vmid);
}

/**
 * Journals that a guest is down or about to stop, so that it is started again even if the run is cancelled.
 *
 * @param forNode The other node whose reboot requires the shutdown, if there is one.
 */
export async function recordGuestStopped(
  guest: Pick<GuestMove, 'vmid' | 'kind' | 'title'>,
  home: string,
  context: RunContext,
  forNode?: string,
): Promise<void> {
  const { vmid, kind, title } = guest;
  await context.record({
    type: 'loan.taken',
    loan: { kind: 'guest-stopped', vmid, guest: kind, title, home, ...omitUndefined({ sake: forNode }) },
  });
}

export function getGuestOperationSystemdUnit(move: GuestMove, context: RunContext): string {
  return guestOperationUnitName(move.vmid, context.state().run, move.attempt);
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

/**
 * Returns the guest's configured shutdown timeout or proxroll's default, whichever is longer. A shorter setting is ignored, because it only
 * tells Proxmox VE when to kill the guest, and proxroll never kills a guest.
 */
function getShutdownTimeoutS({ config }: GuestFacts): number {
  return Math.max(defaultShutdownTimeoutS, (config.known ? config.value.shutdownS : undefined) ?? 0);
}

interface GuestLogKey {
  readonly vmid: number;
  /**
   * The attempt number, or `ha` for a migration by the HA manager. The HA manager retries indefinitely, so all its attempts share one log
   * file.
   */
  readonly attempt: number | 'ha';
}

/** Saves the log of a failed operation in the run directory, because the node's systemd journal may be rotated. */
export async function saveGuestOperationLog(key: GuestLogKey, log: string, context: RunContext): Promise<void> {
  await writeFileToRunDirectory(context.runtime.ports.store, context.state().run, getGuestLogName(key), `${log.trimEnd()}\n`);
}

/** Returns a clause that points the user to the log of the guest's last failed operation, or an empty string if there is no log. */
export async function formatGuestLogHint(vmid: number, context: RunContext, source: 'ours' | 'ha' = 'ours'): Promise<string> {
  const { run, guests } = context.state();
  const files = await context.runtime.ports.store.list(`runs/${run}`);
  const keys: readonly GuestLogKey[] = source === 'ha' ? [{ vmid, attempt: 'ha' }] : guests.filter((move) => move.vmid === vmid);
  const last = keys
    .map(getGuestLogName)
    .filter((name) => files.includes(name))
    .at(-1);
  return last === undefined ? '' : `; see ${last} in the run directory`;
}

function getGuestLogName({ vmid, attempt }: GuestLogKey): `${string}.log` {
  return `guest-${vmid}-${attempt}.log`;
}

/**
 * A migration is cancelled once its target has been out of the cluster for this long. A node that is only restarting corosync rejoins
 * sooner.
 */
const targetOfflineTimeoutMs = 60_000;
const membershipPollIntervalMs = 10_000;

interface WatchedOperation {
  /**
   * When this process first saw the operation. The time is monotonic (`clock.elapsed()`), so that a jump of the wall clock cannot make a
   * healthy migration time out.
   */
  readonly firstSeenMs: number;
  checkedAtMs: number;
  /** Set while the target node is not a member of the cluster. */
  offlineSinceMs?: number | undefined;
  cancelled?: string;
}

declare module '../../../engine/per-run-state.ts' {
  interface PerRunState {
    watchedGuestOperations?: Map<string, WatchedOperation>;
  }
}

function getWatchedOperations({ perRun }: RunContext): NonNullable<PerRunState['watchedGuestOperations']> {
  return (perRun.watchedGuestOperations ??= new Map());
}

/**
 * Checks whether a running operation must be cancelled because it has timed out or its target node is dead.
 *
 * With a dead target, `qm migrate` hangs silently until the target is back (measured: 356 s). Cancelling is safe: SIGTERM ends a migration,
 * and the guest keeps running on its source node (measured).
 *
 * @returns The reason for cancelling, or `undefined` if the operation may continue.
 */
export async function checkWhetherToCancelMove(move: GuestMove, unit: string, context: RunContext): Promise<string | undefined> {
  const now = context.runtime.ports.clock.elapsed();
  const watched = getWatchedOperation(unit, context);
  const allowedMin =
    Math.max(context.runtime.config.deadlines.guest, estimateMemoryCopyMinutes(move)) + estimateDiskCopyMinutes(move, context);
  if (now - watched.firstSeenMs > minutesToMs(allowedMin)) watched.cancelled = `cancelled after ${allowedMin} min`;
  else if (move.to !== move.from && now - watched.checkedAtMs >= membershipPollIntervalMs) {
    watched.checkedAtMs = now;
    if (!(await hasLeftCluster(move.to, context))) watched.offlineSinceMs = undefined;
    else watched.offlineSinceMs ??= now;
    if (watched.offlineSinceMs !== undefined && now - watched.offlineSinceMs >= targetOfflineTimeoutMs)
      watched.cancelled = `cancelled because ${move.to} dropped out of the cluster`;
  }
  return watched.cancelled;
}

/** Returns how long ago the operation began. It uses the monotonic clock where it can, because the wall clock may have jumped since. */
export function getGuestOperationAgeMs(move: GuestMove, context: RunContext): number {
  const { clock } = context.runtime.ports;
  const unit = getGuestOperationSystemdUnit(move, context);
  const wallAgeMs = clock.now() - move.startedAtMs;
  if (wallAgeMs >= 0 && !getWatchedOperations(context).has(unit)) return wallAgeMs;
  return clock.elapsed() - getWatchedOperation(unit, context).firstSeenMs;
}

export function getMoveCancellationReason(unit: string, context: RunContext): string | undefined {
  return getWatchedOperation(unit, context).cancelled;
}

function getWatchedOperation(unit: string, context: RunContext): WatchedOperation {
  const units = getWatchedOperations(context);
  const now = context.runtime.ports.clock.elapsed();
  // The first check of whether the target node is still in the cluster is delayed, because most migrations finish before then.
  const watched = units.get(unit) ?? { firstSeenMs: now, checkedAtMs: now + targetOfflineTimeoutMs - membershipPollIntervalMs };
  units.set(unit, watched);
  return watched;
}

/**
 * Returns whether the node has dropped out of the cluster. The result is `false` while the local node has no quorum, because an isolated
 * node sees all other nodes as offline.
 */
async function hasLeftCluster(node: string, context: RunContext): Promise<boolean> {
  const members = await runQuery(getLocalShell(context), clusterMembersQuery);
  return members.kind === 'cluster' && members.quorate && !members.nodes.some(({ name, online }) => name === node && online);
}

/**
 * The transfer rate that migration timeouts assume, which is the share of one of several parallel copies on a gigabit link. The rate is
 * deliberately low, because a copy that times out has to start over, and a container is down for the whole copy.
 */
const slowCopyBytesPerS = 20_000_000;

function estimateMemoryCopyMinutes({ how, memoryBytes = 0 }: GuestMove): number {
  return how === 'live-migration' || how === 'disk-migration' ? Math.ceil(memoryBytes / slowCopyBytesPerS / 60) : 0;
}

function estimateDiskCopyMinutes({ vmid, from, to }: GuestMove, context: RunContext): number {
  const cluster = context.getClusterState();
  const guest = cluster.guests.known && from !== to ? cluster.guests.value.find((one) => one.vmid === vmid) : undefined;
  if (guest === undefined) return 0;
  const bytes = [...getBytesToCopyByStorage(guest, to, cluster).values()].reduce((sum, size) => sum + size, 0);
  return Math.ceil(bytes / slowCopyBytesPerS / 60);
}
