/** The lines about a failure say what has happened, and name the machine once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { toRunState, untilFinished } from '../report/run-fixtures.ts';
import { runInlineScenario } from '../engine/harness.ts';
import { computeGuestDowntimes } from '../../src/report/run-report/guest-downtime.ts';

test('an upgrade that runs out of attempts is not reported as a timeout', async () => {
  const { events } = await runInlineScenario(`intent: The run must pause
world: three-nodes
due: [pve2]
do: [{ when: pve/pve2/drain started, apt: locked, on: pve2 }]
expect: { run: paused, pause: upgrade.deadline }`);
  const pauses = events.flatMap((event) => (event.type === 'run.paused' ? [event.headline] : []));
  assert.deepEqual(pauses, ['dpkg on pve2 is locked']);
});

test("a failed guest's lines do not repeat its name", async () => {
  const { printed } = (
    await runInlineScenario(`intent: The guest must fail
world: three-nodes
due: []
guests: { 112: { kind: lxc, name: wiki, on: pve2, inside: { pending: [{ name: libc6, from: 2.41-12, to: 2.41-13 }] } } }
config: { guests: { patch: { 112: { name: wiki, snapshot: false, reboot: always } } } }
do: [{ when: start, guest: 112, restarts-without: service }]
expect: { run: finished }`)
  ).history;
  assert.match(printed, /ct 112 \(wiki\): failed[^:]*: it was patched, but is not working/);
  assert.match(printed, /run incomplete: .*remaining: ct 112 \(wiki\) was patched, but is not working/);
});

test('the last line names a failed machine without repeating its failure', async () => {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: { pending: [] } }, guests: { 112: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: {} } } },
    ownNode: 'pve1',
    config: 'guests.patch: { wiki: { update: update-app } }',
  });
  Object.assign(program.world.guest(112).inside ?? {}, { updateCommand: { exitCode: 3 } });
  await program.runs();
  assert.match(program.log, /ct 112 \(wiki\): failed.*exit code 3/);
  assert.match(
    program.log,
    /run incomplete: no machine was patched successfully; remaining: ct 112 \(wiki\) failed, see: proxroll report \S+$/m,
  );
});

test("the downtime of a rollback includes the guest's boot", async () => {
  const { history, events } = await runInlineScenario(`intent: The guest must be rolled back
world: three-nodes
due: []
guests: { 112: { name: wiki, on: pve2, config: { agent: '1' }, inside: { services: [nginx.service], update-command: { breaks: [nginx.service] } } } }
config: { guests: { patch: { wiki: { snapshot: true, update: update } } } }
expect: { run: finished }`);
  // The VM is saved, rolled back and started within 29 s, and its services count as back 11 s later. The further watch is no downtime.
  assert.match(history.printed, /downtime: vm 112 \(wiki\) for (39|40) s/);
  const state = toRunState(events.map((event, index) => [index * 60, event]));
  assert.deepEqual(
    computeGuestDowntimes(state).map(({ excludesBoot }) => excludesBoot),
    [false],
  );
});

test('the final check says what it waits for', async () => {
  const { events } = await runInlineScenario(`intent: The lost OSD must be named
world: three-nodes
due: []
nodes: { pve1: { osds: [0] }, pve2: { osds: [1], pending: [{ name: frr, from: 10.2.1-1, to: 10.3.1-1 }] }, pve3: { osds: [2] } }
do:
  - { when: +10s after apt upgrade ends on pve2, ceph: breaks, daemon: osd.1 }
  - { when: +10s after apt upgrade ends on pve2, ceph: crashes, daemon: osd.1 }
expect: { run: finished }`);
  assert.deepEqual(
    events.flatMap((event) => (event.type === 'warned' ? [[event.headline, event.isWait]] : [])),
    [['waiting up to 2 min for the patched nodes to be as before (pve2: osd.1 has not rejoined Ceph)', true]],
  );
});

test('a finished run keeps no warning about what it has waited for', () => {
  const last = untilFinished.at(-1) ?? assert.fail('the run has no events');
  const wait = { type: 'warned', subject: 'cluster', headline: 'waiting up to 2 min', advice: '', isWait: true } as const;
  const { warnings } = toRunState([...untilFinished.slice(0, -1), [last[0], wait], last]);
  assert.ok(warnings.every(({ headline }) => headline !== wait.headline));
});
