import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FaultContext } from '../../../sim/faults/fault.ts';
import { poolFaults } from '../../../sim/faults/pool.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { readMachineRecords, readOpenProblems } from '../../../src/engine/records/record-store.ts';
import { reviewOpenProblems } from '../../../src/inventory/problems/review-problems.ts';
import { collectInventory } from '../../../src/inventory/refresh.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../../src/model/query-result.ts';
import type { MachineRecord } from '../../../src/model/records/machine-record.ts';
import type { UnverifiedTurn } from '../../../src/model/records/turn-facts.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { EngineHarness } from '../../engine/harness.ts';
import { buildFailedCommand, buildUnverifiedTurn } from '../../model/records/turn-fixtures.ts';
import { BackupTurn, firstRun, title } from '../../stages/os-patching/backup/backup-turn.ts';
import { createGuestWithBaseline, type GuestWithBaseline } from './damaged-guest.ts';
import { addBackup, addSnapshot, storeCopies } from '../../stages/os-patching/copies/recorded-copies.ts';

interface Review {
  readonly change?: (guest: GuestWithBaseline) => unknown;
  readonly journal?: (events: readonly RunEvent[]) => readonly RunEvent[] | 'damaged';
  readonly turn?: Partial<UnverifiedTurn>;
  readonly record?: Partial<MachineRecord>;
  readonly afterMinutes?: number;
  readonly is?: 'excluded' | 'unlisted' | 'refreshed';
}

async function review({ change, journal, turn, record, afterMinutes = 0, is }: Review): Promise<string> {
  const subject = await createGuestWithBaseline();
  const { harness, events } = subject;
  await subject.turn.addRun(firstRun, journal?.(events) ?? events);
  const unverified = [{ ...buildUnverifiedTurn('unknown'), run: firstRun, ...turn }];
  const machines = [{ title, guest: { kind: 'lxc', vmid: 120, name: 'media' }, unverified, ...record }];
  harness.disk.files.set('inventory/machines.json', JSON.stringify({ lastRunCounter: 20260215, machines }));
  change?.(subject);
  await harness.advance(afterMinutes * 60_000 + 15_000);
  const runtime = is === 'excluded' ? { ...harness.runtime, config: configSchema.parse({}) } : harness.runtime;
  const cluster = await harness.drive(harness.context.refreshClusterState());
  const refreshed = is === 'refreshed' ? await harness.drive(collectInventory(runtime, cluster, { fetchLists: false })) : undefined;
  await harness.drive(
    reviewOpenProblems(runtime, is === 'unlisted' ? { ...cluster, guests: unknownValue('no quorum') } : cluster, refreshed?.inventory),
  );
  assert.deepEqual(harness.bugs, []);
  const [problem] = await readOpenProblems(runtime.ports.store);
  if (problem === undefined)
    return (await readMachineRecords(runtime.ports.store))[0]?.recheck?.holdsCopy === true ? 'none, to be confirmed' : 'none';
  assert.equal((await readMachineRecords(runtime.ports.store))[0]?.recheck, undefined);
  return [problem.kind, problem.isUnconfirmed && 'unconfirmed', problem.isUnwatched && 'unwatched', problem.evidence]
    .filter(Boolean)
    .join(', ');
}

const stop: Review = { change: (guest) => guest.stop() };
const remove: Review = { change: (guest) => guest.remove() };
const lost: Review = { journal: () => 'damaged' };
const neverSeen: Review = { ...lost, turn: { isLost: true } };
const onlyMoved: Review = { journal: () => [] };
const doubt: RunEvent = { type: 'warned', subject: title, headline: '', advice: '', isDoubt: true };
const patched = (result: 'verified' | 'work-left' | 'failed', gapAtMs = 4): Partial<MachineRecord> => ({
  lastTurn: { run: '', atMs: 5, result },
  gapAtMs,
});
const late: Review = { turn: { isLate: true, verdict: 'broken' } };
const justPatched = (run: string): Partial<MachineRecord> => ({ lastTurn: { run, atMs: Date.UTC(2026, 2, 1, 4), result: 'verified' } });
const fillPool: Review = {
  change: ({ harness }) => poolFaults.isUsedTo('zfs', 'pve2', 100).inject({ world: harness.world } as FaultContext),
};
const backups = ['a', 'b'].map((name) => ({
  run: name,
  name,
  atMs: 0,
  state: 'kept' as const,
  backup: { storage: 'nas', node: 'pve2', leftOut: [] },
}));
const wantsRollbackTo = (copy: string): Review => ({ turn: { isRollbackWanted: true, copies: [copy] }, record: { copies: backups } });
const node = { title: 'pve3', guest: undefined };

