/** Summarizes the state of a node just before its reboot, for the reboot notification. */
import { formatBytes } from '../text/format.ts';
import type { HostFacts } from './node.ts';
import { extractPveVersion } from '../migration/migration-obstacles.ts';
import type { QueryResult } from '../query-result.ts';
import type { StorageFacts } from './cluster-state.ts';

/** The summary is stored in the journal with the reboot step. */
export interface PreRebootSummary {
  readonly [key: string]: string;
  /** The installed Proxmox VE version, such as `9.1.2`. */
  readonly release: string;
  /** The ZFS status: `none`, `healthy`, or the first lines of `zpool status`. */
  readonly pools: string;
  /** The free space on the root file system, such as `62 GiB of 94 GiB free`. */
  readonly root: string;
  /** The state of each storage, such as `local: 62 GiB of 94 GiB free; backups: not available`. */
  readonly storages: string;
}

export function buildPreRebootSummary(
  { pveVersion, zfs, fileSystems }: HostFacts,
  storages: QueryResult<readonly StorageFacts[]>,
): PreRebootSummary {
  return {
    release: formatResult(pveVersion, extractPveVersion),
    pools: formatResult(zfs, (pools) =>
      pools.kind === 'unhealthy' ? joinFirstLines(pools.text) : pools.kind === 'absent' ? 'none' : pools.kind,
    ),
    root: formatResult(fileSystems, (all) => {
      const root = all.find(({ mountPoint }) => mountPoint === '/');
      return root === undefined ? 'unknown: the root file system is missing from the output of df' : formatFreeSpace(root);
    }),
    storages: formatResult(storages, (all) => all.map((storage) => `${storage.storage}: ${formatStorageCapacity(storage)}`).join('; ')),
  };
}

function formatStorageCapacity({ available, capacity }: StorageFacts): string {
  if (!available) return 'not available';
  return capacity === undefined ? 'available' : formatFreeSpace(capacity);
}

function formatFreeSpace({ freeBytes, totalBytes }: { readonly freeBytes: number; readonly totalBytes: number }): string {
  return `${formatBytes(freeBytes)} of ${formatBytes(totalBytes)} free`;
}

function formatResult<T>(result: QueryResult<T>, format: (value: T) => string): string {
  return result.known ? format(result.value) : `unknown: ${result.why}`;
}

/** The first two lines of `zpool status` name the pool and its state. */
function joinFirstLines(format: string): string {
  return format
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .slice(0, 2)
    .join(', ');
}
