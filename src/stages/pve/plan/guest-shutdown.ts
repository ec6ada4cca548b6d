/**
 * Decides when guests with a shutdown policy are stopped. To minimise their downtime, they stop just before the reboot. They stop before
 * the upgrade only if one of its packages would cut their network.
 */
import { isRepairedOutsideCluster } from '../../../gates/rollback/node-rollback.ts';
import { listGuestsToStopForStorageOutage } from '../../../gates/storage/storage-outage.ts';
import { formatGuestTitle, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { buildNodeStepId, type Step } from '../../../model/plan/step.ts';
import { isShutdownMethod, chooseEvacuationMethod } from '../../../model/guest-policies/evacuation-method.ts';
import { getHostFacts, guestAutostartTimeoutS, isAutostartingGuests } from '../discovery/nodes/node-selectors.ts';
import { findNodeRollback } from '../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../config/run-config.ts';

/**
 * Upgrading these packages interrupts the guests' network; Debian's maintainer scripts stop openvswitch-switch and frr before unpacking.
 * Other upgrades do not affect guests: QEMU and container processes are not restarted, and lxcfs reloads in place.
 */
const cutsNetwork = /^(openvswitch-switch|ifupdown2|frr)$/;

/** Returns why guests must be stopped while these packages are installed, or `undefined` if they can keep running. */
export function findEarlyShutdownReason({ changes }: PackageSet): string | undefined {
  const names = changes.filter(({ from, name }) => from !== undefined && cutsNetwork.test(stripArchitecture(name))).map(({ name }) => name);
  return names.length === 0 ? undefined : `upgrading ${names.join(' and ')} interrupts the network connections of guests`;
}

/**
 * Lists the guests that are shut down for this node's reboot. This includes guests that are about to start because the node has just
 * booted, and guests on other nodes whose disks it serves.
 */
export function listGuestsToShutDown(node: string, cluster: ClusterState, config: RunConfig): readonly GuestFacts[] {
  const { uptimeS, services } = getHostFacts(cluster, node);
  // Guests may start at any time shortly after a boot, even once pve-guests has finished, because the HA manager starts its guests later.
  const mayAutostart =
    uptimeS.known && services.known && (uptimeS.value < guestAutostartTimeoutS || isAutostartingGuests(uptimeS.value, services.value));
  // A node outside the cluster starts no guest, and a rollback stops none there.
  const known = isRepairedOutsideCluster(cluster, node, findNodeRollback(config)) ? [] : valueOrDefault(cluster.guests, []);
  const guests = known.filter((guest) => guest.node === node && !guest.template);
  return [
    ...guests.filter(
      (guest) =>
        (mayGuestBeRunning(guest) || (mayAutostart && startsWithNode(guest))) &&
        isShutdownMethod(chooseEvacuationMethod(guest, cluster, config)),
    ),
    ...listGuestsToStopForStorageOutage(getNodeOrThrow(cluster, node), cluster, config),
  ];
}

function startsWithNode({ ha, config }: GuestFacts): boolean {
  return ha?.requested === 'started' || (config.known && config.value.onBoot);
}

/**
 * Rewrites the steps so that guests are shut down just before the reboot. If there is no reboot, they keep running.
 *
 * @param steps All or some of the steps of a node's turn.
 */
export function deferGuestShutdown(steps: readonly Step[], node: string): readonly Step[] {
  const insertIndex = steps.findIndex(({ kind }) => kind === 'guard-on' || kind === 'reboot');
  const stop: Step = { id: buildNodeStepId(node, 'stop-guests'), kind: 'stop-guests', machine: node, why: 'right before the reboot' };
  return excludeShutdownGuestsFromDrains(steps).flatMap((step, index) => (index === insertIndex ? [stop, step] : [step]));
}

/**
 * Adds the step that shuts guests down to the steps that a resumed run repeats. This is only done if the drain is repeated too, because
 * guests may then have started again.
 *
 * @param stop The original shutdown step.
 */
export function addGuestShutdownStepOnResume(repeatedSteps: readonly Step[], stop: Step): readonly Step[] {
  if (!repeatedSteps.some(({ kind }) => kind === 'drain')) return repeatedSteps;
  const isGuard = ({ kind }: Step) => kind === 'guard-on';
  return [...excludeShutdownGuestsFromDrains(repeatedSteps.filter((step) => !isGuard(step))), stop, ...repeatedSteps.filter(isGuard)];
}

/** Marks all drain steps so that they skip guests that a later step shuts down. */
export function excludeShutdownGuestsFromDrains(steps: readonly Step[]): readonly Step[] {
  return steps.map((step) => (step.kind === 'drain' ? { ...step, sparesStopped: true } : step));
}

/**
 * Decides whether guests with a shutdown policy stop during the drain or just before the reboot, and adjusts the steps accordingly.
 *
 * @param steps The node's steps up to and including the upgrade, or all of its predicted steps.
 * @param restartedVmids The guests that the run has started again. For some seconds their status may still say that they are stopped.
 */
export function scheduleGuestShutdown(
  steps: readonly Step[],
  node: string,
  pendingPackages: PackageSet,
  cluster: ClusterState,
  config: RunConfig,
  restartedVmids: readonly number[] = [],
): readonly Step[] {
  const isRestartedHere = (guest: GuestFacts): boolean =>
    guest.node === node && restartedVmids.includes(guest.vmid) && isShutdownMethod(chooseEvacuationMethod(guest, cluster, config));
  if (listGuestsToShutDown(node, cluster, config).length === 0 && !valueOrDefault(cluster.guests, []).some(isRestartedHere)) return steps;
  // `drain: always` means that no guest may run on the node while its packages change.
  if (config.drain === 'always' && drainsBeforeUpgrade(steps)) return steps;
  if (findEarlyShutdownReason(pendingPackages) === undefined || !drainsBeforeUpgrade(steps)) return deferGuestShutdown(steps, node);
  const why = describeEarlyShutdown(steps, node, pendingPackages, cluster, config);
  if (why === undefined) return steps;
  return steps.map((step) => (step.kind === 'drain' ? { ...step, why: `${step.why}; ${why}` } : step));
}

/**
 * Says which guests are shut down before the upgrade, and why.
 *
 * @returns `undefined` if there are none, or if `drain: always` is the reason.
 */
export function describeEarlyShutdown(
  steps: readonly Step[],
  node: string,
  pendingPackages: PackageSet,
  cluster: ClusterState,
  config: RunConfig,
): string | undefined {
  const guests = listGuestsToShutDown(node, cluster, config);
  const why = findEarlyShutdownReason(pendingPackages);
  if (guests.length === 0 || why === undefined || config.drain === 'always' || !drainsBeforeUpgrade(steps)) return undefined;
  return `${guests.map(formatGuestTitle).join(', ')} ${guests.length === 1 ? 'is' : 'are'} shut down before the upgrade, because ${why}`;
}

function drainsBeforeUpgrade(steps: readonly Step[]): boolean {
  const drainIndex = steps.findIndex(({ kind }) => kind === 'drain');
  return drainIndex >= 0 && drainIndex < steps.findIndex(({ kind }) => kind === 'upgrade');
}

/** Returns whether the drain has skipped guests with a shutdown policy and they have not been stopped yet. */
export function hasGuestsLeftToShutDown(steps: readonly Step[], isDone: (step: Step) => boolean): boolean {
  const stop = steps.find(({ kind }) => kind === 'stop-guests');
  return stop === undefined ? steps.some((step) => step.kind === 'drain' && step.sparesStopped === true) : !isDone(stop);
}
