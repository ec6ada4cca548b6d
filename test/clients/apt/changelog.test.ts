/** Runs the changelog script with the real dpkg-deb, tar and gzip. Only apt-get and apt's cache folder are replaced. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { changelogQuery } from '../../../src/clients/apt/changelog.ts';

const entry = (version: string, text: string) =>
  `tool (${version}) trixie; urgency=medium\n\n  * ${text}\n\n -- Somebody <s@example.org>  Tue, 04 Nov 2025 10:00:00 +0100\n\n`;
const changelog = entry('1:2.0-1', 'newest') + entry('1:1.0-1', 'installed');
const newEntries = { entries: { known: true, value: entry('1:2.0-1', 'newest').trimEnd() }, isTransient: false };
const failure = (why: string, isTransient: boolean) => ({ entries: { known: false, why }, isTransient });

interface Setup {
  readonly files?: Readonly<Record<string, Buffer>>;
  /** The shell commands that replace apt-get. `$ARCHIVE` is the built package. */
  readonly aptGet?: string;
  readonly isCached?: true;
  readonly archiveBytes?: number | 'server';
}

function runScript(context: TestContext, setup: Setup) {
  const { files = { 'changelog.Debian.gz': gzipSync(changelog) }, aptGet = 'cp "$ARCHIVE" .', archiveBytes = 1000 } = setup;
  const root = mkdtempSync(join(tmpdir(), 'proxroll-changelog-test-'));
  context.after(() => rmSync(root, { recursive: true }));
  for (const folder of ['tree/DEBIAN', 'tree/usr/share/doc/tool', 'cache/archives'])
    mkdirSync(join(root, folder), { recursive: true, mode: 0o755 });
  writeFileSync(
    join(root, 'tree/DEBIAN/control'),
    'Package: tool\nVersion: 1:2.0-1\nArchitecture: all\nMaintainer: a <a@example.org>\nDescription: a\n',
  );
  for (const [name, content] of Object.entries(files)) writeFileSync(join(root, 'tree/usr/share/doc/tool', name), content);
  const archive = join(root, setup.isCached ? 'cache/archives' : '', 'tool_1%3a2.0-1_all.deb');
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zgzip', '--build', join(root, 'tree'), archive]);
  writeFileSync(join(root, 'apt-get'), `#!/bin/sh\n${aptGet}\n`, { mode: 0o755 });
  const query = changelogQuery({
    change: { name: 'tool', to: '1:2.0-1' },
    sinceVersion: '1:1.0-1',
    ...(archiveBytes === 'server' ? {} : { archiveBytes }),
  });
  const args = query.command.argv.slice(1).map((arg) => arg.replaceAll('/var/cache/apt', join(root, 'cache')));
  const env = { PATH: `${root}:${process.env['PATH'] ?? ''}`, ARCHIVE: archive, CHANGELOG: changelog };
  const { status, stdout, stderr } = spawnSync('timeout', ['600', 'sh', ...args], { encoding: 'utf8', env, maxBuffer: 4 << 20 });
  return { result: query.parse({ exitCode: status ?? -1, stdout, stderr, tookMs: 0 }, 'pve1'), cache: join(root, 'cache') };
}

function fetchChangelog(context: TestContext, setup: Setup) {
  const { result, cache } = runScript(context, setup);
  assert.deepEqual(readdirSync(cache), ['archives'], 'the temporary folder must be removed');
  return result;
}

const cases: readonly (readonly [string, Setup, unknown])[] = [
  ['reads the new entries from a downloaded archive', {}, newEntries],
  ['downloads nothing if apt has cached the archive', { isCached: true, aptGet: 'exit 100', archiveBytes: 1e18 }, newEntries],
  ['reads the changelog of a native package', { files: { 'changelog.gz': gzipSync(changelog) } }, newEntries],
  [
    'prefers the Debian changelog to the upstream one',
    { files: { 'changelog.gz': gzipSync('news'), 'changelog.Debian.gz': gzipSync(changelog) } },
    newEntries,
  ],
  ['reads from the changelog server', { archiveBytes: 'server', aptGet: 'printf %s "$CHANGELOG" >tool.changelog' }, newEntries],
  [
    'downloads nothing onto a disk that is too full',
    { archiveBytes: 1e18 },
    failure('too little free space in /var/cache/apt to download it', true),
  ],
  [
    "reports apt's error without the URL",
    { aptGet: 'echo "E: Failed to fetch http://me:secret@mirror.example/tool.deb  404  Not Found" >&2; exit 100' },
    failure('404  Not Found', true),
  ],
  ['reports a package without a changelog', { files: {} }, failure('the package contains no readable changelog', false)],
  [
    'reports a changelog that is not compressed',
    { files: { 'changelog.Debian.gz': Buffer.from(changelog) } },
    failure('the package contains no readable changelog', false),
  ],
  [
    'stops reading a changelog that expands to a huge size',
    { files: { 'changelog.Debian.gz': gzipSync(entry('1:2.0-1', 'filler\n'.repeat(2_000_000))) } },
    failure('the new changelog entries are too large to read (over 3 MiB)', false),
  ],
];
for (const [title, setup, expected] of cases) test(title, (context) => assert.deepEqual(fetchChangelog(context, setup), expected));

test('removes its download even if its whole process group is killed, as after a timeout', async (context) => {
  // The parent of the script is `timeout`, which leads the group.
  const aptGet = 'cp "$ARCHIVE" . && kill -KILL -$(cut -d " " -f 4 /proc/$PPID/stat)';
  const { result, cache } = runScript(context, { aptGet });
  assert.deepEqual(result, failure('the download failed', true));
  for (let polls = 0; polls < 300 && readdirSync(cache).length > 1; polls++) await delay(100);
  assert.deepEqual(readdirSync(cache), ['archives']);
});
