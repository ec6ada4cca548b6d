/**
 * Lists the files, devices and folders that must exist on a node for a guest to start there. The rules are derived from the source of
 * qemu-server, pve-container's prestart hook, PVE::GuestHelpers and LXC.
 */
import type { GuestKind, GuestVolume, RequiredHostPath } from '../../../model/guests/guest.ts';
import { isMountedReadOnly } from '../../linux/share-mounts.ts';
import { getPropertyStringUnnamedValue, getPropertyStringValue } from './property-string.ts';

type Keys = readonly (readonly [key: string, value: string])[];

export function listRequiredHostPaths(kind: GuestKind, keys: Keys, volumes: readonly GuestVolume[]): readonly RequiredHostPath[] {
  const declared = volumes.flatMap(({ key, volume, declaredShared }): readonly RequiredHostPath[] =>
    declaredShared && volume.startsWith('/') ? [{ key, path: volume, kind: 'declared' }] : [],
  );
  // The `cicustom` files are only used if the VM has a cloud-init drive.
  const hasCloudInit = volumes.some(({ use }) => use === 'cloud-init');
  const referenced = keys.flatMap(([key, value]): readonly RequiredHostPath[] => {
    if (key === 'hookscript') return [{ key, path: value, kind: 'script' }];
    if (kind === 'lxc') return listContainerPaths(key, value);
    return key === 'cicustom' && !hasCloudInit ? [] : listVmPaths(key, value);
  });
  return [...referenced, ...declared];
}

function listVmPaths(key: string, value: string): readonly RequiredHostPath[] {
  if (key === 'cicustom')
    return value.split(',').flatMap((part) => {
      const path = /^(?:user|network|meta|vendor)=(.+)$/.exec(part)?.[1];
      return path === undefined ? [] : [{ key, path, kind: 'file' as const, atStart: true as const }];
    });
  if (key === 'args')
    return [...new Set(findPathsInQemuArgs(value))].map((path) => ({ key, path, kind: isSystemPath(path) ? 'system' : 'file' }));
  if (key === 'rng0') {
    const source = getPropertyStringUnnamedValue(value, 'source') ?? '';
    return source === '/dev/hwrng' ? [{ key, path: source, kind: 'system' }] : [];
  }
  const rom = /^hostpci\d+$/.test(key) ? getPropertyStringValue(value, 'romfile') : undefined;
  return rom === undefined ? [] : [{ key, path: `/usr/share/kvm/${rom}`, kind: 'file' }];
}

/** Paths in these folders need not exist, because QEMU creates its sockets, shared memory and logs there. */
const createdByQemuPattern = /^\/(run|var\/run|tmp|dev\/shm|var\/log)\//;

/** Finds paths in the QEMU options of `args`, such as `-fw_cfg name=opt/com.coreos/config,file=/var/lib/vz/snippets/core.ign`. */
function findPathsInQemuArgs(args: string): readonly string[] {
  const paths = [...args.matchAll(/(?:^|[\s=:'"])(\/[^\s,'"]+)/g)].map(([, path = '']) => path);
  return paths.filter((path) => !path.startsWith('//') && !createdByQemuPattern.test(path));
}

/**
 * Matches the LXC hooks that run on the host when a container starts. The `start` hook is excluded because it runs inside the container,
 * and the other hooks because they run when the container stops.
 */
const startHook = /^lxc\.hook\.(pre-start|pre-mount|mount|autodev|start-host)$/;
const readByLxc = /^lxc\.(include|seccomp\.profile|mount\.fstab|seccomp|mount)$/;

function listContainerPaths(key: string, value: string): readonly RequiredHostPath[] {
  const [first = ''] = value.split(/\s+/);
  if (/^dev\d+$/.test(key)) {
    const path = getPropertyStringUnnamedValue(value, 'path') ?? '';
    return path.startsWith('/') ? [{ key, path, kind: 'system' }] : [];
  }
  if (key === 'lxc.mount.entry') return parseMountEntry(key, value);
  if (startHook.test(key) && first.startsWith('/')) return [{ key, path: first, kind: 'script' }];
  return readByLxc.test(key) && first.startsWith('/') ? [{ key, path: first, kind: 'file' }] : [];
}

/**
 * Returns the host path that an `lxc.mount.entry` line needs. The entry has fstab format: source, mount point, type and options. A source
 * that does not start with exactly one slash is a network share or a virtual file system, and not a host path.
 */
function parseMountEntry(key: string, value: string): readonly RequiredHostPath[] {
  const [source = '', , , options = ''] = value.trim().split(/\s+/);
  const path = source.replace(/\\([0-7]{3})/g, (_whole, octal: string) => String.fromCharCode(parseInt(octal, 8)));
  if (!/^\/(?!\/)/.test(path)) return [];
  const optional = options.split(',').includes('optional');
  const kind = isSystemPath(path) ? 'system' : 'data';
  return [
    { key, path, kind, ...(optional ? { optional } : {}), ...(kind === 'data' && isMountedReadOnly(options) ? { isReadOnly: true } : {}) },
  ];
}

/** These paths exist on every node or are shared across the cluster. */
function isSystemPath(path: string): boolean {
  return /^\/(dev|proc|sys|run|var\/run|tmp|lib|lib32|lib64|usr|bin|sbin|boot|etc\/(pve|localtime|timezone|resolv\.conf|hosts))(\/|$)/.test(
    path,
  );
}
