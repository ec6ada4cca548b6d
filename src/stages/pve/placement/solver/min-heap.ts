/** A priority queue that returns the smallest item first, and equal items in insertion order. */
export class MinHeap<T> {
  readonly #compare: (one: T, other: T) => number;
  readonly #items: { readonly item: T; readonly order: number }[] = [];
  #count = 0;

  constructor(compare: (one: T, other: T) => number) {
    this.#compare = compare;
  }

  push(item: T): void {
    const items = this.#items;
    items.push({ item, order: this.#count++ });
    for (let index = items.length - 1; index > 0;) {
      const parent = (index - 1) >> 1;
      if (!this.#isBefore(index, parent)) break;
      this.#swap(index, parent);
      index = parent;
    }
  }

  pop(): T | undefined {
    const items = this.#items;
    const [first] = items;
    const end = items.pop();
    if (first === undefined || end === undefined) return undefined;
    if (items.length === 0) return first.item;
    items[0] = end;
    for (let index = 0; ;) {
      const left = 2 * index + 1;
      const next = left + 1 < items.length && this.#isBefore(left + 1, left) ? left + 1 : left;
      if (next >= items.length || !this.#isBefore(next, index)) return first.item;
      this.#swap(next, index);
      index = next;
    }
  }

  #isBefore(a: number, b: number): boolean {
    const [one, other] = [this.#items[a], this.#items[b]];
    if (one === undefined || other === undefined) return false;
    const order = this.#compare(one.item, other.item);
    return order < 0 || (order === 0 && one.order < other.order);
  }

  #swap(a: number, b: number): void {
    const [one, other] = [this.#items[a], this.#items[b]];
    if (one === undefined || other === undefined) return;
    [this.#items[a], this.#items[b]] = [other, one];
  }
}
