/** Does the same work on many machines: a few guests of each node at a time, and all nodes side by side. */
import { Semaphore } from 'async-mutex';
import type { Runtime } from './runtime.ts';

/** apt takes about 50 MB and a second of CPU in each guest. */
const guestsPerNode = 8;
/** Nodes and other machines have their own hardware. */
const otherMachinesAtOnce = 16;

export interface MachineWork<Item> {
  /** Completes the sentence "3 of 20 machines …". */
  readonly done: 'reached' | 'refreshed' | 'inspected' | 'planned';
  /** Returns the node on which a guest runs, and `undefined` for any other machine. */
  readonly getNode: (item: Item) => string | undefined;
}

export function mapMachines<Item, Result>(
  items: readonly Item[],
  { done, getNode }: MachineWork<Item>,
  { countMachines }: Pick<Runtime, 'countMachines'>,
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const queues = new Map<string | undefined, Semaphore>();
  const countOne = countMachines?.(done, items.length);
  return Promise.all(
    items.map((item) => {
      const node = getNode(item);
      const queue = queues.get(node) ?? new Semaphore(node === undefined ? otherMachinesAtOnce : guestsPerNode);
      queues.set(node, queue);
      return queue.runExclusive(() => work(item)).finally(countOne);
    }),
  );
}
