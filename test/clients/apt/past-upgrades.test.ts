/** Runs the script with the real shell, gzip and awk, on a log and changelogs in a temporary folder. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { pastUpgradesQuery } from '../../../src/clients/apt/past-upgrades.ts';
import { formatStanzas, skipWithoutApt } from './private-root.ts';

test('an upgrade is a fix if one of its own changelog entries names a CVE or a security suite', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-upgrades-test-'));
  context.after(() => rmSync(root, { recursive: true }));
  const entry = (version: number, suite: string, text: string): string => `tool (${version}) ${suite}; urgency=low\n\n  * ${text}\n\n`;
  const upgrade = (words: string): string => `2999-01-01 10:00:00 upgrade ${words}\n`;
  mkdirSync(join(root, 'tool'));
  const changelog = entry(4, 'trixie', 'Typo') + entry(3, 'trixie', 'CVE-2026-1000') + entry(2, 'trixie-security', 'Overflow');
  writeFileSync(join(root, 'tool/changelog.Debian.gz'), gzipSync(changelog));
  writeFileSync(join(root, 'dpkg.log.2.gz'), gzipSync(`2001-01-01 10:00:00 upgrade tool:all 0 1\n${upgrade('tool:all 1 2')}`));
  writeFileSync(join(root, 'dpkg.log'), ['tool:all 2 4', 'tool:all 3 4', 'tool:all 4 3', 'vim:amd64 1.1 1.10'].map(upgrade).join(''));
  const query = pastUpgradesQuery(true);
  const args = query.command.argv.slice(1).map((arg) => arg.replaceAll(/\/var\/lib\/dpkg\/info|\/var\/log|\/usr\/share\/doc/g, root));
  assert.deepEqual(query.parse({ exitCode: 0, stdout: execFileSync('sh', args, { encoding: 'utf8' }), stderr: '', tookMs: 0 }, 'pve1'), [
    { name: 'tool', from: '1', to: '2', namesFix: true },
    { name: 'tool', from: '2', to: '4', namesFix: true },
    { name: 'tool', from: '3', to: '4', namesFix: false },
    { name: 'vim', from: '1.1', to: '1.10', namesFix: false },
  ]);
});

test('a package that has changed since the boot is found without a line in the log', { skip: skipWithoutApt }, (context) => {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-upgrades-test-'));
  context.after(() => rmSync(root, { recursive: true }));
  writeFileSync(
    join(root, 'status'),
    formatStanzas(['fixed 1:2', 'later 3', 'old 2', 'new 2', 'bystander 2'], 'Status: install ok installed'),
  );
  for (const name of ['fixed', 'later', 'old', 'new', 'bystander']) {
    mkdirSync(join(root, name));
    writeFileSync(join(root, name, 'changelog.gz'), gzipSync('tool (2) trixie; urgency=low\n\n  * CVE-2026-1000\n'));
    writeFileSync(join(root, `${name}:amd64.list`), '');
    if (name !== 'bystander') writeFileSync(join(root, `${name}:amd64.md5sums`), '');
    utimesSync(join(root, `${name}:amd64.list`), 0, name === 'old' ? 0 : 2_100_000_000);
  }
  const query = pastUpgradesQuery(true);
  const args = query.command.argv.slice(1).map((arg) => arg.replaceAll(/\/var\/lib\/dpkg\/info|\/var\/log|\/usr\/share\/doc/g, root));
  const list = (): readonly string[] => {
    const stdout = execFileSync('sh', args, { encoding: 'utf8', stdio: 'pipe', env: { ...process.env, DPKG_ADMINDIR: root } });
    return query
      .parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'pve1')
      .map((one) => `${one.name} ${one.namesFix} ${one.unloggedAtMs}`);
  };
  assert.deepEqual(list(), ['fixed true 2100000000000', 'later false 2100000000000', 'new true 2100000000000']);
  writeFileSync(join(root, 'dpkg.log'), '2999-01-01 10:00:00 install new:all <none> 2\n');
  assert.deepEqual(list(), ['fixed true 2100000000000', 'later false 2100000000000']);
});
