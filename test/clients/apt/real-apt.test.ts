/** Runs the real apt with its own packages and root in a temporary folder. Nothing is installed on this machine. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { unusedPackagesQuery } from '../../../src/clients/apt/simulation.ts';
import { aptStatusFile, aptStatusQuery, withAptStatusOutput } from '../../../src/stages/debian/clients/apt-status.ts';
import { distUpgradeArgv } from '../../../src/clients/apt/apt-get.ts';
import type { Argv } from '../../../src/ports/shell.ts';
import { missing } from '../../monitoring/programs.ts';

const folder = mkdtempSync(join(tmpdir(), 'proxroll-apt-'));
after(() => rmSync(folder, { recursive: true }));
const root = join(folder, 'root');
const repository = join(folder, 'repository');

function run([program, ...args]: Argv): string {
  const env = { PATH: process.env['PATH'], LC_ALL: 'C', APT_CONFIG: join(folder, 'apt.conf') };
  return execFileSync(program, args, { encoding: 'utf8', env, stdio: 'pipe' });
}

function system(): void {
  const folders = ['etc/apt/apt.conf.d', 'etc/apt/preferences.d', 'etc/apt/sources.list.d', 'var/lib/apt/lists/partial', 'var/log/apt'];
  for (const path of [...folders, 'var/lib/dpkg/info', 'var/lib/dpkg/updates', 'var/cache/apt/archives/partial'])
    mkdirSync(join(root, path), { recursive: true });
  mkdirSync(repository);
  writeFileSync(join(root, 'var/lib/dpkg/status'), '');
  writeFileSync(join(root, 'etc/apt/sources.list'), `deb [trusted=yes] file:${repository} ./\n`);
  writeFileSync(
    join(folder, 'apt.conf'),
    `Dir "${root}"; Dir::State::status "${root}/var/lib/dpkg/status"; Dir::Etc::Parts "${root}/etc/apt/apt.conf.d"; Dir::Log "${root}/var/log/apt";
Dir::Bin::dpkg "/usr/bin/dpkg"; DPkg::Options { "--root=${root}"; "--force-not-root"; "--force-script-chrootless"; }; APT::Sandbox::User "root";\n`,
  );
}

/** Publishes a new version of each package, with its dependencies. */
function publish(version: string, packages: Readonly<Record<string, string>>): void {
  for (const [name, needs] of Object.entries(packages)) {
    const tree = join(folder, `${name}-${version}`);
    mkdirSync(join(tree, 'DEBIAN'), { recursive: true });
    const depends = needs === '' ? '' : `Depends: ${needs}\n`;
    const control = `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: x <x@example.org>\n${depends}Description: x\n`;
    writeFileSync(join(tree, 'DEBIAN/control'), control);
    run(['dpkg-deb', '--build', tree, join(repository, `${name}_${version}_all.deb`)]);
  }
  const index = readdirSync(repository).flatMap((file) => {
    if (!file.endsWith('.deb')) return [];
    const archive = readFileSync(join(repository, file));
    const sum = createHash('sha256').update(archive).digest('hex');
    return `${run(['dpkg-deb', '--field', join(repository, file)])}Filename: ./${file}\nSize: ${archive.length}\nSHA256: ${sum}\n`;
  });
  writeFileSync(join(repository, 'Packages'), index.join('\n'));
  run(['apt-get', '-q', 'update']);
}

/** Redirects apt's status channel to a file of this test. */
function inFolder(argv: Argv): Argv {
  return argv.map((word) => (word === aptStatusFile ? join(folder, 'status') : word)) as unknown as Argv;
}

test(
  'an upgrade of chosen packages must leave each of them wanted by a person, or by others, as it was',
  { skip: missing('apt-get', 'apt-mark', 'dpkg-deb') },
  () => {
    system();
    publish('1', { library: '', shop: 'library', other: '' });
    run(['apt-get', '-q', '-y', 'install', 'shop', 'other']);
    publish('2', { helper: '', library: 'helper', shop: 'library', other: '' });
    run(distUpgradeArgv('download-only', ['library=2', 'shop=2']));
    run(inFolder(withAptStatusOutput(distUpgradeArgv('everything', ['library=2', 'shop=2']))));
    const { command, parse } = aptStatusQuery;
    assert.deepEqual(parse({ exitCode: 0, stdout: run(inFolder(command.argv)), stderr: '', tookMs: 1 }, 'x'), {
      action: 'setting up',
      name: 'shop',
      count: 3,
    });
    assert.equal(
      run(['dpkg-query', `--admindir=${root}/var/lib/dpkg`, '-W', '-f=${Package}=${Version} ']),
      'helper=2 library=2 other=1 shop=2 ',
    );
    assert.equal(run(['apt-mark', 'showmanual']), 'other\nshop\n');
  },
);

test('also excludes the packages that an excluded package needs', { skip: missing('apt-get', 'apt-mark', 'dpkg-deb') }, () => {
  publish('3', { 'lib+c': '', daemon: 'lib+c', leaf: '', suite: 'daemon, leaf' });
  run(['apt-get', '-q', '-y', 'install', 'suite']);
  publish('4', { suite: '' });
  run(distUpgradeArgv('everything'));
  const unused = (kept: readonly string[]) => {
    const { command, parse } = unusedPackagesQuery(kept);
    return [...parse({ exitCode: 0, stdout: run(command.argv), stderr: '', tookMs: 1 }, 'x').removals].sort();
  };
  assert.deepEqual(unused([]), ['daemon', 'leaf', 'lib+c']);
  assert.deepEqual(unused(['daemon']), ['leaf']);
  assert.deepEqual(unused(['lib+c', 'leaf']), ['daemon']);
});
