/**
 * Builds commands for rpm, apk, pacman and zypper, and parses their output. The parsers are based on recorded output, from apk 2.14 and 3.0.
 */
import { assertNotCliOption, readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import {
  rawQuery,
  nonEmptyLines,
  textQuery,
  createUnparsableOutputError,
  type Query,
  type CommandOutputOrigin,
} from '../../../clients/core/query.ts';
import { isValidPackageChange, isValidPackageName } from '../../../model/text/untrusted-text.ts';
import type { PackageChange, PackageSet } from '../../../model/packages/package-set.ts';
import type { InstalledVersion } from '../../../model/packages/rejected-installs.ts';
import type { Argv } from '../../../ports/shell.ts';

/** Says which part of an upgrade dnf or apk is to simulate or install. The default is all of it. */
export interface UpgradeRequest {
  /** The packages that keep their version. */
  readonly ignored?: readonly string[];
  /** Only these packages are upgraded, with what they need. apk is never asked for that, because it marks no security updates. */
  readonly chosen?: readonly string[];
  /** Lets dnf leave out an update that it cannot install, as apk always does. */
  readonly mayKeepBack?: boolean;
}

export interface RpmPackage {
  readonly name: string;
  /** The version includes the epoch, as in `1:1.26.3-1.fc41`. */
  readonly version: string;
  readonly installedAtS: number;
}

/**
 * Lists the installed RPM packages. A kernel package appears once for each installed version. The parser is based on `man rpm` and on
 * recorded output from rpm.
 */
export const rpmInstalledQuery: Query<readonly RpmPackage[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'rpm', '-qa', '--qf', '%{NAME} %{EPOCHNUM}:%{VERSION}-%{RELEASE} %{INSTALLTIME}\\n'),
  (text, source) => {
    const packages = nonEmptyLines(text).map((line) => {
      const [, name, version, seconds] = /^(\S+) (\d+:[^\s-]+-[^\s-]+) (\d+)$/.exec(line) ?? [];
      if (name === undefined || version === undefined || !isValidPackageChange({ name, to: version }))
        throw createUnparsableOutputError(source, 'a package', line);
      return { name, version, installedAtS: Number(seconds) };
    });
    if (packages.length === 0) throw createUnparsableOutputError(source, 'the package list', text);
    return packages;
  },
);

/**
 * Finds the packages of the running kernel and its modules by their version, because the names vary: Oracle has `kernel-uek`, and ELRepo
 * has `kernel-ml` and `kernel-lt`.
 *
 * @param running The output of `uname -r`, which ends with the architecture.
 */
export function findRunningKernelRpms(installed: readonly Pick<RpmPackage, 'name' | 'version'>[], running: string): readonly string[] {
  const isKernel = (name: string) =>
    /^kernel(-|$)/.test(name) && !/-(headers|devel|devel-matched|doc|srpm-macros|tools|tools-libs)$/.test(name);
  return installed.flatMap(({ name, version }) =>
    isKernel(name) && running.startsWith(`${version.slice(version.indexOf(':') + 1)}.`) ? [name] : [],
  );
}

/** Matches a step such as `( 7/12) Upgrading nginx@edge (1-r0 -> 2-r0)`. Source: `print_change` in apk's commit.c. */
const apkStepPattern = /^\( *\d+\/\d+\) (?:\[[^\]]*\] )?(Updating pinning|\w+) ([^\s@]+)(?:@\S+)? \((?:(\S+) -> )?(\S+)\)$/;

/** Matches the other lines of a simulation. Most appear only with `verbose` or `cache-predownload` in /etc/apk/config. */
const apkRemarkPattern =
  /^( {2}|WARNING: |NOTE: |fetch |The following |Need to download |After this operation|Proceeding |Executing|Skipping: |(\( *\d+\/\d+\) )?Downloading )/;

/**
 * Lists the pending apk updates. Exit code 1 alone is not a failure: once a package script has failed, every later apk call exits with 1
 * and prints an error count.
 */
