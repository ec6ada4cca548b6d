import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StepNotAllowedError } from '../../../../../src/engine/errors/transient-errors.ts';
import type { RunEvent } from '../../../../../src/model/run/event.ts';
import { toPauseReason } from '../../../../../src/model/run/pause.ts';
import { getTemporaryChangeLabel } from '../../../../../src/model/run/temporary-change.ts';
import { drainHandler, stopGuestsHandler } from '../../../../../src/stages/pve/steps/drain/drain.ts';
import { EngineHarness, runInlineScenario } from '../../../../engine/harness.ts';
import { buildTestNodePlan, buildTestPlan } from '../../../../builders/plans.ts';

const drain = { id: 'pve/pve2/drain', kind: 'drain', machine: 'pve2', why: '' } as const;
const stopGuests = { id: 'pve/pve2/stop-guests', kind: 'stop-guests', machine: 'pve2', why: '' } as const;
const shutdownPolicy = 'guests: { policy: { 102: shutdown } }';

async function runDrain(harness: EngineHarness): Promise<void> {
  await harness.startStep(drain);
  await harness.drive(drainHandler.run(drain, {}, harness.context));
}

async function runStopGuests(harness: EngineHarness): Promise<void> {
  await harness.startStep(stopGuests);
  await harness.drive(stopGuestsHandler.run(stopGuests, {}, harness.context));
}

const isDrained = async (harness: EngineHarness) => (await harness.drive(drainHandler.probe(drain, {}, harness.context))).yes;
const describeGuest = ({ world }: EngineHarness, vmid = 102) => `${world.guest(vmid).status} on ${world.guest(vmid).node}`;

test('empties the node, and verifies that without another query', async () => {
  const harness = await EngineHarness.create();
  assert.equal(await isDrained(harness), false);
  await runDrain(harness);
  const commands = harness.commands.length;
  assert.deepEqual([describeGuest(harness), await isDrained(harness), harness.commands.length - commands], ['running on pve3', true, 0]);
  await harness.resume();
  assert.equal(await isDrained(harness), true);
});

test('forgets the result of an earlier drain when it begins again', async () => {
  const harness = await EngineHarness.fromScenario('config: { guests: { policy: { 150: block } } }');
  await runDrain(harness);
  harness.world.addGuest(150, { on: 'pve2' });
  await harness.advance(20_000);
  await assert.rejects(runDrain(harness), { code: 'drain.refused' });
  assert.equal(await isDrained(harness), false);
});

for (const [ageS, isRead] of [
  [30, false],
  [90, true],
] as const)
  test(`${isRead ? 'reads' : 'does not read'} the whole cluster again after ${ageS} s`, async () => {
    const harness = await EngineHarness.fromScenario('guests: { 102: { status: stopped } }');
    const { takenAtMs } = harness.context.getClusterState();
    await harness.advance(ageS * 1000);
    await runDrain(harness);
    assert.equal(harness.context.getClusterState().takenAtMs !== takenAtMs, isRead);
  });

test('follows a running migration to its end before it pauses for the deadline, and starts no other', async () => {
  const harness = await EngineHarness.fromScenario(`
guests: { 102: { memory: 48GiB }, 104: { on: pve2 } }
config: { deadlines: { drain: 1 }, limits: { moves_at_once: 1 } }`);
  await harness.startStep(drain);
  const { code, reason } = await harness.driveToPause(drainHandler.run(drain, {}, harness.context));
  assert.deepEqual([code, describeGuest(harness), describeGuest(harness, 104)], ['drain.deadline', 'running on pve3', 'running on pve2']);
  assert.match(reason.evidence, /vm 102 \(db\)[^;]*$/);
  assert.match(String(reason.advice), /off pve2.*; then: proxroll resume$/);
});

