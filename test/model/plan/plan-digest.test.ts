import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  computePlanDigest,
  describePlanDifferences,
  diffPlans,
  limitPlanToReference,
  listChangedPlanDetails,
  referenceMatchesPlan,
} from '../../../src/model/plan/plan-digest.ts';
import type { WithholdingCause } from '../../../src/model/packages/package-set.ts';
import type { DisruptedGuest, MachinePlan, Plan, NodePlan } from '../../../src/model/plan/plan.ts';
import type { RollbackSave } from '../../../src/model/plan/rollback-save.ts';
import type { ExporterRef, MachineStep, NetworkDeviceRef } from '../../../src/model/plan/step.ts';
import {
  buildMachineStep,
  buildTestMachinePlan,
  buildNodeStep,
  buildTestNodePlan,
  buildPackageSet,
  buildTestPlan,
} from '../../builders/plans.ts';
import { listUnapprovedWork } from '../../../src/gates/approval/approval-coverage.ts';

const isCoveredWithOtherUpdates = (approved: Plan, plan: Plan) =>
  listUnapprovedWork(approved, plan, { on_repository_change: 'continue' }).length === 0;

const GiB = 1024 ** 3;
const db = { vmid: 102, title: 'vm 102 (db)', method: 'live-migration', memoryBytes: 8 * GiB } as const;
const kernel = { name: 'proxmox-kernel-6.17', to: '6.17.4-2', origin: 'Proxmox' };

const devicePlan = (device: Partial<NetworkDeviceRef>, more: Partial<MachinePlan> = {}): MachinePlan => {
  const step = {
    ...buildMachineStep('unifi:restart'),
    device: { controller: 'network', mac: '74:ac:b9:00:00:02', model: 'U7PG2', ...device },
  };
  return buildTestMachinePlan({ machine: 'attic', steps: [step], ...more });
};
const exporterPlan = (flags: ExporterRef['flags']): MachinePlan => {
  const step = { ...buildMachineStep('exporters:settings'), exporter: { kind: 'node', on: 'nas', name: 'nas', flags } } as const;
  return buildTestMachinePlan({ machine: 'exporter', steps: [step] });
};

const fullPlan = buildTestPlan({
  nodePlans: [
    buildTestNodePlan({
      steps: [buildNodeStep('drain'), buildNodeStep('upgrade'), buildNodeStep('reboot', { by: 'quick', expectedKernel: '6.17.2-1-pve' })],
      set: buildPackageSet({ changes: [...buildPackageSet().changes, kernel], removals: ['libold1'], keptBack: ['zfsutils-linux'] }),
      rebootReasons: ['a new kernel', 'libc6'],
      drained: true,
      guests: [db, { vmid: 103, title: 'ct 103 (ca)', method: 'shutdown' }],
    }),
    buildTestNodePlan({ node: 'pve1', steps: [buildNodeStep('upgrade'), buildNodeStep('reboot')] }),
  ],
  machines: [
    buildTestMachinePlan({
      steps: [buildMachineStep('guests:upgrade'), buildMachineStep('guests:restart')],
      set: buildPackageSet({ removals: ['libold2'] }),
    }),
    buildTestMachinePlan({ machine: 'web', steps: [buildMachineStep('certificates:issue')], plannedWork: ['a new certificate'] }),
    devicePlan({ version: '7.2', installedVersion: '7.1' }),
    devicePlan({ version: '7.2' }, { machine: 'cellar' }),
    devicePlan({ isAway: true }, { machine: 'garden' }),
    devicePlan({}, { machine: 'hall' }),
    exporterPlan({ 'web.listen-address': ':9100', 'collector.textfile.directory': '/var/lib/metrics' }),
  ],
  skippedMachines: [{ subject: 'pve3', why: 'it does not answer' }],
});
const emptyPlan = buildTestPlan({ nodePlans: [] });
const describe = (before: Plan, after: Plan) => diffPlans(before, after).map(({ change, about, what }) => `${change}: ${about}: ${what}`);

test('computes stable digests, so that a digest from a script or a notification stays valid', () => {
  assert.deepEqual([emptyPlan, buildTestPlan(), fullPlan].map(computePlanDigest), ['a678d9cef885', 'e1ff2239af0f', '5221a296efdc']);
});

