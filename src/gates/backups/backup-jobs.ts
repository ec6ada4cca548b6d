/**
 * Decides whether a turn gives way to a backup job of the owner. vzdump fails for a guest that is locked or has left its node, and after
 * a boot, pvescheduler silently drops the starts that it has missed (`run_jobs` in PVE::Jobs).
 */
import type { Config } from '../../config/schema.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { TaskFacts } from '../../model/cluster/task.ts';
import type { BackupJob } from '../../model/guests/backup-job.ts';
import type { MachinePlan, NodePlan } from '../../model/plan/plan.ts';
import { isDisruptiveStep } from '../../model/plan/step-disruption.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import {
  listGuestsUsingMachineStorage,
  listStoragesProvidedByMachine,
  guestToMachineIdentity,
  listStoragesServedByMachine,
  nodeToMachineIdentity,
} from '../disruption/dependencies.ts';
import { mayGuestBeRunning, type GuestFacts } from '../../model/guests/guest.ts';
import { chooseEvacuationMethod, evacuationRestartsGuest } from '../../model/guest-policies/evacuation-method.ts';

/** What a turn takes away from a backup job. */
export interface TurnScope {
  /** The guests that it locks, stops or moves. A guest that moves is listed once for each node. */
  readonly guests: readonly { readonly vmid: number; readonly node: string }[];
  /** The storages that its machine serves. */
  readonly storages: readonly string[];
  /** Set if it may have to back its guest up at once, for which any running backup on this node is in the way. */
  readonly backupNode?: string;
}

const emptyScope: TurnScope = { guests: [], storages: [] };

export function getMachineTurnScope({ steps }: MachinePlan, cluster: ClusterState): TurnScope {
  const vmid = steps.find(isDisruptiveStep)?.guest?.vmid;
  const guest = valueOrDefault(cluster.guests, []).find((other) => other.vmid === vmid);
  if (guest === undefined) return emptyScope;
  // A server under `machines` has a step of its own that waits for its clients.
  const waitsForClients = steps.some(({ kind }) => kind === 'machines:quiet');
  return { guests: [guest], storages: waitsForClients ? [] : listStoragesServedByMachine(guestToMachineIdentity(guest), cluster) };
}

/** A server in a guest goes down too unless it migrates live, which affects the jobs of every node. */
export function getRebootScope(node: string, cluster: ClusterState, config: Config): TurnScope {
  const guests = valueOrDefault(cluster.guests, []).filter((guest) => guest.node === node);
  const isInterrupted = (guest: GuestFacts): boolean => {
    const method = chooseEvacuationMethod(guest, cluster, config);
    return mayGuestBeRunning(guest) && (method === 'leave' || evacuationRestartsGuest(method, guest.kind));
  };
  const machines = [
    ...cluster.nodes.filter(({ name }) => name === node).map(nodeToMachineIdentity),
    ...guests.filter(isInterrupted).map(guestToMachineIdentity),
  ];
  return {
    guests: [...new Set([...guests, ...machines.flatMap((machine) => listGuestsUsingMachineStorage(machine, cluster))])],
    storages: machines.flatMap((machine) => listStoragesProvidedByMachine(machine, cluster)),
  };
}

export function getNodeTurnScope({ node, drained, rebootReasons, out = [] }: NodePlan, cluster: ClusterState, config: Config): TurnScope {
  if (!drained && rebootReasons.length === 0) return emptyScope;
  const { guests, storages } = getRebootScope(node, cluster, config);
  return { guests: [...guests, ...out.flatMap(({ vmid, from, to }) => [from, to].map((name) => ({ vmid, node: name })))], storages };
}

export function isJobAffected(job: BackupJob, scope: TurnScope): boolean {
  return losesStorage(job, scope) || scope.guests.some(({ vmid, node }) => job.vmids.includes(vmid) && (job.node ?? node) === node);
}

function losesStorage({ storage }: BackupJob, { storages }: TurnScope): boolean {
  return storages.some((served) => served === storage);
}

/** pvescheduler checks its jobs once a minute, and a new task takes a moment to be listed. */
export const schedulerLagMs = 70_000;
const dayMs = 86_400_000;

export interface TrackedBackupJob extends BackupJob {
  /** The last time at which the job was due, if the run has seen one. */
  readonly lastRunAtMs?: number;
}

/**
 * Adds the start that has passed, which Proxmox VE no longer reports although its task may not exist yet. At the first reading, a job is
 * assumed to have been due a moment ago if its next start has that time of day.
 */
export function trackBackupJob(job: BackupJob, earlier: TrackedBackupJob | undefined, nowMs: number): TrackedBackupJob {
  const sameTimeMs = job.nextRunAtMs - Math.ceil((job.nextRunAtMs - nowMs) / dayMs) * dayMs;
  if (earlier === undefined) return nowMs - sameTimeMs < schedulerLagMs ? { ...job, lastRunAtMs: sameTimeMs } : job;
  const lastRunAtMs = earlier.nextRunAtMs <= nowMs ? earlier.nextRunAtMs : earlier.lastRunAtMs;
  return lastRunAtMs === undefined ? job : { ...job, lastRunAtMs };
}

export interface BackupActivity {
  readonly nowMs: number;
  readonly jobs: readonly TrackedBackupJob[];
  readonly runningTasks: readonly Pick<TaskFacts, 'node' | 'type' | 'id'>[];
  /** The last time at which a running job held a turn back. */
  readonly busyAtMs: number;
}

export type BackupConflict =
  | { readonly kind: 'running'; readonly node: string }
  /** `inMs` is negative while the scheduler is about to start the job. */
  | { readonly kind: 'due'; readonly job: BackupJob; readonly inMs: number };

export function findBackupConflict(scope: TurnScope, turnMs: number, activity: BackupActivity): BackupConflict | undefined {
  const { nowMs, runningTasks, busyAtMs } = activity;
  const jobs = activity.jobs.filter((job) => isJobAffected(job, scope));
  // A task does not name its job, and names its guest only if it has just one. It may have been started by hand.
  const running = runningTasks.find(({ type, node, id }) => {
    const guests = scope.guests.filter((guest) => guest.node === node && (id === '' || id === `${guest.vmid}`));
    return type === 'vzdump' && (node === scope.backupNode || guests.length > 0 || jobs.some((job) => losesStorage(job, scope)));
  });
  if (running !== undefined) return { kind: 'running', node: running.node };
  const due = jobs.flatMap((job) => {
    const { nextRunAtMs, lastRunAtMs } = job;
    if (lastRunAtMs !== undefined && nowMs - lastRunAtMs < schedulerLagMs) return { job, inMs: lastRunAtMs - nowMs };
    // A frequent job may leave no gap that is long enough. Turns then begin in the first half of a gap.
    const gapMs = lastRunAtMs === undefined ? Number.POSITIVE_INFINITY : nextRunAtMs - Math.max(lastRunAtMs, busyAtMs);
    return nextRunAtMs - nowMs < Math.min(turnMs, gapMs / 2) ? { job, inMs: nextRunAtMs - nowMs } : [];
  });
  const [first] = due.sort((a, b) => a.inMs - b.inMs);
  return first && { kind: 'due', ...first };
}

/**
 * Returns how much longer the run may wait. All its waits together keep to `maxWaitMs`, and leave half of its time for patching.
 *
 * @param spareMs - The time after which the next turn would no longer fit into the window or the run.
 */
export function getRemainingWaitMs(waitedMs: number, maxWaitMs: number, spareMs: number): number {
  return Math.max(0, Math.min(maxWaitMs - waitedMs, (spareMs - waitedMs) / 2));
}
