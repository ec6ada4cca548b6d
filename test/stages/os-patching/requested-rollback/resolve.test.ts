import assert from 'node:assert/strict';
import { captureBackupContent } from '../../../../sim/cluster/backups.ts';
import { test } from 'node:test';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import { withReservations } from '../../../../src/engine/start-and-resume/other-runs.ts';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { unknownValue } from '../../../../src/model/query-result.ts';
import type { GuestCopy } from '../../../../src/model/records/guest-copy.ts';
import type { MachineRecord } from '../../../../src/model/records/machine-record.ts';
import type { GuestRollback } from '../../../../src/model/run/guest-rollback.ts';
import { resolveGuestRollback } from '../../../../src/stages/os-patching/requested-rollback/resolve.ts';
import { buildUnverifiedTurn } from '../../../model/records/turn-fixtures.ts';
import type { GuestTurn } from '../guest-turn.ts';
import { getNightMs, getRun } from '../copies/recorded-copies.ts';
import { failCommand, getShop, injectFault } from '../saved-state/stored-guest.ts';
import { createUpdatedGuest, type UpdatedGuestOptions } from './updated-guest.ts';

const first = 'proxroll-20260201-0400-0000';
const second = 'proxroll-20260202-0400-0000';
const offerFirst = `to go back to 2026-02-01 04:00 UTC: proxroll rollback 120 --snapshot ${first}`;

async function resolve({ harness }: GuestTurn, named?: string, change: (guest: GuestFacts) => object = () => ({})) {
  await harness.drive(harness.context.refreshClusterState());
  const cluster = harness.context.getClusterState();
  return harness.drive(
    resolveGuestRollback(
      harness.runtime,
      cluster,
      { ...getShop(cluster), ...change(getShop(cluster)) },
      named === undefined ? {} : { snapshot: named },
    ),
  );
}

async function choose(...args: Parameters<typeof resolve>): Promise<GuestRollback> {
  const result = await resolve(...args);
  return 'check' in result ? assert.fail(`${result.headline}: ${result.evidence}`) : result;
}

/** Returns the headline, evidence and advice of the refusal. */
async function refuse(...args: Parameters<typeof resolve>): Promise<readonly [string, string, string]> {
  const result = await resolve(...args);
  return 'check' in result ? [result.headline, result.evidence, String(result.advice)] : assert.fail(`it goes back to ${result.snapshot}`);
}

test('takes back the last update, or all since a named snapshot', async () => {
  const turn = await createUpdatedGuest({ nights: ['snapshot', 'snapshot'] });
  const { guest, updates, suspects, ...rest } = await choose(turn);
  assert.deepEqual(suspects, [{ name: 'nginx', from: '2', to: '3', origin: 'Debian' }]);
  assert.deepEqual(rest, {
    title: 'ct 120 (shop)',
    stage: 'guests',
    snapshot: second,
    snapshotAtMs: Date.UTC(2026, 1, 2, 4),
    runs: ['20260202-0400-0000'],
  });
  assert.deepEqual([guest.vmid, updates.map(({ from, to }) => [from, to])], [120, [['2', '3']]]);
  const older = await choose(turn, first);
  assert.deepEqual([older.runs.length, older.updates.map(({ from, to }) => [from, to])], [2, [['1', '3']]]);
});

const brokenSince = (verdict: 'broken' | 'passed', name: string) => ({ unverified: [buildUnverifiedTurn(verdict, name)] });

test('does not ask which snapshot once the earlier problem has ended', async () => {
  assert.equal(
    (await choose(await createUpdatedGuest({ nights: ['snapshot', 'snapshot'], record: brokenSince('passed', first) }))).snapshot,
    second,
  );
});