test('lists every fact of a plan, machine by machine', () => {
  assert.deepEqual(describe(emptyPlan, fullPlan), [
    'gone: order: ',
    'new: order: pve2, pve1, ct 201 (dns), web, attic, cellar, garden, hall, exporter',
    'new: pve2: steps: drain, upgrade, reboot',
    'new: pve2: nano from 8.4-1 to 8.4-2',
    'new: pve2: installs proxmox-kernel-6.17 6.17.4-2',
    'new: pve2: removes libold1',
    'new: pve2: keeps back zfsutils-linux',
    'new: pve2: reboots: a new kernel; libc6',
    'new: pve2: is currently set to boot kernel 6.17.2-1-pve',
    'new: pve2: reboots as a quick boot',
    'new: pve2: is drained before the upgrade',
    'new: pve2: vm 102 (db): live-migration, 8 GiB',
    'new: pve2: ct 103 (ca): shutdown',
    'new: pve1: steps: upgrade, reboot',
    'new: pve1: nano from 8.4-1 to 8.4-2',
    'new: pve1: is upgraded without being drained',
    'new: ct 201 (dns): steps: upgrade, restart',
    'new: ct 201 (dns): nano from 8.4-1 to 8.4-2',
    'new: ct 201 (dns): removes libold2',
    'new: web: steps: issue',
    'new: attic: steps: restart',
    'new: attic: firmware from 7.1 to 7.2',
    'new: cellar: steps: restart',
    'new: cellar: firmware from an unknown version to 7.2',
    'new: garden: steps: restart',
    'new: garden: is restarted over SSH',
    'new: hall: steps: restart',
    'new: exporter: steps: settings',
    'new: exporter: runs with --collector.textfile.directory=/var/lib/metrics',
    'new: exporter: runs with --web.listen-address=:9100',
    'new: pve3: not planned: it does not answer',
  ]);
});

test('lists what is gone before what is new, for each machine, and nothing that both plans have', () => {
  const before = buildTestPlan({ nodePlans: [buildTestNodePlan(), buildTestNodePlan({ node: 'pve1' })] });
  const set = buildPackageSet({ changes: [kernel] });
  assert.deepEqual(describe(before, buildTestPlan({ nodePlans: [buildTestNodePlan({ set }), buildTestNodePlan({ node: 'pve1', set })] })), [
    'gone: pve2: nano from 8.4-1 to 8.4-2',
    'new: pve2: installs proxmox-kernel-6.17 6.17.4-2',
    'gone: pve1: nano from 8.4-1 to 8.4-2',
    'new: pve1: installs proxmox-kernel-6.17 6.17.4-2',
  ]);
});

const variant = (node: Partial<NodePlan> = {}, machine: Partial<MachinePlan> = {}, more: Partial<Plan> = {}): Plan =>
  buildTestPlan({
    nodePlans: [buildTestNodePlan({ guests: [db], ...node })],
    machines: [buildTestMachinePlan({ set: buildPackageSet(), ...machine })],
    skippedMachines: [{ subject: 'pve3', why: 'it does not answer' }],
    ...more,
  });

