/** Defines what an unfinished run stores about the rollback that takes over from it. */
import type { Plan } from '../plan/plan.ts';
import type { AcceptedFinding } from './acceptance.ts';
import type { Finding } from './finding.ts';
import type { Rollback, RollbackRequest } from './rollback.ts';

/** An admitted rollback that has no journal of its own yet. Any later process can begin its run from this. */
export interface RollbackHandover {
  readonly request: RollbackRequest;
  readonly rollback: Rollback;
  /** The plan and the findings describe the cluster as it will be once the unfinished run has ended. */
  readonly plan: Plan;
  readonly findings: readonly Finding[];
  /** The digest of the plan that the operator confirmed. */
  readonly approved?: string;
  readonly accepted?: readonly AcceptedFinding[];
  readonly by?: string;
  readonly reason?: string;
}
