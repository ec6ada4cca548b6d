/** Queries dpkg for installed and partly installed packages. */
import { assertNotCliOption, readOnlyCommand, splitCommandLineAtSpaces, commandTimeoutsMs } from '../core/command.ts';
import { rawQuery, nonEmptyLines, matchOutputOrThrow, textQuery, createUnparsableOutputError, type Query } from '../core/query.ts';
import { redactUrlQueries } from '../../model/secrets/redact.ts';
import { isValidPackageChange } from '../../model/text/untrusted-text.ts';
import { isGuestRuntimePackage } from '../../model/packages/guest-runtime.ts';
import { stripArchitecture } from '../../model/packages/package-set.ts';
import { knownValue, type QueryResult } from '../../model/query-result.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { rebootRequiringPackagePatterns } from '../../model/reboot-packages/reboot-packages.ts';

/** Returns the output of `dpkg --audit`, which is empty if all packages are fully installed. */
export const dpkgAuditQuery: Query<string> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'dpkg', '--audit'),
  (result, _source, fail) => {
    const text = result.stdout.trim();
    // Some dpkg versions exit with 1 if they have something to report.
    if (result.exitCode > 1 || (result.exitCode === 1 && text === '')) throw fail();
    return redactUrlQueries(text);
  },
);

/**
 * Returns whether another process was changing packages while `dpkg --audit` ran. In that case, the packages reported as unfinished may
 * simply still be installing. Seen with dpkg 1.21 and 1.22.
 */
export function wasDpkgBusyDuringAudit(audit: string): boolean {
  return audit.startsWith('Another process has locked the database for writing');
}

/** Maps each section heading of `dpkg --audit` to a short label, because the original headings are long instructions for dselect. */
const conditions: readonly (readonly [heading: RegExp, words: string])[] = [
  [/in a mess/, 'must be reinstalled'],
  [/unpacked but not yet configured/, 'unpacked but not configured'],
  [/only half configured/, 'half configured'],
  [/only half installed/, 'half installed'],
  [/been triggered/, 'triggers pending'],
  [/awaiting processing of triggers/, "waiting for other packages' triggers"],
];

/** Summarizes the output of `dpkg --audit` on one line. If the output has no recognised section, dpkg's original text is returned. */
export function formatDpkgAudit(audit: string): string {
  const groups = conditions.flatMap(([heading, label]) => {
    const names = listPackagesUnderHeading(audit, (text) => heading.test(text));
    return names.length === 0 ? [] : [`${label}: ${names.join(', ')}`];
  });
  const others = listPackagesUnderHeading(audit, (text) => !conditions.some(([heading]) => heading.test(text)));
  if (groups.length === 0) return audit.trim().replace(/\s+/g, ' ');
  return [...groups, ...(others.length === 0 ? [] : [`not fully installed: ${others.join(', ')}`])].join('; ');
}

export function listPackagesInDpkgAudit(audit: string): readonly string[] {
  return listPackagesUnderHeading(audit, () => true);
}

/**
 * Lists the unfinished packages in the output of `dpkg --audit`, except those that only wait for triggers. apt defers triggers to the end,
 * and they can be pending in packages that the upgrade did not touch.
 */
export function listHalfInstalledPackages(audit: string): readonly string[] {
  return listPackagesUnderHeading(audit, (heading) => !/been triggered|awaiting processing of triggers/.test(heading));
}

/** Lists the packages that were interrupted during unpacking, which `dpkg --configure -a` cannot repair. */
export function listPackagesNeedingReinstall(audit: string): readonly string[] {
  return listPackagesUnderHeading(audit, (heading) => /in a mess/.test(heading));
}

/**
 * Returns the commands that repair the packages in the output of `dpkg --audit`. A new package that was interrupted during unpacking needs
 * `--reinstall` instead of `apt-get -f install`, because apt considers it installed (seen with apt 2.6).
 */
export function formatDpkgRepairCommands(audit: string): RichText {
  const toReinstall = listPackagesNeedingReinstall(audit);
  // The commands are joined with `;` and not `&&`, because `dpkg --configure` may fail on packages that only `apt-get` can repair.
  return rich`${cmd`dpkg --configure -a`}; ${cmd`apt-get ${toReinstall.length === 0 ? '-f install' : `install --reinstall ${toReinstall.join(' ')}`}`}`;
}

