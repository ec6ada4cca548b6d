/**
 * Which guest goes to which node, if each node has limited room and not every guest may go everywhere. Deterministic: quick rules of thumb come
 * first; if all of them fail, a bounded search decides.
 */
import { compareNames } from '../text/compare-names.ts';

export interface PackingItem {
  readonly id: number;
  readonly bytes: number;
  readonly allowed: readonly string[];
}

export interface PackingBin {
  readonly name: string;
  readonly roomBytes: number;
}

export interface PackingResult {
  /** The bin's name by parcel id. */
  readonly placed: ReadonlyMap<number, string>;
  readonly unplaced: readonly PackingItem[];
  /** False if the search gave up before it had tried everything: a packing may exist then. */
  readonly exhausted: boolean;
}

/** How many placements the search may try: a fraction of a second of CPU. */
const maxSearchSteps = 200_000;

/** @returns a packing of all parcels if one is found, else the one with the most bytes placed */
export function packIntoBins(parcels: readonly PackingItem[], bins: readonly PackingBin[]): PackingResult {
  const bySize = [...parcels].sort((a, b) => b.bytes - a.bytes || a.allowed.length - b.allowed.length || a.id - b.id);
  const byChoice = [...parcels].sort((a, b) => a.allowed.length - b.allowed.length || b.bytes - a.bytes || a.id - b.id);
  let best: PackingResult | undefined;
  for (const order of [bySize, byChoice])
    for (const prefer of [preferEmptiest, preferFullest]) {
      const packing = packGreedily(order, bins, prefer);
      if (packing.unplaced.length === 0) return packing;
      if (best === undefined || sumBytes(packing.unplaced) < sumBytes(best.unplaced)) best = packing;
    }
  // More than all rooms together can hold, or a parcel that fits nowhere: nothing to search for.
  if (best === undefined || isClearlyInfeasible(parcels, bins))
    return { ...(best ?? { placed: new Map(), unplaced: [] }), exhausted: true };
  const found = searchExhaustively(bySize, bins);
  return found.placed === undefined ? { ...best, exhausted: found.exhausted } : { placed: found.placed, unplaced: [], exhausted: true };
}

type BinPreference = (a: number, b: number) => number;
const preferEmptiest: BinPreference = (a, b) => b - a;
/** Fills the fullest first, which keeps room for large guests. */
const preferFullest: BinPreference = (a, b) => a - b;

function packGreedily(order: readonly PackingItem[], bins: readonly PackingBin[], prefer: BinPreference): PackingResult {
  const room = new Map(bins.map((bin) => [bin.name, bin.roomBytes]));
  const placed = new Map<number, string>();
  const unplaced: PackingItem[] = [];
  for (const parcel of order) {
    const target = parcel.allowed
      .filter((name) => (room.get(name) ?? -1) >= parcel.bytes)
      .sort((a, b) => prefer(room.get(a) ?? 0, room.get(b) ?? 0) || compareNames(a, b))[0];
    if (target === undefined) unplaced.push(parcel);
    else {
      placed.set(parcel.id, target);
      room.set(target, (room.get(target) ?? 0) - parcel.bytes);
    }
  }
  return { placed, unplaced: unplaced.sort((a, b) => b.bytes - a.bytes || a.id - b.id), exhausted: false };
}

function isClearlyInfeasible(parcels: readonly PackingItem[], bins: readonly PackingBin[]): boolean {
  const room = new Map(bins.map((bin) => [bin.name, bin.roomBytes]));
  const total = bins.reduce((sum, bin) => sum + Math.max(0, bin.roomBytes), 0);
  return sumBytes(parcels) > total || parcels.some((parcel) => !parcel.allowed.some((name) => (room.get(name) ?? -1) >= parcel.bytes));
}

/** Depth first, largest parcel first. Parcels of equal size and choice are tried in one order of bins only. */
function searchExhaustively(
  order: readonly PackingItem[],
  bins: readonly PackingBin[],
): { readonly placed?: ReadonlyMap<number, string>; readonly exhausted: boolean } {
  const room = new Map(bins.map((bin) => [bin.name, bin.roomBytes]));
  const place = new Map(bins.map((bin, index) => [bin.name, index]));
  const placed = new Map<number, string>();
  let steps = 0;
  const next = (index: number): boolean => {
    const parcel = order[index];
    if (parcel === undefined) return true;
    const before = order[index - 1];
    const twin =
      before !== undefined && before.bytes === parcel.bytes && hasSameAllowedBins(before, parcel)
        ? (place.get(placed.get(before.id) ?? '') ?? 0)
        : 0;
    for (const name of parcel.allowed) {
      const free = room.get(name) ?? -1;
      if (free < parcel.bytes || (place.get(name) ?? 0) < twin) continue;
      if (++steps > maxSearchSteps) return false;
      placed.set(parcel.id, name);
      room.set(name, free - parcel.bytes);
      if (next(index + 1)) return true;
      room.set(name, free);
      placed.delete(parcel.id);
    }
    return false;
  };
  const found = next(0);
  return found ? { placed, exhausted: true } : { exhausted: steps <= maxSearchSteps };
}

function hasSameAllowedBins(a: PackingItem, b: PackingItem): boolean {
  return a.allowed.length === b.allowed.length && a.allowed.every((name, index) => name === b.allowed[index]);
}

function sumBytes(parcels: readonly PackingItem[]): number {
  return parcels.reduce((sum, parcel) => sum + parcel.bytes, 0);
}