const variants: readonly [change: string, plan: Plan, result: 'nothing' | 'the digest only' | 'what is approved'][] = [
  ['the time of the plan', variant({}, {}, { takenAtMs: 1 }), 'nothing'],
  ['the reason why a machine is skipped', variant({}, {}, { skippedMachines: [{ subject: 'pve3', why: 'timeout' }] }), 'nothing'],
  ['the target of a guest', variant({ out: [{ vmid: 102, title: 'vm 102 (db)', from: 'pve2', to: 'pve1', bytes: 1 }] }), 'nothing'],
  ['a package of a node', variant({ set: buildPackageSet({ changes: [kernel] }) }), 'the digest only'],
  ['a removal on a node', variant({ set: buildPackageSet({ removals: ['libold1'] }) }), 'the digest only'],
  ['a package that is kept back', variant({ set: buildPackageSet({ keptBack: ['libc6'] }) }), 'the digest only'],
  ['the description of what a guest gets', variant({}, { plannedWork: ['one package'] }), 'nothing'],
  ['an expected reboot', variant({ rebootReasons: ['libc6'] }), 'the digest only'],
  ['a package of a guest', variant({}, { set: buildPackageSet({ changes: [kernel] }), plannedWork: ['2 packages'] }), 'the digest only'],
  ['a removal in a guest', variant({}, { set: buildPackageSet({ removals: ['libold1'] }) }), 'the digest only'],
  ['a reboot of a node', variant({ steps: [buildNodeStep('upgrade'), buildNodeStep('reboot')] }), 'what is approved'],
  [
    'a restart of a guest',
    variant({}, { steps: [buildMachineStep('guests:upgrade'), buildMachineStep('guests:restart')] }),
    'what is approved',
  ],
  ['a drain', variant({ drained: true }), 'the digest only'],
  ['a shutdown instead of a migration', variant({ guests: [{ ...db, method: 'shutdown' }] }), 'what is approved'],
  ['one byte of memory', variant({ guests: [{ ...db, memoryBytes: 8 * GiB + 1 }] }), 'the digest only'],
  ['another node', variant({ node: 'pve1' }), 'what is approved'],
  ['another guest', variant({}, { machine: 'ct 202 (mail)' }), 'what is approved'],
  ['a machine that is no longer skipped', variant({}, {}, { skippedMachines: [] }), 'the digest only'],
];
for (const [change, plan, result] of variants)
  test(`counts ${change} as a difference in ${result}`, () => {
    assert.equal(computePlanDigest(plan) === computePlanDigest(variant()), result === 'nothing');
    assert.equal(isCoveredWithOtherUpdates(variant(), plan), result !== 'what is approved');
  });

const withMachine = (machine: MachinePlan) => buildTestPlan({ machines: [machine] });
const withReboot = (step: { by?: 'soft' | 'quick'; expectedKernel?: string }, reason = 'libc6') =>
  buildTestPlan({ nodePlans: [buildTestNodePlan({ steps: [buildNodeStep('reboot', step)], rebootReasons: [reason] })] });
const firmware = withMachine(devicePlan({ version: '7.2', installedVersion: '7.1' }));
const certificate = (kind: 'issue' | 'prove', gets: string) =>
  withMachine(buildTestMachinePlan({ machine: 'web', steps: [buildMachineStep(`certificates:${kind}`)], plannedWork: [gets] }));

const pairs: readonly [change: string, before: Plan, after: Plan, result: 'nothing' | 'the digest only' | 'what is approved'][] = [
  ['the wording of a reboot reason', withReboot({}), withReboot({}, 'libc6 was upgraded'), 'nothing'],
  ['another kernel to boot', withReboot({ expectedKernel: '6.14' }), withReboot({ expectedKernel: '6.17' }), 'the digest only'],
  ['another reboot method', withReboot({ by: 'soft' }), withReboot({ by: 'quick' }), 'the digest only'],
  ['another firmware to install', firmware, withMachine(devicePlan({ version: '7.3', installedVersion: '7.1' })), 'the digest only'],
  ['another installed firmware', firmware, withMachine(devicePlan({ version: '7.2', installedVersion: '7.0' })), 'the digest only'],
  ['a restart over SSH', withMachine(devicePlan({})), withMachine(devicePlan({ isAway: true })), 'what is approved'],
  ['the days that a certificate has left', certificate('issue', 'expires in 3 days'), certificate('issue', 'expires in 2 days'), 'nothing'],
  ['a renewal instead of a reload', certificate('prove', ''), certificate('issue', ''), 'what is approved'],
  ['the order of exporter flags', withMachine(exporterPlan({ a: '1', b: '2' })), withMachine(exporterPlan({ b: '2', a: '1' })), 'nothing'],
  ['an exporter flag', withMachine(exporterPlan({ a: '1' })), withMachine(exporterPlan({ a: '2' })), 'what is approved'],
];
for (const [change, before, after, result] of pairs)
  test(`counts ${change} as a difference in ${result}`, () => {
    assert.equal(computePlanDigest(before) === computePlanDigest(after), result === 'nothing');
    assert.equal(isCoveredWithOtherUpdates(before, after), result !== 'what is approved');
  });

test('matches a plan by its digest, or by the plan that was saved under that digest', () => {
  assert.equal(referenceMatchesPlan({ digest: 'e1ff2239af0f' }, buildTestPlan()), true);
  assert.equal(referenceMatchesPlan({ digest: '6997dc66aed2', plan: buildTestPlan() }, buildTestPlan()), true);
  assert.equal(referenceMatchesPlan({ digest: '6997dc66aed2' }, buildTestPlan()), false);
  assert.equal(referenceMatchesPlan({ digest: '6997dc66aed2', plan: buildTestPlan() }, fullPlan), false);
});

