/** The condition of a node right before its reboot, for the notification. */
import { formatBytes } from '../text/format.ts';
import type { HostFacts } from './node.ts';
import { extractPveVersion } from '../guests/migration-obstacles.ts';
import type { QueryResult } from '../query-result.ts';
import type { StorageFacts } from './cluster-state.ts';

/** Journaled with the step. */
export interface PreRebootSummary {
  readonly [key: string]: string;
  /** The installed release: `9.1.2`. */
  readonly release: string;
  /** `none`, `healthy`, or what `zpool status` says first. */
  readonly pools: string;
  /** `62 GiB of 94 GiB free`. */
  readonly root: string;
  /** `local: 62 GiB of 94 GiB free; backups: not available`. */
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
      return root === undefined ? 'unknown: df says nothing of /' : formatFreeSpace(root);
    }),
    storages: formatResult(storages, (all) => all.map((one) => `${one.storage}: ${formatStorageCapacity(one)}`).join('; ')),
  };
}

function formatStorageCapacity({ available, room }: StorageFacts): string {
  if (!available) return 'not available';
  return room === undefined ? 'available' : formatFreeSpace(room);
}

function formatFreeSpace({ freeBytes, totalBytes }: { readonly freeBytes: number; readonly totalBytes: number }): string {
  return `${formatBytes(freeBytes)} of ${formatBytes(totalBytes)} free`;
}

function formatResult<T>(reading: QueryResult<T>, text: (value: T) => string): string {
  return reading.known ? text(reading.value) : `unknown: ${reading.why}`;
}

/** They name the pool and its state. */
function joinFirstLines(text: string): string {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .slice(0, 2)
    .join(', ');
}
