import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import type { Step } from '../../../../src/model/plan/step.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../../../src/model/query-result.ts';
import type { GuestOperation } from '../../../../src/model/run/event.ts';
import type { GuestAction } from '../../../../src/stages/pve/guest-decisions/actions.ts';
import { evaluate } from '../../../../src/stages/pve/migration/observe.ts';
import { performGuestAction } from '../../../../src/stages/pve/migration/perform.ts';
import { beginRound, createSession, type Round, type SessionOptions } from '../../../../src/stages/pve/migration/session.ts';
import { EngineHarness } from '../../../engine/harness.ts';

const guests = `
guests:
  110: { kind: lxc, name: dns, on: pve2 }
  111: { name: slow, on: pve2, config: { startup: 'down=600' } }
  112: { name: fast, on: pve2, config: { startup: 'down=5' } }
  113: { name: managed, on: pve2, ha: {} }`;

interface Fixture {
  readonly harness: EngineHarness;
  readonly round: Round;
  readonly perform: (action: GuestAction) => Promise<void>;
  readonly getGuest: (vmid: number) => GuestFacts;
}

async function createFixture(yaml = '', options: SessionOptions = {}): Promise<Fixture> {
  const harness = await EngineHarness.fromScenario(`${guests}\n${yaml}`);
  const round = beginRound(createSession(harness.context, options));
  const all = valueOrDefault(harness.context.getClusterState().guests, []);
  return {
    harness,
    round,
    perform: (action) => harness.drive(performGuestAction(action, round)),
    getGuest: (vmid) => all.find((guest) => guest.vmid === vmid) ?? assert.fail(`no guest ${vmid}`),
  };
}

/** Leaves out how each command is wrapped in a transient unit. */
const listCommands = ({ changingCommands }: EngineHarness) => changingCommands.map((line) => line.replace(/systemd-run .*? -- /, ''));

const operations: readonly [vmid: number, how: GuestOperation, command: string][] = [
  [102, 'live-migration', 'qm migrate 102 pve3 --online 1'],
  [102, 'disk-migration', 'qm migrate 102 pve3 --online 1 --with-local-disks 1'],
  [110, 'restart-migration', 'pct migrate 110 pve3 --restart 1 --timeout 180'],
  [102, 'offline-migration', 'qm migrate 102 pve3'],
  [102, 'halt', 'qm shutdown 102 --timeout 180'],
  [111, 'shutdown', 'qm shutdown 111 --timeout 600'],
  [112, 'shutdown', 'qm shutdown 112 --timeout 180'],
  [102, 'start', 'qm start 102'],
];
for (const [vmid, how, command] of operations)
  test(`journals the ${how} of guest ${vmid} before it runs "${command}"`, async () => {
    const { harness, perform, getGuest } = await createFixture();
    let journaled: readonly string[] = [];
    harness.beforeCommand(/systemd-run/, () => (journaled = harness.listEvents('guest.leaving').map((event) => event.how)));
    await perform({ kind: 'start-operation', guest: getGuest(vmid), how, to: 'pve3' });
    assert.deepEqual([journaled, listCommands(harness)], [[how], [`pve2: ${command}`]]);
  });

test('journals what is known of the memory and the status, and gives each attempt its own unit', async () => {
  const { harness, round, perform, getGuest } = await createFixture();
  const unknown = unknownValue('no answer');
  for (const facts of [{}, { status: knownValue({ kind: 'paused' } as const) }, { status: unknown, memoryBytes: unknown, config: unknown }])
    await perform({ kind: 'start-operation', guest: { ...getGuest(102), ...facts }, how: 'start', to: 'pve2' });
  assert.deepEqual(
    harness.listEvents('guest.leaving').map(({ memoryBytes, paused }) => [memoryBytes, paused]),
    [
      [17_179_869_184, false],
      [17_179_869_184, true],
      [undefined, undefined],
    ],
  );
  assert.deepEqual(
    harness.changingCommands.map((line) => /--unit=\S+-(\d+) /.exec(line)?.[1]),
    ['1', '2', '3'],
  );
  assert.equal(round.decided.size, 1);
});

test('discards the observation only if a hook has run', async () => {
  const { round, perform, getGuest } = await createFixture(`
nodes: { pve1: { files: { /usr/local/sbin/note: "#!/bin/sh\\nexit 0\\n" } } }
config: { hooks: { note: { for: guests, before: /usr/local/sbin/note } } }`);
  const beginDisruption = async () => {
    round.facts.set('request:', 'nothing');
    round.decided.add('stall');
    await perform({ kind: 'begin-disruption', guest: getGuest(102) });
    return [round.facts.size, round.decided.size];
  };
  assert.deepEqual(await beginDisruption(), [0, 0]);
  assert.deepEqual(await beginDisruption(), [1, 1]);
});

test('reads the request again before a decision is repeated', async () => {
  const { harness, round, perform } = await createFixture();
  const readRequest = () => harness.drive(evaluate(({ observed }) => observed.request(), round));
  assert.equal(await readRequest(), 'nothing');
  await harness.drive(harness.request('pause'));
  await perform({ kind: 'decide-again' });
  assert.equal(await readRequest(), 'pause');
});