test('gives the unrounded form of a difference for the JSON output', () => {
  const bare = variant({ guests: [] }, {}, { skippedMachines: [] });
  assert.deepEqual(diffPlans(bare, variant({ guests: [db, { vmid: 103, title: 'ct 103', method: 'shutdown' }] })), [
    { about: 'pve2', what: 'vm 102 (db): live-migration, 8 GiB', exactly: 'vm 102 (db): live-migration, 8589934592 bytes', change: 'new' },
    { about: 'pve2', what: 'ct 103: shutdown', exactly: 'ct 103: shutdown', change: 'new' },
    { about: 'pve3', what: 'not planned: it does not answer', exactly: 'not planned', change: 'new' },
  ]);
});

const withNasStep = (step: MachineStep) =>
  buildTestPlan({ nodePlans: [], machines: [{ stage: 'machines', machine: 'nas', plannedWork: [], steps: [step] }] });
const withDependants = (vmids: readonly number[], kind = 'machines:shut-guests') => {
  const dependants = vmids.map((vmid) => ({ kind: 'qemu', vmid, title: `vm ${vmid} (db)` }) as const);
  return withNasStep({ ...buildMachineStep(kind), dependants });
};

test('treats a plan that shuts down another guest for a machine as a different plan', () => {
  const [before, after] = [withDependants([101]), withDependants([101, 102])];
  assert.deepEqual(diffPlans(before, after), [{ about: 'nas', what: 'shuts down vm 102 (db)', change: 'new' }]);
  assert.equal(referenceMatchesPlan({ digest: computePlanDigest(before), plan: before }, after), false);
  assert.equal(isCoveredWithOtherUpdates(before, after), false);
});

test('computes the same digest for any order of the guests that are shut down for a machine', () => {
  assert.equal(computePlanDigest(withDependants([101, 102, 1000])), '5f959d8e206d');
  assert.equal(computePlanDigest(withDependants([102, 1000, 101])), '5f959d8e206d');
});

test('ignores the dependants of steps that shut nothing down', () => {
  assert.deepEqual(diffPlans(withDependants([101], 'machines:start-guests'), withDependants([102], 'machines:start-guests')), []);
});

test('accepts a step that shuts down guests but lists none', () => {
  const plan = withNasStep(buildMachineStep('machines:shut-guests'));
  assert.deepEqual(diffPlans(plan, withDependants([])), []);
});

test('accepts a machine without steps', () => {
  assert.equal(diffPlans(buildTestPlan(), withMachine(buildTestMachinePlan({ steps: [] }))).at(-1)?.what, 'steps: ');
});

test('treats a plan without machines like one with an empty list of them', () => {
  assert.equal(isCoveredWithOtherUpdates(buildTestPlan(), buildTestPlan({ machines: [] })), true);
});

test('describes up to five differences and counts the rest', () => {
  const removing = (names: string) =>
    buildTestPlan({ nodePlans: [buildTestNodePlan({ set: buildPackageSet({ removals: names.split(' ') }) })] });
  const five = 'new: pve2: removes a; new: pve2: removes b; new: pve2: removes c; new: pve2: removes d; new: pve2: removes e';
  assert.equal(describePlanDifferences('6997dc66aed2', buildTestPlan(), removing('a')), 'new: pve2: removes a');
  assert.equal(describePlanDifferences('6997dc66aed2', buildTestPlan(), removing('a b c d e')), five);
  assert.equal(describePlanDifferences('6997dc66aed2', buildTestPlan(), removing('a b c d e f')), `${five}; and 1 more`);
});

test('reports that the earlier plan is no longer stored', () => {
  assert.equal(
    describePlanDifferences('0123456789ab', undefined, buildTestPlan()),
    'plan 0123456789ab was not found on this node; the current plan is e1ff2239af0f',
  );
});

