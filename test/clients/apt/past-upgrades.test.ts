/** Runs the script with the real shell, gzip and awk, on a log and changelogs in a temporary folder. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { pastUpgradesQuery } from '../../../src/clients/apt/past-upgrades.ts';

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
  const args = query.command.argv.slice(1).map((arg) => arg.replaceAll(/\/var\/log|\/usr\/share\/doc/g, root));
  assert.deepEqual(query.parse({ exitCode: 0, stdout: execFileSync('sh', args, { encoding: 'utf8' }), stderr: '', tookMs: 0 }, 'pve1'), [
    { name: 'tool', from: '1', to: '2', namesFix: true },
    { name: 'tool', from: '2', to: '4', namesFix: true },
    { name: 'tool', from: '3', to: '4', namesFix: false },
    { name: 'vim', from: '1.1', to: '1.10', namesFix: false },
  ]);
});
