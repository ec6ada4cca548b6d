/** `proxroll rollback`, and what the automatic rollback of a guest relies on. */
import type { AreaGroup } from './group.ts';

export const rollbackGroup: AreaGroup = {
  name: 'rollback',
  sources: [
    'src/stages/pve/rollback/',
    'src/stages/pve/steps/rollback.ts',
    'src/stages/pve/plan/rollback-steps.ts',
    'src/stages/pve/rollout/rollback-turn.ts',
    'src/stages/pve/clients/boot/rollback-pin.ts',
    'src/engine/cancel-and-postpone/rollback-handover.ts',
    'src/engine/start-and-resume/take-over.ts',
    'src/engine/start-and-resume/begin-rollback.ts',
    'src/cli/commands/rollback.ts',
    'src/model/rejected-versions/rejected-installs.ts',
    'src/stages/os-patching/rollback/rollback-facts.ts',
    'src/stages/os-patching/rollback/ha-steps.ts',
    'src/stages/os-patching/rollback/restore-step.ts',
    'src/stages/os-patching/rollback/earlier-restore.ts',
    'src/stages/os-patching/restore/',
    'src/stages/os-patching/rollback/rollback-readiness.ts',
    'src/stages/os-patching/copies/copy-tracker.ts',
  ],
};
