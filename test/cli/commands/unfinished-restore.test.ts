/** Tests what becomes of a restore that its run has to give up, because a storage or the quorum is away for hours. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { splitCommandLineAtSpaces } from '../../../src/clients/core/command.ts';
import { machineRecordsPath } from '../../../src/engine/records/record-store.ts';
import { nextConfigPath, patchOvernight } from './restore-site.ts';

const vm: Partial<GuestSpec> = { kind: 'qemu', storage: 'files', withoutSnapshots: true, config: { agent: '1' } };
const container: Partial<GuestSpec> = { storage: 'files' };

/**
 * With `killed`, the job has left a configuration without a name and disks, which cannot be replaced. With `complete`, the job has
 * succeeded, but the storage is away before anybody has checked it.
 */
async function leaveRestore(job: 'killed' | 'complete', spec = container, breaks = true) {
  const site = await patchOvernight(spec, { breaks });
  const { world, node, guest, call, observe, program } = site;
  const before = observe();
  let next = '';
  const stop = world.log.listen(({ event }) => {
    if (event.type !== 'restore.began') return;
    stop();
    if (job === 'complete') return void world.timers.after(20_000, () => node.missingStorages.add('files'));
    next = world.pmxcfs.read(node, nextConfigPath) ?? '';
    world.pmxcfs.remove(node, nextConfigPath);
  });
  if (job === 'killed') guest.restoreFaults.push('is-killed');
  await call('rollback 110 --yes', 6);
  const endOutage = (): void => {
    if (job === 'killed') world.pmxcfs.write(node, nextConfigPath, next);
    node.missingStorages.delete('files');
  };
  const type = async (command: string): Promise<void> => {
    await program.clock.drive(world.execute(node, splitCommandLineAtSpaces(command)));
    await program.clock.pass(60_000);
  };
  return { ...site, before, endOutage, type };
}

for (const [title, spec] of Object.entries({ container, vm }))
  test(`names the unfinished restore of a ${title} in every view, for as long as it lasts`, async () => {
    const { site, world, guest, call, endOutage, observe, before } = await leaveRestore('killed', spec);
    const [backups, messages] = [world.backups.all, site.messages.length];
    assert.match(JSON.stringify(site.messages.at(-1)), /could not finish its restore.*proxroll rollback 110/i);
    await call('updates 110 --accept');
    await site.passNights(9);
    assert.match(guest.shownName, /^(CT|VM )110$/);
    for (const command of ['status', 'status --json', 'updates films', 'changes', 'changes --json'])
      assert.match(await call(command), /films.*run \S+ could not finish its restore/i, command);
    assert.match(await call('changes'), /mv \/etc\/pve\/priv\/proxroll-restore-110.conf/);
    await call('status', 6);
    assert.doesNotMatch(JSON.stringify(site.messages.slice(messages)), /no longer needs repair|CT110|VM 110/);
    assert.deepEqual(world.backups.all, backups);
    endOutage();
    await site.passNights();
    assert.deepEqual(observe(), before);
    const status = await call('status --verbose', 6);
    assert.match(status, /proxroll rollback 110 --snapshot usb:/);
    assert.doesNotMatch(status + (await call('changes')), /could not finish|proxroll-restore-110/);
    await call('rollback films --yes', 0);
    assert.equal(observe().hasUpdate, false);
  });

for (const job of ['killed', 'complete'] as const)
  for (const [title, spec] of Object.entries({ container, 'HA VM': { ...vm, ha: { state: 'started' } } } as const))
    for (const by of ['the next run', 'rollback'])
      test(`${by} finishes the restore of a ${title} whose job is ${job}`, async () => {
        const { site, world, guest, call, endOutage, observe } = await leaveRestore(job, spec);
        endOutage();
        if (by === 'rollback') await call('rollback films --yes', 0);
        else await site.passNights();
        const { isUp, hasUpdate, volumes, leftovers, lostDisks } = observe();
        const isRestored = by === 'rollback' || job === 'complete';
        assert.deepEqual(
          [isUp, hasUpdate, volumes.length, leftovers, lostDisks, world.contents.listLost(), world.ha.manages(guest)],
          [true, !isRestored, 1, [], 0, [], title === 'HA VM'],
        );
        if (!isRestored) return;
        await site.passNights();
        assert.doesNotMatch(await call('status --verbose'), /needs repair|is down|its restore/);
        assert.match(await call('rollback films --yes', 3), /has already been rolled back/);
        assert.equal(observe().hasUpdate, false);
      });

