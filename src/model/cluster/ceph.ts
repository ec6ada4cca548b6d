/** Facts about the Ceph cluster that Proxmox VE manages, and helpers that select from them. */
import { formatShortList } from '../text/format.ts';
import type { NodeFacts } from './node.ts';

/** `externalFailure` is set if `ceph.conf` describes a Ceph on other machines that could not be queried, and says why. */
export type CephFacts = { readonly kind: 'absent'; readonly externalFailure?: string } | PresentCephFacts;

export interface PresentCephFacts {
  readonly kind: 'present';
  readonly health: string;
  /** Codes of the raised health checks that are not muted. */
  readonly checks: readonly string[];
  /** Codes of the raised health checks that are muted. It is missing if there are none. */
  readonly mutedChecks?: readonly string[];
  /** The codes in `checks` that have error severity. */
  readonly errors?: readonly string[];
  readonly osdsUp: number;
  readonly osds: number;
  /** The number of placement groups that are not active+clean or in a harmless variant of that state. */
  readonly unsettledPgs: number;
  /** True if all unsettled placement groups are recovering and nothing blocks their recovery. */
  readonly isRecovering?: true;
  /** True if the unsettled placement groups are only moving to other OSDs, and have all their copies meanwhile. */
  readonly isOnlyRebalancing?: true;
  /**
   * The hosts whose OSDs must not be stopped according to `ceph osd ok-to-stop`. This is queried in advance only if a pool might not
   * tolerate the loss of a host.
   */
  readonly indispensableHosts?: readonly string[];
  /** OSD ids by the machine that they last ran on, whatever its name in the CRUSH tree is. */
  readonly osdsByHost: Readonly<Record<string, readonly number[]>>;
  readonly osdStates?: readonly CephOsdState[];
  /** The CRUSH buckets that have the `noout` flag. */
  readonly nooutHosts: readonly string[];
  /** The cluster-wide flags that are set, such as `noout` or `norebalance`. */
  readonly flags?: readonly string[];
  /** The flags of CRUSH buckets, device classes and single OSDs, keyed by the name that `ceph osd unset-group` takes: `pve1`, `ssd`, `osd.3`. */
  readonly groupFlags?: Readonly<Record<string, readonly string[]>>;
  readonly pools?: readonly CephPool[];
  /** The release that all OSDs must run at least, such as `squid`. */
  readonly release?: string;
  /** Monitors and OSDs are listed even while they are down. Managers and metadata servers are listed only while they run. */
  readonly daemons?: readonly CephDaemon[];
  /** `inQuorum` has the ids of the monitors in quorum, and `configured` is the total number of monitors. */
  readonly monitors?: { readonly inQuorum: readonly string[]; readonly configured: number };
  /** `active` is an empty string if no manager is active. */
  readonly managers?: { readonly active: string; readonly standbys: readonly string[] };
  readonly cephFs?: CephFsFacts;
}

/** The types are listed in the order in which Ceph wants them restarted after an update. */
export const cephDaemonTypes = ['mon', 'mgr', 'osd', 'mds'] as const;
export type CephDaemonType = (typeof cephDaemonTypes)[number];

export interface CephDaemon {
  readonly type: CephDaemonType;
  /** An OSD's number, or the name of another daemon. That name is usually the name of its host. */
  readonly id: string;
  readonly host: string;
}

export interface CephOsdState {
  readonly id: number;
  readonly isUp: boolean;
  /** False if Ceph no longer places data on the OSD. */
  readonly isIn: boolean;
}

export interface CephPool {
  readonly name: string;
  /** The number of copies, or of chunks in an erasure-coded pool. I/O stops if fewer than `minSize` are available. */
  readonly size: number;
  readonly minSize: number;
  readonly isErasureCoded: boolean;
}

export interface CephFsFacts {
  /** The metadata servers that are not assigned to a file system. */
  readonly standbys: readonly string[];
  readonly fileSystems: readonly CephFileSystem[];
}

export interface CephFileSystem {
  readonly name: string;
  /** The number of active metadata servers that the file system needs. */
  readonly ranks: number;
  /** The state is `active`, `standby-replay`, or a stage of a takeover such as `replay`. */
  readonly servers: readonly { readonly name: string; readonly state: string }[];
}

/** The answer of an `ok-to-stop` command. */
export type CephStopSafety = { readonly safe: true } | { readonly safe: false; readonly why: string };

/** Returns the name that Ceph uses in its own output, such as `osd.3`. */
export function formatCephDaemon({ type, id }: Pick<CephDaemon, 'type' | 'id'>): string {
  return `${type}.${id}`;
}

export function formatCephDaemons(daemons: readonly Pick<CephDaemon, 'type' | 'id'>[]): string {
  return formatShortList(daemons.map(formatCephDaemon));
}

/** Lists the daemons that Ceph counts as running: monitors in quorum, OSDs that are up, and all listed managers and metadata servers. */
export function listRunningCephDaemons({ daemons = [], monitors, osdStates = [] }: PresentCephFacts): readonly CephDaemon[] {
  const upOsds = new Set(osdStates.filter(({ isUp }) => isUp).map(({ id }) => String(id)));
  return daemons.filter(({ type, id }) => (type === 'mon' ? monitors?.inQuorum.includes(id) === true : type !== 'osd' || upOsds.has(id)));
}

/** Returns whether `noout` is set for the node's CRUSH bucket, or for each of its OSDs. */
export function hasNooutOnNode({ nooutHosts, osdsByHost, groupFlags = {} }: PresentCephFacts, node: string): boolean {
  const osds = osdsByHost[node] ?? [];
  return nooutHosts.includes(node) || (osds.length > 0 && osds.every((id) => groupFlags[`osd.${id}`]?.includes('noout') === true));
}

/** Lists the node's daemons that are meant to run, which excludes OSDs that are both down and out. */
export function listCephDaemonsInService({ daemons = [], osdStates = [] }: PresentCephFacts, node: string): readonly CephDaemon[] {
  const retired = new Set(osdStates.flatMap(({ id, isUp, isIn }) => (isUp || isIn ? [] : [String(id)])));
  return daemons.filter(({ type, id, host }) => host === node && !(type === 'osd' && retired.has(id)));
}

/**
 * Lists the node's Ceph daemons that need a restart. All daemons of a type are listed if any process of that type runs a binary that an
 * upgrade has replaced. Ceph's own version report is not used, because a rebuilt package keeps its version. If the processes could not be
 * read, all daemons count as outdated.
 */
export function listOutdatedCephDaemons(ceph: PresentCephFacts, { name, host }: Pick<NodeFacts, 'name' | 'host'>): readonly CephDaemon[] {
  const processes = host.answered ? host.facts.staleProcesses : undefined;
  if (processes === undefined) return [];
  // dpkg may have renamed the old file before it removed it.
  const isOutdated = (type: CephDaemonType) =>
    !processes.known || processes.value.some(({ program }) => program.replace(/\.dpkg-\w+$/, '').endsWith(`/ceph-${type}`));
  return listCephDaemonsInService(ceph, name).filter(({ type }) => isOutdated(type));
}

/** Returns whether the metadata server serves a file system or is taking one over, as opposed to standing by. */
export function isServingCephFs({ fileSystems }: CephFsFacts, mds: string): boolean {
  return fileSystems.some(({ servers }) => servers.some(({ name, state }) => name === mds && state !== 'standby-replay'));
}