test('summarizes many differences by machine and package', () => {
  const changes = ['a', 'b', 'c'].map((name) => ({ name, from: '1', to: '2', origin: 'Debian' }));
  const set = buildPackageSet({ changes, removals: ['old'] });
  const after = buildTestPlan({ nodePlans: [buildTestNodePlan({ set }), buildTestNodePlan({ node: 'pve3', set })] });
  assert.equal(
    describePlanDifferences('6997dc66aed2', buildTestPlan(), after),
    'now also patches pve3; different updates for 4 packages: nano, a, b, c; new: pve2: removes old',
  );
});

test('names a dropped machine, and a changed order only if the machines are the same', () => {
  const changes = ['a', 'b', 'c'].map((name) => ({ name, from: '1', to: '2', origin: 'Debian' }));
  const withNodes = (names: string, set = buildPackageSet()) =>
    buildTestPlan({ nodePlans: names.split(' ').map((node) => buildTestNodePlan({ node, set })) });
  const summarize = (before: Plan, after: Plan) => describePlanDifferences('6997dc66aed2', before, after);
  assert.equal(summarize(withNodes('pve1 pve2'), withNodes('pve1 pve3')), 'now also patches pve3; no longer patches pve2');
  assert.equal(
    summarize(withNodes('pve1 pve2'), withNodes('pve1')),
    [
      'gone: order: pve1, pve2',
      'new: order: pve1',
      'gone: pve2: steps: upgrade',
      'gone: pve2: nano from 8.4-1 to 8.4-2',
      'gone: pve2: is upgraded without being drained',
    ].join('; '),
  );
  assert.equal(
    summarize(withNodes('pve1 pve2'), withNodes('pve2 pve1', buildPackageSet({ changes }))),
    'different updates for 4 packages: nano, a, b, c; new: order: pve2, pve1; gone: order: pve1, pve2',
  );
});

const withHook = (program: string, subject = 'pve2') =>
  buildTestPlan({ hooks: [{ name: 'pool', before: [program], subjects: [subject] }] });
const withCephRestart = (id: string) =>
  buildTestPlan({
    nodePlans: [buildTestNodePlan({ steps: [buildNodeStep('restart-ceph', { daemons: [{ type: 'osd', id, host: 'pve2' }] })] })],
  });
const withUpdateCommand = (sha256: string, summary: string) =>
  withNasStep({ ...buildMachineStep('machines:update'), updateCommand: { sha256, summary } });

test('counts hooks, Ceph restarts and update commands as facts of a plan', () => {
  assert.deepEqual(describe(withHook('/bin/a'), withHook('/bin/b')), [
    'gone: hook pool: around pve2; before: /bin/a',
    'new: hook pool: around pve2; before: /bin/b',
  ]);
  assert.equal(isCoveredWithOtherUpdates(withHook('/bin/a'), withHook('/bin/a', 'pve3')), false);
  assert.deepEqual(describe(withCephRestart('1'), withCephRestart('2')), [
    'gone: pve2: restarts the Ceph daemon osd.1',
    'new: pve2: restarts the Ceph daemon osd.2',
  ]);
  assert.deepEqual(describe(withUpdateCommand('aa', 'pihole -up'), withUpdateCommand('bb', 'update')), [
    'gone: nas: runs the update command pihole -up',
    'new: nas: runs the update command update',
  ]);
});

test('the digest covers what the targets mean, but not how they were spelled', () => {
  const plan = buildTestPlan();
  const pihole = { requested: ['pihole'], nodes: [], machines: [{ stage: 'guests', name: 'ct 110 (pihole)' }], unpatchedGuests: [] };
  const digests = [pihole, { ...pihole, requested: ['110'] }, { ...pihole, nodes: ['pve2'] }, { ...pihole, machines: [] }].map((targets) =>
    computePlanDigest({ ...plan, targets }),
  );
  assert.equal(digests[0], digests[1]);
  assert.equal(new Set([...digests, computePlanDigest(plan)]).size, 4);
  assert.deepEqual(diffPlans(plan, { ...plan, targets: pihole }), [{ about: 'targets', what: 'only pihole', change: 'new' }]);
});

const withNode = (node: Partial<NodePlan>) => buildTestPlan({ nodePlans: [buildTestNodePlan(node)] });
const canaryStep = (vmid: number) => buildNodeStep('canary', { canary: { kind: 'qemu', vmid, title: `vm ${vmid} (canary)` } });
const pinStep = (pinned: string, badKernel = '6.17.2-1-pve') => buildNodeStep('pin-kernel', { kernel: pinned, badKernel });
const rejectStep = (name: string, ...versions: readonly string[]) =>
  buildNodeStep('reject', { versions: versions.map((version) => ({ package: name, version })) });
