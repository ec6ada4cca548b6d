/**
 * Decides how long guests that have failed on a patched node hold its updates back. The failure counts against the node's new kernel and
 * its new guest packages together. Taking one of them back clears nothing by itself: the guests have to work there again.
 */
import { isFailedReturn, isSameVersion, listUpdates } from './canary-results.ts';
import type { FailedGuest, FailedReturn } from '../../model/kernels/canary-record.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { KernelRecord, UpdateTrials } from '../../model/kernels/update-trials.ts';
import { isKnownToBeRunning } from '../../model/guests/guest.ts';
import type { PackageSet } from '../../model/packages/package-set.ts';
import { compareVersions } from '../../model/packages/version.ts';
import type { PackageVersion } from '../../model/plan/step.ts';
import { valueOrDefault } from '../../model/query-result.ts';

type GuestLocations = Pick<ClusterState, 'nodes' | 'guests'>;

/** Removes the failures whose guests work on their node again. That clears a kernel only while the node runs it. */
export function clearGuestFailures(
  { kernels, canaries }: UpdateTrials,
  cluster: Pick<ClusterState, 'nodes'>,
  worksOn: (node: string, guest: FailedGuest) => boolean,
): UpdateTrials {
  const isCleared = (record: KernelRecord): boolean =>
    isKernelRunning(record, cluster) && record.failure?.guests?.every((guest) => worksOn(record.node, guest)) === true;
  return {
    kernels: kernels.map((record) => (isCleared(record) ? { ...record, failure: undefined } : record)),
    canaries: canaries.filter((record) => !isFailedReturn(record) || !worksOn(record.node, record)),
  };
}

export function isKernelRunning({ node, kernel }: KernelRecord, { nodes }: Pick<ClusterState, 'nodes'>): boolean {
  const host = nodes.find(({ name }) => name === node)?.host;
  return host?.answered === true && host.facts.kernel.known && host.facts.kernel.value.running === kernel;
}

/** The status of a guest that was running but did not respond shows nothing, and neither does the last status from an offline node. */
export function clearFailuresOfRunningGuests(trials: UpdateTrials, cluster: GuestLocations): UpdateTrials {
  const isOnline = (node: string) => cluster.nodes.some(({ name, online }) => name === node && online);
  const running = valueOrDefault(cluster.guests, []).filter((guest) => isKnownToBeRunning(guest) && isOnline(guest.node));
  return clearGuestFailures(
    trials,
    cluster,
    (node, { vmid, isUnresponsive }) => isUnresponsive !== true && running.some((guest) => guest.vmid === vmid && guest.node === node),
  );
}

export function listFailedReturns({ updateTrials }: Pick<ClusterState, 'updateTrials'>): readonly FailedReturn[] {
  return updateTrials?.known === true ? updateTrials.value.canaries.filter(isFailedReturn) : [];
}

/**
 * Lists the failures that keep these packages off a node. A later version of any suspect may be the fix, so it gets its chance.
 *
 * @param run - The current run. It pauses for its own guests, and tries them again when it is resumed.
 */
export function listFailuresAgainst(
  set: PackageSet,
  cluster: Pick<ClusterState, 'updateTrials'>,
  run: string | undefined,
): readonly FailedReturn[] {
  const updates = listUpdates(set);
  const isSuperseded = ({ name, version }: PackageVersion) =>
    updates.some((update) => update.name === name && compareVersions(update.version, version) > 0);
  return listFailedReturns(cluster).filter(
    ({ returnedInRun, package: name, version, suspects }) =>
      returnedInRun !== run && updates.some((update) => isSameVersion(update, { name, version })) && !suspects.some(isSuperseded),
  );
}
