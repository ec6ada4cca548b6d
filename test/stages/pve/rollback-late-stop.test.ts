/** A rollback restores the guests that stop only after the run that it replaced has given up waiting for them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../engine/harness.ts';

for (const [moment, shutdownTime, pausedAfter, order] of [
  ['when it pauses', '630s', 'drain', /ct 104 +stopped[^]*run paused[^]*ct 104 +started on pve1[^]*run resumed/],
  ['as soon as it resumes', '12m', 'pin-kernel', /run paused[^]*ct 104 +stopped[^]*ct 104 +started on pve1[^]*pve2\/drain: started/],
] as const)
  test(`starts a container that has stopped on its way home ${moment}`, async () => {
    const { log } = await runInlineScenario(`
intent: A container that stops late must not stay down until the rollback ends, and must not be shut down again
world: three-nodes
due: [pve2]
guests: { 104: { kind: lxc, name: dns, on: pve2, memory: 1GiB, shutdown-time: ${shutdownTime}, on-boot: false } }
do:
  - { when: +1m after pve/pve2/rejoin done, person: pauses }
  - { when: +1m after run paused, person: rolls-back, node: pve2 }
  - { when: pve/pve2/${pausedAfter} done, ${pausedAfter === 'drain' ? 'only: 2nd, ' : ''}person: pauses }
  - { when: +40m after pve/pve2/reject done, person: resumes }
expect: { run: finished, guests: { 104: { running: true, on: pve1, interruptions: 2 } } }
`);
    assert.match(log.slice(log.findIndex((line) => line.includes('rolling pve2 back'))).join('\n'), order);
    assert.match(log.at(-1) ?? '', /remaining: ct 104 \(dns\)/);
    assert.doesNotMatch(log.at(-1) ?? '', /may still/);
  });
