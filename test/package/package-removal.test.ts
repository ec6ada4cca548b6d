/** Runs the package's removal scripts on a copy of a state folder. The lab's `drain` proof runs them with dpkg. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { parseJournal } from '../../src/engine/journal/journal.ts';
import { isRunOver } from '../../src/engine/journal/run-state.ts';
import { createDrainedProgram, runCommand } from '../cli/drained-program.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

function createSystem(t: TestContext, files: Iterable<readonly [string, string]>, program = 'echo "output of proxroll $*"') {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-removal-'));
  t.after(() => rmSync(root, { recursive: true }));
  const stateFolder = join(root, 'var/lib/proxroll');
  for (const [path, text] of files) {
    mkdirSync(dirname(join(stateFolder, path)), { recursive: true });
    writeFileSync(join(stateFolder, path), text);
  }
  mkdirSync(join(root, 'usr/bin'), { recursive: true });
  writeFileSync(join(root, 'usr/bin/proxroll'), `#!/bin/sh\n${program}\n`, { mode: 0o755 });
  const runScript = (name: 'prerm' | 'postrm', ...args: readonly string[]): string => {
    const script = readFileSync(new URL(`../../debian/proxroll.${name}`, import.meta.url), 'utf8');
    const relocated = script.replaceAll(/(?<= )\/(etc|run|usr|var)\//g, `${root}/$1/`);
    const { status, stdout, stderr } = spawnSync('/bin/sh', ['-c', relocated, name, ...args], { encoding: 'utf8' });
    assert.equal(status, 0, stderr);
    return `${stdout}${stderr}`;
  };
  return { stateFolder, runScript };
}

test('warns of a drained node on removal, and shows how to undo the drain', async (t) => {
  const { runScript } = createSystem(t, (await createDrainedProgram()).disk.files);
  assert.equal(runScript('prerm', 'upgrade'), '');
  assert.match(
    runScript('prerm', 'remove'),
    /warning: run \d{8}-\d{4}-\w+ is not finished[^]*output of proxroll changes[^]*proxroll cancel/,
  );
});

test('lists the backups that stay on removal', async (t) => {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: { pending: [] } }, guests: { 120: { kind: 'lxc', name: 'media', on: 'pve1', backup: 'none', inside: {} } } },
    ownNode: 'pve1',
    config: 'guests.patch: { media: { snapshot: false, backup: local, update: update-app } }',
  });
  await program.runs();
  assert.match(
    (await program.calls(['changes'])).out,
    /on pve1:\n +pvesh set \S+ --protected 0\n +then \(this cannot be undone\):\n +pvesm free local:backup/,
  );
  assert.equal(createSystem(t, program.disk.files).runScript('prerm', 'remove'), 'output of proxroll changes\n');
  assert.match(createSystem(t, program.disk.files, 'exit 1').runScript('prerm', 'remove'), /protected backups may remain/);
});

test('still warns and lets the removal continue if the program is broken', async (t) => {
  const { runScript } = createSystem(t, (await createDrainedProgram()).disk.files, 'exit 1');
  assert.match(runScript('prerm', 'remove'), /is not finished[^]*missing or incomplete[^]*proxroll cancel/);
});

test('keeps only the unfinished run on a purge, which is enough to undo the drain', async (t) => {
  const program = await createDrainedProgram();
  const { stateFolder, runScript } = createSystem(t, [...program.disk.files, ['ssh/id_ed25519', 'private key'], ['.hidden', '']]);
  assert.match(runScript('postrm', 'purge'), /is kept, because that run is not finished[^]*proxroll cancel/);
  assert.deepEqual(readdirSync(stateFolder), ['runs']);

  for (const path of program.disk.files.keys()) if (!existsSync(join(stateFolder, path))) program.disk.files.delete(path);
  await runCommand(program, 'cancel');
  assert.deepEqual(
    program.world.guests.all.map(({ node, status }) => `${status} on ${node}`),
    ['running on pve2', 'running on pve2', 'running on pve2'],
  );
});

test('says nothing and purges everything once the run has ended', async (t) => {
  const program = await createDrainedProgram();
  await runCommand(program, 'undrain pve2');
  const { stateFolder, runScript } = createSystem(t, [...program.disk.files, ['runs/20260101-0000-aaaa/journal.jsonl', '']]);
  assert.equal(runScript('prerm', 'remove') + runScript('postrm', 'purge'), '');
  assert.equal(existsSync(stateFolder), false);
});

test("purges systemd's record of the last daily refresh", (t) => {
  const stamps = ['apt-daily', 'proxroll-updates'].map((name) => [`../systemd/timers/stamp-${name}.timer`, ''] as const);
  const { stateFolder, runScript } = createSystem(t, stamps);
  runScript('postrm', 'purge');
  assert.deepEqual(readdirSync(join(stateFolder, '../systemd/timers')), ['stamp-apt-daily.timer']);
});

test('says nothing if there is no state folder', (t) => {
  const { runScript } = createSystem(t, []);
  assert.equal(runScript('prerm', 'remove') + runScript('postrm', 'purge'), '');
});

test('counts a run as unfinished if its final event was only partly written', (t) => {
  const torn = '{"v":1,"seq":9,"at":1,"before":"ab","event":{"type":"run.finished","patch';
  const { runScript } = createSystem(t, [['runs/20260101-0000-aaaa/journal.jsonl', torn]]);
  assert.match(runScript('prerm', 'remove'), /run 20260101-0000-aaaa is not finished/);
  assert.match(runScript('postrm', 'purge'), /20260101-0000-aaaa is kept/);
});

const journalsFolder = new URL('../journals/', import.meta.url);
for (const release of readdirSync(journalsFolder))
  test(`agrees with the program on which journals of ${release} are unfinished`, (t) => {
    const journals = readdirSync(new URL(release, journalsFolder))
      .filter((name) => name.endsWith('.jsonl'))
      .map((name) => [name, readFileSync(new URL(`${release}/${name}`, journalsFolder), 'utf8')] as const);
    const unfinished = journals.flatMap(([name, text]) => {
      const run = /"run":"([^"]+)"/.exec(text)?.[1] ?? '';
      return isRunOver(parseJournal(run, text).state) ? [] : [name];
    });
    assert.ok(unfinished.length > 0 && unfinished.length < journals.length);
    const { stateFolder, runScript } = createSystem(
      t,
      journals.map(([name, text]) => [`runs/${name}/journal.jsonl`, text]),
    );
    assert.deepEqual(
      runScript('prerm', 'remove')
        .match(/\S+(?= is not finished)/g)
        ?.sort(),
      unfinished.sort(),
    );
    runScript('postrm', 'purge');
    assert.deepEqual(readdirSync(join(stateFolder, 'runs')).sort(), unfinished.sort());
  });

for (const action of ['remove', 'upgrade'])
  test(`leaves no code cache behind: ${action}`, (t) => {
    const { stateFolder, runScript } = createSystem(t, []);
    const folder = join(stateFolder, '../../../usr/share/proxroll');
    mkdirSync(folder, { recursive: true });
    for (const name of ['program.js', 'program.cache', 'program.cache.4711']) writeFileSync(join(folder, name), '');
    runScript('prerm', action);
    assert.deepEqual(readdirSync(folder), ['program.js']);
  });
