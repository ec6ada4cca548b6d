/**
 * Tracks failed attempts, retry times and similar details for each guest while a node is drained or its guests return. The records are in
 * memory only and are discarded when the step is retried; anything that must survive a restart belongs in the journal. All times are
 * monotonic (`clock.elapsed()`).
 */
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import type { PauseError } from '../../../model/run/pause.ts';

export interface FailedMoveAttempt {
  readonly to: string;
  readonly why: string;
}

/** The guest has used up its shutdown attempts but may still stop, so the run waits until the deadline before it pauses. */
interface PendingShutdown {
  readonly move: GuestMove;
  readonly deadlineMs: number;
  readonly pause: PauseError;
}

export interface GuestMoveRecord {
  readonly vmid: number;
  failedAttempts: readonly FailedMoveAttempt[];
  /** No operation is started on the guest before this time. */
  retryAtMs: number;
  /** Set while the guest has no valid target or is waiting for its storage. */
  blockedSinceMs?: number | undefined;
  /** True if the guest cannot be found or started. The run then stops waiting for it. */
  isLost: boolean;

  /** Set during a drain while the guest is given extra time to shut down. */
  pendingShutdown?: PendingShutdown | undefined;
  /** True if this guest was meant to move to make room for drained guests, but Proxmox VE rejected that migration. */
  isCapacityMoveRejected: boolean;
  /** Describes the running work that stopping the guest would interrupt, and that the drain is waiting for. */
  blockingWork?: string | undefined;

  /** Why the run has given up on bringing the guest back to its home node. The guest is left where it is. */
  strandedReason?: string;
  /**
   * Why the guest could not be migrated back to its original node after it was shut down for that purpose. This becomes the
   * `strandedReason` once the guest is running again.
   */
  offlineMoveFailure?: string;
  /** Why the guest failed to start after returning to its home node. It is then moved back to the node where it last ran. */
  homeStartFailure?: string;
  /** When the HA manager was last asked to move the guest back to its home node. */
  haMoveRequestedAtMs?: number;
}

export class GuestMoveRecords {
  readonly #byVmid = new Map<number, GuestMoveRecord>();

  /** Returns the guest's record, which is created on first use. */
  get(vmid: number): GuestMoveRecord {
    const record = this.#byVmid.get(vmid) ?? { vmid, failedAttempts: [], retryAtMs: 0, isLost: false, isCapacityMoveRejected: false };
    this.#byVmid.set(vmid, record);
    return record;
  }

  hasFailed(vmid: number): boolean {
    return this.get(vmid).failedAttempts.length > 0;
  }

  list(): readonly GuestMoveRecord[] {
    return [...this.#byVmid.values()];
  }
}
