/**
 * Builds the commands that mount a container's snapshot on LVM-thin or Btrfs, through a copy that shares its blocks. Unlike `pct clone`,
 * this takes no space, and can read a Btrfs subvolume. The copy is writable, so that ext4 and a database can replay their journals.
 */
import type { GuestVolume } from '../../../model/guests/guest.ts';
import { getThinSnapshotVolume } from '../../../model/storage/thin-pool.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, type RichText } from '../../../model/text/rich-text.ts';
import { getVolumeName, readPoolName, type GuestStorage } from '../storage/read-pools.ts';

interface ThinCopy {
  readonly creation: RichText;
  readonly mountSource: string;
  readonly mountOptions: readonly string[];
  readonly removal: RichText;
}

type PlanCopy = (volume: GuestVolume, snapshot: string, copyName: string) => ThinCopy;

/** Returns `undefined` if a volume is on another kind of storage. */
export async function planThinRetrieval(
  snapshot: string,
  vmid: number,
  storages: readonly GuestStorage[],
  folder: string,
): Promise<{ readonly commands: readonly RichText[]; readonly cleanUp: readonly RichText[] } | undefined> {
  const [commands, cleanUp]: [RichText[], RichText[]] = [[], []];
  for (const storage of storages) {
    const planCopy = await findCopyPlanner(storage);
    if (planCopy === undefined) return undefined;
    for (const volume of storage.volumes) {
      const { creation, mountSource, mountOptions, removal } = planCopy(volume, snapshot, `saved-${vmid}-${volume.key}`);
      const [options, target] = [[...mountOptions, 'nosuid', 'nodev', 'nosymfollow'].join(), posixQuote(`${folder}/${volume.key}`)];
      commands.push(creation, cmd`mount --mkdir -o ${options} ${posixQuote(mountSource)} ${target}`);
      cleanUp.push(cmd`umount ${target}`, removal);
    }
  }
  return commands.length === 0 ? undefined : { commands, cleanUp };
}

async function findCopyPlanner(storage: GuestStorage): Promise<PlanCopy | undefined> {
  const [pool, config] = [await readPoolName(storage, 'thinPools'), await storage.readConfig()];
  if (pool.known) return planLvmCopy(pool.value);
  const path = config.known ? config.value.btrfsFolders.find((one) => one.storage === storage.storage)?.path : undefined;
  return path === undefined ? undefined : planBtrfsCopy(path);
}

function planLvmCopy(pool: string): PlanCopy {
  const [group = ''] = pool.split('/');
  return (volume, snapshot, copyName) => {
    const { snapshotPath } = getThinSnapshotVolume(`${group}/${getVolumeName(volume)}`, snapshot);
    return {
      creation: cmd`lvcreate -kn -prw -n ${posixQuote(copyName)} -s ${posixQuote(snapshotPath)}`,
      mountSource: `/dev/${group}/${copyName}`,
      mountOptions: [],
      removal: cmd`lvremove -y ${posixQuote(`${group}/${copyName}`)}`,
    };
  };
}

/**
 * A raw image is the file `disk.raw` in a subvolume of its own. Proxmox VE looks for volumes only in the guests' numbered folders, so it
 * does not see the copy. Source: `filesystem_path` and `list_images` in PVE::Storage::BTRFSPlugin.
 */
function planBtrfsCopy(imageFolder: string): PlanCopy {
  return ({ volume }, snapshot, copyName) => {
    const [ownerAndName, copy] = [volume.split(/[:/]/).slice(-2).join('/'), `${imageFolder}/${copyName}`];
    const source = `${imageFolder}/${ownerAndName.replace(/\.raw$/, '')}@${snapshot}`;
    return {
      creation: cmd`btrfs subvolume snapshot ${posixQuote(source)} ${posixQuote(copy)}`,
      ...(volume.endsWith('.raw')
        ? { mountSource: `${copy}/disk.raw`, mountOptions: ['loop'] }
        : { mountSource: copy, mountOptions: ['bind'] }),
      removal: cmd`btrfs subvolume delete ${posixQuote(copy)}`,
    };
  };
}
