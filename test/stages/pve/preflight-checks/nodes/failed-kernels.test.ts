import type { ClusterState } from '../../../../../src/model/cluster/cluster-state.ts';
import type { HostFacts } from '../../../../../src/model/cluster/node.ts';
import type { KernelRecord } from '../../../../../src/model/kernels/update-trials.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config, emptyPackageSet, node } from '../../../../builders/cluster.ts';
import { beforeNodeScope, kernelPending, type CheckInput } from '../check-table.ts';
import { beforeRebootScope, testFindings } from '../finding-table.ts';

const [old, bad] = ['6.14.8-2-pve', '6.14.11-1-pve'];
const nothingPending = knownValue(emptyPackageSet);
const installed = { pending: nothingPending, kernel: knownValue({ running: old, expected: bad, pinned: false, installed: [bad, old] }) };
const record: KernelRecord = { node: 'pve3', kernel: bad, run: 'r1', stage: 'rebooting', bootId: 'before', companions: ['pve-firmware'] };
const failure: KernelRecord = { ...record, failure: { cause: 'errors', detail: 'it logged errors' } };
const trial = { kind: 'kernel-trial', node: 'pve2', bootId: 'b1', by: 'grub', kernel: bad, before: old } as const;
const rejection = { package: 'proxmox-kernel-6.14', version: '6.14.11-1', reason: 'it hangs', atMs: 0 };
const rejections = knownValue([rejection]);
const neverReboots = config({ reboot: 'never' });
const recording = (...kernels: readonly KernelRecord[]) => ({ updateTrials: knownValue({ kernels, canaries: [] }) });

/** By default, the bad kernel is pending on pve2 only, and has failed on pve3. */
function build(
  pve2: Partial<HostFacts> = {},
  state: Partial<ClusterState> = recording(failure),
  pve1: Partial<HostFacts> = {},
): CheckInput {
  const nodes = [node('pve1', { facts: pve1 }), node('pve2', { facts: { pending: kernelPending, ...pve2 } }), node('pve3')];
  return { cluster: { ...clusterState({ nodes }), ...state } };
}

const blocker = /^blocker pve3 \(failed-kernel 6\.14\.11-1-pve\): kernel 6\.14\.11-1-pve has failed on pve3, and pve2 would boot it \|/;
const unreadable = { updateTrials: unknownValue('damaged') };
/** Only the present state of pve2 shows a failure: it has rebooted, and runs the old kernel. */
const fellBack = build(installed, recording({ ...record, node: 'pve2' }));

