/** The checks that decide whether a node may be patched or rolled back. */
import type { AreaGroup } from './group.ts';

const tables = 'test/stages/pve/checks/nodes/node-checks.test.ts';
const aptSituations = 'test/stages/pve/checks/nodes/apt-situations.test.ts';

export const nodeChecksGroup: AreaGroup = {
  name: 'node-checks',
  requiredPercent: 90,
  sources: ['src/stages/pve/checks/nodes/', 'src/stages/pve/checks/rollback-checks.ts', 'src/stages/pve/checks/node-limits.ts'],
  extraTests: {
    'stages/pve/checks/nodes/boot': [tables],
    'stages/pve/checks/nodes/disk-space': [tables, 'test/stages/pve/clients/boot/partition-space.test.ts'],
    'stages/pve/checks/nodes/dpkg': [tables, aptSituations],
    'stages/pve/checks/nodes/failed-kernels': ['test/gates/node-health/watched-nodes.test.ts'],
    'stages/pve/checks/nodes/node-health': ['test/gates/node-health/watched-nodes.test.ts', 'test/cli/worsened-ha-target.test.ts'],
    'stages/pve/checks/nodes/packages': [tables, aptSituations],
    'stages/pve/checks/nodes/repositories': [tables, aptSituations],
    'stages/pve/checks/nodes/services': [tables],
    'stages/pve/checks/nodes/storage-need': ['test/stages/pve/checks/nodes/storages.test.ts'],
    'stages/pve/checks/nodes/storages': [
      tables,
      'test/stages/pve/checks/nodes/storage-outage.test.ts',
      'test/stages/pve/checks/cluster/cluster-checks.test.ts',
    ],
    'stages/pve/checks/rollback-checks': ['test/gates/rollback/repair.test.ts'],
    'stages/pve/checks/nodes/tasks': [tables, 'test/stages/pve/checks/cluster/cluster-checks.test.ts'],
  },
};
