/**
 * A real pool in the emulated host, and the writes of guests to it. Volumes have no file system of their own, except for ZFS's subvols.
 * Each begins with a marker, which says whether an upgrade has changed it.
 */
import type { ZfsAddition } from '../../../sim/faults/pool.ts';
import type { VmHost } from '../../vm/host.ts';
import type { PoolSetup, PoolUsage, VolumeSetup } from './setup.ts';

export const chunkBytes = 64 * 1024;
const mib = 1024 * 1024;

export type VolumeContent = 'original' | 'changed' | 'missing';

export abstract class RealPool {
  readonly #endBytes = new Map<string, number>();

  constructor(
    readonly host: VmHost,
    readonly setup: PoolSetup,
  ) {}

  async create(): Promise<void> {
    await this.createEmpty();
    for (const volume of this.setup.volumes) {
      await this.createVolume(volume);
      if (!(await this.#write(volume.name, volume.dataMib * mib, 0, 'original'))) throw new Error(`cannot fill ${volume.name}`);
    }
  }

  /** Adds whole chunks to a volume, and waits until they are on the disk. Resolves to false if that fails. */
  append(volume: string, bytes: number, isUpgrade = false): Promise<boolean> {
    return this.#write(volume, bytes, this.#endBytes.get(volume) ?? 0, isUpgrade ? 'changed' : '');
  }

  overwrite(volume: string, bytes: number): Promise<boolean> {
    return this.#write(volume, bytes, 0, 'changed');
  }

  async readContent(volume: string): Promise<VolumeContent> {
    const { exitCode, stdout } = await this.host.try(['dd', `if=${await this.open(volume)}`, 'bs=8', 'count=1', 'status=none']);
    return exitCode !== 0 ? 'missing' : stdout === 'original' ? 'original' : 'changed';
  }

  async restartAfterPowerCut(): Promise<void> {
    await this.host.cutPower();
    await this.host.boot();
    await this.activate();
  }

  abstract readUsage(): Promise<PoolUsage>;
  /** Lets other guests write or free data. With `keepsWriting`, one of them has more writes queued. */
  abstract useTo(percent: number, keepsWriting?: boolean): Promise<void>;
  /** Makes a thin pool's metadata read-only, or suspends a ZFS pool. */
  abstract makeUnhealthy(): Promise<void>;
  abstract destroy(): Promise<void>;
  /** Returns the path of the device or file with a volume's data. */
  abstract open(volume: string): Promise<string>;
  protected abstract createEmpty(): Promise<void>;
  protected abstract createVolume(volume: VolumeSetup): Promise<void>;
  /** Does for the pool what a node does when it boots. */
  protected abstract activate(): Promise<void>;

  /** Runs one of this proof's fixed scripts. */
  protected script(text: string, ...values: readonly (string | number)[]): Promise<string> {
    return this.host.run(['sh', '-ec', text, 'sh', ...values.map(String)]);
  }

  async #write(volume: string, bytes: number, offsetBytes: number, marker: string): Promise<boolean> {
    const wholeBytes = bytes - (bytes % chunkBytes);
    if (wholeBytes === 0) return true;
    this.#endBytes.set(volume, Math.max(this.#endBytes.get(volume) ?? 0, offsetBytes + wholeBytes));
    const script = `dd if=/dev/zero of="$1" bs=4M count="$2" seek="$3" iflag=count_bytes oflag=seek_bytes$5 conv=notrunc,fsync status=none
      test -z "$4" || printf %s "$4" | dd of="$1" conv=notrunc,fsync status=none`;
    const path = await this.open(volume);
    const values = [path, String(wholeBytes), String(offsetBytes), marker, path.startsWith('/dev/') ? ',direct' : ''];
    // dd would create a file in /dev for a volume that is missing.
    return (await this.host.try(['sh', '-ec', `case $1 in /dev/*) test -b "$1";; esac\n${script}`, 'sh', ...values])).exitCode === 0;
  }
}

/** udev, thin_check and archives of the metadata are slow under emulation. dmeventd could not extend the pool, which fills its volume group. */
function formatLvmConfig(threshold: number): string {
  return `activation {
  thin_pool_autoextend_threshold = ${threshold}
  monitoring = 0
  udev_sync = 0
  udev_rules = 0
}
backup {
  archive = 0
}
devices {
  filter = ["a|^/dev/vdb$|", "r|.*|"]
}
global {
  thin_check_executable = ""
}
`;
}

export class RealThinPool extends RealPool {
  #ballastBytes = 0;
  #lastDeviceId = 1000;

  async readUsage(): Promise<PoolUsage> {
    const status = await this.host.run(['dmsetup', 'status', 'pve-tank-tpool']);
    const [, metadataUsed, metadataTotal, used, total] = / (\d+)\/(\d+) (\d+)\/(\d+) /.exec(status) ?? [];
    if (total === undefined) throw new Error(`the thin pool has no usage: ${status}`);
    const metadataPercent = (100 * Number(metadataUsed)) / Number(metadataTotal);
    return { totalBytes: Number(total) * chunkBytes, usedBytes: Number(used) * chunkBytes, metadataPercent };
  }