testFindings('failed-kernel', [
  ['accepts a kernel without a record', build({}, {})],
  ['blocks a kernel that has failed on another node', build(), blocker],
  [
    'names the failure, its suspects and the rollback',
    build(),
    /\| pve3: it logged errors; suspect: .*, pve-firmware \| .*: proxroll rollback pve3$/,
  ],
  ['names every node that would boot it', build({}, undefined, installed), /, and pve1 and pve2 would boot it \|/],
  ['accepts another kernel', build({}, recording({ ...failure, kernel: '6.14.9-1-pve' }))],
  [
    'accepts a return to an older kernel',
    build({ ...installed, kernel: knownValue({ running: '6.17.4-2-pve', expected: bad, pinned: true, installed: [bad] }) }),
  ],
  ['leaves an unknown kernel to the check of boot facts', build({ kernel: unknownValue('no answer') })],
  ['judges an installed kernel if the pending packages are unknown', build({ ...installed, pending: unknownValue('no answer') }), blocker],
  [
    'does not know if the records are unreadable',
    build({}, unreadable),
    /^unknown cluster: cannot tell whether a kernel .* \| damaged \| .*update-trials\.json$/,
  ],
  ['needs no records without a new kernel', build({ pending: nothingPending }, unreadable)],
  ['only warns if the run neither installs nor boots it', { ...build(installed), config: neverReboots }, /^warning pve3 /],
  ['blocks if the run installs it on one node', { ...build({}, undefined, installed), config: neverReboots }, /^blocker pve3 /],
  [
    'blocks a reboot that happens despite reboot: never',
    { ...build(installed), config: neverReboots, scope: beforeRebootScope('pve2') },
    blocker,
  ],
  ['judges a pending kernel before the turn', { ...build(), scope: beforeNodeScope('pve2') }, blocker],
  ['ignores a pending kernel right before the reboot', { ...build(), scope: beforeRebootScope('pve2') }],
  ['judges the kernel of a trial boot', { ...build(), scope: beforeRebootScope('pve2', trial) }, blocker],
  ["ignores another node's trial boot", { ...build(), scope: beforeRebootScope('pve2', { ...trial, node: 'pve1' }) }],
  [
    'sees that a node has fallen back',
    { ...fellBack, scope: { when: 'start', run: 'r1' } },
    /^blocker pve2 .*\| pve2: it came back on kernel 6\.14\.8-2-pve;/,
  ],
  ['leaves the node in turn to its own steps', { ...fellBack, scope: beforeNodeScope('pve2') }],
  [
    'leaves a node in its trial boot to its own steps',
    { ...fellBack, scope: { when: 'start', run: 'r1', temporaryChanges: [{ kind: 'noout', node: 'pve1' }, trial] } },
  ],
  [
    'blocks a rejected kernel that is installed',
    build(installed, { rejections }),
    /^blocker pve2: pve2 would boot the rejected kernel 6\.14\.11-1-pve \| .*rejected: it hangs \| .*6\.14\.8-2-pve: proxroll rollback pve2; .* --lift proxmox-kernel-6\.14$/,
  ],
  ['leaves unreadable rejections to the check of packages', build(installed, { rejections: unknownValue('damaged') })],
  [
    'asks for no second decision after a rejection',
    { ...build(installed, { rejections, ...recording(failure) }), config: neverReboots },
    /^warning pve2: pve2 would boot the rejected kernel/,
  ],
  [
    'reports only the rejection while that blocks the run',
    build({}, { rejections: knownValue([{ ...rejection, machine: 'pve1' }]), ...recording(failure) }, installed),
    /^blocker pve1: pve1 would boot the rejected kernel/,
  ],
  [
    'reports the failure for the other nodes if the rejection is only a warning',
    {
      ...build({}, { rejections: knownValue([{ ...rejection, machine: 'pve1' }]), ...recording(failure) }, installed),
      config: neverReboots,
    },
    /^warning pve1: /,
    blocker,
  ],
]);

const baseline = { bootId: 'a', failedUnits: [], activeServices: ['pveproxy'], storages: [] };
const verified: KernelRecord = { ...record, stage: 'verified', baseline };
const unhealthy = { cause: 'unhealthy', detail: 'pveproxy has failed' } as const;

/** pveproxy has failed on pve3, which runs the bad kernel. pve1 is off. */
function buildWorse(...records: readonly KernelRecord[]): CheckInput {
  const kernel = knownValue({ running: bad, expected: bad, pinned: false, installed: [bad, old] });
  const nodes = [
    node('pve1', { online: false, host: { answered: false, code: 'unreachable', why: 'no route' } }),
    node('pve2', { facts: { pending: kernelPending } }),
    node('pve3', { facts: { kernel, services: knownValue({ pveproxy: 'failed' }) } }),
  ];
  return { cluster: { ...clusterState({ nodes }), ...recording(...records) } };
}

const advisesRepair = /^blocker pve3 .* \| fix the problems listed above; /;
const otherFailure = { ...verified, kernel: '6.14.9-1-pve', failure: unhealthy };

testFindings('failed-kernel', [
  ['advises a repair if that would clear the suspicion', buildWorse(verified), advisesRepair],
  ['advises a repair although another kernel has failed on the node', buildWorse(otherFailure, verified), advisesRepair],
  [
    'advises no repair once the failure is stored',
    buildWorse(otherFailure, { ...verified, failure: unhealthy }),
    /^blocker pve3 (?!.*fix the)/,
  ],
  [
    'advises no repair for a node that has fallen back',
    { ...fellBack, scope: { when: 'start', run: 'r1' } },
    /^blocker pve2 (?!.*fix the)/,
  ],
]);
