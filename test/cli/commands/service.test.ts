import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { CliActions } from '../../../src/cli/interfaces.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import type { ServiceInstaller } from '../../../src/ports/service-installer.ts';
import { runFakeCli } from '../fake-environment.ts';
import { createTemporaryNode, listFilesBelow } from '../temporary-node.ts';

/** Stands for the npm package, because a checkout has the manual only after a build. */
const project = `${mkdtempSync(join(tmpdir(), 'proxroll-package-'))}/`;
after(() => rmSync(project, { recursive: true }));
for (const name of ['debian', 'etc', 'share', 'systemd'])
  symlinkSync(fileURLToPath(new URL(`../../../${name}`, import.meta.url)), join(project, name));
mkdirSync(join(project, 'dist'));
writeFileSync(join(project, 'dist/manual.html'), '<!doctype html>');

const units = 'usr/lib/systemd/system';

const runCommand = (line: string, installer: ServiceInstaller, actions: Partial<CliActions> = {}) =>
  runFakeCli(line.split(' '), { actions, columns: 200, environment: { openServiceInstaller: () => Promise.resolve(installer) } });

test('installs the units for this copy of the program, and enables the same units as the package', async (t) => {
  const node = createTemporaryNode(t, project);
  const umask = process.umask(0o077);
  t.after(() => process.umask(umask));
  assert.equal(await node.installer.install(), 'installed');
  assert.ok(node.read(`${units}/proxroll.service`).includes(`\nExecStart=/usr/bin/node ${project}dist/proxroll.mjs run --service `));
  for (const unit of listFilesBelow(join(node.root, units))) assert.doesNotMatch(node.read(`${units}/${unit}`), /\/usr\/bin\/proxroll/);
  assert.deepEqual(node.changes, [
    'systemd-sysusers /usr/lib/sysusers.d/proxroll.conf',
    'systemctl enable --quiet -- proxroll-resume.service proxroll-updates.timer',
    'systemctl start --quiet -- proxroll-updates.timer',
    'systemctl daemon-reload',
  ]);
  const paths = ['etc/proxroll', 'usr/share/proxroll', 'usr/share/proxroll/hooks/wake-server', 'usr/share/pve-docs/proxroll.html'];
  assert.deepEqual(
    paths.map((path) => (statSync(join(node.root, path)).mode & 0o777).toString(8)),
    ['755', '755', '755', '644'],
  );
});

test('an update rewrites the units, removes obsolete ones, and leaves the settings and a run alone', async (t) => {
  const node = createTemporaryNode(t, project);
  for (const unit of ['proxroll.service', 'proxroll-old.timer'])
    node.write(`${units}/${unit}`, '# Installed by "proxroll service install".\n');
  const own = ['etc/proxroll/config.yaml', 'etc/needrestart/conf.d/proxroll.conf', `${units}/proxroll-mine.service`];
  for (const path of own) node.write(path, 'mine');
  assert.equal(await node.installer.install(), 'updated');
  assert.match(node.read(`${units}/proxroll.service`), /^ExecStart=/m);
  assert.equal(existsSync(join(node.root, units, 'proxroll-old.timer')), false);
  assert.deepEqual(own.map(node.read), ['mine', 'mine', 'mine']);
  assert.deepEqual(node.changes.slice(1), [
    'systemctl stop --quiet -- proxroll-old.timer',
    'systemctl disable --quiet -- proxroll-old.timer',
    'systemctl daemon-reload',
    'systemctl stop --quiet -- proxroll-page.service',
  ]);
});

test('repeating a failed installation still enables the resumption after a reboot', async (t) => {
  const failure = { exitCode: 1 };
  const node = createTemporaryNode(t, project, { 'systemctl enable': failure });
  await assert.rejects(node.installer.install(), { name: 'CommandFailedError' });
  failure.exitCode = 0;
  assert.equal(await node.installer.install(), 'installed');
});

