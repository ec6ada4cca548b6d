import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestStatusOnNode } from '../../../../src/clients/proxmox/guests/qm-pct.ts';
import type { GuestMove } from '../../../../src/engine/journal/run-state.ts';
import { getHostShell } from '../../../../src/engine/context/run-context.ts';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { valueOrDefault } from '../../../../src/model/query-result.ts';
import { readPmxcfsVersion } from '../../../../src/stages/pve/discovery/polling.ts';
import type { Observation } from '../../../../src/stages/pve/guest-decisions/situation.ts';
import { evaluate, evaluateIfReadable, readGuestUptimeS } from '../../../../src/stages/pve/migration/observe.ts';
import { performGuestAction } from '../../../../src/stages/pve/migration/perform.ts';
import { beginRound, createSession, type Round } from '../../../../src/stages/pve/migration/session.ts';
import { EngineHarness } from '../../../engine/harness.ts';

const vm = { vmid: 102, kind: 'qemu', node: 'pve2', title: 'vm 102 (db)' } as const;
const broken = { kind: 'exits', exitCode: 1, stdout: '', stderr: 'it failed' } as const;
const prints = (stdout: string) => ({ kind: 'exits', exitCode: 0, stdout, stderr: '' }) as const;
const isStopped = (now: GuestStatusOnNode): boolean => now.kind === 'here' && now.status.kind === 'stopped';

function read<T>(
  harness: EngineHarness,
  ask: (observed: Observation) => T,
  round: Round = beginRound(createSession(harness.context)),
): Promise<T> {
  return harness.drive(evaluate(({ observed }) => ask(observed), round));
}

function getGuest({ context }: EngineHarness, vmid: number): GuestFacts {
  return valueOrDefault(context.getClusterState().guests, []).find((guest) => guest.vmid === vmid) ?? assert.fail(`no guest ${vmid}`);
}

async function migrate(harness: EngineHarness): Promise<GuestMove> {
  const action = { kind: 'start-operation', guest: getGuest(harness, 102), how: 'live-migration', to: 'pve3' } as const;
  await harness.drive(performGuestAction(action, beginRound(createSession(harness.context))));
  return harness.context.state().guests[0] ?? assert.fail('no move');
}

test('reads each fact from the cluster, and changes nothing', async () => {
  const harness = await EngineHarness.fromScenario(
    'guests: { 110: { kind: lxc, on: pve2 }, 111: { on: pve3, ha: {} }, 112: { on: pve3, ha: {} } }',
  );
  await harness.drive(harness.request('pause'));
  const cluster = harness.context.getClusterState();
  const facts = await read(harness, (observed) => ({
    request: observed.request(),
    guests: observed.cluster().guests.length,
    nodes: observed.locatedCluster('pve2', cluster, []).nodes.length,
    locations: [observed.location(102), observed.location(999)],
    status: observed.status(vm).kind,
    days: Math.round((observed.uptimeS(vm) ?? 0) / 86_400),
    job: observed.job('proxroll-guest-102-20260301-0400-0a84-0', 'pve2').kind,
    hasJustBooted: observed.boot('pve2').isRecent,
    isQuorate: observed.isQuorate('pve2'),
    containers: observed.runningContainers('pve2'),
    isHeld: observed.isHeldInMaintenance('pve2', cluster),
    areResources: [observed.isHaResource(vm), observed.isHaResource({ ...vm, vmid: 111 })],
    tasks: observed.tasks().length,
    gate: observed.gate(getGuest(harness, 102), cluster, {}).kind,
  }));
  assert.deepEqual(facts, {
    request: 'pause',
    guests: 6,
    nodes: 3,
    locations: ['pve2', undefined],
    status: 'here',
    days: 1,
    job: 'absent',
    hasJustBooted: false,
    isQuorate: true,
    containers: [110],
    isHeld: false,
    areResources: [false, true],
    tasks: 0,
    gate: 'proceed',
  });
  assert.deepEqual(harness.changingCommands, []);
});

test('leaves some facts to the step, and fails if the step does not provide them', async () => {
  const harness = await EngineHarness.create();
  const round = beginRound(createSession(harness.context, { readers: { hasNewBootId: () => Promise.resolve(true) } }));
  assert.equal(await read(harness, (observed) => observed.hasNewBootId(vm), round), true);
  await assert.rejects(
    read(harness, (observed) => observed.hasNewBootId(vm)),
    /internal error/,
  );
});

