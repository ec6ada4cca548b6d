/**
 * Compares a rebooted node with its earlier state and describes what has not recovered. A value that cannot be read counts as a problem.
 */
import type { ClusterResources } from '../../../clients/proxmox/cluster/cluster-resources.ts';
import type { ClusterMemberList } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import type { QuorumStatus } from '../../../clients/proxmox/cluster/quorum.ts';
import { isStorageOutageUnrelatedToReboot } from '../../../gates/recovery.ts';
import { formatClearHaErrorHint, formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { maskNumbersInKernelMessage } from '../clients/boot/kernel-log.ts';
import { describeZfsPoolProblem, type ZfsHealth, type ZfsPoolFacts } from '../../../model/cluster/node.ts';
import { mayStorageDependOnStoppedGuest } from '../discovery/node-selectors.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import type { HaFacts } from '../../../model/cluster/cluster-state.ts';
import type { NodeHealthBaseline } from '../../../model/plan/step.ts';
import type { RecoveryProblem } from '../../../gates/acceptance.ts';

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
 * Lists the problems that are visible on the node itself.
 *
 * @param isStandalone A node without a cluster has no quorum to check.
 * @param hasStoppedGuests True if some guests are started only after this check. Time synchronisation is then not required, because one of
 * those guests may be the router to the time servers.
 * @param isManual True if the node returns from manual maintenance, where a service may have been removed on purpose.
 */
export function listNodeRecoveryProblems(
  node: string,
  before: NodeHealthBaseline,
  now: NodeHealthReadings,
  isStandalone: boolean,
  hasStoppedGuests: boolean,
  isManual = false,
): readonly RecoveryProblem[] {
  return [
    ...checkReading(now.services, (services) =>
      before.activeServices
        .filter((unit) => services[unit] !== 'active')
        .map((unit): RecoveryProblem => {
          const headline = formatServiceState(unit, node, services[unit] ?? 'missing');
          // systemd reports a unit that no longer exists as inactive.
          return isManual && services[unit] === 'inactive' ? { headline, key: { kind: 'unit', names: [`${unit}.service`] } } : { headline };
        }),
    ),
    ...checkReading(now.failed, (failed) =>
      failed
        .filter((unit) => !before.failedUnits.includes(unit))
        .map((unit) => ({
          headline: `${unit} on ${node} has failed since ${isManual ? 'the drain' : 'patching began'}`,
          key: { kind: 'unit', names: [unit] },
        })),
    ),
    ...checkReading(now.audit, (audit) => (audit === '' ? [] : [{ headline: `dpkg on ${node} has unfinished packages: ${audit}` }])),
    ...checkReading(now.zfs, (zfs) => listPoolProblems(node, zfs)),
    ...listMissingNames(before.links && listPermanentLinks(before.links), now.links, (link) => ({
      headline: `network interface ${link} on ${node} is no longer up`,
      key: { kind: 'interface', names: [link] },
    })),
    ...(before.clockSynchronised === true && !hasStoppedGuests
      ? checkReading(now.clockSynchronised, (yes) =>
          yes ? [] : [{ headline: `the clock of ${node} is not synchronised yet`, key: { kind: 'clock', names: [] } }],
        )
      : []),
    ...checkReading(now.pmxcfs, (state) =>
      state === 'writable' ? [] : [{ headline: `/etc/pve on ${node} is ${state === 'read-only' ? 'read-only' : 'not mounted'}` }],
    ),
    ...(isStandalone
      ? []
      : checkReading(now.quorum, (quorum) => (quorum.quorate ? [] : [{ headline: `${node} reports that it has no quorum` }]))),
    // A lost corosync link may be overridden with `--accept`. If the node has rejoined the cluster with quorum, another link must be
    // working.
    ...(isStandalone
      ? []
      : listMissingNames(before.corosyncLinks, now.corosyncLinks, (link) => ({
          headline: `corosync on ${node}: ${link} is not connected`,
          key: { kind: 'corosync-link', names: [link.replaceAll(' ', '-')] },
        }))),
  ];
}

/**
 * Lists the problems of the node's ZFS pools. A pool with full redundancy is not a problem, even if ZFS reports a notice about it. A
 * degraded pool may be overridden with `--accept` here, unlike before a reboot, because the run does not reboot this node again.
 */
function listPoolProblems(node: string, zfs: ZfsHealth): readonly RecoveryProblem[] {
  if (zfs.kind !== 'unhealthy') return [];
  const { pools = [], text } = zfs;
  if (pools.length === 0) return [{ headline: `ZFS on ${node}: ${text}` }];
  return pools
    .filter(({ condition }) => condition !== 'whole' && condition !== 'repaired')
    .map((pool) => ({
      headline: `${describeZfsPoolProblem(node, pool)}: ${pool.evidence}`,
      ...(pool.condition === 'sick' && pool.state === 'DEGRADED'
        ? { key: { kind: 'degraded-pool', names: [pool.name, ...listPoolFaults(pool)] } }
        : {}),
    }));
}

/**
 * Lists a pool's faults, such as `sdb3-UNAVAIL`, so that accepting one lost disk does not cover a second. The error counts in parentheses
 * are left out, because they keep rising on a disk that is already known to be faulty.
 */
function listPoolFaults({ evidence }: ZfsPoolFacts): readonly string[] {
  const faults = evidence.replaceAll(/ \([^()]*\)/g, '').split(', ');
  return faults.map((fault) => fault.replaceAll(' ', '-'));
}

export function countResilveringPools(zfs: QueryResult<ZfsHealth>): number {
  const pools = zfs.known && zfs.value.kind === 'unhealthy' ? (zfs.value.pools ?? []) : [];
  return pools.filter(({ condition }) => condition === 'healing').length;
}

function formatServiceState(unit: string, node: string, state: string): string {
  return `${unit} on ${node} is ${state}`;
}

/** This is the highest value that Proxmox VE allows for a node's `startall-onboot-delay`. */
const maxOnbootDelayMs = 300_000;
const guestStartTimeoutMs = 60_000;
/** Proxmox VE waits this long after starting a VM whose configuration sets no delay. */
const defaultStartDelayS = 3;

/** Returns whether pve-guests is one of the services that the node is missing, because it is still starting guests. */
export function isGuestAutostartRunning({ activeServices }: NodeHealthBaseline, { services }: NodeHealthReadings): boolean {
  return activeServices.includes('pve-guests') && services.known && services.value['pve-guests'] === 'activating';
}

/**
 * Estimates how long pve-guests may need to start the node's `onboot` guests. It starts them one after another, each with its own delay.
 */
export function estimateGuestAutostartMs(node: string, guests: readonly GuestFacts[]): number {
  return guests
    .filter((guest) => guest.node === node && guest.config.known && guest.config.value.onBoot)
    .reduce(
      (sum, { config }) => sum + guestStartTimeoutMs + ((config.known ? config.value.startDelayS : undefined) ?? defaultStartDelayS) * 1000,
      maxOnbootDelayMs,
    );
}

/**
 * Returns the network links that exist right after a boot.
 *
 * On a bridge that is not VLAN-aware, the first tagged guest creates an extra bridge such as `vmbr0v100` with the port `eno1.100`. Both
 * only last until the next boot (`activate_bridge_vlan` in PVE::Network).
 */
function listPermanentLinks(links: readonly string[]): readonly string[] {
  const guestBridges = links.flatMap((name) => {
    const [, bridge, tag] = /^(.+)v(\d{1,4})$/.exec(name) ?? [];
    return bridge !== undefined && tag !== undefined && links.includes(bridge) ? [{ name, tag }] : [];
  });
  const isVlanPort = (name: string, tag: string) => name.endsWith(`.${tag}`) && links.includes(name.slice(0, -tag.length - 1));
  return links.filter((name) => !guestBridges.some((one) => one.name === name || isVlanPort(name, one.tag)));
}

export function listNewKernelErrors({ kernelErrors }: NodeHealthBaseline, errors: readonly string[]): readonly string[] {
  // Numbers in kernel errors are masked so that they can be compared. Older releases stored the baseline without masking them.
  const known = new Set(kernelErrors?.map(maskNumbersInKernelMessage));
  return kernelErrors === undefined ? [] : errors.filter((line) => !known.has(line));
}

export interface ClusterHealthReadings {
  readonly members: QueryResult<ClusterMemberList>;
  readonly resources: QueryResult<ClusterResources>;
}

/**
 * Lists the problems that are visible in the cluster's view of the node.
 *
 * @param pendingVmids The guests that the run starts next. These guests, and any storages that they may provide, do not count as missing.
 * @param excludedNodes The nodes that may be offline. The checks before the next node decide whether the cluster has enough quorum votes
 * without them.
 */
export function listClusterRecoveryProblems(
  node: string,
  before: NodeHealthBaseline,
  now: ClusterHealthReadings,
  pendingVmids: readonly number[],
  isStandalone: boolean,
  excludedNodes: readonly string[],
): readonly RecoveryProblem[] {
  return [
    ...checkReading(now.members, (members) =>
      members.kind === 'lone'
        ? isStandalone
          ? []
          : [{ headline: `${members.ownNode} has had no contact with the cluster since its pve-cluster service started` }]
        : [
            ...members.nodes
              .filter(({ name, online }) => !online && (name === node || !excludedNodes.includes(name)))
              .map(({ name }) => ({ headline: `${name} is offline in the cluster` })),
            ...(members.quorate ? [] : [{ headline: 'the cluster has no quorum' }]),
          ],
    ),
    ...checkReading(now.resources, (resources) => listResourceProblems(node, before, resources, pendingVmids)),
  ];
}

function listResourceProblems(
  node: string,
  before: NodeHealthBaseline,
  resources: ClusterResources,
  pendingVmids: readonly number[],
): readonly RecoveryProblem[] {
  const row = resources.nodes.find((candidate) => candidate.name === node);
  const available = resources.storages.filter((storage) => storage.node === node && storage.available).map((storage) => storage.storage);
  return [
    // For a few seconds after a boot the node reports no memory (measured), and later decisions need that value.
    ...(row === undefined || row.status !== 'online' || row.memoryBytes === undefined
      ? [{ headline: `${node} is not reporting its status to the cluster yet` }]
      : []),
    ...before.storages
      .filter((storage) => !available.includes(storage) && !mayStorageDependOnStoppedGuest(storage, resources.storages, pendingVmids))
      .map((storage): RecoveryProblem => ({
        headline: `storage ${storage} is not available on ${node}`,
        key: { kind: 'storage', names: [storage] },
      })),
    ...listStoppedOnbootGuests(node, before, resources, pendingVmids).map(({ title }) => ({
      headline: `${title} is set to start at boot on ${node} but is not running`,
    })),
  ];
}

/** Lists the storages that were available on the node before, and that are now unavailable for a reason unrelated to its reboot. */
export function listUnrelatedStorageOutages({ storages: before }: NodeHealthBaseline, { storages }: ClusterResources): readonly string[] {
  return before.filter((storage) => isStorageOutageUnrelatedToReboot(storage, storages));
}

export function listStoppedOnbootGuests(
  node: string,
  { onBoot = [] }: NodeHealthBaseline,
  { guests }: ClusterResources,
  pendingVmids: readonly number[],
): readonly { readonly vmid: number; readonly title: string }[] {
  return guests
    .filter(
      (guest) => guest.node === node && guest.status === 'stopped' && onBoot.includes(guest.vmid) && !pendingVmids.includes(guest.vmid),
    )
    .map(({ kind, vmid, name = '' }) => ({ vmid, title: formatGuestTitle({ kind, vmid, name }) }));
}

/** Proxmox VE considers a node's HA local resource manager (LRM) dead if it has not reported for this long. */
const lrmTimeoutS = 30;

/** @param isLrmBlocked True if the run keeps the node's LRM from starting. The step that returns the guests then waits for its report. */
export function listHaRecoveryProblems(node: string, ha: HaFacts, isLrmBlocked = false): readonly string[] {
  if (ha.kind === 'unused') return [];
  const status = ha.nodes[node];
  if (status === undefined) return [`the HA manager does not list ${node}`];
  return [
    ...(status.state === 'online' || status.state === 'maintenance' ? [] : [`the HA manager reports ${node} as ${status.state}`]),
    ...(status.lrmAgeS > lrmTimeoutS && !isLrmBlocked
      ? [`pve-ha-lrm on ${node} has not reported for ${Math.round(status.lrmAgeS)} s and may be stuck`]
      : []),
    ...ha.services
      .filter((service) => service.node === node && /^(error|fence|recovery)$/.test(service.state))
      .map((service) => `HA service ${service.sid} is in state ${service.state}`),
  ];
}

/** Returns instructions for clearing the HA services on the node that are in the `error` state, if there are any. */
export function findHaRecoveryAdvice(node: string, ha: HaFacts): string | undefined {
  const services = ha.kind === 'unused' ? [] : ha.services;
  const hints = services.flatMap((service) =>
    service.node === node && service.state === 'error' ? [formatClearHaErrorHint(service.sid)] : [],
  );
  return hints.length === 0 ? undefined : `find the cause in the task log and clear the error: ${hints.join('; ')}; then: proxroll resume`;
}

function checkReading<T>(reading: QueryResult<T>, listProblems: (value: T) => readonly RecoveryProblem[]): readonly RecoveryProblem[] {
  return reading.known ? listProblems(reading.value) : [{ headline: reading.why }];
}

/** Reports a problem for each name that is in `before` but not in `now`. Nothing is reported if `before` is unknown. */
function listMissingNames(
  before: readonly string[] | undefined,
  now: QueryResult<readonly string[]>,
  describe: (name: string) => RecoveryProblem,
): readonly RecoveryProblem[] {
  return before === undefined ? [] : checkReading(now, (names) => before.filter((name) => !names.includes(name)).map(describe));
}
