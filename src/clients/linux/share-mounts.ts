/** Adds a machine's NFS and SMB shares to the queries of its mounts, without another command. Source: `man fstab`, `man proc_pid_mounts`. */
import type { MountedShare } from '../../model/guests/outside-data.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import type { ServerAddress } from '../../ports/net.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { nonEmptyLines, type Query } from '../core/query.ts';
import { mountsExpectedAfterBootQuery } from './autostart.ts';
import { dataFileSystemMountsQuery } from './os-facts.ts';
import { assertNotCliOption, mutatingCommand } from '../core/command.ts';

export interface MountsAndShares {
  /** The result of the underlying query. */
  readonly paths: readonly string[];
  readonly servers: readonly ServerAddress[];
  /** The file systems whose data is on another machine, or on the guest's node. */
  readonly shares: readonly MountedShare[];
  /** The mount points of the shares that are mounted at boot. */
  readonly bootShares: readonly string[];
  /** Those of them without which the boot goes on. */
  readonly nofailShares: readonly string[];
}

/** The servers are read from inside a guest, and probing each can cost a timeout. */
export const maxShareServers = 8;

export const activeMountsAndSharesQuery: Query<MountsAndShares> = addShares(dataFileSystemMountsQuery);
export const fstabMountsAndSharesQuery: Query<MountsAndShares> = addShares(mountsExpectedAfterBootQuery);

/** Adds the shares that are not mounted now, but will be at boot or on demand. */
export function mergeShares(mounted: readonly MountedShare[], fstab: QueryResult<MountsAndShares>): readonly MountedShare[] {
  return [...mounted, ...(fstab.known ? fstab.value.shares : []).filter(({ path }) => mounted.every((one) => one.path !== path))];
}

/** mount.nfs keeps trying for two minutes (`retry` in `man nfs`). */
const mountTimeoutMs = 150_000;

export function mountFromFstabCommand(path: string): ShellCommand {
  return mutatingCommand(mountTimeoutMs, 'mount', assertNotCliOption(path));
}

function addShares(query: Query<readonly string[]>): Query<MountsAndShares> {
  return {
    ...query,
    parse: (result, host) => {
      const paths = query.parse(result, host);
      const entries = nonEmptyLines(result.stdout).flatMap((line): readonly Entry[] => {
        const [source = '', path = '', type = '', options = ''] = line.trim().split(/\s+/);
        return source.startsWith('#') ? [] : [{ source, path, type, options: options.split(',') }];
      });
      const bootShares = entries.filter(isBootShare);
      const getPath = ({ path }: Entry): string => path.replace(/(?<=.)\/$/, '');
      return {
        paths,
        servers: entries.filter((entry) => !isMountedByHand(entry)).flatMap((entry) => findServer(entry) ?? []),
        shares: entries
          .filter((entry) => !isMountedByHand(entry) && isOutside(entry))
          .map((entry) => ({
            source: entry.source,
            path: toSingleLine(getPath(entry).replaceAll('\\040', ' '), 200),
            isWritable: !isMountedReadOnly(entry.options.join()),
          })),
        bootShares: bootShares.map(getPath),
        nofailShares: bootShares.filter(({ options }) => options.includes('nofail')).map(getPath),
      };
    },
  };
}

interface Entry {
  readonly source: string;
  readonly path: string;
  readonly type: string;
  /** They may contain a password. */
  readonly options: readonly string[];
}

/** The last of `ro` and `rw` counts. */
export function isMountedReadOnly(options: string): boolean {
  return (
    options
      .split(',')
      .filter((option) => option === 'ro' || option === 'rw')
      .at(-1) === 'ro'
  );
}

const outsideTypePattern =
  /^(nfs4?|cifs|smb3|ceph|lustre|9p|virtiofs|davfs|(fuse\.)?(glusterfs|sshfs|rclone|s3fs|juicefs|ceph(-fuse)?|gcsfuse|moosefs|seaweedfs))$/;

/** A FUSE program that names no type, such as davfs2, has an address as its source. */
function isOutside({ source, type }: Entry): boolean {
  return outsideTypePattern.test(type) || (type === 'fuse' && /:\/|^sshfs#/.test(source));
}

function isBootShare({ type, options }: Entry): boolean {
  const isOnDemand = options.includes('noauto') || options.includes('x-systemd.automount');
  return /^(nfs4?|cifs|smb3|ceph)$/.test(type) && !isOnDemand;
}

/** Such an entry of fstab may be long out of use. While it is mounted, the kernel's list names its server. */
function isMountedByHand({ options }: Entry): boolean {
  return options.includes('noauto') && !options.includes('x-systemd.automount');
}

/** The kernel adds the option `addr`, which also identifies a server whose name only the client can resolve. */
function findServer({ source, type, options }: Entry): ServerAddress | undefined {
  if (!/^(nfs4?|cifs|smb3)$/.test(type)) return undefined;
  const address = options.find((option) => option.startsWith('addr='))?.slice('addr='.length);
  const host = address ?? /^\/\/([^/]+)\//.exec(source)?.[1] ?? /^\[?([^/\]]+)\]?:\//.exec(source)?.[1] ?? '';
  return /^[a-z\d][\w.:-]{0,252}$/i.test(host) ? { host, port: type.startsWith('nfs') ? 2049 : 445 } : undefined;
}
