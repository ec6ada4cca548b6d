import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Runtime } from '../../../src/engine/context/runtime.ts';
import { previewGuestRollback, specifyGuestRollback } from '../../../src/engine/start-and-resume/begin-guest-rollback.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import { buildStoppedChange } from '../../../src/stages/pve/guest-decisions/power.ts';
import type { GuestTurn } from '../../stages/os-patching/guest-turn.ts';
import { createUpdatedGuest } from '../../stages/os-patching/requested-rollback/updated-guest.ts';

const first = 'proxroll-20260201-0400-0000';

/** Returns the refusal, which the preview and the run must agree on. */
async function refuse({ harness }: GuestTurn, guest: string, runtime: Runtime = harness.runtime): Promise<readonly string[]> {
  const finding = await harness.drive(specifyGuestRollback(runtime, { guest }));
  assert.deepEqual(await harness.drive(previewGuestRollback(runtime, { guest }, [])), finding);
  return 'check' in finding ? [finding.headline, finding.evidence, String(finding.advice)] : assert.fail('it is not refused');
}

test('specifies the rollback of a guest by its name, to the named snapshot', async () => {
  const { harness } = await createUpdatedGuest({ nights: ['snapshot', 'snapshot'] });
  const spec = await harness.drive(specifyGuestRollback(harness.runtime, { guest: 'shop', snapshot: first }));
  assert.ok('purpose' in spec && spec.purpose.kind === 'guest-rollback');
  assert.deepEqual([spec.purpose.rollback.guest.vmid, spec.purpose.rollback.snapshot], [120, first]);
});

test('previews a plan with only that guest, and changes nothing', async () => {
  const { harness } = await createUpdatedGuest({ yaml: 'due: [pve1]' });
  const planned = await harness.drive(previewGuestRollback(harness.runtime, { guest: '120' }, []));
  assert.ok('plan' in planned);
  const { rollback, plan } = planned;
  assert.deepEqual([rollback.snapshot, plan.nodePlans, plan.machines?.map(({ machine }) => machine)], [first, [], ['ct 120 (shop)']]);
  assert.deepEqual(harness.changingCommands, []);
});

test('refuses a name that is neither a node nor a guest', async () => {
  assert.deepEqual(await refuse(await createUpdatedGuest(), 'wiki'), [
    'no node, guest or machine matches wiki',
    '',
    'give a name or a VMID; to list the machines: proxroll updates',
  ]);
});

test('does not choose between guests of the same name', async () => {
  const turn = await createUpdatedGuest();
  Object.assign(turn.harness.world.guest(121), { name: 'shop' });
  await turn.harness.advance(20_000);
  assert.deepEqual(await refuse(turn, 'shop'), [
    'the name shop is ambiguous',
    'it can mean ct 120 (shop) and vm 121 (shop)',
    'use one of these instead: 120, 121',
  ]);
});

test('refuses if the guests cannot be listed', async () => {
  const turn = await createUpdatedGuest();
  const { runtime, context } = turn.harness;
  const discover = () => Promise.resolve({ ...context.getClusterState(), guests: unknownValue('no quorum') });
  const blind = { ...runtime, stages: { ...runtime.stages, nodes: { ...runtime.stages.nodes, discover } } };
  assert.deepEqual(await refuse(turn, 'shop', blind), ['the guests cannot be listed', 'no quorum', 'proxroll check']);
});

test('refuses a guest that a paused run has reserved', async () => {
  const turn = await createUpdatedGuest();
  const { harness } = turn;
  const change = buildStoppedChange({ kind: 'lxc', vmid: 120, title: 'ct 120 (shop)', node: 'pve2' });
  await harness.record(
    { type: 'change.made', change },
    { type: 'run.paused', code: 'window.closed', headline: 'it waits', evidence: '', advice: '' },
  );
  const finding = await harness.drive(previewGuestRollback(harness.runtime, { guest: 'shop' }, []));
  assert.match('check' in finding ? finding.evidence : 'it is planned', /^it waits for /);
});

test('asks the stage that can roll a guest back, and treats the lack of one as a bug', async () => {
  const { harness } = await createUpdatedGuest();
  const { stages } = harness.runtime;
  const specify = (later: typeof stages.later) =>
    harness.drive(specifyGuestRollback({ ...harness.runtime, stages: { ...stages, later } }, { guest: 'shop' }));
  const others = stages.later.filter((stage) => stage.resolveRollback === undefined);
  assert.ok('purpose' in (await specify([...others, ...stages.later])));
  await assert.rejects(specify(others), /no stage can roll a guest back/);
});
