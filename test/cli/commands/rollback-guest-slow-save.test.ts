/** Tests `proxroll rollback GUEST` for a container on ZFS and LVM-thin, whose save is a backup that takes hours. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gib } from '../../../src/model/text/format.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';

/** The container holds a quarter of its disk's size, and proxroll expects 200 MiB per second. */
async function patchOvernight(diskGib: number, backupMinutes: number) {
  const guests = {
    110: buildContainer(
      'photos',
      { pending: [securityFix] },
      { diskBytes: diskGib * gib, backupMs: backupMinutes * 60_000, config: { mp0: 'thin:vm-110-disk-1,mp=/srv,backup=1,size=1G' } },
    ),
  };
  const storages = {
    zfs: { type: 'zfspool', content: 'images,rootdir', totalBytes: 16_000 * gib },
    thin: { type: 'lvmthin', content: 'images,rootdir' },
    usb: { type: 'dir', content: 'backup', totalBytes: 16_000 * gib },
  } as const;
  const config = 'guests.patch: { all: { snapshot: true, backup: usb } }\nkeep_snapshot_days: 3';
  const site = await NightlySite.create(guests, config, undefined, [], { storages });
  await site.passNights();
  const { program } = site;
  const guest = program.world.guest(110);
  const call = async (command: string, expectedExit?: number): Promise<string> => {
    const { exit, out, err } = await program.calls(command.split(' '));
    await program.ends();
    const text = `${out} ${err}`.replaceAll(/\s+/g, ' ');
    assert.equal(exit, expectedExit ?? exit, text);
    return text;
  };
  const getState = () => ({
    isUp: guest.up,
    hasUpdate: guest.inside?.apt.installed.get(securityFix.name) === securityFix.to,
    backups: program.world.backups.all.length,
  });
  return { site, program, guest, call, getState };
}

function findUnsavedRollback(text: string): string {
  return `${/proxroll (rollback 110 --snapshot \S+ --no-save)/.exec(text)?.[1] ?? assert.fail(text)} --yes`;
}

test('refuses a save that cannot end before the guest stops, and goes on with --no-save', async () => {
  const { guest, call, getState } = await patchOvernight(8000, 180);
  const stops = guest.interruptions.length;
  const refusal = await call('rollback photos --yes', 3);
  assert.match(refusal, /cannot be saved.*more than 2 h.*down for at least 2 h 5\d min.*deadlines.drain to at least 360/);
  assert.deepEqual([guest.interruptions.length, getState()], [stops, { isUp: true, hasUpdate: true, backups: 0 }]);
  assert.match(await call(findUnsavedRollback(refusal), 0), /its present state is not saved, because you have chosen --no-save/);
  assert.deepEqual(getState(), { isUp: true, hasUpdate: false, backups: 0 });
});

test('saves and rolls back within a raised limit, although that outlasts the four hours of a request', async () => {
  const { program, call, getState } = await patchOvernight(8000, 300);
  program.config += 'deadlines.drain: 360\n';
  assert.match(await call('rollback photos --yes', 0), /takes at least 2 h 5\d min and is given up after 6 h/);
  assert.deepEqual(getState(), { isUp: true, hasUpdate: false, backups: 1 });
});

test('starts the guest again if the backup is slower than expected, and offers --no-save', async () => {
  const { site, call, getState } = await patchOvernight(8, 180);
  const result = await call('rollback photos --yes');
  assert.deepEqual(getState(), { isUp: true, hasUpdate: true, backups: 0 });
  assert.match(JSON.stringify(site.messages.at(-1)), /--no-save/);
  await call(findUnsavedRollback(result), 0);
  assert.deepEqual(getState(), { isUp: true, hasUpdate: false, backups: 0 });
});

test('--no-save is only for the rollback of a guest', async () => {
  const { call } = await patchOvernight(8, 1);
  assert.match(await call('rollback photos --no-save', 2), /proxroll rollback photos --no-save --yes/);
  assert.match(await call('rollback pve1 --no-save --yes', 2), /pve1 is a node.*omit --no-save/);
  assert.match(await call('run --no-save --yes', 2), /proxroll run has no option --no-save/);
});
