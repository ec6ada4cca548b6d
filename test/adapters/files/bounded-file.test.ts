import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { readFileUpTo } from '../../../src/adapters/files/bounded-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'proxroll-bounded-'));
after(() => rmSync(folder, { recursive: true }));
const mib = 1024 ** 2;

test('reads a file up to exactly the limit, and refuses one byte more', async () => {
  const file = join(folder, 'file');
  for (const size of [0, 5, mib]) {
    await writeFile(file, 'x'.repeat(size));
    assert.equal(String(await readFileUpTo(file, mib)), 'x'.repeat(size));
  }
  await writeFile(file, 'x'.repeat(mib + 1));
  await assert.rejects(readFileUpTo(file, mib), { code: 'EFBIG', path: file, message: 'it is larger than 1 MiB' });
});

test('refuses a device that never ends', () => assert.rejects(readFileUpTo('/dev/zero', mib), { code: 'EFBIG' }));

test('reads a pipe, which has no size', async () => {
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const text = 'abc'.repeat(100_000);
  const [read] = await Promise.all([readFileUpTo(pipe, mib), writeFile(pipe, text)]);
  assert.equal(String(read), text);
});
