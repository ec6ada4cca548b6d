import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { admitConfiguredHooks, admitNodeSteps, admitRevisedPlan, getAdmittedPlan } from '../../../src/engine/approval/admit-revision.ts';
import type { NodePlan, Plan } from '../../../src/model/plan/plan.ts';
import type { MachineStep, RestartCephStep, Step } from '../../../src/model/plan/step.ts';
import { wholeRunSubject } from '../../../src/model/hooks/hook.ts';
import { secretPlaceholder } from '../../../src/model/secrets/redact.ts';
import { admitCephRestarts } from '../../../src/stages/pve/rollout/admit-turn.ts';
import { buildNodeStep, buildPackageSet, buildTestMachinePlan, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';
import { withPlainText } from '../../support/plain-text.ts';

const guests = { 120: { kind: 'lxc', name: 'dns', on: 'pve2' }, 110: { kind: 'lxc', name: 'ca', on: 'pve2' } };
const { world } = parseScenario(
  JSON.stringify({ intent: 'It must run', world: 'three-nodes', due: ['pve2'], guests, expect: { run: 'finished' } }),
  'scenario.yaml',
);
const bound = { approved: 'e1ff2239af0f' };
const drain: Step = { id: 'pve/pve2/drain', kind: 'drain', machine: 'pve2', why: '' };
const ca = { vmid: 110, title: 'ct 110 (ca)', effect: 'restart' } as const;
const dns = { vmid: 120, title: 'ct 120 (dns)', effect: 'restart' } as const;
const shutDownDb = { guests: { policy: { 102: 'shutdown' } } };
const node = (changes: Partial<NodePlan> = {}): Plan => buildTestPlan({ nodePlans: [buildTestNodePlan(changes)] });
const withRemoval = { set: buildPackageSet({ removals: ['libold1'] }) };

async function createRun(plan: Plan, began: object = {}, config: object = {}): Promise<EngineHarness> {
  const harness = await EngineHarness.create({ world, began, config });
  await harness.record({ type: 'plan.made', plan });
  harness.events.length = 0;
  return harness;
}

test('a run without a plan has nothing to revise', async () => {
  const { context } = await EngineHarness.create();
  assert.throws(() => getAdmittedPlan(context), /the run has no plan yet/);
});

test('journals a revision only if it differs from the plan', async () => {
  const harness = await createRun(node(), bound);
  await harness.drive(admitRevisedPlan(node(), harness.context));
  const smaller = node({ set: buildPackageSet({ changes: [] }) });
  await harness.drive(admitRevisedPlan(smaller, harness.context));
  assert.deepEqual(harness.events, [{ type: 'plan.revised', plan: smaller, added: [] }]);
  assert.deepEqual(harness.context.state().plan, smaller);
});

test('warns of other packages, and journals everything else that a revision adds', async () => {
  const harness = await createRun(node(), {}, { on_repository_change: 'continue' });
  const revised = node({ ...withRemoval, disrupts: [dns] });
  await harness.drive(admitRevisedPlan(revised, harness.context));
  const headline = 'the available updates differ from the plan; added: -libold1; no longer pending: none';
  assert.deepEqual(harness.events, [
    { type: 'warned', subject: 'pve2', headline, advice: '', isPlanChange: true },
    { type: 'plan.revised', plan: revised, added: ['pve2: restarts ct 120 (dns)'] },
  ]);
});

test('a pause shows every difference, offers its id and leaves the plan as it is', async () => {
  const harness = await createRun(node(), bound);
  const { code, reason } = await harness.driveToPause(admitRevisedPlan(node({ ...withRemoval, disrupts: [dns] }), harness.context));
  const evidence = 'pve2: added: -libold1; no longer pending: none; pve2: restarts ct 120 (dns)';
  const id = reason.acceptable?.[0]?.id;
  assert.equal(code, 'plan.moved');
  assert.deepEqual(withPlainText(reason), {
    headline: 'the run would now do more than its plan announced',
    evidence,
    advice: `to continue with these changes: proxroll resume --accept ${id}; or end the run: proxroll cancel`,
    acceptable: [{ id, subject: 'plan', headline: evidence }],
  });
  assert.deepEqual(harness.events, []);
});

test('a pause for a withdrawn update also names on_repository_change', async () => {
  const harness = await createRun(node());
  const { reason } = await harness.driveToPause(admitRevisedPlan(node({ set: buildPackageSet({ changes: [] }) }), harness.context, 'pve2'));
  assert.equal(reason.headline, 'the pending updates on pve2 have changed since the plan was made');
  assert.equal(reason.evidence, 'added: none; no longer pending: nano=8.4-2');
  assert.match(String(reason.advice), /set "on_repository_change: continue", then: proxroll resume; or end the run/);
});

test('journals that a guest which was to migrate live is now shut down, and the hook that this runs', async () => {
  const plan = node({ guests: [{ vmid: 102, title: 'vm 102 (db)', method: 'live-migration' }], disrupts: [ca, dns] });
  const plain = await createRun(plan, {}, shutDownDb);
  await plain.drive(admitNodeSteps('pve2', [drain], plain.context.getClusterState(), plain.context));
  assert.deepEqual(plain.listEvents('plan.revised')[0]?.added, ['pve2: shuts down vm 102 (db)']);
  const hooked = await createRun(node({ disrupts: [ca, dns] }), bound, { hooks: { note: { for: 'nodes', before: '/bin/note' } } });
  const { reason } = await hooked.driveToPause(admitNodeSteps('pve2', [drain], hooked.context.getClusterState(), hooked.context));
  assert.equal(reason.evidence, 'hook note: runs around pve2; before: /bin/note');
});

test('admits the configured hooks for the run and for the unfinished machines that the plan names', async () => {
  const hooks = Object.fromEntries(['run', 'nodes', 'guests', 'machines'].map((name) => [name, { for: name, before: '/bin/note' }]));
  const upgrade: MachineStep = { id: 'machines/nas/upgrade', kind: 'machines:upgrade', machine: 'nas', why: '', awaited: '' };
  const plan = buildTestPlan({
    nodePlans: [
      buildTestNodePlan({ node: 'pve3', steps: [{ ...drain, machine: 'pve3' }] }),
      buildTestNodePlan({ steps: [drain], disrupts: [dns] }),
    ],
    machines: [buildTestMachinePlan({ machine: 'nas', steps: [upgrade] })],
  });
  const harness = await createRun(plan, {}, { hooks });
  await harness.record({ type: 'node.done', machine: 'pve3', packages: 1, rebooted: false, left: [] });
  await harness.drive(admitConfiguredHooks(harness.context));
  assert.deepEqual(
    harness.context.state().plan?.hooks?.map(({ name, subjects }) => [name, ...subjects]),
    [
      ['run', 'the run'],
      ['nodes', 'pve2'],
      ['guests', 'ct 120 (dns)'],
      ['machines', 'nas'],
    ],
  );
});

test('a bound run restarts only the Ceph daemons that its plan or a planned reboot covers', async () => {
  const restart = (...ids: readonly string[]) =>
    buildNodeStep('restart-ceph', {
      id: 'pve/pve2/restart-osds',
      machine: 'pve2',
      daemons: ids.map((id) => ({ type: 'osd', id, host: 'pve2' })),
    }) as RestartCephStep;
  const harness = await createRun(node({ steps: [restart('2')] }), bound);
  await harness.drive(admitCephRestarts([restart('2')], harness.context));
  const { reason } = await harness.driveToPause(admitCephRestarts([restart('2', '3')], harness.context));
  assert.equal(reason.evidence, 'pve2: restarts the Ceph daemon osd.3');
  const rebooting = await createRun(node({ steps: [buildNodeStep('reboot')] }), bound);
  await rebooting.drive(admitCephRestarts([restart('2')], rebooting.context));
  assert.deepEqual(
    rebooting.context.state().plan?.nodePlans[0]?.steps.map(({ kind }) => kind),
    ['reboot', 'restart-ceph'],
  );
});

test('a pause for the packages of several machines says which machine gets which', async () => {
  const harness = await createRun(buildTestPlan({ machines: [buildTestMachinePlan()] }));
  const revised = { ...node(withRemoval), machines: [buildTestMachinePlan({ set: buildPackageSet() })] };
  const { code, reason } = await harness.driveToPause(admitRevisedPlan(revised, harness.context));
  assert.equal(code, 'plan.moved');
  assert.equal(reason.headline, 'the pending updates on pve2 and ct 201 (dns) have changed since the plan was made');
  assert.equal(reason.evidence, 'pve2: added: -libold1; no longer pending: none; ct 201 (dns): added: nano=8.4-2; no longer pending: none');
});

test('drops a hook that has left the configuration from the plan, unless all its machines are done', async () => {
  const planHook = (name: string, ...subjects: readonly string[]) => ({ name, before: ['/bin/note'], subjects });
  const hooks = [planHook('kept', 'pve2'), planHook('removed', 'pve3', 'pve2'), planHook('finished', 'pve3')];
  const harness = await createRun(buildTestPlan({ hooks }), {}, { hooks: { kept: { for: 'machines', before: '/bin/note' } } });
  await harness.drive(admitConfiguredHooks(harness.context));
  assert.deepEqual(harness.listEvents('plan.revised')[0]?.added, ['hook removed: no longer runs']);
});

test('pauses if a due "after" command has left the configuration, and gives it up only once that is accepted', async () => {
  const harness = await createRun(buildTestPlan({ hooks: [{ name: 'mute', before: ['/bin/note'], subjects: ['pve2'] }] }));
  const call = {
    hook: 'mute',
    phase: 'after',
    subject: wholeRunSubject,
    command: ['/bin/note', secretPlaceholder],
    timeoutMs: 1000,
  } as const;
  await harness.recordChanges({ kind: 'hook', node: 'pve1', call });
  const { code, reason } = await harness.driveToPause(admitConfiguredHooks(harness.context));
  assert.deepEqual(
    [code, reason.headline, reason.evidence],
    [
      'plan.moved',
      'the run can no longer undo what a hook has done',
      'hook mute: its "after" command is due for the run, but is no longer configured',
    ],
  );
  assert.equal(harness.context.state().temporaryChanges.length, 1);
  const accepted = (reason.acceptable ?? []).map((finding) => ({ ...finding, atMs: 0 }));
  await harness.record({ type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test', accepted });
  await harness.drive(admitConfiguredHooks(harness.context));
  assert.deepEqual(harness.context.state().temporaryChanges, []);
  assert.equal(harness.listEvents('warned').at(-1)?.advice, 'undo what the hook did by hand');
});
