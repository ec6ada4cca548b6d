import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimBackup } from '../../../../sim/cluster/backups.ts';
import type { CallFault } from '../../../../sim/runtime/call-faults.ts';
import type { GuestCopy } from '../../../../src/model/records/guest-copy.ts';
import type { CopyTracker } from '../../../../src/stages/os-patching/copies/copy-tracker.ts';
import { deleteOwnBackup, identifyBackups, protectOwnBackups } from '../../../../src/stages/os-patching/copies/own-backups.ts';
import { guest } from '../../../builders/cluster.ts';
import { BackupTurn, currentRun } from '../backup/backup-turn.ts';
import {
  addBackup,
  addSnapshot,
  buildDestroyedGuest,
  getNightMs,
  getRun,
  listBackups,
  listChecks,
  storeCopies,
  undeletable,
} from './recorded-copies.ts';

async function identify(turn: BackupTurn, tracker: CopyTracker, createdAtMs = 0): Promise<readonly string[]> {
  const facts = guest(120, { kind: 'lxc', configFacts: { createdAtMs } });
  await turn.harness.drive(identifyBackups(tracker, facts, await listBackups(turn), tracker.list()));
  return listChecks(turn);
}

const unchecked = { state: 'unchecked' } as const;
const identities: readonly (readonly [
  what: string,
  recorded: Partial<GuestCopy> | undefined,
  stored: Partial<SimBackup>,
  checks: readonly string[],
])[] = [
  ['that the record confirms', unchecked, {}, ['kept']],
  ['whose end its run did not see', { ...unchecked, name: undefined }, {}, ['kept', 'gone']],
  ['that this run is still making', { ...unchecked, name: undefined, run: currentRun }, {}, ['kept']],
  ['that this run has made besides its recorded one', { name: 'nas:other', run: currentRun }, {}, ['kept', 'gone']],
  ['that has the notes of another', { name: 'nas:other' }, {}, ['unconfirmed', 'gone']],
  [
    'whose notes name another run',
    unchecked,
    { notes: `before the updates of proxroll run ${getRun(5)}`, isProtected: false },
    ['unconfirmed'],
  ],
  ['that the record lacks', undefined, {}, ['unconfirmed']],
  ['that was unconfirmed before', { state: 'unconfirmed' }, {}, []],
  ['that could not be deleted', undeletable, {}, []],
  ['whose notes the administrator has edited', {}, { notes: 'mine' }, ['foreign']],
  ['of the administrator', undefined, { notes: 'mine' }, []],
  ['of a VM with the same VMID', undefined, { kind: 'qemu' }, []],
];
for (const [what, recorded, stored, checks] of identities)
  test(`journals ${checks.join(' and ') || 'nothing'} for a backup ${what}`, async () => {
    const turn = await BackupTurn.create();
    const [other, copy] = [addBackup(turn, 1), addBackup(turn, 2, recorded, stored)];
    assert.deepEqual(await identify(turn, await storeCopies(turn, recorded === undefined ? [other] : [other, copy])), checks);
  });

test('keeps what a backup leaves out, and records the node that has listed it', async () => {
  const turn = await BackupTurn.create();
  const tracker = await storeCopies(turn, [
    addBackup(turn, 1, { ...unchecked, backup: { storage: 'nas', node: 'pve3', leftOut: ['mp0'] } }),
  ]);
  addBackup(turn, 2);
  await identify(turn, tracker);
  assert.deepEqual(
    tracker.list().map(({ backup }) => backup),
    [['mp0'], []].map((leftOut) => ({ storage: 'nas', node: 'pve2', leftOut })),
  );
});

for (const [createdOn, gapOn, checks] of [
  [2, 1, ['kept', 'unconfirmed']],
  [3, 1, ['unconfirmed', 'unconfirmed']],
  [4, 1, ['unconfirmed']],
  [1, 3, ['unconfirmed', 'unconfirmed']],
] as const)
  test(`owns no backup from before the guest's creation on night ${createdOn} or a damaged journal on night ${gapOn}`, async () => {
    const turn = await BackupTurn.create();
    const tracker = await storeCopies(turn, [addBackup(turn, 2, unchecked)], { gapAtMs: getNightMs(gapOn) });
    addBackup(turn, 3);
    assert.deepEqual(await identify(turn, tracker, getNightMs(createdOn)), checks);
  });

test("leaves a destroyed guest's backups to its own record", async () => {
  const turn = await BackupTurn.create();
  const tracker = await storeCopies(turn, [], {}, buildDestroyedGuest(120, addBackup(turn, 1), addBackup(turn, 2)));
  const { name } = addBackup(turn, 3);
  await identify(turn, tracker);
  assert.deepEqual(
    tracker.list().map((copy) => copy.name),
    [name],
  );
});

for (const isProtected of [true, false])
  test(`journals the deletion of ${isProtected ? 'a protected' : 'an unprotected'} backup first, and deletes no other`, async () => {
    const turn = await BackupTurn.create();
    const [other, copy] = [addBackup(turn, 1), addBackup(turn, 2, {}, { isProtected })];
    const tracker = await storeCopies(turn, [other, copy]);
    for (const target of [{ ...copy, name: 'usb:other' }, copy])
      await turn.harness.drive(deleteOwnBackup(tracker, target, await listBackups(turn)));
    assert.deepEqual(
      [turn.volumes, listChecks(turn), turn.harness.countCommands(/--protected/)],
      [[other.name], ['deleting', 'gone'], isProtected ? 1 : 0],
    );
  });

const refusals: readonly (readonly [CallFault['does'], RegExp])[] = [
  [{ kind: 'exits', exitCode: 0, stdout: 'busy\n', stderr: 'denied\n' }, /deleted: denied \|/],
  [{ kind: 'exits', exitCode: 0, stdout: 'busy\n', stderr: '\n' }, /deleted: busy \|/],
  [{ kind: 'exits', exitCode: 0, stdout: '\n', stderr: '' }, /deleted: the storage still lists it \|/],
  [{ kind: 'fails', as: 'unreachable', when: 'before' }, /deleted: cannot reach pve2/],
];
for (const [does, warning] of refusals)
  test(`does not take a backup for gone, but reports that it could not be ${warning.source}`, async () => {
    const turn = await BackupTurn.create();
    const copy = addBackup(turn, 1);
    turn.harness.faults.arm({ command: 'pvesm free', does });
    await turn.harness.drive(deleteOwnBackup(await storeCopies(turn, [copy, addBackup(turn, 2)]), copy, await listBackups(turn)));
    assert.deepEqual(listChecks(turn), ['deleting', 'undeletable']);
    assert.match(turn.warnings.join(), warning);
  });

test('protects its own backups up to the limit of the storage, and no others', async () => {
  const turn = await BackupTurn.create({ storageYaml: 'content: backup, max-protected-backups: 2' });
  const safe = addBackup(turn, 2);
  const bare = (['unconfirmed', 'unprotected', 'kept'] as const).map((state, index) =>
    addBackup(turn, index + 3, { state }, { isProtected: false }),
  );
  const tracker = await storeCopies(turn, [addSnapshot(turn, 1), safe, ...bare]);
  await turn.harness.drive(protectOwnBackups(tracker, await listBackups(turn)));
  assert.deepEqual(
    turn.harness.world.backups.all.filter(({ vmid }) => vmid === 120).map(({ isProtected }) => isProtected),
    [true, false, true, false],
  );
  assert.deepEqual([listChecks(turn), turn.harness.countCommands(/--protected/)], [['kept', 'unprotected'], 2]);
  assert.match(turn.warnings.join(), /counts in your retention/);
});
