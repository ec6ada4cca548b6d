/**
 * Implements the CLI actions for a drain whose journal is lost. Releasing it removes only the cluster lock. Ending HA maintenance or
 * starting a guest needs a run, with its journal and its gates, and a guest that is stopped may have been stopped on purpose.
 */
import { readOrphanedDrain, releaseOrphanedDrainLock } from '../../engine/locks/orphaned-drain.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { findOrphanedDrainObstacle, listOrphanedDrainRemains } from '../../stages/pve/preflight-checks/cluster/orphaned-drain.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import type { CliActions } from '../interfaces.ts';
import { toReadOnlyRuntime } from './plan-cluster.ts';
import type { RunListener } from '../../notifications/run-listener.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export function createOrphanedDrainActions(
  runtime: Runtime,
  listener: RunListener,
): Pick<CliActions, 'readOrphanedDrain' | 'releaseOrphanedDrain'> {
  return {
    readOrphanedDrain: () => readOrphanedDrain(runtime),
    releaseOrphanedDrain: async (drain, command, acceptedIds) => {
      const what = `${drain.node} stays drained`;
      // A scheduled run that is waiting for the cluster lock would begin at once, while the administrator reads what is left to do.
      const localLock = await runtime.ports.store.lock('run');
      if (localLock === 'busy')
        throw new CommandRefusedError(
          what,
          'proxroll.service is active',
          rich`try again once it has ended: ${cmd`proxroll status --follow`}`,
          Exit.busy,
        );
      try {
        const cluster = await discoverCluster(toReadOnlyRuntime(runtime));
        const obstacle = command === 'undrain' ? findOrphanedDrainObstacle(drain, cluster, acceptedIds) : undefined;
        if (obstacle !== undefined) throw new CommandRefusedError(obstacle.headline, obstacle.evidence, obstacle.advice, Exit.paused);
        if (!(await releaseOrphanedDrainLock(runtime, drain)))
          throw new CommandRefusedError(
            what,
            `${drain.host} could not remove the cluster lock from /etc/pve, which is read-only without quorum`,
            rich`check ${cmd`pvecm status`}, then repeat this command`,
            Exit.paused,
          );
        listener.onOrphanedDrain(drain, 'released');
        await listener.waitForPending();
        return listOrphanedDrainRemains(drain, cluster);
      } finally {
        await localLock.release();
      }
    },
  };
}
