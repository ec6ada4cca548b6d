/** Runs the trial with the real apt, against repositories in a temporary folder. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createSystemClock } from '../../../../../src/adapters/process/system-clock.ts';
import { createLocalShell } from '../../../../../src/adapters/shell/local-shell.ts';
import { runQuery, runQueryList } from '../../../../../src/clients/core/query.ts';
import { aptSourceFilesQuery } from '../../../../../src/stages/pve/clients/release-upgrade/apt-sources.ts';
import { aptTrialQuery } from '../../../../../src/stages/pve/clients/release-upgrade/apt-trial.ts';
import { Sshd, withoutSshd } from '../../../../adapters/ssh/sshd.ts';
import { parsed } from '../../../../clients/command-results.ts';
import { missing } from '../../../../monitoring/programs.ts';

const options = { skip: missing('apt-get') };
const local = { shell: createLocalShell({ clock: createSystemClock() }), host: { name: 'pve1', own: true } };
const folder = mkdtempSync(join(tmpdir(), 'proxroll-test-'));
// apt reads a local repository as the user _apt.
chmodSync(folder, 0o755);
after(() => rmSync(folder, { recursive: true, force: true }));

const index = 'Package: base-files\nVersion: 99.1\nArchitecture: all\nFilename: pool/base-files.deb\nSize: 1\nDescription: test\n';
mkdirSync(join(folder, 'dists/trixie/main/binary-all'), { recursive: true });
writeFileSync(join(folder, 'dists/trixie/main/binary-all/Packages'), index);
writeFileSync(
  join(folder, 'dists/trixie/Release'),
  `Codename: trixie\nDate: Sat, 09 Aug 2025 00:00:00 UTC\nComponents: main\nArchitectures: all\nSHA256:\n ${createHash('sha256').update(index).digest('hex')} ${index.length} main/binary-all/Packages\n`,
);

const tryLines = (path: string, ...lines: readonly string[]) => runQuery(local, aptTrialQuery([{ path, lines }]));

test('simulates the upgrade from a deb822 source', options, async () => {
  const { failures, upgrade } = await tryLines(
    'a.sources',
    'Types: deb',
    `URIs: file://${folder}`,
    'Suites: trixie',
    'Components: main',
    'Trusted: yes',
  );
  assert.deepEqual(failures, []);
  assert.deepEqual(upgrade.known ? upgrade.value.changes.map(({ name, to }) => [name, to]) : upgrade, [['base-files', '99.1']]);
});

test('reads the size of the download, and counts freed space as no growth', () => {
  const readSizes = (change: string) =>
    parsed(
      aptTrialQuery([], 'with-sizes'),
      `proxroll: apt-get update exited with 0\nNeed to get 1,200 kB/3 MB of archives.\nAfter this operation, ${change}.\n`,
    ).sizes;
  assert.deepEqual(readSizes('35.5 MB of additional disk space will be used'), { downloadBytes: 1_200_000, growthBytes: 35_500_000 });
  assert.deepEqual(readSizes('12 MB disk space will be freed'), { downloadBytes: 1_200_000, growthBytes: 0 });
});

test('names the repository that lacks the suite', options, async () => {
  const { failures, upgrade } = await tryLines(
    'a.list',
    `deb [trusted=yes] file:${folder} trixie main`,
    `deb file://${folder}/vendor/ trixie main`,
  );
  assert.deepEqual(
    failures.map(({ uri, suite }) => [uri, suite]),
    [[`file:${folder}/vendor`, 'trixie']],
  );
  assert.equal(upgrade.known, false);
});

test('reports a missing component, although apt succeeds', options, async () => {
  const { failures } = await tryLines('a.list', `deb [trusted=yes] file:${folder} trixie main pvetest`);
  assert.deepEqual(failures, [{ uri: `file:${folder}`, suite: 'trixie', reason: "doesn't have the component 'pvetest'" }]);
});

test('reports a malformed entry, and removes the scratch directory that the message names', options, async () => {
  const { upgrade } = await tryLines('a.list', 'deb nonsense');
  const [, scratch = '/'] = /Malformed entry 1 in list file (\S+)\/sources\//.exec(upgrade.known ? '' : upgrade.why) ?? [];
  assert.equal(existsSync(scratch), false);
});

test('reads and tries sources through SSH and sudo', { skip: withoutSshd || missing('apt-get', 'sudo') }, async (context) => {
  const sshd = await Sshd.start();
  context.after(() => sshd.remove());
  const remote = { shell: sshd.shell({ elevation: 'sudo' }), host: sshd.host };
  assert.deepEqual(await runQueryList(remote, [aptSourceFilesQuery]), [{ known: true, value: await runQuery(local, aptSourceFilesQuery) }]);
  const { upgrade } = await runQuery(remote, aptTrialQuery([{ path: 'a.list', lines: [`deb [trusted=yes] file:${folder} trixie main`] }]));
  assert.deepEqual(upgrade.known ? upgrade.value.changes.map(({ to }) => to) : upgrade, ['99.1']);
});

test('keeps the sources out of the command line', () => {
  const { command } = aptTrialQuery([{ path: 'a.list', lines: ['deb https://me:hunter2@host/ trixie main'] }]);
  assert.doesNotMatch(command.argv.join(' '), /hunter2/);
  assert.equal(command.stdin, 'Ldeb https://me:hunter2@host/ trixie main\nL\n');
});

test('never takes output that was cut short for a result', () => {
  const query = aptTrialQuery([]);
  assert.throws(() => parsed(query, 'Get:1 http://a trixie InRelease\n'), /apt's exit code/);
  const cut =
    'proxroll: apt-get update exited with 0\n2 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.\nInst a [1] (2 x [all])\n';
  assert.equal(parsed(query, cut).upgrade.known, false);
  assert.deepEqual(parsed(query, 'proxroll: apt-get update exited with 124\n').upgrade, {
    known: false,
    why: 'apt-get update did not finish within 5 minutes',
  });
});

test('finds keys in the legacy keyring', () => {
  const warning =
    'W: http://vendor/apt/dists/trixie/InRelease: Key is stored in legacy trusted.gpg keyring (/etc/apt/trusted.gpg), see apt-key(8)';
  assert.deepEqual(parsed(aptTrialQuery([]), `${warning}\nproxroll: apt-get update exited with 0\n`).legacyKeyUris, ['http://vendor/apt']);
});