test('pauses if the hook of a guest fails', async () => {
  const { perform, getGuest } = await createFixture(`
nodes: { pve1: { files: { /usr/local/sbin/refuse: "#!/bin/sh\\nexit 1\\n" } } }
config: { hooks: { refuse: { for: guests, before: /usr/local/sbin/refuse } } }`);
  await assert.rejects(perform({ kind: 'begin-disruption', guest: getGuest(102) }), { code: 'hook.failed' });
});

test('cancels a migration, remembers why, and saves its log', async () => {
  const { harness, round, perform, getGuest } = await createFixture();
  await perform({ kind: 'start-operation', guest: getGuest(102), how: 'live-migration', to: 'pve3' });
  const move = harness.context.state().guests[0] ?? assert.fail('no move');
  await perform({ kind: 'cancel-operation', move, why: 'pve3 is offline' });
  await harness.advance(120_000);
  const { cancelReason } = await harness.drive(evaluate(({ observed }) => observed.operation(move), round));
  assert.deepEqual([cancelReason, harness.world.guest(102).node], ['pve3 is offline', 'pve2']);
  await perform({ kind: 'save-log', move, log: 'interrupted' });
  assert.equal((await harness.drive(evaluate(({ observed }) => observed.logFiles(), round))).includes('guest-102-1.log'), true);
});

const vm = { vmid: 102, kind: 'qemu', node: 'pve2' } as const;
const managed = { ...vm, vmid: 113 };
const unit = 'proxroll-guest-102-20260301-0400-0a84-0';
const requests: readonly [action: GuestAction, command: string][] = [
  [{ kind: 'start-job', guest: vm, unit, command: 'start' }, 'pve2: qm start 102'],
  [{ kind: 'start-job', guest: vm, unit, command: 'shutdown' }, 'pve2: qm shutdown 102 --timeout 180'],
  [{ kind: 'start-job', guest: vm, unit, command: 'restart' }, 'pve2: qm reboot 102 --timeout 180'],
  [{ kind: 'remove-job', node: 'pve2', unit, result: 'failed' }, `pve2: systemctl reset-failed ${unit}`],
  [{ kind: 'request-ha-move', guest: managed, to: 'pve3' }, 'pve1: ha-manager crm-command migrate vm:113 pve3'],
  [{ kind: 'request-ha-state', guest: managed, state: 'ignored' }, 'pve1: ha-manager set vm:113 --state ignored'],
];
for (const [action, command] of requests)
  test(`sends only "${command}" for the action ${action.kind}`, async () => {
    const { harness, perform } = await createFixture();
    await perform(action);
    assert.deepEqual(listCommands(harness), [command]);
  });

test('reads the status again after it has unlocked a guest', async () => {
  const { harness, round, perform } = await createFixture();
  harness.world.guest(102).lock = 'migrate';
  const isLocked = async () =>
    JSON.stringify(await harness.drive(evaluate(({ observed }) => observed.status(vm), round))).includes('migrate');
  const before = await isLocked();
  await perform({ kind: 'unlock', guest: vm });
  assert.deepEqual([before, await isLocked()], [true, false]);
});

test('passes requests for HA maintenance to the step, if it handles them', async () => {
  const calls: string[] = [];
  const note = (what: string) => (node: string) => Promise.resolve(void calls.push(`${what} ${node}`));
  for (const options of [{}, { repeatMaintenanceRequest: note('repeat'), withdrawMaintenanceRequest: note('withdraw') }]) {
    const { perform } = await createFixture('', options);
    await perform({ kind: 'repeat-maintenance-request', node: 'pve2' });
    await perform({ kind: 'withdraw-maintenance-request', node: 'pve3' });
  }
  assert.deepEqual(calls, ['repeat pve2', 'withdraw pve3']);
});

test('adds to the journal, the memory and the decisions without losing what they hold', async () => {
  const { harness, round, perform } = await createFixture();
  await perform({ kind: 'journal', event: { type: 'warned', subject: 'pve2', headline: 'it is slow', advice: '' } });
  await perform({ kind: 'remember-guest', vmid: 102, update: { retryAtMs: 7 } });
  await perform({ kind: 'remember', update: { clusterReadAtMs: 5 } });
  await perform({ kind: 'remember-guest', vmid: 102, update: { blockedSinceMs: 9 } });
  await perform({ kind: 'mark-decided', key: 'once' });
  const { clusterReadAtMs, guests: attempts } = round.session.memory;
  assert.deepEqual(
    [harness.context.state().warnings.length, clusterReadAtMs, attempts.get(102), [...round.decided]],
    [1, 5, { failures: [], retryAtMs: 7, blockedSinceMs: 9 }, ['once']],
  );
});

test('reads the cluster again, and asks ahead of time whether guests can migrate', async () => {
  const { harness, perform } = await createFixture();
  await harness.advance(600_000);
  await perform({ kind: 'refresh-cluster' });
  assert.equal(harness.context.getClusterStateAgeMs() < 60_000, true);
  await perform({ kind: 'prefetch-drain', node: 'pve3' });
  assert.equal(harness.countCommands(/qemu\/103\/migrate/), 1);
});

