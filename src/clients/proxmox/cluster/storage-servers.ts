/** Finds the server of each network storage in the sections of storage.cfg. */
import type { StorageServers } from '../../../model/cluster/cluster-state.ts';
import { getValue, isSet, type Section } from './section-config.ts';

export interface StorageServerConfig {
  /** The servers of each enabled network storage. */
  readonly storageServers: StorageServers;
  /** Maps each enabled storage that names no server, and whose type proxroll does not know, to that type. */
  readonly unknownStorageTypes: Readonly<Record<string, string>>;
}

/**
 * iSCSI uses `portal`, and NVMe over Fabrics the list `portals`. TrueNAS's plugin has a discovery portal and a list of further portals,
 * whose keys begin with `tn_` in newer versions.
 */
const serverKeys = ['server', 'portal', 'tn_discovery_portal', 'discovery_portal', 'portals', 'tn_portals'];

/** If a storage of these types names no server, it is local or is replicated over several machines. */
const knownTypes = new Set([
  ...['dir', 'btrfs', 'lvm', 'lvmthin', 'zfspool', 'rbd', 'cephfs', 'drbd'],
  ...['nfs', 'cifs', 'glusterfs', 'iscsi', 'iscsidirect', 'zfs', 'nvmeof', 'pbs', 'esxi'],
]);

export function findStorageServers(storages: readonly Section[]): StorageServerConfig {
  const found = storages
    .filter((storage) => !isSet(storage, 'disable'))
    .map((storage) => {
      // An LVM storage on a LUN refers to that LUN's storage in `base` (`STORAGE:VOLUME`), and so depends on the same server.
      const baseId = getValue(storage, 'base')?.split(':')[0];
      const source = storages.find(({ id }) => id === baseId) ?? storage;
      return { id: storage.id, type: source.type, servers: listServers(source) };
    });
  return {
    storageServers: Object.fromEntries(
      found.flatMap(({ id, servers: [first, ...others] }) =>
        first === undefined ? [] : [[id, others.length === 0 ? first : [first, ...others]] as const],
      ),
    ),
    unknownStorageTypes: Object.fromEntries(
      found.filter(({ type, servers }) => servers.length === 0 && !knownTypes.has(type)).map(({ id, type }) => [id, type]),
    ),
  };
}

function listServers(storage: Section): readonly string[] {
  const entries = serverKeys.flatMap((key) => getValue(storage, key)?.split(/[,;\s]+/) ?? []);
  return [...new Set(entries.filter((entry) => entry !== '').map(removePort))];
}

/** An IPv6 address has a port only if it is in brackets. */
function removePort(portal: string): string {
  return portal.replace(/^\[(.*)\](:\d+)?$|^([^:]+):\d+$/, '$1$3');
}
