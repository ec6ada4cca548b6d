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

/** Only `./build.sh test all` runs these checks of our own tools and broad samples. No regression test belongs in them. */
export const releaseOnlyPaths: readonly string[] = [
  'test/bench/bench.test.ts',
  'test/planted-bugs/planted.test.ts',
  'test/runner/resume.test.ts',
  'test/seed-generators/fixed-seeds.test.ts',
  'test/sim/runtime/replay-cache.test.ts',
  'test/tools/explore.test.ts',
  'test/year/weeks.test.ts',
];

/** The files that are recorded with a longer duration are in the slow tier. Lower this when `./build.sh test` outgrows ten minutes. */
const maxQuickSeconds = 5;

const assumedSeconds = 0.5;
const maxUnrecordedFiles = 20;

/** An interrupted `./build.sh test all` repeats a whole group, so none of its groups should run for long. */
const maxGroupSeconds = 300;

/** Matches the source of a test file that starts a browser or an sshd, or uses the site with 16 nodes. */
const heavyFixturePattern = /\blaunchBrowser\(|\bSshd\.start\(|\bsiteNames\b|['"]ceph-cluster['"]/;

/** Matches the source of a test file that needs root, or a program that only the slow tier installs. It would be skipped without them. */
const extraNeedsPattern = /\bprocess\.getuid\b|\bwithoutSshd\b|\b(missing|skipUnlessInstalled)\((?!'(jq|curl|dpkg|apt-get)')/;

/** Matches the source of a test file that may read the manual. */
const manualPattern = /README|CHANGELOG|\.md\b|docs\/|docgen\//;

/** Returns true for a file of `./build.sh test`. The others are in the slow tier, apart from `releaseOnlyPaths`. */
export function isInQuickTier({ path, source, seconds = assumedSeconds }: TestFile): boolean {
  if (alwaysQuickPaths.includes(path)) return true;
  if (releaseOnlyPaths.includes(path) || seconds > maxQuickSeconds) return false;
  return !heavyFixturePattern.test(source) && !extraNeedsPattern.test(source);
}

/** Checkpoints ignore the manual, so such a file must run in every sitting of `./build.sh test all`. */
export function mayReadManual({ path, source }: TestFile): boolean {
  return /^test\/(docs|package|repository)\//.test(path) || manualPattern.test(source);
}

/**
 * Returns the reasons to record the durations again. A file's time is compared with the others', so a slow machine gives no reason.
 *
 * @param measured The seconds of each file in the last run.
 */
export function findStaleDurations(files: readonly TestFile[], measured: Readonly<Record<string, number>>): readonly string[] {
  const ran = files.filter(({ path }) => path in measured);
  const sum = (read: (file: TestFile) => number | undefined) => ran.reduce((total, file) => total + (read(file) ?? 0), 0);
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

function getSeconds({ seconds }: TestFile): number {
  return Math.max(seconds ?? assumedSeconds, 0.01);
}

/** Returns a multiple of `processes` that makes each group short enough to be repeated. */
export function countShortGroups(files: readonly TestFile[], processes: number): number {
  const totalSeconds = files.reduce((sum, file) => sum + getSeconds(file), 0);
  return processes * Math.ceil(totalSeconds / (processes * maxGroupSeconds));
}

/**
 * Deals the files into groups of similar duration, the longest file first.
 *
 * @returns the paths for each process. The golden logs come first, so that the time to load and optimize proxroll is not recorded for
 * a short file.
 */
export function balanceGroups(files: readonly TestFile[], count: number): readonly (readonly string[])[] {
  const groups = Array.from({ length: count }, () => ({ seconds: 0, paths: [] as string[] }));
  const shared = files.filter(({ path }) => path === goldenLogsPath);
  for (const file of files.filter((other) => !shared.includes(other)).sort((a, b) => getSeconds(b) - getSeconds(a))) {
    const shortest = groups.reduce((best, group) => (group.seconds < best.seconds ? group : best));
    shortest.seconds += getSeconds(file);
    shortest.paths.push(file.path);
  }
  return groups.map(({ paths }) => [...shared.map(({ path }) => path), ...paths.sort()]).filter((paths) => paths.length > 0);
}
