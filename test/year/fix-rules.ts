/** Judges how long security fixes took to come into use. Only a machine's own obstacles stop its clock. */
import { dayMs, getDayNumber, hourMs, isFirstSunday, isSunday } from './local-time.ts';
import {
  holdsAt,
  includesMachine,
  isNode,
  type Condition,
  type Exposure,
  type Interval,
  type Observations,
  type Sample,
} from './observations.ts';
import { kernelPackage } from './repositories.ts';
import { getWindowStartMs, listDays, windowMs } from './schedules.ts';

/** Returns the days begun until each fix was in use, for the work that needs no approval. */
export function measureFixDays(seen: Observations, of: 'guests' | 'nodes'): readonly Sample[] {
  return seen.exposures
    .filter(({ machine, needsApproval }) => !needsApproval && isNode(machine) === (of === 'nodes'))
    .map((exposure) => {
      const obstacles = listObstacles(seen, exposure);
      const excused = of === 'guests' ? obstacles : [...obstacles, ...listLostWeeks(seen, exposure, obstacles)];
      const value = Math.ceil(measureUncoveredMs({ ...exposure, untilMs: Math.min(exposure.untilMs, seen.endMs) }, excused) / dayMs);
      return { atMs: exposure.fromMs, untilMs: exposure.untilMs, value, text: `${describeExposure(exposure)} for ${value} days` };
    });
}

/** Counts the windows that passed although the fix was approved for them and the machine had no obstacle. */
export function countMissedWindows(seen: Observations): readonly Sample[] {
  return seen.exposures
    .filter(({ needsApproval }) => needsApproval)
    .flatMap((exposure) => {
      const obstacles = listObstacles(seen, exposure);
      const missed = listPassedSundays(seen, exposure).filter(
        (day) => isApprovedOn(seen, exposure, day) && !isWindowLost(day, obstacles) && !isReplacedSinceApproval(seen, exposure, day),
      );
      const text = `${describeExposure(exposure)} after an approved window`;
      return missed.slice(0, 1).map((day) => ({ atMs: getWindowStartMs(day), value: missed.length, text }));
    });
}

/** Lists the times at which a fix is overdue, whatever the cause. The owner must then be able to see that. */
export function listOverdueFixes(seen: Observations): readonly Exposure[] {
  return seen.exposures.flatMap((exposure) => {
    const { fromMs, untilMs } = exposure;
    const dueMs = getDueMs(seen, exposure);
    const isIntended = listObstacles(seen, exposure).some(
      (one) => one.kind === 'circumstance' && one.fromMs < untilMs && one.untilMs > fromMs,
    );
    return dueMs < untilMs && !isIntended ? [{ ...exposure, fromMs: dueMs }] : [];
  });
}

function getDueMs(seen: Observations, exposure: Exposure): number {
  const { machine, fromMs, needsApproval } = exposure;
  const day = listPassedSundays(seen, exposure).find((sunday) => !needsApproval || isApprovedOn(seen, exposure, sunday));
  const windowEndMs = day === undefined ? Infinity : getWindowStartMs(day) + windowMs;
  return isNode(machine) || needsApproval ? windowEndMs : fromMs + 4 * dayMs;
}

/** The owner has changed what the plan would disrupt, or a machine that the plan had to skip can be patched again. */
export function isApprovalOutdated({ conditions }: Observations, approvedAtMs: number, atMs: number): boolean {
  const isBetween = (ms: number): boolean => ms > approvedAtMs && ms <= atMs;
  return conditions.some(({ changesPlan, preventsUpdate = [], fromMs, untilMs }) =>
    changesPlan === true
      ? isBetween(fromMs) || isBetween(untilMs)
      : preventsUpdate.length > 0 && fromMs < approvedAtMs && isBetween(untilMs),
  );
}

export function describeExposure({ machine, fix, goal }: Exposure): string {
  return `${machine} has not ${goal === 'installed' ? 'installed' : 'used'} the fix for ${fix}`;
}

/** An approval covers what the morning's refresh has found. It applies from the next monthly start, and then until its work is done. */
function isApprovedOn(seen: Observations, exposure: Exposure, day: number): boolean {
  const startMs = getWindowStartMs(day);
  const approvedAtMs = seen.approvalsMs.filter((atMs) => atMs < startMs).at(-1);
  return (
    approvedAtMs !== undefined &&
    approvedAtMs > exposure.fromMs &&
    listDays(getDayNumber(approvedAtMs) + 1, day).some(isFirstSunday) &&
    !isApprovalOutdated(seen, approvedAtMs, startMs)
  );
}

/** Debian's repositories keep only the newest version, which nobody has approved. Proxmox keeps its older kernels. */
function isReplacedSinceApproval({ approvalsMs, exposures }: Observations, { machine, fix }: Exposure, day: number): boolean {
  const startMs = getWindowStartMs(day);
  const approvedAtMs = approvalsMs.filter((atMs) => atMs < startMs).at(-1) ?? Infinity;
  const releases = exposures.filter((other) => other.machine === machine && other.fix === fix);
  return isNode(machine) && fix !== kernelPackage && releases.some(({ fromMs }) => fromMs > approvedAtMs && fromMs < startMs);
}

function listObstacles({ conditions }: Observations, { machine, goal }: Exposure): readonly Condition[] {
  return conditions.filter(
    ({ preventsUpdate, preventsRestart }) =>
      includesMachine(preventsUpdate, machine) || (goal === 'in use' && includesMachine(preventsRestart, machine)),
  );
}

function listPassedSundays({ endMs }: Observations, { fromMs, untilMs }: Interval): readonly number[] {
  const lastMs = Math.min(untilMs, endMs);
  return listDays(getDayNumber(fromMs) + 1, getDayNumber(lastMs)).filter(
    (day) => isSunday(day) && getWindowStartMs(day) + windowMs + hourMs < lastMs,
  );
}

/** An obstacle that ends in the window's first hour leaves enough time. */
function isWindowLost(day: number, obstacles: readonly Interval[]): boolean {
  return obstacles.some((obstacle) => [hourMs, windowMs].some((afterMs) => holdsAt(obstacle, getWindowStartMs(day) + afterMs)));
}

/** After an obstacle has taken a node's window, the owner's settings forbid the work until the next one. */
function listLostWeeks(seen: Observations, exposure: Exposure, obstacles: readonly Interval[]): readonly Interval[] {
  return listPassedSundays(seen, exposure)
    .filter((day) => isWindowLost(day, obstacles))
    .map((day) => ({ fromMs: getWindowStartMs(day), untilMs: getWindowStartMs(day + 7) }));
}

function measureUncoveredMs({ fromMs, untilMs }: Interval, covers: readonly Interval[]): number {
  let [totalMs, atMs] = [0, fromMs];
  for (const cover of [...covers].sort((a, b) => a.fromMs - b.fromMs)) {
    totalMs += Math.max(0, Math.min(cover.fromMs, untilMs) - atMs);
    atMs = Math.max(atMs, cover.untilMs);
  }
  return totalMs + Math.max(0, untilMs - atMs);
}
