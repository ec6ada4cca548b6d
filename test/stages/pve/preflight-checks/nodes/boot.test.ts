import type { HostFacts, KernelFacts } from '../../../../../src/model/cluster/node.ts';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config, emptyPackageSet, node, packageSet } from '../../../../builders/cluster.ts';
import { beforeNodeScope, clusterWithNodeFacts, kernelPending, type CheckInput } from '../check-table.ts';
import { beforeRebootScope, testFindings } from '../finding-table.ts';

const [old, next] = ['6.14.8-2-pve', '6.14.11-1-pve'];
const nothingPending = knownValue(emptyPackageSet);
/** The next kernel is installed and pinned away, as during a trial boot. The EFI partition has only the old one. */
const loader = { kind: 'managed', partitions: [{ uuid: 'AAAA-1111', versions: [old] }] } as const;
const pinned: KernelFacts = { running: old, expected: old, pinned: true, installed: [next, old], loader };
const unbootable = { kernel: knownValue({ ...pinned, expected: next, pinned: false }), addressesOfName: knownValue([]) };
const trial = { kind: 'kernel-trial', node: 'pve2', bootId: 'b1', by: 'grub', kernel: next, before: old } as const;
const beforeReboot = (facts: Partial<HostFacts>, ...changes: readonly TemporaryChange[]): CheckInput => ({
  ...clusterWithNodeFacts(facts),
  scope: beforeRebootScope('pve2', ...changes),
});
const neverReboots = config({ reboot: 'never' });
const missing = /^blocker pve2: pve2 may not boot kernel 6\.14\.11-1-pve \|/;

testFindings('boot-loader', [
  ['blocks a kernel that is missing on an EFI partition', clusterWithNodeFacts(unbootable), missing],
  ['only warns if the node is never rebooted', { ...clusterWithNodeFacts(unbootable), config: neverReboots }, /^warning pve2: /],
  [
    'still only warns before its turn',
    { ...clusterWithNodeFacts(unbootable), config: neverReboots, scope: beforeNodeScope('pve2') },
    /^warning pve2: /,
  ],
  ['blocks a reboot that happens nevertheless', { ...beforeReboot(unbootable), config: neverReboots }, missing],
  [
    'judges the kernel of a trial boot, not its fallback',
    beforeReboot({ kernel: knownValue(pinned) }, { kind: 'noout', node: 'pve2' }, trial),
    missing,
  ],
  ["ignores another node's trial boot", beforeReboot({ kernel: knownValue(pinned) }, { ...trial, node: 'pve3' })],
]);

const builds = [{ name: 'r8125', version: '9', kernel: old, installed: true }];
const dkms = knownValue({ builds, headers: [old], modules: [], loaded: ['r8125'] });
const withHeaders = knownValue(packageSet(`proxmox-kernel-${next}-signed`, `proxmox-headers-${next}`));

testFindings('next-boot', [
  ['leaves the boot loader to its own check', clusterWithNodeFacts(unbootable), /^blocker pve2: \/etc\/pve would be missing /],
  [
    'only warns if the node stays up',
    clusterWithNodeFacts({ addressesOfName: knownValue([]), pending: knownValue(packageSet('vim')) }),
    /^warning pve2: /,
  ],
  [
    'judges the modules of a pending kernel',
    clusterWithNodeFacts({ dkms }),
    /^warning pve2 .*: pve2 would boot kernel 6\.14\.11-1-pve without the DKMS module r8125 \|/,
  ],
  ['expects pending headers to build them', clusterWithNodeFacts({ dkms, pending: withHeaders })],
  ['ignores a pending kernel right before the reboot', beforeReboot({ dkms })],
]);

const alone = (facts: Partial<HostFacts>): CheckInput => ({ cluster: clusterState({ nodes: [node('pve1', { facts })] }) });
const due = { kernel: unbootable.kernel, changedSinceBoot: knownValue(['intel-microcode']) };
const isDue =
  /^info pve1: pve1 needs a reboot \| kernel 6\.14\.11-1-pve is installed, 6\.14\.8-2-pve is running; intel-microcode was updated [^|]* \|$/;

testFindings('reboot-due', [
  ['is silent without a reason', alone({ pending: nothingPending })],
  ['gives the reasons for a reboot that is due, once', alone(due), isDue],
  ['gives them if the pending packages are unknown', alone({ ...due, pending: unknownValue('no answer') }), isDue],
  [
    'predicts a reboot',
    alone({ pending: kernelPending }),
    /^info pve1: pve1 will need a reboot after its upgrade \| kernel 6\.14\.11-1-pve will be installed, [^|;]* \|$/,
  ],
]);

const trying = (new_kernel: string, bootOnce: NonNullable<HostFacts['bootOnce']>): CheckInput => ({
  ...clusterWithNodeFacts({ bootOnce }),
  config: config({ new_kernel }),
});
const withGrub = knownValue({ can: true, by: 'grub' } as const);
const lacking = knownValue({ can: false, why: 'bootctl is missing', lacks: 'systemd-boot-tools' } as const);

testFindings('new-kernel', [
  ['offers a trial boot', trying('boot', withGrub), /^info pve2: pve2 could test .* \| GRUB can boot .* \|$/],
  ['announces a trial boot', trying('try', withGrub), /^info pve2: pve2 will test .* \|$/],
  ['gives no advice if no trial is wanted', trying('boot', lacking), /^info pve2: .*: bootctl is missing \|$/],
  [
    'names the package that a trial needs',
    trying('try', lacking),
    /^warning pve2: .* \| bootctl is missing \| on pve2: apt-get install systemd-boot-tools;/,
  ],
  [
    'blocks without that package if a trial is required',
    trying('try-or-block', lacking),
    /^blocker pve2: .* apt-get install systemd-boot-tools;/,
  ],
]);
