/**
 * The state of the whole cluster at one moment. It is plain data, so it can be saved with the run (as `snapshot.json`), printed, compared
 * and replayed.
 */
import type { CephFacts } from './ceph.ts';
import type { BackupListing } from '../guests/backup.ts';
import type { GuestFacts } from '../guests/guest.ts';
import type { ThinPoolFacts } from '../storage/thin-pool.ts';
import type { PathMount } from '../storage/mounts.ts';
import type { NodeFacts } from './node.ts';
import type { NetworkRoute } from '../network/routes.ts';
import type { TaskFacts } from './task.ts';
import { valueOrDefault, type QueryResult } from '../query-result.ts';
import type { AlertmanagerFacts } from '../run/silence.ts';
import type { RejectionList } from '../rejected-versions/rejection.ts';
import type { BootFindings } from '../kernels/boot-history.ts';
import type { UpdateTrials } from '../kernels/update-trials.ts';
import type { KernelDecisions, LeadNodeTrial } from '../kernels/kernel-waits.ts';
import type { PackageSet } from '../packages/package-set.ts';
import type { NamedGuest } from '../records/named-guests.ts';
import type { RestartRiskFacts } from '../restart-facts/restart-risks.ts';
import type { SuspectUpdate } from '../packages/suspect-update.ts';

export interface ClusterState {
  readonly takenAtMs: number;
  /** The node that runs proxroll. */
  readonly ownNode: string;
  /** What the restart gate needs to know of the guests that a drain would restart. */
  readonly guestRiskFacts?: readonly { readonly vmid: number; readonly facts: RestartRiskFacts }[];
  /** The versions that have broken other machines, and that a restart of these guests would put to use. */
  readonly suspectRestarts?: readonly { readonly vmid: number; readonly suspects: readonly SuspectUpdate[] }[];
  readonly membership: ClusterMembership;
  /** The nodes are sorted by name. */
  readonly nodes: readonly NodeFacts[];
  /** The guests are sorted by VMID. */
  readonly guests: QueryResult<readonly GuestFacts[]>;
  /** The guests that the configuration names, including deleted ones. It is missing if there are none. */
  readonly namedGuests?: readonly NamedGuest[];
  /** The snapshots of verified updates. A run deletes them where they are in the way. */
  readonly keptSnapshots?: readonly { readonly vmid: number; readonly name: string }[];
  /** The snapshots that saves on ZFS need. */
  readonly saveBases?: readonly { readonly vmid: number; readonly name: string }[];
  /** For each guest that the policy `migrate-or-shutdown` shuts down, why it cannot move. The keys are VMIDs. */
  readonly shutdownFallbacks?: Readonly<Record<number, string>>;
  readonly storages: QueryResult<readonly StorageFacts[]>;
  /**
   * The backups found on storages. Storages are queried only if `backups.newest` is set, and querying stops once every guest has a recent
   * backup.
   */
  readonly backupListings?: readonly BackupListing[];
  readonly ha: QueryResult<HaFacts>;
  /** The HA services that were already in the state `error` when the current run began. */
  readonly earlierHaErrors?: readonly string[];
  readonly tasks: QueryResult<readonly TaskFacts[]>;
  readonly ceph: QueryResult<CephFacts>;
  /** The cluster's resource mappings. This field is undefined if there were no mappings to read. */
  readonly mappings?: QueryResult<readonly ResourceMappingFacts[]>;
  /** Maps each SDN network that is restricted to some nodes to the names of those nodes. */
  readonly networkNodes?: Readonly<Record<string, readonly string[]>>;
  readonly storageServers?: StorageServers;
  /** Maps each storage whose server neither storage.cfg nor `storage_servers` names to its type, if proxroll does not know that type. */
  readonly unknownStorageTypes?: Readonly<Record<string, string>>;
  /** Tells which node or guest hosts the server of each storage that guests depend on. */
  readonly serverLocations?: readonly StorageServerLocation[];
  /** The network shares behind the paths that guests use, for each node. It is missing if no guest uses a path. */
  readonly pathMounts?: readonly PathMount[];
  /** The thin pools into which the disks of guests may be copied. It is missing if there are none. */
  readonly thinPools?: readonly ThinPoolFacts[];
  /** How each node reaches the other nodes, the quorum device and the storage servers. */
  readonly routes?: readonly NetworkRoute[];
  /** How long corosync may go on counting a vote that is gone. */
  readonly voteLossDelayMs?: number;
  /** The name servers of the local node. This field is undefined if it has fewer than two. */
  readonly nameServers?: QueryResult<readonly NameServerLocation[]>;
  /** The `crs` setting in datacenter.cfg, which configures the HA manager's balancer. */
  readonly crs?: string;
  /** The migration network from datacenter.cfg, such as `10.1.2.0/24`. */
  readonly migrationNetwork?: string;
  /** The `max_workers` setting in datacenter.cfg, which limits how many guests a node migrates at once. */
  readonly maxWorkers?: number;
  /** This is missing if jobs.cfg and vzdump.cron have no backup job. */
  readonly mayHaveBackupJobs?: true;
  /** This is only read before a run starts, and only if an Alertmanager is configured. */
  readonly alertmanager?: QueryResult<AlertmanagerFacts>;
  /** The rejected package versions. This field is undefined if there are none. */
  readonly rejections?: RejectionList;
  /** How new kernels and canaries have fared in this and earlier runs. It is missing if nothing is recorded. */
  readonly updateTrials?: QueryResult<UpdateTrials>;
  /** The nodes that a run has left broken or unverified. It is missing if there are none. */
  readonly damagedNodes?: readonly string[];
  /** The guests that an earlier run has asked to shut down, and has not started again. */
  readonly openShutdownVmids?: readonly number[];
  /** For each watched node that may have crashed on its new kernel, how its boots have ended. */
  readonly bootFindings?: Readonly<Record<string, BootFindings>>;
  /** What was decided about new kernels when the pending updates were read. It is missing if there was nothing to decide. */
  readonly kernelDecisions?: KernelDecisions;
  readonly leadNodeTrial?: LeadNodeTrial;
  /** The machine type of each running VM, by VMID. It is read only on nodes whose QEMU is newer than another node's. */
  readonly runningMachines?: Readonly<Record<number, RunningMachine>>;
  /** The turns of the run that is being planned, if their order decides where guests can go. A discovered state never has them. */
  readonly plannedTurns?: readonly { readonly node: string; readonly set: PackageSet }[];
  /** The holder of the cluster-wide lock, which may be this run. */
  readonly lock: QueryResult<'free' | ClusterLockHolder>;
}

