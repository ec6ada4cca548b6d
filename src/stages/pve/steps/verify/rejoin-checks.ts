/**
 * Decides whether a patched node is back in the cluster and ready for guests. A value that cannot be read counts as a problem. Whether it is
 * as healthy as before is decided in `gates/node-health/node-health.ts`.
 */
import type { ClusterResources } from '../../../../clients/proxmox/cluster/cluster-resources.ts';
import type { ClusterMemberList } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import type { QuorumStatus } from '../../../../clients/proxmox/cluster/quorum.ts';
import { isStorageOutageUnrelatedToReboot } from '../../../../gates/machine-health/recovery.ts';
import { formatClearHaErrorHint, formatFrozenHaServiceHint, formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { QueryResult } from '../../../../model/query-result.ts';
import type { HaFacts } from '../../../../model/cluster/cluster-state.ts';
import type { NodeReadings } from '../../../../model/cluster/node-health.ts';
import type { NodeHealthBaseline } from '../../../../model/plan/step.ts';
import type { RecoveryProblem } from '../../../../gates/admission/acceptable-findings.ts';
import { cmd, joinText, rich, type RichText } from '../../../../model/text/rich-text.ts';

export interface NodeReadiness {
  readonly audit: QueryResult<string>;
  readonly quorum: QueryResult<QuorumStatus>;
  readonly pmxcfs: QueryResult<'writable' | 'read-only' | 'not-mounted'>;
}

/**
 * Lists the problems that are visible on the node itself.
 *
 * @param isStandalone A node without a cluster has no quorum to check.
 */
export function listNodeRecoveryProblems(node: string, now: NodeReadiness, isStandalone: boolean): readonly RecoveryProblem[] {
  return [
    ...checkReading(now.audit, (audit) => (audit === '' ? [] : [{ headline: `dpkg on ${node} has unfinished packages: ${audit}` }])),
    ...checkReading(now.pmxcfs, (state) =>
      state === 'writable' ? [] : [{ headline: `/etc/pve on ${node} is ${state === 'read-only' ? 'read-only' : 'not mounted'}` }],
    ),
    ...(isStandalone
      ? []
      : checkReading(now.quorum, (quorum) => (quorum.quorate ? [] : [{ headline: `${node} reports that it has no quorum` }]))),
  ];
}

/** This is the highest value that Proxmox VE allows for a node's `startall-onboot-delay`. */
const maxOnbootDelayMs = 300_000;
const guestStartTimeoutMs = 60_000;
/** Proxmox VE waits this long after starting a VM whose configuration sets no delay. */
const defaultStartDelayS = 3;

/** Returns whether pve-guests is one of the services that the node is missing, because it is still starting guests. */
export function isGuestAutostartRunning({ activeServices }: NodeHealthBaseline, { services }: Pick<NodeReadings, 'services'>): boolean {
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

export interface ClusterHealthReadings {
  readonly members: QueryResult<ClusterMemberList>;
  readonly resources: QueryResult<ClusterResources>;
}

/**
 * Lists the problems that are visible in the cluster's view of the node.
 *
 * @param pendingVmids The guests that the run starts next. They do not count as missing.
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
  return [
    // For a few seconds after a boot the node reports no memory (measured), and later decisions need that value.
    ...(row === undefined || row.status !== 'online' || row.memoryBytes === undefined
      ? [{ headline: `${node} is not reporting its status to the cluster yet` }]
      : []),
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
  // The HA manager thaws services only for an LRM that is active, which one in maintenance is not.
  const mustThaw = status.state === 'online' && !status.maintenanceRequested && !isLrmBlocked;
  return [
    ...(status.state === 'online' || status.state === 'maintenance' ? [] : [`the HA manager reports ${node} as ${status.state}`]),
    ...(status.lrmAgeS > lrmTimeoutS && !isLrmBlocked
      ? [`pve-ha-lrm on ${node} has not reported for ${Math.round(status.lrmAgeS)} s and may be stuck`]
      : []),
    ...ha.services
      .filter(
        (service) => service.node === node && (/^(error|fence|recovery)$/.test(service.state) || (mustThaw && service.state === 'freeze')),
      )
      .map((service) => `HA service ${service.sid} is in state ${service.state}`),
  ];
}

/** Returns instructions for clearing the HA services on the node that are in the `error` or `freeze` state, if there are any. */
export function findHaRecoveryAdvice(node: string, ha: HaFacts): RichText | undefined {
  const services = ha.kind === 'unused' ? [] : ha.services;
  const hints = services.flatMap((service) =>
    service.node === node && service.state === 'error' ? [formatClearHaErrorHint(service.sid)] : [],
  );
  if (hints.length > 0)
    return rich`find the cause in the task log and clear the error: ${joinText(hints, '; ')}; then: ${cmd`proxroll resume`}`;
  const isFrozen = services.some((service) => service.node === node && service.state === 'freeze');
  const isInMaintenance = ha.kind === 'used' && ha.nodes[node]?.maintenanceRequested === true;
  return isFrozen && !isInMaintenance ? rich`${formatFrozenHaServiceHint(node)}; then: ${cmd`proxroll resume`}` : undefined;
}

function checkReading<T>(reading: QueryResult<T>, listProblems: (value: T) => readonly RecoveryProblem[]): readonly RecoveryProblem[] {
  return reading.known ? listProblems(reading.value) : [{ headline: reading.why }];
}
