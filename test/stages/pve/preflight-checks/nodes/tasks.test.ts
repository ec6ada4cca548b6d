import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, packageSet, takenAtMs } from '../../../../builders/cluster.ts';
import { beforeNodeScope, clusterWithNodeFacts, type CheckInput } from '../check-table.ts';
import { beforeRebootScope, testFindings } from '../finding-table.ts';

const startedAtS = takenAtMs / 1000 - 120;
const running = (node: string, type: string, id: string, scope: CheckInput['scope'] = beforeNodeScope('pve2')): CheckInput => ({
  cluster: clusterState({ tasks: knownValue([{ upid: 'UPID:1', node, type, id, user: 'root@pam', startedAtS }]) }),
  scope,
});
const beforeReboot = beforeRebootScope('pve2');

testFindings('tasks', [
  ['does not know if the tasks cannot be read', { cluster: clusterState({ tasks: unknownValue('no answer') }) }, /^unknown cluster: /],
  [
    'waits for a backup on the node',
    running('pve2', 'vzdump', ''),
    /^blocker pve2 \(passes\): a backup is running on pve2 \| started 2 min ago by root@pam; UPID:1 \| wait /,
  ],
  [
    'only warns of a migration on another node',
    running('pve3', 'qmigrate', '103'),
    /^warning pve3: task qmigrate of 103 is running on pve3 \|.*\| no action needed/,
  ],
  ...['qmigrate', 'vzmigrate'].map(
    (type) =>
      [
        `waits for a ${type} that may arrive during the reboot`,
        running('pve3', type, '103', beforeReboot),
        /^blocker pve2 \(passes\): guest 103 is migrating from pve3, possibly to pve2,/,
      ] as const,
  ),
  ['does not wait for other tasks elsewhere before the reboot', running('pve3', 'vzdump', '', beforeReboot), /^warning pve3: /],
  [
    'waits for a migration that leaves the node',
    running('pve2', 'qmigrate', '102', beforeReboot),
    /^blocker pve2 \(passes\): task qmigrate of 102 /,
  ],
  ["leaves another node's restart of Ceph to the check of Ceph", running('pve3', 'srvrestart', 'osd.1')],
  ['waits for a restart of Ceph on the node', running('pve2', 'srvrestart', 'osd.1'), /^blocker pve2 \(passes\): /],
]);

const task = (id: string) => ({ type: 'verify', id, user: 'root@pam', startedAtS });
const serving = (...ids: readonly string[]) => ({ serverTasks: knownValue(ids.map(task)) });
const staysUp = { pending: knownValue(packageSet('vim')) };

testFindings('backup-server', [
  [
    'waits for its tasks, and lists three',
    clusterWithNodeFacts(serving('', 'b', 'c')),
    /^blocker pve2 \(passes\): .* 3 tasks \| verify, started 2 min ago by root@pam; verify of b, [^;]*; verify of c, [^;]* \| wait /,
  ],
  ['counts the others', clusterWithNodeFacts(serving('a', 'b', 'c', 'd')), /; verify of c, [^;]*; 1 more \|/],
  ['does not wait if the node stays up', clusterWithNodeFacts({ ...serving('a'), ...staysUp }), /^warning pve2: .* \| no action needed/],
  [
    'only warns of unknown tasks if the node stays up',
    clusterWithNodeFacts({ serverTasks: unknownValue('no answer'), ...staysUp }),
    /^warning pve2: cannot read /,
  ],
  ['leaves unknown guests to their own check', { cluster: clusterState({ guests: unknownValue('no answer') }) }],
]);
