import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';
import { buildLrmDeadlockScenario } from '../../../../planted-bugs/ha-update-bugs.ts';

async function run(faults: string, outcome = 'finished', rest = ''): Promise<string> {
  const { log, world } = await runInlineScenario(`intent: The deadlock must end without stopping a guest
${buildLrmDeadlockScenario(faults)}
${rest}
expect: { run: ${outcome}, guests: { each: { running: true, interruptions: 0 } } }`);
  assert.equal(world.ha.services.find('vm:102')?.requested, 'started');
  return log.join('\n');
}

test('cancels the move for which a restarting LRM waits, and hands the guest back', async () => {
  assert.match(
    await run(''),
    /LRM waits.*temporary: vm 102 \(db\) ignored by HA.*to pve3 is cancelled.*LRM has restarted.*undone: vm 102 \(db\) ignored by HA.*upgrade: done/s,
  );
});

const killed = '{ when: +1ms after the LRM of pve2 recovers, kill: agent, restart-after: 60s }';

test('hands the guest back after a crash', async () => {
  assert.match(await run(killed), /agent killed.*undone: vm 102 \(db\) ignored by HA/s);
});

test('hands the guest back if a run for one node is cancelled after a crash', async () => {
  const log = await run(`${killed}, { when: +5s after the LRM of pve2 recovers, person: abandons }`, 'abandoned', 'only: [pve2]');
  assert.match(log, /agent killed.*undone: vm 102 \(db\) ignored by HA/s);
});
