/**
 * Lists what an administrator could change so that a guest can migrate. Each change can be applied to a copy of the facts, so that it is
 * tested before it is suggested. A listed change is only a candidate: it may turn out to be needless or not enough.
 */
import { isNodeExcluded, listNodesWithout, locateNodeSetting, withNodeSettings } from '../../../../../config/node-settings.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../../../../model/cluster/node.ts';
import { findThinPoolObstacle } from '../../../../../model/migration/disk-capacity.ts';
import {
  indexStoragesByNode,
  isOnSharedStorage,
  listLastingSnapshots,
  listLocalDisks,
  listUnreplicatedDisks,
} from '../../../../../model/migration/local-disks.ts';
import type { GuestConfig, GuestFacts, GuestVolume, MappedDevice, RequiredHostPath } from '../../../../../model/guests/guest.ts';
import { findHaRuleObstacles, listUnsupportedHaRules } from '../../../../../model/migration/ha-rules.ts';
import {
  findGuestPathsMissingOnOtherNodes,
  getStorageIdFromPath,
  type UnavailableHostPath,
} from '../../../../../model/migration/host-paths.ts';
import { isOnNewerRelease } from '../../../../../model/migration/release-obstacles.ts';
import { knownValue, mapQueryResult, valueOrDefault } from '../../../../../model/query-result.ts';
import { formatList } from '../../../../../model/text/format.ts';
import { withPendingPackages } from '../../../../../model/cluster/node-versions.ts';
import { findVersionObstacles } from '../../../../../model/migration/version-obstacles.ts';
import { doCanariesBlockRunOf } from '../canaries.ts';
import { getPurpose } from '../../../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../../../config/run-config.ts';
import { cmd, rich, type RichText } from '../../../../../model/text/rich-text.ts';
import { adviseOnBlockingSaves, isSnapshotOfSave } from '../../../../../model/copies/saves.ts';

/** The facts that decide whether a guest can migrate. */
export interface MigrationFacts {
  readonly guest: GuestFacts;
  readonly cluster: ClusterState;
  readonly config: RunConfig;
}

export interface ManualChange {
  readonly action: RichText;
  /** The commands that make the change, each with the node to run it on. */
  readonly commands?: readonly RichText[];
  /** A `small` change is better than a shutdown. A `large` one takes real work or is not always possible. */
  readonly cost: 'small' | 'large' | 'destructive';
  readonly startsRun?: true;
  readonly apply: (facts: MigrationFacts) => MigrationFacts;
}

type ChangeFinder = (facts: MigrationFacts, settings: GuestConfig) => readonly ManualChange[];

/** Returns the changes in the order in which they must be made. */
export function listManualChanges(facts: MigrationFacts): readonly ManualChange[] {
  const { config } = facts.guest;
  const finders: readonly ChangeFinder[] = [
    ejectImages,
    deleteSnapshots,
    moveDisks,
    shareHostPaths,
    mapDevices,
    provideHostPaths,
    reduceProcessors,
    provideNetworks,
    provideStorages,
    repairThinPools,
    freeDiskSpace,
    repairReplication,
    relaxHaRules,
    allowTargets,
    upgradeTargets,
    patchTargetFirst,
  ];
  return config.known ? finders.flatMap((find) => find(facts, config.value)) : [];
}

/** Lists the CD drives that hold an image on local storage or pass the node's own drive through. */
export function listLocalImages({ guest, cluster }: Pick<MigrationFacts, 'guest' | 'cluster'>): readonly GuestVolume[] {
  const volumes = guest.config.known ? guest.config.value.volumes : [];
  return volumes.filter((one) => one.use === 'iso' && !one.declaredShared && !isOnSharedStorage(one, guest.node, cluster.storages));
}

export function withoutVolumes(guest: GuestFacts, removed: readonly GuestVolume[]): GuestFacts {
  const isKept = ({ key }: GuestVolume): boolean => removed.every((volume) => volume.key !== key);
  return { ...guest, config: mapQueryResult(guest.config, (settings) => ({ ...settings, volumes: settings.volumes.filter(isKept) })) };
}

