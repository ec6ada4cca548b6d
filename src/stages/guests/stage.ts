/** This stage installs updates inside guests. A guest that needs a restart is restarted from its Proxmox node. */
import type { MachinePatchStage } from '../../engine/runtime.ts';
import type { MachineStepHandler } from '../../engine/steps/step-handler.ts';
import { pruneCopiesAfterRun } from '../os-patching/copies/prune-copies.ts';
import { createOsPatchingStage } from '../os-patching/create-stage.ts';
import { readGuestsStoredOnMachine } from '../os-patching/steps/dependencies.ts';
import { createOsPatchingHandlers } from '../os-patching/steps/index.ts';
import { selectGuestsToPatch } from './select-guests.ts';

const common = createOsPatchingHandlers();
const steps = {
  ...common,
  upgrade: withStorageConsumerCheck(common.upgrade),
  'dnf-upgrade': withStorageConsumerCheck(common['dnf-upgrade']),
  'apk-upgrade': withStorageConsumerCheck(common['apk-upgrade']),
  'update-app': withStorageConsumerCheck(common['update-app']),
};

/** The plan skips a guest that stores the disks of a running guest, but that guest may start later. A step that has had an effect is finished. */
function withStorageConsumerCheck(handler: MachineStepHandler): MachineStepHandler {
  return {
    ...handler,
    dependencies: async (step, _memo, context, hadNoEffect = false) =>
      context.state().steps.get(step.id)?.status === 'in-flight' && !hadNoEffect ? [] : await readGuestsStoredOnMachine(step, context),
  };
}

export const guestPatchingStage: MachinePatchStage = {
  ...createOsPatchingStage('guests', steps, selectGuestsToPatch, ({ guest }) => ({
    wave: guest?.config.known === true ? guest.config.value.startOrder : undefined,
  })),
  cleanUpAfterRun: pruneCopiesAfterRun,
  configHintCommand: 'proxroll guests',
};
