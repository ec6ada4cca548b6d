/** Whole runs beside the owner's backup job. The simulation begins on a Sunday at 04:00. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { runInlineScenario } from '../harness.ts';

const libc = { name: 'libc6', from: '2.41-11', to: '2.41-12' };
const storages = 'storages: { nas: { type: nfs, shared: true, content: backup } }';

async function run(yaml: string): Promise<string> {
  return (await runInlineScenario(`intent: The backup job must go first\n${storages}\n${yaml}`)).log.join('\n');
}

/** The job backs up VM 101, which takes `time`, and then container 120. */
function patchGuest(job: string, { time = '5m', config = '', rest = 'expect: { run: finished }' } = {}): Promise<string> {
  return run(`world: lone-node
due: []
guests: { 101: { backup-time: ${time} }, 120: { inside: { pending: [${JSON.stringify(libc)}] } } }
backup-jobs: [{ storage: nas, ${job} }]
config: { guests: { patch: { dns: true } }, time_zone: UTC, ${config} }
${rest}`);
}

function rebootNode(
  job: string,
  { time = '5m', config = '', rest = '', expect = '{ run: finished, nodes: { pve1: { reboots: 1 } } }' } = {},
): Promise<string> {
  return run(`world: lone-node
guests: { 101: { backup-time: ${time} } }
backup-jobs: [{ storage: nas, ${job} }]
config: { guests: { policy: shutdown }, time_zone: UTC, ${config} }
expect: ${expect}
${rest}`);
}

const backupBeforeTurn = /ct 120 +backup to nas ends.*\/look: started.*ct 120 \(dns\): done, 1 package/s;

for (const [when, job] of [
  ['falls due in its turn', 'after: 1m'],
  ['is due, but has no task yet', 'after: 5s'],
  ['runs every ten minutes', 'after: 1m, every: 10m'],
] as const)
  test(`patches a guest right after a job that ${when}`, async () => {
    const log = await patchGuest(job);
    assert.match(log, backupBeforeTurn);
    assert.match(log, /T\+00:0\d:.*\/look: started/);
  });

for (const job of ['after: 30m', 'after: 1m, exclude: [120]', 'after: 1m, vmids: [101]', 'after: 1m, node: pve2'])
  test(`does not wait for a job with ${job}`, async () => {
    assert.doesNotMatch(await patchGuest(job), /waiting up to/);
  });

test('patches a guest only after a job that runs all night', async () => {
  assert.match(await patchGuest('after: 1m', { time: '9h' }), backupBeforeTurn);
});

test('postpones a guest whose job outlasts the window', async () => {
  const log = await patchGuest('after: 1m', { time: '9h', config: "windows: ['sun 04:00-05:00']" });
  assert.match(log, /not started, because a backup lasts longer than the run can wait.*proxroll run 120 --now --accept 120\/backup-jobs/);
  assert.doesNotMatch(log, /look: started/);
});

test('obeys a pause during the wait', async () => {
  const log = await patchGuest('after: 1m', { rest: 'do: [{ when: +2m after start, person: pauses }]\nexpect: { run: paused }' });
  assert.doesNotMatch(log, /look: started/);
});

test('postpones a guest after two minutes if the jobs cannot be read', async () => {
  const rest =
    "do: [{ when: start, call: fails, host: pve1, command: '.vmlist /etc/pve/jobs.cfg', as: no-answer, times: 99 }]\nexpect: { run: finished }";
  assert.match(
    await patchGuest('after: 9h', { rest }),
    /waiting up to 2 min for the backup jobs to be readable.*not started, because the backup jobs cannot be read/s,
  );
});

test('reboots a node after a job that the reboot would skip', async () => {
  assert.match(await rebootNode('after: 2m'), /ct 120 +backup to nas ends.*upgrade: started/s);
});

test('asks again before a reboot that was delayed', async () => {
  const rest = 'do: [{ when: pve/pve1/upgrade done, person: starts-backup, guest: 101, takes: 55m }]';
  assert.match(await rebootNode('after: 59m', { rest }), /upgrade: done.*ct 120 +backup to nas ends.*reboot: started/s);
});

test('does not reboot if it cannot wait for a job that the reboot would skip', async () => {
  const log = await rebootNode('after: 2m', {
    config: 'deadlines: { drain: 1 }',
    expect: '{ run: paused, nodes: { pve1: { reboots: 0 } } }',
  });
  assert.match(log, /the backup job "04:02" to nas.*proxroll resume --now --accept pve1\/backup-jobs/);
});

test('reboots despite the job once a person has accepted that', async () => {
  const rest = 'do: [{ when: +10s after run paused, person: accepts, findings: [pve1/backup-jobs] }]';
  assert.match(await rebootNode('after: 2m', { config: 'deadlines: { drain: 1 }', rest }), /misses the start of its backup job/);
});

test('moves no guest while a job is due', async () => {
  const log = await run('world: three-nodes\ndue: [pve2]\nbackup-jobs: [{ storage: nas, after: 20s }]\nexpect: { run: finished }');
  assert.match(log, /vm 102 +backup to nas ends.*drain: started/s);
});

test('names the job in the plan, and waits for it in a rehearsal', async () => {
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {} },
      guests: { 110: { kind: 'lxc', name: 'apps', on: 'pve1', inside: { pending: [libc] } } },
    },
    ownNode: 'pve1',
    config: 'guests: { patch: { apps: true } }',
  });
  // The jobs only report a near start. A timer for it would fire while the program loads the simulator.
  let startMs = program.clock.now() + 30 * 86_400_000;
  for (const exclude of [[], [110]]) program.world.backupJobs.add({ storage: 'local', exclude, findNextStartMs: () => startMs });
  startMs = program.clock.now() + 240_000;
  const { out, err } = await program.calls(['rehearse']);
  assert.match(`${out} ${err}`.replaceAll(/\s+/g, ' '), /waiting up to 2 h for the backup job "04:04" to local/);
  assert.match((await program.calls(['plan'])).out, /backup jobs that go first\n {2}"04:04" to local\n(?! {2}")/);
});

test('reboots a node after a job of six hours', async () => {
  assert.match(await rebootNode('after: 1m', { time: '6h' }), /T\+06:.*reboot: started/);
});

test('names the job that keeps a node from its window', async () => {
  const log = await run(`world: lone-node
guests: { 101: { backup-time: 6h } }
backup-jobs: [{ storage: nas, after: 1m }]
config: { guests: { policy: shutdown }, time_zone: UTC, windows: ['sun 04:00-06:00'] }
expect: { run: paused }`);
  assert.match(log, /its backup job lasts longer than the run can wait.*move either the backup job/s);
});

test("a NAS guest stops for its node only after another node's backup to it", async () => {
  const { log } = await runInlineScenario(`intent: The backup job must go first
world: three-nodes
due: [pve2]
storages: { nas: { type: nfs, shared: true, content: backup, served-by: 110 } }
guests: { 110: { name: truenas, on: pve2, storage: local }, 103: { backup-time: 20m } }
backup-jobs: [{ storage: nas, after: 1m, vmids: [103] }]
config: { guests: { policy: { 110: shutdown } } }
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }`);
  assert.match(log.join('\n'), /vm 103 +backup to nas ends.*vm 110 +stopped/s);
});
