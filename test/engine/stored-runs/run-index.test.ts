import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NightlySite } from '../records/nightly-site.ts';

test('history lists old runs from its caches, survives their damage, and drops a deleted run', async () => {
  const site = await NightlySite.create({}, '', 'stages: nodes');
  const { program } = site;
  await site.passNights(23);
  const list = async (...options: readonly string[]) =>
    (await program.calls(['history', '--all', ...options])).out.trim().split('\n').slice(1);
  const [lines, json] = [await list(), await list('--json')];
  assert.equal(lines.length, 23);
  assert.deepEqual(await list('--json'), json);
  assert.equal((await list('--since', '2026-03-03')).filter((line) => line.startsWith('202603')).length, 22);
  for (const path of ['cache/history-text', 'inventory/run-index.json'])
    program.disk.files.set(path, (program.disk.files.get(path) ?? assert.fail(path)).slice(0, 99));
  assert.deepEqual(await list(), lines);
  const [oldest] = await program.disk.open().list('runs');
  program.disk.files.set(`runs/${oldest}/journal.jsonl`, 'damaged\n');
  assert.deepEqual(await list(), lines);
  assert.equal((await program.calls(['history', 'verify'])).exit, 3);
  await program.disk.open().remove(`runs/${oldest}`);
  assert.deepEqual(await list(), lines.slice(1));
});
