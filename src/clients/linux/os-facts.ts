/** Questions to any machine that is patched: its system, its services, and what must run again afterwards. */
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { readOnlyCommand, splitArgv, commandTimeoutsMs } from '../core/command.ts';
import { rebootPackagePatterns, packageInstallTimesQuery, owningPackagesQuery } from '../apt/dpkg.ts';
import { diskSpaceQuery } from './host.ts';
import { rawQuery, nonEmptyLines, matchOrThrow, textQuery, unparsableOutput, type Query, type OutputOrigin } from '../core/query.ts';

export interface OsRelease {
  /** `debian`, `ubuntu`, `alpine`. */
  readonly id: string;
  /** The system itself first, then those that it is based on. */
  readonly family: readonly string[];
  /** `Debian GNU/Linux 13 (trixie)` */
  readonly name: string;
}

/** Source: `man os-release`. */
export const osReleaseQuery: Query<OsRelease> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/os-release'),
  (text, source) => {
    const said = (key: string) => new RegExp(`^${key}=(?:"([^"]*)"|'([^']*)'|(\\S*))$`, 'm').exec(text)?.slice(1).find(Boolean);
    const id = said('ID');
    const isWord = (word: string) => /^[A-Za-z0-9._-]{1,64}$/.test(word);
    if (id === undefined || !isWord(id)) throw unparsableOutput(source, 'ID', id ?? text);
    return { id, family: [id, ...(said('ID_LIKE') ?? '').split(/\s+/)].filter(isWord), name: toSingleLine(said('PRETTY_NAME') ?? id, 100) };
  },
);

/**
 * Identifies one start of a machine: the kernel's boot id, and when its first process began. A container has the boot id of its node, and its own
 * first process. Source: `man proc_pid_stat`, field 22.
 */
export const machineStartIdQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/random/boot_id', '/proc/1/stat'),
  (text, source) => {
    const [bootId = '', stat = ''] = text.split('\n');
    // The name of a program may contain blanks and brackets.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const began = fields[19];
    if (!/^[0-9a-f-]{36}$/.test(bootId) || began === undefined || !/^\d+$/.test(began))
      throw unparsableOutput(source, 'boot id and first process', text);
    return `${bootId} ${began}`;
  },
);

/** With all packages that may contain a kernel; `kernelPackagesQuery` tells which do. */
export const kernelAndRebootInstallTimesQuery = packageInstallTimesQuery([...rebootPackagePatterns, 'linux-image-*', '*-kernel*']);

/**
 * Packages with a kernel to boot. Not all have its version in their names: on Armbian `linux-image-current-rockchip64` gets a new version, on older
 * systems of Raspberry Pi `raspberrypi-kernel`. A container has none, and `dpkg-query` then exits 1.
 */
export const kernelPackagesQuery = owningPackagesQuery(['/boot/vmlinu*', '/boot/kernel*.img']);

/** Where packages write: each may be a separate file system. */
export const packageInstallPaths = ['/', '/usr', '/opt', '/var', '/var/lib', '/var/cache', '/boot', '/boot/efi', '/boot/firmware'] as const;

/* */
export const packageDiskSpaceQuery = diskSpaceQuery(packageInstallPaths);

/** There is always one, the journal. */
export const runningServicesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.systemd,
    'systemctl',
    'list-units',
    '--type=service',
    '--state=running',
    '--plain',
    '--no-legend',
    '--no-pager',
  ),
  (text, source) => parseServiceNames(text, source).sort(),
);

/** Services that start with the machine. Those that others start on demand, such as `polkit.service`, come and go. */
export const enabledServicesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.systemd,
    ...splitArgv('systemctl list-unit-files --type=service --state=enabled,enabled-runtime,generated --no-legend --no-pager'),
  ),
  parseServiceNames,
);

/** @returns running services that start with the machine */
export function filterEnabledServices(running: readonly string[], enabled: readonly string[]): readonly string[] {
  const all = new Set(enabled);
  return running.filter((name) => all.has(name) || all.has(name.replace(/@.*/s, '@.service')));
}

function parseServiceNames(text: string, source: OutputOrigin): string[] {
  return requireLines(text, source, 'a service').map((line) => {
    const [name] = matchOrThrow(line, /^(\S+\.service)\s/, 'a service', source);
    return name;
  });
}

/** The kernel chooses ports from here on at random. */
const firstEphemeralPort = 32_768;

/** An open TCP port. */
export interface ListeningPort {
  /** `ADDRESS:PORT` */
  readonly place: string;
  /** Missing if it is not a process of the machine. */
  readonly program?: string;
  readonly pids?: readonly number[];
}

