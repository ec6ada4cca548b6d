/** The values that are exported to Prometheus. An unknown value is omitted and never reported as 0. */
import type { PendingWork } from './inventory/inventory.ts';
import type { AssessedRow } from './inventory/status.ts';
import type { StepProgress } from './run/progress.ts';
import type { TemporaryChange } from './run/temporary-change.ts';
import type { NamedMachineOutcome, RunOutcome } from './run/outcome.ts';
import type { ScheduleStatus } from './schedules/schedule-status.ts';
import type { MachineProblem } from './records/open-problems.ts';
import type { Coverage } from './inventory/machine-summary.ts';
import type { Exposure } from './inventory/exposure.ts';

/**
 * `incomplete` means that the run finished but a machine failed. `failed` means that the run is unfinished and no process is executing it.
 * `drained` means that the run has emptied a node for manual maintenance, which does not count as `paused`.
 */
export const runResults = ['running', 'finished', 'incomplete', 'paused', 'abandoned', 'failed', 'drained'] as const;
export type RunResult = (typeof runResults)[number];

/** `kernel` means that the next boot uses a different kernel, and `system` that other updates are not in use yet. */
export const rebootReasons = ['kernel', 'system'] as const;
export type RebootReason = (typeof rebootReasons)[number];

export interface ClusterMetrics {
  /** The verdict of `proxroll status`. */
  readonly attention?: { readonly needsAttention: boolean; readonly machineCount: number };
  readonly version: string;
  readonly cluster: string;
  /** The URL of the Proxmox VE web interface. */
  readonly web?: string;
  readonly lookedAtMs?: number;
  readonly lastSuccessMs?: number;
  /** The last time that a run was not allowed to start, because a check failed or another run was in progress. */
  readonly refusedAtMs?: number;
  readonly lastRun?: RunMetrics;
  /** When an unfinished run paused that the last run has passed. */
  readonly passedRunPausedAtMs?: number;
  /** A node that this node has drained, if only the cluster lock still says so. */
  readonly lostDrain?: { readonly node: string; readonly sinceMs: number };
  /** This is missing, like `areNodesScheduled`, unless the configuration has named schedules. */
  readonly schedules?: readonly ScheduleStatus[];
  /** True if each node is upgraded by at least one schedule. */
  readonly areNodesScheduled?: boolean;
  readonly problems?: readonly MachineProblem[];
  readonly nodes: readonly NodeMetrics[];
  readonly machines?: readonly MachineMetrics[];
  /** The update metrics of every machine that is selected for patching, including the nodes. */
  readonly updates?: readonly UpdateMetrics[];
  /** Every machine of the inventory, including those that proxroll does not patch. */
  readonly rows?: readonly RowMetrics[];
  readonly deadlines?: readonly WorkDeadline[];
}

/** The time by which a scheduled run should have done a machine's pending work. */
export interface WorkDeadline {
  readonly stage: string;
  readonly machine: string;
  readonly work: 'security' | 'reboot' | 'update-command';
  readonly atMs: number;
}

export interface UpdateMetrics extends AssessedRow {
  readonly stage: string;
}

interface RowMetrics {
  readonly stage: string;
  readonly machine: string;
  readonly coverage: Coverage;
  /** The oldest one of each kind. */
  readonly exposures: readonly Pick<Exposure, 'kind' | 'sinceMs'>[];
}

/** The last observed patch status of a machine that is not a node. */
export interface MachinePatchStatus extends PendingWork {
  readonly machine: string;
  readonly stage: string;
  readonly version?: string;
  readonly startedAtMs?: number;
  /** If the entry describes a TLS certificate, this lists each host name with the expiry time that clients see under that name. */
  readonly expires?: readonly { readonly name: string; readonly atMs: number }[];
}

/** A machine's patch status combined with the results of earlier runs. */
export interface MachineMetrics extends Partial<MachinePatchStatus> {
  readonly machine: string;
  readonly stage: string;
  readonly patchedAtMs?: number;
  readonly failed?: boolean;
  readonly updatePendingSinceMs?: number;
}

export interface RunMetrics {
  readonly beganAtMs: number;
  readonly tookMs: number;
  readonly outcome: RunOutcome;
  /** This is empty while the run is in progress. */
  readonly machines: readonly NamedMachineOutcome[];
  readonly result: RunResult;
  readonly pausedAtMs?: number;
  /** The node that is out of service for manual maintenance, until `proxroll undrain` has verified it. */
  readonly drained?: { readonly node: string; readonly sinceMs: number };
  /** The total memory of migrated guests. A guest that moved twice counts twice. */
  readonly movedBytes: number;
  readonly guestsInterrupted: number;
  readonly temporaryChanges: readonly { readonly kind: TemporaryChange['kind']; readonly takenAtMs: number }[];
  readonly apt?: readonly AptProgressMetrics[];
}

/** What apt is doing on a machine now. */
export interface AptProgressMetrics extends StepProgress {
  readonly machine: string;
  readonly stage: string;
}

export interface NodeMetrics {
  readonly node: string;
  readonly answers?: boolean;
  readonly rebootDue?: Readonly<Record<RebootReason, boolean>>;
  readonly rebootDueSinceMs?: number;
  /** True if the node needs a reboot that proxroll will not perform. */
  readonly rebootLeft?: boolean;
  readonly packages?: number;
  readonly security?: number;
  readonly securitySinceMs?: number;
  readonly held?: boolean;
  readonly patchedAtMs?: number;
  /** How long the node stayed vulnerable: the longest time that any of its latest security fixes took from publication to taking effect. */
  readonly exposureMs?: number;
}
