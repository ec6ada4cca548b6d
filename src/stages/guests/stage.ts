/** This stage installs updates inside guests. A guest that needs a restart is restarted from its Proxmox node. */
import type { MachinePatchStage } from '../../engine/context/runtime.ts';
import type { MachineStepHandler, MachineStepHandlers } from '../../engine/context/step-handler.ts';
import { cleanUpGuestsAfterRun } from '../os-patching/clean-up-after-run.ts';
import { createOsPatchingStage } from '../os-patching/create-stage.ts';
import { readGuestsStoredOnMachine } from '../os-patching/dependencies/dependencies.ts';
import { createOsPatchingHandlers } from '../os-patching/steps/index.ts';
import { selectGuestsToPatch } from './selection/select-guests.ts';
import { servesSmbOrNfs } from '../../gates/disruption/file-servers.ts';
import { withWriterCheckBeforeRollback, withWriterWait } from './file-server-clients.ts';
import { mapPackageSteps } from '../../model/packages/package-manager.ts';
import { cmd } from '../../model/text/rich-text.ts';
import { addStoppedContainers } from './stopped/plan-stopped.ts';
import { patchStoppedContainers } from './stopped/patch-stopped.ts';
import { powerSteps } from './stopped/power-steps.ts';

const common = createOsPatchingHandlers();
const steps = {
  ...common,
  ...powerSteps,
  // The first wait comes before the backup or snapshot, so that a rollback keeps what the writers have finished.
  vzdump: withWriterWait(common.vzdump),
  snapshot: withWriterWait(common.snapshot),
  ...mapPackageSteps('upgrade', (_manager, step) => withWriterWait(withStorageConsumerCheck(common[step]))),
  'update-app': withWriterWait(withStorageConsumerCheck(common['update-app'])),
  restart: withWriterWait(common.restart),
  'shut-down': withWriterCheckBeforeRollback(common['shut-down']),
} satisfies MachineStepHandlers;

/** The plan skips a guest that stores the disks of a running guest, but that guest may start later. A step that has had an effect is finished. */
function withStorageConsumerCheck(handler: MachineStepHandler): MachineStepHandler {
  return {
    ...handler,
    dependencies: async (step, _memo, context, hadNoEffect = false) =>
      context.state().steps.get(step.id)?.status === 'in-flight' && !hadNoEffect ? [] : await readGuestsStoredOnMachine(step, context),
  };
}

const runningGuestsStage = createOsPatchingStage('guests', steps, selectGuestsToPatch, ({ guest }, { ports }) => ({
  isFileServer: servesSmbOrNfs(ports),
  wave: guest?.config.known === true ? guest.config.value.startOrder : undefined,
}));

export const guestPatchingStage: MachinePatchStage = {
  ...runningGuestsStage,
  plan: async (runtime, cluster) => addStoppedContainers(await runningGuestsStage.plan(runtime, cluster), runtime, cluster, steps.look),
  patchStoppedMachines: patchStoppedContainers,
  cleanUpAfterRun: cleanUpGuestsAfterRun,
  configHintCommand: cmd`proxroll config suggest`,
};