test('names the moves that the HA manager has failed at when the deadline passes', async () => {
  const harness = await EngineHarness.fromScenario(
    'guests: { 102: { ha: {} } }\nconfig: { deadlines: { drain: 1 }, attempts: { guest: 10 } }',
  );
  harness.world.guest(102).refusal = 'the bridge is missing';
  await harness.recordChanges({ kind: 'ha-maintenance', node: 'pve2' });
  await harness.startStep(drain);
  const { code, reason } = await harness.driveToPause(drainHandler.run(drain, {}, harness.context));
  assert.equal(code, 'drain.deadline');
  assert.match(reason.evidence, /; .*the bridge is missing/);
  assert.match(String(reason.advice), /guests.policy.102: shutdown\); then: proxroll resume$/);
});

test('asks Proxmox VE about the waiting guests while the first one moves, and avoids a target that it refuses', async () => {
  const harness = await EngineHarness.fromScenario(`
guests: { 102: { unavailable: { pve3: [shared] } }, 104: { on: pve2 } }
config: { limits: { moves_at_once: 1 } }`);
  let asked = 0;
  harness.beforeCommand(/qm migrate/, () => (asked = harness.countCommands(/pvesh get \S+\/migrate/)));
  await runDrain(harness);
  assert.deepEqual([asked, describeGuest(harness), harness.listEvents('guest.stays')], [2, 'running on pve1', []]);
});

test('does not interrupt a guest that the approved plan does not name', async () => {
  const harness = await EngineHarness.fromScenario(`config: { ${shutdownPolicy} }`, { began: { approved: 'abcdef012345' } });
  await harness.record({ type: 'plan.made', plan: buildTestPlan({ nodePlans: [buildTestNodePlan({ steps: [drain], disrupts: [] })] }) });
  await assert.rejects(runDrain(harness), { code: 'plan.moved' });
  assert.equal(describeGuest(harness), 'running on pve2');
});

test('does not move a guest if the administrator pauses while it is being checked', async () => {
  const harness = await EngineHarness.create();
  harness.beforeCommand(/pvesh get \S+\/migrate/, () => harness.request('pause'));
  await assert.rejects(runDrain(harness), { code: 'asked' });
  assert.equal(describeGuest(harness), 'running on pve2');
});

test('observes a guest again after its hook, and leaves it alone if the hook has moved it', async () => {
  const harness = await EngineHarness.fromScenario(`
nodes: { pve1: { files: { /usr/local/sbin/wait: "#!/bin/sh\\nsleep 30\\n" } } }
config: { ${shutdownPolicy}, hooks: { wait: { for: guests, before: /usr/local/sbin/wait } } }`);
  harness.beforeCommand(/sbin\/wait/, () => harness.world.guests.place(harness.world.guest(102), 'pve3'));
  await runDrain(harness);
  assert.deepEqual([describeGuest(harness), harness.countCommands(/qm shutdown/)], ['running on pve3', 0]);
});

test('shuts down the remaining guests before the reboot', async () => {
  const harness = await EngineHarness.fromScenario(`config: { ${shutdownPolicy} }`);
  const probe = async () => (await harness.drive(stopGuestsHandler.probe(stopGuests, {}, harness.context))).yes;
  const before = await probe();
  await runStopGuests(harness);
  assert.deepEqual([before, await probe(), describeGuest(harness)], [false, true, 'stopped on pve2']);
});

test('keeps the remaining guests running while the node could not boot', async () => {
  const harness = await EngineHarness.fromScenario(`
nodes: { pve2: { files: { /etc/fstab: "UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/backup ext4 defaults 0 2\\n" } } }
config: { ${shutdownPolicy} }`);
  await assert.rejects(runStopGuests(harness), { code: 'check.blocked', message: /\/mnt\/backup/ });
  assert.equal(describeGuest(harness), 'running on pve2');
});

test('keeps the remaining guests running if an alert has begun to fire since the step was allowed', async () => {
  const harness = await EngineHarness.fromScenario(`
alertmanager: 192.0.2.9:9093
config: { ${shutdownPolicy}, alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }`);
  harness.world.alertmanager?.setFiring('DiskFailing', 'nas:9100', true);
  await assert.rejects(runStopGuests(harness), StepNotAllowedError);
  assert.equal(describeGuest(harness), 'running on pve2');
});