/**
 * Lists the packages under the matching headings in the output of `dpkg --audit`. Each heading is followed by one line per package,
 * indented by one space. Headings may span several lines, and dpkg releases wrap them differently.
 */
function listPackagesUnderHeading(audit: string, matchesHeading: (heading: string) => boolean): readonly string[] {
  const names = audit.split(/\n\s*\n/).flatMap((section) => {
    const lines = section.split('\n');
    if (!matchesHeading(lines.filter((line) => !line.startsWith(' ')).join(' '))) return [];
    // Package lines start with a space. That holds even for trimmed output, because the first line is always a heading.
    return lines.flatMap((line) => /^ ([a-z0-9][a-z0-9.+-]+)(?::\S+)?(\s|$)/.exec(line)?.[1] ?? []);
  });
  return [...new Set(names)];
}

/**
 * Lists the `.dpkg-dist` and `.ucf-dist` files, which are new versions of configuration files that the administrator has modified. The
 * result has sorted `PATH CTIME` lines, so that a later upgrade that rewrites a file can be detected. Source: `man dpkg` (confold), `man
 * ucf`.
 */
export const unmergedConffilesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.dpkg,
    ...splitCommandLineAtSpaces('find /etc -xdev -type f ( -name *.dpkg-dist -o -name *.ucf-dist ) -printf'),
    '%p %C@\\n',
  ),
  (text, source) =>
    nonEmptyLines(text)
      .map((line) => {
        if (!/^\/etc\/.* \d+(\.\d+)?$/.test(line)) throw createUnparsableOutputError(source, 'a file', line);
        return line;
      })
      .sort(),
);

/**
 * Lists the packages that own any of these files. `dpkg-query` exits with 1 if a file belongs to no package.
 *
 * @param paths Absolute paths, which may contain `*` wildcards.
 */
export function packagesOwningFilesQuery(paths: readonly string[]): Query<readonly string[]> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.dpkg, 'dpkg-query', '--search', ...paths.map(assertNotCliOption)),
    ({ exitCode, stdout }, source, fail) => {
      if (exitCode > 1) throw fail();
      const owners = nonEmptyLines(stdout).flatMap((line) => {
        if (/^(diversion by|local diversion) /.test(line)) return [];
        const [names] = matchOutputOrThrow(line, /^(\S+(?:, \S+)*): \//, 'a file and its packages', source);
        return names.split(', ').map(stripArchitecture);
      });
      return [...new Set(owners)].sort();
    },
  );
}

/**
 * Lists the installed packages whose post-installation script mentions `/run/reboot-required` or Ubuntu's `notify-reboot-required`. Their
 * next version is likely to request a reboot too. grep exits with 1 if there is none. Source: dbus.postinst, seen with Debian 12.
 */
export const rebootRequestingPackagesQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'grep', '-rl', '--include=*.postinst', 'reboot-required', '/var/lib/dpkg/info'),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    const pattern = /^\/var\/lib\/dpkg\/info\/([a-z0-9][a-z0-9.+-]*)(?::[a-z0-9-]+)?\.postinst$/;
    return nonEmptyLines(stdout).map((line) => matchOutputOrThrow(line, pattern, 'a list of scripts', source)[0]);
  },
);

/** Maps a package name without architecture to the time of its last installation or upgrade, in seconds since the epoch. */
export type PackageInstallTimes = Readonly<Record<string, number>>;

/**
 * Returns when each package was last installed or upgraded. This is the change time of its checksum file, which dpkg writes whenever it
 * unpacks the package. The file list would not do: it is also rewritten when another package restores a shared folder that was deleted,
 * such as /usr/share/man. Source: `man dpkg`, seen with 1.21.
 */
