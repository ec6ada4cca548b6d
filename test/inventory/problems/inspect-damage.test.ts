import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  inspectPatchedMachine,
  listLateFailures,
  listNodeRegressions,
  listProbeRegressions,
} from '../../../src/inventory/problems/inspect-damage.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { EngineHarness } from '../../engine/harness.ts';
import { buildTurnEvents } from '../../stages/os-patching/backup/backup-turn.ts';
import { createGuestWithBaseline, type GuestWithBaseline } from './damaged-guest.ts';
import { startCrashLoop } from '../../../sim/faults/crashing-service.ts';
import { buildNodeHealthBaseline } from '../../../src/stages/pve/discovery/nodes/node-selectors.ts';

for (const [what, facts, expected] of [
  ['works', {}, []],
  ['is silent', undefined, ['no route']],
  ['has an unreadable package database', { dpkgAudit: unknownValue('dpkg failed') }, ['dpkg failed']],
  ['runs an unknown kernel', { kernel: unknownValue('uname failed') }, ['uname failed']],
  ['has half-installed packages', { dpkgAudit: knownValue('libc6') }, ['some packages are not fully installed']],
] as const)
  test(`a damaged node that ${what} is ${expected.length === 0 ? '' : 'not '}repaired`, async () => {
    const harness = await EngineHarness.create();
    const [, node] = harness.context.getClusterState().nodes;
    assert.ok(node?.host.answered);
    const host =
      facts === undefined
        ? ({ answered: false, code: 'unreachable', why: 'no route' } as const)
        : { ...node.host, facts: { ...node.host.facts, ...facts } };
    assert.deepEqual(await harness.drive(listNodeRegressions({ ...node, host }, false, harness.context)), expected);
  });

const changes: readonly (readonly [
  what: string,
  change: (guest: GuestWithBaseline) => unknown,
  repair: RegExp,
  late: string | undefined,
])[] = [
  ['is as before', () => undefined, /^$/, ''],
  ['has a stopped service', ({ stop }) => stop(), /^service web.service is not running$/, ''],
  ['has a failed service', ({ inside }) => inside.failedUnits.push('web.service'), /web.service has failed/, 'web.service has failed'],
  [
    'has a failed service that is new',
    ({ inside }) => {
      inside.enabledServices = [...inside.enabledServices, 'new.service'];
      inside.failedUnits.push('new.service');
    },
    /new.service/,
    '',
  ],
  [
    'crashes now and then',
    ({ harness, inside }) => startCrashLoop(harness.world, inside, { name: 'web.service', upMs: 8000, times: 1 }),
    /keeps crashing/,
    '',
  ],
  [
    'has no dpkg',
    ({ harness }) => harness.faults.arm({ command: 'dpkg --audit', does: { kind: 'exits', exitCode: 127, stdout: '', stderr: '' } }),
    /^$/,
    '',
  ],
  [
    'has a failed service and cannot list its containers',
    ({ harness, inside }) => {
      inside.failedUnits.push('web.service');
      harness.faults.arm({ command: 'docker ps', times: Infinity, does: { kind: 'exits', exitCode: 1, stdout: '', stderr: '' } });
    },
    /has failed/,
    'web.service has failed',
  ],
  ['has given up a service', ({ remove }) => remove(), /^$/, ''],
  [
    'cannot list its containers',
    ({ harness }) =>
      harness.faults.arm({ command: 'docker ps', times: Infinity, does: { kind: 'exits', exitCode: 1, stdout: '', stderr: '' } }),
    /can no longer be read/,
    undefined,
  ],
  [
    'has half-installed packages',
    ({ harness }) => harness.faults.arm({ command: 'dpkg --audit', does: { kind: 'exits', exitCode: 0, stdout: 'libc6', stderr: '' } }),
    /not fully installed/,
    '',
  ],
];
for (const [what, change, repair, late] of changes)
  test(`inspects a guest that ${what}`, async () => {
    const guest = await createGuestWithBaseline();
    const { harness, events, turn } = guest;
    await harness.record(...events);
    change(guest);
    assert.match((await harness.drive(inspectPatchedMachine(turn.step, [], harness.context))).regressions.join(), repair);
    assert.equal((await harness.drive(listLateFailures(turn.step, harness.context)))?.join(), late);
  });

