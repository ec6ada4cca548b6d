/**
 * Holds what the mover knows about each guest between rounds. The records last as long as one attempt at a step: whatever must survive a
 * restart is in the journal. All times are monotonic (`clock.elapsed()`).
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
  /** This is set while the guest has no valid target or is waiting for its storage. */
  blockedSinceMs?: number | undefined;
  /** A lost guest cannot be found or started, so the mover no longer waits for it. */
  isLost: boolean;

  /** Only a drain sets this. */
  pendingShutdown?: PendingShutdown | undefined;
  /** A drain sets this if Proxmox VE rejects the planned move that would free capacity on the guest's node. */
  isCapacityMoveRejected: boolean;
  /** A drain sets this to a description of the work that stopping the guest would interrupt. */
  blockingWork?: string | undefined;

  /** A return sets this when it gives up on the guest and leaves it where it is. */
  strandedReason?: string;
  /** A return sets this if the guest was stopped and then could not be moved. The guest is stranded once it runs again. */
  offlineMoveFailure?: string;
  /** A return sets this if the guest does not start on its home node. The guest then moves back to the node where it last ran. */
  homeStartFailure?: string;
  /** A return sets this each time it asks the HA manager to move the guest home. */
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
