/** The values that are exported to Prometheus. An unknown value is omitted and never reported as 0. */
import type { StepProgress } from './run/progress.ts';
import type { TemporaryChange } from './run/temporary-change.ts';

/**
 * `incomplete` means that the run finished but a machine failed. `failed` means that the run is unfinished and no process is executing it.
 */
export const runResults = ['running', 'finished', 'incomplete', 'paused', 'abandoned', 'failed'] as const;
export type RunResult = (typeof runResults)[number];

/** `kernel` means that the next boot uses a different kernel, and `system` that packages have requested a reboot. */
export const rebootReasons = ['kernel', 'system'] as const;
export type RebootReason = (typeof rebootReasons)[number];

export interface ClusterMetrics {
  readonly version: string;
  readonly cluster: string;
  /** The URL of the Proxmox VE web interface. */
  readonly web?: string;
  readonly lookedAtMs?: number;
  readonly lastSuccessMs?: number;
  /** The last time that a start was refused because the cluster was blocked or busy. */
  readonly refusedAtMs?: number;
  readonly lastRun?: RunMetrics;
  readonly nodes: readonly NodeMetrics[];
  readonly machines?: readonly MachineMetrics[];
}

/** The last observed patch status of a machine that is not a node. */
export interface MachinePatchStatus {
  readonly machine: string;
  readonly stage: string;
  readonly packages: number;
  readonly security?: number;
  readonly restartDue?: boolean;
  /** True if a restart is due that no run will perform, because the machine is skipped or must not be restarted. */
  readonly restartLeft?: boolean;
  readonly version?: string;
  readonly startedAtMs?: number;
  /** For a certificate, this holds the expiry time that clients see under each name. */
  readonly expires?: readonly { readonly name: string; readonly atMs: number }[];
}

/** A machine's patch status combined with the results of earlier runs. */
export interface MachineMetrics extends Partial<MachinePatchStatus> {
  readonly machine: string;
  readonly stage: string;
  readonly patchedAtMs?: number;
  readonly failed?: boolean;
}

export interface RunMetrics {
  readonly beganAtMs: number;
  readonly tookMs: number;
  readonly result: RunResult;
  readonly pausedAtMs?: number;
  /** The total memory of migrated guests. A guest that moved twice counts twice. */
  readonly movedBytes: number;
  readonly guestsInterrupted: number;
  readonly loans: readonly { readonly kind: TemporaryChange['kind']; readonly takenAtMs: number }[];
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
  /** True if a reboot is due that no run will perform. */
  readonly rebootLeft?: boolean;
  readonly packages?: number;
  readonly security?: number;
  readonly securitySinceMs?: number;
  readonly held?: boolean;
  readonly patchedAtMs?: number;
  /** For the most recently installed security fixes, the longest time between their publication and their taking effect. */
  readonly exposureMs?: number;
}