const files = (effect: DisruptedGuest['effect']): DisruptedGuest => ({ vmid: 104, title: 'vm 104 (files)', effect });
const withholding = (cause: WithholdingCause, more: { to?: string; reason?: string } = {}) =>
  buildPackageSet({ changes: [], withheld: [{ ...kernel, cause, reason: '', ...more }] });
const withAfterHook = (...after: readonly string[]) => buildTestPlan({ hooks: [{ name: 'pool', after, subjects: ['pve2'] }] });

/** `on_repository_change: continue` accepts a change of the packages only. */
const changedPlans: readonly [change: string, before: Plan, after: Plan, isCovered: boolean, differences: readonly string[]][] = [
  [
    'another canary',
    withNode({ steps: [canaryStep(900)] }),
    withNode({ steps: [canaryStep(901)] }),
    false,
    ['gone: pve2: restarts the canary vm 900 (canary)', 'new: pve2: restarts the canary vm 901 (canary)'],
  ],
  [
    'a guest on another node that is shut down',
    withNode({ disrupts: [] }),
    withNode({ disrupts: [files('stop')] }),
    false,
    ['new: pve2: shuts down vm 104 (files)'],
  ],
  [
    'a shutdown instead of a restart',
    withNode({ disrupts: [files('restart')] }),
    withNode({ disrupts: [files('stop')] }),
    false,
    ['gone: pve2: restarts vm 104 (files)', 'new: pve2: shuts down vm 104 (files)'],
  ],
  [
    'another kernel to pin',
    withNode({ steps: [pinStep('6.14.11-4-pve')] }),
    withNode({ steps: [pinStep('6.14.8-2-pve')] }),
    false,
    ['gone: pve2: pins kernel 6.14.11-4-pve', 'new: pve2: pins kernel 6.14.8-2-pve'],
  ],
  [
    'a further version to reject',
    withNode({ steps: [rejectStep('pve-qemu-kvm', '10.1.2-1')] }),
    withNode({ steps: [rejectStep('pve-qemu-kvm', '10.1.2-1', '10.1.2-3')] }),
    false,
    ['new: pve2: rejects pve-qemu-kvm 10.1.2-3'],
  ],
  [
    'another package to reject',
    withNode({ steps: [rejectStep('libc6', '2.41-12')] }),
    withNode({ steps: [rejectStep('locales', '2.41-12')] }),
    false,
    ['gone: pve2: rejects libc6 2.41-12', 'new: pve2: rejects locales 2.41-12'],
  ],
  [
    'another withheld version',
    withNode({ set: withholding('kernel-series') }),
    withNode({ set: withholding('kernel-series', { to: '6.17.9-1' }) }),
    true,
    [
      'gone: pve2: skips proxmox-kernel-6.17 6.17.4-2 (new kernel series)',
      'new: pve2: skips proxmox-kernel-6.17 6.17.9-1 (new kernel series)',
    ],
  ],
  [
    'another cause to withhold an update',
    withNode({ set: withholding('lead-node') }),
    withNode({ set: withholding('rejected') }),
    true,
    [
      'gone: pve2: skips proxmox-kernel-6.17 6.17.4-2 (waits for the lead node)',
      'new: pve2: skips proxmox-kernel-6.17 6.17.4-2 (rejected)',
    ],
  ],
  [
    'another "after" command of a hook',
    withAfterHook('/bin/a'),
    withAfterHook('/bin/b'),
    false,
    ['gone: hook pool: around pve2; after: /bin/a', 'new: hook pool: around pve2; after: /bin/b'],
  ],
];
for (const [change, before, after, isCovered, differences] of changedPlans)
  test(`changes the digest for ${change}, and names the difference`, () => {
    assert.notEqual(computePlanDigest(after), computePlanDigest(before));
    assert.equal(referenceMatchesPlan({ digest: computePlanDigest(before), plan: before }, after), false);
    assert.equal(isCoveredWithOtherUpdates(before, after), isCovered);
    assert.deepEqual(describe(before, after), differences);
  });