test('skips a description whose facts are unreadable, but hides no bug', async () => {
  const harness = await EngineHarness.create();
  const session = createSession(harness.context);
  harness.world.cut('pve2', true);
  assert.equal(await harness.drive(evaluateIfReadable(({ observed }) => observed.isQuorate('pve1'), session)), true);
  assert.equal(await harness.drive(evaluateIfReadable(({ observed }) => observed.isQuorate('pve2'), session)), undefined);
  await assert.rejects(harness.drive(evaluateIfReadable(() => assert.fail('a bug'), session)), /a bug/);
});

test('says that a guest ignores its shutdown only if it answers that it is not shutting down', async () => {
  const harness = await EngineHarness.fromScenario(`guests: { 102: { config: { agent: '1' }, inside: {} } }`);
  const { hosts } = harness.context;
  hosts.registerMachine(vm.title, { through: { node: hosts.get('pve2'), kind: 'qemu', vmid: 102 } });
  const ask = () => read(harness, (observed) => observed.ignoresShutdown(vm));
  assert.equal(await ask(), true);
  for (const does of [prints('stopping\n'), broken]) {
    harness.faults.arm({ command: 'is-system-running', does });
    assert.equal(await ask(), false);
  }
});

test('says that shares are usable only if all of them answer', async () => {
  const harness = await EngineHarness.create();
  const ask = () => read(harness, (observed) => observed.areSharesUsable(vm, ['/mnt/a', '/mnt/b']));
  harness.faults.arm({ command: '/mnt/a', does: prints('nfs\n'), times: 3 });
  const answers: boolean[] = [];
  for (const does of [prints('nfs\n'), broken, { kind: 'fails', as: 'no-answer', when: 'before' } as const]) {
    harness.faults.arm({ command: '/mnt/b', does });
    answers.push(await ask());
  }
  assert.deepEqual(answers, [true, false, false]);
});

test('sees that a node is starting its guests after a boot', async () => {
  const harness = await EngineHarness.fromScenario('guests: { 102: { config: { startup: up=300 } } }');
  harness.world.boot.cutPower(harness.world.node('pve2'), 'power', true);
  await harness.advance(120_000);
  const guests = valueOrDefault((await harness.drive(harness.context.refreshClusterState())).guests, []);
  assert.match(
    (await read(harness, (observed) => observed.autostart('pve2', guests))) ?? '',
    /^pve2 has just booted and is starting its guests/,
  );
});

test('describes what the HA manager is moving', async () => {
  const harness = await EngineHarness.fromScenario('guests: { 102: { ha: {} } }');
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'migrate', 'vm:102', 'pve3');
  await harness.advance(20_000);
  assert.match((await read(harness, (observed) => observed.haActivity('pve2'))) ?? '', /102/);
});

test('lists the guests only if it is time or a cluster file has changed', async () => {
  const harness = await EngineHarness.create();
  const session = createSession(harness.context);
  const first = beginRound(session);
  assert.equal(await read(harness, (observed) => observed.hasNews(), first), true);
  const commands = harness.commands.length;
  await read(harness, (observed) => observed.cluster(), first);
  assert.deepEqual([harness.commands.length, first.pmxcfsVersion], [commands, await harness.drive(readPmxcfsVersion(harness.context))]);
  session.lastPoll = { ...session.lastPoll, nextMs: Number.POSITIVE_INFINITY, files: first.pmxcfsVersion };
  assert.equal(await read(harness, (observed) => observed.hasNews(), beginRound(session)), false);
  await harness.runByHand('pve2', 'qm', 'migrate', '102', 'pve3', '--online', '1');
  assert.equal(await read(harness, (observed) => observed.hasNews(), beginRound(session)), true);
});

test('lets the step list the guests, and tells it which are next', async () => {
  const harness = await EngineHarness.create();
  const cluster = harness.context.getClusterState();
  const session = createSession(harness.context, { listGuests: (guests = []) => Promise.resolve({ cluster, guests, booted: new Set() }) });
  const list = () =>
    read(harness, (observed) => observed.hasNews() && observed.cluster().guests.map(({ vmid }) => vmid), beginRound(session));
  assert.deepEqual(await list(), []);
  session.lastListing = { kind: 'waiting', waitingFor: '' };
  assert.deepEqual(await list(), []);
  const queue = { guests: [], upcoming: [getGuest(harness, 103)], hasIdleGuests: true, hasFreeSlot: true };
  session.lastListing = { kind: 'waiting', waitingFor: '', queue };
  assert.deepEqual(await list(), [103]);
});

