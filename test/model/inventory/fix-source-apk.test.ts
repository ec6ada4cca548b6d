/** Runs the script that dates apk's indexes on signed archives in the format of apk's source, with BusyBox if it is installed. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { apkIndexesQuery, apkIndexesScript } from '../../../src/stages/os-patching/package-managers/apk/clients/repositories.ts';

test('finds the newest build of main and community, whether cached or local', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-apk-'));
  context.after(() => rmSync(root, { recursive: true }));
  const write = (path: string, content: string | Buffer): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content, { mode: 0o755 });
  };
  const pack = (name: string, text: string): Buffer => {
    write(name, text);
    return execFileSync('tar', ['-b', '1', '--format=ustar', '-cf', '-', name], { cwd: root });
  };
  const writeIndex = (path: string, ...packages: readonly (readonly [string, string, number])[]): void => {
    const index = packages.map(([name, version, seconds]) => `C:Q1x=\nP:${name}\nV:${version}\nT:t: 9\nt:${seconds}\np:cmd:docker\n\n`);
    // The signature is a compressed archive of its own, without the two blocks that end one.
    write(path, Buffer.concat([gzipSync(pack('.SIGN.RSA.key', 'x').subarray(0, -1024)), gzipSync(pack('APKINDEX', index.join('')))]));
  };
  writeIndex(
    'var/cache/apk/APKINDEX.1.tar.gz',
    ['alpine-base', '3.23.2-r0', 999_999_999],
    ['musl', '1-r0', 1_779_000_000],
    ['z', '1-r0', 5],
  );
  writeIndex('var/cache/apk/APKINDEX.2.tar.gz', ['vendor-tool', '1-r0', 1_790_000_000]);
  writeIndex('mirror/community/x86_64/APKINDEX.tar.gz', ['docker', '1-r0', 1_760_000_000]);
  write('etc/apk/repositories', `https://mirror.example.org/alpine/v3.23/main\n${root}/mirror/community\n`);
  write('bin/apk', '#!/bin/sh\necho x86_64\n');
  if (existsSync('/usr/bin/busybox')) execFileSync('/usr/bin/busybox', ['--install', '-s', `${root}/bin`]);
  const stdout = execFileSync('sh', ['-c', apkIndexesScript.replaceAll(/ \/(var|etc)\//g, ` ${root}/$1/`)], {
    encoding: 'utf8',
    env: { PATH: `${root}/bin:/usr/bin:/bin` },
  });
  assert.deepEqual(apkIndexesQuery.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'wiki'), [
    { name: 'main', branch: '3.23', atMs: 1_779_000_000_000 },
    { name: 'community', atMs: 1_760_000_000_000 },
  ]);
});
