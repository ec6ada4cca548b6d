/** Tests `proxroll reject`, and what the other commands then show and do, on a simulated cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeSimRejections } from '../../../sim/cluster/rejections.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import type { PackageSpec } from '../../../sim/world/spec.ts';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const qemu: PackageSpec = { name: 'pve-qemu-kvm', to: '10.1.2-3', older: ['10.1.2-1'], changelog: ['CVE-2026-1111'] };
const bash: PackageSpec = { name: 'bash', to: '5.2.37-3' };

async function createCluster(pending: readonly PackageSpec[] = [qemu, bash]) {
  const nginx = { name: 'nginx', from: '1.26.3-1', to: '1.26.3-3' };
  const program = await SimulatedProgram.make({
    world: {
      ...presetWorlds['three-nodes'],
      nodes: { pve1: {}, pve2: { pending }, pve3: {} },
      guests: { 110: { on: 'pve3', kind: 'lxc', name: 'web', inside: { pending: [nginx] } } },
    },
    ownNode: 'pve1',
    config: 'guests: { patch: { 110: web } }',
  });
  const call = async (...argv: string[]) => {
    const { exit, out, err } = await program.calls(argv);
    return { exit, text: `${out}${err}`.replaceAll(/\s+/g, ' ').trim() };
  };
  const text = async (...argv: string[]) => (await call(...argv)).text;
  const installed = (name: string, machine = 'pve2') => program.world.node(machine).apt.installed.get(name);
  return { program, call, text, installed };
}

test('rejects a version, warns of the older one that apt takes instead, lists it and lifts it', async () => {
  const { text } = await createCluster();
  assert.equal(await text('reject'), 'No version is rejected.');
  assert.equal(
    await text('reject', 'pve-qemu-kvm', '10.1.2-3', '--reason', 'disk moves\ncrash'),
    'pve-qemu-kvm 10.1.2-3 is now rejected on all machines. A run installs 10.1.2-1 instead. If that has the same fault, reject it too, or use a pattern. ' +
      'Only proxroll knows this: apt, dnf or apk would still install it if you run them yourself. To lift it: proxroll reject --lift pve-qemu-kvm 10.1.2-3',
  );
  assert.match(await text('reject', 'pve-qemu-kvm', '10.1.2-3'), /^pve-qemu-kvm 10\.1\.2-3 was already rejected/);
  assert.match(await text('reject'), /pve-qemu-kvm 10\.1\.2-3 all 2026-03-01 \S+ disk moves crash To lift one/);
  assert.equal(await text('reject', '--lift', 'pve-qemu-kvm'), 'Lifted 1 rejection: pve-qemu-kvm 10.1.2-3.');
  assert.equal(await text('reject', '--json'), '{ "rejections": [] }');
});

test('a rejected update is shown with its CVEs, and its machine is never up to date', async () => {
  const { program, text, installed } = await createCluster();
  await text('reject', 'pve-qemu-kvm', '10.1.*', '--reason', 'disk moves crash');
  await text('updates', '--refresh');
  const note = /rejected: pve-qemu-kvm 10\.1\.2-3 \(disk moves crash\), which leaves CVE-2026-1111 unfixed/;
  assert.match(await text('plan'), note);
  assert.equal(await program.runs(['run', '--service']), Exit.ok);
  assert.deepEqual([installed('pve-qemu-kvm'), installed('bash')], ['10.0.2-4', '5.2.37-3']);
  for (const command of ['status --verbose', 'report', 'plan', 'updates']) assert.match(await text(...command.split(' ')), note, command);
  assert.match(await text('why-not', 'pve2'), /proxroll reject/);
  assert.match(
    await text('updates', 'pve2'),
    /^pve2: security updates .* no run installs: pve-qemu-kvm 10\.1\.2-3: rejected: disk moves crash/,
  );
  assert.match(await text('updates', '--cve', 'CVE-2026-1111'), /pve2 pending pve-qemu-kvm/);
});

test('the plan says that a newer version replaces a rejected one, and the run installs it', async () => {
  const { program, text, installed } = await createCluster([{ ...qemu, to: '10.1.2-4', older: ['10.1.2-3'] }]);
  await text('reject', 'pve-qemu-kvm', '10.1.2-3');
  assert.match(await text('plan'), /replaces a rejected version: pve-qemu-kvm 10\.1\.2-4 \(after 10\.1\.2-3\)/);
  await program.runs(['run', '--service']);
  assert.equal(installed('pve-qemu-kvm'), '10.1.2-4');
});

test('only a rejection that changes what is installed changes the digest', async () => {
  const { text } = await createCluster();
  const readDigest = async () => /"digest": "(\w+)"/.exec(await text('plan', '--json'))?.[1] ?? assert.fail('no digest');
  const before = await readDigest();
  await text('reject', 'corosync', '3.2.0-pve1', '--unlisted');
  assert.equal(await readDigest(), before);
  await text('reject', 'bash', '5.2.37-3');
  assert.notEqual(await readDigest(), before);
  await text('reject', '--lift', 'bash', '5.2.37-3');
  assert.equal(await readDigest(), before);
});

test('a kernel may be named by its image or by its release', async () => {
  for (const argv of [
    ['kernel', '6.17.4-2-pve'],
    ['proxmox-kernel-6.17.4-2-pve-signed', '*'],
    ['proxmox-kernel-6.17', '6.17.4-2-pve'],
  ]) {
    const { text } = await createCluster([{ name: 'proxmox-kernel-6.17.4-2-pve-signed', to: '6.17.4-2' }]);
    assert.match(await text('reject', ...argv), /^proxmox-kernel-6\.17 6\.17\.4-2 is now rejected/);
  }
});

test('says where a rejected version is installed already', async () => {
  const { text } = await createCluster();
  assert.match(await text('reject', 'corosync', '3.1.9-pve2'), /It stays installed on pve1, pve2 and pve3\./);
});

test('finds a package that only a guest has, and limits a rejection to one machine', async () => {
  const { program, text, installed } = await createCluster();
  assert.match(await text('reject', 'nginx', '1.26.3-3', '--machine', '110'), /is now rejected on 110\./);
  await text('reject', 'bash', '5.2.37-3', '--machine', 'pve3', '--unlisted');
  await program.runs(['run', '--service']);
  assert.deepEqual([installed('nginx', 'ct 110 (web)'), installed('bash')], ['1.26.3-1', '5.2.37-3']);
  assert.equal(
    await text('reject', '--lift', '--machine', '110'),
    'Lifted 1 rejection: nginx 1.26.3-3 on 110. The next run can install that. Until then, status may still show its old advice.',
  );
});

test('refuses bad input and stores nothing', async () => {
  const { call, text } = await createCluster();
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [['pve-qemu', '10.1.2-3'], /no machine knows a package pve-qemu .*--unlisted/i],
    [['pve-qemu-kvm', '11.*'], /no version of pve-qemu-kvm matches 11\.\* .*10\.1\.2-3, 10\.1\.2-1 and 10\.0\.2-4/],
    [['pve-qemu-kvm'], /the version of pve-qemu-kvm is missing/],
    [['bash\nPin-Priority: 1001', '1', '--unlisted'], /is not a package name/],
    [['bash vim', '1', '--unlisted'], /is not a package name/],
    [['*', '1', '--unlisted'], /is not a package name/],
    [['bash', '/.*/', '--unlisted'], /is not a version/],
    [['bash', '1\n\nPackage: *', '--unlisted'], /is not a version/],
    [['bash', '5.2.37-3', '--machine', '999'], /does not patch a machine 999/],
    [['--lift'], /name a package or a machine/],
    [['--lift', 'bash'], /there is no such rejection/],
    [['--reason', 'why'], /only to a new rejection/],
  ];
  for (const [argv, message] of cases) {
    const result = await call('reject', ...argv);
    assert.match(result.text, message);
    assert.equal(result.exit, Exit.usage, argv.join(' '));
  }
  assert.equal(await text('reject'), 'No version is rejected.');
});

