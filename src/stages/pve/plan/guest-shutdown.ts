/**
 * When guests go down that are shut down for their node: right before its reboot, so that they are down for as long as they must, and
 * before the upgrade only where its packages would cut them off. Pure.
 */
import type { Config } from '../../../config/schema.ts';
import { listRemoteConsumersToStop } from '../../../gates/storage-outage.ts';
import { formatGuestTitle, needsEvacuation, type GuestFacts } from '../../../model/guests/guest.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type Step } from '../../../model/plan/step.ts';
import { isShutdownMethod, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { getHostFacts, guestAutostartTimeoutS, isAutostartingGuests } from '../discovery/node-selectors.ts';

/**
 * Debian's scripts stop openvswitch-switch and frr before they unpack the new version. Guests do not feel the others: QEMU and the processes
 * of containers are not restarted, and lxcfs takes up its new version as it runs.
 */
const cutsNetwork = /^(openvswitch-switch|ifupdown2|frr)$/;

/** @param coming what is installed before the reboot @returns why guests must not run meanwhile, or nothing */
export function findEarlyShutdownReason({ changes }: PackageSet): string | undefined {
  const names = changes.filter(({ from, name }) => from !== undefined && cutsNetwork.test(stripArchitecture(name))).map(({ name }) => name);
  return names.length === 0 ? undefined : `upgrading ${names.join(' and ')} cuts the network of guests`;
}

/** Those that run there, or may do so any moment because it has just booted, and those elsewhere whose disks go down with it. */
export function listGuestsToShutDown(node: string, snapshot: ClusterState, config: Config): readonly GuestFacts[] {
  const { uptimeS, services } = getHostFacts(snapshot, node);
  // The HA manager takes its time, too.
  const starts =
    uptimeS.known && services.known && (uptimeS.value < guestAutostartTimeoutS || isAutostartingGuests(uptimeS.value, services.value));
  const guests = snapshot.guests.known ? snapshot.guests.value.filter((guest) => guest.node === node && !guest.template) : [];
  return [
    ...guests.filter(
      (guest) =>
        (needsEvacuation(guest) || (starts && startsWithNode(guest))) && isShutdownMethod(chooseEvacuationMethod(guest, snapshot, config)),
    ),
    ...listRemoteConsumersToStop(getNodeOrThrow(snapshot, node), snapshot, config),
  ];
}

function startsWithNode({ ha, config }: GuestFacts): boolean {
  return ha?.requested === 'started' || (config.known && config.value.onBoot);
}

/**
 * The same steps, in which guests that are shut down run until right before the reboot; without one they run on.
 * @param steps of a turn or a part of it
 */
export function deferGuestShutdown(steps: readonly Step[], node: string): readonly Step[] {
  const last = steps.findIndex(({ kind }) => kind === 'guard-on' || kind === 'reboot');
  const stop: Step = { id: buildNodeStepId(node, 'stop-guests'), kind: 'stop-guests', node, why: 'right before the reboot' };
  return skipShutdownInDrains(steps).flatMap((step, index) => (index === last ? [stop, step] : [step]));
}

/** For a node that is used again after its last guests were shut down. @param stop the step that did so */
export function repeatGuestShutdown(again: readonly Step[], stop: Step): readonly Step[] {
  if (!again.some(({ kind }) => kind === 'drain')) return again;
  const isGuard = ({ kind }: Step) => kind === 'guard-on';
  return [...skipShutdownInDrains(again.filter((step) => !isGuard(step))), stop, ...again.filter(isGuard)];
}

/** The same steps, with drains that leave alone who is shut down later. */
export function skipShutdownInDrains(steps: readonly Step[]): readonly Step[] {
  return steps.map((step) => (step.kind === 'drain' ? { ...step, sparesStopped: true } : step));
}

/** The steps up to the upgrade, or all of them as far as they are foreseen. */
export function scheduleGuestShutdown(
  steps: readonly Step[],
  node: string,
  coming: PackageSet,
  snapshot: ClusterState,
  config: Config,
): readonly Step[] {
  if (listGuestsToShutDown(node, snapshot, config).length === 0) return steps;
  // `drain: always` means that no guest runs there while packages change.
  if (config.drain === 'always' && drainsBeforeUpgrade(steps)) return steps;
  const why = describeEarlyShutdown(steps, node, coming, snapshot, config);
  if (why === undefined) return deferGuestShutdown(steps, node);
  return steps.map((step) => (step.kind === 'drain' ? { ...step, why: `${step.why}; ${why}` } : step));
}

/** @returns who is down for the upgrade as well, and why; nothing where nobody is, or where the configuration wants it so */
export function describeEarlyShutdown(
  steps: readonly Step[],
  node: string,
  coming: PackageSet,
  snapshot: ClusterState,
  config: Config,
): string | undefined {
  const guests = listGuestsToShutDown(node, snapshot, config);
  const why = findEarlyShutdownReason(coming);
  if (guests.length === 0 || why === undefined || config.drain === 'always' || !drainsBeforeUpgrade(steps)) return undefined;
  return `${guests.map(formatGuestTitle).join(', ')} ${guests.length === 1 ? 'is' : 'are'} shut down before the upgrade, because ${why}`;
}

function drainsBeforeUpgrade(steps: readonly Step[]): boolean {
  const emptied = steps.findIndex(({ kind }) => kind === 'drain');
  return emptied >= 0 && emptied < steps.findIndex(({ kind }) => kind === 'upgrade');
}

/** Whether guests that are shut down for the node may run there still: its drain has spared them, and their own step is not done. */
export function isGuestShutdownPending(steps: readonly Step[], isDone: (step: Step) => boolean): boolean {
  const stop = steps.find(({ kind }) => kind === 'stop-guests');
  return stop === undefined ? steps.some((step) => step.kind === 'drain' && step.sparesStopped === true) : !isDone(stop);
}
