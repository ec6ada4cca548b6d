/** Figures for monitoring; `report/metrics-text.ts` writes them for Prometheus. What is unknown is missing, never 0. */
import type { StepProgress } from './run/progress.ts';
import type { TemporaryChange } from './run/temporary-change.ts';

/** `incomplete`: finished, but a machine failed. `failed`: the run is not over, and no process carries it out. */
export const runResults = ['running', 'finished', 'incomplete', 'paused', 'abandoned', 'failed'] as const;
export type RunResult = (typeof runResults)[number];

/** `kernel`: the next boot takes another one. `system`: packages ask for a reboot. */
export const rebootReasons = ['kernel', 'system'] as const;
export type RebootReason = (typeof rebootReasons)[number];

export interface ClusterMetrics {
  readonly version: string;
  readonly cluster: string;
  /** Where Proxmox VE is opened in a browser. */
  readonly web?: string;
  readonly lookedAtMs?: number;
  readonly lastSuccessMs?: number;
  /** When a run was last refused: blocked or busy. */
  readonly refusedAtMs?: number;
  readonly lastRun?: RunMetrics;
  readonly nodes: readonly NodeMetrics[];
  readonly machines?: readonly MachineMetrics[];
}

/** A machine that is not a node, at the last look. */
export interface MachinePatchStatus {
  readonly machine: string;
  readonly stage: string;
  readonly packages: number;
  readonly security?: number;
  readonly restartDue?: boolean;
  /** A restart is due that no run does: the machine is skipped, or must not be restarted. */
  readonly restartLeft?: boolean;
  readonly version?: string;
  readonly startedAtMs?: number;
  /** Of a certificate: when the one that clients get expires, for each name. */
  readonly expires?: readonly { readonly name: string; readonly atMs: number }[];
}

/** The same with what is remembered of earlier runs. */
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
  /** Memory of moved guests, each move counted. */
  readonly movedBytes: number;
  readonly guestsInterrupted: number;
  readonly loans: readonly { readonly kind: TemporaryChange['kind']; readonly takenAtMs: number }[];
  readonly apt?: readonly AptMetrics[];
}

/** What apt is doing on a machine now. */
export interface AptMetrics extends StepProgress {
  readonly machine: string;
  readonly stage: string;
}

export interface NodeMetrics {
  readonly node: string;
  readonly answers?: boolean;
  readonly rebootDue?: Readonly<Record<RebootReason, boolean>>;
  readonly rebootDueSinceMs?: number;
  /** A reboot is due that no run does. */
  readonly rebootLeft?: boolean;
  readonly packages?: number;
  readonly security?: number;
  readonly securitySinceMs?: number;
  readonly held?: boolean;
  readonly patchedAtMs?: number;
  /** The longest time from the publication of a security fix until it was in use, for the last ones installed. */
  readonly exposureMs?: number;
}
