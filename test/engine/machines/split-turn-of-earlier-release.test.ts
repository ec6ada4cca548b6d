import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { playScenario } from '../../compatibility/journal-fixtures.ts';

const run = '20260301-0400-0a84';

/** Resumes a journal of 0.3.0 in which vm 121 has its snapshot and its upgrade, in a world where that upgrade breaks the VM. */
async function resumeWithBrokenGuest(name: string) {
  const read = (suffix: string) => readFileSync(new URL(`../../journals/0.3.0/${name}.${suffix}`, import.meta.url), 'utf8');
  const yaml = read('yaml').replace('to: 6.12.57-1 }] }', 'to: 6.12.57-1 }], loses-services: [cron.service] }');
  const { rehearsal } = await playScenario(parseScenario(yaml, name), { life: 2, run, text: read('jsonl') });
  assert.equal(rehearsal.ending.kind, 'finished');
  return { log: rehearsal.log.join('\n'), snapshots: rehearsal.world.guest(121).snapshots };
}

test('keeps the data and the snapshot of a guest whose turn 0.3.0 paused for hours', async () => {
  const { log, snapshots } = await resumeWithBrokenGuest('paused-for-hours-in-the-turn-of-a-node-with-patched-guests');
  assert.doesNotMatch(log, /roll-back/);
  assert.match(
    log,
    /vm 121 \(sql\): failed, .*\(probably 8 h \d+ min old, which is too uncertain for an automatic rollback\).*proxroll rollback 121 --snapshot proxroll-/,
  );
  assert.deepEqual(snapshots, ['proxroll-20260301-0400-0a84']);
});

test('verifies such a guest before the nodes when no node has begun, but does not roll it back, as 0.3.0 recorded no uptime', async () => {
  const { log, snapshots } = await resumeWithBrokenGuest('paused-between-the-upgrade-and-the-restart-of-a-guest');
  assert.match(
    log,
    /vm 121 \(sql\): failed, .*\(probably 12 min \d+ s old, .*proxroll rollback 121 --snapshot proxroll-[^]*pve2, before its upgrade/,
  );
  assert.doesNotMatch(log, /roll-back/);
  assert.deepEqual(snapshots, ['proxroll-20260301-0400-0a84']);
});