const oops = { kernelErrors: knownValue(['BUG: kernel NULL pointer dereference, address: 0']) };
for (const [what, facts, wasVerifiedSince, expected] of [
  ['a failed unit', { failedUnits: knownValue(['smartd.service']) }, true, /smartd/],
  ['an oops', oops, false, /kernel/],
  ['an oops from before a verified turn', oops, true, /^$/],
  ['a harmless kernel message', { kernelErrors: knownValue(['Bluetooth: hci0: no firmware']) }, false, /^$/],
] as const)
  test(`compares a node that has ${what} with its baseline`, async () => {
    const harness = await EngineHarness.create();
    const cluster = harness.context.getClusterState();
    const [, node] = cluster.nodes;
    assert.ok(node?.host.answered);
    const before = buildNodeHealthBaseline('pve2', cluster);
    await harness.record(
      { type: 'steps.planned', wave: 'before:pve3', steps: [] },
      { type: 'steps.planned', wave: 'before:pve2', steps: [], before },
    );
    const host = { ...node.host, facts: { ...node.host.facts, ...facts } };
    assert.match((await harness.drive(listNodeRegressions({ ...node, host }, wasVerifiedSince, harness.context))).join(), expected);
  });

for (const isAlone of [false, true])
  test(`an unreadable HA state ${isAlone ? 'does not concern a single node' : 'keeps a node damaged'}`, async () => {
    const harness = await EngineHarness.create(isAlone ? { world: { nodes: { pve1: {} } } } : {});
    const cluster = { ...harness.context.getClusterState(), ha: unknownValue('no HA state') };
    const found = listNodeRegressions(cluster.nodes[0] ?? assert.fail(), false, { ...harness.context, getClusterState: () => cluster });
    assert.deepEqual(await harness.drive(found), isAlone ? [] : ['no HA state']);
  });

test('repeats the probes of the guest that is asked for', async () => {
  const harness = await EngineHarness.create();
  await harness.record({
    type: 'guests.probed',
    turn: 'pve2',
    guests: [{ vmid: 102, kind: 'qemu', title: 'vm 102 (db)', probes: ['guest-agent'] }],
  });
  harness.world.guest(102).status = 'stopped';
  assert.equal((await harness.drive(listProbeRegressions('vm 102 (db)', harness.context))).length, 1);
  assert.deepEqual(await harness.drive(listProbeRegressions('vm 101 (web)', harness.context)), []);
});

test('keeps expecting a service that the run has removed, and forgets one that is back', async () => {
  const { harness, events, turn, remove } = await createGuestWithBaseline();
  await harness.record(...events);
  remove();
  assert.deepEqual(
    await harness.drive(inspectPatchedMachine(turn.step, ['services cron.service', 'services web.service'], harness.context)),
    {
      removedByRun: ['services web.service'],
      regressions: ['service web.service no longer exists'],
    },
  );
});

for (const [upMs, expected] of [
  [600_000, 'service web.service keeps crashing'],
  [1000, ''],
] as const)
  test(`judges six crashes that were ${upMs} ms apart by the time since the guest's own turn`, async () => {
    const { harness, events, turn, inside } = await createGuestWithBaseline();
    const done = { type: 'node.done', packages: 0, rebooted: false, left: [] } as const;
    await harness.record({ ...done, machine: 'pve2' });
    await harness.advance(2 * 3_600_000);
    await harness.record(...events);
    startCrashLoop(harness.world, inside, { name: 'web.service', upMs, times: 6 });
    await harness.advance(65 * 60_000);
    await harness.record({ ...done, machine: 'pve3' });
    assert.equal((await harness.drive(listLateFailures(turn.step, harness.context)))?.join(), expected);
  });

test('does not call a service repaired that has only just come out of a crash loop', async () => {
  const { harness, events, turn, inside } = await createGuestWithBaseline();
  await harness.record(...events);
  startCrashLoop(harness.world, inside, { name: 'web.service', upMs: 1000, times: 2 });
  await harness.advance(5000);
  assert.deepEqual((await harness.drive(inspectPatchedMachine(turn.step, [], harness.context))).regressions, [
    'its services have not stayed up for long enough yet',
  ]);
});

test('a mount counts as removed only if it is neither mounted nor in fstab', async () => {
  const { harness, turn } = await createGuestWithBaseline();
  const mounts = ['/', '/data', '/old'];
  const baseline = { mounts, lasting: mounts.map((path) => `mounts ${path}`) };
  await harness.record(...buildTurnEvents({ done: ['look', 'upgrade'], baseline, end: { failed: true } }));
  harness.faults.arm({
    command: 'cat /etc/fstab',
    does: { kind: 'exits', exitCode: 0, stdout: '/dev/sdb1 /data ext4 defaults\n', stderr: '' },
  });
  assert.deepEqual((await harness.drive(inspectPatchedMachine(turn.step, 'now', harness.context))).removedByRun, ['mounts /old']);
});