function editGuest(edit: (settings: GuestConfig) => Partial<GuestConfig>): ManualChange['apply'] {
  return (facts) => ({
    ...facts,
    guest: { ...facts.guest, config: mapQueryResult(facts.guest.config, (settings) => ({ ...settings, ...edit(settings) })) },
  });
}

function editCluster(edit: (cluster: ClusterState) => Partial<ClusterState>): ManualChange['apply'] {
  return (facts) => ({ ...facts, cluster: { ...facts.cluster, ...edit(facts.cluster) } });
}

/** A volume that is gone, or that every node can reach, no longer matters for a migration. */
function dropVolumes(volumes: readonly GuestVolume[]): ManualChange['apply'] {
  return (facts) => ({ ...facts, guest: withoutVolumes(facts.guest, volumes) });
}

function dropPath({ key, path }: RequiredHostPath): ManualChange['apply'] {
  return editGuest(({ needs = [] }) => ({ needs: needs.filter((need) => need.key !== key || need.path !== path) }));
}

function listOtherNodes({ guest, cluster }: MigrationFacts): readonly NodeFacts[] {
  return cluster.nodes.filter(({ name, online }) => online && name !== guest.node);
}

function formatKeys(items: readonly { readonly key: string }[]): string {
  return formatList(items.map(({ key }) => key));
}

function ejectImages(facts: MigrationFacts): readonly ManualChange[] {
  const { node, vmid } = facts.guest;
  const images = listLocalImages(facts);
  if (images.length === 0) return [];
  const commands = [rich`on ${node}: ${cmd`qm set ${vmid} ${images.map(({ key }) => `--${key} none,media=cdrom`).join(' ')}`}`];
  return [{ action: 'eject the ISO image', commands, cost: 'small', apply: dropVolumes(images) }];
}

function deleteSnapshots({ guest, cluster }: MigrationFacts, { snapshots = [] }: GuestConfig): readonly ManualChange[] {
  if (snapshots.length === 0) return [];
  const apply = editGuest(() => ({ snapshots: [], heldImages: [] }));
  const lasting = listLastingSnapshots(guest, cluster);
  if (lasting.length === 0 || !lasting.every((name) => isSnapshotOfSave(guest.vmid, name, cluster)))
    return [{ action: 'delete the snapshots', cost: 'destructive', apply }];
  // That command asks first, so it is safe to advise.
  return [{ action: adviseOnBlockingSaves(guest.vmid), cost: 'small', apply }];
}

function moveDisks({ guest, cluster }: MigrationFacts): readonly ManualChange[] {
  const disks = listUnreplicatedDisks(guest, cluster);
  const clones = listLocalDisks(guest, cluster).filter(({ cloneOf }) => cloneOf !== undefined);
  const detached = disks.filter((disk) => disk.key.startsWith('unused') && !clones.includes(disk));
  const attached = disks.filter((disk) => !clones.includes(disk) && !detached.includes(disk));
  const groups: readonly (readonly [readonly GuestVolume[], string])[] = [
    [attached, 'move the disks to shared storage'],
    [detached, `move the detached disk ${formatKeys(detached)} to shared storage`],
    [clones, `move ${formatKeys(clones)} to shared storage, which turns the linked clone into a full copy`],
  ];
  // A snapshot keeps the old copy of a moved disk on the local storage, where it still prevents the migration.
  const hasSnapshots = ({ config }: GuestFacts): boolean => config.known && (config.value.snapshots ?? []).length > 0;
  return groups
    .filter(([volumes]) => volumes.length > 0)
    .map(([volumes, action]) => ({
      action,
      cost: 'large',
      apply: (facts) => (volumes !== detached && hasSnapshots(facts.guest) ? facts : dropVolumes(volumes)(facts)),
    }));
}