test('names the node and the way forward at a timeout', () => {
  const { code, reason } = stopGuestsHandler.onTimeout(stopGuests, 'vm 102 is running');
  assert.deepEqual(
    [code, toPauseReason(reason, 'proxroll resume')],
    [
      'drain.deadline',
      {
        headline: 'timed out while moving guests off pve2',
        evidence: 'vm 102 is running',
        advice: 'migrate the remaining guests off pve2 manually; then: proxroll resume',
      },
    ],
  );
});

test('keeps the remaining guests running if the node may no longer reboot', async () => {
  const harness = await EngineHarness.fromScenario(`config: { ${shutdownPolicy}, nodes: { pve2: { reboot: never } } }`);
  await assert.rejects(runStopGuests(harness), { code: 'check.blocked', message: /reboot is never/ });
  assert.equal(describeGuest(harness), 'running on pve2');
});

for (const [what, act] of [
  ['drains', runDrain],
  ['verifies', isDrained],
] as const)
  test(`reads again where the storage servers are before it ${what} a node, if that was unreadable`, async () => {
    const harness = await EngineHarness.fromScenario('guests: { 102: { status: stopped } }');
    const { context } = harness;
    harness.faults.arm({ command: 'storage.cfg', does: { kind: 'exits', exitCode: 2, stdout: '', stderr: 'Input/output error' } });
    assert.equal((await harness.drive(context.refreshClusterState())).storageServers, undefined);
    await act(harness);
    assert.notEqual(context.getClusterState().storageServers, undefined);
  });

test('does not repeat a request for HA maintenance while a backup server on the node is in use', async () => {
  const harness = await EngineHarness.fromScenario(`
guests:
  102: { status: stopped }
  110:
    { name: pbs, kind: lxc, on: pve2, ha: {}, inside: { product: pbs, services: [proxmox-backup.service, proxmox-backup-proxy.service],
      stores: { tank: '' }, work: [{ task: backup, of: 'tank:host/laptop', after: 0s, for: 20m }] } }
config: { deadlines: { drain: 1 }, machines: { backup: { kind: pbs, vmid: 110, name: pbs } } }`);
  await harness.recordChanges({ kind: 'ha-maintenance', node: 'pve2' });
  await assert.rejects(runDrain(harness), { code: 'drain.deadline' });
  assert.equal(harness.countCommands(/node-maintenance enable/), 0);
});

test('keeps the remaining guests running if the run has lost the cluster lock', async () => {
  const harness = await EngineHarness.fromScenario(`config: { ${shutdownPolicy} }`, { holdsClusterLock: false });
  await assert.rejects(runStopGuests(harness), {
    message: /Next: check whether another proxroll process took the lock; then: proxroll resume$/,
  });
  assert.equal(describeGuest(harness), 'running on pve2');
});

test('moves no guest if another node has gone down since the outdated facts were read', async () => {
  const harness = await EngineHarness.fromScenario('{}');
  harness.world.boot.cutPower(harness.world.node('pve3'), 'power', false);
  await harness.advance(90_000);
  await harness.startStep(drain);
  const { code, reason } = await harness.driveToPause(drainHandler.run(drain, {}, harness.context));
  assert.deepEqual([code, describeGuest(harness)], ['check.blocked', 'running on pve2']);
  assert.match(reason.headline, /pve3 is offline/);
});

test('journals an HA guest as stopped only when it is shut down', async () => {
  const { events } = await runInlineScenario(`
intent: The guest must still run while its node enters HA maintenance
world: three-nodes
due: [pve2]
guests: { 102: { ha: {} } }
config: { ${shutdownPolicy} }
expect: { run: finished }`);
  const changes = events.flatMap((event) => (event.type === 'change.made' ? [getTemporaryChangeLabel(event.change)] : []));
  assert.deepEqual(
    changes.filter((label) => /^vm 102|maintenance/.test(label)),
    ['vm 102 (db) ignored by HA on pve2', 'pve2 maintenance', 'vm 102 (db) stopped on pve2'],
  );
});

