import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findServiceInstallRefusal } from '../../../src/gates/admission/service-installation.ts';
import type { ExecutableLocation, InstallationFacts, PathPermissions } from '../../../src/model/installation/installation-facts.ts';
import { withPlainText } from '../../support/plain-text.ts';

const programPath = '/opt/p/proxroll.mjs';
const reinstall =
  'as root, install proxroll with: npm install -g --prefix /usr/local SOURCE (its git URL or tarball), then run: /usr/local/bin/proxroll service install';

const at = (path: string): ExecutableLocation => ({ path, permissions: [], missingFiles: [] });

function decide(changes: Partial<InstallationFacts>) {
  const usual = { isSystemdRunning: true, isDebianPackageInstalled: false, program: at(programPath), nodeJs: at('/usr/bin/node') };
  return findServiceInstallRefusal({ ...usual, ...changes });
}

function decideWithPermissions(changes: Partial<PathPermissions>) {
  const safe = { path: '/opt', uid: 0, gid: 0, mode: 0o755, isFolder: true };
  return decide({ program: { ...at(programPath), permissions: [safe, { ...safe, path: '/opt/p', ...changes }] } });
}

test('refuses while the Debian package is installed', () => {
  assert.deepEqual(withPlainText(decide({ isDebianPackageInstalled: true, program: at('/root/p') })), {
    headline: 'the Debian package of proxroll is installed, and it already provides the service',
    evidence: '',
    advice: 'keep using the package; to switch to an npm installation, first run: apt remove proxroll',
  });
});

test('refuses without systemd', () => {
  assert.deepEqual(withPlainText(decide({ isSystemdRunning: false })), {
    headline: 'systemd is not running on this machine',
    evidence: '',
    advice: 'run this command on a Proxmox VE node; to try proxroll on this machine: proxroll demo',
  });
});

for (const path of ['/usr/local/lib/node_modules/proxroll/dist/proxroll.mjs', '/opt/home/node@20+x_y-z/p', '/homelab/p', '/rootfs/p'])
  test(`accepts a program at ${path}`, () => assert.equal(decide({ program: at(path) }), undefined));

const badPaths: readonly (readonly [path: string, what: string])[] = [
  ['/root/.npm/_npx/1f/p', 'proxroll is in the cache of npx, which npm may delete'],
  ['/var/cache/npm/_npx/1f/p', 'proxroll is in the cache of npx, which npm may delete'],
  ...['/home', '/root', '/run', '/tmp', '/var/tmp', '/dev', '/var/lib/proxroll', '/etc/proxroll'].map(
    (folder) => [`${folder}/x/p`, `proxroll is installed under ${folder}, which the sandboxed services cannot use`] as const,
  ),
  ...[' ', '%', '$', '\n', '"', '\\', ';'].map(
    (character) => [`/opt/a${character}b`, 'the path of proxroll contains a space or another special character'] as const,
  ),
];
for (const [path, headline] of badPaths)
  test(`refuses a program at ${JSON.stringify(path)}`, () =>
    assert.deepEqual(withPlainText(decide({ program: at(path) })), { headline, evidence: path, advice: reinstall }));

test("refuses a Node.js from nvm, and names the command that uses Debian's", () => {
  assert.deepEqual(withPlainText(decide({ nodeJs: at('/root/.nvm/versions/node/v22.1.0/bin/node') })), {
    headline: 'Node.js is installed under /root, which the sandboxed services cannot use',
    evidence: '/root/.nvm/versions/node/v22.1.0/bin/node',
    advice: "install Debian's Node.js with: apt install nodejs, then run: /usr/bin/node /opt/p/proxroll.mjs service install",
  });
});

test('refuses an incomplete copy', () => {
  assert.deepEqual(withPlainText(decide({ program: { ...at(programPath), missingFiles: ['/opt/p/page.mjs'] } })), {
    headline: 'this copy of proxroll is incomplete',
    evidence: '/opt/p/page.mjs does not exist',
    advice: reinstall,
  });
});

const writable: readonly (readonly [Partial<PathPermissions>, seen: string])[] = [
  [{ uid: 1000 }, '/opt/p has owner 1000, group 0 and mode 755'],
  [{ mode: 0o757 }, '/opt/p has owner 0, group 0 and mode 757'],
  [{ gid: 50, mode: 0o2775 }, '/opt/p has owner 0, group 50 and mode 2775'],
];
for (const [permissions, evidence] of writable)
  test(`refuses code that another user can change: ${evidence}`, () => {
    assert.deepEqual(withPlainText(decideWithPermissions(permissions)), {
      headline: 'a user other than root could modify proxroll, which the service executes as root',
      evidence,
      advice: `make root the owner of that path and remove the write permission of other users, or ${reinstall}`,
    });
  });

test('refuses a folder that a strict umask has closed to the web UI', () => {
  assert.deepEqual(withPlainText(decideWithPermissions({ mode: 0o750 })), {
    headline: 'the unprivileged user of the web UI could not read proxroll',
    evidence: '/opt/p has owner 0, group 0 and mode 750',
    advice: 'run: chmod -R o+rX /opt/p if that path holds nothing private, and repeat the command',
  });
});

const otherPermissions: readonly (readonly [what: string, Partial<PathPermissions>, isAccepted: boolean])[] = [
  ["a folder that root's group can write to", { mode: 0o775 }, true],
  ['a folder that another group can only read', { gid: 50 }, true],
  ['a folder that can be entered but not listed', { mode: 0o711 }, true],
  ['a readable file', { isFolder: false, mode: 0o644 }, true],
  ['an unreadable file', { isFolder: false, mode: 0o641 }, false],
  ['an executable for everyone', { path: programPath, isFolder: false }, true],
  ['an executable only for root', { path: programPath, isFolder: false, mode: 0o744 }, false],
];
for (const [what, permissions, isAccepted] of otherPermissions)
  test(`${isAccepted ? 'accepts' : 'refuses'} ${what}`, () => assert.equal(decideWithPermissions(permissions) === undefined, isAccepted));
