/** Tests the page's systemd units: which certificate the page gets, and the sandbox of the root process. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const readUnit = (name: string) => readFileSync(new URL(`../../systemd/${name}`, import.meta.url), 'utf8');

const custom = ['etc/pve/local/pveproxy-ssl.pem', 'etc/pve/local/pveproxy-ssl.key'];
const cases: readonly (readonly [title: string, files: readonly string[], defaults: string | undefined, cert: string, key: string])[] = [
  ["the node's own certificate", [], undefined, 'pve-ssl.pem', 'pve-ssl.key'],
  ['a custom certificate', custom, 'ALLOW_FROM="10.0.0.0/24"', 'pveproxy-ssl.pem', 'pveproxy-ssl.key'],
  ["the node's own certificate if the custom one has no key", custom.slice(0, 1), undefined, 'pve-ssl.pem', 'pve-ssl.key'],
  ['the key in TLS_KEY_FILE', [...custom, 'my secret.key'], 'TLS_KEY_FILE="ROOT/my secret.key"', 'pveproxy-ssl.pem', 'my secret.key'],
  ["the node's own certificate if TLS_KEY_FILE is missing", custom, 'TLS_KEY_FILE=ROOT/missing.key', 'pve-ssl.pem', 'pve-ssl.key'],
];

for (const [title, files, defaults, cert, key] of cases)
  test(`serves ${title}`, (context) => {
    const root = mkdtempSync(join(tmpdir(), 'proxroll-unit-'));
    context.after(() => rmSync(root, { recursive: true }));
    for (const folder of ['etc/pve/local', 'etc/default', 'run/proxroll-page']) mkdirSync(join(root, folder), { recursive: true });
    for (const file of ['etc/pve/local/pve-ssl.pem', 'etc/pve/local/pve-ssl.key', ...files])
      writeFileSync(join(root, file), file.replace('etc/pve/local/', ''));
    if (defaults !== undefined) writeFileSync(join(root, 'etc/default/pveproxy'), defaults.replace('ROOT', root));
    const [, name = ''] = /^ExecStartPre=\+\/usr\/share\/proxroll\/(\S+)$/m.exec(readUnit('proxroll-page.service')) ?? [];
    const script = readFileSync(new URL(`../../share/${name}`, import.meta.url), 'utf8');
    execFileSync('bash', ['-c', script.replaceAll(/ \/(etc|run)\//g, ` ${root}/$1/`).replaceAll(' -o proxroll-page', '')]);
    const copied = ['cert.pem', 'key.pem'].map((name) => readFileSync(join(root, 'run/proxroll-page', name), 'utf8'));
    assert.deepEqual(copied, [cert, key]);
  });

test('runs the root processes in the same sandbox as the other unit that makes plans', () => {
  const sandboxOf = (name: string) => readUnit(name).match(/^(NoNew|Protect|Private|Lock|Restrict|SystemCall|Capability)\w+=.*$/gm);
  assert.ok(sandboxOf('proxroll-page-act@.service')?.includes('NoNewPrivileges=yes'));
  assert.deepEqual(sandboxOf('proxroll-page-act@.service'), sandboxOf('proxroll-announce.service'));
  assert.deepEqual(sandboxOf('proxroll-page-status.service'), sandboxOf('proxroll-announce.service'));
});
