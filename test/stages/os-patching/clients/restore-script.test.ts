/** Runs the restore's script in a real shell, with a stand-in for Proxmox VE's restore command. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { findRestoreFailureCause, restoreJobArgv, restoreScript } from '../../../../src/stages/os-patching/clients/guest-restore.ts';
import { volumeRootsScript } from '../../../../src/stages/os-patching/clients/volume-roots.ts';

const present = 'hostname: films\nrootfs: thin:vm-108-disk-0,size=8G\n';

/** @param command - A script that gets the configuration file and the lock file. */
async function runScript(context: TestContext, command: string, config = present, roots = '') {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-restore-test-'));
  context.after(() => rmSync(root, { recursive: true }));
  const [path, copy, lock] = [join(root, '108.conf'), join(root, 'copy.conf'), join(root, 'locks', 'pve-migrate-108')];
  writeFileSync(path, config);
  writeFileSync(copy, present);
  writeFileSync(join(root, 'sync'), '#!/bin/sh\necho synced\n', { mode: 0o755 });
  const argv = ['-c', restoreScript, 'restore', path, copy, lock, 'memory: 128', roots, 'sh', '-c', command, 'pct', path, lock];
  const child = spawn('sh', argv, { env: { PATH: `${root}:${process.env['PATH']}` }, detached: true });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => (output += data.toString()));
  const [exitCode] = (await once(child, 'close')) as [number];
  return { exitCode, output, config: readFileSync(path, 'utf8') };
}

test('hides the disks from the restore, holds the lock of replication, and syncs before it succeeds', async (context) => {
  const { exitCode, output } = await runScript(context, 'cat "$1"; flock -n "$2" true || echo held');
  assert.deepEqual([exitCode, output], [0, 'memory: 128\nheld\nsynced\n']);
});

test('succeeds only if the roots of the volumes have been set after the restore', async (context) => {
  const passed = await runScript(context, 'echo restored', present, 'print "@ARGV\\n"');
  assert.deepEqual([passed.exitCode, passed.output], [0, 'restored\necho restored pct\nsynced\n']);
  assert.deepEqual(await runScript(context, 'true', present, 'exit 2'), { exitCode: 1, output: '', config: 'memory: 128\n' });
});

test('leaves a guest alone that has been locked since its copy was made', async (context) => {
  const locked = `lock: backup\n${present}`;
  assert.deepEqual(await runScript(context, 'echo ran', locked), {
    exitCode: 1,
    output: "error: the guest's configuration has just been changed\n",
    config: locked,
  });
});

test('keeps the VMID taken after a failed restore has deleted the configuration', async (context) => {
  assert.deepEqual(await runScript(context, 'rm "$1"; exit 255'), { exitCode: 1, output: '', config: 'lock: create\n' });
});

test('keeps the VMID taken when all its processes are told to stop', async (context) => {
  const { exitCode, config } = await runScript(context, `trap 'rm "$1"; exit 255' TERM; kill -TERM 0; sleep 5`);
  assert.deepEqual([exitCode, config], [1, 'lock: create\n']);
});

test('asks pct for each volume of the backup on its own storage, and for nothing else', () => {
  const archived = [
    'mp0: /mnt/media,mp=/media',
    'mp1: tank:subvol-108-disk-0,mp=/srv/db,backup=1,size=1536M',
    'mp2: tank:subvol-108-disk-1,mp=/cache,size=10T',
    'rootfs: thin:vm-108-disk-0,acl=1,size=8G',
  ].join('\n');
  assert.deepEqual(restoreJobArgv({ kind: 'lxc', vmid: 108, node: 'pve2' }, 'usb:backup/a.tar.zst', archived).slice(4), [
    ...[
      '/etc/pve/nodes/pve2/lxc/108.conf',
      '/etc/pve/priv/proxroll-restore-108.conf',
      '/var/lock/pve-manager/pve-migrate-108',
      'memory: 128',
      volumeRootsScript,
    ],
    ...'pct restore 108 usb:backup/a.tar.zst --mp1 tank:1.5,mp=/srv/db,backup=1 --rootfs thin:8,acl=1 --force 1 --lock create --onboot 0'.split(
      ' ',
    ),
  ]);
});

test('shows a VM its cloud-init drive, whose name the restore needs', () => {
  const archived = 'ide2: thin:vm-120-cloudinit,media=cdrom\nscsi0: thin:vm-120-disk-0,size=8G\n';
  assert.deepEqual(restoreJobArgv({ kind: 'qemu', vmid: 120, node: 'pve1' }, 'usb:backup/a.vma', archived).slice(7), [
    'ide2: thin:vm-120-cloudinit,media=cdrom',
    '',
    ...'qm create 120 --archive usb:backup/a.vma --force 1 --lock create --onboot 0'.split(' '),
  ]);
});

test("names the tool's own error, and not the command line that Proxmox VE quotes", () => {
  const summary = "unable to restore CT 108 - command 'lxc-usernsexec -- tar xpf - --zstd' failed: exit code 2";
  assert.equal(findRestoreFailureCause(`extracting archive\ntar: Unexpected EOF in archive\n${summary}`), 'tar: Unexpected EOF in archive');
  assert.equal(findRestoreFailureCause(`extracting archive\n${summary}`), summary);
  assert.equal(findRestoreFailureCause('extracting archive'), undefined);
});
