/**
 * Decides what follows while a guest is damaged since its node's turn, and that run has ended. The suspect versions wait on the other
 * nodes, whose remaining updates go on. The node keeps the kernel on which the guest last worked, and a rollback returns to it.
 */
import type { FailedGuest } from '../../model/kernels/canary-record.ts';
import { findNewestProxmoxKernel, listPendingKernels } from '../../model/kernels/kernel-waits.ts';
import { listKernelRecords, type KernelFailure, type KernelRecord, type UpdateTrials } from '../../model/kernels/update-trials.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { PackageSet, WithheldVersion } from '../../model/packages/package-set.ts';
import { getKernelRejectionTarget } from '../../model/rejected-versions/rejection.ts';
import { isFailedReturn } from '../canaries/canary-results.ts';
import { listFailedReturns, listFailuresAgainst } from '../canaries/guest-failures.ts';
import { findNewKernelSeries, listPinsAgainstSeries } from './kernel-series.ts';
import { hasKernelOrLater } from './lead-node.ts';

type TrialFacts = Pick<ClusterState, 'updateTrials'>;

/** A kernel that is suspected of a guest's damage, and the one before it. */
export interface KernelWayBack {
  readonly suspect: string;
  readonly workedOn: string;
}

/** Marks the guests' failures on a node as outlasting their run. */
export function markGuestsLeftDamaged({ kernels, canaries }: UpdateTrials, node: string, run: string): UpdateTrials {
  const mark = <T extends FailedGuest>(guest: T): T => ({ ...guest, isLeftDamaged: true });
  return {
    kernels: kernels.map((record) => {
      const { failure, baseline } = record;
      if (record.node !== node || record.run !== run || failure?.guests === undefined) return record;
      return { ...record, failure: { ...failure, guests: failure.guests.map(mark), workedOn: baseline?.kernel } };
    }),
    canaries: canaries.map((one) => (isFailedReturn(one) && one.node === node && one.returnedInRun === run ? mark(one) : one)),
  };
}

export function isAboutDamagedGuests({ guests }: KernelFailure): boolean {
  return guests?.some(({ isLeftDamaged }) => isLeftDamaged) === true;
}

export function listDamagedVmids(trials: TrialFacts): readonly number[] {
  const guests = [...listKernelRecords(trials).flatMap(({ failure }) => failure?.guests ?? []), ...listFailedReturns(trials)];
  return guests.flatMap(({ vmid, isLeftDamaged }) => (isLeftDamaged ? vmid : []));
}

/** The oldest comes first. */
export function listKernelWaysBack(node: string, trials: TrialFacts): readonly KernelWayBack[] {
  return listKernelRecords(trials).flatMap(({ node: other, kernel, failure }) =>
    other === node && failure?.workedOn !== undefined ? { suspect: kernel, workedOn: failure.workedOn } : [],
  );
}

export function forgetKernelWaysBack(trials: UpdateTrials, hasEnded: (record: KernelRecord) => boolean): UpdateTrials {
  const kernels = trials.kernels.map((record) =>
    record.failure?.workedOn !== undefined && hasEnded(record)
      ? { ...record, failure: { ...record.failure, workedOn: undefined } }
      : record,
  );
  return { ...trials, kernels };
}

/**
 * Lists the suspect versions that a node must not install. A later version may be the fix, so it gets its chance.
 *
 * @param available - What apt would install if nothing were withheld.
 * @param installed - The releases of the node's kernels.
 */
export function listDamagedGuestPins(available: PackageSet, installed: readonly string[], trials: TrialFacts): readonly WithheldVersion[] {
  const { changes } = available;
  const newest = findNewestProxmoxKernel(listPendingKernels(changes));
  const kernels = listKernelRecords(trials).flatMap(({ kernel, failure }): readonly WithheldVersion[] => {
    if (newest === undefined || failure === undefined || !isAboutDamagedGuests(failure) || hasKernelOrLater(installed, kernel)) return [];
    const explanation = { cause: 'damaged-guest', reason: failure.detail } as const;
    const series = kernel === newest ? findNewKernelSeries(changes, installed)?.to : undefined;
    return series === undefined
      ? [{ ...getKernelRejectionTarget(kernel), ...explanation }]
      : listPinsAgainstSeries(series, changes, explanation);
  });
  const packages = listFailuresAgainst(available, trials, undefined)
    .filter(({ isLeftDamaged }) => isLeftDamaged)
    .map(({ package: name, version, failure }): WithheldVersion => ({ package: name, version, cause: 'damaged-guest', reason: failure }));
  return [...kernels, ...packages];
}
