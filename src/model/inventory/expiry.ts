/** Begins and ends the holds, and ends the dismissals, whose date has passed, because the stored files only learn of that at the next refresh. */
import type { MachineProblem } from '../records/open-problems.ts';
import type { Inventory, InventoryRow } from './inventory.ts';

export function applyHoldDates(inventory: Inventory, nowMs: number): Inventory {
  const rows = inventory.rows.map((row) => applyRowHoldDates(row, nowMs));
  return rows.every((row, index) => row === inventory.rows[index]) ? inventory : { ...inventory, rows };
}

function applyRowHoldDates(row: InventoryRow, nowMs: number): InventoryRow {
  if ((row.hold?.untilMs ?? Infinity) <= nowMs) return applyRowHoldDates(releaseHold(row), nowMs);
  if (row.plannedHold === undefined || row.plannedHold.fromMs > nowMs) return row;
  const {
    plannedHold: { fromMs: _begun, ...hold },
    ...rest
  } = row;
  return applyRowHoldDates({ hold, ...rest }, nowMs);
}

/** The hold was the reason for the skip. The next refresh finds any other. */
export function releaseHold({ hold: _hold, skipReason: _reason, ...row }: InventoryRow): InventoryRow {
  return row;
}

/** A choice is listed only while it is dismissed. */
export function endExpiredDismissals(problems: readonly MachineProblem[], nowMs: number): readonly MachineProblem[] {
  const isExpired = ({ dismissal }: MachineProblem): boolean => (dismissal?.untilMs ?? Infinity) <= nowMs;
  if (!problems.some(isExpired)) return problems;
  return problems.flatMap((problem) => {
    const { dismissal: _dismissal, ...open } = problem;
    if (!isExpired(problem)) return problem;
    return problem.facts?.isChoice === true ? [] : open;
  });
}
