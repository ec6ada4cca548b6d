/** Hands a drained node over to the administrator, once it has passed the same final checks as a node that is about to reboot. */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepHandler } from '../../../../engine/context/step-handler.ts';
import { wrapQueryErrorAsStepNotStarted } from '../../../../engine/errors/transient-errors.ts';
import type { ManualMaintenanceStep } from '../../../../model/plan/step.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { describeDrainedNode } from '../../plan/drained-node-summary.ts';
import { assertCephCanSpareNode } from '../ceph/ceph-handover.ts';
import { assertNodeMayGoDown, readNodeDependencies } from '../reboot/reboot.ts';
import { confirmStepAllowed } from '../../../../engine/disruptions/step-permission.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

export const manualMaintenanceHandler: StepHandler<ManualMaintenanceStep> = {
  dependencies: ({ machine: node }, _remembered, context) => readNodeDependencies(node, context),
  run: (step, _remembered, context) => wrapQueryErrorAsStepNotStarted(checkNodeAndPause(step, context)),
  // Only `proxroll undrain` can resume the run once its node is drained, so the work is over if the step is probed after that pause.
  probe: (_step, _remembered, context) =>
    Promise.resolve(
      context.state().drainedAtMs === undefined
        ? { yes: false, evidence: 'the last safety checks have not passed yet' }
        : { yes: true, detail: 'the maintenance has ended' },
    ),
  onTimeout: createPauseOnTimeoutHandler(
    'reboot.unsafe',
    (node) => `cannot confirm that it is safe to work on ${node}`,
    rich`check the cluster with ${cmd`proxroll check`}, then: ${cmd`proxroll resume`}`,
  ),
};

async function checkNodeAndPause(step: ManualMaintenanceStep, context: RunContext): Promise<never> {
  const cluster = await assertNodeMayGoDown(step.machine, context);
  await assertCephCanSpareNode(step, cluster, context);
  await confirmStepAllowed(step, context);
  throw new PauseError('node.drained', describeDrainedNode(step.machine, cluster, context.state().temporaryChanges));
}
