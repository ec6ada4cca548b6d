/** Collects the step handlers for guests and other machines. Each handler is keyed by the last part of its step ID, such as `upgrade`. */
import type { MachineStepHandler, MachineStepHandlers } from '../../../engine/context/step-handler.ts';
import { enableGuestAgentHandler, installGuestAgentHandler } from './guest-agent.ts';
import { createHealthComparisonStepHandlers } from './verify.ts';
import type { StageSpecificHealthChecks } from '../health/read-baseline.ts';
import { withPoolCheck } from '../storage/pool-check.ts';
import { restartMachineHandler } from './restart.ts';
import { runUpdateCommandHandler } from './update-command.ts';
import { deleteSnapshotHandler, takeSnapshotHandler } from '../snapshots/snapshot-steps.ts';
import { rollBackGuestHandler, shutDownForRollbackHandler, startAfterRollbackHandler } from '../rollback/rollback-steps.ts';
import { backUpGuestHandler } from '../backup/backup-step.ts';
import { deleteEarlierBackupsHandler } from '../copies/earlier-backups.ts';
import { withPartialUpgradeResult } from './partial-upgrade.ts';
import { withGuestLock, withGuestLockAndSync } from '../guest-tasks/guest-lock.ts';
import { getRollbackTimeLeftMs } from '../rollback/rollback-facts.ts';
import { handBackToHaHandler, takeOutOfHaHandler, withHaFailover } from '../rollback/ha-steps.ts';
import { freeSpaceHandler } from './apt-cache.ts';
import { withHaHandBack } from './ha-restart.ts';
import { withRollbackReadiness } from '../rollback/rollback-readiness.ts';
import { maxSyncWaitForDeletionMs } from '../copies/own-snapshots.ts';
import { getTimeLeftMs } from '../../../engine/time-budget/time-left.ts';
import { mapPackageSteps } from '../../../model/packages/package-manager.ts';
import { downloadMachinePackagesHandler, cleanUpMachineHandler } from '../package-managers/apt/steps.ts';
import { packageManagerDrivers } from '../package-managers/index.ts';
import { defineMachineStep } from '../machine/define-step.ts';
import { withBaselineOfUpdate } from '../rollback/past-turns.ts';
import { getSaveLockWaitMs, saveStateHandler, withSaveDecision } from '../rollback/save-step.ts';
import { withSaveReadiness, withSaveReadinessBeforeUpdate } from '../rollback/save-readiness.ts';

function onMachine(handler: MachineStepHandler): MachineStepHandler {
  return defineMachineStep(handler.traits, handler);
}

/** Proxmox VE can take a snapshot during a sync, so a stuck one must not use up the window. */
const maxSyncWaitForSnapshotMs = 30 * 60_000;

const sharedHandlers = {
  ...mapPackageSteps('refresh', (name) => onMachine(packageManagerDrivers[name].steps.refresh)),
  'free-space': freeSpaceHandler,
  fetch: withPoolCheck(onMachine(downloadMachinePackagesHandler)),
  snapshot: withSaveReadinessBeforeUpdate(
    withGuestLockAndSync(withPoolCheck(takeSnapshotHandler), {
      sync: (_step, context) => Math.min(maxSyncWaitForSnapshotMs, getTimeLeftMs(context) / 4),
    }),
  ),
  vzdump: backUpGuestHandler,
  ...mapPackageSteps('upgrade', (name) => {
    const driver = packageManagerDrivers[name];
    return withPartialUpgradeResult(withPoolCheck(onMachine(driver.steps.upgrade)), driver);
  }),
  'update-app': withPoolCheck(runUpdateCommandHandler),
  agent: installGuestAgentHandler,
  'agent-device': withGuestLock(enableGuestAgentHandler),
  restart: withGuestLock(withHaHandBack(restartMachineHandler)),
  'clean-up': onMachine(cleanUpMachineHandler),
  'ha-off': withSaveReadiness(withRollbackReadiness(takeOutOfHaHandler)),
  'ha-on': handBackToHaHandler,
  'shut-down': withSaveReadiness(withSaveDecision(withRollbackReadiness(withHaFailover(shutDownForRollbackHandler)))),
  'save-state': withGuestLock(withHaFailover(saveStateHandler), getSaveLockWaitMs),
  'roll-back': withGuestLockAndSync(withHaFailover(rollBackGuestHandler), { sync: getRollbackTimeLeftMs }),
  start: withGuestLock(withHaFailover(startAfterRollbackHandler)),
  'drop-snapshot': withGuestLockAndSync(deleteSnapshotHandler, { sync: () => maxSyncWaitForDeletionMs }),
  'drop-backup': deleteEarlierBackupsHandler,
} satisfies MachineStepHandlers;

export type OsPatchingHandlers = typeof sharedHandlers & ReturnType<typeof createHealthComparisonStepHandlers>;

export function createOsPatchingHandlers(extraChecks?: StageSpecificHealthChecks): OsPatchingHandlers {
  const comparing = createHealthComparisonStepHandlers(extraChecks);
  return { ...sharedHandlers, ...comparing, prelook: withBaselineOfUpdate(comparing.prelook), look: withBaselineOfUpdate(comparing.look) };
}
