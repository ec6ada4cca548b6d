/** Tests `proxroll rollback GUEST` through the real command line and service, on the morning after an update. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';
import { FakeTerminal } from '../../report/fake-terminal.ts';
import { sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import { Journal } from '../../../src/engine/journal/journal.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';

async function patchOvernight(settings = 'snapshot: keep', spec: Partial<GuestSpec> = {}, breaks = true) {
  const guests = { 110: buildContainer('wiki', { pending: [securityFix] }, spec) };
  const site = await NightlySite.create(guests, `guests.patch: { all: { ${settings} } }\nkeep_snapshot_days: 3`, undefined, [], {
    nodes: { pve1: {}, ...(spec.storage === 'shared' ? { pve2: {}, pve3: {} } : {}) },
    storages: { shared: { type: 'rbd', shared: true, content: 'images,rootdir' }, thin: { type: 'lvmthin', content: 'images,rootdir' } },
  });
  const { program } = site;
  if (breaks) site.breakAtNextUpgrade(110);
  await site.passNights();
  await program.clock.pass(5 * 3_600_000);
  const guest = program.world.guest(110);
  const call = async (command: string, expectedExit?: number, answer?: string): Promise<string> => {
    const terminal = new FakeTerminal({ columns: 200, isTerminal: false });
    const person = { out: terminal, err: terminal, prompt: () => Promise.resolve(answer ?? ''), onInterrupt: () => () => undefined };
    const { exit, out, err } = await program.calls(command.split(' '), answer === undefined ? undefined : person);
    await program.ends();
    const text = `${out} ${err} ${terminal.written}`.replaceAll(/\s+/g, ' ');
    assert.equal(exit, expectedExit ?? exit, text);
    return text;
  };
  return { site, program, guest, call, hasUpdate: () => guest.inside?.apt.installed.get('libexpat1') === '2.7.1-2+deb13u1' };
}

test('repairs a broken guest after a confirmation, ends its damage and reports the withheld fix', async () => {
  const { site, guest, call, hasUpdate } = await patchOvernight();
  assert.match(
    await call('rollback wiki --dry-run', 0),
    / since 2026-03-02 03:00 UTC \(5 h.*libexpat1 from 2.7.1-2\+deb13u1 back to 2.7.1-2/,
  );
  assert.match(await call('status --verbose'), /proxroll rollback 110 --snapshot proxroll-\S+/);
  assert.match(await call('rollback wiki', 0, 'n'), /is saved on its ZFS storage first.*Nothing was started/);
  assert.equal(hasUpdate(), true);
  assert.match(await call('rollback wiki', 0, 'y'), /wiki was rolled back to its state of 03:00\./);
  assert.deepEqual([guest.up, hasUpdate(), guest.snapshots], [true, false, ['proxroll-20260302-0300-a601']]);
  const status = await call('status --verbose');
  assert.doesNotMatch(status, /needs repair/);
  assert.match(status, /Open problem.*lacks security fixes since a requested rollback of libexpat1/);
  assert.match(await call('status'), /wiki was rolled back on request/);
  assert.match(await call('rollback wiki --yes', 3), /has already been rolled back/);
  await site.passNights();
  assert.equal(hasUpdate(), false);
});

for (const [title, spec] of [
  ['guest', {}],
  ['HA guest', { ha: { state: 'started' } }],
] as const)
  test(`starts a stopped ${title} after its rollback`, async () => {
    const { program, guest, call, hasUpdate } = await patchOvernight(undefined, spec);
    await program.clock.drive(program.world.execute(program.world.node('pve1'), ['pct', 'shutdown', '110']));
    await program.clock.pass(120_000);
    assert.match(await call('rollback 110 --yes --json', 0), /"outcome": "finished".*is stopped now/);
    assert.deepEqual([guest.up, hasUpdate()], [true, false]);
  });

test('takes a verified update back from its backup', async () => {
  const { call, hasUpdate } = await patchOvernight('snapshot: false, backup: usb', {}, false);
  assert.match(await call('rollback wiki --yes', 0), /rolled back to its state of 03:00\..* back to its backup from 2026-03-02 03:00 UTC/);
  assert.equal(hasUpdate(), false);
});

test('refuses without stopping the guest', async () => {
  const { guest, call } = await patchOvernight();
  const stops = guest.interruptions.length;
  assert.match(await call('rollback wiki'), /proxroll rollback wiki --yes/);
  assert.match(await call('rollback wiki --yes --package libexpat1', 3), /only go back as a whole/);
  assert.match(await call('rollback type:ct --yes', 3), /no node, guest or machine matches/);
  guest.snapshots = [...guest.snapshots, 'mine'];
  assert.match(await call('rollback wiki --yes --snapshot mine', 3), /has no snapshot mine .*--snapshot proxroll-/);
  assert.match(await call('rollback wiki --yes', 3), /would destroy newer .*pct delsnapshot 110 mine/);
  guest.snapshots = [];
  assert.match(await call('rollback wiki --yes', 3), /has no snapshot or backup of ct 110/);
  await call('hold pve1', 0);
  assert.match(await call('rollback wiki --yes', 3), /its node pve1 is on hold/);
  assert.equal(guest.interruptions.length, stops);
});

test('discards nothing if it is cancelled during the shutdown', async () => {
  const { program, guest, call, hasUpdate } = await patchOvernight(undefined, {}, false);
  program.onRunEvent = (event) => {
    if (event.type === 'change.made') void sendControlRequest(program.disk.open(), 'stop');
  };
  await call('rollback wiki --yes');
  assert.deepEqual([guest.up, hasUpdate(), guest.snapshots.length], [true, true, 1]);
  assert.doesNotMatch(await call('status --verbose'), /Open problem/);
});

test('follows a guest that has moved and has a new name, and keeps its hold', async () => {
  const { program, guest, call, hasUpdate } = await patchOvernight(undefined, { storage: 'shared' });
  await program.clock.drive(program.world.execute(program.world.node('pve1'), ['pct', 'migrate', '110', 'pve2', '--restart']));
  Object.assign(guest, { name: 'docs' });
  await program.clock.pass(120_000);
  await call('hold docs', 0);
  await call('rollback docs --yes', 0);
  assert.deepEqual([guest.node, guest.up, hasUpdate()], ['pve2', true, false]);
  assert.match(await call('plan 110'), /on hold/);
});

test('leaves another guest with the same VMID, name and snapshot alone', async () => {
  const { program, guest, call } = await patchOvernight();
  const { snapshots } = guest;
  program.world.guests.delete(guest);
  program.world.addGuest(110, buildContainer('wiki'));
  program.world.guest(110).snapshots = snapshots;
  await program.clock.pass(120_000);
  assert.match(await call('rollback wiki --yes', 3), /proxroll has not updated ct 110/);
});

for (const [code, exit] of [
  ['asked', 4],
  ['window.closed', 0],
] as const)
  test(`${exit === 0 ? 'works' : 'is refused'} beside a run that is paused with ${code}, which stays paused`, async () => {
    const { program, call, hasUpdate } = await patchOvernight();
    const pauseRun = async (): Promise<void> => {
      const began = {
        type: 'run.began',
        run: '20260302-0700-0a84',
        node: 'pve1',
        bootId: 'b1',
        version: 'test',
        cluster: 'pve1',
        only: [],
      } as const;
      const journal = await Journal.begin(program.disk.open(), program.clock, began);
      await journal.record({ type: 'run.paused', code, headline: 'it waits', evidence: '', advice: '' });
    };
    await program.clock.drive(pauseRun());
    await call('rollback wiki --yes', exit);
    assert.equal(hasUpdate(), exit !== 0);
    assert.match(await call('history'), /20260302-0700-0a84 \S+ \S+ paused/);
  });

const mixedStorages = { storage: 'zfs', config: { mp0: 'thin:vm-110-disk-1,mp=/srv,backup=1,size=1G' } };

for (const [storage, spec, told] of [
  ['thin', { storage: 'thin' }, /second snapshot.*lvcreate/],
  ['zfs', { storage: 'zfs' }, /saved on its ZFS storage.*zfs receive -o origin=/],
  ['both', mixedStorages, /backed up to usb.*is down for that whole backup.*pct restore NEW_VMID/],
] as const)
  test(`takes a verified update back on ${storage}, and says how to get at what it has saved`, async () => {
    const { site, call, hasUpdate } = await patchOvernight('snapshot: true, backup: usb', spec, false);
    assert.match(await call('rollback wiki --yes', 0), told);
    assert.match(await call('changes'), /with the data that a rollback has discarded \(kept until you delete it/);
    assert.match(await call('rollback wiki --yes', 3), /has already been rolled back/);
    await site.passNights();
    assert.equal(hasUpdate(), false);
  });

test('is not held up by a hook that fails on the broken guest', async () => {
  const { program, call, hasUpdate } = await patchOvernight();
  program.world.node('pve1').files.set('/usr/local/sbin/stop', '#!/bin/sh\nexit 1');
  program.world.node('pve1').files.set('/usr/local/sbin/start', '#!/bin/sh');
  program.config += 'hooks: { wiki: { for: guests, before: /usr/local/sbin/stop, after: /usr/local/sbin/start } }\n';
  await call('rollback wiki --yes', 0);
  assert.equal(hasUpdate(), false);
});

test('still takes an update back after nights on which the update command has changed nothing', async () => {
  const inside = { pending: [securityFix], updateCommand: { unchanged: true } };
  const { site, guest, call } = await patchOvernight('snapshot: true, update: /opt/update', { storage: 'thin', inside }, false);
  await site.passNights(2);
  assert.equal(guest.snapshots.length, 1);
  assert.match(await call('rollback wiki --dry-run', 0), /snapshot proxroll-20260302.*libexpat1 from/);
});

test('lets the person choose if an open problem is older than the last update', async () => {
  const { site, guest, call } = await patchOvernight(undefined, { storage: 'thin' });
  publishPackages(guest.inside ?? assert.fail(), [{ ...securityFix, name: 'sudo' }]);
  await site.passNights();
  assert.match(
    await call('rollback wiki --yes', 3),
    /--snapshot proxroll-20260303.*before its open problem: proxroll rollback 110 --snapshot proxroll-20260302/,
  );
  assert.match(await call(`rollback wiki --dry-run --snapshot ${guest.snapshots[0]}`, 0), /libexpat1 from.*sudo from/);
});

test('refuses if only an older update has a snapshot, and prints the command that takes both updates back', async () => {
  const { site, guest, call, hasUpdate } = await patchOvernight('snapshot: true', { storage: 'thin' }, false);
  publishPackages(guest.inside ?? assert.fail(), [{ ...securityFix, name: 'sudo' }]);
  await site.passNights();
  const [older = '', newer = ''] = guest.snapshots;
  await site.program.clock.drive(site.program.world.execute(site.program.world.node('pve1'), ['pct', 'delsnapshot', '110', newer]));
  const stops = guest.interruptions.length;
  const refusal = await call('rollback wiki --yes', 3);
  assert.match(refusal, /ct 110 \(wiki\) has no snapshot from before its last update, and an older one discards more/);
  const command = /to go back to 2026-03-02 03:00 UTC: proxroll (rollback 110 --snapshot \S+)/.exec(refusal)?.[1];
  assert.deepEqual([command, hasUpdate(), guest.interruptions.length], [`rollback 110 --snapshot ${older}`, true, stops]);
  assert.match(
    await call(command ?? '', 0, 'y'),
    /from before its last 2 runs.*libexpat1 from.*sudo from.*rolled back to its state of 03:00 on 2 Mar/,
  );
  assert.deepEqual([guest.up, hasUpdate(), guest.inside?.apt.installed.get('sudo') === securityFix.to], [true, false, false]);
});

for (const ending of ['rollback wiki --yes', 'updates wiki --accept', 'updates --refresh'])
  test(`holds the snapshot after a failed save, until: ${ending === 'updates --refresh' ? 'it is deleted' : ending}`, async () => {
    const { site, guest, call } = await patchOvernight('snapshot: true, backup: usb', mixedStorages, false);
    guest.backupFaults.push('fails');
    await call('rollback wiki --yes', 6);
    assert.doesNotMatch(await call('status --verbose', 6), /no longer open/);
    for (let night = 0; night < 3; night++) site.skipNight();
    await site.passNights();
    await call('updates --refresh');
    assert.equal(guest.snapshots.length, 1);
    assert.match(
      await call('status --verbose'),
      /may be broken.*was not rolled back.*proxroll dismiss 110.*proxroll rollback 110 --snapshot/,
    );
    if (ending === 'updates --refresh') guest.snapshots = [];
    await call(ending);
    assert.doesNotMatch(await call('status --verbose'), /may be broken/);
  });

test('the log does not call a kept snapshot deleted', async () => {
  const { program } = await patchOvernight('snapshot: true', { storage: 'thin' }, false);
  assert.match(program.log, /keeping the snapshot after a successful check\n.*its snapshot stays \(kept until 2026-03-05/);
  assert.doesNotMatch(program.log, /deleting its snapshot/);
});

test('`changes` says why a kept snapshot stays, and until when', async () => {
  const { call } = await patchOvernight('snapshot: true', { storage: 'thin' }, false);
  assert.match(await call('changes'), /ct 110 \(wiki\), for rolling its update back \(kept until 2026-03-05 03:00 UTC\), on its node/);
});

test('names the failure of a rollback to a snapshot, and does not vouch for the data of the guest', async () => {
  const { guest, call } = await patchOvernight('snapshot: true', { storage: 'thin' }, false);
  guest.failingSnapshotOperations.set('rollback', 9);
  for (const text of [await call('rollback wiki --yes', 6), await call('status', 6)]) {
    assert.match(text, /wiki is down/);
    assert.doesNotMatch(text, /down after its update|with its present data|To undo the update/);
  }
  assert.equal(guest.up, false);
});
