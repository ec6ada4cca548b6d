/** Collects the step handlers for guests and other machines, keyed by the word that ends their step IDs. */
import type { MachineStepHandler } from '../../../engine/steps/step-handler.ts';
import { nonAptSystems, type NonAptSystem } from '../non-apt-systems.ts';
import { enableGuestAgentHandler, installGuestAgentHandler } from './guest-agent.ts';
import { createBaselineHandlers, type ExtraBaselineChecks } from '../verification/baseline.ts';
import { createNonAptRefreshHandler, createNonAptUpgradeHandler } from './dnf-apk.ts';
import { cleanUpMachineHandler, downloadMachinePackagesHandler, refreshMachineListsHandler, upgradeMachineHandler } from './apt.ts';
import { restartMachineHandler } from './restart.ts';
import { deleteSnapshotHandler, takeSnapshotHandler } from '../rollback/snapshot-steps.ts';
import { rollBackGuestHandler, shutDownForRollbackHandler, startAfterRollbackHandler } from '../rollback/rollback-steps.ts';

const nonAptHandlers = Object.fromEntries(
  nonAptSystems.flatMap((system) => [
    [`${system.tool}-refresh`, createNonAptRefreshHandler(system)],
    [`${system.tool}-upgrade`, createNonAptUpgradeHandler(system)],
  ]),
) as Readonly<Record<`${NonAptSystem['tool']}-${'refresh' | 'upgrade'}`, MachineStepHandler>>;

const sharedHandlers = {
  refresh: refreshMachineListsHandler,
  fetch: downloadMachinePackagesHandler,
  snapshot: takeSnapshotHandler,
  upgrade: upgradeMachineHandler,
  agent: installGuestAgentHandler,
  'agent-device': enableGuestAgentHandler,
  restart: restartMachineHandler,
  'clean-up': cleanUpMachineHandler,
  'shut-down': shutDownForRollbackHandler,
  'roll-back': rollBackGuestHandler,
  start: startAfterRollbackHandler,
  'drop-snapshot': deleteSnapshotHandler,
  ...nonAptHandlers,
};

export type OsPatchingHandlers = typeof sharedHandlers & ReturnType<typeof createBaselineHandlers>;

export function createOsPatchingHandlers(extraChecks?: ExtraBaselineChecks): OsPatchingHandlers {
  return { ...sharedHandlers, ...createBaselineHandlers(extraChecks) };
}