test('uninstall removes the units and stale metrics, and keeps the configuration and the state', async (t) => {
  const node = createTemporaryNode(t, project);
  await node.installer.install();
  for (const path of ['etc/proxroll/config.yaml', 'var/lib/proxroll/ssh/key', 'var/lib/prometheus/node-exporter/proxroll.prom'])
    node.write(path, 'text');
  assert.match((await runCommand('service uninstall', node.installer)).out, /^The service is removed/);
  assert.deepEqual(listFilesBelow(node.root), [
    'etc/needrestart/conf.d/proxroll.conf',
    'etc/proxroll/config.yaml',
    'var/lib/proxroll/ssh/key',
  ]);
  assert.equal(existsSync(join(node.root, 'usr/share/proxroll')), false);
  assert.equal((await runCommand('service uninstall', node.installer)).out, 'The service is not installed.\n');
});

test('uninstall refuses while a run is paused', async (t) => {
  const node = createTemporaryNode(t, project);
  await node.installer.install();
  node.write('var/lib/proxroll/runs/1/journal.jsonl', '');
  const state = { run: '20260101-0400-abcd', phase: 'paused' } as RunState;
  const actions = { readRuns: () => Promise.resolve([{ kind: 'read', state } as const]), isServiceActive: () => Promise.resolve(false) };
  const { exit, err } = await runCommand('service uninstall', node.installer, actions);
  assert.match(err, /the service was not removed: run 20260101-0400-abcd is paused[^]*proxroll cancel/);
  assert.equal(exit, 4);
  assert.ok(existsSync(join(node.root, units, 'proxroll.service')));
});

test('uninstall refuses while the service waits to start a run', async (t) => {
  const node = createTemporaryNode(t, project, { 'systemctl show': { stdout: 'ActiveState=active\n' } });
  assert.equal((await runCommand('service uninstall', node.installer)).exit, 5);
});

for (const action of ['install', 'uninstall']) {
  test(`service ${action} changes nothing while the Debian package is installed`, async (t) => {
    const node = createTemporaryNode(t, project, { 'dpkg-query': { stdout: 'installed' } });
    const { exit, err } = await runCommand(`service ${action}`, node.installer);
    assert.match(err, /Debian package[^]*apt remove proxroll/);
    assert.deepEqual([exit, node.changes, listFilesBelow(node.root)], [2, [], []]);
  });

  test(`service ${action} needs root`, async () => {
    const { exit, err } = await runFakeCli(['service', action]);
    assert.match(err, /only root can install or remove the service/);
    assert.equal(exit, 2);
  });
}

for (const [status, isInstalled] of [
  ['half-configured', true],
  ['config-files', false],
  ['not-installed', false],
] as const)
  test(`a package with the status ${status} counts as ${isInstalled ? 'installed' : 'absent'}`, async (t) => {
    const node = createTemporaryNode(t, project, { 'dpkg-query': { stdout: status } });
    assert.equal((await node.installer.inspect()).isDebianPackageInstalled, isInstalled);
  });

test('inspects every folder above the program, and notices missing files', async (t) => {
  const { root, write } = createTemporaryNode(t, project);
  write('dist/proxroll.mjs', '');
  const { program } = await createTemporaryNode(t, root).installer.inspect();
  const inspected = program.permissions.map(({ path }) => path);
  for (const path of ['/', root, `${root}/dist`, `${root}/dist/proxroll.mjs`]) assert.ok(inspected.includes(path), path);
  assert.equal(program.missingFiles[0], `${root}/dist/program.js`);
});

const missingUnit = { 'systemctl show': { stdout: 'LoadState=not-found\n' } };

for (const line of ['run --yes', 'resume', 'cancel', 'web on', 'config apply'])
  test(`${line} says how to install the missing service`, async (t) => {
    const { exit, err, asked } = await runCommand(line, createTemporaryNode(t, project, missingUnit).installer);
    assert.match(err, /proxroll\.service is not installed on this node\n +next: install it with:\n +proxroll service install\n/);
    assert.deepEqual([exit, asked], [2, []]);
  });

test('a command that works without the service mentions that it is missing', async (t) => {
  const actions = { page: () => Promise.resolve({ state: 'off', address: '' } as const) };
  const { exit, err } = await runCommand('web', createTemporaryNode(t, project, missingUnit).installer, actions);
  assert.deepEqual([exit, err], [0, 'No run can start until the service is installed. To install it: proxroll service install\n']);
  assert.equal((await runCommand('web', createTemporaryNode(t, project).installer, actions)).err, '');
});