test('tells the owner of a working guest that it was not rolled back after all', async () => {
  const { site, call, endOutage } = await leaveRestore('killed', container, false);
  const earlier = site.messages.length;
  endOutage();
  await site.passNights(2);
  for (const text of [JSON.stringify(site.messages.slice(earlier)), await call('status')])
    assert.match(text, /films was not rolled back.*Its restore was interrupted.*proxroll rollback 110 --snapshot/);
  await call('rollback 110 --yes', 0);
  assert.doesNotMatch(await call('status'), /was not rolled back/);
});

test('keeps the present disks if the save has been deleted meanwhile', async () => {
  const { site, world, endOutage, observe, before, type } = await leaveRestore('complete');
  endOutage();
  const save = world.backups.all.at(-1) ?? assert.fail('no save');
  save.isProtected = false;
  await type(`pvesm free ${world.backups.getVolid(save)}`);
  await site.passNights();
  assert.deepEqual(observe(), before);
});

test('keeps the present disks if another guest has been given one of them meanwhile', async () => {
  const { site, world, endOutage, observe, before } = await leaveRestore('complete');
  endOutage();
  world.addGuest(111, { on: 'pve1', kind: 'lxc', storage: 'thin', config: { mp0: 'files:110/vm-110-disk-0.raw,mp=/old,size=8G' } });
  await site.passNights();
  assert.deepEqual(observe(), before);
});

test('discards nothing of a guest that its owner has brought back with the printed commands', async () => {
  const { site, world, call, endOutage, observe, before, type } = await leaveRestore('complete');
  endOutage();
  for (const command of (await call('changes')).match(/mv \S+ \S+|pct start 110/g) ?? []) await type(command);
  await type('pct shutdown 110');
  await site.passNights();
  assert.deepEqual(observe(), { ...before, isUp: false, volumes: [...before.volumes, 'files:110/vm-110-disk-1.raw'] });
  assert.match(await call('report'), /pct rescan --vmid 110/);
  assert.doesNotMatch(await call('status --verbose'), /could not finish/);
  await call('rollback 110 --yes', 0);
  assert.deepEqual([observe().hasUpdate, world.contents.listLost()], [false, []]);
});

for (const isStopped of [false, true])
  test(`leaves a guest to its owner who has unlocked and started it${isStopped ? ', and stopped it again' : ''}`, async () => {
    const { site, call, endOutage, observe, type } = await leaveRestore('complete');
    endOutage();
    for (const verb of ['unlock', 'start', ...(isStopped ? ['shutdown'] : [])]) await type(`pct ${verb} 110`);
    const theirs = observe();
    await site.passNights(2);
    assert.deepEqual(observe(), theirs);
    for (const text of [await call('status', 6), await call('rollback 110 --yes', 3)])
      assert.match(text, /was unlocked or moved before run \S+ had finished its restore.* proxroll updates 110 --accept/);
    await call('updates 110 --accept', 0);
    assert.doesNotMatch(await call('status'), /its restore/);
  });

for (const isRetired of [false, true])
  test(`finishes a restore that release 0.10.0 has left${isRetired ? ', although it has taken the guest for a new one' : ''}`, async () => {
    const { site, program, call, endOutage, observe, before } = await leaveRestore('killed');
    await site.passNights();
    const store = program.disk.open();
    const {
      format: _format,
      hasUnfinishedRollbacks: _flag,
      machines,
      ...file
    } = JSON.parse((await program.clock.drive(store.read(machineRecordsPath))) ?? '');
    const old = machines.flatMap(({ unfinishedRollback, ...record }: Record<string, unknown>) =>
      unfinishedRollback === undefined || !isRetired
        ? record
        : [
            { ...record, isGone: true, unverified: [], unfinished: [] },
            { title: 'ct 110 (CT110)', guest: { kind: 'lxc', vmid: 110, name: 'CT110' } },
          ],
    );
    await program.clock.drive(store.write(machineRecordsPath, JSON.stringify({ ...file, machines: old })));
    assert.match(await call('status', 6), /films is down.*could not finish its restore/);
    endOutage();
    await site.passNights();
    assert.deepEqual(observe(), before);
    await call('rollback films --yes', 0);
    assert.equal(observe().hasUpdate, false);
  });