function shareHostPaths(_facts: MigrationFacts, { volumes, needs = [] }: GuestConfig): readonly ManualChange[] {
  const paths = volumes.filter(({ use, storage, declaredShared }) => use !== 'iso' && storage === undefined && !declaredShared);
  const mounts = needs
    .filter(({ kind }) => kind === 'data')
    .map((need): ManualChange => ({
      action: `if every node has the same data under ${need.path}, give it to the container as a mount point with shared=1 instead of ${need.key}`,
      cost: 'large',
      apply: dropPath(need),
    }));
  if (paths.length === 0) return mounts;
  const action = `if every node has the same data under ${formatList(paths.map(({ volume }) => volume))}, add shared=1 to ${formatKeys(paths)}`;
  return [{ action, cost: 'large', apply: dropVolumes(paths) }, ...mounts];
}

/** Only PCI and USB devices can be mapped. A VM with a mapped device still cannot migrate live, so this helps only with a restart. */
function mapDevices(facts: MigrationFacts, { pinnedBy, mapped = [] }: GuestConfig): readonly ManualChange[] {
  const nodes = facts.cluster.nodes.map(({ name }) => name);
  const defineEverywhere = (devices: readonly MappedDevice[]): ManualChange['apply'] =>
    editCluster(({ mappings = knownValue([]) }) => ({
      mappings: mapQueryResult(mappings, (known) => [
        ...devices.map(({ kind, mapping: id }) => ({ kind, id, live: false, ...known.find((one) => one.id === id), nodes })),
        ...known,
      ]),
    }));
  const extensions = mapped.map((device): ManualChange => ({
    action: `add the other nodes to the resource mapping ${device.mapping}`,
    cost: 'large',
    apply: defineEverywhere([device]),
  }));
  const added = pinnedBy
    .filter((key) => /^(hostpci|usb)\d+$/.test(key) && mapped.every((device) => device.key !== key))
    .map((key): MappedDevice => ({ key, kind: key.startsWith('usb') ? 'usb' : 'pci', mapping: `${facts.guest.vmid}/${key}` }));
  if (added.length === 0) return extensions;
  const useMappings = editGuest(() => ({ mapped: [...mapped, ...added] }));
  const action = 'replace the devices with resource mappings that exist on every node';
  return [{ action, cost: 'large', apply: (before) => useMappings(defineEverywhere(added)(before)) }, ...extensions];
}

function provideHostPaths({ guest, cluster }: MigrationFacts): readonly ManualChange[] {
  // A restart needs every path that a live migration needs, and some more.
  return findGuestPathsMissingOnOtherNodes(guest, cluster, 'restart-elsewhere').map((missing) => ({
    action: describeHostPathFix(missing),
    cost: missing.kind === 'system' ? 'large' : 'small',
    apply: dropPath(missing),
  }));
}

function describeHostPathFix({ key, path, file, kind, isThere }: UnavailableHostPath): string {
  if (kind === 'script' && isThere) return `make ${file} executable on the other nodes`;
  if (kind === 'script' || kind === 'file')
    return `copy ${file} to the other nodes${getStorageIdFromPath(path) === undefined ? '' : ' or to shared storage'}`;
  return kind === 'system' ? `give the other nodes a device like ${path} (${key})` : `mount ${path} on the other nodes too`;
}

function reduceProcessors(facts: MigrationFacts, { processors = 1 }: GuestConfig): readonly ManualChange[] {
  const most = Math.max(1, ...listOtherNodes(facts).map((node) => node.processors ?? processors));
  if (processors <= most) return [];
  return [{ action: `reduce the VM to ${most} vCPUs or fewer`, cost: 'large', apply: editGuest(() => ({ processors: most })) }];
}

