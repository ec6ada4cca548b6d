import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StagePlan } from '../../../../src/engine/context/runtime.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import type { MachinePlan } from '../../../../src/model/plan/plan.ts';
import { getStepKindWithoutStage } from '../../../../src/model/plan/step.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import type { GuestRollback } from '../../../../src/model/run/guest-rollback.ts';
import { planRequestedRollback } from '../../../../src/stages/os-patching/requested-rollback/plan.ts';
import { withPlainText } from '../../../support/plain-text.ts';
import { handlers } from '../guest-turn.ts';
import { createStoredGuest, getShop, type StoredGuestOptions } from '../saved-state/stored-guest.ts';

const rollback: GuestRollback = {
  title: 'ct 120 (shop)',
  stage: 'guests',
  guest: { kind: 'lxc', vmid: 120, name: 'shop' },
  snapshot: 'proxroll-a',
  snapshotAtMs: Date.UTC(2026, 1, 28, 23),
  runs: ['a'],
  updates: [{ name: 'nginx', from: '1.26.3-3', to: '1.26.3-4', origin: 'Debian' }],
};

type ClusterChange = (cluster: ClusterState) => Partial<ClusterState>;

async function plan(
  options: StoredGuestOptions = {},
  fields: Partial<GuestRollback> = {},
  change: ClusterChange = () => ({}),
): Promise<StagePlan> {
  const { harness, kind } = await createStoredGuest(options);
  await harness.runByHand('pve2', kind === 'qemu' ? 'qm' : 'pct', 'snapshot', '120', rollback.snapshot);
  const cluster = { ...harness.context.getClusterState(), takenAtMs: Date.UTC(2026, 2, 1, 4) };
  return harness.drive(planRequestedRollback({ ...rollback, ...fields }, { ...cluster, ...change(cluster) }, harness.runtime, handlers));
}

async function planTurn(...args: Parameters<typeof plan>): Promise<MachinePlan> {
  const { machines, skippedMachines } = await plan(...args);
  assert.deepEqual([machines.length, skippedMachines], [1, []]);
  return machines[0] ?? assert.fail();
}

const listKinds = ({ steps }: MachinePlan): string => steps.map(({ kind }) => getStepKindWithoutStage(kind)).join(' ');

test('says what goes back, what is discarded and how that is saved', async () => {
  const turn = await planTurn();
  assert.deepEqual(turn.plannedWork, [
    'goes back to snapshot proxroll-a, from before its last update',
    'discards all changes to its disks and settings since 2026-02-28 23:00 UTC (5 h ago)',
    'nginx from 1.26.3-4 back to 1.26.3-3',
    'its present state is saved in a second snapshot first, which stays until you delete it',
    'is shut down, started again and verified',
    'later runs will not repeat this update in it',
  ]);
  assert.equal(listKinds(turn), 'look shut-down save-state roll-back start prove');
  assert.deepEqual(
    turn.steps.map(({ save }) => save?.kind),
    [undefined, undefined, 'snapshot', undefined, undefined, undefined],
  );
});

test('binds every step to the guest', async () => {
  const { steps } = await planTurn({}, {}, (cluster) => {
    const shop = getShop(cluster);
    return { guests: knownValue([{ ...shop, config: shop.config.known ? knownValue({ ...shop.config.value, uid: 'u1' }) : shop.config }]) };
  });
  for (const { guest, guestUid, plannedGuest } of steps)
    assert.deepEqual([guest, guestUid, plannedGuest?.name], [{ kind: 'lxc', vmid: 120 }, 'u1', 'shop']);
});

test('takes an HA guest out of HA for its rollback', async () => {
  assert.equal(
    listKinds(await planTurn({ guestYaml: 'ha: { state: started }' })),
    'look ha-off shut-down save-state roll-back start ha-on prove',
  );
});

test('names several runs and the update command, and starts a stopped guest', async () => {
  const { plannedWork } = await planTurn(
    { guestYaml: 'status: stopped' },
    { runs: ['a', 'b'], updates: [{ name: 'update-command', to: '', origin: '' }] },
  );
  assert.deepEqual(
    [plannedWork[0], plannedWork[2], plannedWork[4]],
    [
      'goes back to snapshot proxroll-a, from before its last 2 runs',
      'undoes what its update command has done',
      'is stopped now, and will be started and verified',
    ],
  );
});

test('holds nothing back if no update is known', async () => {
  const { plannedWork } = await planTurn({}, { updates: [] }, (cluster) => ({
    guests: knownValue([{ ...getShop(cluster), status: unknownValue('no answer') }]),
  }));
  assert.equal(plannedWork.at(-1), 'is shut down, started again and verified');
});

test('gives a save in a backup its time, and warns of that outage', async () => {
  const { steps, plannedWork } = await planTurn(
    {
      kind: 'qemu',
      disk: 'zfs',
      vmConfigYaml: "scsi1: 'thin:vm-120-disk-1,size=1G'",
      guestYaml: 'disk: 400GiB, thick-data: 200GiB',
      settingsYaml: 'backup: usb',
    },
    { guest: { kind: 'qemu', vmid: 120 } },
  );
  // 200 GiB take 1,024 s at 200 MiB per second.
  assert.deepEqual(
    steps.map(({ usuallyS }) => usuallyS === 1024),
    [false, false, true, false, false, false],
  );
  assert.equal(plannedWork[4], 'is down for that whole backup, which takes at least 17 min 4 s and is given up after 2 h');
});

test('plans nothing for another guest with the same VMID', async () => {
  assert.deepEqual(withPlainText(await plan({}, { guest: { kind: 'lxc', vmid: 120, name: 'wiki' } })), {
    machines: [],
    skippedMachines: [{ subject: 'ct 120 (shop)', why: 'the guest can no longer be found', remedy: 'proxroll updates' }],
  });
});