/** Source: `man ss`, recorded with iproute2 6.1. */
export const listeningPortsQuery: Query<readonly ListeningPort[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ss', '-H', '-l', '-t', '-n', '-p'),
  (text, source) => {
    const found = new Map<string, ListeningPort>();
    for (const line of nonEmptyLines(text)) {
      const [place, port, program] = matchOrThrow(
        line,
        /^LISTEN\s+\d+\s+\d+\s+(\S+):(\d+)\s+\S+(?:\s+users:\(\("([^"]*)")?/,
        'a port',
        source,
      );
      const key = `${place}:${port}`;
      const pids = [...line.matchAll(/,pid=(\d+),/g)].map(([, pid]) => Number(pid));
      if (Number(port) < firstEphemeralPort) found.set(key, { place: key, ...(program === '' ? {} : { program, pids }) });
    }
    return [...found.values()].sort((one, other) => (one.place < other.place ? -1 : 1));
  },
);

/** In the order of its interfaces. Source: `man ip-address`. */
export const globalIpAddressesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ip', '-o', 'address', 'show'),
  (text, source) => {
    const lines = requireLines(text, source, 'an interface');
    return lines.flatMap((line) => {
      const [address, scope] = matchOrThrow(line, /^\d+: \S+\s+inet6? ([0-9a-f.:]+)(?:\/\d+)? .*\bscope (\S+)/, 'an address', source);
      return scope === 'global' ? [address] : [];
    });
  },
);

/** File systems with data; all others belong to the system. */
const dataFileSystemPattern = /^(ext[234]|xfs|btrfs|zfs|vfat|exfat|ntfs3?|nfs4?|cifs|smb3|ceph|glusterfs|9p|virtiofs|fuse\..+|fuseblk)$/;

/** Without file systems that are mounted on demand or for a login session. */
export const dataMountsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/self/mounts'),
  (text, source) => {
    const onDemand = new Set(nonEmptyLines(text).flatMap((line) => /^\S+ (\S+) autofs /.exec(line)?.[1] ?? []));
    const places = requireLines(text, source, 'a mount').flatMap((line) => {
      const [, place = '', kind = '', ...rest] = line.split(' ');
      if (!place.startsWith('/') || rest.length < 3) throw unparsableOutput(source, 'a mount', line);
      return dataFileSystemPattern.test(kind) && !/^\/run\/(user|media)\//.test(place) && !isBelow(place, onDemand) ? [place] : [];
    });
    return [...new Set(places)].sort();
  },
);

/** Below an indirect map of autofs. */
function isBelow(place: string, onDemand: ReadonlySet<string>): boolean {
  return [...onDemand].some((one) => place === one || place.startsWith(`${one}/`));
}

/** @throws UnparsableOutputError for an empty text */
function requireLines(text: string, source: OutputOrigin, what: string): readonly string[] {
  const lines = nonEmptyLines(text);
  if (lines.length === 0) throw unparsableOutput(source, what, text);
  return lines;
}

/** Empty if the program is not installed. */
const containersQuery = (program: 'docker' | 'podman'): Query<readonly string[]> =>
  rawQuery(readOnlyCommand(commandTimeoutsMs.dpkg, program, 'ps', '--format', '{{.Names}}'), ({ exitCode, stdout }, source, fail) => {
    if (exitCode === 127) return [];
    if (exitCode !== 0) throw fail();
    const names = nonEmptyLines(stdout);
    const odd = names.find((name) => !/^[A-Za-z0-9][\w.-]*$/.test(name));
    if (odd !== undefined) throw unparsableOutput(source, 'the name of a container', odd);
    return [...names].sort();
  });

export const dockerContainersQuery = containersQuery('docker');
export const podmanContainersQuery = containersQuery('podman');

/** The newest warnings since its start. */
export const journalWarningsQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'journalctl', '--boot', '--priority=warning', '--no-pager', '--lines=500'),
  (text) => text,
);

/** Products that their maker updates as a whole, or that have their own turn, by a file that only they have. */
const appliances: Readonly<Record<string, string>> = {
  '/usr/bin/pveversion': 'Proxmox VE',
  '/usr/sbin/proxmox-backup-manager': 'Proxmox Backup Server',
  '/usr/bin/pmgconfig': 'Proxmox Mail Gateway',
  '/usr/sbin/omv-salt': 'OpenMediaVault',
  '/usr/bin/midclt': 'TrueNAS',
};

/** `ls` fails if one is missing. */
export const applianceMarkerFilesQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ls', '-d', ...Object.keys(appliances)),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 2) throw fail();
    const paths = nonEmptyLines(stdout);
    const odd = paths.find((path) => !Object.hasOwn(appliances, path));
    if (odd !== undefined) throw unparsableOutput(source, 'a path', odd);
    return paths;
  },
);

/** @param marks of `applianceMarkerFilesQuery` */
export function detectAppliance({ id, name }: OsRelease, marks: readonly string[]): string | undefined {
  if (/^(haos|hassos|truenas|opnsense|freebsd|openwrt|vyos)$/.test(id)) return name;
  return marks.map((path) => appliances[path]).find((found) => found !== undefined);
}
