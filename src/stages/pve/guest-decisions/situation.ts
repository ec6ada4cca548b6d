/** Defines everything that a decision about guests may depend on. */
import type { GuestCommandFailureKind, GuestStatusOnNode } from '../../../clients/proxmox/guests/qm-pct.ts';
import { type ClusterTask, filterRunningTasks } from '../../../clients/proxmox/tasks.ts';
import { listActiveGuestMoves, listMovesOfGuest, type GuestMove, type RunState } from '../../../engine/journal/run-state.ts';
import type { ControlRequest } from '../../../engine/requests/control-requests.ts';
import type { Obstacle } from '../../../engine/disruptions/obstacles.ts';
import type { MachineDowntimeVerdict } from '../../../gates/disruption/disruption.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { GuestOperation } from '../../../model/run/event.ts';
import type { PauseError } from '../../../model/run/pause.ts';
import { measureAge, type Timeline, isUptimeWithin } from '../../../model/time/age.ts';
import type { SystemdJobState } from '../../debian/systemd-job.ts';
import type { HaSettleProgress } from '../discovery/guests/ha-settled.ts';
import type { NodeBootState } from '../discovery/guests/live-guests.ts';
import type { InterruptionCircumstances } from '../discovery/network/name-server-activity.ts';
import type { RefreshedClusterState } from '../discovery/refresh.ts';
import type { TaskFacts } from '../../../model/cluster/task.ts';
import { formatRunFileLocation } from '../../../model/run/run-files.ts';
import type { ShareServer } from '../../../model/health/health.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import type { RichText } from '../../../model/text/rich-text.ts';

export type GuestRef = Pick<GuestFacts, 'node' | 'vmid' | 'kind'>;

/** A guest as the steps that patch a machine know it. */
export interface NamedGuest extends GuestRef {
  readonly title: string;
}

/**
 * One observation of the cluster. Most facts cost a command, so each is read only when a decision asks for it, and keeps its value until
 * the next round. See `observation.ts`. Reading a fact changes nothing on any machine, and at most records what was seen.
 */
export interface Observation {
  /** The operator's request to pause or cancel. */
  request(): Exclude<ControlRequest, 'cancel'> | 'nothing';
  /** What holds back the work on the node: an alert, an Alertmanager that cannot rule one out, or another node's health. */
  obstacle(node: string): Obstacle | undefined;
  /** Whether anything may have changed since the guests were last listed. */
  hasNews(): boolean;
  /** All guests, with a status that may be ten seconds old. */
  cluster(): RefreshedClusterState;
  /** The given cluster state, with its storage servers located again if one of the running guests may be one. */
  locatedCluster(node: string, cluster: ClusterState, running: readonly GuestFacts[]): ClusterState;
  /** The node that holds the guest's configuration, or `undefined` if the guest has been deleted. */
  location(vmid: number): string | undefined;
  /** The guest's current status and lock, from its node. */
  status(guest: GuestRef): GuestStatusOnNode;
  /** The guest's uptime, or `undefined` if it is stopped. */
  uptimeS(guest: GuestRef): number | undefined;
  /** Whether the guest's systemd reports that no shutdown is in progress. A guest that does not respond may be shutting down. */
  ignoresShutdown(guest: NamedGuest): boolean;
  /** Whether the guest's kernel has booted since its restart was planned. */
  hasNewBootId(guest: NamedGuest): boolean;
  operation(move: GuestMove): ObservedOperation;
  /** Whether `qm` found the VM stopped when its live migration began, and so migrated it offline. */
  wasMigratedOffline(move: GuestMove): boolean;
  job(unit: string, node: string): SystemdJobState;
  boot(node: string): NodeBootState;
  /** Describes the guests that the node is starting after a boot, if there are any. */
  autostart(node: string, guests: readonly GuestFacts[]): string | undefined;
  /** Whether the servers of all shares at these mount points answer the guest's node. */
  areSharesUsable(guest: GuestRef, mountPoints: readonly string[]): boolean;
  isPortAnswering(guest: GuestRef, endpoint: NonNullable<ShareServer['endpoint']>): boolean;
  isQuorate(node: string): boolean;
  runningContainers(node: string): readonly number[];
  /** Whether the run keeps the node in HA maintenance, because ending it would move guests to an older release. */
  isHeldInMaintenance(node: string, cluster: ClusterState): boolean;
  /** Describes what the HA manager is still doing for the node. It is `undefined` if that cannot be read, so that no pause is delayed. */
  haActivity(node: string): string | undefined;
  /** Whether the guest is configured as an HA resource, even as one that HA ignores. */
  isHaResource(guest: GuestRef): boolean;
  /** The cluster's recent tasks. With a VMID they are read again for that guest, so that they are newer than its status. */
  tasks(vmid?: number): readonly ClusterTask[];
  taskFailure(upid: string, task: ClusterTask): TaskFailure;
  /** The names of the files in the run directory. */
  logFiles(): readonly string[];
  /** The disruption gate's verdict on stopping or restarting the guest. */
  gate(guest: GuestFacts, cluster: ClusterState, circumstances: InterruptionCircumstances): MachineDowntimeVerdict;
  /**
   * The disruption gate's verdict on the restarts that the node's HA maintenance causes. It is `undefined` if the maintenance restarts no
   * server, or if the gate has just agreed to a request that the HA manager is about to read.
   */
  maintenanceGate(node: string): MachineDowntimeVerdict | undefined;
  /** The pause for a patched node that has got worse since its verification. The answer may be half a minute old. */
  worsenedNode(node: string): PauseError | undefined;
  /** Why Proxmox VE would refuse to migrate the guest, by target node. `not-now` means that it is locked or has just moved. */
  migrationBlockers(guest: GuestFacts, cluster: ClusterState): Readonly<Record<string, readonly string[]>> | 'not-now';
}

