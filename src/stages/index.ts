/** Lists the stages of a run in order. To add a stage, create a folder next to this file and add the stage to `later`. */
import type { Stages } from '../engine/context/runtime.ts';
import { certificatesStage } from './certificates/stage.ts';
import { prometheusExporterSetupStage } from './exporters/stage.ts';
import { guestPatchingStage } from './guests/stage.ts';
import { machinePatchingStage } from './machines/stage.ts';
import { pveStage } from './pve/stage.ts';
import { unifiStage } from './unifi/stage.ts';
import {
  releaseSnapshotsOnPools,
  releaseSnapshotsBeforeMigration,
  releaseSnapshotsBeforePlanning,
} from './os-patching/copies/expire-copies.ts';

export const patchRunStages: Stages = {
  nodes: {
    ...pveStage,
    releaseKeptSnapshots: {
      beforePlanning: releaseSnapshotsBeforePlanning,
      beforeSkip: releaseSnapshotsOnPools,
      beforeMigration: releaseSnapshotsBeforeMigration,
    },
  },
  later: [guestPatchingStage, machinePatchingStage, unifiStage, certificatesStage, prometheusExporterSetupStage],
};
