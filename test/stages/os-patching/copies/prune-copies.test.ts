/** Tests the clean-up at the end of a run. A pile has copies and journals as release 0.6.0 has left them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sendControlRequest } from '../../../../src/engine/requests/control-requests.ts';
import type { RunEvent } from '../../../../src/model/run/event.ts';
import type { HealthProblem } from '../../../../src/model/health/health.ts';
import { pruneCopiesAfterRun, pruneCopies } from '../../../../src/stages/os-patching/copies/prune-copies.ts';
import { BackupTurn, buildTurnEvents, hourMs, title, type TurnSpec, currentRun } from '../backup/backup-turn.ts';
import { readMachineRecords } from '../../../../src/engine/records/record-store.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { GuestCopy } from '../../../../src/model/records/guest-copy.ts';
import { CopyTracker } from '../../../../src/stages/os-patching/copies/copy-tracker.ts';
import { node } from '../../../builders/cluster.ts';
import { buildMachineStep, buildTestMachinePlan, buildTestPlan } from '../../../builders/plans.ts';
import {
  getRun,
  addBackup,
  addSnapshot,
  buildDestroyedGuest,
  getGuestFacts,
  getNightMs,
  listChecks,
  storeCopies,
  undeletable,
} from './recorded-copies.ts';

const failed: Partial<TurnSpec> = { end: { failed: true } };
const restartLeft: Partial<TurnSpec> = { end: { left: ['it needs a restart'] } };
const verified: Partial<TurnSpec> = {};
const planSkip = (more: object = {}): readonly RunEvent[] => [
  { type: 'plan.made', plan: { takenAtMs: 0, nodePlans: [], skippedMachines: [{ subject: title, why: 'its storage is full', ...more }] } },
];

/** Each night has left one copy. */
async function createPile(kind: 'snapshot' | 'vzdump', nights: readonly Partial<TurnSpec>[], storageYaml = 'content: backup') {
  const turn = await BackupTurn.create({ storageYaml });
  const { harness, guest } = turn;
  const names: string[] = [];
  for (const [index, night] of nights.entries()) {
    const run = getRun(index + 1);
    const volume = kind === 'vzdump' ? turn.addBackup((9 - index) * 24 * hourMs, run) : `proxroll-${run}`;
    if (kind === 'snapshot') guest.snapshots = [...guest.snapshots, volume];
    names.push(volume);
    await turn.addRun(run, buildTurnEvents({ done: ['look', kind, 'upgrade', 'prove'], volume, end: {}, ...night }));
  }
  /** Returns the nights whose copies are left. */
  const prune = async (events = planSkip(), unhealthy: readonly HealthProblem[] = []): Promise<readonly number[]> => {
    await harness.record(...events);
    await harness.drive(pruneCopiesAfterRun(unhealthy, harness.context));
    return names.flatMap((name, index) => ([...turn.volumes, ...guest.snapshots].includes(name) ? index + 1 : []));
  };
  return { turn, harness, guest, prune, backups: harness.world.backups.all.filter(({ vmid }) => vmid === 120) };
}

for (const [what, nights, kept] of [
  ['a failure that lasts', [verified, failed, failed, failed], [2, 4]],
  ['a failure that has ended', [failed, failed, verified], [3]],
  ['a second failure', [failed, verified, failed, failed, failed], [3, 5]],
  ['a restart that is still due', [verified, restartLeft, restartLeft, restartLeft], [2, 4]],
  ['a restart that was made', [restartLeft, verified], [2]],
  ['failures with a restart due', [restartLeft, failed, failed], [2, 3]],
  ['a backup that its journal does not confirm', [{ done: ['look'], waiting: ['vzdump'] }, verified, verified], [1, 3]],
] as const)
  test(`keeps the backups of nights ${kept.join()} after ${what}`, async () => {
    assert.deepEqual(await (await createPile('vzdump', nights)).prune(), kept);
  });

test('protects the backups that stay, and leaves alone one that the user has protected', async () => {
  const { prune, backups, turn } = await createPile('vzdump', [failed, failed, failed, failed]);
  Object.assign(backups[1] ?? {}, { isProtected: true });
  assert.deepEqual([await prune(), turn.warnings], [[1, 2, 4], []]);
  assert.deepEqual(
    backups.map(({ isProtected, notes = '' }) => isProtected && notes.includes('edit this note')),
    [true, false, false, true],
  );
});