test('tells the step when a command has succeeded, and asks the target for the status in the same round trip', async () => {
  const harness = await EngineHarness.create();
  const move = await migrate(harness);
  const succeeded: number[] = [];
  const session = createSession(harness.context, { onCommandSuccess: ({ vmid }) => void succeeded.push(vmid) });
  const onTarget = { ...vm, node: 'pve3' };
  const first = beginRound(session);
  assert.deepEqual(
    [await read(harness, (observed) => observed.operation(move).job.kind, first), succeeded, first.statusQueries.size],
    ['working', [], 0],
  );
  await harness.advance(120_000);
  const round = beginRound(session);
  assert.deepEqual([await read(harness, (observed) => observed.operation(move).job.kind, round), succeeded], ['succeeded', [102]]);
  const queries = harness.commands.length;
  assert.equal(await read(harness, (observed) => observed.status(onTarget).kind, round), 'here');
  assert.deepEqual([harness.commands.length - queries, round.statusQueries.size], [0, 0]);
  assert.equal(await read(harness, (observed) => observed.operation(move).job.kind), 'succeeded');
});

for (const status of ['running', 'stopped'])
  test(`reads from the log whether a ${status} VM was migrated offline`, async () => {
    const harness = await EngineHarness.fromScenario(`guests: { 102: { status: ${status} } }`);
    const move = await migrate(harness);
    await harness.advance(120_000);
    assert.equal(await read(harness, (observed) => observed.wasMigratedOffline(move)), status === 'stopped');
  });

test('reads no uptime for a stopped guest, zero in its first second, and nothing from a node that it has left', async () => {
  const harness = await EngineHarness.fromScenario('guests: { 102: { status: stopped } }');
  const ask = (node: string, kind: 'qemu' | 'lxc' = 'qemu') =>
    harness.drive(readGuestUptimeS(getHostShell(harness.context, node), { kind, vmid: 102 }));
  assert.equal(await ask('pve2'), undefined);
  harness.faults.arm({ command: 'qm status', does: prints('status: running\n') });
  assert.equal(await ask('pve2'), 0);
  await assert.rejects(ask('pve3'), { name: 'UnreadableStateError', message: 'vm 102 is migrating to another node' });
  await assert.rejects(ask('pve3', 'lxc'), { message: 'ct 102 is migrating to another node' });
});

test('reads the status again once a later query has found the guest stopped', async () => {
  const harness = await EngineHarness.fromScenario('');
  const round = beginRound(createSession(harness.context));
  assert.equal(await read(harness, (observed) => isStopped(observed.status(vm)), round), false);
  harness.world.guests.halt(harness.world.guests.all.find(({ vmid }) => vmid === 102) ?? assert.fail(), 'operator');
  assert.deepEqual(await read(harness, (observed) => [observed.uptimeS(vm), isStopped(observed.status(vm))], round), [undefined, true]);
});

for (const [log, why, isTransient] of [
  ["TASK ERROR: can't lock file 'lock-102.conf' - got timeout", "can't lock file 'lock-102.conf' - got timeout", true],
  ['TASK ERROR: cluster not ready - no quorum?', 'cluster not ready - no quorum?', true],
  ['TASK ERROR: bridge vmbr1 does not exist', 'bridge vmbr1 does not exist', false],
  [undefined, 'migration aborted', true],
] as const)
  test(`treats the task failure "${why}" as ${isTransient ? 'transient' : 'lasting'}`, async () => {
    const harness = await EngineHarness.create();
    harness.world.tasks.end(harness.world.tasks.start(harness.world.node('pve2'), 'qmigrate', '102'), 'migration aborted');
    await harness.advance(20_000);
    const task = (await read(harness, (observed) => observed.tasks()))[0] ?? assert.fail('no task');
    harness.faults.arm({ host: 'pve2', does: log === undefined ? broken : prints(JSON.stringify([{ n: 1, t: log }])) });
    assert.deepEqual(await read(harness, (observed) => observed.taskFailure(task.upid, task)), { why, isTransient });
    assert.equal((await read(harness, (observed) => observed.logFiles())).includes('guest-102-ha.log'), log !== undefined);
  });
