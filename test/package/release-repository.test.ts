/** Builds a release's repository with a stand-in for `gh`. Real apt and dpkg then install from it into a temporary root. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { skipUnlessInstalled } from '../support/required-programs.ts';

const options = { skip: skipUnlessInstalled('apt-ftparchive', 'gpg', 'gpg-agent') };

const fakeGh = `#!/bin/sh
case "$1 $2" in
  api*) echo "copy:$PWD/site/" ;;
  'release list') ls releases ;;
  'release download') cp "releases/$3/$5" "$7" ;;
esac
`;

/** The project has the keys `old` and `new`. */
function createProject(t: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'proxroll-pages-'));
  const env = { PATH: `${cwd}:${process.env['PATH']}:/usr/sbin:/sbin`, GNUPGHOME: cwd };
  const run = (script: string): string => execFileSync('bash', ['-ec', script], { cwd, env, encoding: 'utf8', stdio: 'pipe' });
  t.after(() => {
    run('gpgconf --kill all');
    rmSync(cwd, { recursive: true });
  });
  mkdirSync(join(cwd, 'debian'));
  for (const name of ['make-release-repository', 'make-repository', 'changelog'])
    copyFileSync(new URL(`../../debian/${name}`, import.meta.url), join(cwd, 'debian', name));
  writeFileSync(join(cwd, 'gh'), fakeGh, { mode: 0o755 });
  run(`for key in old new; do
    gpg --batch --passphrase '' --quick-generate-key $key ed25519 sign never
    gpg --armor --export $key >$key.asc
    gpg --armor --export-secret-keys $key >$key.key
  done`);
  const release = (version: string, trusted: string, signing: string) => {
    run(`umask 022; rm -rf site; mkdir -p package/DEBIAN releases/v${version}; cat /dev/null ${trusted} >debian/archive-keyring.asc
      printf '%s\\n' 'Package: proxroll' 'Version: ${version}' 'Architecture: all' 'Maintainer: test' 'Description: test' >package/DEBIAN/control
      dpkg-deb --build package releases/v${version}`);
    const { status, stderr } = spawnSync('debian/make-release-repository', ['site', `releases/v${version}/proxroll_${version}_all.deb`], {
      cwd,
      env: { ...env, APT_SIGNING_KEY: run(`cat /dev/null ${signing}`) },
      encoding: 'utf8',
    });
    assert.equal(existsSync(join(cwd, 'site')), status === 0);
    if (status !== 0) throw new Error(stderr);
  };
  /** Returns a function that refreshes the new node's lists, runs apt-get, and returns the version of proxroll. */
  const addNode = (name: string): ((command: string) => string) => {
    const root = join(cwd, name);
    const dpkgOptions = [`--root=${root}`, '--force-not-root', '--force-confold', '--log=/dev/null'];
    // apt does not look for the keyring below its `Dir`, so that path is adjusted.
    run(`mkdir -p ${name}/{etc/apt/{apt.conf.d,preferences.d},var/{lib/{dpkg,apt/lists/partial},cache/apt/archives/partial,log/apt}}
      dpkg ${dpkgOptions.join(' ')} -i site/proxroll-archive-keyring.deb
      sed -i 's|^Signed-By: |&${root}|' ${name}/etc/apt/sources.list.d/*.sources`);
    writeFileSync(
      join(root, 'apt.conf'),
      `Dir "${root}"; APT::Sandbox::User "root"; DPkg::Options { ${dpkgOptions.map((option) => `"${option}";`).join(' ')} };\n`,
    );
    return (command) =>
      run(`export APT_CONFIG=${root}/apt.conf; apt-get --error-on=any update >&2; apt-get --yes ${command} >&2
        dpkg-query --root=${root} --showformat='\${Version}' --show proxroll`);
  };
  return { run, release, addNode };
}

test('apt installs, upgrades and downgrades proxroll, while updates replace the signing key', options, (t) => {
  const { run, release, addNode } = createProject(t);
  release('1.0', 'old.asc', 'old.key');
  const [node, neglectedNode] = [addNode('node'), addNode('neglected')];
  assert.equal(node('install proxroll'), '1.0');
  release('1.1', 'old.asc new.asc', 'old.key new.key');
  assert.equal(node('dist-upgrade'), '1.1');
  release('1.2', 'new.asc', 'new.key');
  assert.equal(node('dist-upgrade'), '1.2');
  assert.equal(node('install --allow-downgrades proxroll=1.0'), '1.0');
  assert.equal(node('dist-upgrade'), '1.2');
  assert.throws(() => neglectedNode('install proxroll'), /NO_PUBKEY|Missing key/);
  assert.equal(run("grep -rl 'PRIVATE KEY' site | wc -l"), '0\n');
  release('1.3', 'old.asc', 'old.key');
  assert.throws(() => node('dist-upgrade'), /NO_PUBKEY|Missing key/);
});

test('builds no repository without the right key, or with a package that is not an earlier release', options, (t) => {
  const { run, release } = createProject(t);
  assert.throws(() => release('1.0', 'old.asc', ''), /APT_SIGNING_KEY is missing/);
  assert.throws(() => release('1.0', '', 'old.key'), /archive-keyring.asc is missing/);
  assert.throws(() => release('1.0', 'old.asc', 'old.asc'), /contains no secret key/);
  assert.throws(() => release('1.0', 'old.key', 'old.key'), /contains a secret key/);
  assert.throws(() => release('1.0', 'old.asc', 'new.key'), /the signing key \w{40} is not in/);
  assert.throws(() => release('0.9', 'old.asc', 'old.key'), /release v1.0 is newer/);
  run('cp releases/v1.0/*.deb releases/v0.9/*.deb');
  assert.throws(() => release('1.0', 'old.asc', 'old.key'), /of release v0.9 is another package/);
});