const guestLeft = (from: string, hasArrived: boolean): readonly RunEvent[] => {
  const guest = { vmid: 104, title: 'vm 104' };
  return [
    { type: 'guest.leaving', ...guest, kind: 'qemu', from, to: 'pve1', how: 'live-migration' },
    hasArrived
      ? { type: 'guest.arrived', ...guest, on: 'pve1', tookMs: 0 }
      : { type: 'guest.stays', ...guest, on: from, detail: 'it failed' },
  ];
};
const nodeStep = (kind: 'maintenance-on' | 'upgrade', isDone = true): readonly RunEvent[] => {
  const id = `pve/pve2/${kind}`;
  const events: readonly RunEvent[] = [
    { type: 'steps.planned', wave: 'before:pve2', steps: [{ ...drain, id }] },
    { type: 'step.started', step: id, why: '', remembered: {} },
    { type: 'step.done', step: id, how: 'ran', tookMs: 0 },
  ];
  return isDone ? events : events.slice(0, 1);
};

for (const [what, events, isChecked] of [
  ['a guest has left', guestLeft('pve2', true), false],
  ['the only move has failed', guestLeft('pve2', false), true],
  ['a guest has left another node', guestLeft('pve3', true), true],
  ['HA maintenance has begun', nodeStep('maintenance-on'), false],
  ['the node is upgraded', nodeStep('upgrade'), false],
  ['the upgrade is only planned', nodeStep('upgrade', false), true],
] as const)
  test(`${isChecked ? 'checks' : 'does not check'} the other nodes again if ${what}`, async () => {
    const harness = await EngineHarness.fromScenario('nodes: { pve4: { memory: 4GiB } }\nguests: { 102: { memory: 1GiB } }');
    await harness.record(...events);
    harness.world.boot.cutPower(harness.world.node('pve4'), 'power', false);
    await harness.advance(90_000);
    if (isChecked) await assert.rejects(runDrain(harness), { code: 'check.blocked' });
    else await runDrain(harness);
    assert.equal(harness.world.guest(102).node === 'pve2', isChecked);
  });

for (const [what, isInterrupted, isRead] of [
  ['trusts the checks that have just been made', false, false],
  ['repeats the checks that an interrupted process has made', true, true],
] as const)
  test(what, async () => {
    const harness = await EngineHarness.fromScenario('guests: { 102: { memory: 1GiB } }');
    if (isInterrupted) await harness.startStep(drain);
    await harness.advance(isInterrupted ? 16_000 : 3000);
    const { takenAtMs } = harness.context.getClusterState();
    await runDrain(harness);
    assert.equal(harness.context.getClusterState().takenAtMs !== takenAtMs, isRead);
  });

for (const [step, announced] of [
  [drain, ['vm 102 (db)']],
  [{ ...drain, sparesStopped: true }, []],
] as const)
  test(`${announced.length > 0 ? 'announces the reboot before it shuts a guest down' : 'announces nothing if it spares such guests'}`, async () => {
    const harness = await EngineHarness.fromScenario(`config: { ${shutdownPolicy} }`);
    Object.assign(harness.runtime, { flushNotifications: () => Promise.resolve() });
    const reboot = { id: 'pve/pve2/reboot', kind: 'reboot', machine: 'pve2', why: '' } as const;
    await harness.record({ type: 'steps.planned', wave: 'after:pve2', steps: [reboot] });
    await harness.startStep(step);
    await harness.drive(drainHandler.run(step, {}, harness.context));
    assert.deepEqual(
      harness.listEvents('reboot.announced').flatMap(({ stopping }) => stopping.map(({ title }) => title)),
      announced,
    );
  });

test('gives a remedy for each guest that is left at the deadline', async () => {
  const harness = await EngineHarness.fromScenario('guests: { 104: { on: pve2 } }\nconfig: { deadlines: { drain: 1 } }');
  for (const vmid of [102, 104]) harness.world.guest(vmid).lock = 'backup';
  await assert.rejects(runDrain(harness), { message: /qm unlock 102; make sure .* qm unlock 104; then: proxroll resume$/ });
});

const move = (vmid: number, from: string) => ({ vmid, title: `vm ${vmid}`, from, to: 'pve1', bytes: 0 });

