/** Lets real apt fetch local repositories, and judges what it then reports. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fetchedRepositoriesQuery } from '../../../src/clients/apt/apt-get.ts';
import { releaseDatesQuery } from '../../../src/clients/apt/release-dates.ts';
import type { Query } from '../../../src/clients/core/query.ts';
import { osVersionQuery } from '../../../src/clients/linux/support-dates.ts';
import { findMissingAptSource } from '../../../src/model/inventory/fix-source.ts';
import { listCommands } from '../../../src/model/text/rich-text.ts';
import { debian12, debian13, from, publishedSources, ubuntu, type Source, type SourceSet } from './published-sources.ts';

const skip = !existsSync('/usr/bin/apt-get');

function createMachine(context: TestContext, { os, sources, isNode }: Omit<SourceSet, 'hasFixes'>) {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-sources-'));
  context.after(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    appendFileSync(join(root, path), text);
  };
  for (const path of ['var/lib/dpkg/status', 'etc/apt/sources.list.d/a.list', 'var/lib/apt/lists/partial/a', 'var/cache/apt/a'])
    write(path, '');
  const settings = ['APT::Architecture "amd64"', 'APT::Sandbox::User "root"', 'Acquire::AllowInsecureRepositories "true"'];
  write(
    'apt.conf',
    [`Dir "${root}/"`, `Dir::State::status "${root}/var/lib/dpkg/status"`, ...settings].map((line) => `${line};\n`).join(''),
  );
  const run = (...[program = '', ...args]: readonly string[]): string => {
    const { status, stdout, stderr } = spawnSync(program, args, {
      encoding: 'utf8',
      env: { ...process.env, APT_CONFIG: `${root}/apt.conf` },
    });
    assert.equal(status, 0, stderr);
    return stdout;
  };
  const publish = (folder: string, { origin, suite, components, codename = suite, ageDays = 1 }: Source): string => {
    const index = 'Package: a\nVersion: 1\nArchitecture: all\n';
    const paths = components.split(' ').flatMap((name) => ['amd64', 'i386'].map((arch) => `${name}/binary-${arch}/Packages`));
    for (const path of paths) write(`${folder}/dists/${suite}/${path}`, index);
    const sums = paths.map((path) => ` ${createHash('sha256').update(index).digest('hex')} ${index.length} ${path}\n`).join('');
    const date = new Date(Date.now() - ageDays * 86_400_000).toUTCString().replace('GMT', 'UTC');
    write(`${folder}/dists/${suite}/Release`, `Origin: ${origin}\nSuite: ${suite}\nCodename: ${codename}\nDate: ${date}\nSHA256:\n${sums}`);
    return `copy:${root}/${folder}`;
  };
  for (const [position, source] of sources.entries()) {
    const { suite, components, form } = source;
    write(`mirrors-${position}`, `${publish(`repository-${position}`, source)}\n`);
    const uri = form === 'mirror-list' ? `mirror+file://${root}/mirrors-${position}` : `copy:${root}/repository-${position}`;
    if (form === undefined) write('etc/apt/sources.list', `deb ${uri} ${suite} ${components}\n`);
    else write('etc/apt/sources.list.d/debian.sources', `Types: deb\nURIs: ${uri}\nSuites: ${suite}\nComponents: ${components}\n\n`);
  }
  const ask = <T>(query: Query<T>, stdout = run(...query.command.argv)): T =>
    query.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'wiki');
  const judge = () => {
    run('apt-get', 'update', '--error-on=any');
    const read = { os: ask(osVersionQuery, os), repositories: ask(fetchedRepositoriesQuery), dates: ask(releaseDatesQuery) };
    return findMissingAptSource({ ...read, product: isNode && 'Proxmox VE' }, 'wiki', Date.now());
  };
  return { root, run, publish, judge };
}

for (const [title, set] of Object.entries(publishedSources))
  test(`${title}: ${set.hasFixes ? 'has a' : 'has no'} source of fixes`, { skip }, (context) => {
    const missing = createMachine(context, set).judge();
    assert.equal(missing === undefined, set.hasFixes, missing?.why);
  });

const debianBase = from('Debian', 'trixie trixie-updates');
const noTrixieSecurity = 'it has no security repository for trixie';
const others: Readonly<Record<string, readonly [Omit<SourceSet, 'hasFixes'>, string | undefined]>> = {
  'the previous release': [{ os: debian13, sources: [...debianBase, ...from('Debian', 'bookworm-security')] }, noTrixieSecurity],
  "only TurnKey's own suite": [{ os: debian13, sources: [...debianBase, ...from('turnkeylinux', 'trixie-security')] }, noTrixieSecurity],
  'only contrib': [{ os: debian13, sources: [...debianBase, ...from('Debian', 'trixie-security', 'contrib')] }, noTrixieSecurity],
  'stable with a little sid': [{ os: debian13, sources: [...debianBase, ...from('Debian', 'sid')] }, noTrixieSecurity],
  'an alias of the release': [
    { os: debian13, sources: from('Debian', 'stable-security', 'main', { codename: 'trixie-security' }) },
    undefined,
  ],
  'an alias that has moved on': [
    { os: debian12, sources: from('Debian', 'stable-security', 'main', { codename: 'trixie-security' }) },
    'it has no security repository for bookworm',
  ],
  'sid shortly before a release': [{ os: debian13, sources: from('Debian', 'sid') }, undefined],
  'a mirror with its own origin': [{ os: debian13, sources: from('example', 'trixie trixie-security') }, undefined],
  'a frozen mirror beside a current one': [
    { os: debian13, sources: [...from('Debian', 'trixie-security', 'main', { ageDays: 99 }), ...from('Debian', 'trixie-security')] },
    undefined,
  ],
  "only Ubuntu's paid suites": [
    { os: ubuntu, sources: [...from('Ubuntu', 'noble'), ...from('UbuntuESM', 'noble-infra-security', 'main', { codename: 'noble' })] },
    'it has no security repository for noble',
  ],
  'universe without its fixes': [
    { os: ubuntu, sources: [...from('Ubuntu', 'noble', 'main universe'), ...from('Ubuntu', 'noble-security')] },
    'its security repository lacks the component universe',
  ],
  'a node with only Debian': [
    { os: debian12, isNode: true, sources: from('Debian', 'bookworm bookworm-security') },
    'it has no Proxmox VE repository for bookworm',
  ],
  'a node without Debian security': [
    { os: debian13, isNode: true, sources: [...debianBase, ...from('Proxmox', 'trixie', 'pve-enterprise')] },
    noTrixieSecurity,
  ],
};

for (const [title, [set, why]] of Object.entries(others))
  test(`${title}: ${why ?? 'has a source of fixes, and needs no repair'}`, { skip }, (context) => {
    const { root, run, publish, judge } = createMachine(context, set);
    const missing = judge();
    assert.equal(missing?.why, why);
    if (missing === undefined) return;
    // The printed command is run with a local repository in the place of the official one.
    const [command = ''] = listCommands(missing.fix ?? '');
    const [, uri = '', suite = '', components = ''] = /^echo 'deb (\S+) (\S+) (.+)' > /.exec(command) ?? [];
    const origin = uri.includes('ubuntu.com') ? 'Ubuntu' : uri.includes('proxmox.com') ? 'Proxmox' : 'Debian';
    const local = from(origin, suite, components).map((source) => publish('official', source));
    run('sh', '-c', command.replace(uri, local.join()).replace('/etc/apt', `${root}/etc/apt`));
    assert.equal(judge(), undefined);
  });

test('a security repository counts only for the architecture of the machine', { skip }, (context) => {
  const { root, judge } = createMachine(context, { os: debian13, sources: [...debianBase, ...from('Debian', 'trixie-security')] });
  const list = `${root}/etc/apt/sources.list`;
  writeFileSync(list, readFileSync(list, 'utf8').replace(/^deb (?=.*security)/m, 'deb [arch=i386] '));
  assert.equal(judge()?.why, 'its security repository is for another architecture');
});