export interface RunningMachine {
  /** The machine type with which the VM was started, such as `pc-q35-10.1+pve0`. */
  readonly machine: QueryResult<string>;
  /** Identifies the QEMU process that was asked, so that it need not be asked again. */
  readonly process: string | undefined;
}

/** Maps each network storage to the address or name of its server, or to a list if it has several portals. */
export type StorageServers = Readonly<Record<string, string | readonly string[]>>;

export function listServersOfStorage(storage: string, { storageServers = {} }: Pick<ClusterState, 'storageServers'>): readonly string[] {
  return Object.hasOwn(storageServers, storage) ? [storageServers[storage] ?? []].flat() : [];
}

/** Where a storage server runs. `node` and `vmid` are both missing if the server is outside the cluster. */
export interface StorageServerLocation {
  /** The address or name in storage.cfg. */
  readonly server: string;
  readonly addresses: readonly string[];
  readonly node?: string;
  readonly vmid?: number;
  /** The reason why the server could not be located. */
  readonly unknownBecause?: string;
  /**
   * If no node has heard from the server, the guests that were not known to be running. The server may be one of them, so it has to be
   * located again once any of them runs.
   */
  readonly stoppedVmids?: readonly number[];
}

export interface NameServerLocation {
  /** The address in resolv.conf. */
  readonly address: string;
  /** The guest that has the address. It is missing if the server is outside the cluster, down, or behind a router without a static address. */
  readonly vmid?: number;
  /** If `vmid` is missing, the guests that have been down whenever the address was looked up. The server may be one of them. */
  readonly stoppedVmids?: readonly number[];
  /** If `vmid` is missing, when the address was first looked up. */
  readonly missingSinceMs?: number;
}

export type ClusterMembership =
  /** A standalone node has no quorum and no other node to migrate guests to. */
  | { readonly kind: 'lone' }
  | {
      readonly kind: 'cluster';
      readonly name: string;
      readonly quorum: QueryResult<QuorumFacts>;
      /**
       * Set if the local node has had no contact with the cluster since booting. The value explains why the cluster's members are unknown.
       */
      readonly noContactReason?: string;
    };

export interface QuorumFacts {
  readonly quorate: boolean;
  readonly expectedVotes: number;
  readonly totalVotes: number;
  readonly threshold: number;
  readonly flags: readonly string[];
  readonly qdevice: QdeviceFacts;
}

export type QdeviceFacts =
  | { readonly kind: 'none' }
  | {
      readonly kind: 'configured';
      readonly votes: number;
      /** True if the quorum device is connected and every member sees it alive and voting. */
      readonly trusted: boolean;
      readonly evidence: string;
      /** The IP address of the quorum device. It is missing if only a host name is known. */
      readonly host?: string;
      /** The VMID of the quorum device, if it is a guest of this cluster. */
      readonly guest?: number;
    };

/** The status of one storage on one node, as broadcast by that node's pvestatd. */
export interface StorageFacts {
  readonly node: string;
  readonly storage: string;
  readonly plugin: string;
  readonly shared: boolean;
  /** True if the storage is available on the node. It is false if the node reports no status for the storage. */
  readonly available: boolean;
  readonly content: readonly string[];
  /** The number of protected backups that each guest may have, if that is limited. */
  readonly maxProtectedBackups?: number;
  /** The storage's total and free space. It is undefined if the node has not reported them. */
  readonly capacity?: { readonly totalBytes: number; readonly freeBytes: number };
}

