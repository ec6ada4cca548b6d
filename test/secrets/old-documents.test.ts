/** Release 0.5.0 wrote `state-of-0.5.0.json` on the site of `site.ts`, with whole commands and checks in its plans, journals and report. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { buildSiteConfig, createSite, type Site } from './site.ts';
import { listLeaks, readCommandViews, readWebViews, recordCommands } from './views.ts';

type StateName = 'approved' | 'paused' | 'failed';

const states = JSON.parse(readFileSync(new URL('state-of-0.5.0.json', import.meta.url), 'utf8')) as Record<
  StateName,
  Record<string, string>
>;
const oldDigest = '254320a48fc0';

async function openState(name: StateName): Promise<Site> {
  const site = await createSite(0);
  for (const [path, text] of Object.entries(states[name])) site.program.disk.files.set(path, text);
  return site;
}

function listExecutedCommands({ program }: Site): readonly string[] {
  return program.commands.flatMap(({ command: { argv, stdin = '' } }) => {
    if (argv.includes('start-update')) return [stdin];
    return argv[0] === 'systemd-run' ? (/\/bin\/(?:leave|join).*/.exec(argv.join(' ')) ?? []) : [];
  });
}

const nasCommands = ['/bin/leave -k zqHook1', 'sshpass -p zqNas1 upgrade-nas', '/bin/join -k zqHook1'];

for (const name of ['approved', 'paused', 'failed'] as const)
  test(`shows no argument and no query of the old state "${name}"`, async () => {
    const { program } = await openState(name);
    const views = { ...(await readCommandViews(program, recordCommands)), ...(await readWebViews(program)) };
    assert.deepEqual(listLeaks(views, /zq[A-Z]/), []);
    assert.match(Object.values(views).join(), /sshpass … sha256:[0-9a-f]{8}/);
  });

test('the timer executes an old approval', async () => {
  const site = await openState('approved');
  site.program.startedByTimer = true;
  assert.equal(await site.program.runs(), 0, site.program.log);
  assert.deepEqual(listExecutedCommands(site), ['KEY=zqApp1 update-app "a & zqApp2"', ...nasCommands]);
});

test('an old digest still names its plan, and no plan with another argument', async () => {
  const { program: edited } = await openState('approved');
  edited.config = buildSiteConfig({ word: 'zqHook2' });
  assert.equal(await edited.runs(['run', '--service', '--plan', oldDigest]), 4, edited.log);
  const { program } = await openState('approved');
  assert.equal(await program.runs(['run', '--service', '--plan', oldDigest]), 0, program.log);
  assert.deepEqual(listLeaks({ log: program.log, edited: edited.log }, /zq[A-Z]/), []);
});

test('a resumed run executes the real commands and checks, and journals none of them', async () => {
  const site = await openState('paused');
  const { program, queries } = site;
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listExecutedCommands(site), nasCommands);
  assert.deepEqual([...new Set(queries)], ['?apikey=zqCheck1']);
  const added = [...program.disk.files].map(([path, text]) => [path, text.slice(states.paused[path]?.length ?? 0)] as const);
  assert.deepEqual(listLeaks({ ...Object.fromEntries(added), log: program.log }, /zq[A-Z]/), []);
});

test('a resumed run does not execute an update command whose argument was edited', async () => {
  const site = await openState('paused');
  site.program.config = buildSiteConfig({ login: 'zqNas2' });
  await site.program.runs();
  assert.doesNotMatch(listExecutedCommands(site).join(), /sshpass/);
  assert.match(site.program.log, /the update command was not run, because it was changed|\[plan\.moved\]/);
});

test('a resumed run does not execute a hook whose argument was edited', async () => {
  const site = await openState('paused');
  site.program.config = buildSiteConfig({ word: 'zqHook2' });
  assert.equal(await site.program.runs(), 4, site.program.log);
  assert.deepEqual(listExecutedCommands(site), []);
});

test('a resumed run verifies a patched guest with the edited key of its check', async () => {
  const { program, queries } = await openState('paused');
  program.config = buildSiteConfig({ key: 'zqCheck2' });
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual([...new Set(queries)], ['?apikey=zqCheck2']);
});

test('a resumed run no longer requires a check that was removed with its query', async () => {
  const { program, queries } = await openState('paused');
  program.config = buildSiteConfig().replace('"http://app.example:8989/health?apikey=zqCheck1",', '');
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(queries, []);
});
