import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { withUpgradedState } from '../../../src/upgrade/state-files.ts';
import { readMachineRecords } from '../../../src/engine/records/record-store.ts';
import { buildContainer, NightlySite, securityFix } from './nightly-site.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { listOpenProblems } from '../../../src/model/records/open-problems.ts';

async function breakWiki(settings = '{ snapshot: false }'): Promise<NightlySite> {
  const site = await NightlySite.create(
    { 110: buildContainer('wiki', { pending: [securityFix] }) },
    `keep_runs: 1\nguests.patch: { type:ct: ${settings} }`,
  );
  site.breakAtNextUpgrade(110);
  await site.passNights();
  return site;
}

async function readResults({ program }: NightlySite): Promise<readonly string[]> {
  return (await readMachineRecords(program.disk.open())).flatMap(({ title, lastTurn }) => (lastTurn ? `${title}: ${lastTurn.result}` : []));
}

test('remembers a rollback', async () => {
  assert.deepEqual(await readResults(await breakWiki('{ snapshot: true }')), ['ct 110 (wiki): rolled-back']);
});

test('keeps the record of a renamed guest, and does not pass it to a new guest with the same VMID and name', async () => {
  const site = await breakWiki();
  const { world } = site.program;
  Object.assign(world.guest(110), { name: 'docs' });
  await site.passNights();
  assert.deepEqual(await readResults(site), ['ct 110 (docs): damaged']);
  world.guests.delete(world.guest(110));
  world.addGuest(110, buildContainer('docs'));
  await site.passNights();
  assert.deepEqual(await readResults(site), []);
  assert.equal((await site.program.calls(['status'])).exit, 0);
});

test('keeps the damage of a guest whose network card was replaced, until it is repaired', async () => {
  const site = await breakWiki();
  const guest = site.program.world.guest(110);
  guest.set('net0', 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:AA:BB:CC,ip=dhcp,type=veth');
  guest.applyPendingConfig();
  await site.passNights(2);
  assert.equal((await site.program.calls(['status'])).exit, 6);
  site.repair(110);
  await site.passNights();
  assert.equal((await site.program.calls(['status'])).exit, 0);
});

test('rebuilds a damaged file from the journals', async () => {
  const site = await breakWiki();
  await site.passNights(3);
  for (const text of ['', '{"machines":[{"title', 'null', '{"machines":[{"title":7}]}']) {
    site.program.disk.files.set('inventory/machines.json', text);
    assert.deepEqual(await readResults(site), ['ct 110 (wiki): damaged']);
  }
});

for (const version of ['0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0'])
  test(`builds the records from a journal of ${version}`, async () => {
    const text = readFileSync(
      new URL(`../../journals/${version}/guest-whose-containers-stay-stopped-goes-back.jsonl`, import.meta.url),
      'utf8',
    );
    const disk = new SimDisk(new VirtualClock());
    disk.files.set(`runs/${/"run":"([^"]+)"/.exec(text)?.[1]}/journal.jsonl`, text);
    const open = (await readMachineRecords(disk.open())).flatMap((record) =>
      listOpenProblems([record]).map(({ kind }) => [record.lastTurn?.result, kind]),
    );
    assert.deepEqual(open, [['rolled-back', 'failure']]);
  });

test("offers an unknown command for a copy only if the file's advice was marked", async () => {
  const { program } = await NightlySite.create({}, '');
  const store = program.disk.open();
  const advice = [{ text: 'run', command: 'pct destroy 900' }];
  const copies = [{ run: '1', atMs: 0, name: 'proxroll-1', state: 'kept', advice }];
  const machines = [{ title: 'ct 110 (wiki)', guest: { kind: 'lxc', vmid: 110 }, copies }];
  const readAdvice = async (hasMarkedAdvice?: true): Promise<unknown> => {
    await program.clock.drive(store.write('inventory/machines.json', JSON.stringify({ version: 2, hasMarkedAdvice, machines })));
    return (await readMachineRecords(withUpgradedState(store)))[0]?.copies?.[0]?.advice;
  };
  assert.deepEqual(await readAdvice(), [{ text: 'run: pct destroy 900' }]);
  assert.deepEqual(await readAdvice(true), advice);
});
