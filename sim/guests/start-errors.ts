/** What a guest needs from its node apart from disks, and the error of the start task if something is missing. */
import type { SimGuest } from './guest.ts';
import { getVolumeId } from './guest-config.ts';
import type { SimNode } from '../hosts/node.ts';
import { getFileMode, getSnippetPath } from '../hosts/paths.ts';
import type { SimStorages } from '../cluster/storages.ts';
import { volumeGroup } from '../cluster/thin-pool.ts';

interface StorageWorld {
  readonly storages: SimStorages;
}

/** Returns the error that starting the guest on this node would produce, if any. */
export function findGuestStartError(world: StorageWorld, guest: SimGuest, node: SimNode): string | undefined {
  const lines = guest.configLines;
  const missing = [...guest.volumes.values()].find(({ missingFor }) => missingFor !== undefined);
  if (missing !== undefined) return `no such logical volume ${volumeGroup}/${missing.name}`;
  const deleted = guest.disks.map(getVolumeId).find((id) => guest.deletedVolumes.has(id) && !id.includes('cloudinit'));
  if (deleted !== undefined) return `volume '${deleted}' does not exist`;
  // A start generates the cloud-init drive again.
  guest.deletedVolumes.clear();
  return (
    checkHookScript(world, guest, node, lines['hookscript']) ??
    (guest.kind === 'qemu' ? checkCpuCount(node, lines) : checkHostPaths(node, lines))
  );
}

/** A hook script on shared storage is available on every node (PVE::GuestHelpers). */
function checkHookScript(world: StorageWorld, { vmid }: SimGuest, node: SimNode, volume: string | undefined): string | undefined {
  const path = getSnippetPath(volume ?? '');
  if (path === undefined || world.storages.isShared(volume?.split(':')[0] ?? '')) return undefined;
  const mode = getFileMode(node, path);
  const wrong = mode === undefined ? 'does not exist' : (mode & 0o111) === 0 ? 'is not executable' : undefined;
  return wrong === undefined ? undefined : `hookscript error for ${vmid} on pre-start: script '${volume ?? ''}' ${wrong}`;
}

/** This check mirrors config_to_command in PVE::QemuServer. */
function checkCpuCount(node: SimNode, lines: Readonly<Record<string, string>>): string | undefined {
  const wanted = Number(lines['sockets'] ?? 1) * Number(lines['cores'] ?? 1);
  return wanted > node.cpus ? `MAX ${node.cpus} vcpus allowed per VM on this node` : undefined;
}

/** PVE::LXC::Tools names a missing passthrough device. A missing mount source fails in lxc itself, with only a generic error. */
function checkHostPaths(node: SimNode, lines: Readonly<Record<string, string>>): string | undefined {
  for (const [key, value] of Object.entries(lines)) {
    const device = /^dev\d+$/.test(key) ? /^(?:path=)?([^,]+)/.exec(value)?.[1] : undefined;
    if (device !== undefined && getFileMode(node, device) === undefined) return `Device ${device} does not exist`;
    for (const line of key === 'lxc.mount.entry' ? value.split('\n') : []) {
      const [source = '', , , options = ''] = line.replace(/^lxc\.mount\.entry: /, '').split(/\s+/);
      if (source.startsWith('/') && !/\boptional\b/.test(options) && getFileMode(node, source) === undefined)
        return 'startup for container failed';
    }
  }
  return undefined;
}
