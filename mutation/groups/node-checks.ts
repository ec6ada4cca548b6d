/** The checks that decide whether a node may be patched or rolled back. */
import type { AreaGroup } from './group.ts';

export const nodeChecksGroup: AreaGroup = {
  name: 'node-checks',
  requiredPercent: 90,
  sources: ['src/stages/pve/checks/nodes/', 'src/stages/pve/checks/rollback-checks.ts'],
  extraTests: {},
};
