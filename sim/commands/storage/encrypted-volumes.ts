/** Simulates the query for encrypted volumes. A storage is encrypted if its node has unlocked its ZFS pool, or a LUKS volume of its name. */
import type { SimProcess } from '../../hosts/process.ts';

export function printEncryptedVolumes(process: SimProcess): number {
  const { unlocked = [] } = process.node.spec;
  const isEncrypted = (volume: string): boolean => {
    const [id = ''] = volume.split(':');
    const storage = process.world.storages.find(id);
    return unlocked.some((item) => item === `luks ${id}` || (storage?.type === 'zfspool' && `zfs ${storage.pool}/`.startsWith(`${item}/`)));
  };
  process.out(...process.argv.slice(5).filter(isEncrypted));
  return 0;
}
