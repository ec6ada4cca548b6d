/** Polls the systemd unit of a migration, shutdown or start, and keeps the times that decide whether it is cancelled. */
import { runQuery } from '../../../clients/core/query.ts';
import { clusterMembersQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import type { PerRunState } from '../../../engine/context/per-run-state.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { pollSystemdJob } from '../../debian/systemd-job.ts';
import { getOperationUnit, targetOfflineTimeoutMs } from '../guest-decisions/operation-result.ts';
import type { ObservedOperation } from '../guest-decisions/situation.ts';

const membershipPollIntervalMs = 10_000;

/** All times are monotonic, so that a jump of the wall clock cannot make a healthy migration time out. */
interface OperationWatch {
  readonly firstSeenMs: number;
  checkedAtMs: number;
  /** Set while the target node is not a member of the cluster. */
  offlineSinceMs?: number | undefined;
  cancelReason?: string;
}

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    watchedGuestOperations?: Map<string, OperationWatch>;
  }
}

export function getOperationWatch(move: GuestMove, context: RunContext): OperationWatch {
  const watches: NonNullable<PerRunState['watchedGuestOperations']> = (context.perRun.watchedGuestOperations ??= new Map());
  const unit = getOperationUnit(move, context.state());
  const now = context.runtime.ports.clock.elapsed();
  // The first check of the target's membership is delayed, because most migrations finish before then.
  const watch = watches.get(unit) ?? { firstSeenMs: now, checkedAtMs: now + targetOfflineTimeoutMs - membershipPollIntervalMs };
  watches.set(unit, watch);
  return watch;
}

export async function pollOperation(move: GuestMove, context: RunContext): Promise<ObservedOperation> {
  const job = await pollSystemdJob(getHostShell(context, move.from), getOperationUnit(move, context.state()), context);
  const watch = getOperationWatch(move, context);
  const now = context.runtime.ports.clock.elapsed();
  if (job.kind === 'working' && move.to !== move.from && now - watch.checkedAtMs >= membershipPollIntervalMs) {
    watch.checkedAtMs = now;
    watch.offlineSinceMs = (await hasLeftCluster(move.to, context)) ? (watch.offlineSinceMs ?? now) : undefined;
  }
  const targetOfflineMs = watch.checkedAtMs - (watch.offlineSinceMs ?? watch.checkedAtMs);
  return { job, watchedMs: now - watch.firstSeenMs, targetOfflineMs, cancelReason: watch.cancelReason };
}

/** The result is `false` while the local node has no quorum, because an isolated node sees all other nodes as offline. */
async function hasLeftCluster(node: string, context: RunContext): Promise<boolean> {
  const members = await runQuery(getLocalShell(context), clusterMembersQuery);
  return members.kind === 'cluster' && members.quorate && !members.nodes.some(({ name, online }) => name === node && online);
}
