/** The whole site as seen at one moment. Plain data: it is saved with the run, printed, compared and replayed. */
import type { BackupListing } from '../guests/backup.ts';
import type { GuestFacts } from '../guests/guest.ts';
import type { NodeFacts, TaskFacts } from './node.ts';
import type { QueryResult } from '../query-result.ts';

export interface ClusterState {
  readonly takenAtMs: number;
  /** The node that runs proxroll. */
  readonly ownNode: string;
  readonly membership: Membership;
  /** Sorted by name. */
  readonly nodes: readonly NodeFacts[];
  /** Sorted by vmid. */
  readonly guests: QueryResult<readonly GuestFacts[]>;
  readonly storages: QueryResult<readonly StorageFacts[]>;
  /** Only read where `backups.newest` is set, and only until every guest has a recent backup. */
  readonly backupListings?: readonly BackupListing[];
  readonly ha: QueryResult<HaFacts>;
  readonly tasks: QueryResult<readonly TaskFacts[]>;
  readonly ceph: QueryResult<CephFacts>;
  /** Missing if none was read, like the next three. */
  readonly mappings?: QueryResult<readonly ResourceMappingFacts[]>;
  /** Nodes of SDN networks that are not everywhere, by the network's name. */
  readonly networkNodes?: Readonly<Record<string, readonly string[]>>;
  readonly storageServers?: Readonly<Record<string, string>>;
  /** Where the servers of the storages are that guests need. */
  readonly serverLocations?: readonly StorageServerLocation[];
  /** The balancer of the HA manager: `crs` of datacenter.cfg. */
  readonly crs?: string;
  /** The network for migrations in datacenter.cfg, as `10.1.2.0/24`. */
  readonly migrationNetwork?: string;
  /** `max_workers` of datacenter.cfg: how many guests one node may move at the same time. */
  readonly maxWorkers?: number;
  /** The holder of the cluster-wide lock, us included. */
  readonly lock: QueryResult<'free' | LockHolder>;
}

/** A storage server that is neither a node nor a guest has only addresses. */
export interface StorageServerLocation {
  /** The address or name in storage.cfg. */
  readonly server: string;
  readonly addresses: readonly string[];
  readonly node?: string;
  readonly vmid?: number;
  /** Why it could not be located. */
  readonly unknownBecause?: string;
}

export type Membership =
  /** A node without a cluster: no quorum, and no other node for its guests. */
  | { readonly kind: 'lone' }
  | {
      readonly kind: 'cluster';
      readonly name: string;
      readonly quorum: QueryResult<QuorumFacts>;
      /** Why not even the members are known: the own node has had no contact with its cluster since it came up. */
      readonly unheard?: string;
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
      /** It is connected, and every member sees it alive and voting. */
      readonly trusted: boolean;
      readonly seen: string;
      /** Address of the machine that casts the vote; missing if only a name is known. */
      readonly host?: string;
      /** The vmid of that machine, if it is a guest of this cluster. */
      readonly guest?: number;
    };

/** One row for each node and storage, as pvestatd of that node broadcast it. */
export interface StorageFacts {
  readonly node: string;
  readonly storage: string;
  readonly plugin: string;
  readonly shared: boolean;
  /** False also if its node sends nothing about it. */
  readonly available: boolean;
  readonly content: readonly string[];
  /** Missing if its node has not broadcast it. */
  readonly room?: { readonly totalBytes: number; readonly freeBytes: number };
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
      /** Seconds since the master's last status; if that is long, HA does not work. */
      readonly masterAgeS?: number;
      readonly nodes: Readonly<Record<string, HaNodeFacts>>;
      readonly services: readonly HaServiceFacts[];
      readonly rules?: QueryResult<readonly HaRule[]>;
    };

export interface HaNodeFacts {
  /** In the manager's words: `online`, `maintenance`, `unknown`, `fence`, `gone`. */
  readonly state: string;
  /** Somebody asked for maintenance, whether or not the manager has got there. */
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
  /** False if it stays instead; true, the default, is left out. */
  readonly failback?: false;
}

/** Where the HA manager may run its services: a group of Proxmox VE 8, or a rule of 9. */
export type HaRule =
  | {
      readonly kind: 'node-affinity';
      readonly id: string;
      readonly services: readonly string[];
      readonly nodes: readonly string[];
      /** The manager uses the nodes with the highest number, as long as one of them is there. Missing if no node has one. */
      readonly priorities?: Readonly<Record<string, number>>;
      /** Never on other nodes (`restricted` in a group); otherwise only if none of these can. */
      readonly strict: boolean;
    }
  /** Together on one node, or each on its own. The manager never breaks it. */
  | {
      readonly kind: 'resource-affinity';
      readonly id: string;
      readonly services: readonly string[];
      readonly affinity: 'positive' | 'negative';
    };

export type CephFacts =
  | { readonly kind: 'absent' }
  | {
      readonly kind: 'present';
      readonly health: string;
      /** Codes of the raised health checks that are not muted. */
      readonly checks: readonly string[];
      /** Those of them that Ceph calls an error. Like the other optional fields missing in snapshots of older releases. */
      readonly errors?: readonly string[];
      readonly osdsUp: number;
      readonly osds: number;
      /** Placement groups in another state than active+clean and its harmless forms. */
      readonly unsettledPgs: number;
      /** All of those are being healed, and nothing prevents it. */
      readonly heals?: true;
      /** OSD ids by node name, from the CRUSH tree. */
      readonly osdsByHost: Readonly<Record<string, readonly number[]>>;
      readonly nooutHosts: readonly string[];
      /** Flags of the whole cluster: `noout`, `norebalance`, … */
      readonly flags?: readonly string[];
      /** Names of the monitors in quorum, usually those of their hosts, and how many there are. */
      readonly monitors?: { readonly inQuorum: readonly string[]; readonly configured: number };
      readonly managers?: { readonly active: string; readonly standbys: readonly string[] };
    };

export interface LockHolder {
  readonly node: string;
  readonly run: string;
  readonly bootId: string;
  readonly sinceMs: number;
}

/** @throws a bug when the snapshot has no such node */
export function getNodeOrThrow(snapshot: ClusterState, name: string): NodeFacts {
  const node = snapshot.nodes.find((candidate) => candidate.name === name);
  if (node === undefined) throw new Error(`the snapshot has no node ${name}`);
  return node;
}

/** The node's boot, or `unknown`: for the record, never to decide by. */
export function getNodeBootId(snapshot: ClusterState, name: string): string {
  const { host } = getNodeOrThrow(snapshot, name);
  return host.answered && host.facts.bootId.known ? host.facts.bootId.value : 'unknown';
}
