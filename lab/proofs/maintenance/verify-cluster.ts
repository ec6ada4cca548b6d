/** This file verifies what must hold whenever nodes were drained and put back into service. */
import type { ClusterFixture } from '../trouble/fixture.ts';
import { verifyJournalsIntact, verifyNoTemporaryChanges, verifyNoTransientUnits } from '../trouble/final-state.ts';
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import type { NodeAbsence } from '../../verification/evidence.ts';
import { createVerdict, verifyGuestsRunOnOriginalNodes, type RunEvidence, type Verdict } from '../../verification/verdict.ts';

/** @param drainedPeriods When each node was being worked on. Only then may its corosync stop or lack quorum. */
export async function verifyClusterBackInService(
  { cluster }: ClusterFixture,
  evidence: RunEvidence,
  drainedPeriods: readonly NodeAbsence[],
): Promise<readonly Verdict[]> {
  const isDrained = (host: string, atMs: number) =>
    drainedPeriods.some((period) => period.host === host && atMs >= period.fromMs && atMs <= period.toMs);
  return [
    createVerdict(
      'every node that was not drained had quorum at all times',
      evidence.quorum
        .filter(({ host, atMs, quorate }) => atMs >= evidence.beganMs && quorate !== true && !isDrained(host, atMs))
        .map(({ host, atMs, text }) => `${host} at ${new Date(atMs).toISOString()}: ${text}`),
    ),
    createVerdict(
      'no VM was interrupted',
      evidence.guests.filter(({ mayStop, interruptions }) => !mayStop && interruptions > 0).map(({ title }) => title),
    ),
    ...verifyGuestsRunOnOriginalNodes(evidence),
    ...(await verifyTemporaryChangesReverted(cluster)),
    await verifyNoTransientUnits(cluster),
    await verifyNoTemporaryChanges(cluster),
    await verifyJournalsIntact(cluster),
  ];
}
