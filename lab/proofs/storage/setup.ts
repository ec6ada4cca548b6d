/** Describes a pool for both the real host and the simulator. It is called `tank`, and is `pve/tank` on LVM-thin. */
import { zfsSaveScripts } from '../../../src/stages/os-patching/clients/zfs-save.ts';
import type { Argv } from '../../../src/ports/shell.ts';

export const poolName = 'tank';

export interface VolumeSetup {
  /** A name that begins with `subvol` is a ZFS file system. */
  readonly name: string;
  readonly sizeMib: number;
  readonly dataMib: number;
  readonly isThick?: boolean;
}

export interface PoolSetup {
  readonly type: 'lvmthin' | 'zfspool';
  readonly sizeMib: number;
  readonly volumes: readonly VolumeSetup[];
  readonly metadataMib?: number;
  /** `thin_pool_autoextend_threshold` in lvm.conf, and in the pool's profile. */
  readonly threshold?: number;
  readonly profileThreshold?: number;
  /** On ZFS, whether the volumes inherit the pool's key, or each has its own. */
  readonly encryption?: 'pool' | 'volume' | undefined;
}

export interface PoolUsage {
  readonly totalBytes: number;
  readonly usedBytes: number;
  readonly metadataPercent: number;
}

/** Splits a command that has no quotes into its words. `zfs-save NAME` stands for that one of proxroll's scripts. */
export function toArgv(command: string): Argv {
  const [program = '', ...words] = command.split(' ');
  const script = program === 'zfs-save' ? Object.entries(zfsSaveScripts).find(([name]) => name === words[0])?.[1] : undefined;
  return script === undefined ? [program, ...words] : ['sh', '-c', script, program, ...words.slice(1)];
}
