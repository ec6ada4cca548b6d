/**
 * Reads the files in `/etc/pve` that decide where guests can run: resource mappings, replication jobs, HA rules and groups, SDN zones and
 * the balancer's settings. One local read replaces several pvesh processes.
 */
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { ResourceMappingFacts } from '../../../model/cluster/cluster-state.ts';
import { splitAndSortList } from '../../core/lenient-json.ts';
import { parseHaConfig, type HaConfig } from './ha-config.ts';
import { getValue, isSet, parseSections, type Section } from './section-config.ts';
import { findStorageServers, type StorageServerConfig } from './storage-servers.ts';
import { configFilesQuery } from './pmxcfs.ts';
import type { Query } from '../../core/query.ts';
import { isSharedStorageType, type StorageConfig } from '../pvesh.ts';

export interface ReplicationJob {
  /** The job id looks like `101-0`. */
  readonly id: string;
  readonly vmid: number;
  readonly target: string;
  readonly enabled: boolean;
}

export interface ClusterConfig extends HaConfig, StorageServerConfig {
  readonly mappings: readonly ResourceMappingFacts[];
  readonly replication: readonly ReplicationJob[];
  /** Maps each SDN network to the nodes that have it. A network is omitted if its zone is not restricted to certain nodes. */
  readonly networkNodes: Readonly<Record<string, readonly string[]>>;
  /** The folders of the directory storages, apart from the installer's `/var/lib/vz`. Any of them may be on a share from fstab. */
  readonly storageFolders: readonly { readonly storage: string; readonly path: string }[];
  /** The folder of each directory mapping on each of its nodes. */
  readonly mappedFolders: readonly { readonly mapping: string; readonly node: string; readonly path: string }[];
  /** The pool of each LVM-thin storage, as `VOLUME_GROUP/NAME`. */
  readonly thinPools: readonly { readonly storage: string; readonly name: string }[];
  /** The dataset that holds the volumes of each local ZFS storage, such as `rpool/data`. */
  readonly zfsPools: readonly { readonly storage: string; readonly name: string }[];
  /** The folder that holds the volumes of each Btrfs storage. */
  readonly btrfsFolders: readonly { readonly storage: string; readonly path: string }[];
  /** The storages that keep each snapshot as a volume of its own. With `saferemove`, a removed volume keeps its space until it is wiped. */
  readonly volumeChains: readonly { readonly storage: string; readonly wipesRemovedVolumes: boolean }[];
  /** Maps each storage name to its snippets folder. */
  readonly snippetFolders: Readonly<Record<string, string>>;
  /**
   * Lists all storages by name. The field is missing if any storage has a type that proxroll does not know, because only Proxmox VE can
   * interpret such a storage.
   */
  readonly storages?: readonly StorageConfig[];
  /** This is the unparsed `crs` (cluster resource scheduler) setting from datacenter.cfg. */
  readonly crs?: string;
  /** This is the network of the `migration` setting in datacenter.cfg, such as `10.1.2.0/24`. */
  readonly migrationNetwork?: string;
  /** This is the `max_workers` setting from datacenter.cfg. */
  readonly maxWorkers?: number;
  readonly hasBackupJobs?: true;
}

const configFiles = [
  ...['datacenter.cfg', 'replication.cfg', 'ha/rules.cfg', 'ha/groups.cfg', 'ha/resources.cfg'],
  ...['mapping/pci.cfg', 'mapping/usb.cfg', 'mapping/directory.cfg', 'sdn/zones.cfg', 'sdn/vnets.cfg', 'storage.cfg'],
  ...['jobs.cfg', 'vzdump.cron'],
];

