import type { HostFacts } from '../../../../../src/model/cluster/node.ts';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, ha, node, standaloneNodeState } from '../../../../builders/cluster.ts';
import { beforeNodeScope, buildThreeNodes, clusterWithNodeFacts, type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

const blocked = { kind: 'lrm-blocked', node: 'pve2' } as const;
const withHa = (services: Readonly<Record<string, string>>, ...changes: readonly TemporaryChange[]): CheckInput => ({
  cluster: clusterState({ nodes: buildThreeNodes('pve2', { services: knownValue(services) }), ha: knownValue(ha([])) }),
  scope: changes.length === 0 ? { when: 'start' } : beforeNodeScope('pve2', ...changes),
});
const standalone = (facts: Partial<HostFacts>): CheckInput => ({ cluster: standaloneNodeState({ nodes: [node('pve1', { facts })] }) });

testFindings('services', [
  [
    'knows a service by its unit name',
    withHa({ 'corosync.service': 'failed' }),
    /^blocker pve2: corosync\.service is not running on pve2 \| it is failed \|/,
  ],
  ['accepts an LRM that the run keeps from starting', withHa({ 'pve-ha-lrm': 'inactive' }, blocked)],
  ['blocks any other inactive LRM', withHa({ 'pve-ha-lrm': 'inactive' }), /^blocker pve2: /],
  [
    'blocks if that LRM has failed, or another service is inactive',
    withHa({ 'pve-ha-lrm': 'failed', 'pve-ha-crm': 'inactive' }, blocked),
    /^blocker pve2: pve-ha-lrm /,
    /^blocker pve2: pve-ha-crm /,
  ],
  [
    'gives no advice for HA services that are not in use',
    clusterWithNodeFacts({ services: knownValue({ 'pve-ha-lrm': 'inactive' }) }),
    /^info pve2: .* \|$/,
  ],
  ['only warns on a standalone node', standalone({ services: knownValue({ 'pve-cluster': 'failed' }) }), /^warning pve1: pve-cluster /],
]);

testFindings('failed-units', [
  [
    'names several units',
    clusterWithNodeFacts({ failedUnits: knownValue(['a.service', 'b.mount']) }),
    /^info pve2: 2 units on pve2 have already failed \| a\.service and b\.mount \|$/,
  ],
]);

/** The processes have the ids 1, 2 and so on. */
const replaced = (...programs: readonly string[]) => ({
  staleProcesses: knownValue(programs.map((program, at) => ({ pid: at + 1, program }))),
});
const vmProcesses = knownValue({ 101: 1, 102: 2, 103: 99 });
const qemu = '/usr/bin/qemu-system-x86_64';

testFindings('replaced-programs', [
  ['is silent if the processes were not read', clusterWithNodeFacts({})],
  ['is silent if they are unknown', clusterWithNodeFacts({ staleProcesses: unknownValue('no answer') })],
  ['is silent about QEMU if its VMs are unknown', clusterWithNodeFacts({ ...replaced(qemu), vmProcesses: unknownValue('no answer') })],
  [
    'names the VMs on an old QEMU',
    clusterWithNodeFacts({ ...replaced(qemu, '/usr/bin/kvm'), vmProcesses }),
    /^info pve2: 2 VMs on pve2 run an older .* \| vms 101 and 102; migrate a VM [^|]* \|$/,
  ],
  [
    'advises a restart on a standalone node',
    standalone({ ...replaced(qemu), vmProcesses }),
    /^info pve1: 1 VM on pve1 runs an older .* \| vm 101; stop and start a VM /,
  ],
  [
    'names a daemon',
    clusterWithNodeFacts(replaced('/usr/bin/kvm_stat')),
    /^info pve2: 1 process on pve2 runs from .* \| kvm_stat; [^|]* \|$/,
  ],
  [
    'counts the processes of each daemon',
    clusterWithNodeFacts(replaced('/usr/sbin/sshd', '/usr/bin/lxcfs', '/usr/sbin/sshd')),
    /^info pve2: 3 processes on pve2 run from .* \| lxcfs and sshd \(2\);/,
  ],
]);
