import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnreadableStateError } from '../../../../../src/engine/errors/transient-errors.ts';
import { patchRunStages } from '../../../../../src/stages/index.ts';
import { withLrmDeadlockRecovery } from '../../../../../src/stages/pve/steps/ha/lrm-deadlock.ts';
import { buildMachineStep, buildPackageSet } from '../../../../builders/plans.ts';
import { EngineHarness } from '../../../../engine/harness.ts';

const step = { id: 'pve/pve2/upgrade', kind: 'upgrade', machine: 'pve2', why: '', set: buildPackageSet() } as const;
const handler = withLrmDeadlockRecovery({ ...patchRunStages.nodes.steps.upgrade, probe: () => Promise.resolve({ yes: true }) });
const ignored = {
  kind: 'ha-ignored',
  machine: 'vm 102 (db)',
  sid: 'vm:102',
  back: buildMachineStep('guests:ha-on'),
  onBehalfOf: 'pve2',
} as const;
const [ignore, adopt] = ['ignored', 'started'].map((state) => `pve1: ha-manager set vm:102 --state ${state}`);

/** The LRM of pve2 restarts while these services are to leave. */
async function createUpgrade(...moving: readonly string[]): Promise<EngineHarness> {
  const harness = await EngineHarness.fromScenario(
    'guests: { 101: { ha: { state: ignored } }, 102: { ha: {} }, 103: { on: pve2, ha: {} } }',
  );
  await harness.startStep(step);
  const { ha } = harness.world;
  for (const sid of moving) Object.assign(ha.services.find(sid) ?? {}, { state: 'migrate', target: 'pve3' });
  if (moving.length > 0) ha.node('pve2').lrmMode = 'restart';
  return harness;
}

async function probeAt(harness: EngineHarness, ...seconds: readonly number[]): Promise<void> {
  for (const atS of seconds) {
    await harness.advance(Math.max(0, atS * 1000 - harness.elapsedMs));
    assert.deepEqual(await harness.drive(handler.probe(step, {}, harness.context)), { yes: true });
  }
}

function addTask({ faults }: EngineHarness, type: string): void {
  const stdout = `UPID:pve2:1:1:69A3B9C0:${type}:102:root@pam: 0\n`;
  faults.arm({ command: 'tasks/active', times: Infinity, does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
}

test('cancels a move that has stalled for a minute, and hands its guest back once the LRM has restarted', async () => {
  const harness = await createUpgrade('vm:102');
  addTask(harness, 'vncproxy');
  await probeAt(harness, 61, 105);
  assert.equal(harness.changingCommands.length, 0);
  await probeAt(harness, 122);
  assert.deepEqual(
    [harness.changingCommands, harness.world.ha.node('pve2').lrmMode, harness.context.state().temporaryChanges],
    [[ignore, adopt], 'active', []],
  );
  assert.ok(harness.elapsedMs < 180_000);
  assert.match(harness.listEvents('warned')[0]?.headline ?? '', /^the move of vm 102 \(db\) to pve3 is cancelled/);
  assert.deepEqual(
    harness.listEvents('change.made').map(({ change }) => 'back' in change && [change.back.id, change.back.kind, change.back.guest]),
    [['put-back/vm 102 (db)/ha-on', 'guests:ha-on', { kind: 'qemu', vmid: 102 }]],
  );
});

test('leaves a migration alone that has begun', async () => {
  const harness = await createUpgrade('vm:102');
  addTask(harness, 'qmigrate');
  await probeAt(harness, 61, 122);
  assert.deepEqual(harness.changingCommands, []);
});

test("reads HA's state every 15 s from the second minute on, and only if HA is in use", async () => {
  const [harness, withoutHa] = [await createUpgrade(), await EngineHarness.create()];
  await withoutHa.startStep(step);
  harness.context.perRun.stalledHaMoves = { node: 'pve3', readAtMs: 60_000, sinceMsBySid: new Map() };
  for (const one of [harness, withoutHa]) await probeAt(one, 30, 61, 70, 77);
  assert.deepEqual([harness.commands.length, withoutHa.commands.length], [2, 0]);
});

test('hands a guest back after two minutes if the LRM still waits for another', async () => {
  const harness = await createUpgrade('vm:103');
  await harness.recordChanges(ignored);
  Object.assign(harness.world.ha.services.find('vm:102') ?? {}, { requested: 'ignored' });
  await probeAt(harness, 0);
  assert.deepEqual([harness.changingCommands, Math.floor(harness.elapsedMs / 60_000)], [[adopt], 2]);
});

test('keeps the change while HA still ignores the guest', async () => {
  const harness = await createUpgrade();
  await harness.recordChanges({ ...ignored, sid: 'vm:101' });
  harness.faults.arm({ command: 'ha-manager set', does: { kind: 'exits', exitCode: 0, stdout: '', stderr: '' } });
  await assert.rejects(probeAt(harness, 0), UnreadableStateError);
  assert.equal(harness.context.state().temporaryChanges.length, 1);
});

test("overrides no administrator's choice, and undoes no other change", async () => {
  const harness = await createUpgrade();
  const others = [
    { ...ignored, machine: 'vm 101 (web)', sid: 'vm:101', onBehalfOf: 'pve1' },
    { kind: 'guest-moved', vmid: 104, guest: 'qemu', title: 'vm 104', home: 'pve1', to: 'pve3', onBehalfOf: 'pve2' },
  ] as const;
  await harness.recordChanges(ignored, ...others);
  await probeAt(harness, 0);
  assert.deepEqual([harness.changingCommands, harness.context.state().temporaryChanges], [[], others]);
});
