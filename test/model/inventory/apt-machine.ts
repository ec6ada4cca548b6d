/** A machine in a temporary folder, for which real apt fetches local repositories. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { configuredRepositoriesQuery, fetchedRepositoriesQuery } from '../../../src/clients/apt/apt-get.ts';
import { releaseDatesQuery } from '../../../src/clients/apt/release-dates.ts';
import type { Query } from '../../../src/clients/core/query.ts';
import { osVersionQuery } from '../../../src/clients/linux/support-dates.ts';
import { findMissingAptSource } from '../../../src/model/inventory/fix-source.ts';
import { listCommands } from '../../../src/model/text/rich-text.ts';
import type { MissingFixSource } from '../../../src/model/inventory/inventory.ts';
import { from, type Source, type SourceSet } from './published-sources.ts';

export function createMachine(context: TestContext, { os, sources, isNode, installed = {} }: Omit<SourceSet, 'hasFixes'>) {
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
  const publish = (folder: string, { origin, suite, components, codename = suite, ageDays = 1, isEmpty }: Source): string => {
    const index = isEmpty === true ? '' : 'Package: a\nVersion: 1\nArchitecture: all\n';
    const paths = components.split(' ').flatMap((name) => ['amd64', 'i386'].map((arch) => `${name}/binary-${arch}/Packages`));
    for (const path of paths) write(`${folder}/dists/${suite}/${path}`, index);
    const sums = paths.map((path) => ` ${createHash('sha256').update(index).digest('hex')} ${index.length} ${path}\n`).join('');
    const date = new Date(Date.now() - ageDays * 86_400_000).toUTCString().replace('GMT', 'UTC');
    write(`${folder}/dists/${suite}/Release`, `Origin: ${origin}\nSuite: ${suite}\nCodename: ${codename}\nDate: ${date}\nSHA256:\n${sums}`);
    return `copy:${root}/${folder}`;
  };
  for (const [position, source] of sources.entries()) {
    const { suite, components, form, path = 'archive' } = source;
    const folder = `repository-${position}/${path}`;
    write(`mirrors-${position}`, `${publish(folder, source)}\n`);
    const uri = form === 'mirror-list' ? `mirror+file://${root}/mirrors-${position}` : `copy:${root}/${folder}`;
    if (form === undefined) write('etc/apt/sources.list', `deb ${uri} ${suite} ${components}\n`);
    else write('etc/apt/sources.list.d/debian.sources', `Types: deb\nURIs: ${uri}\nSuites: ${suite}\nComponents: ${components}\n\n`);
  }
  const ask = <T>(query: Query<T>, stdout = run(...query.command.argv)): T =>
    query.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'wiki');
  const judge = () => {
    run('apt-get', 'update', '--error-on=any');
    const read = { os: ask(osVersionQuery, os), repositories: ask(fetchedRepositoriesQuery), dates: ask(releaseDatesQuery) };
    const machine = { configured: ask(configuredRepositoriesQuery), installed, kind: isNode === true ? 'node' : 'guest' } as const;
    return findMissingAptSource({ ...read, ...machine }, 'wiki', Date.now());
  };
  /** Runs the printed command, with a local repository in the place of the official one. */
  const followAdvice = ({ fix = '' }: MissingFixSource): void => {
    const [command = ''] = listCommands(fix);
    const [, uri = '', suite = '', components = ''] = /^echo 'deb (?:\[\S+\] )?(\S+) (\S+) (.+)' > /.exec(command) ?? assert.fail(command);
    const origin = uri.includes('ubuntu.com') ? 'Ubuntu' : uri.includes('proxmox.com') ? 'Proxmox' : 'Debian';
    const local = from(origin, suite, components).map((source) => publish(`official${new URL(uri).pathname}`, source));
    run('sh', '-c', command.replace(uri, local.join()).replace('/etc/apt', `${root}/etc/apt`));
  };
  return { root, judge, followAdvice };
}
