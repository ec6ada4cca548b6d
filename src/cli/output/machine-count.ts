/** Counts the machines that a slow command has finished. */
import type { Runtime } from '../../engine/context/runtime.ts';

export interface MachineCount {
  readonly done: string;
  readonly finished: number;
  readonly total: number;
}

/** Stages that do the same work at the same time share one count. */
export function createMachineCounter(report: (count: MachineCount) => void): NonNullable<Runtime['countMachines']> {
  const counts = new Map<string, MachineCount>();
  const add = (done: string, finished: number, total: number): void => {
    const before = counts.get(done) ?? { finished: 0, total: 0 };
    const count = { done, finished: before.finished + finished, total: before.total + total };
    if (count.finished === count.total) counts.delete(done);
    else counts.set(done, count);
    if (count.total > 1) report(count);
  };
  return (done, total) => {
    if (total > 0) add(done, 0, total);
    return () => add(done, 1, 0);
  };
}

export function formatMachineCount({ done, finished, total }: MachineCount): string {
  return `${finished} of ${total} machines ${done}`;
}