test('reports a backup that the limit of its storage leaves unprotected', async () => {
  const { prune, turn } = await createPile('vzdump', [failed, failed], 'content: backup, max-protected-backups: 1');
  assert.deepEqual(await prune(), [1, 2]);
  assert.match(turn.warnings.join(), /^backup \S+02_21\S+ could not be protected.*limited to 1/);
});

test('keeps an earlier snapshot if the user has deleted the newest', async () => {
  const { prune, guest } = await createPile('snapshot', [failed, failed, failed, failed]);
  guest.snapshots = ['mine', ...guest.snapshots.slice(0, -1)];
  assert.deepEqual([await prune(), guest.snapshots[0]], [[1, 3], 'mine']);
});

for (const [what, done, unhealthy, kept] of [
  ['an update that works', ['upgrade', 'prove'], [], []],
  ['an update that fails the final check', ['upgrade', 'prove'], [{ subject: title, problem: 'it is down' }], [1]],
  ['a restart alone', ['restart', 'prove'], [], [1]],
] as const)
  test(`${what} ${kept.length === 0 ? 'deletes' : 'keeps'} the snapshot from before a failure`, async () => {
    const { prune } = await createPile('snapshot', [failed]);
    assert.deepEqual(await prune(buildTurnEvents({ done, end: {} }), unhealthy), kept);
  });

test('leaves the snapshots of a locked guest for the next run', async () => {
  const { prune, guest, turn } = await createPile('snapshot', [failed, failed, failed]);
  guest.lock = 'backup';
  assert.deepEqual([await prune(), guest.lock, turn.warnings, turn.harness.changingCommands], [[1, 2, 3], 'backup', [], []]);
});

for (const [what, skip] of [
  ['on hold', { isExpected: true }],
  ['not selected', { subject: 'ct 121 (wiki)' }],
] as const)
  test(`leaves a guest alone that is ${what}`, async () => {
    assert.deepEqual(await (await createPile('vzdump', [verified, verified])).prune(planSkip(skip)), [1, 2]);
  });

test('deletes nothing once a pause is requested', async () => {
  const { prune, harness } = await createPile('vzdump', [verified, verified]);
  await harness.drive(sendControlRequest(harness.runtime.ports.store, 'pause'));
  assert.deepEqual(await prune(), [1, 2]);
});

async function pruneAfter({ harness }: BackupTurn, events = planSkip(), context = harness.context): Promise<void> {
  await harness.record(...events);
  harness.commands.length = 0;
  await harness.drive(pruneCopiesAfterRun([], context));
}

const at = (storage: string, node: string): Partial<GuestCopy> => ({ backup: { storage, node, leftOut: [] } });
const lookUps: readonly (readonly [what: string, add: (turn: BackupTurn) => readonly GuestCopy[], queries: readonly string[]])[] = [
  ['copies that are in order', (turn) => [addSnapshot(turn, 1, { heldFor: 'failure' }), addBackup(turn, 2)], []],
  ["this run's snapshot", (turn) => (addSnapshot(turn, 1, { run: currentRun }), []), []],
  ["this run's unfinished backup", (turn) => [addBackup(turn, 1, { state: 'unchecked', run: currentRun, name: undefined })], []],
  ["this run's finished backup", (turn) => [addBackup(turn, 1, { state: 'unchecked', run: currentRun })], ['backups']],
  ['an earlier unfinished backup', (turn) => [addBackup(turn, 1, { state: 'unchecked', name: undefined })], ['backups']],
  ['an open problem', (turn) => [addBackup(turn, 1, { heldFor: 'failure' }), addBackup(turn, 2, undeletable)], ['backups']],
  ['an unrecorded snapshot', (turn) => (addSnapshot(turn, 1), []), ['snapshots']],
  ['an unrecorded snapshot beside a recorded one', (turn) => [addSnapshot(turn, 1), addSnapshot(turn, 2)].slice(1), ['snapshots']],
];
for (const [what, add, queries] of lookUps)
  test(`lists ${queries.join() || 'nothing'} for a guest with ${what}`, async () => {
    const turn = await BackupTurn.create();
    const { harness } = turn;
    await storeCopies(turn, add(turn));
    await harness.runByHand('pve2', 'pct', 'snapshot', '120', 'mine');
    await harness.drive(harness.context.refreshClusterState());
    await pruneAfter(turn);
    const asked = Object.entries({ snapshots: /cat \S+\/120\.conf/, backups: /content/ }).filter(
      ([, pattern]) => harness.countCommands(pattern) > 0,
    );
    assert.deepEqual([asked.map(([name]) => name), harness.commands.length > 0], [queries, queries.length > 0]);
  });

