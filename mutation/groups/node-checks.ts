/** The checks that decide whether a node may be patched or rolled back. */
import type { AreaGroup } from './group.ts';

const tables = 'test/stages/pve/preflight-checks/nodes/node-checks.test.ts';
const aptSituations = 'test/stages/pve/preflight-checks/nodes/apt-situations.test.ts';

export const nodeChecksGroup: AreaGroup = {
  name: 'node-checks',
  requiredPercent: 90,
  sources: [
    'src/stages/pve/preflight-checks/node-limits.ts',
    'src/stages/pve/preflight-checks/nodes/',
    'src/stages/pve/preflight-checks/rollback-checks.ts',
  ],
  extraTests: {
    'stages/pve/preflight-checks/nodes/boot': [tables],
    'stages/pve/preflight-checks/nodes/disk-space': [tables, 'test/stages/pve/clients/boot/partition-space.test.ts'],
    'stages/pve/preflight-checks/nodes/dpkg': [tables, aptSituations],
    'stages/pve/preflight-checks/nodes/failed-kernels': ['test/gates/node-health/watched-nodes.test.ts'],
    'stages/pve/preflight-checks/nodes/node-health': [
      'test/gates/node-health/watched-nodes.test.ts',
      'test/cli/worsened-ha-target.test.ts',
    ],
    'stages/pve/preflight-checks/nodes/packages': [tables, aptSituations],
    'stages/pve/preflight-checks/nodes/repositories': [tables, aptSituations],
    'stages/pve/preflight-checks/nodes/services': [tables],
    'stages/pve/preflight-checks/nodes/storage-need': ['test/stages/pve/preflight-checks/nodes/storages.test.ts'],
    'stages/pve/preflight-checks/nodes/storages': [
      tables,
      'test/stages/pve/preflight-checks/nodes/storage-outage.test.ts',
      'test/stages/pve/preflight-checks/cluster/cluster-checks.test.ts',
    ],
    'stages/pve/preflight-checks/rollback-checks': ['test/gates/rollback/node-rollback.test.ts'],
    'stages/pve/preflight-checks/nodes/tasks': [tables, 'test/stages/pve/preflight-checks/cluster/cluster-checks.test.ts'],
  },
};
