import TinyQueue from 'tinyqueue';

/** Items of equal cost leave in the order in which they came, so that a run which solves the rest again makes the planned moves. */
export function createCheapestFirstQueue<T>(getCost: (item: T) => number): { push(item: T): void; pop(): T | undefined } {
  const queue = new TinyQueue<{ readonly item: T; readonly order: number }>(
    [],
    (one, other) => getCost(one.item) - getCost(other.item) || one.order - other.order,
  );
  let count = 0;
  return { push: (item) => queue.push({ item, order: count++ }), pop: () => queue.pop()?.item };
}