function provideNetworks({ cluster: { networkNodes = {} } }: MigrationFacts, { bridges }: GuestConfig): readonly ManualChange[] {
  return bridges.map((bridge) => ({
    action: Object.hasOwn(networkNodes, bridge)
      ? `add the other nodes to the SDN zone of network ${bridge}`
      : `bring up the bridge ${bridge} on the other nodes`,
    cost: 'small',
    apply: editGuest((settings) => ({ bridges: settings.bridges.filter((other) => other !== bridge) })),
  }));
}

function provideStorages(facts: MigrationFacts, { volumes }: GuestConfig): readonly ManualChange[] {
  const rows = indexStoragesByNode(valueOrDefault(facts.cluster.storages, []));
  return [...new Set(volumes.flatMap(({ storage }) => storage ?? []))].flatMap((storage): readonly ManualChange[] => {
    const own = rows.get(`${facts.guest.node}/${storage}`);
    const nodes = listOtherNodes(facts).flatMap(({ name }) => (rows.get(`${name}/${storage}`)?.available === true ? [] : [name]));
    if (own === undefined || nodes.length === 0) return [];
    const apply = editCluster(({ storages }) => ({
      storages: mapQueryResult(storages, (known) => [
        ...known.filter((row) => row.storage !== storage || !nodes.includes(row.node)),
        ...nodes.map((node) => ({ ...own, node, available: true })),
      ]),
    }));
    return [{ action: `make storage ${storage} available on ${formatList(nodes)}`, cost: own.shared ? 'small' : 'large', apply }];
  });
}

function listLocalStorages({ guest, cluster }: MigrationFacts): readonly string[] {
  return [...new Set(listLocalDisks(guest, cluster).flatMap(({ storage }) => storage ?? []))];
}

function repairThinPools(facts: MigrationFacts): readonly ManualChange[] {
  return listOtherNodes(facts).flatMap(({ name }) =>
    listLocalStorages(facts).flatMap((storage): readonly ManualChange[] => {
      const action = findThinPoolObstacle(name, storage, facts.cluster)?.remedy;
      const apply = editCluster(({ thinPools = [] }) => ({
        thinPools: thinPools.filter((pool) => pool.node !== name || pool.storage !== storage),
      }));
      return action === undefined ? [] : [{ action, cost: 'small', apply }];
    }),
  );
}

/** Only the space that a storage has in total can be freed. */
function freeDiskSpace(facts: MigrationFacts): readonly ManualChange[] {
  return listLocalStorages(facts).map((storage) => ({
    action: `free up space on storage ${storage} of the other nodes`,
    cost: 'large',
    apply: editCluster(({ storages }) => ({
      storages: mapQueryResult(storages, (rows) =>
        rows.map((row) =>
          row.storage === storage && row.capacity !== undefined
            ? { ...row, capacity: { ...row.capacity, freeBytes: row.capacity.totalBytes } }
            : row,
        ),
      ),
    })),
  }));
}

function repairReplication({ guest, cluster }: MigrationFacts): readonly ManualChange[] {
  const targets = valueOrDefault(guest.replicas ?? knownValue([]), []).map(({ target }) => target);
  if (targets.length === 0) return [];
  const replicas = knownValue(targets.map((target) => ({ target, lastSyncS: knownValue(cluster.takenAtMs / 1000) })));
  return [
    {
      action: `repair the replication to ${formatList(targets)}`,
      commands: [rich`on ${guest.node}: ${cmd`pvesr status`}`],
      cost: 'small',
      apply: (facts) => ({ ...facts, guest: { ...facts.guest, replicas } }),
    },
  ];
}

