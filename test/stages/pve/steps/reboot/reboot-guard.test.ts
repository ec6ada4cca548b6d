import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import { startRebootAlertTimersHandler, stopRebootAlertTimersHandler } from '../../../../../src/stages/pve/steps/reboot/reboot-guard.ts';
import { EngineHarness, type HarnessOptions } from '../../../../engine/harness.ts';

const unit = 'proxroll-guard-20260301-0400-0a84';
const on = { id: 'pve/pve1/guard-on', kind: 'guard-on', machine: 'pve1', why: '', peers: ['pve2', 'pve3'] } as const;
const off = { id: 'pve/pve1/guard-off', kind: 'guard-off', machine: 'pve1', why: '' } as const;
const withMessages: HarnessOptions = { buildRebootAlert: (_state, peer, afterMs) => `${peer} after ${afterMs} ms` };

const arm = (harness: EngineHarness) => harness.drive(startRebootAlertTimersHandler.run(on, {}, harness.context));
const disarm = (harness: EngineHarness) => harness.drive(stopRebootAlertTimersHandler.run(off, {}, harness.context));
const probeArmed = (harness: EngineHarness) => harness.drive(startRebootAlertTimersHandler.probe(on, {}, harness.context));
const probeDisarmed = (harness: EngineHarness) => harness.drive(stopRebootAlertTimersHandler.probe(off, {}, harness.context));
const hasTimers = async (harness: EngineHarness) => (await probeArmed(harness)).yes;

test('journals and starts one timer on each peer, which fires once the reboot and the rejoin are overdue', async () => {
  const harness = await EngineHarness.create({ config: { deadlines: { reboot: 20, rejoin: 5 } } });
  assert.deepEqual(await probeArmed(harness), {
    yes: false,
    evidence: 'the timer that alerts you if the node does not come back is not running on pve2, pve3',
    again: true,
  });
  await arm(harness);
  await arm(harness);
  assert.deepEqual(await probeArmed(harness), { yes: true, detail: 'pve2, pve3' });
  assert.deepEqual(harness.context.state().temporaryChanges, [
    { kind: 'guard', node: 'pve2', awaited: 'pve1', unit },
    { kind: 'guard', node: 'pve3', awaited: 'pve1', unit },
  ]);
  assert.deepEqual(
    harness.changingCommands.map((line) => /--on-active=\S+/.exec(line)?.[0]),
    ['--on-active=1500s', '--on-active=1500s'],
  );
});

const ofOtherNode: readonly TemporaryChange[] = [
  { kind: 'ha-maintenance', node: 'pve3' },
  { kind: 'noout', node: 'pve3', osds: [4] },
  { kind: 'proxlb', node: 'pve1' },
];
const reverted: readonly [what: string, changes: readonly TemporaryChange[], scriptArguments: string][] = [
  ['nothing of other nodes', [], '- -'],
  ['HA maintenance', [{ kind: 'ha-maintenance', node: 'pve1' }], 'ha -'],
  ['noout of the host', [{ kind: 'noout', node: 'pve1' }], '- noout'],
  ['noout of single OSDs', [{ kind: 'noout', node: 'pve1', osds: [0, 1] }], '- osd.0 osd.1'],
];
for (const [what, changes, scriptArguments] of reverted)
  test(`tells the timer to revert ${what}`, async () => {
    const harness = await EngineHarness.create();
    await harness.recordChanges(...ofOtherNode, ...changes);
    await arm(harness);
    assert.equal(harness.changingCommands[0]?.split(' proxroll-guard pve1 20260301-0400-0a84 ')[1], scriptArguments);
  });

test('stores the notifications on each peer, and removes them with the timers', async () => {
  const harness = await EngineHarness.create({ ...withMessages, config: { deadlines: { reboot: 20, rejoin: 5 } } });
  await harness.recordChanges({ kind: 'noout', node: 'pve1' });
  await arm(harness);
  assert.equal(harness.world.node('pve3').files.get(`/run/${unit}`), 'pve3 after 1500000 ms');
  assert.deepEqual(harness.context.state().temporaryChanges[1], { kind: 'guard', node: 'pve2', awaited: 'pve1', unit, hasMessages: true });
  assert.deepEqual(await probeDisarmed(harness), {
    yes: false,
    evidence: 'the timer that reports a failed reboot is still active on pve2, pve3',
    again: true,
  });
  await disarm(harness);
  assert.deepEqual(await probeDisarmed(harness), { yes: true });
  assert.deepEqual([await hasTimers(harness), harness.world.node('pve3').files.has(`/run/${unit}`)], [false, false]);
  assert.equal(harness.context.state().mayHaveAlerted, undefined);
});

test("stores the receivers' CA certificates where curl can read them without root, and removes them", async () => {
  const harness = await EngineHarness.create({ ...withMessages, receiverCertificates: 'PEM' });
  await arm(harness);
  assert.deepEqual([harness.world.node('pve3').files.get(`/run/${unit}-ca`), harness.countCommands(/install -m 644 .*-ca$/)], ['PEM', 2]);
  await disarm(harness);
  assert.equal(harness.world.node('pve3').files.has(`/run/${unit}-ca`), false);
});

for (const [when, flag, removals] of [
  ['the journal says that it was written', { hasMessages: true }, 1],
  ['there never was one', {}, 0],
] as const)
  test(`${removals > 0 ? 'removes' : 'does not remove'} the file with the notifications if ${when}`, async () => {
    const harness = await EngineHarness.create();
    await harness.recordChanges({ kind: 'guard', node: 'pve2', awaited: 'pve1', unit, ...flag });
    await disarm(harness);
    assert.equal(harness.countCommands(/^pve2: rm -f \/run\/proxroll-guard/), removals);
    // No timer was left to stop, as after it has fired.
    assert.equal(harness.context.state().mayHaveAlerted, true);
  });

test('warns, and still starts the timer, if the notifications cannot be stored', async () => {
  const harness = await EngineHarness.create(withMessages);
  harness.faults.arm({ host: 'pve2', command: 'tee', does: { kind: 'exits', exitCode: 1, stdout: '', stderr: 'No space left' } });
  await arm(harness);
  assert.deepEqual([harness.listEvents('warned').map(({ subject }) => subject), await hasTimers(harness)], [['pve2'], true]);
});

test('arms the other peers before it reports one that is unreachable', async () => {
  const harness = await EngineHarness.create(withMessages);
  harness.faults.arm({ host: 'pve2', command: 'tee', does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  await assert.rejects(arm(harness), { name: 'ShellError', host: 'pve2' });
  assert.deepEqual(await probeArmed(harness), {
    yes: false,
    evidence: 'the timer that alerts you if the node does not come back is not running on pve2',
    again: true,
  });
});

test('does not hide a bug behind an unreachable peer', async () => {
  const harness = await EngineHarness.create({ buildRebootAlert: () => assert.fail('a bug') });
  harness.world.cut('pve2', true);
  await assert.rejects(arm(harness), /a bug/);
});

test('names the node if its timers cannot be started or stopped in time', () => {
  const pauses = [startRebootAlertTimersHandler.onTimeout(on, ''), stopRebootAlertTimersHandler.onTimeout(off, '')];
  assert.deepEqual(
    pauses.map(({ code, reason }) => `${code} ${reason.headline.includes('pve1')}`),
    ['guard.failed true', 'guard.failed true'],
  );
});
