import type { ClusterState } from '../../../../../src/model/cluster/cluster-state.ts';
import type { LeadNodeTrial } from '../../../../../src/model/kernels/kernel-waits.ts';
import type { HostFacts } from '../../../../../src/model/cluster/node.ts';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import type { PackageSet } from '../../../../../src/model/packages/package-set.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config, emptyPackageSet, guest, node, packageSet } from '../../../../builders/cluster.ts';
import { beforeNodeScope, buildThreeNodes, clusterWithNodeFacts, type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

const dayMs = 86_400_000;

function changingSeries(
  series: Partial<NonNullable<PackageSet['kernelSeries']>> = {},
  facts: Partial<HostFacts> = {},
  guests: ClusterState['guests'] = knownValue([]),
): CheckInput {
  const kernelSeries = { from: '6.14', to: '7.0', remainingDays: 0, decision: 'take', ...series } as const;
  const pending = knownValue({ ...packageSet('proxmox-kernel-7.0.14-30-pve-signed'), kernelSeries });
  return { cluster: clusterState({ nodes: buildThreeNodes('pve2', { pending, ...facts }), guests }) };
}
const hosting = (...guests: readonly GuestFacts[]) => changingSeries({}, {}, knownValue(guests));
const pinnedBy = (vmid: number, keys: readonly string[], more: Partial<GuestFacts> = {}) =>
  guest(vmid, { node: 'pve2', configFacts: { pinnedBy: keys }, ...more });
const needing = (vmid: number, ...paths: readonly string[]) =>
  guest(vmid, { node: 'pve2', kind: 'lxc', configFacts: { needs: paths.map((path) => ({ key: 'dev0', path, kind: 'system' })) } });
const build = { name: 'r8125', version: '9', kernel: '6.14.8-2-pve', installed: true };
const dkms = knownValue({ builds: [build, { ...build, kernel: '6.14.5-1-pve' }], headers: [], modules: [], loaded: [] });

testFindings('kernel-series', [
  ['is silent within a series', clusterWithNodeFacts({})],
  [
    'announces a new series',
    changingSeries(),
    /^warning pve2: pve2 changes from kernel series 6\.14 to 7\.0 \| it has no DKMS modules and no guests with passthrough \| .* console access ready$/,
  ],
  ['announces it only at the start', { ...changingSeries(), scope: beforeNodeScope('pve2') }],
  [
    'says how long the timer would wait',
    changingSeries({ remainingDays: 3 }),
    /passthrough; the timer would stay on 6\.14 for 3 more days,/,
  ],
  [
    'says how to end the wait',
    changingSeries({ remainingDays: 3, decision: 'wait' }),
    /; 6\.14 still gets its updates, .*; to change now: proxroll run$/,
  ],
  ['names each DKMS module once', changingSeries({}, { dkms }), /\| DKMS modules that may not build: r8125 \|/],
  [
    'does not take unknown DKMS modules for none',
    changingSeries({}, { dkms: unknownValue('no answer') }),
    /\| its DKMS modules are unknown \|/,
  ],
  [
    'names the guests with passthrough',
    hosting(pinnedBy(101, ['hostpci10', 'args']), pinnedBy(102, ['usb0']), needing(103, '/srv', '/dev/dri')),
    /\| guests with passthrough that may not start: vm 101, vm 102 and ct 103 \|/,
  ],
  [
    'ignores templates, other nodes and what is not a device',
    hosting(
      pinnedBy(101, ['usb0'], { template: true }),
      pinnedBy(102, ['usb0'], { node: 'pve1' }),
      pinnedBy(103, ['serial0']),
      needing(104, '/srv/dev/'),
      guest(105, { node: 'pve2', kind: 'lxc' }),
    ),
    /\| it has no DKMS modules and no guests with passthrough \|/,
  ],
  [
    'says that a guest could not be read',
    hosting(pinnedBy(101, []), pinnedBy(102, [], { config: unknownValue('no answer') })),
    /\| not all of its guests could be checked for passthrough \|/,
  ],
  [
    'says that the guests could not be read',
    changingSeries({}, {}, unknownValue('no answer')),
    /\| not all of its guests could be checked for passthrough \|/,
  ],
]);

const old = '6.14.8-2-pve';
const counting: LeadNodeTrial = { state: 'running', kernel: old, ranMs: 2 * dayMs, hasRebooted: false };
const passed: LeadNodeTrial = { ...counting, state: 'passed' };
const withholding = (cause: 'lead-node' | 'rejected') => ({
  pending: knownValue({
    ...emptyPackageSet,
    withheld: packageSet('proxmox-kernel-6.14.11-1-pve-signed').changes.map((change) => ({ ...change, cause, reason: '' })),
  }),
});
const waiting = withholding('lead-node');

/** The lead node is pve3, and by default only pve2 waits for it. */
function leading(
  leadNodeTrial: LeadNodeTrial,
  nodes: Readonly<Record<string, Parameters<typeof node>[1]>> = {},
  settings: object = {},
): CheckInput {
  const differences: typeof nodes = { pve2: { facts: waiting }, ...nodes };
  const cluster = clusterState({ nodes: ['pve1', 'pve2', 'pve3'].map((name) => node(name, differences[name])) });
  return {
    cluster: { ...cluster, leadNodeTrial, kernelDecisions: { lead: { node: 'pve3' } } },
    config: config({ lead_node: 'pve3', lead_days: 7, ...settings }),
  };
}
const { cluster } = leading(counting);
const unknown: LeadNodeTrial = { state: 'unknown', why: 'no route' };
const unreachable = { answered: false, code: 'unreachable', why: 'no route' } as const;
const unpatched = { nodes: { pve3: { patch: false } } };
const excludedWarning = /^warning pve3: the lead node pve3 has patch: false, .* \| remove nodes\.pve3\.patch, /;

function failing(kernel: string): CheckInput {
  const failure = { cause: 'errors', detail: 'a' } as const;
  const kernels = [{ node: 'pve3', kernel, run: 'first', stage: 'verified', bootId: 'a', companions: [], failure }] as const;
  const input = leading({ state: 'failed', kernel, errors: ['a'], problems: [] });
  return { ...input, cluster: { ...input.cluster, updateTrials: knownValue({ kernels, canaries: [] }) } };
}

testFindings('lead-node', [
  ['offers to accept a failed kernel', failing('6.14.11-1-pve'), /: proxroll run --now --accept pve3\/failed-kernel\/6\.14\.11-1-pve$/],
  ['does not offer that if a later kernel would be installed', failing(old), /: proxroll run --now$/],
  [
    'says who waits, and how far the lead node is',
    leading(counting),
    /^info pve3: pve2 waits with kernel 6\.14\.11-1-pve until the lead node pve3 has run it for 7 days \| pve3 has run kernel 6\.14\.8-2-pve for 2 days \|$/,
  ],
  [
    'names several nodes, but not the lead node',
    leading(counting, { pve1: { facts: waiting }, pve3: { facts: waiting } }),
    /: pve1 and pve2 wait with kernel 6\.14\.11-1-pve until /,
  ],
  ['is silent if a kernel is withheld for another reason', leading(counting, { pve2: { facts: withholding('rejected') } })],
  ['is silent without a lead node', { cluster: { ...cluster, kernelDecisions: {} } }],
  ['is silent without a trial', { cluster: { ...clusterState({ nodes: cluster.nodes }), kernelDecisions: { lead: { node: 'pve3' } } } }],
  [
    'is silent if no node is patched',
    leading(unknown, {}, { nodes: { pve1: { patch: false }, pve2: { patch: false }, pve3: { patch: false } } }),
  ],
  ['reports only at the start', { ...leading(counting), scope: beforeNodeScope('pve2') }],
  [
    'warns if the lead node cannot be inspected',
    leading(unknown),
    /^warning pve3: .* pve3 cannot be inspected \| no route \| .*: proxroll run --now$/,
  ],
  ['warns if the lead node is off', leading(unknown, { pve3: { online: false, host: unreachable } }), /^warning pve3: .* pve3 is off \|/],
  ['warns if the lead node is never patched', leading(counting, { pve2: {} }, unpatched), excludedWarning],
  ['adds that warning to the progress', leading(counting, {}, unpatched), excludedWarning, /^info pve3: pve2 waits /],
  [
    'warns of new errors, and quotes three',
    leading({ state: 'failed', kernel: old, errors: ['a', 'b', 'c', 'd'], problems: [] }),
    /^warning pve3: pve2 waits .* \| pve3 has logged new errors with kernel 6\.14\.8-2-pve: a; b; c \| .*: proxroll run --now$/,
  ],
  [
    'warns of other damage',
    leading({ state: 'failed', kernel: old, errors: [], problems: ['a', 'b'] }),
    /^warning pve3: pve2 waits .* \| pve3 got worse on kernel 6\.14\.8-2-pve: a; b \| .*: proxroll run --now$/,
  ],
  [
    'gives no time for a failed kernel',
    leading({ state: 'failed', kernel: old, errors: [], problems: ['a'] }, { pve3: { host: unreachable } }),
    /\| pve3 has run kernel 6\.14\.8-2-pve \|/,
  ],
  [
    'warns that a reboot restarted the count',
    leading({ ...counting, hasRebooted: true }),
    /^warning .*\| pve3 has rebooted .* shows no shutdown, .* run for 2 days \|/,
  ],
  ['ignores a reboot once the kernel has passed', leading({ ...passed, hasRebooted: true }), /^info pve3: /],
  [
    'warns of a pin on the lead node',
    leading(counting, { pve3: { facts: { kernel: knownValue({ running: old, expected: old, pinned: true, installed: [old] }) } } }),
    /^warning .*\| pve3 is pinned to kernel 6\.14\.8-2-pve,/,
  ],
  [
    'warns of a hold on the lead node',
    leading(counting, { pve3: { facts: { hold: knownValue({ path: '/srv/hold', text: '' }) } } }),
    /^warning .*\| pve3 is held by \/srv\/hold,.*\| to release the hold: on pve3: rm \/srv\/hold;/,
  ],
  ['warns if nothing boots the new kernel there', leading(passed, {}, { reboot: 'never' }), /^warning .*\| reboot is set to never,/],
  ['accepts reboot: never while the days are counted', leading(counting, {}, { reboot: 'never' }), /^info pve3: /],
]);