test('changes the digest if the same kernel is pinned because of another bad kernel', () => {
  const hashPin = (badKernel: string) => computePlanDigest(withNode({ steps: [pinStep('6.14.11-4-pve', badKernel)] }));
  assert.notEqual(hashPin('6.17.2-1-pve'), hashPin('6.17.4-2-pve'));
});

test('keeps the digest if only the explanation for a withheld update changes', () => {
  const hashReason = (reason: string) => computePlanDigest(withNode({ set: withholding('rejected', { reason }) }));
  assert.equal(hashReason('breaks passthrough'), hashReason('breaks the GPU'));
});

test('computes a stable digest for targets, rollbacks, canaries, Ceph restarts, withheld updates, update commands and hooks', () => {
  const steps = [
    rejectStep('pve-qemu-kvm', '10.1.2-1'),
    pinStep('6.14.11-4-pve'),
    buildNodeStep('restart-ceph', { daemons: [{ type: 'osd', id: '1', host: 'pve2' }] }),
    canaryStep(900),
  ];
  const plan: Plan = {
    ...withUpdateCommand('aa', 'pihole -up'),
    nodePlans: [buildTestNodePlan({ steps, set: withholding('lead-node'), disrupts: [files('stop')] })],
    hooks: [{ name: 'pool', before: ['/bin/a'], after: ['/bin/b'], subjects: ['pve2'] }],
    targets: { requested: ['pve2', 'nas'], nodes: ['pve2'], machines: [{ stage: 'machines', name: 'nas' }], unpatchedGuests: [] },
  };
  assert.equal(computePlanDigest(plan), '2d7633f04064');
});

test('summarizes the first guest of a plan that had only nodes', () => {
  const machines = [buildTestMachinePlan({ set: buildPackageSet({ removals: ['a', 'b'] }) })];
  assert.equal(describePlanDifferences('6997dc66aed2', buildTestPlan(), buildTestPlan({ machines })), 'now also patches ct 201 (dns)');
});

const withCauses = (...restartCauses: NonNullable<MachinePlan['restartCauses']>) =>
  buildTestPlan({ machines: [buildTestMachinePlan(restartCauses.length === 0 ? {} : { restartCauses })] });
const [quiet, mayRestart] = [withCauses(), withCauses({ kind: 'security-fix', packages: ['libssl3t64'] })];

test('the digest covers a possible restart, but not its causes', () => {
  assert.notEqual(computePlanDigest(mayRestart), computePlanDigest(quiet));
  assert.equal(computePlanDigest(mayRestart), computePlanDigest(withCauses({ kind: 'unread-changelog', packages: ['nano'] })));
  assert.deepEqual(diffPlans(quiet, mayRestart), [
    { about: 'ct 201 (dns)', change: 'new', what: 'may restart (if old code of libssl3t64 is still in use after the upgrade)' },
  ]);
  assert.equal(isCoveredWithOtherUpdates(quiet, mayRestart), true);
});

test('a reference matches a plan with other possible restarts, but allows only its own', () => {
  for (const reference of [{ digest: computePlanDigest(quiet) }, { digest: computePlanDigest(quiet), plan: quiet }]) {
    assert.equal(referenceMatchesPlan(reference, mayRestart), true);
    assert.deepEqual(limitPlanToReference(reference, mayRestart), quiet);
  }
  assert.equal(referenceMatchesPlan({ digest: computePlanDigest(mayRestart), plan: mayRestart }, quiet), true);
  assert.deepEqual(limitPlanToReference({ digest: computePlanDigest(mayRestart) }, mayRestart), mayRestart);
  assert.deepEqual(limitPlanToReference(undefined, mayRestart), quiet);
});

const updateApp = { ...buildMachineStep('guests:update-app'), updateCommand: { sha256: 'aa', summary: 'update' } };

