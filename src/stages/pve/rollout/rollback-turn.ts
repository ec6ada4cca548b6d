/** Checks a kernel rollback between its pin and its drain. Up to the pin, findings that only forbid the reboot are warnings. */
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { assessRepair } from '../../../gates/rollback/node-rollback.ts';
import { buildNodeStepId, type Step } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { formatRollbackCommand } from '../../../model/run/rollback.ts';
import { listNodeOsds } from '../discovery/nodes/node-selectors.ts';
import { assertOsdsSafeToStop } from '../steps/ceph/ceph-noout.ts';
import {
  freshClusterStateMaxAgeMs,
  isKernelRollbackPrepared,
  mayBeMissingQuorumVotes,
  waitForNodeChecksToPass,
} from '../steps/wait-for-checks.ts';
import { hasWave } from '../../../engine/journal/turn-waves.ts';
import { findNodeRollback } from '../../../model/run/run-spec.ts';
import { joinText, rich } from '../../../model/text/rich-text.ts';

/** Returns whether the step ends the preparation of a rollback, and nothing after it has begun. */
export function isLastBeforeRepair(step: Step, { steps }: PlannedStepGroup, context: RunContext): boolean {
  const preparation = steps.filter(({ kind }) => kind === 'reject' || kind === 'pin-kernel');
  const { steps: states, waves } = context.state();
  return (
    step === preparation.at(-1) &&
    steps.every((other) => preparation.includes(other) || states.get(other.id)?.status === 'waiting') &&
    !hasWave({ waves }, 'after', step.machine)
  );
}

/**
 * Waits until a kernel rollback may drain and reboot its node, unless it has nothing further to do.
 *
 * @throws PauseError
 */
export async function waitUntilRepairMayContinue(node: string, context: RunContext): Promise<void> {
  const { deadlines } = context.runtime.config;
  const rollback = findNodeRollback(context.runtime.config);
  if (rollback?.kind !== 'kernel') return;
  const reboots = rollback.runsPreviousKernel !== true;
  if (!reboots && rollback.inherited === undefined) return;
  // Writing the boot entries takes long enough for another node to leave the cluster.
  const maxStateAgeMs = (await mayBeMissingQuorumVotes(context)) ? 0 : freshClusterStateMaxAgeMs;
  const cluster = await waitForNodeChecksToPass(node, context, {}, maxStateAgeMs, minutesToMs(deadlines.drain));
  const osds = listNodeOsds(cluster, node);
  if (reboots && osds.length > 0) await assertOsdsSafeToStop(node, osds, context);
}

/**
 * Adds what a kernel rollback has done to a pause that keeps it from going on. The obstacle may be another node that the same kernel has
 * damaged, so the rollback of such a node is offered.
 */
export function addRepairProgress(pause: PauseError, context: RunContext): PauseError {
  const { rollback, steps } = context.state();
  if (rollback?.kind !== 'kernel' || !isKernelRollbackPrepared(context)) return pause;
  const { node, from, to, runsPreviousKernel } = rollback;
  const hasRebooted = steps.get(buildNodeStepId(node, 'reboot'))?.status === 'done';
  if (hasRebooted || !['check.blocked', 'protect.failed', 'reboot.unsafe'].includes(pause.code)) return pause;
  const cluster = context.getClusterState();
  const damaged = cluster.nodes.filter(({ name, host }) => {
    if (name === node || !host.answered || !host.facts.kernel.known || host.facts.kernel.value.running !== from) return false;
    const { isOutsideCluster, lostCephDaemons } = assessRepair(cluster, name);
    return isOutsideCluster || lostCephDaemons.length > 0;
  });
  const offers = damaged.map(
    ({ name }) => rich`; to repair ${name} first, which runs the same kernel: ${formatRollbackCommand({ node: name })}`,
  );
  const remaining = runsPreviousKernel === true ? `${node} cannot return to service` : `${node} cannot reboot safely`;
  return new PauseError(pause.code, {
    ...pause.reason,
    headline: `kernel ${from} is rejected and ${to} is pinned, but ${remaining}: ${pause.reason.headline}`,
    advice: rich`${pause.reason.advice}${joinText(offers, '')}`,
  });
}
