import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DowngradeSimulation } from '../../../../src/stages/pve/clients/downgrade.ts';
import { choosePackageRollback, type PackageRollbackFacts } from '../../../../src/stages/pve/rollback/choose-packages.ts';

const removes = (...removals: string[]): DowngradeSimulation => ({ kind: 'resolved', set: { changes: [], removals, keptBack: [] } });
const upgraded = (name: string, from = '1', to = '2') => ({ name, from, to, origin: 'Proxmox' });

/** Returns the chosen versions or the refusal, given apt's answer to each command line. */
async function choose(
  name: string,
  answers: Readonly<Record<string, DowngradeSimulation>> = {},
  facts: Partial<PackageRollbackFacts> = {},
): Promise<string> {
  return (await chooseInFull(name, answers, facts)).split(' | ')[0] ?? '';
}

/**
 * Like `choose`, but with the evidence and advice of a refusal.
 *
 * @param offered The versions that the repositories have, by package. The default is 2 and 1.
 */
async function chooseInFull(
  name: string,
  answers: Readonly<Record<string, DowngradeSimulation>> = {},
  facts: Partial<PackageRollbackFacts> = {},
  offered: Readonly<Record<string, readonly string[]>> = {},
): Promise<string> {
  const names = [name, 'pve-manager', 'qemu-server', 'libpve-cluster-perl', 'libfoo'];
  const choice = await choosePackageRollback(
    {
      node: 'pve2',
      name,
      installed: Object.fromEntries(names.map((one) => [one, '2'])),
      sources: {},
      held: [],
      upgrades: [names.map((one) => upgraded(one))],
      ...facts,
    },
    {
      listOfferedVersions: (other) => Promise.resolve(offered[other] ?? ['2', '1']),
      simulate: (chosen) => Promise.resolve(answers[chosen.join(' ')] ?? removes()),
    },
  );
  return choice.kind === 'refused' ? `${choice.headline} | ${choice.evidence} | ${choice.advice}` : choice.chosen.join(' ');
}

test('adds only the package that needs the new version, and not those that apt would remove with it', async () => {
  const answers = { 'a=1': removes('proxmox-ve', 'pve-manager', 'qemu-server'), 'a=1 pve-manager=1': removes('proxmox-ve', 'qemu-server') };
  assert.equal(await choose('a', answers), 'a=1 qemu-server=1');
});

test('adds a package that the old version needs in its old version', async () => {
  assert.equal(await choose('a', { 'a=1': { kind: 'conflict', packages: ['a', 'Depends', 'libfoo'], message: '' } }), 'a=1 libfoo=1');
});

test('refuses if a package is in the way that the run has not upgraded', async () => {
  assert.equal(await choose('a', { 'a=1': removes('other') }), 'a cannot go back on pve2, because other packages need its present version');
});

test('refuses if a protected package would have to go back too', async () => {
  assert.equal(
    await choose('a', { 'a=1': removes('libpve-cluster-perl') }),
    'proxroll does not downgrade libpve-cluster-perl, which would have to go back with a',
  );
});

for (const name of [
  'ceph-osd',
  'librbd1',
  'zfsutils-linux',
  'libzfs6linux',
  'corosync',
  'libknet1t64',
  'pve-cluster',
  'libc6',
  'libc-bin',
  'systemd',
  'udev',
  'proxmox-kernel-6.17',
  'pve-headers-6.2',
  'proxmox-default-kernel',
  'proxroll',
])
  test(`refuses ${name}`, async () => assert.equal(await choose(name), `proxroll does not downgrade ${name}`));

test('refuses a held package', async () => assert.equal(await choose('a', {}, { held: ['a'] }), 'proxroll does not downgrade a'));

test('ignores a run that has not installed its version', async () => {
  assert.equal(await choose('a', {}, { upgrades: [[upgraded('a', '2', '3')], [upgraded('a')]] }), 'a=1');
});

test('returns the versions and the command line for apt', async () => {
  const facts = {
    node: 'pve2',
    name: 'a',
    installed: { a: '3', b: '2' },
    sources: {},
    held: [],
    upgrades: [[upgraded('b')], [upgraded('a')]],
  };
  const apt = { listOfferedVersions: () => Promise.resolve(['1']), simulate: () => Promise.resolve(removes()) };
  assert.deepEqual(await choosePackageRollback(facts, apt), { kind: 'package', name: 'a', from: '3', to: '1', chosen: ['a=1'] });
});

