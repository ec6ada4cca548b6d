/** Checks a kernel rollback between its pin and its drain. Up to the pin, findings that only forbid the reboot are warnings. */
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import type { Step } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { listNodeOsds } from '../discovery/node-selectors.ts';
import { assertOsdsSafeToStop } from '../steps/ceph-noout.ts';
import { freshClusterStateMaxAgeMs, mayBeMissingQuorumVotes, waitForNodeChecksToPass } from '../steps/wait-for-checks.ts';

/** Returns whether the step ends the preparation of a rollback, and nothing after it has begun. */
export function isLastBeforeRepair(step: Step, { steps }: PlannedStepGroup, context: RunContext): boolean {
  const preparation = steps.filter(({ kind }) => kind === 'reject' || kind === 'pin-kernel');
  const { steps: states, waves } = context.state();
  return (
    step === preparation.at(-1) &&
    steps.every((other) => preparation.includes(other) || states.get(other.id)?.status === 'waiting') &&
    !waves.some(({ wave }) => wave === `after:${step.node}`)
  );
}

/**
 * Waits until a kernel rollback may drain and reboot its node, unless it has nothing further to do.
 *
 * @throws PauseError that also says what has been done.
 */
export async function waitUntilRepairMayContinue(node: string, context: RunContext): Promise<void> {
  const { rollback, deadlines } = context.runtime.config;
  if (rollback?.kind !== 'kernel') return;
  const reboots = rollback.runsPreviousKernel !== true;
  if (!reboots && rollback.inherited === undefined) return;
  try {
    // Writing the boot entries takes long enough for another node to leave the cluster.
    const maxStateAgeMs = (await mayBeMissingQuorumVotes(context)) ? 0 : freshClusterStateMaxAgeMs;
    const cluster = await waitForNodeChecksToPass(node, context, {}, maxStateAgeMs, minutesToMs(deadlines.drain));
    const osds = listNodeOsds(cluster, node);
    if (reboots && osds.length > 0) await assertOsdsSafeToStop(node, osds, context);
  } catch (error) {
    if (!(error instanceof PauseError) || !['check.blocked', 'protect.failed'].includes(error.code)) throw error;
    const remaining = reboots ? `${node} cannot reboot safely` : `${node} cannot return to service`;
    const headline = `kernel ${rollback.from} is rejected and ${rollback.to} is pinned, but ${remaining}: ${error.reason.headline}`;
    throw new PauseError(error.code, { ...error.reason, headline });
  }
}