function relaxHaRules({ guest, cluster }: MigrationFacts): readonly ManualChange[] {
  if (cluster.nodes.every(({ name }) => findHaRuleObstacles(guest, name, cluster).length === 0)) return [];
  const unsupported = listUnsupportedHaRules(guest, cluster);
  const withoutRules = (isRemoved: (id: string) => boolean): ManualChange['apply'] =>
    editCluster(({ ha }) => ({
      ha: mapQueryResult(ha, (facts) =>
        facts.kind === 'used' && facts.rules !== undefined
          ? { ...facts, rules: mapQueryResult(facts.rules, (rules) => rules.filter(({ id }) => !isRemoved(id))) }
          : facts,
      ),
    }));
  const relax: ManualChange = {
    action: 'change the HA rules so that the guest may run on another node',
    cost: 'small',
    apply: withoutRules((id) => !unsupported.includes(id)),
  };
  if (unsupported.length === 0) return [relax];
  const action = `update proxroll, or change or disable the HA rule ${formatList(unsupported)}`;
  return [{ action, cost: 'small', apply: withoutRules((id) => unsupported.includes(id)) }, relax];
}

function allowTargets({ config }: MigrationFacts): readonly ManualChange[] {
  return listNodesWithout('receive_guests', config).map((node) => ({
    action: `remove ${locateNodeSetting(config, node, 'receive_guests')}`,
    cost: 'small',
    apply: (facts) => ({ ...facts, config: withNodeSettings(facts.config, [node], { receive_guests: undefined }) }),
  }));
}

function upgradeTargets({ guest, cluster }: MigrationFacts): readonly ManualChange[] {
  const source = cluster.nodes.find(({ name }) => name === guest.node)?.host;
  const isOlder = ({ name }: NodeFacts): boolean => isOnNewerRelease(guest.node, name, cluster);
  if (source?.answered !== true || !cluster.nodes.some(isOlder)) return [];
  const { pveVersion, versions, kernel } = source.facts;
  const upgrade = (node: NodeFacts): NodeFacts =>
    isOlder(node) && node.host.answered
      ? { ...node, host: { ...node.host, facts: { ...node.host.facts, pveVersion, versions, kernel } } }
      : node;
  const apply = editCluster(({ nodes }) => ({ nodes: nodes.map(upgrade) }));
  return [{ action: 'upgrade another node to the same release first', cost: 'large', apply }];
}

/** The run cannot patch a target first if that node runs proxroll or is not selected, or if this is a drain or a rollback. */
function patchTargetFirst(facts: MigrationFacts): readonly ManualChange[] {
  const { guest, cluster, config } = facts;
  const { host } = getNodeOrThrow(cluster, guest.node);
  const isRefusedBy = (name: string, state: ClusterState): boolean => findVersionObstacles(guest, name, state).length > 0;
  const refusing = listOtherNodes(facts).filter(({ name }) => !isOnNewerRelease(guest.node, name, cluster) && isRefusedBy(name, cluster));
  if (!host.answered || refusing.length === 0) return [];
  const replaceNodes = (changed: readonly NodeFacts[]): ManualChange['apply'] =>
    editCluster(({ nodes }) => ({ nodes: nodes.map((node) => changed.find(({ name }) => name === node.name) ?? node) }));
  const isRunUnfinished = cluster.lock.known && cluster.lock.value !== 'free';
  // During a rollback, a run would spread the bad update.
  const patchable = getPurpose(config).kind === 'node-rollback' ? [] : refusing.filter(({ name }) => !isNodeExcluded(config, name));
  const runs = patchable.flatMap((node): readonly ManualChange[] => {
    const apply = replaceNodes([withPendingPackages(node)]);
    const commands = [...(isRunUnfinished ? [cmd`proxroll cancel`] : []), cmd`proxroll run --node ${node.name}`];
    return isRefusedBy(node.name, apply(facts).cluster) || doCanariesBlockRunOf(node.name, cluster, config)
      ? []
      : [{ action: `patch ${node.name} on its own first`, commands, cost: 'small', startsRun: true, apply }];
  });
  const { versions } = host.facts;
  const matchSource = (node: NodeFacts): NodeFacts =>
    node.host.answered ? { ...node, host: { ...node.host, facts: { ...node.host.facts, versions } } } : node;
  const action = `give another node the same pve-manager and QEMU as ${guest.node}`;
  return [...runs, { action, cost: 'large', apply: replaceNodes(refusing.map(matchSource)) }];
}
