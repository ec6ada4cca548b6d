import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite } from '../../engine/records/nightly-site.ts';
import { app, FailingSite, fix } from '../../stages/lasting-failures/site.ts';

for (const kind of ['lxc', 'qemu'] as const)
  test(`skips a guest of type ${kind} until its hold is released`, async () => {
    const site = await NightlySite.create(
      { 110: buildContainer('wiki', { pending: [fix] }, { kind, config: kind === 'qemu' ? { agent: '1' } : {} }) },
      'guests.patch: { all: true }',
      'stages: guests',
    );
    const call = async (...argv: string[]): Promise<string> => {
      const { out, err } = await site.program.calls(argv);
      return `${out}${err}`.replaceAll(/\s+/g, ' ');
    };
    assert.match(await call('hold', 'wiki', '--reason', 'exams'), /^wiki is on hold\. Release it with: proxroll unhold wiki/);
    assert.match(await call('plan'), /on hold.*exams/);
    assert.match(await call('unhold', '110'), /^110 is no longer on hold\. The hold was: reason: exams/);
    assert.match(await call('plan'), /\(wiki\) 1 package/);
  });

test('refuses a hold that could reach the wrong guest, or would have no effect', async () => {
  const guests = {
    110: buildContainer('twin'),
    111: buildContainer('twin'),
    112: buildContainer('off', {}, { status: 'stopped' }),
    114: buildContainer('mute', {}, { kind: 'qemu' }),
    113: buildContainer('own'),
  };
  const { program } = await NightlySite.create(guests, 'guests.patch: { type:ct: true, own: { hold_paths: [/srv/busy] } }');
  const refusals = {
    twin: /instead: 110, 111/,
    off: /is not running/,
    own: /would ignore the hold/,
    mute: /nothing was changed: vm 114 \(mute\) cannot be reached/,
    pve9: /no node, guest or machine matches/,
    'type:ct': /no node, guest or machine matches/,
  };
  for (const [name, expected] of Object.entries(refusals)) {
    const { exit, err } = await program.calls(['hold', name]);
    assert.match(err, expected);
    assert.equal(exit, 2);
  }
});

test("lists a guest's updates and rollbacks by its name or VMID", async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }, {}], 'snapshot: true', ['app=4']);
  await site.passNights(3);
  for (const words of [['web0'], ['110'], ['node', 'web0']])
    assert.match(
      await site.print('history', ...words),
      /^History of ct 110 \(web0\) 2026-03-03 .*verified: 1 package \(1 security\).* libexpat1 1 1\.1 security 2026-03-02 .*rolled back automatically: 2 packages.* app 3 4 /,
    );
  assert.match(await site.print('history', 'web0', '--json'), /"result": "verified".*"result": "rolled-back"/);
  assert.match(await site.print('history', 'web1'), /^No stored run has patched ct 111 \(web1\)/);
});
