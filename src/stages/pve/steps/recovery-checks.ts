/** What is missing on a node before it is as it was before its reboot, in words. A reading that failed is missing too. */
import type { ClusterResources } from '../../../clients/proxmox/cluster/cluster-resources.ts';
import type { ClusterMemberList } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import type { QuorumStatus } from '../../../clients/proxmox/cluster/quorum.ts';
import { isUnrelatedStorageOutage } from '../../../gates/recovery.ts';
import { formatClearHaErrorHint, formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { maskNumbers } from '../clients/boot/kernel-log.ts';
import { describeZfsPoolProblem, type ZfsHealth } from '../../../model/cluster/node.ts';
import { mayBeServedByStoppedGuest } from '../discovery/node-selectors.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import type { CephFacts, HaFacts } from '../../../model/cluster/cluster-state.ts';
import type { NodeBaseline } from '../../../model/plan/step.ts';

export interface NodeHealthReadings {
  readonly services: QueryResult<Readonly<Record<string, string>>>;
  readonly failed: QueryResult<readonly string[]>;
  readonly audit: QueryResult<string>;
  readonly zfs: QueryResult<ZfsHealth>;
  readonly quorum: QueryResult<QuorumStatus>;
  readonly pmxcfs: QueryResult<'writable' | 'read-only' | 'not-mounted'>;
  readonly links: QueryResult<readonly string[]>;
  readonly corosyncLinks: QueryResult<readonly string[]>;
  readonly clockSynchronised: QueryResult<boolean>;
}

/**
 * @param lone a node without a cluster has no quorum
 * @param guestsWait guests of the run start only once the node is back. One of them may be the router to the time servers, so the clock is not
 * waited for
 */
export function listNodeRecoveryProblems(
  node: string,
  before: NodeBaseline,
  now: NodeHealthReadings,
  lone: boolean,
  guestsWait: boolean,
): readonly string[] {
  return [
    ...checkReading(now.services, (services) =>
      before.activeServices
        .filter((unit) => services[unit] !== 'active')
        .map((unit) => formatServiceState(unit, node, services[unit] ?? 'not there')),
    ),
    ...checkReading(now.failed, (failed) =>
      failed.filter((unit) => !before.failedUnits.includes(unit)).map((unit) => `${unit} on ${node} has failed and had not before`),
    ),
    ...checkReading(now.audit, (audit) => (audit === '' ? [] : [`dpkg on ${node} is not whole: ${audit}`])),
    ...checkReading(now.zfs, (zfs) => listPoolProblems(node, zfs)),
    ...listMissingNames(
      before.links && listPermanentLinks(before.links),
      now.links,
      (link) => `${link} on ${node} is not up and was before`,
    ),
    ...(before.clockSynchronised === true && !guestsWait
      ? checkReading(now.clockSynchronised, (yes) => (yes ? [] : [`the clock of ${node} is not synchronised yet`]))
      : []),
    ...checkReading(now.pmxcfs, (state) =>
      state === 'writable' ? [] : [`/etc/pve on ${node} is ${state === 'read-only' ? 'read-only' : 'not mounted'}`],
    ),
    ...(lone ? [] : checkReading(now.quorum, (quorum) => (quorum.quorate ? [] : [`${node} itself has no quorum`]))),
    ...(lone ? [] : listMissingNames(before.corosyncLinks, now.corosyncLinks, (link) => `corosync on ${node}: ${link} is not connected`)),
  ];
}

/** A healthy pool is not waited for, whatever ZFS reports about it. */
function listPoolProblems(node: string, zfs: ZfsHealth): readonly string[] {
  if (zfs.kind !== 'unhealthy') return [];
  const { pools = [], text } = zfs;
  if (pools.length === 0) return [`ZFS on ${node}: ${text}`];
  return pools.filter(({ condition }) => condition !== 'whole').map((pool) => `${describeZfsPoolProblem(node, pool)}: ${pool.seen}`);
}

/** @returns how many pools are only resilvering */
export function countResilveringPools(zfs: QueryResult<ZfsHealth>): number {
  const pools = zfs.known && zfs.value.kind === 'unhealthy' ? (zfs.value.pools ?? []) : [];
  return pools.filter(({ condition }) => condition === 'healing').length;
}

function formatServiceState(unit: string, node: string, state: string): string {
  return `${unit} on ${node} is ${state}`;
}

/** The most that `startall-onboot-delay` of a node may be. */
const maxOnbootDelayMs = 300_000;
/** What the start of one guest may take. */
const guestStartTimeoutMs = 60_000;
/** The delay after a VM whose config names none. */
const defaultStartDelayS = 3;

/**
 * pve-guests is `activating` until it has started all guests, one after the other with their own delays.
 * @returns how long that may take, when it is all that is missing
 */
export function estimateGuestAutostartMs(node: string, missing: readonly string[], guests: readonly GuestFacts[]): number | undefined {
  if (missing.length !== 1 || missing[0] !== formatServiceState('pve-guests', node, 'activating')) return undefined;
  return guests
    .filter((guest) => guest.node === node && guest.config.known && guest.config.value.onBoot)
    .reduce(
      (sum, { config }) => sum + guestStartTimeoutMs + ((config.known ? config.value.startDelayS : undefined) ?? defaultStartDelayS) * 1000,
      maxOnbootDelayMs,
    );
}

/**
 * Links that a node comes up with. Where a bridge does not know VLANs itself, the first guest with a tag makes one more, `vmbr0v100`, with
 * `eno1.100` in it; both stay until the next boot (PVE::Network, activate_bridge_vlan).
 */
function listPermanentLinks(links: readonly string[]): readonly string[] {
  const made = links.flatMap((name) => {
    const [, bridge, tag] = /^(.+)v(\d{1,4})$/.exec(name) ?? [];
    return bridge !== undefined && tag !== undefined && links.includes(bridge) ? [{ name, tag }] : [];
  });
  const carries = (name: string, tag: string) => name.endsWith(`.${tag}`) && links.includes(name.slice(0, -tag.length - 1));
  return links.filter((name) => !made.some((one) => one.name === name || carries(name, one.tag)));
}

/** @returns kernel errors that are new with this boot */
export function listNewKernelErrors({ kernelErrors }: NodeBaseline, errors: readonly string[]): readonly string[] {
  // An older release may have left some numbers in them.
  const known = new Set(kernelErrors?.map(maskNumbers));
  return kernelErrors === undefined ? [] : errors.filter((line) => !known.has(line));
}

export interface ClusterHealthReadings {
  readonly members: QueryResult<ClusterMemberList>;
  readonly resources: QueryResult<ClusterResources>;
}

/** @param waiting guests that the run will start next: neither they nor what they serve can be missed */
export function listClusterRecoveryProblems(
  node: string,
  before: NodeBaseline,
  now: ClusterHealthReadings,
  waiting: readonly number[],
  lone: boolean,
): readonly string[] {
  return [
    ...checkReading(now.members, (members) =>
      members.kind === 'lone'
        ? lone
          ? []
          : [`${members.ownNode} has not heard of its cluster since its pve-cluster started`]
        : [
            ...members.nodes.filter((member) => !member.online).map((member) => `${member.name} is not a member of the cluster`),
            ...(members.quorate ? [] : ['the cluster has no quorum']),
          ],
    ),
    ...checkReading(now.resources, (resources) => listResourceProblems(node, before, resources, waiting)),
  ];
}

function listResourceProblems(
  node: string,
  before: NodeBaseline,
  resources: ClusterResources,
  waiting: readonly number[],
): readonly string[] {
  const row = resources.nodes.find((candidate) => candidate.name === node);
  const available = resources.storages.filter((storage) => storage.node === node && storage.available).map((storage) => storage.storage);
  return [
    // Right after a boot the rows lack memory for some seconds; deciding on them would be deciding on nothing (measured).
    ...(row === undefined || row.status !== 'online' || row.memoryBytes === undefined ? [`${node} does not broadcast its state yet`] : []),
    ...before.storages
      .filter((storage) => !available.includes(storage) && !mayBeServedByStoppedGuest(storage, resources.storages, waiting))
      .map((storage) => `storage ${storage} is not available on ${node}`),
    ...listStoppedOnbootGuests(node, before, resources, waiting).map(({ title }) => `${title} starts with ${node} and does not run`),
  ];
}

/** Lists the storages that the node had before, and that are now missing through no fault of its own. */
export function listUnrelatedOutages({ storages: before }: NodeBaseline, { storages }: ClusterResources): readonly string[] {
  return before.filter((storage) => isUnrelatedStorageOutage(storage, storages));
}

export function listStoppedOnbootGuests(
  node: string,
  { onBoot = [] }: NodeBaseline,
  { guests }: ClusterResources,
  waiting: readonly number[],
): readonly { readonly vmid: number; readonly title: string }[] {
  return guests
    .filter((guest) => guest.node === node && guest.status === 'stopped' && onBoot.includes(guest.vmid) && !waiting.includes(guest.vmid))
    .map(({ kind, vmid, name = '' }) => ({ vmid, title: formatGuestTitle({ kind, vmid, name }) }));
}

/** Proxmox VE takes it for dead after the same time. */
const lrmTimeoutS = 30;

export function listHaRecoveryProblems(node: string, ha: HaFacts): readonly string[] {
  if (ha.kind === 'unused') return [];
  const seen = ha.nodes[node];
  if (seen === undefined) return [`HA does not know ${node}`];
  return [
    ...(seen.state === 'online' || seen.state === 'maintenance' ? [] : [`HA says ${node} is ${seen.state}`]),
    ...(seen.lrmAgeS > lrmTimeoutS ? [`the LRM of ${node} has been silent for ${Math.round(seen.lrmAgeS)} s`] : []),
    ...ha.services
      .filter((service) => service.node === node && /^(error|fence|recovery)$/.test(service.state))
      .map((service) => `HA service ${service.sid} is in state ${service.state}`),
  ];
}

/** @returns what clears a service that the HA manager has given up there */
export function findHaRecoveryAdvice(node: string, ha: HaFacts): string | undefined {
  const services = ha.kind === 'unused' ? [] : ha.services;
  const lost = services.find((service) => service.node === node && service.state === 'error');
  return lost === undefined ? undefined : `see why in the task list, then: ${formatClearHaErrorHint(lost.sid)}; then: proxroll resume`;
}

export function listCephRecoveryProblems(ceph: CephFacts): readonly string[] {
  if (ceph.kind === 'absent') return ['Ceph is not there any more'];
  return [
    ...listCephMonitorProblems(ceph),
    ...(ceph.osdsUp < ceph.osds ? [`${ceph.osdsUp} of ${ceph.osds} OSDs are up`] : []),
    ...(ceph.unsettledPgs > 0 ? [`${ceph.unsettledPgs} placement groups are not active+clean yet`] : []),
  ];
}

/** All monitors must be back before the next node leaves. */
export function listCephMonitorProblems(ceph: CephFacts): readonly string[] {
  if (ceph.kind === 'absent' || ceph.monitors === undefined) return [];
  const { inQuorum, configured } = ceph.monitors;
  return inQuorum.length < configured ? [`${inQuorum.length} of ${configured} monitors of Ceph are in quorum`] : [];
}

function checkReading<T>(reading: QueryResult<T>, missing: (value: T) => readonly string[]): readonly string[] {
  return reading.known ? missing(reading.value) : [reading.why];
}

/** What was unknown before cannot be missed. */
function listMissingNames(
  before: readonly string[] | undefined,
  now: QueryResult<readonly string[]>,
  text: (name: string) => string,
): readonly string[] {
  return before === undefined ? [] : checkReading(now, (names) => before.filter((name) => !names.includes(name)).map(text));
}
