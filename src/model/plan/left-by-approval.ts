/** Reads from a plan which updates it leaves out because it keeps to the versions of an approval. */
import { isLeftOutByApproval } from '../packages/approved-versions.ts';
import type { WithheldUpdate } from '../packages/package-set.ts';
import type { Plan } from './plan.ts';

export interface UpdatesLeftByApproval {
  readonly subject: string;
  readonly withheld: readonly WithheldUpdate[];
}

export function listUpdatesLeftByApproval({ nodePlans, machines = [], skippedMachines }: Plan): readonly UpdatesLeftByApproval[] {
  return [
    ...[...nodePlans, ...machines].map(({ node, set }) => ({ subject: node, withheld: set?.withheld?.filter(isLeftOutByApproval) ?? [] })),
    ...skippedMachines.map(({ subject, leftByApproval = [] }) => ({ subject, withheld: leftByApproval })),
  ].filter(({ withheld }) => withheld.length > 0);
}

/** Such a plan is not what `proxroll plan` shows, so it is never offered for a start or an approval. */
export function isLimitedByApproval(plan: Plan): boolean {
  return listUpdatesLeftByApproval(plan).length > 0;
}

/** Such a plan is not offered for approval, because the timer would refuse the full one once an obstacle has gone. */
export function isPartialPlan(plan: Plan): boolean {
  return plan.skipsBlockedWork === true || isLimitedByApproval(plan);
}
