/** Tests that previews, advice and notifications take a run's named schedule into account. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' }];

/** A simulation begins on a Sunday at 04:00. */
function createProgram(settings: string): Promise<SimulatedProgram> {
  return SimulatedProgram.make({
    world: {
      nodes: { pve1: { pending } },
      guests: { 110: { kind: 'lxc', name: 'wiki', on: 'pve1', memoryBytes: GiB, inside: { pending } } },
    },
    ownNode: 'pve1',
    config: `time_zone: UTC\nguests: { policy: { all: shutdown }, patch: all }\nschedules: { weekly: { schedule: sun 04:00, ${settings} } }\n`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
}

for (const [target, machine] of [
  ['wiki', 'ct 110 (wiki)'],
  ['pve1', 'pve1'],
] as const)
  test(`plan, check and a dry run predict that the windows of a schedule are too short for ${target}`, async () => {
    const program = await createProgram(`targets: ${target}, reboot: always, windows: sun 04:00-04:02`);
    for (const command of [['plan'], ['check'], ['run', '--dry-run']]) {
      const { exit, out, err } = await program.calls([...command, '--schedule', 'weekly']);
      assert.equal(exit, 3, command.join(' '));
      assert.ok(`${out}${err}`.replaceAll(/\s+/g, ' ').includes(`no maintenance window is long enough for ${machine}`), out);
    }
    assert.equal((await program.calls(['run', '--dry-run', '--now', '--schedule', 'weekly'])).exit, 0);
  });

test('plan accepts a schedule whose window can hold its first machine', async () => {
  const program = await createProgram('targets: pve1, windows: sun 04:00-05:00');
  assert.equal((await program.calls(['plan', '--schedule', 'weekly'])).exit, 0);
});

test('the log of a refused start advises to check that schedule', async () => {
  const program = await createProgram('targets: wiki, reboot: always, windows: sun 04:00-04:02');
  program.startedByTimer = true;
  assert.equal(await program.runs(), 3);
  assert.match(program.log, /nothing was started: .* proxroll check --schedule weekly$/m);
});

test('the notification about a killed start names its schedule', async () => {
  const program = await createProgram('targets: wiki');
  const messages: string[] = [];
  program.onTold = (_receiver, { outcome, schedule }) => void messages.push(`${schedule}: ${outcome}`);
  await program.calls(['run', '--killed-by', 'KILL', '--schedule', 'weekly']);
  program.disk.files.set('schedule-queue.json', JSON.stringify({ waiting: [], starting: { name: 'weekly', dueAtMs: 0 } }));
  await program.calls(['run', '--killed-by', 'KILL']);
  assert.deepEqual(messages, ['weekly: the service was killed', 'weekly: the service was killed']);
});

test('advises to run the schedule again for a node that its guests keep from being drained', async () => {
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {}, pve2: { pending: [{ name: 'lxcfs', from: '6.0.4-pve1', to: '6.0.5-pve1' }] }, pve3: {} },
      guests: { 110: { kind: 'lxc', name: 'wiki', on: 'pve2', memoryBytes: GiB } },
    },
    ownNode: 'pve1',
    config:
      'guests: { policy: { all: block } }\nnodes: { pve2: { reboot: never } }\nschedules: { weekly: { schedule: sun 04:00, upgrade: full } }\n',
  });
  const { out } = await program.calls(['plan', '--schedule', 'weekly']);
  assert.match(out.replaceAll(/\s+/g, ' '), /stop ct 110 \(wiki\), then:? proxroll run --schedule weekly/);
});