export interface ObservedOperation {
  readonly job: SystemdJobState;
  /** How long this process has been watching the operation. */
  readonly watchedMs: number;
  /** How long the target node has been out of the cluster, or 0. */
  readonly targetOfflineMs: number;
  /** Why this process has cancelled the operation, if it has. */
  readonly cancelReason?: string | undefined;
}

export interface TaskFailure {
  readonly why: string;
  readonly isTransient: boolean;
}

export interface FailedAttempt {
  readonly how: GuestOperation | 'ha-request';
  readonly to: string;
  readonly why: string;
}

/** What the current attempt of a step has tried with a guest. A resumed step starts afresh. All times are monotonic. */
export interface GuestAttempts {
  readonly failures: readonly FailedAttempt[];
  /** Nothing is started for the guest before this time. */
  readonly retryAtMs: number;
  /** Set while the guest has no valid target or is waiting for its storage. */
  readonly blockedSinceMs?: number | undefined;
  /** Set once the step no longer works on the guest. A lost guest is down and pauses the run; a skipped one stays as it is. */
  readonly outcome?:
    | { readonly kind: 'lost' }
    | { readonly kind: 'skipped'; readonly why: string; readonly advice?: RichText; readonly precondition?: string };
  /** Why the guest is being started on another node than its own. */
  readonly fallbackReason?: string;
  /** The running work that the guest is waiting for, because stopping the guest would interrupt it. */
  readonly blockingWork?: string | undefined;
}

export type GuestOperationResult =
  /** The guest is on its target, or on another node to which someone else moved it in the meantime. */
  { readonly kind: 'arrived'; readonly on: string } | FailedGuestOperation;

export interface FailedGuestOperation {
  readonly kind: 'stayed';
  /** Usually the error message of `qm` or `pct`. */
  readonly why: string;
  readonly refusal: GuestCommandFailureKind | 'cancelled';
  /** False if `qm` or `pct` was never started. */
  readonly begun: boolean;
  /** True if the guest no longer exists. */
  readonly isDeleted?: true;
  /** The node on which the failure left the guest stopped. If it is missing, the guest is where and as it was before. */
  readonly stoppedOn?: string;
}

export type DrainInterruption = 'pause' | 'cancel';

