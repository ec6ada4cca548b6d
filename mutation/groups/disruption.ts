/** The files under "What can stop a guest or reboot a node" in ARCHITECTURE.md, except those of the group `decisions`. */
import type { AreaGroup } from './group.ts';

export const disruptionGroup: AreaGroup = {
  name: 'disruption',
  requiredPercent: 90,
  sources: [
    'src/model/guests/evacuation-method.ts',
    'src/model/plan/drain-scope.ts',
    'src/stages/pve/plan/drain-reasons.ts',
    'src/stages/pve/steps/drain.ts',
    'src/stages/pve/migration/observe.ts',
    'src/stages/pve/migration/perform.ts',
    'src/stages/pve/steps/ha-maintenance.ts',
    'src/stages/pve/migration/ha-servers.ts',
    'src/model/guests/version-obstacles.ts',
    'src/model/guests/ha-version-targets.ts',
    'src/stages/pve/steps/return-permission.ts',
    'src/stages/pve/rollout/revert-steps.ts',
    'src/stages/os-patching/rollback/rollback-steps.ts',
    'src/stages/os-patching/rollback/snapshot-repair.ts',
    'src/stages/pve/steps/reboot.ts',
    'src/stages/pve/steps/reboot-request.ts',
    'src/stages/os-patching/steps/restart.ts',
    'src/stages/pve/steps/reboot-guard.ts',
    'src/stages/pve/steps/canary.ts',
  ],
  extraTests: {
    'stages/pve/steps/canary': ['test/stages/pve/canary-trials.test.ts'],
    'model/guests/evacuation-method': ['test/model/guests/evacuation-method-table.test.ts'],
    'model/plan/drain-scope': ['test/stages/pve/plan/drain-reasons.test.ts', 'ha-service-update-leaves-other-guests-alone'],
    'model/guests/version-obstacles': ['test/cli/mixed-versions.test.ts', 'mixed-versions-drain-prefers-an-old-node'],
    'model/guests/ha-version-targets': [
      'test/cli/mixed-versions.test.ts',
      'mixed-versions-one-node-is-already-on-9.3',
      'mixed-versions-drain-prefers-an-old-node',
    ],
    'stages/pve/steps/drain': ['test/stages/pve/steps/delayed-drain.test.ts'],
    'stages/pve/steps/ha-maintenance': ['test/stages/pve/migration/ha-servers.test.ts'],
    'stages/pve/steps/return-permission': [
      'paused-while-containers-return',
      'window-closes-before-ha-containers-return',
      'cancelled-after-a-node-has-failed-its-checks',
      'patched-node-gets-worse-while-containers-return',
    ],
    'stages/os-patching/rollback/rollback-steps': ['test/stages/os-patching/rollback/snapshot-repair.test.ts'],
    'stages/os-patching/rollback/snapshot-repair': ['test/stages/os-patching/rollback/rollback-steps.test.ts'],
  },
};
