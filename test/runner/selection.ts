/** Decides which test files run, and in which process. */

export interface TestFile {
  /** The path from the root of the repository. */
  readonly path: string;
  readonly source: string;
  /** The recorded duration. A new file has none. */
  readonly seconds: number | undefined;
}

/** Every process runs a share of this file's tests, because they take too long for one. It is always in the quick tier. */
export const goldenLogsPath = 'test/golden/golden.test.ts';

/** These files are in the quick tier however long they take. */
const alwaysQuickPaths = [goldenLogsPath, 'test/lab/application-verdicts.test.ts'];

/** The quick tier leaves out the files that are recorded with a longer duration. */
const maxQuickSeconds = 2;

const assumedSeconds = 0.5;
const maxUnrecordedFiles = 20;

/** Each process loads proxroll again. But an interrupted `./build.sh test all` repeats a whole group, so none should run for long. */
const maxGroupSeconds = 300;

/** Matches the source of a test file that starts a browser or an sshd, or uses the site with 16 nodes. */
const heavyFixturePattern = /\blaunchBrowser\(|\bSshd\.start\(|\bsiteNames\b|['"]ceph-cluster['"]/;

export function isInQuickTier({ path, source, seconds = assumedSeconds }: TestFile): boolean {
  return alwaysQuickPaths.includes(path) || (seconds <= maxQuickSeconds && !heavyFixturePattern.test(source));
}

/**
 * Returns the reasons to record the durations again. A file's time is compared with the others', so a slow machine gives no reason.
 *
 * @param measured The seconds of each file in a run of all of them.
 */
export function findStaleDurations(files: readonly TestFile[], measured: Readonly<Record<string, number>>): readonly string[] {
  const sum = (getSeconds: (file: TestFile) => number | undefined) => files.reduce((total, file) => total + (getSeconds(file) ?? 0), 0);
  const slowdown = Math.max(1, sum(({ path }) => measured[path]) / sum(({ seconds }) => seconds));
  const unrecorded = files.filter(({ seconds }) => seconds === undefined);
  const tooSlow = files.filter(
    (file) => isInQuickTier(file) && !alwaysQuickPaths.includes(file.path) && (measured[file.path] ?? 0) > 3 * maxQuickSeconds * slowdown,
  );
  return [
    ...(unrecorded.length > maxUnrecordedFiles ? [`${unrecorded.length} test files have no recorded duration`] : []),
    ...tooSlow.map(({ path }) => `${path} is in the quick tier, but took ${measured[path]} s`),
  ];
}

/** Returns true if `filter` is the file's path or one of its folders. */
export function isWithinPath({ path }: TestFile, filter: string): boolean {
  return path === filter || path.startsWith(`${filter}/`);
}

/**
 * Deals the files into groups of similar duration, the longest file first.
 *
 * @returns the paths for each process. The golden logs come first, so that the time to load and optimize proxroll is not recorded for
 * a short file.
 */
export function balanceGroups(files: readonly TestFile[], cores: number): readonly (readonly string[])[] {
  const getSeconds = ({ seconds }: TestFile): number => Math.max(seconds ?? assumedSeconds, 0.01);
  const totalSeconds = files.reduce((sum, file) => sum + getSeconds(file), 0);
  const length = cores * Math.ceil(totalSeconds / (cores * maxGroupSeconds));
  const groups = Array.from({ length }, () => ({ seconds: 0, paths: [] as string[] }));
  const shared = files.filter(({ path }) => path === goldenLogsPath);
  for (const file of files.filter((other) => !shared.includes(other)).sort((a, b) => getSeconds(b) - getSeconds(a))) {
    const shortest = groups.reduce((best, group) => (group.seconds < best.seconds ? group : best));
    shortest.seconds += getSeconds(file);
    shortest.paths.push(file.path);
  }
  return groups.map(({ paths }) => [...shared.map(({ path }) => path), ...paths.sort()]).filter((paths) => paths.length > 0);
}
