/** Lists the commands that turn the streams of a save on ZFS into clones of its snapshot. A clone takes only as much space as its stream. */
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { getParentDataset, getZfsStreamPath, type ZfsSave, type ZfsSavedVolume } from '../../../model/guests/zfs-save.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, type RichText } from '../../../model/text/rich-text.ts';

type LocatedGuest = Pick<GuestFacts, 'vmid' | 'node'>;

interface ZfsRetrieval {
  readonly commands: readonly RichText[];
  readonly cleanUp: readonly RichText[];
}

/** The snapshot moves with its guest, but the files stay on the node that has written them. */
function listReceives(name: string, zfs: ZfsSave, dataset: string, clone: string, options: string, here: string): readonly RichText[] {
  return zfs.parts.map(({ from, node }, index) => {
    const file = posixQuote(getZfsStreamPath(name, dataset, from));
    const flags = index === 0 ? `-o ${posixQuote(`origin=${dataset}@${from}`)}${options}` : '-F';
    const target = posixQuote(`${getParentDataset(dataset)}/${clone}`);
    return node === here
      ? cmd`zfs receive ${flags} ${target} < ${file}`
      : cmd`ssh ${posixQuote(node)} cat ${file} | zfs receive ${flags} ${target}`;
  });
}

/** A container's absolute link would lead to the node's own files, hence `nosymfollow`. */
export function planZfsContainerRetrieval(name: string, zfs: ZfsSave, { vmid, node }: LocatedGuest, folder: string): ZfsRetrieval {
  const getClone = ({ key }: ZfsSavedVolume): string => `saved-${vmid}-${key}`;
  return {
    commands: zfs.volumes.flatMap((volume) => {
      const target = posixQuote(`${folder}/${volume.key}`);
      const options = ` -o mountpoint=${target} -o acltype=posixacl -o setuid=off -o devices=off`;
      return [
        ...listReceives(name, zfs, volume.dataset, getClone(volume), options, node),
        cmd`mount -o remount,bind,nosymfollow ${target}`,
      ];
    }),
    cleanUp: zfs.volumes.map((volume) => cmd`zfs destroy -r ${posixQuote(`${getParentDataset(volume.dataset)}/${getClone(volume)}`)}`),
  };
}

/** The new VM owns the clones, so they go with it. It has no network, and the default hardware apart from the firmware. */
export function planZfsVmRetrieval(name: string, zfs: ZfsSave, { vmid, node }: LocatedGuest): ZfsRetrieval {
  const getClone = (index: number): string => `vm-NEW_VMID-disk-${index}`;
  const disks = zfs.volumes.map(({ key, storage }, index) => `--${key} ${posixQuote(`${storage}:${getClone(index)}`)}`).join(' ');
  const firmware = zfs.volumes.some(({ key }) => key.startsWith('efidisk')) ? ' --bios ovmf' : '';
  return {
    commands: [
      ...zfs.volumes.flatMap(({ dataset }, index) => listReceives(name, zfs, dataset, getClone(index), '', node)),
      cmd`qm create NEW_VMID --name saved-${vmid} --memory 2048 --cpu host --scsihw virtio-scsi-single${firmware} ${disks}`,
    ],
    cleanUp: [cmd`qm stop NEW_VMID`, cmd`qm destroy NEW_VMID`],
  };
}
