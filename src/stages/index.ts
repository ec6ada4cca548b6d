/** Lists the stages of a run in order. To add a stage, create a folder next to this file and add the stage to `later`. */
import type { Stages } from '../engine/runtime.ts';
import { certificatesStage } from './certificates/stage.ts';
import { exportersStage } from './exporters/stage.ts';
import { guestsStage } from './guests/stage.ts';
import { machinesStage } from './machines/stage.ts';
import { pveStage } from './pve/stage.ts';
import { unifiStage } from './unifi/stage.ts';

export const allStages: Stages = { nodes: pveStage, later: [guestsStage, machinesStage, unifiStage, certificatesStage, exportersStage] };
