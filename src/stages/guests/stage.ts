/** This stage installs updates inside guests. A guest that needs a restart is restarted from its Proxmox node. */
import type { MachinePatchStage } from '../../engine/runtime.ts';
import { createOsPatchingStage } from '../os-patching/create-stage.ts';
import { createOsPatchingHandlers } from '../os-patching/steps/index.ts';
import { selectGuestsToPatch } from './select-guests.ts';

export const guestPatchingStage: MachinePatchStage = {
  ...createOsPatchingStage('guests', createOsPatchingHandlers(), selectGuestsToPatch, ({ guest }) => ({
    wave: guest?.config.known === true ? guest.config.value.startOrder : undefined,
  })),
  configHintCommand: 'proxroll guests',
};
