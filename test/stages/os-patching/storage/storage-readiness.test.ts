/** `pool-runs.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listGuestVolumes } from '../../../../sim/cluster/pools.ts';
import { GiB } from '../../../../sim/world/spec.ts';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import { UnreadableStateError } from '../../../../src/engine/errors/transient-errors.ts';
import {
  assessRollbackOnStorages,
  assessSecondSnapshotOnStorages,
  readGuestWithStorages,
  type GuestWithStorages,
} from '../../../../src/stages/os-patching/storage/storage-readiness.ts';
import { snapshotName, type GuestTurn } from '../guest-turn.ts';
import { createStoredGuest, declareVolumeChain, failCommand, injectFault, type StoredGuestOptions } from '../saved-state/stored-guest.ts';

const threshold = 'nodes: { pve2: { thin-threshold: 80 } }';

function read({ harness }: GuestTurn, vmid = 120): Promise<GuestWithStorages> {
  return harness.drive(readGuestWithStorages(vmid, harness.context));
}

async function assess(turn: GuestTurn, current?: GuestWithStorages): Promise<string> {
  const verdict = await turn.harness.drive(assessRollbackOnStorages(current ?? (await read(turn)), snapshotName));
  return verdict.kind === 'possible' ? verdict.kind : `${verdict.kind}: ${verdict.why}`;
}

const fill = (storage: string, percent: number) => async (turn: GuestTurn) => {
  injectFault(turn, poolFaults.isUsedTo(storage, 'pve2', percent));
  await turn.harness.advance(20_000);
};
const addSnapshot = ({ harness }: GuestTurn) => harness.runByHand('pve2', 'qm', 'snapshot', '120', 'mine');
const onChain =
  (storage: string, next: (turn: GuestTurn) => unknown, ...options: readonly string[]) =>
  (turn: GuestTurn) => {
    declareVolumeChain(turn, storage, ...options);
    return next(turn);
  };
const thickLvm: StoredGuestOptions = { vmConfigYaml: "scsi1: 'san:vm-120-disk-1.qcow2,size=32G'" };
const newerSnapshot = /^newer-snapshots: .*mine$/;

const cases: readonly (readonly [string, StoredGuestOptions, (turn: GuestTurn) => unknown, RegExp])[] = [
  ['a thin pool below its threshold', { yaml: threshold }, fill('thin', 70), /^possible$/],
  ['a thin pool above its threshold', { yaml: threshold }, fill('thin', 82), /^not-ready: .*LVM's threshold/],
  ['a thin pool with a newer snapshot', {}, addSnapshot, /^possible$/],
  ['ZFS', { disk: 'zfs' }, () => undefined, /^possible$/],
  ['ZFS with a newer snapshot', { disk: 'zfs' }, addSnapshot, newerSnapshot],
  [
    'a suspended ZFS pool',
    { disk: 'zfs' },
    (turn) => injectFault(turn, poolFaults.becomes('zfs', 'pve2', 'unhealthy')),
    /^not-ready: .*(SUSPENDED|suspended)/,
  ],
  ['ZFS over iSCSI with a newer snapshot', { disk: 'iscsi' }, addSnapshot, newerSnapshot],
  ['qcow2 files with a newer snapshot, beside a volume chain', { disk: 'files' }, onChain('usb', addSnapshot), /^possible$/],
  ['a volume chain with a newer snapshot', { disk: 'files' }, onChain('files', addSnapshot), newerSnapshot],
  ['a nearly full volume chain', thickLvm, onChain('san', fill('san', 80)), /^possible$/],
  [
    'a nearly full volume chain that wipes what it removes',
    thickLvm,
    onChain('san', fill('san', 80), 'saferemove 1'),
    /^not-ready: .* has 20(\.0)? GiB free/,
  ],
  ['a volume chain with room to wipe what it removes', thickLvm, onChain('san', fill('san', 50), 'saferemove 1'), /^possible$/],
  ['a storage whose settings cannot be read', { disk: 'files' }, (turn) => failCommand(turn, 'storage.cfg'), /^unknown: /],
];
for (const [title, options, prepare, expected] of cases)
  test(`assesses a rollback on ${title}`, async () => {
    const turn = await createStoredGuest({ kind: 'qemu', ...options });
    turn.guest.snapshots = [snapshotName];
    await prepare(turn);
    assert.match(await assess(turn), expected);
  });

test('needs room on ZFS for what a thick zvol has written since its snapshot', async () => {
  const turn = await createStoredGuest({ kind: 'qemu', disk: 'zfs', guestYaml: 'disk: 32GiB, thick-data: 20GiB' });
  await turn.takeSnapshot();
  listGuestVolumes(turn.harness.world, turn.guest)[0]?.volume.write(3 * GiB, true);
  assert.equal(await assess(turn), 'possible');
  await fill('zfs', 99.8)(turn);
  assert.match(await assess(turn), /^not-ready: storage zfs on pve2 has .* free, and the rollback needs/);
});

test('asks a storage that its node does not list for nothing', async () => {
  const turn = await createStoredGuest();
  const { guest, storages } = await read(turn);
  const unlisted = storages.map((storage) => ({ ...storage, row: undefined }));
  turn.harness.commands.length = 0;
  assert.match(await assess(turn, { guest, storages: unlisted }), /^unknown: .*the node does not list it$/);
  assert.equal(await turn.harness.drive(assessSecondSnapshotOnStorages(unlisted)), undefined);
  assert.deepEqual(turn.harness.commands, []);
});

test('cannot read the storages of a guest that is gone, or whose configuration is damaged', async () => {
  const turn = await createStoredGuest({ guestYaml: 'damaged: true' });
  for (const vmid of [120, 999]) await assert.rejects(read(turn, vmid), UnreadableStateError);
});

for (const [percent, expected] of [
  [70, undefined],
  [82, 'storage thin on pve2 has no space for a second snapshot'],
] as const)
  test(`${expected === undefined ? 'allows' : 'forbids'} a second snapshot if the guest's second pool is ${percent}% full`, async () => {
    const turn = await createStoredGuest({
      kind: 'qemu',
      disk: 'zfs',
      yaml: threshold,
      vmConfigYaml: "scsi1: 'thin:vm-120-disk-1,size=1G'",
    });
    await fill('thin', percent)(turn);
    const { storages } = await read(turn);
    assert.equal(await turn.harness.drive(assessSecondSnapshotOnStorages(storages)), expected);
  });

test('does not run zfs on a suspended pool, where it would fail', async () => {
  const turn = await createStoredGuest({ kind: 'qemu', disk: 'zfs' });
  injectFault(turn, poolFaults.becomes('zfs', 'pve2', 'unhealthy'));
  await assess(turn);
  assert.deepEqual([turn.harness.countCommands(/^pve2: zpool /), turn.harness.countCommands(/^pve2: zfs /)], [1, 0]);
});
