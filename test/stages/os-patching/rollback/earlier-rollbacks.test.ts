/** `../storage/pool-runs.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import { Journal } from '../../../../src/engine/journal/journal.ts';
import type { TemporaryChange } from '../../../../src/model/run/temporary-change.ts';
import { completeEarlierRollbacks } from '../../../../src/stages/os-patching/rollback/earlier-rollbacks.ts';
import { buildStoppedChange } from '../../../../src/stages/pve/guest-decisions/power.ts';
import { buildUnverifiedTurn } from '../../../model/records/turn-fixtures.ts';
import type { GuestTurn } from '../guest-turn.ts';
import {
  answerForChain,
  chainDiskYaml,
  createStoredGuest,
  failCommand,
  injectFault,
  removeDisk,
  type StoredGuestOptions,
} from '../saved-state/stored-guest.ts';

const earlierRun = '20260228-0400-0001';
const snapshot = `proxroll-${earlierRun}`;
const title = 'vm 120 (shop)';
const stopped = buildStoppedChange({ kind: 'qemu', vmid: 120, title, node: 'pve2' });
const begun = { ...stopped, rollbackTo: snapshot };
const withMissingDisk = { ...begun, missingDisks: ['pve/vm-120-disk-0'] };
const request = { title, stage: 'guests', guest: { kind: 'qemu', vmid: 120 }, snapshot, snapshotAtMs: 0, runs: [], updates: [] } as const;
const otherGuest = {
  ...buildStoppedChange({ kind: 'qemu', vmid: 121, title: 'vm 121', node: 'pve2' }),
  missingDisks: ['pve/vm-121-disk-0'],
};

interface Situation extends StoredGuestOptions {
  /** What the earlier run has left. With `none`, the guest has no open problem. */
  readonly changes?: (turn: GuestTurn) => readonly TemporaryChange[] | 'none';
  readonly hasDisk?: boolean;
  /** By default, a person has asked for the rollback with `--no-save`. */
  readonly lacksSave?: true;
  /** Further fields of the plan's reason for skipping the guest. */
  readonly skip?: object | 'no plan';
  readonly prepare?: (turn: GuestTurn) => unknown;
}

/** By default, the earlier run has left the guest stopped and locked, and without its disk. */
async function complete({ changes = () => [withMissingDisk], hasDisk = false, lacksSave, skip = {}, prepare, ...options }: Situation = {}) {
  const turn = await createStoredGuest({ kind: 'qemu', guestYaml: 'status: stopped', ...options });
  const { harness, guest } = turn;
  const { store, clock } = harness.runtime.ports;
  for (const name of ['proxroll-20260226-0400-0001', 'proxroll-20260227-0400-0001', snapshot])
    await harness.runByHand('pve2', 'qm', 'snapshot', '120', name);
  guest.lock = 'rollback';
  if (!hasDisk) removeDisk(turn, snapshot);
  const left = changes(turn);
  if (left !== 'none') {
    const began = {
      type: 'run.began',
      counter: 1,
      run: earlierRun,
      node: 'pve1',
      bootId: 'b1',
      version: 'test',
      cluster: 'prod',
      only: [],
      ...(lacksSave ? {} : { guestRollback: { ...request, skipsSave: true as const } }),
    } as const;
    const journal = await harness.drive(Journal.begin(store, clock, began));
    for (const change of left) await harness.drive(journal.record({ type: 'change.made', change }));
    await harness.drive(journal.record({ type: 'run.finished', patched: [], left: [] }));
    const unverified = ['20260226-0400-0001', '20260227-0400-0001', earlierRun].map((run) => ({
      ...buildUnverifiedTurn('broken'),
      title,
      run,
    }));
    const record = { title, guest: { kind: 'qemu', vmid: 120, name: 'shop' }, unverified };
    harness.disk.files.set('inventory/machines.json', JSON.stringify({ machines: [record] }));
  }
  const skippedMachines = [
    { subject: 'vm 999', why: 'it is stopped' },
    { subject: title, why: 'it is stopped', ...(skip as object) },
  ];
  if (skip !== 'no plan') await harness.record({ type: 'plan.made', plan: { takenAtMs: 0, nodePlans: [], skippedMachines } });
  await prepare?.(turn);
  await harness.drive(harness.context.refreshClusterState());
  harness.changingCommands.length = 0;
  await harness.drive(completeEarlierRollbacks(harness.context));
  return { harness, guest, warnings: harness.listEvents('warned').map(({ headline, advice }) => `${headline} | ${advice}`) };
}

const unlock = ({ guest }: GuestTurn) => (guest.lock = undefined);

for (const [what, situation] of [
  ['locked', {}],
  ['that its owner has unlocked', { prepare: unlock }],
] as const)
  test(`recreates the disk of a guest ${what}, rolls it back and starts it`, async () => {
    const { harness, guest, warnings } = await complete(situation);
    assert.deepEqual([guest.up, guest.lock, warnings.length, harness.countCommands(/ha-manager set/)], [true, undefined, 1, 0]);
    assert.match(warnings.join(), /^its rollback has removed pve\/vm-120-disk-0 /);
  });

