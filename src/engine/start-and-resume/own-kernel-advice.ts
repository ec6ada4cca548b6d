/** Offers a rollback when proxroll's own node has rebooted into a new kernel and then cannot reach the cluster. */
import { formatKernelRollbackAdvice } from '../../gates/kernels/failed-kernels.ts';
import { compareVersions } from '../../model/packages/version.ts';
import { buildNodeStepId } from '../../model/plan/step.ts';
import type { PauseReason } from '../../model/run/pause.ts';
import type { RunState } from '../journal/run-state.ts';
import { findWave } from '../journal/turn-waves.ts';
import { rich } from '../../model/text/rich-text.ts';

export function withOwnKernelAdvice(reason: PauseReason, { node, steps, waves, rollback }: RunState): PauseReason {
  const reboot = steps.get(buildNodeStepId(node, 'reboot'));
  const before = findWave({ waves }, 'before', node)?.before?.kernel;
  const kernel = reboot?.step.kind === 'reboot' && reboot.status !== 'waiting' ? reboot.step.expectedKernel : undefined;
  if (rollback !== undefined || kernel === undefined || before === undefined || compareVersions(kernel, before) <= 0) return reason;
  return {
    ...reason,
    evidence: `${reason.evidence}; suspect: kernel ${kernel}`,
    advice: rich`${reason.advice}; ${formatKernelRollbackAdvice({ node })}`,
  };
}
