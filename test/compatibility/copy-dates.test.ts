/** Verifies that a kept snapshot of release 0.9.0 ends on the date that it has promised, and that a save loses its date. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { createSiteWithPausedRollback } from '../builders/rollback-service.ts';

for (const days of [3, 14])
  test(`a kept snapshot ends after three days and a save only on request, with keep_snapshot_days now ${days}`, async () => {
    const { program } = await createSiteWithPausedRollback();
    const text = readFileSync(new URL('../released/0.9.0/rollback-state.json', import.meta.url), 'utf8');
    program.disk.files.clear();
    for (const [path, content] of Object.entries(JSON.parse(text) as Record<string, string>)) program.disk.files.set(path, content);
    assert.match(program.config, /keep_snapshot_days: 3/);
    program.config = program.config.replace('keep_snapshot_days: 3', `keep_snapshot_days: ${days}`);
    await program.calls(['resume']);
    await program.ends();
    const checkAt = async (time: string): Promise<readonly string[]> => {
      await program.clock.pass(Date.parse(time) - program.clock.now());
      await program.calls(['notify', 'plan']);
      return [110, 111].flatMap((vmid) => program.world.guest(vmid).snapshots);
    };
    const [kept, saved] = ['proxroll-20260302-0300-a0a0', 'proxroll-20260302-0600-a0a0-saved'];
    assert.deepEqual(await checkAt('2026-03-05T02:55Z'), [kept, saved]);
    assert.deepEqual(await checkAt('2026-03-05T03:05Z'), [saved]);
    assert.deepEqual(await checkAt('2026-06-09T06:05Z'), [saved]);
    await program.calls(['updates', '--refresh']);
    for (const path of program.disk.files.keys()) if (path.startsWith('runs/')) program.disk.files.delete(path);
    assert.doesNotMatch((await program.calls(['updates', '111'])).out, /for\s+a\s+week/);
    assert.match((await program.calls(['saves', '111'])).out, /lvcreate|pct clone/);
    assert.equal((await program.calls(['saves', '111', '--delete'], { interactive: false })).exit, 2);
    assert.equal((await program.calls(['saves', '111', '--delete', '--yes'])).exit, 0);
    assert.deepEqual(program.world.guest(111).snapshots, []);
  });
