/** Packages as dpkg knows them: what is installed, and what is unfinished. */
import { assertNotOption, readOnlyCommand, splitArgv, commandTimeoutsMs } from '../core/command.ts';
import { rawQuery, nonEmptyLines, matchOrThrow, textQuery, unparsableOutput, type Query } from '../core/query.ts';
import { isValidPackageChange } from '../../model/text/untrusted-text.ts';
import { stripArchitecture } from '../../model/packages/package-set.ts';
import { knownValue, type QueryResult } from '../../model/query-result.ts';

/** The text of `dpkg --audit`; empty if no package is unfinished. */
export const dpkgAuditQuery: Query<string> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'dpkg', '--audit'),
  (answer, _source, fail) => {
    const text = answer.stdout.trim();
    // Some versions exit 1 if they have something to report.
    if (answer.exitCode > 1 || (answer.exitCode === 1 && text === '')) throw fail();
    return text;
  },
);

/** Whether another process was changing packages during the audit: then unfinished packages may be its work. Seen with dpkg 1.21 and 1.22. */
export function wasDpkgBusyDuringAudit(audit: string): boolean {
  return audit.startsWith('Another process has locked the database for writing');
}

/** Short words for the headings of `dpkg --audit`, which explain at length what to do in dselect. */
const conditions: readonly (readonly [heading: RegExp, words: string])[] = [
  [/in a mess/, 'to be installed anew'],
  [/unpacked but not yet configured/, 'unpacked and not configured'],
  [/only half configured/, 'half configured'],
  [/only half installed/, 'half installed'],
  [/been triggered/, 'waiting for their triggers'],
  [/awaiting processing of triggers/, 'waiting for the triggers of others'],
];

/** @returns the unfinished packages in one line; dpkg's own words for anything else */
export function formatDpkgAudit(audit: string): string {
  const told = conditions.flatMap(([heading, words]) => {
    const names = listPackagesUnderHeading(audit, (text) => heading.test(text));
    return names.length === 0 ? [] : [`${words}: ${names.join(', ')}`];
  });
  const others = listPackagesUnderHeading(audit, (text) => !conditions.some(([heading]) => heading.test(text)));
  if (told.length === 0) return audit.trim().replace(/\s+/g, ' ');
  return [...told, ...(others.length === 0 ? [] : [`not fully installed: ${others.join(', ')}`])].join('; ');
}

export function listAuditedPackages(audit: string): readonly string[] {
  return listPackagesUnderHeading(audit, () => true);
}

/** Without packages that wait for triggers: apt leaves triggers to the end, and they wait in packages that no upgrade touched. */
export function listHalfInstalledPackages(audit: string): readonly string[] {
  return listPackagesUnderHeading(audit, (heading) => !/been triggered|awaiting processing of triggers/.test(heading));
}

/** Packages that were being unpacked: `dpkg --configure -a` cannot repair them, they have to be reinstalled. */
export function listPackagesNeedingReinstall(audit: string): readonly string[] {
  return listPackagesUnderHeading(audit, (heading) => /in a mess/.test(heading));
}

/** `apt-get -f install` would take a first version that was being unpacked for installed (seen with apt 2.6). */
export function formatDpkgRepairCommands(audit: string): string {
  const inMess = listPackagesNeedingReinstall(audit);
  // The first command may fail for packages that only the second one repairs.
  return `dpkg --configure -a; apt-get ${inMess.length === 0 ? '-f install' : `install --reinstall ${inMess.join(' ')}`}`;
}

/** Each heading is followed by one line a package, which begins with one blank. The line breaks of headings differ between releases. */
function listPackagesUnderHeading(audit: string, isMeant: (heading: string) => boolean): readonly string[] {
  const names = audit.split(/\n\s*\n/).flatMap((section) => {
    const lines = section.split('\n');
    if (!isMeant(lines.filter((line) => !line.startsWith(' ')).join(' '))) return [];
    // The text was trimmed, and its first line is always a sentence.
    return lines.flatMap((line) => /^ ([a-z0-9][a-z0-9.+-]+)(?::\S+)?(\s|$)/.exec(line)?.[1] ?? []);
  });
  return [...new Set(names)];
}

/**
 * New versions of configuration files that were put beside the administrator's own, as `PATH CTIME`, sorted. With the time, a file that is written
 * again is noticed. Source: `man dpkg` (confold), `man ucf`.
 */
