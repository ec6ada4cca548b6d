/**
 * Finds the changes of the wall clock by comparing it with the kernel's uptime, which nobody can set. The uptime starts again when the
 * local node boots, and the uptime of another node that stayed up then bridges the gap.
 */
import type { ClockChange, Timeline } from './age.ts';

export interface KernelUptime {
  readonly bootId: string;
  readonly uptimeMs: number;
}

/** The boot of another node. */
export interface PeerBoot {
  readonly bootId: string;
  /** The local node's uptime when the other node booted. It is negative if the other node booted first. */
  readonly atUptimeMs: number;
  /** `atUptimeMs` may be wrong by this much in either direction. */
  readonly errorMs: number;
}

/** What a journal entry records beside the wall-clock time. */
export interface ClockStamp extends KernelUptime {
  /** The boots that were first seen, or measured more precisely, since the previous entry. */
  readonly peerBoots?: readonly PeerBoot[];
}

export interface ClockReading {
  readonly atMs: number;
  readonly stamp?: ClockStamp | undefined;
}

/** A stretch of one boot in which the wall clock was not set. */
export interface ClockPeriod {
  /** `atMs` is the time of the boot by this period's wall clock. */
  readonly boot?: { readonly id: string; readonly atMs: number };
  readonly timesMs: readonly number[];
  /** All boots of other nodes that have been measured during this boot of the local node. */
  readonly peerBoots: readonly PeerBoot[];
}

/** The wall clock and the uptime are not read at the same instant, so a smaller difference is no change. */
const toleranceMs = 1000;

/** A reboot counts as bridged only if the other node's uptime was measured at least this precisely. */
const maxBridgeErrorMs = 15_000;

/** Returns the periods after one more reading. */
export function addClockReading(periods: readonly ClockPeriod[], { atMs, stamp }: ClockReading): readonly ClockPeriod[] {
  const last = periods.at(-1);
  const boot = stamp && { id: stamp.bootId, atMs: atMs - stamp.uptimeMs };
  const isSameBoot = last !== undefined && last.boot?.id === boot?.id;
  const peerBoots = [...(isSameBoot ? last.peerBoots : []), ...(stamp?.peerBoots ?? [])];
  // Without an uptime, a change shows only as a time that lies before the previous one.
  const isSteady = boot === undefined ? atMs >= (last?.timesMs.at(-1) ?? 0) : Math.abs(boot.atMs - (last?.boot?.atMs ?? 0)) < toleranceMs;
  if (isSameBoot && isSteady) return [...periods.slice(0, -1), { ...last, timesMs: [...last.timesMs, atMs], peerBoots }];
  return [...periods, { ...(boot && { boot }), timesMs: [atMs], peerBoots }];
}

export function buildTimeline(periods: readonly ClockPeriod[], now: ClockReading): Timeline {
  // Whether the clock has changed depends only on the first and last time of each period, so the others are rarely copied.
  const outline = periods.map((period) => ({ ...period, timesMs: [...period.timesMs.slice(0, 1), ...period.timesMs.slice(-1)] }));
  const timeline = buildRecordedTimeline(addClockReading(outline, now), now.atMs);
  return timeline.clockChanges.length === 0 ? timeline : buildRecordedTimeline(addClockReading(periods, now), now.atMs);
}

/** Builds the timeline as it was at the latest reading of `periods`, which showed the time `nowMs`. */
export function buildRecordedTimeline(periods: readonly ClockPeriod[], nowMs: number): Timeline {
  const clockChanges = periods.flatMap((after, index): readonly ClockChange[] => {
    const before = periods[index - 1];
    return before === undefined ? [] : [{ ...measureJump(before, after), timesBeforeMs: before.timesMs, timesAfterMs: after.timesMs }];
  });
  const isUnchanged = clockChanges.every(({ jumpMs, isCertain }) => jumpMs === 0 && isCertain);
  return { nowMs, clockChanges: isUnchanged ? [] : clockChanges };
}

function measureJump(before: ClockPeriod, after: ClockPeriod): Pick<ClockChange, 'jumpMs' | 'isCertain'> {
  const firstAfterMs = after.timesMs[0] ?? 0;
  const gapMs = firstAfterMs - (before.timesMs.at(-1) ?? 0);
  if (before.boot === undefined || after.boot === undefined) return { jumpMs: Math.min(0, gapMs), isCertain: false };
  const shiftMs = after.boot.atMs - before.boot.atMs;
  if (before.boot.id === after.boot.id) return { jumpMs: shiftMs, isCertain: true };
  // A node in a container gets a new boot id but keeps the uptime of its host, which then says nothing about the gap.
  if (Math.abs(shiftMs) < toleranceMs) return { jumpMs: Math.min(0, gapMs), isCertain: false };
  const bridge = findBestBridge(before.peerBoots, after.peerBoots);
  // At least the new uptime has passed. How long the node was down is known only from the wall clock.
  if (bridge === undefined) return { jumpMs: Math.min(0, gapMs - (firstAfterMs - after.boot.atMs)), isCertain: false };
  const jumpMs = shiftMs - bridge.betweenBootsMs;
  return { jumpMs: Math.min(gapMs, Math.abs(jumpMs) <= bridge.errorMs ? 0 : jumpMs), isCertain: bridge.errorMs <= maxBridgeErrorMs };
}

/** Measures the real time between two boots of the local node, by a node that stayed up from one to the other. */
function findBestBridge(
  before: readonly PeerBoot[],
  after: readonly PeerBoot[],
): { readonly betweenBootsMs: number; readonly errorMs: number } | undefined {
  const earlierById = new Map(before.map((peer) => [peer.bootId, peer]));
  const bridges = after.flatMap(({ bootId, atUptimeMs, errorMs }) => {
    const earlier = earlierById.get(bootId);
    return earlier === undefined ? [] : [{ betweenBootsMs: earlier.atUptimeMs - atUptimeMs, errorMs: earlier.errorMs + errorMs }];
  });
  return bridges.sort((a, b) => a.errorMs - b.errorMs)[0];
}
