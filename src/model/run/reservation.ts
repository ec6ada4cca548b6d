/** What an unfinished run keeps other runs away from. `src/gates/run-control/reservations.ts` decides it. */
import type { HoldingRun } from '../schedules/schedule-status.ts';

export interface ReservedWork {
  /** True if no other run may start. */
  readonly isEverything: boolean;
  /** True if no other run may work on any node, or on the network between them. */
  readonly hasNodeWork: boolean;
  /** The nodes that are drained, unverified or suspect. Their guests are reserved too. */
  readonly nodes: readonly string[];
  readonly vmids: readonly number[];
  /** The titles of the reserved machines that are not guests. */
  readonly machines: readonly string[];
}

export type Reservation = HoldingRun & ReservedWork;