const reviews: readonly (readonly [what: string, review: Review, expected: RegExp])[] = [
  ['passes its baseline', {}, /^none$/],
  ['was broken, and passes after a later update', { turn: { verdict: 'broken' }, record: justPatched('later') }, /^none, to be confirmed/],
  ['failed late, and passes', late, /^none, to be/],
  ['failed late, and passes soon after that update', { ...late, record: justPatched(firstRun) }, /^none, to be/],
  ['failed late, and passes soon after a later update', { ...late, record: justPatched('later') }, /^damage$/],
  ['failed late, and passes an hour after a later update', { ...late, record: justPatched('later'), afterMinutes: 61 }, /^none, to be/],
  ['has a failed service', { change: ({ inside }) => inside.failedUnits.push('web.service') }, /is not running; web.service has failed/],
  ['has a service down', stop, /^damage, service web.service is not running$/],
  ['is doubtful and has a service down', { ...stop, turn: { verdict: 'doubtful' } }, /^doubt, service/],
  [
    'passes only one of two baselines',
    { record: { unverified: [buildUnverifiedTurn('broken'), { ...buildUnverifiedTurn('unknown'), run: firstRun }] } },
    /^damage/,
  ],
  ['passes, but that a person wants to roll back', wantsRollbackTo('a'), /^damage, unconfirmed$/],
  ['passes, and has lost the copy that a person wanted', wantsRollbackTo('gone'), /^none$/],
  ['passes, and still has its copy', { turn: { copies: ['a'] }, record: { copies: backups } }, /^none$/],
  ['has failed on a pool that is still full', { ...fillPool, turn: { faultyPool: 'pve2/zfs' } }, /^damage, .*zfs/],
  ['has failed on a pool that has room again', { turn: { faultyPool: 'pve2/zfs' } }, /^none$/],
  ['passes on a full pool that was not the cause', fillPool, /^none$/],
  ['has passed before', { ...stop, turn: { verdict: 'passed' } }, /^none/],
  [
    'cannot be inspected',
    {
      change: ({ harness }) =>
        harness.faults.arm({ host: title, times: Infinity, does: { kind: 'fails', as: 'unreachable', when: 'before' } }),
    },
    /^damage, (?!unconfirmed)/,
  ],
  ['is stopped', { change: ({ guest }) => (guest.status = 'stopped') }, /^damage, it is not running$/],
  [
    'has become a template',
    { change: ({ guest }) => Object.assign(guest, { template: true, status: 'stopped' }).set('template', '1') },
    /^none/,
  ],
  ['is excluded', { is: 'excluded' }, /^damage, unconfirmed, unwatched$/],
  ['is missing from an unreadable list', { is: 'unlisted' }, /^damage, unconfirmed$/],
  ['has lost a service right after the run', { ...remove, afterMinutes: 2 }, /^damage, service/],
  ['has lost a service later', { ...remove, afterMinutes: 16 }, /^none/],
  ['lacks a service that it had at the first inspection', { ...remove, turn: { removedByRun: [] } }, /^none/],
  ['has lost a service in a doubtful turn', { ...remove, afterMinutes: 16, journal: (events) => [...events, doubt] }, /^damage, service/],
  ['was only moved, and runs', { ...onlyMoved, is: 'excluded' }, /^none/],
  [
    'has lost its journal, and was patched since',
    { ...lost, record: patched('verified') },
    /is lost, so only proxroll updates 120 --accept/,
  ],
  ['has lost its journal, and is excluded', { ...lost, is: 'excluded' }, /unwatched/],
  ['is unknown', neverSeen, /only its next update/],
  ['is unknown, and was verified since', { ...neverSeen, record: patched('verified') }, /^none/],
  ['is unknown, and has since only missed a restart', { ...neverSeen, record: patched('work-left') }, /^none/],
  ['is unknown, and has failed since', { ...neverSeen, record: patched('failed') }, /^damage/],
  ['is unknown, and was verified before', { ...neverSeen, record: patched('verified', 5) }, /^damage/],
  ['is a node that works', { ...onlyMoved, record: node }, /^none/],
  [
    'is a silent node',
    {
      ...onlyMoved,
      record: node,
      change: ({ harness }) =>
        harness.faults.arm({ host: 'pve3', times: Infinity, does: { kind: 'fails', as: 'unreachable', when: 'before' } }),
    },
    /^damage/,
  ],
  ['is a node without its journal that was verified since', { ...lost, record: { ...node, ...patched('verified') } }, /^none/],
  [
    'is a node that is no longer worse',
    { record: { ...node, unverified: [], worsening: { ...buildFailedCommand(), holdsKernel: true } } },
    /^none/,
  ],
  ['was removed from the configuration', { record: { ...node, title: 'nas' } }, /^none/],
  ['has a failed command', { record: { unfinished: [buildFailedCommand()] } }, /^failure/],
  ['no longer has its failed command at a refresh', { record: { unfinished: [buildFailedCommand()] }, is: 'refreshed' }, /^none/],
];
for (const [what, one, expected] of reviews)
  test(`reviews a damaged machine that ${what}`, async () => assert.match(await review(one), expected));

