/** Dismisses a held package from the command line and the web UI, and reads what each view then says. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, withHomeSite, type HomeSite } from '../../notifications/home-site.ts';
import { administrator, auditor } from '../../web/fake-proxmox-login.ts';
import { answering } from '../../web/page-fixture.ts';
import { getPageText, listActions } from '../../web/page-text.ts';

function withHeldPackage(
  work: (site: HomeSite, print: (line: string, ...more: string[]) => Promise<string>) => Promise<void>,
): Promise<void> {
  return withHomeSite({}, async (site) => {
    site.repositories.publishSecurityFix('sudo', [site.guest]);
    site.guest.apt.held.push('sudo');
    await site.passDays(1);
    await work(site, async (line, ...more) => (await site.type(`proxroll ${line}`, ...more)).output.replaceAll(/\s+/g, ' '));
  });
}

test('every view says what was dismissed, by whom and why', () =>
  withHeldPackage(async (site, print) => {
    assert.match(await print('status'), /1 machine needs attention/);
    assert.match(
      await print('dismiss wiki --reason', 'vendor "certified"'),
      /no reminder of this until its cause changes: - a security fix for sudo/,
    );
    assert.match(await print('updates'), /Nothing needs attention.*lacks security fixes, dismissed/);
    assert.match(await print('updates 100'), /Dismissed by root on 2026-04-07 12:00: vendor "certified"/);
    const metrics = await print('metrics');
    assert.match(metrics, /proxroll_dismissed_timestamp_seconds\{[^}]*by="root",reason="vendor \\"certified\\""/);
    assert.match(metrics, /proxroll_exposed_since_timestamp_seconds\{[^}]*machine="ct 100 \(wiki\)"/);
    assert.doesNotMatch(metrics, /proxroll_problem_since_timestamp_seconds\{/);
    assert.deepEqual(await site.passDays(1), []);

    assert.equal(await print('dismiss 100 --undo'), 'ct 100 (wiki) is no longer dismissed. ');
    assert.match(await print('status'), /1 machine needs attention/);
    assert.equal((await site.passDays(1)).length, 1);
    assert.match(
      await print('history --machines'),
      /Dismissed reminders - ct 100 \(wiki\): A security fix for sudo is blocked by a package hold\. Dismissed by root .*certified.* That ended on 2026-04-08\./,
    );
  }));

test('changes nothing for a wrong name or date, and accepts a machine without a problem', () =>
  withHeldPackage(async ({ type }, print) => {
    assert.equal((await type('proxroll dismiss wiki wkii')).exit, 2);
    assert.match(await print('dismiss wiki --until 2020-01-01'), /nothing was dismissed: .* is in the past/);
    assert.match(await print('status'), /1 machine needs attention/);
    assert.deepEqual(await type('proxroll dismiss pve1'), { exit: 0, output: 'pve1 has nothing to dismiss.\n' });
  }));

test('the web UI dismisses only for an account that may stop the guest and delete its snapshots', (context) =>
  withHeldPackage(async ({ program }, print) => {
    const accounts = {
      'root@pam': { '/': administrator },
      'auditor@pve': { '/': auditor },
      'owner@pve': { '/vms/100': { 'VM.Audit': 1, 'VM.PowerMgmt': 1, 'VM.Snapshot': 1 } },
    } as const;
    const page = await answering([], { accounts, guests: [{ vmid: 100, node: 'pve1' }], isServiceActive: false });
    context.after(page.close);
    const read = async (name: string): Promise<string> => {
      page.skip(Math.max(60_000, program.clock.now() - page.now()));
      for (const [path, text] of program.disk.files) await page.store.write(path, text);
      return (await page.get('/machines/guest/100', name)).body;
    };
    assert.deepEqual([listActions(await read('auditor@pve')), listActions(await read('owner@pve'))], [[], ['hold-machine', 'dismiss']]);

    const action = { wish: 'dismiss', target: '100', reason: 'see ticket 7', until: '' } as const;
    assert.match(JSON.stringify(await program.wishes(action, accounts['auditor@pve'], 'auditor@pve')), /requires VM.PowerMgmt/);
    assert.match(
      JSON.stringify(await program.wishes({ ...action, target: 'node:pve1' }, accounts['owner@pve'], 'owner@pve')),
      /requires Sys/,
    );
    assert.deepEqual(await program.wishes(action, accounts['owner@pve'], 'owner@pve'), { said: 'Its reminders have stopped' });
    assert.match(await print('updates 100'), /Dismissed by owner@pve .*: see ticket 7/);
    assert.match(getPageText(await read('auditor@pve')), /Dismissed by owner@pve .*: see ticket 7/);
    assert.deepEqual(listActions(await read('owner@pve')), ['hold-machine', 'undo-dismissal']);
    assert.doesNotMatch(await read('owner@pve'), /sudo/);
    assert.match(await read('owner@pve'), /Dismissed by owner@pve .*see ticket 7/);
    await program.wishes({ wish: 'undo-dismissal', target: '100' }, accounts['owner@pve'], 'owner@pve');
    assert.doesNotMatch(await print('updates 100'), /dismissed/);
  }));

test('accepts the name from a reminder after its machine has gone, and still refuses a typo', () =>
  withHomeSite(
    {
      world: { guests: { 100: container('wiki'), 101: container('old') } },
      edit: (config) => config.replace(/^( +)type:ct:/m, '$1downloads: true\n$&'),
    },
    async ({ program, world, passDays, type }) => {
      await passDays(1);
      program.config = program.config.replace(/^ +downloads: true\n/m, '');
      world.guests.delete(world.guest(101));
      await passDays(1);
      assert.deepEqual(await type('proxroll dismiss', 'guest named downloads', '101'), {
        exit: 0,
        output: 'guest named downloads has nothing to dismiss.\nct 101 (old) has nothing to dismiss.\n',
      });
      assert.equal((await type('proxroll dismiss', 'guest named downlods')).exit, 2);
      assert.equal((await type('proxroll dismiss 102')).exit, 2);
    },
  ));
