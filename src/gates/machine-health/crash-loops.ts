/**
 * Counts the crashes of services, containers and ports across the polls of a verification. A restart can take 100 ms, so a poll nearly
 * always finds a crashing service running, and only its restart count shows the truth.
 */
import { minLoopCrashes } from '../../model/health/workload.ts';

export interface WatchSubject {
  /** Such as `service nginx.service`. */
  readonly label: string;
  readonly isPort?: boolean;
}

export interface WatchSample extends WatchSubject {
  readonly isUp: boolean;
  /** True if its crashes would be no evidence against the update. */
  readonly isExcused?: boolean;
  readonly restarts: number;
  /** How long it has been up. A port has no age, and is watched only once it has closed again. */
  readonly ageMs?: number;
  /** Changes with each start of something that has no restart count. */
  readonly generation?: number | undefined;
}

interface CrashHistory {
  readonly last: WatchSample;
  readonly countedRestarts: number;
  readonly seenOutages: number;
  readonly upSinceMs: number;
  readonly firstCrashMs: number | undefined;
  readonly lastCrashMs: number | undefined;
}

export type CrashHistories = ReadonlyMap<string, CrashHistory>;

export const steadyAfterMs = 60_000;
export const steadyAfterCrashesMs = 2 * 60_000;
/** An application may restart many times while its database starts. */
const crashLoopAfterMs = 3 * 60_000;
/** Restarts that are further apart are no crash loop. */
export const maxCrashIntervalMs = 2 * 60 * 60_000;

/** What is missing from the samples could not be read, and keeps its history. */
export function recordSamples(
  histories: CrashHistories,
  samples: readonly WatchSample[],
  atMs: number,
  isBooting: boolean,
): CrashHistories {
  const updated = samples.map((sample): [string, CrashHistory] => {
    const known = histories.get(sample.label);
    const last = known?.last ?? sample;
    const restarts = Math.max(0, sample.restarts - last.restarts);
    const isOutage = last.isUp && (!sample.isUp || sample.generation !== last.generation);
    const crashMs = restarts > 0 || isOutage ? atMs : undefined;
    const history = {
      last: sample,
      countedRestarts: (known?.countedRestarts ?? 0) + restarts,
      seenOutages: (known?.seenOutages ?? 0) + Number(isOutage),
      upSinceMs: sample.isUp ? (crashMs ?? known?.upSinceMs ?? atMs - (sample.ageMs ?? 0)) : atMs,
      firstCrashMs: isBooting ? undefined : (known?.firstCrashMs ?? crashMs),
      lastCrashMs: crashMs ?? known?.lastCrashMs,
    };
    return [sample.label, history];
  });
  return new Map([...histories, ...updated]);
}

/** One crash may show in both counts. */
function countCrashes({ countedRestarts, seenOutages }: CrashHistory): number {
  return Math.max(countedRestarts, seenOutages);
}

function getSteadyAtMs(history: CrashHistory): number {
  const { last, upSinceMs } = history;
  if (last.ageMs === undefined && countCrashes(history) === 0) return Number.NEGATIVE_INFINITY;
  return upSinceMs + (Math.max(last.restarts, countCrashes(history)) >= 2 ? steadyAfterCrashesMs : steadyAfterMs);
}

function isSteady(history: CrashHistory, atMs: number): boolean {
  return atMs >= getSteadyAtMs(history);
}

/** Returns how much longer everything that is up must stay up. */
export function getTimeUntilSteadyMs(histories: CrashHistories, atMs: number): number {
  return [...histories.values()].reduce((most, history) => Math.max(most, history.last.isUp ? getSteadyAtMs(history) - atMs : 0), 0);
}

export function hasSeenCrash(histories: CrashHistories): boolean {
  return [...histories.values()].some((history) => countCrashes(history) > 0);
}

function listLabels(histories: CrashHistories, matches: (history: CrashHistory) => boolean): readonly string[] {
  return [...histories].flatMap(([label, history]) => (matches(history) ? label : []));
}

/** Lists what is up, but not yet for long enough. */
export function listUnsteady(histories: CrashHistories, atMs: number): readonly string[] {
  return listLabels(histories, (history) => history.last.isUp && !isSteady(history, atMs));
}

/** Lists what has crashed this often, and has not run steadily since. */
export function listCrashing(histories: CrashHistories, atMs: number, minCrashes = minLoopCrashes): readonly WatchSubject[] {
  return [...histories.values()].flatMap((history) =>
    countCrashes(history) >= minCrashes && !isSteady(history, atMs) ? history.last : [],
  );
}

/** Lists what has kept crashing for so long that more waiting is pointless. */
export function listCrashLoops(histories: CrashHistories): readonly string[] {
  return listLabels(histories, (history) => {
    const { firstCrashMs = Infinity, lastCrashMs = 0 } = history;
    return countCrashes(history) >= minLoopCrashes && lastCrashMs - firstCrashMs >= crashLoopAfterMs;
  });
}

export function describeCrashing({ label, isPort }: WatchSubject): string {
  return `${label} keeps ${isPort === true ? 'closing' : 'crashing'}`;
}