test('forgets a snapshot that the administrator has deleted', async () => {
  const { turn, harness, guest } = await createGuestWithBaseline();
  const copies = [addSnapshot(turn, 1), addSnapshot(turn, 2, { atMs: 9e12 }), addSnapshot(turn, 3), addBackup(turn, 4)];
  await storeCopies(turn, copies);
  guest.snapshots = guest.snapshots.slice(2);
  guest.applyPendingConfig();
  await harness.drive(reviewOpenProblems(harness.runtime, await harness.drive(harness.context.refreshClusterState())));
  assert.deepEqual((await readMachineRecords(harness.runtime.ports.store))[0]?.copies, copies.slice(1));
});

for (const [what, vmid, manualNode, isOutage] of [
  ['is an outage', 120, 'pve3', true],
  ['is expected on a drained node', 120, 'pve2', false],
  ['says nothing about another guest', 999, 'pve3', false],
] as const)
  test(`a guest that stops after an ignored shutdown ${what}`, async () => {
    const turn = await BackupTurn.create({ guestYaml: 'status: stopped' });
    const { harness } = turn;
    await storeCopies(turn, [addBackup(turn, 1)], { guest: { kind: 'lxc', vmid, name: 'media' }, ignoredShutdown: { atMs: 1 } });
    const lock = knownValue({ node: 'pve1', run: firstRun, bootId: 'b1', sinceMs: 0, manualNode });
    await harness.drive(reviewOpenProblems(harness.runtime, { ...harness.context.getClusterState(), lock }));
    assert.equal((await readMachineRecords(harness.runtime.ports.store))[0]?.ignoredShutdown?.outage !== undefined, isOutage);
  });

for (const isServiceDown of [false, true])
  test(`half-installed packages are ${isServiceDown ? 'not the only damage beside a stopped service' : 'recorded as the only damage'}`, async () => {
    let subject: GuestWithBaseline | undefined;
    const change = (guest: GuestWithBaseline): void => {
      subject = guest;
      guest.harness.faults.arm({
        host: title,
        command: '--audit',
        does: { kind: 'exits', exitCode: 0, stdout: 'libc6 is half configured\n', stderr: '' },
      });
      if (isServiceDown) guest.stop();
    };
    assert.match(await review({ change }), /not fully installed/);
    assert.ok(subject !== undefined);
    assert.equal(
      (await readMachineRecords(subject.harness.runtime.ports.store))[0]?.unverified?.[0]?.isOnlyHalfInstalled,
      isServiceDown ? undefined : true,
    );
  });

