import { getNodeBootId } from '../../../model/cluster/cluster-state.ts';
import type { Step } from '../../../model/plan/step.ts';
import type { RunContext, NodeStepHandlers } from '../../../engine/run-context.ts';
import { createPackageDownloadHandler, createAptRefreshHandler } from '../../debian/refresh-and-download.ts';
import { balancerOffHandler, balancerOnHandler } from './balancer.ts';
import { createPackageCleanUpHandler } from '../../debian/clean-up.ts';
import { drainHandler, stopGuestsHandler } from './drain.ts';
import { rebootGuardOffHandler, rebootGuardOnHandler } from './reboot-guard.ts';
import { keepKernelHandler, tryKernelHandler } from './kernel-trial.ts';
import { haMaintenanceOffHandler, haMaintenanceOnHandler } from './ha-maintenance.ts';
import { setCephNooutHandler, unsetCephNooutHandler } from './ceph-noout.ts';
import { rebootHandler } from './reboot.ts';
import { rejoinHandler } from './rejoin.ts';
import { returnGuestsHandler } from './return-guests.ts';
import { createAptUpgradeHandler } from '../../debian/upgrade.ts';

export const pveStepHandlers: NodeStepHandlers = {
  refresh: createAptRefreshHandler(prefetchStateAfterLastJob),
  fetch: createPackageDownloadHandler(prefetchStateAfterLastJob),
  'balancer-off': balancerOffHandler,
  'balancer-on': balancerOnHandler,
  'maintenance-on': haMaintenanceOnHandler,
  'maintenance-off': haMaintenanceOffHandler,
  drain: drainHandler,
  'stop-guests': stopGuestsHandler,
  protect: setCephNooutHandler,
  'protect-off': unsetCephNooutHandler,
  'guard-on': rebootGuardOnHandler,
  'guard-off': rebootGuardOffHandler,
  // If the node has booted since the look after which it was emptied, it is looked at again.
  upgrade: createAptUpgradeHandler(
    (node, context) => Promise.resolve(getNodeBootId(context.getClusterState(), node)),
    (context) => context.prefetchClusterState(),
  ),
  'clean-up': createPackageCleanUpHandler('node', ({ what }) => what),
  'try-kernel': tryKernelHandler,
  reboot: rebootHandler,
  rejoin: rejoinHandler,
  'keep-kernel': keepKernelHandler,
  return: returnGuestsHandler,
};

/** The look at everything after a wave begins as soon as its last job is done. */
function prefetchStateAfterLastJob({ id, kind }: Step, context: RunContext): void {
  if ([...context.state().steps.values()].every(({ step, status }) => step.kind !== kind || step.id === id || status === 'done'))
    context.prefetchClusterState();
}
