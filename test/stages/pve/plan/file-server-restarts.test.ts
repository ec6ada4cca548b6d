/** Whole runs on a node that exports the disk of a guest. Invariant 23 judges each of them too. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkStorageStaysAvailable } from '../../../../sim/invariants/storage.ts';
import { runInlineScenario } from '../../../engine/harness.ts';

async function run(name: string, settings: string, interruptions: number) {
  const { events, history } = await runInlineScenario(`intent: The plan must say if an upgrade stalls the disks of a guest
world: three-nodes
due: []
nodes: { pve2: { pending: [{ name: ${name}, from: '1', to: '2' }] } }
storages: { export: { type: nfs, server: 10.99.0.12 } }
guests: { 103: { storage: export } }
config: { guests: { policy: { 103: shutdown } }, ${settings} }
expect: { run: finished, guests: { 103: { running: true, interruptions: ${interruptions} } } }`);
  return { history, note: events.flatMap((event) => (event.type === 'plan.made' ? event.plan.nodePlans : []))[0]?.note ?? '' };
}

test('announces the stall, without which invariant 23 is broken', async () => {
  const { note, history } = await run('nfs-kernel-server', '', 0);
  assert.equal(
    note,
    'the disks of vm 103 (mail) stall while the upgrade restarts nfs-kernel-server ("drain: always" applies their policies first)',
  );
  const violation = 'pve2 restarted nfs-kernel-server under the disks of vm 103';
  const journal = history.journal.map((entry) => {
    const { event } = entry;
    if (event.type !== 'plan.made') return entry;
    return { ...entry, event: { ...event, plan: { ...event.plan, nodePlans: event.plan.nodePlans.map((one) => ({ ...one, note: '' })) } } };
  });
  assert.equal(checkStorageStaysAvailable({ ...history, journal }), violation);
  const processes = history.processes.map((process) => ({ ...process, config: { ...process.config, drain: 'always' } }));
  assert.equal(checkStorageStaysAvailable({ ...history, processes }), violation);
});

test('drain: always stops the guest before the server restarts', async () => {
  assert.doesNotMatch(String((await run('samba', 'drain: always', 1)).note), /stall/);
});

test('another package stalls nothing', async () => assert.equal((await run('curl', '', 0)).note, ''));
