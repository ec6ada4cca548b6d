/** Finds out while planning whether Proxmox VE can snapshot a guest. A snapshot that fails would keep other guests from starting. */
import type { HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import type { Config } from '../../../config/schema.ts';
import { getGuestCommandTarget } from '../../../engine/context/guest-host.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { chooseBackupStorage } from '../../../gates/backups/recent-backup.ts';
import { pluginsWithSnapshots } from '../../../gates/backups/backup-before-update.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts, GuestVolume } from '../../../model/guests/guest.ts';
import { resolveGuestSetting } from '../../../model/guest-selectors/selected-setting.ts';
import { parseGuestSelector } from '../../../model/guest-selectors/selector.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { snapshotSupportQuery } from '../clients/guest-snapshots.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { isVolumeInSnapshots } from '../../../model/migration/local-disks.ts';

/** If Proxmox VE gives no answer, the snapshot is tried. A guest whose snapshot fails is not patched either. */
export async function findSnapshotObstacle(
  { guest, settings }: MachineToPatch,
  cluster: ClusterState,
  { ports: { shell }, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<SkipReason | undefined> {
  if (guest === undefined || settings.snapshot === false) return undefined;
  const doubtful = listDoubtfulVolumes(guest, cluster);
  const host = getGuestCommandTarget(guest, cluster, config).through?.node;
  if (doubtful.length === 0 || host === undefined) return undefined;
  const hostPaths = doubtful.filter((volume) => volume.storage === undefined).map(({ key }) => key);
  // A host path never has snapshots (`volume_has_feature` in PVE::Storage).
  if (hostPaths.length === 0 && (await maySupportSnapshots({ shell, host }, guest))) return undefined;
  const storage = chooseBackupStorage(guest.node, valueOrDefault(cluster.storages, []), undefined);
  const options = [...(storage === undefined ? [] : [`backup: ${storage}`]), 'snapshot: if-possible'];
  const group = findDecidingGroup(guest, config);
  const withoutSnapshot = options
    .map((setting) => (group === undefined ? suggestSetting(guest, setting, config) : `set ${setting} in guests.patch.${group}`))
    .join('; or ');
  return hostPaths.length > 0
    ? {
        blocker: 'snapshot',
        why: `Proxmox VE cannot take its snapshot, because of the host path in ${formatShortList(hostPaths)}`,
        remedy: withoutSnapshot,
      }
    : {
        blocker: 'snapshot',
        why: `Proxmox VE cannot take its snapshot on storage ${formatShortList([...new Set(doubtful.flatMap((volume) => volume.storage ?? []))])}`,
        remedy: `move its disks to a storage that supports snapshots, or ${withoutSnapshot}`,
      };
}

/** Returns the group whose entry decides the guest's protection, if any. One edit there helps all of its guests without a snapshot. */
function findDecidingGroup(guest: GuestFacts, config: Config): string | undefined {
  if (findMachineConfigByVmid(config, guest.vmid) !== undefined) return undefined;
  const entry = resolveGuestSetting(config.guests.patch, guest, (own) =>
    typeof own === 'object' ? (own.snapshot ?? own.backup) : undefined,
  );
  // A tag is left out, because the edit could make it conflict with another tag.
  return entry.kind === 'set' && ['pool', 'type', 'all'].includes(parseGuestSelector(entry.selector)?.kind ?? '')
    ? entry.selector
    : undefined;
}

async function maySupportSnapshots(node: HostShell, guest: GuestFacts): Promise<boolean> {
  const ask = () => tryQuery(node, snapshotSupportQuery(guest.node, guest));
  const answer = await ask();
  return valueOrDefault(answer.known ? answer : await ask(), true);
}

/** A guest that takes `snapshot` from a broader selector needs an entry of its own, and that must have its name. */
export function suggestSetting({ vmid, name }: GuestFacts, setting: string, config: Config): string {
  const hasSettings = typeof config.guests.patch[vmid] === 'object' || findMachineConfigByVmid(config, vmid) !== undefined;
  return `set ${setting} for this guest${hasSettings ? '' : `, with guests.patch.${vmid}: { name: ${name}, ${setting} }`}`;
}

function listDoubtfulVolumes({ config, node }: GuestFacts, { storages }: ClusterState): readonly GuestVolume[] {
  const capable = valueOrDefault(storages, []).filter((row) => row.node === node && pluginsWithSnapshots.includes(row.plugin));
  const hasSnapshots = ({ storage, volume }: GuestVolume) =>
    storage !== undefined && (volume.endsWith('.qcow2') || capable.some((row) => row.storage === storage));
  return config.known ? config.value.volumes.filter((volume) => isVolumeInSnapshots(volume) && !hasSnapshots(volume)) : [];
}
