/** Tests with the real apt which pins count as hiding a security fix. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { pinnedFixesQuery } from '../../../src/clients/apt/pinned-fixes.ts';
import { readHiddenFixes } from '../../../src/inventory/hidden-fixes.ts';
import { emptyPackageSet } from '../../../src/model/packages/package-set.ts';
import type { Shell, ShellCommand } from '../../../src/ports/shell.ts';
import { formatStanzas, skipWithoutApt, withPrivateAptRoot } from './private-root.ts';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { readMachineCves } from '../../../src/inventory/cves.ts';
import { recordFixes } from '../../../src/inventory/record-fixes.ts';
import { packageManagerDrivers } from '../../../src/stages/os-patching/package-managers/index.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { buildNodeRow, buildReading } from '../../model/inventory/rows.ts';

const installed = ['haproxy 1.0', 'libssl3 1.0; Source: openssl', 'vim 1.0', 'frr 1.0-pve1', 'curl 1.5~bpo12', 'proxmox-kernel-6.8 6.8.1'];
const repositories = [
  ['Debian', 'bookworm', ['haproxy 1.0', 'vim 1.1']],
  ['Debian', 'bookworm-security', ['haproxy 1.1', 'libssl3 1.1; Source: openssl', 'frr 1.1', 'curl 1.6']],
  ['Debian', 'trixie-security', ['haproxy 3.0', 'vim 3.0']],
  ['Debian Backports', 'bookworm-backports', ['haproxy 2.0~bpo12', 'curl 1.5~bpo12']],
  ['Proxmox', 'pve', ['frr 1.0-pve1', 'proxmox-kernel-6.8 6.8.1', 'proxmox-kernel-6.8 6.8.2']],
  ['Proxmox', 'pvetest', ['proxmox-kernel-6.8 6.8.1', 'proxmox-kernel-6.8 6.8.3']],
] as const;

const pin = (names: string, target: string, priority: number): string => `Package: ${names}\nPin: ${target}\nPin-Priority: ${priority}\n\n`;
const preferences = [
  ...['trixie-security', 'bookworm-backports', 'pvetest'].map((suite) => pin('*', `release n=${suite}`, 50)),
  pin('frr', 'release o=Proxmox', 1001),
  pin('curl', 'release n=bookworm-backports', 900),
  pin('vim', 'version 1.0', 1001),
].join('');

test('only a pin that keeps a fix for this release away counts, and its place is named', { skip: skipWithoutApt }, () =>
  withPrivateAptRoot({ installed, offered: [] }, async (hostShell, root) => {
    const write = (path: string, text: string): void => writeFileSync(`${root}/${path}`, text);
    for (const [origin, suite, packages] of repositories) {
      mkdirSync(`${root}/${suite}`);
      write(`${suite}/Packages`, formatStanzas(packages, 'Filename: ./none.deb\nSize: 1'));
      write(`${suite}/Release`, `Origin: ${origin}\nSuite: ${suite}\nCodename: ${suite}\n`);
    }
    write('etc/apt/sources.list', repositories.map(([, suite]) => `deb [trusted=yes] copy:${root}/${suite} ./\n`).join(''));
    write('etc/os-release', 'VERSION_CODENAME=bookworm\n');
    const { command } = pinnedFixesQuery;
    assert.equal((await hostShell.shell.run(hostShell.host, { ...command, argv: ['apt-get', 'update'] })).exitCode, 0);
    const moveToRoot = ({ argv: [program, ...args], ...rest }: ShellCommand): ShellCommand => ({
      ...rest,
      argv: [program, ...args.map((text) => text.replace(/\/etc\/os-release|\/var\/log/, `${root}$&`).replace('/var/lib/dpkg/info', root))],
    });
    const shell: Shell = { ...hostShell.shell, runAll: (host, commands) => hostShell.shell.runAll(host, commands.map(moveToRoot)) };
    const listWith = async (own: string): Promise<readonly string[]> => {
      write('etc/apt/preferences.d/own', own);
      const fixes = await readHiddenFixes({ ...hostShell, shell }, 'apt', emptyPackageSet, false);
      if (!fixes.known) assert.fail(fixes.why);
      return fixes.value.keptBack.map(({ name, to, pinnedIn }) => `${name} ${to} ${pinnedIn?.replaceAll(`${root}/etc/apt/`, '')}`);
    };

    assert.deepEqual(await listWith(''), []);
    write('etc/apt/apt.conf.d/release', 'APT::Default-Release "bookworm";');
    assert.deepEqual(await listWith(''), ['haproxy 1.1 APT::Default-Release']);
    write('etc/apt/apt.conf.d/release', '');
    write('etc/apt/preferences', preferences);
    write('etc/apt/preferences.d/own.bak', pin('haproxy', 'version 1.0', 1001));
    assert.deepEqual(await listWith(''), []);
    const hidden = await readHiddenFixes({ ...hostShell, shell }, 'apt', emptyPackageSet, false);
    assert.deepEqual(hidden.known && hidden.value.pinned?.map(({ name, to }) => `${name} ${to}`), ['vim 1.1']);
    assert.deepEqual(await listWith(pin('haproxy', 'version 1.0', 1001)), ['haproxy 1.1 preferences.d/own']);
    assert.deepEqual(await listWith(pin('libssl*', 'version *', -1)), ['libssl3 1.1 preferences.d/own']);
    assert.deepEqual(await listWith(pin('proxmox-kernel-*', 'version 6.8.1', 1001)), ['proxmox-kernel-6.8 6.8.2 preferences.d/own']);
    assert.match((await listWith(pin('src:openssl', 'version 1.0', 1001))).join(), /^libssl3 1\.1 .*preferences\.d\/own$/);
  }),
);

/** Builds version 1.1 of a package, and returns its entry for the package list. */
function buildUpdate(root: string, name: string, change: string | undefined): string {
  const [control, docs] = [`${root}/${name}/DEBIAN`, `${root}/${name}/usr/share/doc/${name}`];
  for (const folder of [control, docs]) mkdirSync(folder, { recursive: true });
  writeFileSync(`${control}/control`, formatStanzas([`${name} 1.1`], 'Description: test'));
  const entry = (version: string, text: string): string =>
    `${name} (${version}) bookworm; urgency=low\n\n  * ${text}\n\n -- Test <test@example.org>  Thu, 01 Jan 2026 00:00:00 +0000\n\n`;
  if (change !== undefined) writeFileSync(`${docs}/changelog.Debian.gz`, gzipSync(entry('1.1', change) + entry('1.0', 'CVE-2020-1000')));
  execFileSync('dpkg-deb', ['--build', `${root}/${name}`], { stdio: 'pipe' });
  const archive = readFileSync(`${root}/${name}.deb`);
  return `${name} 1.1; Filename: ./${name}.deb; Size: ${archive.length}; SHA256: ${createHash('sha256').update(archive).digest('hex')}`;
}