test('prunes a guest that is up to date, and none before there is a plan', async () => {
  const { prune } = await createPile('vzdump', [verified, verified]);
  assert.deepEqual([await prune([]), await prune(planSkip({ isExpected: true, upToDate: true }))], [[1, 2], [2]]);
});

test('finds the turn of a guest whose name is not known yet', async () => {
  const { turn } = await createPile('vzdump', [verified, verified]);
  const machines = [buildTestMachinePlan(), buildTestMachinePlan({ machine: title, steps: [buildMachineStep('guests:look'), turn.step] })];
  await CopyTracker.open(title, turn.harness.context);
  await pruneAfter(
    turn,
    [{ type: 'plan.made', plan: buildTestPlan({ machines }) }],
    turn.withCluster(() => ({ guests: knownValue([{ ...getGuestFacts(turn), name: '' }]) })),
  );
  assert.equal(turn.volumes.length, 1);
});

test('leaves the guests of a node on hold alone', async () => {
  const { turn } = await createPile('vzdump', [verified, verified]);
  const nodes = [node('pve2', { facts: { hold: knownValue({ path: '/etc/proxroll/hold', text: '' }) } })];
  await pruneAfter(
    turn,
    planSkip(),
    turn.withCluster(() => ({ nodes })),
  );
  assert.equal(turn.volumes.length, 2);
});

test('deletes no snapshot during a turn, and nothing of a guest that has just been destroyed', async () => {
  const turn = await BackupTurn.create();
  const tracker = await storeCopies(turn, [addSnapshot(turn, 1), addBackup(turn, 2), addBackup(turn, 3)]);
  await turn.harness.drive(pruneCopies(tracker, { ...getGuestFacts(turn), vmid: 999 }, 'all'));
  assert.deepEqual([listChecks(turn), turn.warnings], [[], []]);
  await turn.harness.drive(pruneCopies(tracker, getGuestFacts(turn), 'backups'));
  assert.deepEqual([turn.guest.snapshots.length, turn.volumes.length], [1, 1]);
});

test('keeps a backup if the newer copies were deleted, or their storage was removed', async () => {
  const turn = await BackupTurn.create();
  const copy = addBackup(turn, 1, at('nas', 'removed'));
  const tracker = await storeCopies(turn, [
    copy,
    { ...copy, atMs: getNightMs(2), name: 'usb:b', ...at('usb', 'pve2') },
    addSnapshot(turn, 3),
  ]);
  turn.guest.snapshots = [];
  await pruneAfter(turn);
  assert.deepEqual([tracker.list(), turn.volumes], [[copy], [copy.name]]);
});