export const clusterConfigQuery: Query<ClusterConfig> = configFilesQuery(configFiles, (texts) => {
  const sections = (file: string) => parseSections(texts.get(file) ?? []);
  // If an option is repeated, Proxmox VE uses the last value.
  const options = new Map((texts.get('datacenter.cfg') ?? []).flatMap(parseDatacenterOption));
  const option = (name: string) => options.get(name);
  const [crs, maxWorkers] = [option('crs'), Number(option('max_workers'))];
  const storages = parseStorages(sections('storage.cfg'));
  const migrationNetwork = /(?:^|,)network=([^,]+)/.exec(option('migration') ?? '')?.[1];
  // Every installation has this file, but usually only with comments and PATH.
  const hasCronJobs = (texts.get('vzdump.cron') ?? []).some((line) => /^\d/.test(line));
  return {
    mappings: [
      ...parseMappings('pci', sections('mapping/pci.cfg')),
      ...parseMappings('usb', sections('mapping/usb.cfg')),
      ...parseMappings('dir', sections('mapping/directory.cfg')),
    ],
    replication: sections('replication.cfg').flatMap(parseReplicationJob),
    ...parseHaConfig(sections('ha/rules.cfg'), sections('ha/groups.cfg'), sections('ha/resources.cfg')),
    networkNodes: mapNetworksToNodes(sections('sdn/zones.cfg'), sections('sdn/vnets.cfg')),
    ...findStorageServers(sections('storage.cfg')),
    storageFolders: sections('storage.cfg').flatMap(parseStorageFolder),
    mappedFolders: sections('mapping/directory.cfg').flatMap(parseMappedFolders),
    thinPools: sections('storage.cfg').flatMap(parseThinPool),
    zfsPools: sections('storage.cfg').flatMap(parseZfsPool),
    btrfsFolders: sections('storage.cfg').flatMap(parseBtrfsFolder),
    volumeChains: sections('storage.cfg').flatMap(parseVolumeChain),
    snippetFolders: findSnippetFolders(sections('storage.cfg')),
    ...omitUndefined({ storages, crs, migrationNetwork }),
    ...(maxWorkers >= 1 ? { maxWorkers } : {}),
    ...(hasCronJobs || sections('jobs.cfg').some(({ type }) => type === 'vzdump') ? { hasBackupJobs: true } : {}),
  };
});

function parseDatacenterOption(line: string): readonly (readonly [name: string, value: string])[] {
  const [, name, value] = /^(\w+):\s*(\S.*)$/s.exec(line) ?? [];
  return name === undefined || value === undefined ? [] : [[name, value.trim()]];
}

/** Parses resource mappings. Each mapped device has one line, such as `map id=10de:1eb8,node=pve1,path=0000:01:00.0`. */
function parseMappings(kind: ResourceMappingFacts['kind'], sections: readonly Section[]): readonly ResourceMappingFacts[] {
  return sections.map((section) => {
    const nodes = section.keys.flatMap(([key, value]) => (key === 'map' ? (/(?:^|,)node=([^,]+)/.exec(value)?.[1] ?? []) : []));
    return { kind, id: section.id, nodes: [...new Set(nodes)].sort(), live: isSet(section, 'live-migration-capable') };
  });
}

function parseReplicationJob(section: Section): readonly ReplicationJob[] {
  const vmid = /^(\d+)-\d+$/.exec(section.id)?.[1];
  const target = getValue(section, 'target');
  // A job that is marked for removal, with the value `local` or `full`, never syncs again.
  if (vmid === undefined || target === undefined || getValue(section, 'remove_job') !== undefined) return [];
  return [{ id: section.id, vmid: Number(vmid), target, enabled: !isSet(section, 'disable') }];
}

function mapNetworksToNodes(zones: readonly Section[], vnets: readonly Section[]): ClusterConfig['networkNodes'] {
  const limited = new Map(
    zones.flatMap((zone) => (getValue(zone, 'nodes') === undefined ? [] : [[zone.id, splitAndSortList(getValue(zone, 'nodes'))] as const])),
  );
  return Object.fromEntries(
    vnets.flatMap((vnet) => {
      const nodes = limited.get(getValue(vnet, 'zone') ?? '');
      return nodes === undefined ? [] : [[vnet.id, nodes] as const];
    }),
  );
}

/**
 * The default content types of each storage plugin (`plugindata` in pve-storage). GlusterFS is omitted on purpose, because Proxmox VE 9
 * ignores GlusterFS sections that remain in storage.cfg.
 */
const defaultContentByType: Readonly<Record<string, readonly string[] | undefined>> = {
  ...{ btrfs: ['images', 'rootdir'], dir: ['images', 'rootdir'], lvmthin: ['images', 'rootdir'], zfspool: ['images', 'rootdir'] },
  ...{ cifs: ['images'], iscsi: ['images'], iscsidirect: ['images'], lvm: ['images'], nfs: ['images'] },
  ...{ rbd: ['images'], zfs: ['images'], cephfs: ['backup'], pbs: ['backup'], esxi: ['import'] },
};

/**
 * Parses the sections of storage.cfg. The storage `local` always points to `/var/lib/vz`, even if the file says otherwise (`parse_config`
 * in PVE::Storage::Plugin).
 */