test('outside a security repository, the changelog decides whether a pin hides a fix', { skip: skipWithoutApt }, () =>
  withPrivateAptRoot(
    { installed: ['fixed 1.0', 'plain 1.0', 'silent 1.0'], offered: [], preferences: pin('fixed plain silent', 'version 1.0', 1001) },
    async ({ shell: real, host }, root) => {
      const updates = Object.entries({ fixed: 'CVE-2026-1000', plain: 'Typo', silent: undefined });
      writeFileSync(
        `${root}/Packages`,
        formatStanzas(
          updates.map(([name, change]) => buildUpdate(root, name, change)),
          'Description: test',
        ),
      );
      await real.run(host, { ...pinnedFixesQuery.command, argv: ['apt-get', 'update'] });
      const move = ({ argv: [program, ...args], ...rest }: ShellCommand): ShellCommand => ({
        ...rest,
        argv: [program, ...args.map((text) => text.replaceAll(/\/var\/(log|cache\/apt|lib\/dpkg\/info)/g, root))],
      });
      const shell: Shell = { ...real, run: (_, one) => real.run(host, move(one)), runAll: (_, all) => real.runAll(host, all.map(move)) };
      const hostShell = { shell, host };
      const { disk, clock } = await SimulatedProgram.make({ world: { nodes: { pve1: {} } }, ownNode: 'pve1', config: '' });
      const store = disk.open();
      const hidden = await readHiddenFixes(hostShell, 'apt', emptyPackageSet, false);
      assert.ok(hidden.known);
      const available = { ...emptyPackageSet, pinned: hidden.value.pinned };
      const { changelogs } = await clock.drive(readMachineCves(hostShell, available, undefined, { store, clock }, true));
      const machine = { hostShell, driver: packageManagerDrivers.apt, isContainer: false, restartAdvice: '' };
      const sources = { ...machine, hidden, changelogs, previous: undefined, fetchLists: true };
      const row = { ...buildNodeRow('pve1'), reading: buildReading() };
      const first = await recordFixes(row, sources, store);
      assert.deepEqual(first.reading.keptBackFixes, [{ name: 'fixed', from: '1.0', to: '1.1', pinnedIn: `${root}/etc/apt/preferences` }]);
      assert.deepEqual(
        first.reading.possibleFixes?.map(({ name }) => name),
        ['silent'],
      );
      const withoutChangelogs = await recordFixes(row, { ...sources, previous: first, changelogs: [] }, store);
      assert.deepEqual(withoutChangelogs.reading.heldPackages, ['fixed']);
    },
  ),
);
