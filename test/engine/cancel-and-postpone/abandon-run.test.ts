import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runQuery } from '../../../src/clients/core/query.ts';
import { proxrollUnitsQuery } from '../../../src/clients/linux/systemd/systemd.ts';
import { backupUnitName } from '../../../src/clients/linux/systemd/unit-names.ts';
import { runBeforeHooks } from '../../../src/engine/hooks/run-hooks.ts';
import { endPostponedRun, endRunForRollback, revertAndAbandonRun } from '../../../src/engine/cancel-and-postpone/abandon-run.ts';
import { sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import { getHostShell } from '../../../src/engine/context/run-context.ts';
import { beginStepDisruptions } from '../../../src/engine/disruptions/disruptions.ts';
import type { Step } from '../../../src/model/plan/step.ts';
import type { RollbackHandover } from '../../../src/model/run/handover.ts';
import { wholeRunSubject } from '../../../src/model/hooks/hook.ts';
import { startSystemdJob } from '../../../src/stages/debian/systemd-job.ts';
import { buildNodeStep, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';

const run = '20260301-0400-0a84';
const versions = [{ package: 'proxmox-kernel-6.17', version: '6.17.4-2' }];
const reject: Step = { id: 'pve2/reject', kind: 'reject', machine: 'pve2', why: '', versions, reason: 'it hangs' };
const handover: RollbackHandover = {
  request: { node: 'pve2' },
  rollback: { kind: 'kernel', node: 'pve2', from: '6.17.4-2-pve', to: '6.14.11-4-pve', rejects: [] },
  plan: buildTestPlan({ nodePlans: [buildTestNodePlan({ steps: [reject, buildNodeStep('reboot')] })] }),
  findings: [],
  by: 'ada',
};

const cancel = (harness: EngineHarness, refusal?: string): Promise<void> => harness.drive(revertAndAbandonRun(harness.context, refusal));
const handOver = (harness: EngineHarness): Promise<void> => harness.drive(endRunForRollback(handover, harness.context));
const listDoneSteps = (harness: EngineHarness): readonly string[] => harness.listEvents('step.done').map(({ step }) => step);
const buildStep = (id: string, kind: string, node: string): Step => buildNodeStep(kind, { id, machine: node, why: '' });

async function createInMaintenance(...nodes: readonly string[]): Promise<EngineHarness> {
  const harness = await EngineHarness.fromScenario('guests: { 101: { ha: { state: started } } }');
  for (const node of nodes) {
    await harness.recordChanges({ kind: 'ha-maintenance', node });
    await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'node-maintenance', 'enable', node);
  }
  await harness.advance(60_000);
  return harness;
}

test('a cancellation reverts the changes, names its user, and erases the request', async () => {
  const harness = await createInMaintenance('pve3');
  await harness.drive(sendControlRequest(harness.runtime.ports.store, 'stop', 'ada'));
  await cancel(harness);
  assert.deepEqual(harness.events.at(-1), { type: 'run.abandoned', outstanding: [], by: 'ada' });
  assert.deepEqual([harness.world.ha.nodes.get('pve3')?.requested, harness.disk.files.has('control')], [false, false]);
});

for (const [refused, request] of [
  [undefined, 'cancel\n'],
  ['no approval', 'cancel\n\nno approval\n'],
] as const)
  test(`the next process completes a ${refused === undefined ? 'cancellation' : 'refusal'} that was interrupted`, async () => {
    const harness = await createInMaintenance('pve3');
    harness.beforeCommand(/node-maintenance disable/, () => harness.stop());
    await assert.rejects(cancel(harness, refused), { name: 'ProcessStoppedError' });
    assert.equal(harness.disk.files.get('control'), request);
    await harness.resume();
    await cancel(harness);
    assert.deepEqual(harness.events.at(-1), { type: 'run.abandoned', outstanding: [], ...(refused && { refused }) });
  });

test('a handover rejects the bad version before it reverts anything, and leaves its node in maintenance', async () => {
  const harness = await createInMaintenance('pve2', 'pve3');
  await handOver(harness);
  assert.deepEqual(listDoneSteps(harness), ['handover/pve2/reject', 'put-back/pve3/maintenance-off', 'put-back/pve3/return']);
  assert.deepEqual(harness.context.state().temporaryChanges, [{ kind: 'ha-maintenance', node: 'pve2' }]);
  assert.deepEqual(
    harness.listEvents('steps.planned').map(({ wave }) => wave),
    ['handover', 'put-back'],
  );
  const [end] = harness.listEvents('run.abandoned');
  assert.deepEqual([end?.by, end?.handedOver, end?.unhealthy, end?.outstanding.length], ['ada', 'pve2', undefined, 1]);
});

test('a pause interrupts a handover between two steps, and a cancellation once the changes are reverted', async () => {
  for (const [request, name, hasReturned] of [
    ['pause', 'PauseError', false],
    ['stop', 'CancelRequestedError', true],
  ] as const) {
    const harness = await createInMaintenance('pve3');
    harness.beforeCommand(/node-maintenance disable/, () => harness.request(request));
    await assert.rejects(handOver(harness), { name });
    assert.deepEqual([listDoneSteps(harness).includes('put-back/pve3/return'), harness.listEvents('run.abandoned')], [hasReturned, []]);
  }
});

test('a handover waits for the HA guests of a node whose maintenance an interrupted handover has ended', async () => {
  const harness = await createInMaintenance('pve1');
  await harness.finishStep(buildStep('put-back/pve3/maintenance-off', 'maintenance-off', 'pve3'));
  await harness.finishStep(buildStep('put-back/pve2/maintenance-off', 'maintenance-off', 'pve2'));
  await handOver(harness);
  assert.deepEqual(
    listDoneSteps(harness).filter((id) => id.endsWith('/return')),
    ['put-back/pve3/return', 'put-back/pve1/return'],
  );
  assert.equal(harness.world.guest(101).node, 'pve1');
});

test('a handover does not wait for a node that has left maintenance in its own turn', async () => {
  const harness = await createInMaintenance();
  await harness.finishStep(buildStep('pve3/maintenance-off', 'maintenance-off', 'pve3'));
  await harness.finishStep(buildStep('put-back/pve3/protect-off', 'protect-off', 'pve3'));
  await handOver(harness);
  assert.equal(listDoneSteps(harness).at(-1), 'handover/pve2/reject');
});

test('a handover gives each node one return step, which moves only the guests that the rollback does not inherit', async () => {
  const harness = await createInMaintenance('pve1', 'pve3');
  await harness.recordChanges({ kind: 'guest-stopped', guest: 'qemu', vmid: 103, title: 'vm 103', home: 'pve3' });
  await handOver(harness);
  assert.deepEqual(
    harness.listEvents('steps.planned')[1]?.steps.flatMap((step) => ('vmids' in step ? [[step.id, step.vmids]] : [])),
    [
      ['put-back/pve3/return', [103]],
      ['put-back/pve1/return', [103]],
    ],
  );
});

for (const [what, end] of [
  ['cancellation', cancel],
  ['handover', handOver],
] as const)
  test(`a ${what} tries again to unblock an LRM, but only if its node is online and out of maintenance`, async () => {
    const requests: (readonly string[])[] = [];
    const harness = await EngineHarness.create({
      world: { nodes: { pve1: {}, pve2: {}, pve3: {}, pve4: {} }, guests: {} },
      nodes: { planRevertSteps: (changes) => (requests.push(changes.map((change) => Object.values(change).join(' '))), []) },
    });
    harness.world.boot.cutPower(harness.world.node('pve4'), 'power', false);
    await harness.advance(60_000);
    await harness.resume();
    await harness.recordChanges(
      ...['pve1', 'pve3', 'pve4'].map((node) => ({ kind: 'lrm-blocked', node }) as const),
      { kind: 'ha-maintenance', node: 'pve1' },
      { kind: 'noout', node: 'pve3' },
    );
    await end(harness);
    assert.deepEqual([requests.slice(1), harness.listEvents('warned')], [[['lrm-blocked pve3']], []]);
  });

test('journals where the HA guests are before it reverts, and again once they are home', async () => {
  const calls: string[] = [];
  const harness = await EngineHarness.create({
    nodes: {
      recordHaActivity: async (_context, awaitsReturn) => void calls.push(awaitsReturn === true ? 'home' : 'away'),
      planRevertSteps: () => (calls.push('revert'), []),
    },
  });
  await cancel(harness);
  assert.deepEqual(calls, ['away', 'revert', 'revert', 'home']);
});

test('reports unfinished steps, remaining work, damaged guests and unhealthy nodes', async () => {
  const [guest, node] = [
    { subject: 'vm 101', problem: 'it is down' },
    { subject: 'pve2', problem: 'a link is down' },
  ];
  const harness = await EngineHarness.create({
    nodes: { listLostGuests: async () => [guest], listFinalNodeProblems: async () => [node] },
  });
  await harness.startStep(await harness.planStep({ readPartialResult: async () => ({ effect: 'none' }) }));
  await harness.record({ type: 'node.done', machine: 'pve3', packages: 1, rebooted: false, left: ['a reboot is due'] });
  await cancel(harness);
  assert.deepEqual(harness.events.slice(-4), [
    { type: 'step.abandoned', step: 'test/lamp/work', effect: 'none' },
    { type: 'warned', subject: 'vm 101', headline: 'it is down', advice: '' },
    { type: 'warned', subject: 'pve2', headline: 'a link is down', advice: '' },
    {
      type: 'run.abandoned',
      outstanding: [],
      unfinished: [
        { machine: 'pve3', left: ['a reboot is due'] },
        { machine: 'vm 101', left: ['it is down'] },
      ],
      unhealthy: [guest, node],
    },
  ]);
});

for (const [refusal, outcome] of [
  [undefined, 'cancelled'],
  ['no approval', 'failed'],
] as const)
  test(`ends the hooks of a node, and then tells those of the run "${outcome}"`, async () => {
    const harness = await EngineHarness.fromScenario(`
nodes: { pve1: { files: { /usr/local/sbin/pass: "#!/bin/sh" } } }
config: { hooks: { ping: { for: run, after: /usr/local/sbin/pass }, balancer: { for: nodes, after: /usr/local/sbin/pass } } }`);
    await harness.drive(runBeforeHooks(wholeRunSubject, harness.context));
    await harness.drive(beginStepDisruptions(buildStep('pve2/reboot', 'reboot', 'pve2'), harness.context));
    await cancel(harness, refusal);
    assert.deepEqual(
      harness.context.state().hooks.map((call) => `${call.hook} ${call.outcome}`),
      ['balancer cancelled', `ping ${outcome}`],
    );
  });

test("removes the run's finished units, and keeps those that still work or belong to another run", async () => {
  const harness = await EngineHarness.create();
  const shell = getHostShell(harness.context, 'pve2');
  const [working, foreign] = [backupUnitName(103, run), backupUnitName(104, '20260222-0400-1111')];
  await harness.drive(startSystemdJob(shell, backupUnitName(101, run), ['qm', 'snapshot', '102', 'one']));
  for (const unit of [backupUnitName(102, run), foreign]) await harness.drive(startSystemdJob(shell, unit, ['qm', 'start', '999']));
  await harness.advance(60_000);
  harness.world.guest(102).shutdownMs = 'never';
  await harness.drive(startSystemdJob(shell, working, ['qm', 'shutdown', '102', '--timeout', '600']));
  await cancel(harness);
  assert.deepEqual((await harness.drive(runQuery(shell, proxrollUnitsQuery))).map(({ name }) => name).sort(), [working, foreign]);
});

for (const [times, warned] of [
  [1, []],
  [2, ['pve2']],
] as const)
  test(`${times === 1 ? 'retries after one failure' : 'warns after two failures'} to list the units of a node`, async () => {
    const harness = await EngineHarness.create();
    harness.faults.arm({ host: 'pve2', command: 'list-units', times, does: { kind: 'fails', as: 'no-answer', when: 'before' } });
    await cancel(harness);
    assert.deepEqual([harness.listEvents('warned').map(({ subject }) => subject), harness.faults.untriggered], [warned, []]);
  });

const postponed = { code: 'fetch.failed', headline: 'no download', evidence: '', advice: '' } as const;

test('a postponed run reverts its changes and ends', async () => {
  const harness = await createInMaintenance('pve3');
  await harness.drive(endPostponedRun(postponed, harness.context));
  assert.deepEqual(harness.events.at(-1), { type: 'run.abandoned', outstanding: [], postponed });
});

test('a postponed run pauses if it cannot revert a change', async () => {
  const harness = await EngineHarness.create({ nodes: { planRevertSteps: () => [] } });
  await harness.recordChanges({ kind: 'noout', node: 'pve2' }, { kind: 'proxlb', node: 'pve3' });
  const { code, reason } = await harness.driveToPause(endPostponedRun(postponed, harness.context));
  assert.deepEqual([code, reason.evidence], ['undo.failed', 'Ceph noout is set for pve2; ProxLB is stopped on pve3']);
});

test('a postponed run obeys a request to pause before it ends', async () => {
  const harness = await EngineHarness.create();
  await harness.drive(harness.request('pause'));
  assert.equal((await harness.driveToPause(endPostponedRun(postponed, harness.context))).code, 'asked');
});