/** What the current attempt of a step keeps in memory. All times are monotonic. */
export interface StepMemory {
  readonly beganAtMs: number;
  readonly guests: ReadonlyMap<number, GuestAttempts>;
  /** The guests that have made an earlier drain fail. No other guest leaves before them. */
  readonly firstVmids?: readonly number[];
  /** True if the reboot is announced only once those guests have left, because it may well not happen. */
  readonly announcesLate?: boolean;
  /** An operation whose result is journaled, but has not been acted on yet. */
  readonly finished?: { readonly move: GuestMove; readonly result: GuestOperationResult } | undefined;
  /** The run pauses with this error once no operation is in progress. */
  readonly pause?: PauseError;
  readonly hasWarnedOfPause?: true;
  /** The guests that a drain was waiting for, and when it last looked for a reason. */
  readonly stall?: { readonly vmids: string; readonly checkedAtMs: number; readonly hasWarned: boolean } | undefined;
  /** When the gate or an alert last held HA maintenance back. `why` is set while the gate still does. */
  readonly maintenanceHold?: { readonly atMs: number; readonly why?: string };
  /** Set while a drain waits for an obstacle to clear. */
  readonly obstacleHold?: { readonly sinceMs: number; readonly warning: string } | undefined;
  /** Why a drain that is winding down has last tried to withdraw its request for HA maintenance. */
  readonly withdrawnFor?: DrainInterruption;
  readonly haProgress?: HaSettleProgress;
  readonly clusterReadAtMs?: number;
}

export interface Situation {
  readonly run: RunState;
  readonly config: RunConfig;
  /** The cluster as it was last read in full. */
  readonly cachedCluster: ClusterState;
  readonly timeline: Timeline;
  /** The monotonic time. */
  readonly nowMs: number;
  /** True if the process has been asked to stop, so that nothing new may begin. */
  readonly isEnding: boolean;
  readonly memory: StepMemory;
  readonly observed: Observation;
  /** The decisions that were already made on this observation. */
  readonly decided: ReadonlySet<string>;
}

const noAttempts: GuestAttempts = { failures: [], retryAtMs: 0 };

export function getAttempts({ memory }: Pick<Situation, 'memory'>, vmid: number): GuestAttempts {
  return memory.guests.get(vmid) ?? noAttempts;
}

export function isLost(situation: Situation, vmid: number): boolean {
  return getAttempts(situation, vmid).outcome?.kind === 'lost';
}

/** Lists the operations in progress, without those of lost guests. */
export function listAwaitedOperations(situation: Situation): readonly GuestMove[] {
  return listActiveGuestMoves(situation.run).filter(({ vmid }) => !isLost(situation, vmid));
}

/** Returns whether the operation began before the current attempt of the step. */
export function isInherited({ startedAtMs }: GuestMove, { timeline, memory, nowMs }: Situation): boolean {
  return measureAge(timeline, startedAtMs).ms > nowMs - memory.beganAtMs;
}

export function isUp({ observed }: Situation, guest: GuestRef): boolean {
  const current = observed.status(guest);
  return current.kind === 'here' && current.status.kind !== 'stopped';
}

export function findRunningTask({ observed }: Situation, vmid: number): TaskFacts | undefined {
  return filterRunningTasks(observed.tasks(vmid)).find(({ id }) => id === String(vmid));
}

export function isUnlockedAndDue(situation: Situation, { vmid, lock }: GuestFacts): boolean {
  return lock === undefined && getAttempts(situation, vmid).retryAtMs <= situation.nowMs;
}

export function isBlockedFor(situation: Situation, vmid: number, timeoutMs: number): boolean {
  return situation.nowMs - (getAttempts(situation, vmid).blockedSinceMs ?? situation.nowMs) >= timeoutMs;
}

export function hasBootedSince({ observed, timeline }: Situation, node: string, journalTimeMs: number): boolean {
  return isUptimeWithin(timeline, observed.boot(node).uptimeS, journalTimeMs);
}

/** Returns a clause that points the user to the log of the guest's last failed operation, or an empty string if there is no log. */
export function formatLogHint({ run, observed }: Situation, vmid: number, source: 'ours' | 'ha' = 'ours'): string {
  const files = observed.logFiles();
  const attempts = source === 'ha' ? (['ha'] as const) : listMovesOfGuest(run, vmid).map(({ attempt }) => attempt);
  const last = attempts
    .map((attempt) => getGuestLogName(vmid, attempt))
    .filter((name) => files.includes(name))
    .at(-1);
  return last === undefined ? '' : `; see ${formatRunFileLocation(run, last)}`;
}

/** The HA manager retries indefinitely, so all its attempts share one log file. */
export function getGuestLogName(vmid: number, attempt: number | 'ha'): `${string}.log` {
  return `guest-${vmid}-${attempt}.log`;
}