  async useTo(percent: number, keepsWriting = false): Promise<void> {
    const getMissingBytes = ({ totalBytes, usedBytes }: PoolUsage): number =>
      Math.round((totalBytes * percent) / 100 / chunkBytes) * chunkBytes - usedBytes;
    if (getMissingBytes(await this.readUsage()) < 0) await this.#freeOtherVolumes();
    const bytes = Math.max(0, getMissingBytes(await this.readUsage()));
    if (bytes > 0) await this.script('blkdiscard -f --zeroout --length "$1" --offset "$2" /dev/pve/other-1', bytes, this.#ballastBytes);
    this.#ballastBytes += bytes;
    // A pool counts as out of space only from the first write that finds no block.
    if (percent === 100 && !keepsWriting) await this.append('other-2', chunkBytes);
    if (!keepsWriting) return;
    // Emulation is slow, so the writes stay queued for good instead of for a minute.
    await this.script(`echo 0 >/sys/module/dm_thin_pool/parameters/no_space_timeout
      flock /run/writer dd if=/dev/zero of=/dev/pve/other-2 bs=4M count=24 conv=fsync status=none &
      until dmsetup status pve-tank-tpool | grep -q out_of_data_space; do sleep 0.2; done
      until grep -q '^Writeback: *[0-9]\\{5\\}' /proc/meminfo; do sleep 0.2; done`);
  }

  /** The kernel retries queued writes a moment after space has been freed. This waits until they have taken it, or have ended. */
  async waitForQueuedWrites(): Promise<void> {
    await this.script('until flock -n /run/writer true || dmsetup status pve-tank-tpool | grep -q out_of_data_space; do sleep 0.2; done');
  }

  /** Each thin device takes a block of metadata, even without data. Stops early if the pool refuses one. */
  async useMetadataTo(percent: number): Promise<void> {
    const blocks = ((this.setup.metadataMib ?? 0) * mib) / 4096;
    const count = Math.ceil(((percent - (await this.readUsage()).metadataPercent) * blocks) / 100);
    const script = 'for id in $(seq "$1" "$2"); do dmsetup --noudevsync message pve-tank-tpool 0 "create_thin $id" || break; done';
    await this.script(script, this.#lastDeviceId + 1, (this.#lastDeviceId += count));
  }

  makeUnhealthy(): Promise<void> {
    return this.useMetadataTo(110);
  }

  async destroy(): Promise<void> {
    await this.#freeOtherVolumes();
    await this.script('dmsetup --noudevsync remove_all; rm -rf /dev/pve /dev/mapper/pve-*; wipefs -aq /dev/vdb');
  }

  protected async createEmpty(): Promise<void> {
    const { sizeMib, metadataMib = 8, threshold = 100, profileThreshold } = this.setup;
    await this.host.writeFile('/etc/lvm/lvm.conf', formatLvmConfig(threshold));
    await this.script(
      `sync --file-system /etc/lvm
      modprobe dm_thin_pool
      udevadm control --stop-exec-queue
      echo 1 >/sys/module/dm_thin_pool/parameters/no_space_timeout
      pvcreate -ffy --setphysicalvolumesize "$1"m /dev/vdb
      vgcreate -s 1m pve /dev/vdb
      lvcreate -y -T pve/tank -l 100%FREE -c 64k -Zn --poolmetadatasize "$2"m --poolmetadataspare n`,
      sizeMib + metadataMib + 1,
      metadataMib,
    );
    for (const name of ['other-1', 'other-2']) await this.createVolume({ name, sizeMib, dataMib: 0 });
    if (profileThreshold === undefined) return;
    await this.host.writeFile('/etc/lvm/profile/tank.profile', `activation {\nthin_pool_autoextend_threshold = ${profileThreshold}\n}\n`);
    await this.host.run(['lvchange', '--metadataprofile', 'tank', 'pve/tank']);
  }

  protected async createVolume({ name, sizeMib }: VolumeSetup): Promise<void> {
    await this.host.run(['lvcreate', '-V', `${sizeMib}m`, '-n', name, '--thinpool', 'pve/tank']);
  }

  protected async activate(): Promise<void> {
    await this.script('udevadm control --stop-exec-queue; vgchange -ay pve');
  }

  open(volume: string): Promise<string> {
    return Promise.resolve(`/dev/pve/${volume}`);
  }

  async #freeOtherVolumes(): Promise<void> {
    if (this.#ballastBytes === 0) return;
    // Reading the status commits the metadata, and only that lets a full pool accept writes again.
    await this.script(`blkdiscard -f /dev/pve/other-1
      until dmsetup status pve-tank-tpool && flock -n /run/writer true; do sleep 0.2; done
      blkdiscard -f /dev/pve/other-2`);
    this.#ballastBytes = 0;
  }
}

const keyFile = '/root/pool-key';
const encryptionProperties = ['encryption=on', 'keyformat=raw', `keylocation=file://${keyFile}`];

export class RealZfsPool extends RealPool {
  async readUsage(): Promise<PoolUsage> {
    const text = await this.script('zpool sync tank; zpool wait -t free tank; zfs get -Hp -o value used,available tank');
    const [usedBytes = 0, freeBytes = 0] = text.trim().split('\n').map(Number);
    return { totalBytes: usedBytes + freeBytes, usedBytes, metadataPercent: 0 };
  }

  /** A reservation takes the space without writing it. */
  async useTo(percent: number): Promise<void> {
    await this.host.run(['zfs', 'set', 'reservation=none', 'tank/other']);
    const { totalBytes, usedBytes } = await this.readUsage();
    await this.host.run(['zfs', 'set', `reservation=${Math.floor((totalBytes * percent) / 100) - usedBytes}`, 'tank/other']);
  }

  /** Does what the simulator's fault `zfs-gets` stands for. */
  async add(volume: string, addition: ZfsAddition, name: string): Promise<void> {
    const latest = '"$(zfs list -H -t snapshot -o name -s createtxg "$1" | tail -n 1)"';
    const scripts: Readonly<Record<ZfsAddition, string>> = {
      snapshot: 'zfs snapshot "$1@$2"',
      'held-snapshot': 'zfs snapshot "$1@$2"; zfs hold sync "$1@$2"',
      'cloned-snapshot': 'zfs snapshot "$1@$2"; zfs clone "$1@$2" "$3"',
      bookmark: 'zfs snapshot "$1@$2"; zfs bookmark "$1@$2" "$1#$2"; zfs destroy "$1@$2"',
      'bookmark-of-latest': `zfs bookmark ${latest} "$1#$2"`,
      'hold-on-latest': `zfs hold sync ${latest}`,
    };
    await this.script(scripts[addition], `tank/${volume}`, name, `tank/clone-of-${volume}`);
  }

  async changeKey(): Promise<void> {
    await this.script('head -c 32 /dev/urandom >"$1"; zfs change-key tank', keyFile);
  }

  /** The pool's only disk fails. It cannot be destroyed afterwards. */
  async makeUnhealthy(): Promise<void> {
    await this.script(`dmsetup wipe_table --noflush --nolockfs zfs-disk
      zfs set comment:x=1 tank/other &
      until grep -q SUSPENDED /proc/spl/kstat/zfs/tank/state; do sleep 0.2; done`);
  }

  async destroy(): Promise<void> {
    if ((await this.host.run(['cat', '/proc/spl/kstat/zfs/tank/state'])).trim() !== 'SUSPENDED')
      return void (await this.script('udevadm settle; zpool export -f tank; dmsetup remove --retry zfs-disk; blkdiscard -f /dev/vdc'));
    await this.host.cutPower();
    await this.host.boot();
    await this.host.run(['blkdiscard', '-f', '/dev/vdc']);
  }

  protected async createEmpty(): Promise<void> {
    await this.#createDisk();
    if (this.setup.encryption !== undefined) await this.script('head -c 32 /dev/urandom >"$1"', keyFile);
    await this.script(
      `zpool create -f -o ashift=12 -o cachefile=none -O compression=off -O atime=off "$@" tank /dev/mapper/zfs-disk
      zfs create -o mountpoint=none tank/other`,
      ...(this.setup.encryption === 'pool' ? encryptionProperties.flatMap((property) => ['-O', property]) : []),
    );
  }

  protected async activate(): Promise<void> {
    await this.#createDisk();
    await this.host.run(['zpool', 'import', '-fl', '-d', '/dev/mapper/zfs-disk', 'tank']);
  }

  async #createDisk(): Promise<void> {
    await this.script(
      `modprobe zfs
      udevadm control --start-exec-queue
      dmsetup create zfs-disk --table "0 $1 linear /dev/vdc 0"`,
      this.setup.sizeMib * 2048,
    );
  }

  protected async createVolume({ name, sizeMib, isThick = false }: VolumeSetup): Promise<void> {
    const isSubvol = name.startsWith('subvol');
    const properties = [
      ...(isSubvol ? ['acltype=posixacl', 'xattr=sa', `refquota=${sizeMib}m`] : []),
      ...(this.setup.encryption === 'volume' ? encryptionProperties : []),
    ];
    const size = isSubvol ? [] : [...(isThick ? [] : ['-s']), '-V', `${sizeMib}m`];
    await this.host.run(['zfs', 'create', ...properties.flatMap((property) => ['-o', property]), ...size, `tank/${name}`]);
  }

  async open(volume: string): Promise<string> {
    if (volume.startsWith('subvol')) return `/tank/${volume}/data`;
    await this.script('until test -b "$1"; do sleep 0.2; done', `/dev/zvol/tank/${volume}`);
    return `/dev/zvol/tank/${volume}`;
  }
}

/** Creates a pool for the time of `use`. The host needs two blank disks, one for each type. */
export async function withRealPool<T>(host: VmHost, setup: PoolSetup, use: (pool: RealPool) => Promise<T>): Promise<T> {
  const pool = setup.type === 'lvmthin' ? new RealThinPool(host, setup) : new RealZfsPool(host, setup);
  await pool.create();
  const result = await use(pool);
  await pool.destroy();
  return result;
}