test('repeats a rollback whose disk an earlier attempt has recreated', async () => {
  const { guest, warnings } = await complete({ hasDisk: true, changes: () => [otherGuest, withMissingDisk] });
  assert.deepEqual([guest.up, warnings], [true, [`its rollback to ${snapshot} did not finish; repeating it | `]]);
});

test('resets no disk of a guest that was not saved', async () => {
  const { harness, warnings } = await complete({ lacksSave: true });
  assert.deepEqual(harness.changingCommands, []);
  assert.match(
    warnings.join(),
    /^its unfinished rollback was not completed, because nothing has saved its present state \| on pve2: lvcreate/,
  );
});

const leftAlone: readonly (readonly [string, Situation])[] = [
  ['that the run has not selected', { skip: { subject: 'vm 121' } }],
  ['before there is a plan', { skip: 'no plan' }],
  ['on hold', { skip: { isOnHold: true } }],
  ['that a paused run has reserved', { skip: { isReserved: true } }],
  ['whose node is on hold', { yaml: 'nodes: { pve2: { hold: repairs } }' }],
  ['that runs', { guestYaml: '', hasDisk: true }],
  ['with the lock of another task', { prepare: ({ guest }) => (guest.lock = 'migrate') }],
  ['that has its disk and no lock, because it may have run since', { hasDisk: true, prepare: unlock }],
  ['that has never lacked a disk', { hasDisk: true, changes: () => [otherGuest, begun] }],
  ['whose pool is still full', { prepare: (turn) => injectFault(turn, poolFaults.isUsedTo('thin', 'pve2', 100, true)) }],
  [
    'that also lacks a disk on a volume chain',
    { vmConfigYaml: chainDiskYaml, prepare: (turn) => answerForChain(turn, [`snap-${snapshot}-vm-120-disk-1.qcow2`]) },
  ],
  ['once a pause is requested', { prepare: ({ harness }) => harness.drive(harness.request('pause')) }],
  ['once the process is told to stop', { prepare: ({ harness }) => harness.stop() }],
  ['without any rollback', { hasDisk: true, changes: () => 'none' }],
];
for (const [what, situation] of leftAlone)
  test(`leaves a guest alone ${what}`, async () => {
    const { harness, warnings } = await complete(situation);
    assert.deepEqual([harness.changingCommands, warnings], [[], []]);
  });

for (const [what, changes] of [
  ['has no open problem', () => 'none' as const],
  ['was only stopped by the earlier run', () => [stopped]],
] as const)
  test(`only prints the commands for the missing disk of a guest that ${what}`, async () => {
    const { harness, warnings } = await complete({ changes, prepare: ({ guest }) => (guest.snapshots = [...guest.snapshots, 'mine']) });
    assert.deepEqual(harness.changingCommands, []);
    assert.match(warnings.join(), /^a rollback has removed pve\/vm-120-disk-0, so do not delete any of its snapshots \| /);
    assert.ok(
      warnings.join().includes(`on pve2: lvcreate -kn -n vm-120-disk-0 -s pve/snap_vm-120-disk-0_${snapshot} && qm unlock 120`),
      warnings.join(),
    );
  });

test('does not read the pool of a stopped guest without a snapshot of proxroll', async () => {
  const { harness } = await complete({ hasDisk: true, changes: () => 'none', prepare: ({ guest }) => (guest.snapshots = []) });
  assert.equal(harness.countCommands(/lvs .* pve$/), 0);
});

test('leaves the rollback to the next run if LVM cannot be read', async () => {
  const { guest, warnings } = await complete({ prepare: (turn) => failCommand(turn, 'lv_name') });
  assert.equal(guest.lock, 'rollback');
  assert.match(warnings.join(), /^its unfinished rollback was not completed: .* \| the next run tries again$/);
});

const outsideHa = (turn: GuestTurn, more: object = {}): TemporaryChange => ({
  kind: 'ha-ignored',
  machine: title,
  sid: 'vm:120',
  back: turn.buildStep('ha-on'),
  ...more,
});

test('reports a rollback that fails again, and keeps the guest outside HA', async () => {
  const { harness, guest, warnings } = await complete({
    guestYaml: 'status: stopped, ha: { state: ignored }',
    changes: (turn) => [outsideHa(turn), withMissingDisk],
    prepare: ({ guest }) => guest.failingSnapshotOperations.set('rollback', 1),
  });
  assert.deepEqual([guest.up, harness.countCommands(/ha-manager set/)], [false, 0]);
  assert.match(warnings.at(-1) ?? '', /^its rollback has failed again: \w/);
});

for (const [what, state, change, expected] of [
  ['hands the guest back to HA', 'ignored', {}, ['started']],
  ['restores the HA state from before the rollback', 'ignored', { requested: 'stopped' }, ['stopped']],
  ['keeps an HA state that the administrator has set since', 'disabled', {}, []],
  ['keeps a guest outside HA that the earlier run has not taken out', 'ignored', { node: 'vm 122', sid: 'vm:122' }, []],
] as const)
  test(what, async () => {
    const { harness } = await complete({
      guestYaml: `status: stopped, ha: { state: ${state} }`,
      changes: (turn) => [withMissingDisk, outsideHa(turn, change)],
    });
    assert.deepEqual(
      harness.changingCommands.flatMap((line) => /ha-manager set vm:12\d --state (\w+)/.exec(line)?.[1] ?? []),
      expected,
    );
  });
