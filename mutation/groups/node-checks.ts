/** The checks that decide whether a node may be patched or rolled back. */
import type { AreaGroup } from './group.ts';

export const nodeChecksGroup: AreaGroup = {
  name: 'node-checks',
  sources: [
    'src/stages/pve/preflight-checks/node-limits.ts',
    'src/stages/pve/preflight-checks/nodes/',
    'src/stages/pve/preflight-checks/rollback-checks.ts',
  ],
};