export function packageInstallTimesQuery(names: readonly string[]): Query<PackageInstallTimes> {
  const files = names.flatMap((name, index) => [
    ...(index === 0 ? [] : ['-o']),
    '-name',
    `${name}.md5sums`,
    '-o',
    '-name',
    `${name}:*.md5sums`,
  ]);
  const findArgs = ['-maxdepth', '1', '(', ...files, ')', '-printf', '%f %C@\\n'];
  return textQuery(readOnlyCommand(commandTimeoutsMs.dpkg, 'find', '/var/lib/dpkg/info', ...findArgs), (text, source) =>
    Object.fromEntries(
      nonEmptyLines(text).map((line) => {
        const [name, seconds] = matchOutputOrThrow(
          line,
          /^([a-z0-9][a-z0-9.+-]*?)(?::[a-z0-9-]+)?\.md5sums (\d+(?:\.\d+)?)$/,
          'a list of files',
          source,
        );
        return [name, Number(seconds)];
      }),
    ),
  );
}

export const rebootRequiringPackageInstallTimesQuery = packageInstallTimesQuery(rebootRequiringPackagePatterns);

/**
 * Lists the packages that were installed or upgraded since the machine booted. The install times and `nowMs` must both come from the
 * machine's own clock.
 */
export function listPackagesChangedSinceBoot(
  times: QueryResult<PackageInstallTimes>,
  nowMs: QueryResult<number>,
  uptimeS: QueryResult<number>,
): QueryResult<readonly string[]> {
  if (!times.known) return times;
  if (!nowMs.known) return nowMs;
  if (!uptimeS.known) return uptimeS;
  const bootS = nowMs.value / 1000 - uptimeS.value;
  return knownValue(
    Object.entries(times.value)
      .filter(([, installedAtS]) => installedAtS > bootS)
      .map(([name]) => name)
      .sort(),
  );
}

export type InstalledVersions = Readonly<Record<string, string>>;

/**
 * Lists the installed packages with their versions. Unpacked and half-configured packages are included, but removed ones are not. A package
 * that is installed for two architectures appears once. Source: `man dpkg-query`.
 */
export const installedPackagesQuery: Query<InstalledVersions> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'dpkg-query', '-W', '-f=${db:Status-Abbrev}\\t${Package}\\t${Version}\\n'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    if (lines.length === 0) throw createUnparsableOutputError(source, 'the package list', text);
    const versions = lines.flatMap((line): [string, string][] => {
      const [status, name, version] = line.split('\t');
      if (status === undefined || !/^[a-z][a-zA-Z]/.test(status) || name === undefined || name === '' || version === undefined)
        throw createUnparsableOutputError(source, 'a package', line);
      // In the second status letter, `n` means not installed and `c` means that only configuration files remain.
      if (/^.[nc]/.test(status)) return [];
      if (!isValidPackageChange({ name, to: version })) throw createUnparsableOutputError(source, "a package's name and version", line);
      return [[name, version]];
    });
    return Object.fromEntries(versions);
  },
);

/** The versions of these packages decide whether two nodes are compatible. */
export const packagesComparedBetweenNodes = [
  'ceph-common',
  'corosync',
  'lxc-pve',
  'proxmox-ve',
  'pve-cluster',
  'pve-container',
  'pve-ha-manager',
  'pve-manager',
  'pve-qemu-kvm',
  'qemu-server',
] as const;

/** The packages that start guests are included, because a canary tries them on one node for the others. */
export function pickVersionsComparedBetweenNodes(installed: InstalledVersions): InstalledVersions {
  return Object.fromEntries(
    [...packagesComparedBetweenNodes, ...Object.keys(installed).filter((name) => isGuestRuntimePackage(name))].flatMap((name) => {
      const version = installed[name];
      return version === undefined ? [] : [[name, version]];
    }),
  );
}

/** Summarizes the output of `dpkg --audit`. `repair` holds the commands that finish the installation. */
export function summarizeDpkgAudit(
  audit: string,
): 'none' | { readonly names: readonly string[]; readonly isDpkgRunning: boolean; readonly repair: RichText } {
  if (audit.trim() === '') return 'none';
  return { names: listPackagesInDpkgAudit(audit), isDpkgRunning: wasDpkgBusyDuringAudit(audit), repair: formatDpkgRepairCommands(audit) };
}
