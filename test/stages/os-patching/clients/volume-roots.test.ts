/** Runs the script with the real perl and tar on real folders. Stand-ins for Proxmox VE's modules name the folders, and mount nothing. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { volumeRootsScript } from '../../../../src/stages/os-patching/clients/volume-roots.ts';

const modules = {
  RPCEnvironment: 'sub setup_default_cli_env {}',
  Storage: 'sub config {} sub abs_filesystem_path { $_[1] } sub deactivate_volumes {}',
  LXC: String.raw`sub parse_id_maps { ([], 0, 0) } sub userns_command { [split ' ', $ENV{WRAPPER}] }
    sub mount_all { $ENV{ROOT} } sub umount_all { print "unmounted\n" }
    package PVE::LXC::Config; sub load_config { {} } sub get_vm_volumes { [] }
    sub foreach_volume { $_[2]->('', { mp => $_ }) for split /:/, $ENV{MOUNTS} }`,
};
const acls = ['user::rwx,user:4242:r-x,group::r-x,mask::r-x,other::---', 'user::rwx,group::r-x,group:4343:rwx,mask::rwx,other::---'];
const owner = process.getuid?.() === 0 ? 1005 : (process.getuid?.() ?? 0);

function createSite(context: TestContext) {
  const base = mkdtempSync(join(tmpdir(), 'proxroll-roots-test-'));
  context.after(() => rmSync(base, { recursive: true }));
  const [old, root, archive] = [join(base, 'old'), join(base, 'new'), join(base, 'backup.tar.gz')];
  for (const folder of ['PVE', 'old/srv/my data', 'new/srv/my data', 'node/my data'])
    mkdirSync(join(base, folder), { recursive: true, mode: 0o755 });
  for (const [name, code] of Object.entries(modules)) writeFileSync(join(base, 'PVE', `${name}.pm`), `package PVE::${name}; ${code} 1;`);
  writeFileSync(join(old, 'srv/my data/file'), 'old');
  writeFileSync(join(root, 'srv/my data/file'), 'restored');
  chownSync(join(old, 'srv/my data'), owner, -1);
  chmodSync(join(old, 'srv/my data'), 0o2750);
  chmodSync(old, 0o711);
  const pack = (...options: readonly string[]): unknown =>
    execFileSync('tar', ['-czf', archive, '--numeric-owner', ...options, '-C', old, './']);
  // The shell ignores SIGPIPE, as a systemd unit does.
  const run = (mounts = '/:srv//my data/', wrapper = '') =>
    spawnSync('sh', ['-c', 'trap "" PIPE; exec perl -e "$@"', 'sh', volumeRootsScript, '108', archive], {
      env: { PATH: process.env['PATH'], PERL5LIB: base, ROOT: root, MOUNTS: mounts, WRAPPER: wrapper },
      encoding: 'utf8',
    });
  const readMode = (path: string): string => (statSync(join(base, path)).mode & 0o7777).toString(8);
  return { base, old, root, pack, run, readMode };
}

test('gives the root of each volume its owner and mode, and extracts nothing else', (context) => {
  const { old, root, pack, run, readMode } = createSite(context);
  writeFileSync(join(old, 'tail'), Buffer.alloc(4_000_000));
  pack('--sort=name');
  const { status, stdout, stderr } = run();
  assert.deepEqual([status, stdout, stderr], [0, 'unmounted\n', '']);
  assert.deepEqual([readMode('new'), readMode('new/srv/my data'), statSync(join(root, 'srv/my data')).uid], ['711', '2750', owner]);
  assert.equal(readFileSync(join(root, 'srv/my data/file'), 'utf8'), 'restored');
});

test('gives it its access ACL and its default ACL', (context) => {
  const { root, pack, run } = createSite(context);
  const [access = '', inherited = ''] = acls.map((acl) => acl.replaceAll(',', '\n'));
  pack('--format=pax', `--pax-option=SCHILY.acl.access:=${access},SCHILY.acl.default:=${inherited}`);
  const { stderr } = run();
  const packed = execFileSync('tar', ['-c', '--acls', '--no-recursion', '-C', root, 'srv/my data'], { encoding: 'latin1' });
  assert.deepEqual([stderr, packed.includes(`access=${access}`), packed.includes(`default=${inherited}`)], ['', true, true]);
});

test('follows no link of the container to a folder of the node', (context) => {
  const { base, root, pack, run, readMode } = createSite(context);
  pack();
  rmSync(join(root, 'srv'), { recursive: true });
  symlinkSync(join(base, 'node'), join(root, 'srv'));
  const { status, stdout, stderr } = run();
  assert.notEqual(status, 0);
  assert.deepEqual([stdout, readMode('node/my data')], ['unmounted\n', '755']);
  assert.equal(stderr, 'error: the owners and permissions of its mount points could not be set: ./srv is not a folder\n');
});

test('fails if the backup lacks a mount point, if tar only warns, or if the ID map cannot be entered', (context) => {
  const { root, pack, run } = createSite(context);
  pack();
  mkdirSync(join(root, 'cache'));
  assert.match(run('/:/cache').stderr, /^error: .* \.\/cache: Not found in archive/);
  assert.match(run('/', 'false').stderr, /^error: .* tar has failed/);
  pack('--format=pax', '--pax-option=SCHILY.acl.access:=user:4242:rwx');
  const { status, stderr } = run();
  assert.notEqual(status, 0);
  assert.match(stderr, /^error: .*Cannot set POSIX ACLs/);
});

test('has nothing that systemd would expand', () => assert.doesNotMatch(volumeRootsScript, /\$[${]/));
