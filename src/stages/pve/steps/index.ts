import type { Step } from '../../../model/plan/step.ts';
import { type RunContext, getHostShell } from '../../../engine/context/run-context.ts';
import type { NodeStepHandlers } from '../../../engine/context/step-handler.ts';
import { createPackageDownloadHandler, createAptRefreshHandler } from '../../debian/refresh-and-download.ts';
import { suspendLoadBalancerHandler, resumeLoadBalancerHandler } from './drain/balancer.ts';
import { createPackageCleanUpHandler } from '../../debian/unused-kernels-and-packages/clean-up.ts';
import { drainHandler, stopGuestsHandler } from './drain/drain.ts';
import { stopRebootAlertTimersHandler, startRebootAlertTimersHandler } from './reboot/reboot-guard.ts';
import { makeNewKernelDefaultHandler, armKernelTrialBootHandler } from './reboot/kernel-trial.ts';
import { withLrmBlock } from './ha/ha-lrm.ts';
import { haMaintenanceOffHandler, haMaintenanceOnHandler } from './ha/ha-maintenance.ts';
import { setCephNooutHandler, unsetCephNooutHandler } from './ceph/ceph-noout.ts';
import { restartCephHandler } from './ceph/ceph-restart.ts';
import { startOsdsHandler } from './ceph/ceph-start-osds.ts';
import { rebootHandler } from './reboot/reboot.ts';
import { waitForNodeRejoinHandler } from './verify/rejoin.ts';
import { returnGuestsHandler } from './return/return-guests.ts';
import { createAptUpgradeHandler } from '../../debian/upgrade.ts';
import { manualMaintenanceHandler } from './drain/manual-maintenance.ts';
import { mayBeMissingQuorumVotes, repeatNodeChecks } from './wait-for-checks.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { bootIdQuery } from '../../../clients/linux/host.ts';
import { pinKernelHandler, rejectHandler, unpinKernelHandler } from './rollback.ts';
import { canaryHandler } from './verify/canary.ts';
import { readPartialAptUpgrade } from '../../debian/partial-upgrade.ts';
import { withLrmDeadlockRecovery } from './ha/lrm-deadlock.ts';
import { recordNodeRefresh, tolerateVendorRepositories } from './refresh.ts';
import { restoreAutostartHandler } from './reboot/suspend-autostart.ts';
import { listKernelWaysBack } from '../../../gates/kernels/damaged-guests.ts';

export const pveStepHandlers: NodeStepHandlers = {
  refresh: createAptRefreshHandler<Step>(async (step, context) => {
    await recordNodeRefresh(step.machine, undefined, context);
    prefetchStateAfterLastJob(step, context);
  }, tolerateVendorRepositories),
  fetch: createPackageDownloadHandler(prefetchStateAfterLastJob),
  'balancer-off': suspendLoadBalancerHandler,
  'balancer-on': resumeLoadBalancerHandler,
  'maintenance-on': haMaintenanceOnHandler,
  'maintenance-off': haMaintenanceOffHandler,
  drain: withLrmBlock(drainHandler),
  'stop-guests': stopGuestsHandler,
  protect: setCephNooutHandler,
  'protect-off': unsetCephNooutHandler,
  'restart-ceph': restartCephHandler,
  'start-osds': startOsdsHandler,
  'autostart-on': restoreAutostartHandler,
  'guard-on': startRebootAlertTimersHandler,
  'guard-off': stopRebootAlertTimersHandler,
  // The boot ID from the last cluster observation lets the upgrade detect that the node has rebooted since it was drained.
  upgrade: withLrmDeadlockRecovery({
    readPartialResult: ({ machine: node, set }, _remembered, context) => readPartialAptUpgrade(node, set, context),
    ...createAptUpgradeHandler(
      (node, context) => Promise.resolve(context.getLastBootId(node)),
      (context) => context.prefetchClusterState(),
    ),
    recheck: repeatNodeChecksUnlessRebooted,
    needsRecheck: mayBeMissingQuorumVotes,
  }),
  'clean-up': createPackageCleanUpHandler(
    'node',
    ({ what }) => what,
    ({ machine: node }, context) => listKernelWaysBack(node, context.getClusterState()).map(({ workedOn }) => workedOn),
  ),
  'try-kernel': armKernelTrialBootHandler,
  reboot: rebootHandler,
  manual: manualMaintenanceHandler,
  rejoin: waitForNodeRejoinHandler,
  'keep-kernel': makeNewKernelDefaultHandler,
  reject: rejectHandler,
  'pin-kernel': pinKernelHandler,
  'unpin-kernel': unpinKernelHandler,
  return: returnGuestsHandler,
  canary: canaryHandler,
};

/** The checks read the cluster state again, which would hide a reboot from the upgrade step. */
async function repeatNodeChecksUnlessRebooted(step: Step, context: RunContext): Promise<void> {
  const bootId = await runQuery(getHostShell(context, step.machine), bootIdQuery);
  if (bootId === context.getLastBootId(step.machine)) await repeatNodeChecks(step, context);
}

/**
 * Starts reading the cluster state in the background once all other steps of the same kind are done, because the next step needs a fresh
 * state.
 */
function prefetchStateAfterLastJob({ id, kind }: Step, context: RunContext): void {
  if ([...context.state().steps.values()].every(({ step, status }) => step.kind !== kind || step.id === id || status === 'done'))
    context.prefetchClusterState();
}
