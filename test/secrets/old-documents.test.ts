/** Release 0.5.0 wrote `state-of-0.5.0.json` on the site of `site.ts`, with whole commands and checks in its plans, journals and report. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { createSite, type Site } from './site.ts';
import { listLeaks, readCommandViews, readWebViews, recordCommands } from './views.ts';

type StateName = 'approved' | 'paused' | 'failed';

const states = JSON.parse(readFileSync(new URL('state-of-0.5.0.json', import.meta.url), 'utf8')) as Record<
  StateName,
  Record<string, string>
>;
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

test('cancels the paused run without a secret in its journal or its log', async () => {
  const { program } = await openState('paused');
  const { exit, out, err } = await program.calls(['cancel']);
  assert.equal(exit, 0, err);
  const added = [...program.disk.files].map(([path, text]) => [path, text.slice(states.paused[path]?.length ?? 0)] as const);
  assert.deepEqual(listLeaks({ ...Object.fromEntries(added), out, err, log: program.log }, /zq[A-Z]/), []);
});