test('a damaged list blocks a run, is not overwritten, and makes every machine unknown', async () => {
  const { program, call, text, installed } = await createCluster();
  storeSimRejections(program.world, 'damaged');
  for (const argv of [['reject'], ['reject', 'bash', '5.2.37-3'], ['reject', '--lift', 'bash'], ['check']]) {
    const result = await call(...argv);
    assert.match(result.text, /proxroll-rejections\.json is damaged: it is not valid JSON.*repair/);
    assert.equal(result.exit, Exit.blocked);
  }
  assert.equal(await program.runs(['run', '--service']), Exit.blocked);
  assert.equal(installed('bash'), '5.2.37-2+b5');
  assert.match(await text('updates', '--refresh'), /4 machines without current data/);
});

test('a node or guest that still has a rejected version is not up to date', async () => {
  const { program, text } = await createCluster();
  await program.runs(['run', '--service']);
  assert.match(await text('updates', '--refresh'), /4 machines up to date/);
  await text('reject', 'pve-qemu-kvm', '10.1.2-3');
  await text('reject', 'nginx', '1.26.3-3', '--machine', '110');
  await text('reject', 'proxmox-kernel-6.14', '6.14.11-4', '--machine', 'pve3', '--unlisted');
  await text('updates', '--refresh');
  const overview = await text('updates');
  assert.match(overview, /^3 machines need attention[^]*Updates: 3 machines still on a rejected version\./);
  assert.match(overview, /pve2 rejected version .* pve3 rejected version .* ct 110 \(web\) rejected version .* pve1 up to date/);
  assert.match(
    overview,
    /pve2: rejected, but still in use: pve-qemu-kvm 10\.1\.2-3 pve3: rejected, but still in use: kernel 6\.14\.11-4-pve/,
  );
  assert.match(await text('updates', 'web'), /rejected:? still in use: nginx 1\.26\.3-3/);
  assert.match(await text('updates', '--json'), /"rejectedVersions": \[ "nginx 1\.26\.3-3" \]/);
});

test('says that a kernel rejection does not cover the next series, and prints a command that does', async () => {
  const world = { nodes: { pve1: { newKernel: '6.14.11-5-pve', newSeries: '6.17.4-2-pve' } } };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: '' });
  const { out } = await program.calls(['reject', 'proxmox-kernel-6.14', '*']);
  assert.match(out, /does not cover the next kernel series.*\n +proxroll reject proxmox-default-kernel '\*'\n/);
  assert.equal((await program.calls(['reject', 'proxmox-default-kernel', '*'])).exit, 0);
  await program.runs();
  assert.equal(program.world.node('pve1').runningKernel, '6.14.11-4-pve');
});

test("takes a guest's name to reject, list and lift", async () => {
  const { text } = await createCluster();
  assert.match(await text('reject', 'nginx', '1.26.3-3', '--machine', 'web'), /^nginx 1\.26\.3-3 is now rejected on 110\./);
  assert.match(await text('reject', '--machine', 'web'), /nginx/);
  await text('reject', '--lift', '--machine', 'web');
  assert.equal(await text('reject'), 'No version is rejected.');
});
