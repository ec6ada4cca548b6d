/** Works out from mount tables which network shares lie behind a path. Paths are compared as text, so symbolic links are not followed. */
import { posix } from 'node:path';
import type { AutofsMapEntry, MountEntry } from '../../clients/mounts.ts';
import type { NetworkShare } from '../../../../model/storage/mounts.ts';

export interface MountTables {
  readonly active: readonly MountEntry[];
  readonly fstab: readonly MountEntry[];
  /** What the idle automounts would mount. */
  readonly onDemand: readonly MountEntry[];
}

const hostPattern = String.raw`(?:\[([\da-f:.]+)(?:%[\w.-]+)?\]|([a-z\d_][\w.-]*))`;

/** CephFS is missing because it has no single server; the Ceph checks cover it. */
const sourcePatternsByType: readonly (readonly [type: RegExp, source: RegExp])[] = [
  [/^(nfs4?|auto|(fuse\.)?glusterfs)$/, new RegExp(`^${hostPattern}:`, 'i')],
  [/^(cifs|smb3|auto)$/, new RegExp(String.raw`^[/\\]{2}(?:([\da-f]*:[\da-f:]+)|([a-z\d_][\w.-]*))[/\\]`, 'i')],
  [/^(fuse|(fuse\.)?sshfs)$/, new RegExp(`^(?:sshfs#)?(?:[^@/:]+@)?${hostPattern}:`, 'i')],
  [/^(fuse|davfs)$/, new RegExp(`^https?://${hostPattern}(?:[:/]|$)`, 'i')],
];

/** Returns the name or address of the server, or `undefined` if the mount is not a network share. */
export function findShareServer({ source, type }: Omit<MountEntry, 'target'>): string | undefined {
  const matches = sourcePatternsByType.flatMap(([types, pattern]) => (types.test(type) ? [pattern.exec(source)] : []));
  const match = matches.filter((found) => found !== null).at(-1);
  return match?.[1] ?? match?.[2];
}

function normalizePath(path: string): string {
  return posix.normalize(path).replace(/(?<=.)\/$/, '');
}

function isWithin(path: string, folder: string): boolean {
  return folder === '/' || `${path}/`.startsWith(`${folder}/`);
}

/** Returns the entry that holds the path, followed by those below it. Of two entries with the same target, the later one hides the other. */
function selectMounts<T extends MountEntry>(path: string, entries: readonly T[]): readonly T[] {
  const absolute = entries.filter(({ target }) => target.startsWith('/')).map((one) => ({ ...one, target: normalizePath(one.target) }));
  const visible = [...new Map(absolute.map((entry) => [entry.target, entry])).values()];
  const holders = visible.filter(({ target }) => isWithin(path, target)).sort((a, b) => b.target.length - a.target.length);
  return [...holders.slice(0, 1), ...visible.filter(({ target }) => target !== path && isWithin(target, path))];
}

/** Lists the automounts at or around the path that have mounted nothing yet. Their `source` is the map, or `systemd-1`. */
export function listIdleAutomounts(path: string, { active, fstab }: Omit<MountTables, 'onDemand'>): readonly MountEntry[] {
  const isInFstab = ({ target }: MountEntry): boolean => fstab.some((entry) => normalizePath(entry.target) === target);
  return selectMounts(normalizePath(path), active).filter((entry) => entry.type === 'autofs' && !isInFstab(entry));
}

/** Lists what a map of the automount daemon would mount for the path. An entry that cannot be understood is left out. */
export function expandAutofsMap(
  path: string,
  { target, source: map }: MountEntry,
  entries: readonly AutofsMapEntry[],
): readonly MountEntry[] {
  const normalized = normalizePath(path);
  const [folder = ''] = isWithin(normalized, target) ? normalized.slice(target.length + 1).split('/') : [];
  // These maps take the key as the name of the server.
  if (/^-hosts$|\/auto\.(net|smb)$/.test(map))
    return folder === '' ? [] : [{ target: `${target}/${folder}`, source: `${folder}:/`, type: 'nfs' }];
  const wildcards = entries.flatMap((entry) => (entry.key === '*' && folder !== '' ? [{ ...entry, key: folder }] : []));
  return [...wildcards, ...entries.filter(({ key }) => key !== '*')]
    .map(({ key, source, type }) => ({ target: posix.resolve(target, key), source: source.replaceAll('&', () => key), type }))
    .filter((entry) => entry.source !== '' && isWithin(entry.target, target))
    .filter((entry) => isWithin(normalized, entry.target) || isWithin(entry.target, normalized));
}

/** Only fstab has a pool's branches in full, as in `/mnt/disk*:/mnt/nas=RO`. A pattern stands for every mount that begins like it. */
function listMergerfsBranches(pool: string, { active, fstab }: MountTables): readonly string[] {
  const written = fstab.filter(({ target }) => normalizePath(target) === pool).flatMap(({ source }) => source.split(':'));
  const branches = written.flatMap((branch) => {
    const [, start, wildcard] = /^(\/[^=*?[{]*)([*?[{])?/.exec(branch) ?? [];
    if (start === undefined) return [];
    return wildcard === undefined
      ? start
      : [start, ...[...active, ...fstab].flatMap(({ target }) => (target.startsWith(start) ? target : []))];
  });
  return [...new Set(branches)];
}

/** fstab may bind a folder of one mount to another place, and so on. */
const maxBindDepth = 4;

/**
 * Lists the share that holds the path and those below it. Shares that are not mounted count too, because a running container keeps its own
 * mount after the node's has expired or was removed.
 */
export function resolveShares(path: string, tables: MountTables, depth = 0): readonly NetworkShare[] {
  const { active, fstab, onDemand } = tables;
  const normalized = normalizePath(path);
  const hasAutomount = (entry: MountEntry): boolean =>
    active.some(({ target, type }) => type === 'autofs' && target === normalizePath(entry.target));
  const entries = [
    ...fstab.map((entry) => ({ ...entry, state: hasAutomount(entry) ? ('on-demand' as const) : ('unmounted' as const) })),
    ...onDemand.map((entry) => ({ ...entry, state: 'on-demand' as const })),
    ...active.filter(({ type }) => type !== 'autofs').map((entry) => ({ ...entry, state: 'mounted' as const })),
  ];
  return selectMounts(normalized, entries).flatMap(({ target, source, type, state }): readonly NetworkShare[] => {
    const server = findShareServer({ source, type });
    if (server !== undefined) return [{ mountPoint: target, source, server, state }];
    // Pools inside pools are not followed, because their number of paths would multiply.
    if (type.endsWith('mergerfs') && depth < maxBindDepth)
      return listMergerfsBranches(target, tables).flatMap((branch) => resolveShares(branch, tables, maxBindDepth));
    if (state === 'mounted' || !/^(none|bind)$/.test(type) || !source.startsWith('/') || depth >= maxBindDepth) return [];
    const origin = isWithin(normalized, target) ? posix.join(source, normalized.slice(target.length)) : source;
    return resolveShares(origin, tables, depth + 1).map((share) => ({ ...share, state }));
  });
}
