/** Finds the holds that were set after a plan was made. Such a plan can no longer start, and the timer skips those machines. */
import { listPlannedMachines, type Plan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { formatShortList } from '../../../model/text/format.ts';
import type { WebUiStoredData } from '../../page-data.ts';

/** Returns a sentence, or `undefined` if no machine of the plan is on hold. */
export function describeLaterHolds(plan: Plan, { inventory }: WebUiStoredData): string | undefined {
  const rows = valueOrDefault(inventory, undefined)?.rows ?? [];
  const onHold = new Set(rows.flatMap(({ title, hold }) => (hold === undefined ? [] : title)));
  const held = listPlannedMachines(plan).filter((title) => onHold.has(title));
  if (held.length === 0) return undefined;
  return `Since this plan was made, a hold has excluded ${formatShortList(held)}.`;
}