export const keptConffilesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.dpkg,
    ...splitArgv('find /etc -xdev -type f ( -name *.dpkg-dist -o -name *.ucf-dist ) -printf'),
    '%p %C@\\n',
  ),
  (text, source) =>
    nonEmptyLines(text)
      .map((line) => {
        if (!/^\/etc\/.* \d+(\.\d+)?$/.test(line)) throw unparsableOutput(source, 'a file', line);
        return line;
      })
      .sort(),
);

/** Packages with one of these files. @param paths full ones, in which `*` matches anything; `dpkg-query` exits 1 if one of them belongs to no package */
export function owningPackagesQuery(paths: readonly string[]): Query<readonly string[]> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.dpkg, 'dpkg-query', '--search', ...paths.map(assertNotOption)),
    ({ exitCode, stdout }, source, fail) => {
      if (exitCode > 1) throw fail();
      const owners = nonEmptyLines(stdout).flatMap((line) => {
        if (/^(diversion by|local diversion) /.test(line)) return [];
        const [names] = matchOrThrow(line, /^(\S+(?:, \S+)*): \//, 'a file and its packages', source);
        return names.split(', ').map(stripArchitecture);
      });
      return [...new Set(owners)].sort();
    },
  );
}

/** When packages were last installed or upgraded, in seconds since the epoch, by name without architecture. */
export type PackageInstallTimes = Readonly<Record<string, number>>;

/** Packages whose new version needs a reboot. Kernels are judged by what would boot, not by name. */
export const rebootPackagePatterns = [
  'intel-microcode',
  'amd64-microcode',
  'pve-firmware',
  'firmware-*',
  'libc6',
  'systemd',
  'dbus',
  'dbus-broker',
  'zfs-initramfs',
  'zfsutils-linux',
] as const;

export function packageNeedsReboot(name: string): boolean {
  return rebootPackagePatterns.some((pattern) => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern));
}

/** dpkg writes a package's list of files again when it unpacks it. Source: `man dpkg`, seen with 1.21. */
export function packageInstallTimesQuery(names: readonly string[]): Query<PackageInstallTimes> {
  const lists = names.flatMap((name, at) => [...(at === 0 ? [] : ['-o']), '-name', `${name}.list`, '-o', '-name', `${name}:*.list`]);
  const shape = ['-maxdepth', '1', '(', ...lists, ')', '-printf', '%f %C@\\n'];
  return textQuery(readOnlyCommand(commandTimeoutsMs.dpkg, 'find', '/var/lib/dpkg/info', ...shape), (text, source) =>
    Object.fromEntries(
      nonEmptyLines(text).map((line) => {
        const [name, seconds] = matchOrThrow(
          line,
          /^([a-z0-9][a-z0-9.+-]*?)(?::[a-z0-9-]+)?\.list (\d+(?:\.\d+)?)$/,
          'a list of files',
          source,
        );
        return [name, Number(seconds)];
      }),
    ),
  );
}

export const rebootPackageInstallTimesQuery = packageInstallTimesQuery(rebootPackagePatterns);

/** Both times come from the machine's own clock. */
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
      .filter(([, atS]) => atS > bootS)
      .map(([name]) => name)
      .sort(),
  );
}

export type InstalledVersions = Readonly<Record<string, string>>;

/** Includes packages that are unpacked or half configured, not removed ones. A name with two architectures appears once. Source: `man dpkg-query`. */
export const installedPackagesQuery: Query<InstalledVersions> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'dpkg-query', '-W', '-f=${db:Status-Abbrev}\\t${Package}\\t${Version}\\n'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    if (lines.length === 0) throw unparsableOutput(source, 'the package list', text);
    const versions = lines.flatMap((line): [string, string][] => {
      const [status, name, version] = line.split('\t');
      if (status === undefined || !/^[a-z][a-zA-Z]/.test(status) || name === undefined || name === '' || version === undefined)
        throw unparsableOutput(source, 'a package', line);
      // Second letter: n is not installed, c means that only configuration files are left.
      if (/^.[nc]/.test(status)) return [];
      if (!isValidPackageChange({ name, to: version })) throw unparsableOutput(source, 'the name and version of a package', line);
      return [[name, version]];
    });
    return Object.fromEntries(versions);
  },
);

/** Their versions decide whether nodes are compatible. */
export const compatibilityPackages = [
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

export function pickCompatibilityVersions(installed: InstalledVersions): InstalledVersions {
  return Object.fromEntries(
    compatibilityPackages.flatMap((name) => {
      const version = installed[name];
      return version === undefined ? [] : [[name, version]];
    }),
  );
}
