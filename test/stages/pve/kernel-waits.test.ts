/** Follows the waits for a new kernel series and for the lead node through whole runs, and through the commands that announce them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeSpec } from '../../../sim/world/spec.ts';
import { saveApproval } from '../../../src/engine/approval/approval.ts';
import { withKernelPolicy } from '../../../src/engine/approval/kernel-policy.ts';
import { savePlanByDigest } from '../../../src/engine/approval/saved-plans.ts';
import type { RunTrigger, UnfinishedRun } from '../../../src/gates/admission/admission.ts';
import { computePlanDigest } from '../../../src/model/plan/plan-digest.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { buildUpcomingRunNotification } from '../../../src/notifications/upcoming-run-message.ts';
import { runInlineScenario } from '../../engine/harness.ts';
import { dayMs, KernelCluster } from './kernel-cluster.ts';
import { withPlainText } from '../../support/plain-text.ts';

const timer: RunTrigger = { kind: 'timer' };
const newSeries: NodeSpec = { newKernel: '6.14.11-5-pve', newSeries: '7.0.14-30-pve' };

async function planAs(cluster: KernelCluster, trigger: RunTrigger, run?: UnfinishedRun, aheadMs?: number) {
  return cluster.plan(await cluster.drive(() => withKernelPolicy(cluster.runtime, trigger, run, aheadMs)));
}

function listKernels({ nodePlans }: Plan): readonly string[] {
  const listImages = (names: readonly string[]) => names.flatMap((name) => /^proxmox-kernel-(.*)-pve-signed$/.exec(name)?.[1] ?? []);
  return nodePlans.flatMap(({ node, set }) => listImages(set.changes.map(({ name }) => name)).map((kernel) => `${node} ${kernel}`)).sort();
}

const [waiting, taking] = [['pve2 6.14.11-5'], ['pve2 6.14.11-5', 'pve2 7.0.14-30']];

test('the timer waits for 60 days from the first sight of a series, and an operator does not', async () => {
  const cluster = new KernelCluster({ pve2: newSeries });
  assert.deepEqual(listKernels((await cluster.plan()).plan), taking);
  await cluster.wait(59.5 * dayMs);
  assert.deepEqual(listKernels((await planAs(cluster, timer)).plan), waiting);
  assert.deepEqual(listKernels((await planAs(cluster, timer, undefined, dayMs)).plan), taking);
  await cluster.wait(dayMs);
  assert.deepEqual(listKernels((await planAs(cluster, timer)).plan), taking);
});

test('the check and the advance notice name the series and what it endangers', async () => {
  const pve2: NodeSpec = {
    ...newSeries,
    installed: { dkms: '3.2.2-1', 'r8168-dkms': '8.055.00-1', 'proxmox-headers-6.14.11-4-pve': '6.14.11-4' },
  };
  const guests = { 110: { kind: 'qemu', name: 'nas', on: 'pve2', status: 'stopped', config: { hostpci0: '0000:01:00' } } } as const;
  const cluster = new KernelCluster({ pve2 }, {}, { guests });
  const risks = 'DKMS modules that may not build: r8168; guests with passthrough that may not start: vm 110 (nas)';
  const finding = (await cluster.plan()).findings.find(({ check }) => check === 'kernel-series');
  assert.equal(finding?.headline, 'pve2 changes from kernel series 6.14 to 7.0');
  assert.equal(finding.evidence, `${risks}; the timer would stay on 6.14 for 60 more days, unless you approve this plan for it`);
  const { plan, findings } = await planAs(cluster, timer);
  const { facts } = buildUpcomingRunNotification({ cluster: 'prod', host: 'pve1' }, 0, { startsMs: 0, plan, findings, earlier: [] });
  assert.ok(JSON.stringify(facts).includes(`pve2 stays on kernel series 6.14; the timer takes 7.0 in 60 days (${risks};`));
});

test('a node that only waits for the series is not up to date', async () => {
  const { plan } = await planAs(new KernelCluster({ pve2: { newSeries: '7.0.14-30-pve' } }), timer);
  const skipped = plan.skippedMachines.find(({ subject }) => subject === 'pve2');
  assert.deepEqual(withPlainText([skipped?.upToDate, skipped?.remedy]), [undefined, 'to change the series now: proxroll run']);
});

for (const [title, approver, laterDays, expected] of [
  ['a plan that changes the series', { kind: 'operator' }, 0, taking],
  ['a plan that waits, although the wait has ended since', timer, 61, waiting],
] as const)
  test(`the timer, --plan and a resumed run all follow ${title}`, async () => {
    const cluster = new KernelCluster({ pve2: newSeries }, { timer: 'approved-plans' });
    const { store } = cluster.runtime.ports;
    const { plan } = await planAs(cluster, approver);
    const digest = await cluster.drive(() => savePlanByDigest(store, plan));
    await cluster.drive(() => saveApproval(store, { digest, atMs: 0 }));
    await cluster.wait(laterDays * dayMs);
    assert.deepEqual(listKernels(plan), expected);
    assert.equal(computePlanDigest((await planAs(cluster, timer)).plan), digest);
    assert.equal(computePlanDigest((await planAs(cluster, { kind: 'operator', plan: digest })).plan), digest);
    for (const resumer of [timer, { kind: 'operator' } as const])
      assert.equal(computePlanDigest((await planAs(cluster, resumer, { phase: 'paused', plan })).plan), digest);
  });

test('an approval does not cover a series that appears later, even with on_repository_change: continue', async () => {
  const { plan } = await new KernelCluster({ pve2: { newKernel: '6.14.11-5-pve' } }).plan();
  const cluster = new KernelCluster({ pve2: newSeries }, { timer: 'approved-plans', on_repository_change: 'continue' });
  const { store } = cluster.runtime.ports;
  await cluster.drive(async () => saveApproval(store, { digest: await savePlanByDigest(store, plan), atMs: 0 }));
  assert.deepEqual(listKernels((await planAs(cluster, timer)).plan), waiting);
});

test('the timer changes the series in the first run after the wait', async () => {
  const { log } = await runInlineScenario(`
intent: The timer must change the series when the wait is over
world: three-nodes
due: []
trigger: timer
weeks: 3
config: { new_kernel_series_days: 10 }
nodes: { pve2: { new-series: 7.0.14-30-pve } }
expect: { run: finished, nodes: { pve2: { reboots: 1, kernel: 7.0.14-30-pve } } }
`);
  assert.match(log.find((line) => line.includes('pve2/upgrade: started')) ?? '', /^T\+336:/);
});

for (const [trigger, installs] of [
  ['timer', false],
  ['operator', true],
] as const)
  test(`a backup server ${installs ? 'changes' : 'keeps'} its series in a run of the ${trigger}`, async () => {
    const { events } = await runInlineScenario(`
intent: A backup server must be treated like a node
world: three-nodes
due: []
trigger: ${trigger}
guests:
  101:
    name: pbs
    on: pve2
    config: { agent: '1' }
    inside:
      product: pbs
      pending:
        - { name: proxmox-backup-server, from: 4.0.20-1, to: 4.1.0-1 }
        - { name: proxmox-kernel-7.0.14-30-pve-signed, to: 7.0.14-30 }
        - { name: proxmox-kernel-7.0, to: 7.0.14-30, needs: [proxmox-kernel-7.0.14-30-pve-signed] }
        - { name: proxmox-default-kernel, from: 2.0.0, to: 2.1.0, needs: [proxmox-kernel-7.0] }
      services: [proxmox-backup.service, proxmox-backup-proxy.service]
      stores: { tank: '' }
config: { machines: { backup: { kind: pbs, vmid: 101, name: pbs } } }
expect: { run: finished }
`);
    const [server] = events.flatMap((event) => (event.type === 'plan.made' ? (event.plan.machines ?? []) : []));
    assert.equal(server?.set?.changes.length, installs ? 4 : 1);
    assert.match(server.note ?? '', installs ? /changes from kernel series 6\.14 to 7\.0/ : /the timer takes 7\.0 in 60 days/);
  });

const twoKernels: NodeSpec = {
  pending: [
    { name: 'proxmox-kernel-6.14.11-7-pve-signed', to: '6.14.11-7', older: ['6.14.11-6', '6.14.11-5'] },
    {
      name: 'proxmox-kernel-6.14',
      from: '6.14.11-4',
      to: '6.14.11-7',
      older: ['6.14.11-6', '6.14.11-5'],
      needs: ['proxmox-kernel-6.14.11-7-pve-signed'],
    },
  ],
};

test('the other nodes take the version that the lead node ran, while it takes the newest', async () => {
  const cluster = new KernelCluster({ pve2: { ...twoKernels, kernel: '6.14.11-5-pve' }, pve3: twoKernels }, { lead_node: 'pve2' });
  const { plan, cluster: state } = await cluster.plan();
  assert.deepEqual(listKernels(plan), ['pve2 6.14.11-7', 'pve3 6.14.11-5']);
  const findings = cluster.runtime.stages.nodes.check(state, cluster.runtime.config, { only: [], refreshed: true });
  assert.deepEqual(
    findings.filter(({ severity }) => severity !== 'info'),
    [],
  );
  assert.deepEqual(listKernels((await planAs(cluster, { kind: 'operator', ignoreWindows: true })).plan), [
    'pve2 6.14.11-7',
    'pve3 6.14.11-7',
  ]);
});

for (const [title, pve2, config, check, severity, headline] of [
  ['unknown', {}, { lead_node: 'pve9' }, 'config-names', 'blocker', 'lead_node names node pve9, which does not exist'],
  [
    'excluded',
    {},
    { lead_node: 'pve2', nodes: { pve2: { patch: false } } },
    'lead-node',
    'warning',
    'the lead node pve2 has patch: false, so no run gives it a new kernel',
  ],
  [
    'off',
    { off: true },
    { lead_node: 'pve2', nodes: { pve2: { patch: false } } },
    'lead-node',
    'warning',
    'no node gets a new kernel, because the lead node pve2 is off',
  ],
  [
    'pinned',
    { pinnedKernel: '6.14.11-4-pve' },
    { lead_node: 'pve2' },
    'lead-node',
    'warning',
    'pve3 waits with kernel 6.14.11-7-pve until the lead node pve2 has run it for 5 days',
  ],
] as const)
  test(`a lead node that is ${title} is reported, and no kernel gets past it`, async () => {
    const { plan, findings } = await new KernelCluster({ pve2, pve3: twoKernels }, config).plan();
    const finding = findings.find((candidate) => candidate.check === check);
    assert.deepEqual([finding?.severity, finding?.headline, listKernels(plan)], [severity, headline, []]);
  });

for (const [title, fault, kernel] of [
  ['follow a week later', '', '6.14.11-5-pve'],
  [
    'stay behind if the lead node logs errors',
    "{ when: start, regression: logs-error, kernel: 6.14.11-5-pve, after: 3d, says: 'e1000e: Detected Hardware Unit Hang' }",
    '6.14.11-4-pve',
  ],
  ['stay behind if the lead node crashes', '{ when: start, regression: crashes, kernel: 6.14.11-5-pve, after: 3d }', '6.14.11-4-pve'],
] as const)
  test(`the other nodes ${title}`, async () => {
    await runInlineScenario(`
intent: A kernel must reach the other nodes only after its trial
world: three-nodes
due: []
trigger: timer
weeks: 2
config: { lead_node: pve2 }
nodes: { pve1: { new-kernel: 6.14.11-5-pve }, pve2: { new-kernel: 6.14.11-5-pve } }
do: [${fault}]
expect: { run: finished, nodes: { pve1: { kernel: ${kernel} }, pve2: { kernel: 6.14.11-5-pve } } }
`);
  });