const history = 'to see its updates: proxroll history 120';
const ownCopies = 'use one of your own snapshots or backups in Proxmox VE';
const refusals: readonly (readonly [string, UpdatedGuestOptions, named: string | undefined, headline: string, advice: string])[] = [
  [
    'an open problem is older than the last update',
    { nights: ['snapshot', 'snapshot'], record: brokenSince('broken', first) },
    undefined,
    'ct 120 (shop) has an open problem from before its last update, so choose a snapshot',
    `to go back to 2026-02-02 04:00 UTC: proxroll rollback 120 --snapshot ${second}; to go back to 2026-02-01 04:00 UTC, before its open problem: proxroll rollback 120 --snapshot ${first}`,
  ],
  [
    'only an older update has a snapshot',
    { nights: ['snapshot', 'no snapshot'] },
    undefined,
    'ct 120 (shop) has no snapshot from before its last update, and an older one discards more',
    offerFirst,
  ],
  [
    'the last update was rolled back',
    { nights: ['rolled back'] },
    undefined,
    'the last update of ct 120 (shop) has already been rolled back',
    history,
  ],
  [
    'the named snapshot is unknown',
    {},
    'mine',
    'ct 120 (shop) has no snapshot mine from before an update that is still installed',
    offerFirst,
  ],
  [
    'no update has a snapshot',
    { nights: ['no snapshot'] },
    undefined,
    'proxroll has no snapshot or backup of ct 120 (shop) from before an update',
    ownCopies,
  ],
  ['the guest has no record', { record: 'none' }, undefined, 'proxroll has not updated ct 120 (shop)', ownCopies],
  [
    'the guest has had no turn',
    { nights: [], record: { lastTurn: undefined, copies: undefined } },
    undefined,
    'proxroll has not updated ct 120 (shop)',
    ownCopies,
  ],
];
for (const [title, options, named, headline, advice] of refusals)
  test(`refuses if ${title}`, async () => {
    assert.deepEqual(await refuse(await createUpdatedGuest(options), named), [headline, '', advice]);
  });

test('does not choose a recorded snapshot that has been deleted', async () => {
  const turn = await createUpdatedGuest({ nights: ['snapshot', 'snapshot'] });
  turn.guest.snapshots = [first];
  assert.equal((await refuse(turn))[2], offerFirst);
});

const obstacles: readonly (readonly [string, UpdatedGuestOptions, (guest: GuestFacts) => object, RegExp])[] = [
  [
    'its configuration is unknown',
    {},
    () => ({ config: unknownValue('no answer') }),
    /^its state on pve2 is unknown: no answer \| proxroll check$/,
  ],
  [
    'its status is unknown',
    {},
    () => ({ status: unknownValue('no answer') }),
    /^its state on pve2 is unknown: no answer \| proxroll check$/,
  ],
  [
    'a rollback has locked it',
    { guestYaml: 'lock: rollback' },
    () => ({}),
    /^an earlier rollback has not finished \| .*proxroll status --verbose$/,
  ],
  [
    'HA has given it up',
    { guestYaml: 'ha: { state: started }' },
    ({ ha }) => ({ ha: { ...ha, crmState: 'error' } }),
    /^its HA state is error \| .*ha-manager set ct:120 --state disabled$/,
  ],
  ['its node is on hold', { yaml: 'nodes: { pve2: { hold: repairs } }' }, () => ({}), /^its node pve2 is on hold .* \| .*pve2/],
];
for (const [title, options, change, expected] of obstacles)
  test(`cannot roll a guest back if ${title}`, async () => {
    const [headline, ...rest] = await refuse(await createUpdatedGuest(options), undefined, change);
    assert.equal(headline, 'ct 120 (shop) cannot be rolled back now');
    assert.match(rest.join(' | '), expected);
  });

const retry = `; then: proxroll rollback 120 --snapshot ${first}`;
const storageObstacles: readonly (readonly [string, UpdatedGuestOptions, (turn: GuestTurn) => unknown, RegExp, RegExp])[] = [
  [
    'is full',
    {},
    (turn) => injectFault(turn, poolFaults.isUsedTo('thin', 'pve2', 100)),
    /full/,
    /^(?!check that storage|if you can).*(free|extend)/,
  ],
  ['cannot be read', {}, (turn) => failCommand(turn, 'lvs'), /^cannot tell whether storage thin/, /^check that storage$/],
  [
    'has newer ZFS snapshots',
    { disk: 'zfs' },
    ({ guest }) => (guest.snapshots = [first, 'mine', 'yours']),
    /would destroy newer ZFS snapshots/,
    /^if you can do without them, delete them on pve2: pct delsnapshot 120 (mine|yours); pct delsnapshot 120 (mine|yours)$/,
  ],
  [
    'is ZFS over iSCSI with a newer snapshot',
    { disk: 'iscsi' },
    ({ guest }) => (guest.snapshots = [first, 'mine']),
    /newer snapshots: mine$/,
    /^if you can do without them, delete them$/,
  ],
];
for (const [title, options, prepare, why, remedy] of storageObstacles)
  test(`says what to do first if the storage ${title}`, async () => {
    const turn = await createUpdatedGuest(options);
    prepare(turn);
    const [, evidence, advice] = await refuse(turn);
    assert.match(evidence, why);
    assert.ok(advice.endsWith(retry), advice);
    assert.match(advice.slice(0, -retry.length), remedy);
  });