const noteHook = `
nodes: { pve1: { files: { /usr/local/sbin/note: "#!/bin/sh\\nexit 0\\n" } } }
config: { hooks: { note: { for: guests, before: /usr/local/sbin/note } } }`;

test('admits the guests, and keeps the observation', async () => {
  const outcomes = [];
  for (const admits of [false, true]) {
    let admissions = 0;
    const admitGuests = () => {
      admissions++;
      return Promise.resolve(false);
    };
    const { harness, round, perform } = await createFixture('', admits ? { admitGuests } : {});
    round.decided.add('stall');
    await perform({ kind: 'admit-guests', cluster: harness.context.getClusterState() });
    outcomes.push(`${admissions} admitted, ${round.decided.size} kept`);
  }
  assert.deepEqual(outcomes, ['0 admitted, 1 kept', '1 admitted, 1 kept']);
});

test('discards the observation if admitting has probed a guest', async () => {
  const { harness, round, perform } = await createFixture('', { admitGuests: () => Promise.resolve(true) });
  round.decided.add('stall');
  await perform({ kind: 'admit-guests', cluster: harness.context.getClusterState() });
  assert.equal(round.decided.size, 0);
});

test('counts a disruption towards the turn that it names, or that is moving guests, or else that of its node', async () => {
  const { harness, perform, getGuest } = await createFixture(noteHook);
  const step = (node: string, kind: string) => ({ id: `pve/${node}/${kind}`, kind, machine: node, why: '' }) as Step;
  await perform({ kind: 'begin-disruption', guest: getGuest(102) });
  await harness.startStep(step('pve1', 'return'));
  await harness.startStep(step('pve1', 'stop-guests'));
  await harness.startStep(step('pve3', 'drain'));
  await harness.startStep(step('pve2', 'upgrade'));
  await harness.finishStep(step('pve2', 'drain'));
  await perform({ kind: 'begin-disruption', guest: getGuest(110) });
  await perform({ kind: 'begin-disruption', guest: getGuest(111), turn: 'nas' });
  assert.deepEqual(
    harness.listEvents('hook.started').map(({ subject }) => 'turn' in subject && subject.turn),
    ['pve2', 'pve3', 'nas'],
  );
});

test('passes the end of an interrupted HA maintenance to the step, if it handles that', async () => {
  const calls: string[] = [];
  const callOffMaintenance = (node: string, why: string) => Promise.resolve(void calls.push(`${node} ${why}`));
  for (const options of [{}, { callOffMaintenance }])
    await (await createFixture('', options)).perform({ kind: 'call-off-maintenance', node: 'pve2', interruption: 'cancel' });
  assert.deepEqual(calls, ['pve2 cancel']);
});

test('makes a late announcement of the reboot before the first guest that was not stuck', async () => {
  const { harness, round, perform, getGuest } = await createFixture('config: { guests: { policy: shutdown } }');
  Object.assign(harness.runtime, { flushNotifications: () => Promise.resolve() });
  await harness.record({
    type: 'steps.planned',
    wave: 'after:pve2',
    steps: [{ id: 'pve/pve2/reboot', kind: 'reboot', machine: 'pve2', why: '' }],
  });
  const countAfter = async (vmid: number): Promise<number> => {
    await perform({ kind: 'begin-disruption', guest: getGuest(vmid) });
    return harness.listEvents('reboot.announced').length;
  };
  assert.equal(await countAfter(110), 0);
  round.session.memory = { ...round.session.memory, announcesLate: true, firstVmids: [102] };
  assert.deepEqual([await countAfter(102), await countAfter(111)], [0, 1]);
});

for (const [how, to, snapshots] of [
  ['disk-migration', 'pve3', 0],
  ['shutdown', 'pve2', 1],
] as const)
  test(`a ${how} ${snapshots === 0 ? 'first deletes' : 'leaves'} the kept snapshot on a local disk`, async () => {
    const harness = await EngineHarness.fromScenario(
      'storages: { thin: { type: lvmthin, content: images } }\nguests: { 102: { storage: thin } }',
    );
    const [run, name] = ['20260228-0400-0000', 'proxroll-20260228-0400-0000'];
    const retention = { reason: 'verified-update', untilMs: Date.UTC(2026, 2, 3) };
    const copies = [{ run, name, atMs: Date.UTC(2026, 1, 28, 4), state: 'kept', retention }];
    const machines = [{ title: 'vm 102 (db)', guest: { kind: 'qemu', vmid: 102, name: 'db' }, copies }];
    harness.disk.files.set('inventory/machines.json', JSON.stringify({ machines }));
    await harness.runByHand('pve2', 'qm', 'snapshot', '102', name);
    await harness.resume();
    const guest = valueOrDefault(harness.context.getClusterState().guests, []).find(({ vmid }) => vmid === 102) ?? assert.fail();
    await harness.drive(performGuestAction({ kind: 'start-operation', guest, how, to }, beginRound(createSession(harness.context))));
    assert.equal(harness.world.guest(102).snapshots.length, snapshots);
  });