for (const [what, node, out, hosts] of [
  ['moves one of its VMs to make room', 'pve2', [move(102, 'pve2'), move(103, 'pve3')], ['pve2', 'pve3']],
  ['moves other VMs', 'pve2', [move(103, 'pve1'), move(104, 'pve3')], ['pve2']],
  ['moves its VM only in its own turn', 'pve3', [move(103, 'pve3')], ['pve2']],
] as const)
  test(`${hosts.length > 1 ? 'asks' : 'does not ask'} another node with a newer QEMU for started VMs if the plan ${what}`, async () => {
    const newer = '{ installed: { pve-qemu-kvm: 11.1.3-1 }, pending: [] }';
    const harness = await EngineHarness.fromScenario(`nodes: { pve2: ${newer}, pve3: ${newer} }\nguests: { 102: { memory: 1GiB } }`);
    await harness.record({ type: 'plan.made', plan: buildTestPlan({ nodePlans: [buildTestNodePlan({ node, out })] }) });
    harness.beforeCommand(/\.pid/, () => harness.request('pause'));
    await assert.rejects(runDrain(harness), { code: 'asked' });
    const asked = harness.commands.flatMap((line) => (line.includes('*.pid') ? line.slice(0, 4) : []));
    assert.deepEqual([...new Set(asked)].sort(), hosts);
  });

test('announces the reboot only after the guest that was stuck has stopped', async () => {
  const yaml = 'guests: { 104: { on: pve2 } }\nconfig: { guests: { policy: shutdown } }';
  const harness = await EngineHarness.fromScenario(yaml, { began: { trigger: 'timer' } });
  Object.assign(harness.runtime, { flushNotifications: () => Promise.resolve() });
  const failedDrain = { atMs: 0, headline: '', advice: '', guests: [{ vmid: 104, method: 'shutdown' }] };
  harness.context.perRun.machineRecords = Promise.resolve([{ title: 'pve2', failedDrain }]);
  await harness.record({
    type: 'steps.planned',
    wave: 'after:pve2',
    steps: [{ id: 'pve/pve2/reboot', kind: 'reboot', machine: 'pve2', why: '' }],
  });
  await runDrain(harness);
  const order = harness.events.filter(({ type }) => type === 'guest.leaving' || type === 'reboot.announced');
  assert.deepEqual(
    order.map((event) => ('vmid' in event ? event.vmid : event.type)),
    [104, 'reboot.announced', 102],
  );
});

test('deletes the kept snapshot of a planned guest before it asks whether the guest can move', async () => {
  const harness = await EngineHarness.fromScenario(`
storages: { thin: { type: lvmthin, content: images } }
guests: { 102: { storage: thin } }
config: { guests: { policy: { 102: migrate-with-disks } } }`);
  const [run, name] = ['20260228-0400-0000', 'proxroll-20260228-0400-0000'];
  const copy = {
    run,
    name,
    atMs: Date.UTC(2026, 1, 28, 4),
    state: 'kept',
    retention: { reason: 'verified-update', untilMs: Date.UTC(2026, 2, 3) },
  };
  const machines = [{ title: 'vm 102 (db)', guest: { kind: 'qemu', vmid: 102, name: 'db' }, copies: [copy] }];
  harness.disk.files.set('inventory/machines.json', JSON.stringify({ machines }));
  await harness.runByHand('pve2', 'qm', 'snapshot', '102', name);
  await harness.resume();
  const out = [{ vmid: 102, title: 'vm 102 (db)', from: 'pve2', to: 'pve3', bytes: 1 }];
  const nodePlans = [buildTestNodePlan({ node: 'pve3' }), buildTestNodePlan({ node: 'pve2', steps: [drain], out })];
  await harness.record({ type: 'plan.made', plan: buildTestPlan({ nodePlans }) });
  let snapshots: readonly string[] | undefined;
  harness.beforeCommand(/pvesh get \S+\/migrate/, () => (snapshots = [...harness.world.guest(102).snapshots]));
  await runDrain(harness);
  assert.deepEqual([describeGuest(harness), snapshots], ['running on pve3', []]);
});
