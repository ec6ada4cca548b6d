/** Tests what `proxroll status` says without `--verbose`, on a terminal of 80 columns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import { createSiteWithFourProblems } from '../outcome/four-problems.ts';
import { FakeTerminal } from '../report/fake-terminal.ts';

async function readLines({ program }: NightlySite): Promise<readonly string[]> {
  const out = new FakeTerminal({ columns: 80, isTerminal: false });
  await program.calls(['status'], { out });
  return out.written.trimEnd().split('\n');
}

async function createSite(): Promise<NightlySite> {
  const site = await NightlySite.create(
    {
      101: buildContainer('wiki', { pending: [securityFix] }, { storage: 'thin' }),
      107: buildContainer('minecraft', {}, { status: 'stopped', onBoot: false }),
    },
    'keep_snapshot_days: 3\nguests.patch: { type:ct: { snapshot: true } }',
    'targets: type:ct }, monthly: { schedule: first sunday 04:00',
    [],
    { storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } } },
  );
  site.program.nextStartMs = Date.UTC(2026, 2, 3, 3);
  return site;
}

test('a healthy server with a stopped container and a kept snapshot takes at most 10 lines', async () => {
  const site = await createSite();
  await site.passNights();
  await site.program.calls(['updates', '--refresh']);
  assert.equal(site.program.world.guest(101).snapshots.length, 1);
  const lines = await readLines(site);
  assert.equal(lines[0], 'All 2 running machines are up to date. Next run: Tue 03:00.');
  assert.ok(lines.length <= 10, lines.join('\n'));
  assert.doesNotMatch(lines.join(' '), /minecraft|cluster|attention/);
});

test('four problems take at most 40 lines, and each keeps its command', async () => {
  const lines = await readLines(await createSiteWithFourProblems());
  // A command is never wrapped, and a backup has a long name.
  assert.ok(lines.length <= 40 && lines.every((line) => line.replace(/vzdump-\S+$/, '').length <= 80), lines.join('\n'));
  assert.match(
    lines.join(' '),
    /^4 machines need attention\..* sonarr is down after its update .*undo the update and everything else since 03:0\d on 2 Mar/,
  );
  assert.deepEqual(
    lines.filter((line) => line.startsWith('    ')).map((line) => line.trim().replace(/-2026\S+$/, '')),
    ['proxroll rollback 200 --snapshot usb:backup/vzdump-lxc-200', 'proxroll saves 203', 'proxroll reject --lift --machine 203'],
  );
});

test('gives both ends of what a rollback has discarded, days later', async () => {
  const site = await createSite();
  site.breakAtNextUpgrade(101);
  await site.passNights();
  assert.match((await site.program.calls(['status', '--verbose'])).out, /^run \S+ of \S+ ct 101 \(wiki\) rolled back/m);
  await site.passNights(2);
  const text = (await readLines(site)).join(' ').replaceAll(/ +/g, ' ');
  assert.match(
    text,
    /wiki was rolled back and works, but lacks security fixes .* Its changes from 03:00 to 03:0\d on 2 Mar were rolled back too\./,
  );
  assert.match(text, /missing since 2 Mar\..* Runs will try the next version by themselves\..* proxroll reject --lift --machine 101/);
  assert.doesNotMatch(text, /UTC|everything written|needs doing|wiki\)? failed/);
});

test("lists a guest's hold at once, and until it is released or has expired", async () => {
  const site = await createSite();
  const listHoldsAfter = async (command: string): Promise<readonly string[]> => {
    await site.program.calls(command.split(' '));
    return (await readLines(site)).filter((line) => line.startsWith('wiki is on hold'));
  };
  const held = ['wiki is on hold with no end. To release it, run: proxroll unhold 101'];
  assert.deepEqual(await listHoldsAfter('updates --refresh'), []);
  assert.deepEqual(await listHoldsAfter('hold wiki'), held);
  assert.deepEqual(await listHoldsAfter('updates --refresh'), held);
  assert.deepEqual(await listHoldsAfter('unhold wiki'), []);
  assert.equal((await listHoldsAfter('hold wiki --until 2h')).length, 1);
  await site.program.clock.pass(3 * 3_600_000);
  assert.deepEqual(await listHoldsAfter('updates'), []);
});

test('advises turning a stopped timer on', async () => {
  const site = await createSite();
  await site.passNights();
  site.program.world.node('pve1').sickUnits.set('proxroll.timer', 'inactive');
  site.program.nextStartMs = undefined;
  await site.program.clock.pass(5 * 24 * 3_600_000);
  await site.program.calls(['updates', '--refresh']);
  const text = (await readLines(site)).join('\n');
  assert.match(text, /^Scheduled patching has fallen behind\. No run is scheduled\.[^]*proxroll setup/);
});