test('only a full refresh lists the storage of a backup that a problem offers', async () => {
  const turn = await BackupTurn.create({ guestYaml: 'inside: {}' });
  const { harness } = turn;
  const cluster = harness.context.getClusterState();
  await storeCopies(turn, [addBackup(turn, 1, { heldFor: 'failure' })]);
  const { inventory } = await harness.drive(collectInventory(harness.runtime, cluster, { fetchLists: false }));
  for (const given of [undefined, inventory]) {
    harness.commands.length = 0;
    await harness.drive(reviewOpenProblems(harness.runtime, cluster, given));
    assert.equal(harness.countCommands(/\bnas\b/), given === undefined ? 0 : 1);
  }
});

for (const [what, vmid, isOff] of [
  ['ends once the setting is on again', 120, false],
  ['stays while only another guest has the setting', 121, true],
] as const)
  test(`the problem of a guest without "Start at boot" ${what}`, async () => {
    const harness = await EngineHarness.fromScenario(
      "guests: { 120: { on: pve2, config: { onboot: '1' } }, 121: { on: pve2, config: { onboot: '0' } } }",
    );
    const autostartOff = { cause: 'it does not start at boot', advice: [], sinceMs: 1, run: firstRun };
    const machines = [{ title: `vm ${vmid}`, guest: { kind: 'qemu', vmid }, autostartOff }];
    harness.disk.files.set('inventory/machines.json', JSON.stringify({ machines }));
    await harness.drive(reviewOpenProblems(harness.runtime, harness.context.getClusterState()));
    const records = await readMachineRecords(harness.runtime.ports.store);
    assert.deepEqual(
      records.filter(({ guest }) => guest?.vmid === vmid).map((record) => record.autostartOff !== undefined),
      [isOff],
    );
  });

for (const [hasEnded, expected] of [
  [false, /^it was skipped for a blocker, and a later run has not ended$/],
  [true, /pve3/],
] as const)
  test(`${hasEnded ? 'names' : 'does not name'} the new obstacle of a node while ${hasEnded ? 'no' : 'a'} run is unfinished`, async () => {
    const harness = await EngineHarness.fromScenario('{}');
    const { runtime } = harness;
    if (hasEnded) await harness.record({ type: 'run.finished', patched: [], left: [] });
    const unfinished = [
      { ...buildFailedCommand(), work: 'packages', result: 'skipped', obstacle: { checks: ['online'], headline: 'earlier' } },
    ];
    harness.disk.files.set('inventory/machines.json', JSON.stringify({ machines: [{ title: 'pve3', unfinished }] }));
    harness.faults.arm({ host: 'pve3', times: Infinity, does: { kind: 'fails', as: 'unreachable', when: 'before' } });
    const before = await harness.drive(harness.context.refreshClusterState());
    const cluster = { ...before, nodes: before.nodes.map((one) => ({ ...one, online: one.name !== 'pve3' })) };
    const { inventory } = await harness.drive(collectInventory(runtime, cluster, { fetchLists: false }));
    await harness.drive(reviewOpenProblems(runtime, cluster, inventory));
    assert.match((await readMachineRecords(runtime.ports.store))[0]?.unfinished?.[0]?.cause ?? '', expected);
  });

test('a guest whose status cannot be read has not passed', async () => {
  const { turn, harness, events } = await createGuestWithBaseline();
  await turn.addRun(firstRun, events);
  await storeCopies(turn, [], { unverified: [{ ...buildUnverifiedTurn('broken'), run: firstRun }] });
  const cluster = harness.context.getClusterState();
  const guests = knownValue(valueOrDefault(cluster.guests, []).map((guest) => ({ ...guest, status: unknownValue('its node is silent') })));
  await harness.drive(reviewOpenProblems(harness.runtime, { ...cluster, guests }));
  assert.equal((await readMachineRecords(harness.runtime.ports.store))[0]?.unverified?.[0]?.evidence, 'it is not running');
});
