/** Simulates what a TPM's state does to a VM's snapshots. Source: `assert_tpm_snapshot_delete_possible` in PVE::API2::Qemu. */
import type { SimGuest } from '../../guests/guest.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** Thick LVM holds qcow2 volumes only with `snapshot-as-volume-chain`. */
export function findTpmDeletionRefusal({ world }: SimProcess, guest: SimGuest, snapshot: string): string | undefined {
  const [volume = ''] = (guest.given('tpmstate0') ?? '').split(',');
  const isVolumeChain = volume.endsWith('.qcow2') && world.storages.find(volume.replace(/:.*/, ''))?.type === 'lvm';
  if (!isVolumeChain || !guest.up || guest.snapshots.at(-1) !== snapshot) return undefined;
  return `top-most snapshot of TPM state '${volume}' on storage with 'snapshot-as-volume-chain' cannot be removed while the VM is running.`;
}