for (const name of ['proxmox-kernel-helper', 'proxmox-default-kernel-doc', 'libpve-kernel-6'])
  test(`does not take ${name} for a kernel`, async () => assert.equal(await choose(name), `${name}=1`));

test('refuses a package that is not installed', async () => {
  assert.match(await chooseInFull('a', {}, { installed: {} }), /^a is not installed on pve2 \| {2}\| .*: proxroll history node pve2$/);
});

test('refuses a protected package even if no run has upgraded it', async () => {
  assert.match(
    await chooseInFull('corosync', {}, { upgrades: [] }),
    /^proxroll does not downgrade corosync \|.*: proxroll reject corosync 2$/,
  );
});

test('refuses a package that a run has newly installed, or that no run knows', async () => {
  const upgrades = [[{ name: 'a', to: '2', origin: 'Proxmox' }, upgraded('b', '2', '3')]];
  assert.match(await choose('a', {}, { upgrades }), /^no run on this node has upgraded a on pve2/);
});

test('refuses a package that is back at its earlier version', async () => {
  assert.match(await chooseInFull('a', {}, { upgrades: [[upgraded('a', '2', '3')]] }), /^pve2 already has a 2, .*: proxroll reject a 3$/);
});

test('refuses a version that the repositories no longer offer', async () => {
  assert.match(
    await chooseInFull('a', {}, {}, { a: ['3', '2'] }),
    /^a 1 is no longer available to pve2 \| its repositories offer 3 and 2 \|/,
  );
  assert.match(await chooseInFull('a', {}, {}, { a: [] }), /\| its repositories offer no version \|/);
});

test('takes back no dependant that the run has newly installed, has not installed, or that is gone', async () => {
  const upgrades = [[upgraded('a'), { name: 'libfoo', to: '2', origin: '' }, upgraded('qemu-server', '2', '3'), upgraded('gone')]];
  for (const name of ['libfoo', 'qemu-server', 'gone'])
    assert.match(await choose('a', { 'a=1': removes(name) }, { upgrades }), /^a cannot go back on pve2/);
});

test('says what is in the way, and how to see why', async () => {
  const removal = await chooseInFull('a', { 'a=1': removes('libfoo'), 'a=1 libfoo=1': removes('other') });
  assert.match(removal, /\| apt would remove other \| .*: apt-get -s install a=1 libfoo=1; .*: proxroll reject a 2$/);
  assert.match(
    await chooseInFull('a', { 'a=1': { kind: 'conflict', packages: [], message: 'unmet' } }),
    /^a cannot go back .* \| unmet \|/,
  );
});

const changing = (...changes: ReturnType<typeof upgraded>[]): DowngradeSimulation => ({
  kind: 'resolved',
  set: { changes, removals: [], keptBack: [] },
});

test('refuses if apt would change a protected package or the release on its own', async () => {
  const withLibc = changing(upgraded('a', '2', '1'), upgraded('libc6:amd64', '2', '1'));
  assert.equal(await choose('a', { 'a=1': withLibc }), 'proxroll does not downgrade libc6, which would have to go back with a');
  const withRelease = changing(upgraded('pve-manager', '9.0.3', '8.4.1'));
  assert.equal(
    await chooseInFull('a', { 'a=1': withRelease }),
    'pve2 cannot return to another release of Proxmox VE |  | proxroll reject a 2',
  );
});

test('adds the dependant that leaves the fewest removals, the first of equals, and none that is unavailable or in conflict', async () => {
  const all = { 'a=1': removes('pve-manager', 'qemu-server', 'libfoo') };
  const conflict: DowngradeSimulation = { kind: 'conflict', packages: [], message: '' };
  const tied = { ...all, 'a=1 pve-manager=1': conflict, 'a=1 qemu-server=1': removes('libfoo'), 'a=1 libfoo=1': removes('qemu-server') };
  assert.equal(await choose('a', tied), 'a=1 qemu-server=1 libfoo=1');
  assert.equal(await chooseInFull('a', all, {}, { 'pve-manager': ['2'] }), 'a=1 qemu-server=1');
});

test('refuses to return to a version that is rejected too, by its name or its source', async () => {
  const rejecting = (name: string, more: object = {}) => ({
    sources: { a: 'source' },
    rejections: [{ package: name, version: '*', reason: '', atMs: 0, ...more }],
  });
  for (const name of ['a', 'source'])
    assert.equal(await choose('a', {}, rejecting(name)), 'pve2 would return to a 1, which is rejected too');
  assert.equal(await choose('a', {}, rejecting('a', { machine: 'pve3' })), 'a=1');
});
