/** Reads from a plan what it leaves out because it keeps to an approval. */
import { isLeftOutByApproval } from '../packages/approved-versions.ts';
import type { WithheldUpdate } from '../packages/package-set.ts';
import { type Plan, listPlannedTurns, getTurnMachine } from './plan.ts';

export interface UpdatesLeftByApproval {
  readonly subject: string;
  readonly withheld: readonly WithheldUpdate[];
}

export function listUpdatesLeftByApproval(plan: Plan): readonly UpdatesLeftByApproval[] {
  return [
    ...listPlannedTurns(plan).map((turn) => ({
      subject: getTurnMachine(turn),
      withheld: turn.set?.withheld?.filter(isLeftOutByApproval) ?? [],
    })),
    ...plan.skippedMachines.map(({ subject, leftByApproval = [] }) => ({ subject, withheld: leftByApproval })),
  ].filter(({ withheld }) => withheld.length > 0);
}

/** Lists the guests and other machines whose restart or whole turn is left out. */
export function listMachinesLackingApproval({ machines = [], skippedMachines }: Plan): readonly string[] {
  return [
    ...machines.filter(({ lacksApproval }) => lacksApproval).map(({ machine }) => machine),
    ...skippedMachines.filter(({ lacksApproval }) => lacksApproval).map(({ subject }) => subject),
  ];
}

/** Such a plan is not what `proxroll plan` shows, so it is never offered for a start or an approval. */
export function isLimitedByApproval(plan: Plan): boolean {
  return listUpdatesLeftByApproval(plan).length > 0 || listMachinesLackingApproval(plan).length > 0;
}

/** Such a plan is not offered for approval, because the timer would refuse the full one once an obstacle has gone. */
export function isPartialPlan(plan: Plan): boolean {
  return plan.skipsBlockedWork === true || isLimitedByApproval(plan);
}