const getVolume = (night: number): string => `usb:backup/vzdump-lxc-120-2026_02_0${night}-04_00_00.tar.zst`;

/** Each of three nights has a backup. A newer saved state and a deleted snapshot are no way back. */
async function createBackedUpGuest(existing: readonly number[], record: Partial<MachineRecord> = {}, isMissing?: true): Promise<GuestTurn> {
  const buildCopy = (night: number): GuestCopy => ({
    ...{ run: getRun(night), atMs: getNightMs(night), name: getVolume(night), state: 'kept' },
    backup: { storage: 'usb', node: 'pve2', leftOut: [] },
    ...(isMissing ? { isMissing } : {}),
  });
  const copies: readonly GuestCopy[] = [
    ...[1, 2, 3].map(buildCopy),
    { ...buildCopy(4), retention: { reason: 'saved-state' } },
    { run: getRun(5), atMs: getNightMs(5), name: 'proxroll-deleted', state: 'kept' },
  ];
  const turn = await createUpdatedGuest({
    settingsYaml: 'backup: usb',
    nights: ['no snapshot', 'no snapshot', 'no snapshot'],
    record: { copies, ...record },
  });
  for (const night of existing)
    turn.harness.world.backups.add({
      ...{ vmid: 120, kind: 'lxc', storage: 'usb', node: 'pve2', atMs: getNightMs(night), bytes: 1024, compression: 'zst' },
      ...{ notes: undefined, isProtected: false, owner: 'user', content: captureBackupContent(turn.guest) },
    });
  return turn;
}

test('goes back to the newest backup, or to the named one', async () => {
  const turn = await createBackedUpGuest([1, 2, 3, 4]);
  assert.equal((await choose(turn)).snapshot, getVolume(3));
  assert.deepEqual((await choose(turn, getVolume(2))).runs, [getRun(2), getRun(3)]);
});

test('lets the person choose between the backups if a problem is older than the newest', async () => {
  const [headline, , advice] = await refuse(await createBackedUpGuest([1, 2, 3, 4], brokenSince('broken', getVolume(1))));
  assert.match(headline, /has an open problem from before its last update/);
  assert.deepEqual(advice.match(/usb:backup[^;\s]+/g), [getVolume(3), getVolume(2), getVolume(1)]);
});

test('goes no further back if the newest backup is gone', async () => {
  assert.deepEqual(await refuse(await createBackedUpGuest([1, 2])), [
    'ct 120 (shop) cannot be restored under its own VMID',
    'storage usb on pve2 does not have its backup',
    ownCopies,
  ]);
});

test('says so if a refresh has found its backups gone', async () => {
  assert.deepEqual(await refuse(await createBackedUpGuest([], {}, true)), [
    'proxroll has no snapshot or backup of ct 120 (shop) from before an update',
    `backup ${getVolume(3)} is gone or corrupt, and a newer one may have the same problem`,
    ownCopies,
  ]);
});

test('goes back in the stage that has taken the snapshot', async () => {
  const turn = await createUpdatedGuest({ nights: ['snapshot', 'snapshot'], machineNights: [2] });
  assert.deepEqual([(await choose(turn)).stage, (await choose(turn, first)).stage], ['machines', 'guests']);
});

test('cannot roll back a guest that a paused run has reserved', async () => {
  const { harness } = await createUpdatedGuest();
  await harness.recordChanges({ kind: 'guest-stopped', vmid: 120, guest: 'lxc', title: 'ct 120 (shop)', home: 'pve2' });
  await harness.record({ type: 'run.paused', code: 'window.closed', headline: 'it waits', evidence: '', advice: '' });
  const [runtime, cluster] = [withReservations(harness.runtime, [harness.context.state()]), harness.context.getClusterState()];
  const result = await harness.drive(resolveGuestRollback(runtime, cluster, getShop(cluster), {}));
  assert.match('check' in result ? result.evidence : 'it is chosen', /^it waits for /);
});