function parseStorages(sections: readonly Section[]): readonly StorageConfig[] | undefined {
  const isLocal = (section: Section) => section.type === 'dir' && /^(\/var\/lib\/vz)?$/.test(getValue(section, 'path') ?? '');
  const valid = sections.filter((section) => section.id !== 'local' || isLocal(section));
  const all = valid.some(({ id }) => id === 'local') ? valid : [...valid, defaultLocalStorage];
  if (all.some(({ type }) => defaultContentByType[type] === undefined)) return undefined;
  return all
    .map((section): StorageConfig => {
      const { id, type } = section;
      const nodes = id === 'local' ? [] : splitAndSortList(getValue(section, 'nodes'));
      // The value -1 means no limit, which is also the default for root.
      const limit = getValue(section, 'max-protected-backups') ?? '';
      return {
        storage: id,
        plugin: type,
        shared: isSet(section, 'shared') || isSharedStorageType(type),
        enabled: !isSet(section, 'disable'),
        content: splitAndSortList(getValue(section, 'content') ?? defaultContentByType[type]?.join()),
        ...(nodes.length === 0 ? {} : { nodes }),
        ...(/^\d{1,9}$/.test(limit) ? { maxProtectedBackups: Number(limit) } : {}),
      };
    })
    .sort((a, b) => (a.storage < b.storage ? -1 : 1));
}

const defaultLocalStorage: Section = { type: 'dir', id: 'local', keys: [['content', 'backup,images,iso,rootdir,snippets,vztmpl']] };

/** The storage `local` exists even if storage.cfg omits it. */
function findSnippetFolders(storages: readonly Section[]): ClusterConfig['snippetFolders'] {
  const folders = storages.flatMap((storage) => {
    const folder = findContentFolder(storage, 'snippets');
    return folder === undefined ? [] : [[storage.id, folder] as const];
  });
  return { local: '/var/lib/vz/snippets', ...Object.fromEntries(folders) };
}

/** Network shares have a default path. Source: `get_subdir` and the plugins of pve-storage. */
function findContentFolder(storage: Section, content: 'snippets' | 'images'): string | undefined {
  const isMounted = /^(nfs|cifs|cephfs|glusterfs)$/.test(storage.type);
  const path = getValue(storage, 'path') ?? (isMounted ? `/mnt/pve/${storage.id}` : undefined);
  const customDir = new RegExp(`(?:^|,)\\s*${content}=([^,]+)`).exec(getValue(storage, 'content-dirs') ?? '')?.[1];
  return path === undefined ? undefined : `${path.replace(/(?<!\/)\/+$/, '')}/${customDir ?? content}`;
}

function parseBtrfsFolder(storage: Section): ClusterConfig['btrfsFolders'] {
  const path = storage.type === 'btrfs' ? findContentFolder(storage, 'images') : undefined;
  return path === undefined ? [] : [{ storage: storage.id, path }];
}

function parseStorageFolder(storage: Section): ClusterConfig['storageFolders'] {
  const path = getValue(storage, 'path') ?? '';
  return storage.type === 'dir' && path.startsWith('/') && path !== '/var/lib/vz' ? [{ storage: storage.id, path }] : [];
}

function parseMappedFolders({ id: mapping, keys }: Section): ClusterConfig['mappedFolders'] {
  return keys.flatMap(([key, value]) => {
    const [node, path] = [/(?:^|,)node=([^,]+)/.exec(value)?.[1], /(?:^|,)path=(\/[^,]*)/.exec(value)?.[1]];
    return key === 'map' && node !== undefined && path !== undefined ? [{ mapping, node, path }] : [];
  });
}

function parseThinPool(storage: Section): ClusterConfig['thinPools'] {
  const [group, pool] = [getValue(storage, 'vgname'), getValue(storage, 'thinpool')];
  return storage.type === 'lvmthin' && group !== undefined && pool !== undefined ? [{ storage: storage.id, name: `${group}/${pool}` }] : [];
}

function parseZfsPool(storage: Section): ClusterConfig['zfsPools'] {
  const name = getValue(storage, 'pool') ?? '';
  return storage.type === 'zfspool' && /^\w[\w.:/-]*$/.test(name) ? [{ storage: storage.id, name }] : [];
}

function parseVolumeChain(storage: Section): ClusterConfig['volumeChains'] {
  return isSet(storage, 'snapshot-as-volume-chain') ? [{ storage: storage.id, wipesRemovedVolumes: isSet(storage, 'saferemove') }] : [];
}
