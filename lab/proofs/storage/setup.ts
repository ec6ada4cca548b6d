/** Describes a pool for both the real host and the simulator. It is called `tank`, and is `pve/tank` on LVM-thin. */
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
}

export interface PoolUsage {
  readonly totalBytes: number;
  readonly usedBytes: number;
  readonly metadataPercent: number;
}

/** Splits a command that has no quotes into its words. */
export function toArgv(command: string): Argv {
  const [program = '', ...words] = command.split(' ');
  return [program, ...words];
}