test("asks the guest's node about a shared storage and the backup's node about a local one, and does not count what it cannot list", async () => {
  const turn = await BackupTurn.create();
  const copy = addBackup(turn, 1, at('nas', 'pve1'));
  const local = { ...copy, atMs: getNightMs(2), name: 'local:b', ...at('local', 'pve3') };
  const tracker = await storeCopies(turn, [copy, local, { ...local, atMs: getNightMs(3), name: 'local:c', state: 'unconfirmed' }]);
  turn.harness.faults.arm({ host: 'pve3', does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  await pruneAfter(turn);
  assert.deepEqual(
    [tracker.list().map(({ state }) => state), turn.harness.countCommands(/^pve2: .*nas\/content/)],
    [['kept', 'unchecked', 'unconfirmed'], 1],
  );
});

test("only warns if the guest's node does not answer", async () => {
  const { prune, turn, harness } = await createPile('snapshot', [failed, failed, failed]);
  harness.faults.arm({ host: 'pve2', does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  assert.deepEqual(await prune(), [1, 2, 3]);
  assert.match(turn.warnings.join(), /were not cleaned up: cannot reach pve2/);
});

test("forgets a destroyed guest's backup once the administrator has deleted it or taken it over, and never deletes one", async () => {
  const turn = await BackupTurn.create();
  const stays = addBackup(turn, 1, at('nas', 'removed'), { vmid: 130 });
  const deleted = { ...stays, name: 'nas:deleted' };
  const unlisted = [
    { ...stays, name: 'nas:unreachable', ...at('nas', 'pve3') },
    { ...stays, name: 'local:unused', ...at('local', 'pve2') },
  ];
  const ofLivingGuest = { ...stays, name: 'nas:living' };
  await storeCopies(
    turn,
    [ofLivingGuest],
    {},
    buildDestroyedGuest(130, stays, deleted, addBackup(turn, 2, {}, { vmid: 130, notes: 'mine' }), ...unlisted, addSnapshot(turn, 3)),
    buildDestroyedGuest(131, deleted),
  );
  turn.harness.faults.arm({ host: 'pve3', does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  await pruneAfter(turn, buildTurnEvents({ done: [], waiting: ['vzdump'] }));
  const records = await readMachineRecords(turn.harness.runtime.ports.store);
  assert.deepEqual(
    records.map(({ copies }) => copies),
    [[ofLivingGuest], [stays, ...unlisted], undefined, undefined, undefined],
  );
  assert.deepEqual(turn.harness.changingCommands, []);
});

test('keeps an intact backup beside a newer one that is corrupt', async () => {
  const turn = await BackupTurn.create({});
  const tracker = await storeCopies(turn, [addBackup(turn, 1), addBackup(turn, 2), addBackup(turn, 3, {}, { isCorrupt: true })]);
  await turn.harness.drive(pruneCopies(tracker, getGuestFacts(turn), 'all'));
  assert.deepEqual(
    tracker.list().map(({ run }) => run),
    ['20260202-0400-0000', '20260203-0400-0000'],
  );
});

test('deletes a corrupt backup when an intact one would go', async () => {
  const turn = await BackupTurn.create();
  const copies = [addBackup(turn, 1, {}, { isCorrupt: true }), addBackup(turn, 2)];
  await turn.harness.drive(pruneCopies(await storeCopies(turn, copies), getGuestFacts(turn), 'all'));
  assert.deepEqual(turn.volumes, [copies[1]?.name]);
});

test('deletes only the named snapshot, and lists no backups for that', async () => {
  const turn = await BackupTurn.create();
  const named = addSnapshot(turn, 2);
  const tracker = await storeCopies(turn, [addSnapshot(turn, 1), named, addBackup(turn, 3)]);
  await turn.harness.drive(pruneCopies(tracker, getGuestFacts(turn), [named]));
  assert.deepEqual([turn.guest.snapshots, turn.harness.countCommands(/content/)], [['proxroll-20260201-0400-0000'], 0]);
});

test('deletes named copies of both kinds, but no backup that the administrator has taken over', async () => {
  const turn = await BackupTurn.create();
  const copies = [addSnapshot(turn, 1), addBackup(turn, 2), addBackup(turn, 3, {}, { notes: 'mine' })];
  await turn.harness.drive(pruneCopies(await storeCopies(turn, copies), getGuestFacts(turn), copies));
  assert.deepEqual([turn.guest.snapshots, turn.volumes], [[], [copies[2]?.name]]);
});

test('does not warn if named copies cannot be deleted now, because they are tried again within the hour', async () => {
  const turn = await BackupTurn.create();
  const copies = [addSnapshot(turn, 1)];
  turn.harness.faults.arm({ host: 'pve2', does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  await turn.harness.drive(pruneCopies(await storeCopies(turn, copies), getGuestFacts(turn), copies));
  assert.deepEqual([turn.guest.snapshots.length, turn.warnings], [1, []]);
});