export function apkUpgradeSimulationQuery(request: UpgradeRequest): Query<PackageSet> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apk', '-s', ...apkUpgradeArgv(request).slice(1)),
    (result, source, fail) => {
      const lines = nonEmptyLines(result.stdout);
      const isComplete = /^(OK: |\d+ errors?; )/.test(lines.at(-1) ?? '');
      if (result.exitCode > 1 || (result.exitCode === 1 && !isComplete)) throw fail();
      if (!isComplete) throw createUnparsableOutputError(source, 'its last line', result.stdout);
      const changes: PackageChange[] = [];
      const removals: string[] = [];
      for (const line of lines.slice(0, -1).filter((one) => !apkRemarkPattern.test(one))) {
        const [, verb = '', name = '', from, to = ''] = apkStepPattern.exec(line) ?? [];
        const change = { name, ...(from === undefined ? {} : { from }), to, origin: 'apk' };
        if (verb === 'Purging' && isValidPackageName(name)) removals.push(name);
        else if (/^(Upgrading|Installing|Downgrading)$/.test(verb) && isValidPackageChange(change)) changes.push(change);
        else if (!/^(Reinstalling|Replacing|Updating pinning)$/.test(verb)) throw createUnparsableOutputError(source, 'a package', line);
      }
      return { changes, removals, keptBack: [] };
    },
  );
}

/** Lists the installed packages, whose lines begin like `busybox-1.37.0-r9 x86_64`. Source: `man apk-list`. */
export const apkInstalledQuery: Query<readonly InstalledVersion[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'apk', 'list', '--installed'),
  (text, source) => {
    // A name that begins with a dot is a virtual package, which only groups others.
    const lines = nonEmptyLines(text).filter((line) => !/^(WARNING: |\.)/.test(line));
    if (lines.length === 0) throw createUnparsableOutputError(source, 'the package list', text);
    return lines.map((line) => {
      const [, name, version] = /^(\S{1,200}?)-(\d[^\s-]{0,200}(?:-r\d{1,9})?) /.exec(line) ?? [];
      if (name === undefined || version === undefined || !isValidPackageChange({ name, to: version }))
        throw createUnparsableOutputError(source, 'a package', line);
      return { name, version };
    });
  },
);

export function apkRefreshArgv(): Argv {
  return ['apk', 'update'];
}

/** Upgrades all packages but the ignored ones. Source: `man apk-upgrade`. */
export function apkUpgradeArgv({ ignored = [] }: UpgradeRequest): Argv {
  return ['apk', 'upgrade', ...(ignored.length === 0 ? [] : ['--ignore', ...ignored.map(assertNotCliOption)])];
}

/**
 * Counts the pending pacman updates, excluding ignored packages. pacman exits with 1 in two cases: if there are no updates, it prints
 * nothing; if its package lists are missing, it prints an error.
 */
export const pacmanUpdateCountQuery: Query<number> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'pacman', '-Qu'),
  (result, source, fail) => {
    if (result.exitCode === 1 && `${result.stdout}${result.stderr}` === '') return 0;
    if (result.exitCode !== 0) throw fail();
    if (result.stdout === '') throw createUnparsableOutputError(source, 'a package', result.stdout);
    return countUpdateLines(result.stdout, source, /^\S+ \S+ -> \S+( \[ignored\])?$/, (line) => !line.endsWith(']'));
  },
);

/** Counts the pending zypper updates. Empty output means that there are no updates. */
export const zypperUpdateCountQuery: Query<number> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'zypper', '-q', 'lu'),
  (result, source, fail) => {
    if (result.exitCode !== 0) throw fail();
    return countUpdateLines(result.stdout, source, /^(S |--|v ).*[|+]/, (line) => line.startsWith('v '));
  },
);

function countUpdateLines(text: string, source: CommandOutputOrigin, linePattern: RegExp, isPending: (line: string) => boolean): number {
  const lines = nonEmptyLines(text);
  const unexpected = lines.find((line) => !linePattern.test(line));
  if (unexpected !== undefined) throw createUnparsableOutputError(source, 'a package', unexpected);
  return lines.filter(isPending).length;
}