/** A resource mapping: one name for a device or a folder on several nodes. */
export interface ResourceMappingFacts {
  readonly kind: 'pci' | 'usb' | 'dir';
  readonly id: string;
  readonly nodes: readonly string[];
  readonly live: boolean;
}

export type HaFacts =
  | { readonly kind: 'unused' }
  | {
      readonly kind: 'used';
      readonly master?: string;
      /** The seconds since the HA master last wrote its status. A large value means that HA is not working. */
      readonly masterAgeS?: number;
      readonly nodes: Readonly<Record<string, HaNodeFacts>>;
      readonly services: readonly HaServiceFacts[];
      readonly rules?: QueryResult<readonly HaRule[]>;
    };

export interface HaNodeFacts {
  /** The node's state according to the HA manager: `online`, `maintenance`, `unknown`, `fence` or `gone`. */
  readonly state: string;
  /** True if maintenance mode was requested, even if the HA manager has not applied it yet. */
  readonly maintenanceRequested: boolean;
  readonly lrmMode: string;
  readonly lrmState: string;
  readonly lrmAgeS: number;
}

export interface HaServiceFacts {
  readonly sid: string;
  readonly node: string;
  readonly target?: string;
  readonly state: string;
  readonly requested: string;
  readonly maintenanceNode?: string;
  /** False if failback is disabled for the service. The default, true, is omitted. */
  readonly failback?: false;
  /** The keys of the service's configuration whose name or value proxroll does not know. */
  readonly unknownOptions?: readonly string[];
}

/** Restricts where the HA manager may run services. It represents an HA group of Proxmox VE 8 or an HA rule of version 9. */
export type HaRule =
  | {
      readonly kind: 'node-affinity';
      readonly id: string;
      readonly services: readonly string[];
      /** The nodes that the rule lists. Use `isNodeFavouredByRule`, because they are the ones to avoid if `affinity` is set. */
      readonly nodes: readonly string[];
      readonly affinity?: 'negative';
      /** The priority of each node, if any is set. The HA manager prefers the available nodes with the highest priority. */
      readonly priorities?: Readonly<Record<string, number>>;
      /** If true (`restricted` in a group), the services run only on the favoured nodes. Otherwise the others are the last resort. */
      readonly strict: boolean;
    }
  /**
   * A rule that keeps services together on one node (`positive`) or on separate nodes (`negative`). The HA manager never violates such a
   * rule.
   */
  | {
      readonly kind: 'resource-affinity';
      readonly id: string;
      readonly services: readonly string[];
      readonly affinity: 'positive' | 'negative';
    }
  /** A rule that proxroll cannot interpret, so it is unknown where its services may run. `reason` completes "the rule has …". */
  | { readonly kind: 'unsupported'; readonly id: string; readonly services: readonly string[]; readonly reason: string };

export interface ClusterLockHolder {
  readonly node: string;
  readonly run: string;
  readonly bootId: string;
  readonly sinceMs: number;
  /** The node that the run drains for manual maintenance. No other run may take over such a lock, however old it is. */
  readonly manualNode?: string | undefined;
}

/** Returns the name of the cluster, or that of the node if it belongs to none. */
export function getClusterName({ membership, ownNode }: Pick<ClusterState, 'membership' | 'ownNode'>): string {
  return membership.kind === 'cluster' ? membership.name : ownNode;
}

/** Returns true if a node that a run or a record names is no member any more. A node without contact to its cluster knows no members. */
export function hasLeftCluster({ nodes, membership }: Pick<ClusterState, 'nodes' | 'membership'>, name: string): boolean {
  return (membership.kind === 'lone' || membership.noContactReason === undefined) && nodes.every((node) => node.name !== name);
}

/** Returns the node with this name. A missing node is a bug in the caller. */
export function getNodeOrThrow(cluster: ClusterState, name: string): NodeFacts {
  const node = cluster.nodes.find((candidate) => candidate.name === name);
  if (node === undefined) throw new Error(`the cluster state has no node named ${name}`);
  return node;
}

/** Returns the node's boot id, or `unknown`. In a comparison, a node that has not answered therefore looks as if it had rebooted. */
export function getNodeBootId(cluster: ClusterState, name: string): string {
  const { host } = getNodeOrThrow(cluster, name);
  return host.answered && host.facts.bootId.known ? host.facts.bootId.value : 'unknown';
}

export function isHaMaintenanceRequested(node: string, { ha }: ClusterState): boolean {
  return ha.known && ha.value.kind === 'used' && ha.value.nodes[node]?.maintenanceRequested === true;
}

/** The task of a backup job with several guests names none of them. */
export function findLockingTask(guest: GuestFacts, { tasks }: ClusterState): TaskFacts | undefined {
  return valueOrDefault(tasks, []).find(
    ({ id, type, node }) => id === String(guest.vmid) || (guest.lock === 'backup' && type === 'vzdump' && id === '' && node === guest.node),
  );
}
