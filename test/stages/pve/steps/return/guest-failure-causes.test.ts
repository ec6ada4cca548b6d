/** Whole runs in which a guest does not come back, or disappears, for a reason other than the update. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

const run = (yaml: string, due = 'pve2') =>
  runInlineScenario(`intent: Advice must fit the cause\nworld: three-nodes\ndue: [${due}]\n${yaml}`);

async function pauseForHungConsumer(...faults: readonly string[]) {
  const { events } = await run(
    `storages: { nas: { type: nfs, served-by: 103 } }
guests: { 102: { storage: nas, config: { agent: '1' }, inside: {} } }
config: { guests: { policy: { 102: shutdown } } }
do: [{ when: start, regression: guests-do-not-boot, guests: [102], kernel: 6.17.4-2-pve }, ${faults.join()}]
expect: { run: paused, pause: guest.unresponsive }`,
    'pve2, pve1',
  );
  const [pause] = events.flatMap((event) => (event.type === 'run.paused' ? [event] : []));
  return `${pause?.evidence ?? ''} | ${pause?.advice ?? ''}`;
}

test('blames the stopped NAS VM of an unresponsive guest, and no update', async () => {
  const text = await pauseForHungConsumer('{ when: guest 102 starts, person: kills-guest, guest: 103 }');
  assert.match(text, /the storage needs vm 103 \(mail\), which is stopped \| on pve3: qm start 103; /);
  assert.doesNotMatch(text, /suspect|rollback/);
});

test('blames the updates if the NAS VM is running', async () => assert.match(await pauseForHungConsumer(), /proxroll rollback pve2/));

test('a guest that is deleted during its last shutdown does not pause the run', async () => {
  await run(`config: { attempts: { guest: 1 }, guests: { policy: { 102: shutdown } } }
do: [{ when: +3s after pve/pve2/stop-guests started, guest: 102, does: is-deleted }]
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }`);
});

test('a guest that dies during the turn of the last node is reported, and pauses nothing', async () => {
  const others = ['tzdata', 'curl', 'rsync', 'vim-tiny', 'less'].map((name) => `{ name: ${name}, to: '9999-1' }`);
  const { events } = await run(
    `nodes: { pve2: { pending: [{ name: pve-qemu-kvm, to: '10.2.1-1' }, ${others.join()}] } }
do: [{ when: apt upgrade begins on pve2, person: kills-guest, guest: 102 }]
expect: { run: finished, guests: { 102: { running: false } } }`,
    '',
  );
  const unhealthy = events.flatMap((event) => (event.type === 'run.finished' ? (event.unhealthy ?? []) : []));
  assert.deepEqual(
    unhealthy.map(({ subject, causes }) => [subject, causes?.[0]?.headline]),
    [['vm 102 (db)', 'it did not recover from the maintenance of pve2']],
  );
});
