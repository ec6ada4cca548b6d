/**
 * Assigns guests to nodes when each node has limited capacity and each guest is allowed only on some nodes. The result is deterministic:
 * greedy heuristics are tried first, then a bounded search.
 */
import { compareNamesIgnoringCase } from '../text/compare-names.ts';

export interface BinPackingItem {
  readonly id: number;
  readonly bytes: number;
  readonly allowed: readonly string[];
}

export interface PackingBin {
  readonly name: string;
  readonly roomBytes: number;
}

export interface BinPackingResult {
  /** Maps the id of each placed item to the name of its bin. */
  readonly placed: ReadonlyMap<number, string>;
  readonly unplaced: readonly BinPackingItem[];
  /** False if the search hit its limit, in which case a complete packing may still exist. */
  readonly exhausted: boolean;
}

/** This limit keeps the search to a fraction of a second. */
const maxSearchSteps = 200_000;

/** Returns a packing of all items if one is found, and otherwise the packing that places the most bytes. */
export function packIntoBins(items: readonly BinPackingItem[], bins: readonly PackingBin[]): BinPackingResult {
  const bySize = [...items].sort((a, b) => b.bytes - a.bytes || a.allowed.length - b.allowed.length || a.id - b.id);
  const byFewestBins = [...items].sort((a, b) => a.allowed.length - b.allowed.length || b.bytes - a.bytes || a.id - b.id);
  let best: BinPackingResult | undefined;
  for (const order of [bySize, byFewestBins])
    for (const prefer of [preferEmptiest, preferFullest]) {
      const packing = packGreedily(order, bins, prefer);
      if (packing.unplaced.length === 0) return packing;
      if (best === undefined || sumBytes(packing.unplaced) < sumBytes(best.unplaced)) best = packing;
    }
  // Searching is pointless if the items exceed the total capacity or one of them fits nowhere.
  if (best === undefined || isClearlyInfeasible(items, bins)) return { ...(best ?? { placed: new Map(), unplaced: [] }), exhausted: true };
  const found = searchExhaustively(bySize, bins);
  return found.placed === undefined ? { ...best, exhausted: found.exhausted } : { placed: found.placed, unplaced: [], exhausted: true };
}

type BinPreference = (a: number, b: number) => number;
const preferEmptiest: BinPreference = (a, b) => b - a;
/** Prefers the bin with the least free space, which keeps room in the other bins for large items. */
const preferFullest: BinPreference = (a, b) => a - b;

function packGreedily(order: readonly BinPackingItem[], bins: readonly PackingBin[], prefer: BinPreference): BinPackingResult {
  const freeBytes = new Map(bins.map((bin) => [bin.name, bin.roomBytes]));
  const placed = new Map<number, string>();
  const unplaced: BinPackingItem[] = [];
  for (const item of order) {
    let target: string | undefined;
    let targetBytes = 0;
    for (const name of item.allowed) {
      const bytes = freeBytes.get(name) ?? -1;
      if (bytes < item.bytes) continue;
      if (target === undefined || (prefer(bytes, targetBytes) || compareNamesIgnoringCase(name, target)) < 0)
        [target, targetBytes] = [name, bytes];
    }
    if (target === undefined) unplaced.push(item);
    else {
      placed.set(item.id, target);
      freeBytes.set(target, (freeBytes.get(target) ?? 0) - item.bytes);
    }
  }
  return { placed, unplaced: unplaced.sort((a, b) => b.bytes - a.bytes || a.id - b.id), exhausted: false };
}

function isClearlyInfeasible(items: readonly BinPackingItem[], bins: readonly PackingBin[]): boolean {
  const freeBytes = new Map(bins.map((bin) => [bin.name, bin.roomBytes]));
  const total = bins.reduce((sum, bin) => sum + Math.max(0, bin.roomBytes), 0);
  return sumBytes(items) > total || items.some((item) => !item.allowed.some((name) => (freeBytes.get(name) ?? -1) >= item.bytes));
}

/**
 * Searches depth first, starting with the largest item. Interchangeable items are tried in only one order, which prunes symmetric
 * solutions.
 */
function searchExhaustively(
  order: readonly BinPackingItem[],
  bins: readonly PackingBin[],
): { readonly placed?: ReadonlyMap<number, string>; readonly exhausted: boolean } {
  const freeBytes = new Map(bins.map((bin) => [bin.name, bin.roomBytes]));
  const binIndex = new Map(bins.map((bin, index) => [bin.name, index]));
  const placed = new Map<number, string>();
  let steps = 0;
  const placeFrom = (index: number): boolean => {
    const item = order[index];
    if (item === undefined) return true;
    const previous = order[index - 1];
    const firstBinIndex =
      previous !== undefined && previous.bytes === item.bytes && hasSameAllowedBins(previous, item)
        ? (binIndex.get(placed.get(previous.id) ?? '') ?? 0)
        : 0;
    for (const name of item.allowed) {
      const free = freeBytes.get(name) ?? -1;
      if (free < item.bytes || (binIndex.get(name) ?? 0) < firstBinIndex) continue;
      if (++steps > maxSearchSteps) return false;
      placed.set(item.id, name);
      freeBytes.set(name, free - item.bytes);
      if (placeFrom(index + 1)) return true;
      freeBytes.set(name, free);
      placed.delete(item.id);
    }
    return false;
  };
  const found = placeFrom(0);
  return found ? { placed, exhausted: true } : { exhausted: steps <= maxSearchSteps };
}

function hasSameAllowedBins(a: BinPackingItem, b: BinPackingItem): boolean {
  return a.allowed.length === b.allowed.length && a.allowed.every((name, index) => name === b.allowed[index]);
}

function sumBytes(items: readonly BinPackingItem[]): number {
  return items.reduce((sum, item) => sum + item.bytes, 0);
}