test('lists and hashes a schedule, what a rollback undoes, a drain of the HA guests, a backup and an update by command', () => {
  const backup = { ...buildMachineStep('guests:vzdump'), backup: { storage: 'usb', leftOut: ['mp0'] } };
  const plan = buildTestPlan({
    schedule: { name: 'nightly', upgrade: 'security', reboot: 'never' },
    replaces: { run: 'first', undoes: [{ id: 'noout:pve2', description: 'noout on pve2' }] },
    nodePlans: [buildTestNodePlan({ steps: [buildNodeStep('drain', { onlyHa: true })], set: buildPackageSet({ changes: [] }) })],
    machines: [buildTestMachinePlan({ steps: [backup, { ...updateApp, isCommandOnly: true }] })],
  });
  assert.deepEqual(describe(emptyPlan, plan).slice(2), [
    'new: schedule: nightly (upgrade: security, reboot: never)',
    'new: unfinished run: undoes: noout on pve2',
    'new: pve2: steps: drain',
    'new: pve2: only its HA guests leave before the upgrade',
    'new: ct 201 (dns): steps: vzdump, update-app',
    'new: ct 201 (dns): backup to usb first; not in the backup: mp0',
    'new: ct 201 (dns): runs the update command update',
    'new: ct 201 (dns): is updated only by that command',
  ]);
  assert.equal(computePlanDigest(plan), '520d1e6cedb5');
});

for (const [what, before, after] of [
  ['is currently set to boot kernel 6.17.2-1-pve', withReboot({}), withReboot({ expectedKernel: '6.17.2-1-pve' })],
  ['firmware from 7.1 to 7.3', firmware, withMachine(devicePlan({ version: '7.3', installedVersion: '7.1' }))],
  [
    'is updated only by that command',
    withMachine(buildTestMachinePlan({ steps: [updateApp] })),
    withMachine(buildTestMachinePlan({ steps: [{ ...updateApp, isCommandOnly: true }] })),
  ],
] as const)
  test(`counts "${what}" as a changed detail`, () =>
    assert.deepEqual(
      listChangedPlanDetails(before, after, false).map((difference) => [difference.change, difference.what]),
      [['new', what]],
    ));

const withMachineSteps = (...steps: readonly MachineStep[]): Plan => buildTestPlan({ machines: [buildTestMachinePlan({ steps })] });

test('keeps the digest if a disk has come to need the step free-space', () => {
  const [freeSpace, upgrade] = [buildMachineStep('guests:free-space'), buildMachineStep('guests:upgrade')];
  assert.deepEqual(describe(withMachineSteps(upgrade), withMachineSteps(freeSpace, upgrade)), []);
});

test('covers how a rollback saves the present state, once for the whole rollback', () => {
  const saving = (save: RollbackSave): Plan =>
    withMachineSteps({ ...buildMachineStep('guests:save-state'), save }, { ...buildMachineStep('guests:roll-back'), save });
  const backup = { kind: 'backup', storage: 'usb', leftOut: [] } as const;
  const listChanges = (before: RollbackSave, after: RollbackSave) => diffPlans(saving(before), saving(after)).map(({ change }) => change);
  assert.deepEqual(listChanges({ kind: 'snapshot' }, { kind: 'none', why: 'tank is full' }), ['gone', 'new']);
  assert.deepEqual(listChanges(backup, { ...backup, storage: 'nas' }), ['gone', 'new']);
  assert.deepEqual(listChanges(backup, { ...backup, leftOut: ['mp0'] }), ['gone', 'new']);
  assert.deepEqual(listChanges(backup, { ...backup, usuallyS: 60 }), []);
  assert.deepEqual(
    diffPlans(withMachineSteps(buildMachineStep('guests:save-state'), buildMachineStep('guests:roll-back')), saving({ kind: 'snapshot' })),
    [
      {
        change: 'new',
        about: 'ct 201 (dns)',
        what: 'its present state is saved in a second snapshot first, which stays until you delete it',
      },
    ],
  );
});

test('does not count the kernel that the first plan installs on the same node as a changed detail', () => {
  const set = buildPackageSet({ changes: [{ ...kernel, name: 'proxmox-kernel-6.17.4-2-pve-signed' }] });
  const before = buildTestPlan({ nodePlans: [buildTestNodePlan({ set }), buildTestNodePlan({ node: 'pve1' })] });
  const steps = [buildNodeStep('reboot', { expectedKernel: '6.17.4-2-pve' })];
  const after = buildTestPlan({ nodePlans: [buildTestNodePlan({ steps }), buildTestNodePlan({ node: 'pve1', steps })] });
  assert.deepEqual(listChangedPlanDetails(before, after, false), [
    { change: 'new', about: 'pve1', what: 'is currently set to boot kernel 6.17.4-2-pve' },
  ]);
});
