/** Tests that a new stage needs only its own folder and a list entry for its machines to appear in every output. */
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { presetWorlds } from '../../sim/world/presets.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { bulbs, lamps } from './lamps/stage.ts';

const three = presetWorlds['three-nodes'] ?? { nodes: {} };

function cluster(debug = false): Promise<SimulatedProgram> {
  return SimulatedProgram.make({ world: three, ownNode: 'pve1', config: '{}', debug, stages: { ...patchRunStages, later: [lamps] } });
}

beforeEach(() => {
  bulbs.clear();
});

test('shows the machines of a new stage in plan, status, report, history and metrics', async () => {
  bulbs.set('hall', 'old').set('cellar', 'old');
  const service = await cluster();
  const plan = await service.calls(['plan']);
  assert.match(plan.out, /^lamps\n {2}hall +a new bulb\n {2}cellar +a new bulb\n/m);
  assert.equal(await service.runs(), Exit.ok);
  assert.deepEqual([...bulbs.values()], ['new', 'new']);
  assert.match(service.log, /^<6>hall: replace\b/m);
  const outputOf = async (...argv: string[]) => (await service.calls(argv)).out;
  assert.match(await outputOf('status', '--verbose'), /^ {2}hall +done, a new bulb, \d+ ms$/m);
  assert.match(await outputOf('report', '--verbose'), /3 nodes and 2 machines patched in .*\n[^]*^ {2}hall +done +a new bulb +a new bulb/m);
  assert.match(await outputOf('history', 'node', 'cellar'), /^cellar was last patched /);
  assert.match(
    await outputOf('metrics'),
    /^proxroll_machine_last_patched_timestamp_seconds\{stage="lamps",machine="hall",cluster="\w+"\} \d+/m,
  );
  assert.match(await outputOf('plan'), /^Nothing to do: pve1, pve2, pve3\.\n$/);
});

test('continues after a machine fails, and names that machine in every output', async () => {
  bulbs.set('attic', 'broken').set('hall', 'old');
  const service = await cluster();
  assert.equal(await service.runs(), Exit.incomplete);
  assert.equal(bulbs.get('hall'), 'new');
  const outputOf = async (...argv: string[]) => (await service.calls(argv)).out;
  assert.match(
    await outputOf('status', '--verbose'),
    /attic: update failed.*\n +seen: attic does not light \(it is dark\)\n +next: look at attic$[^]*^ {2}attic +failed/m,
  );
  assert.match(await outputOf('report', '--verbose'), /^Not done\n {2}attic +attic does not light/m);
  assert.match(await outputOf('metrics'), /^proxroll_machine_failed\{stage="lamps",machine="attic",cluster="\w+"\} 1$/m);
});

test("notifies root of the local node's reboot and of a failed machine by name, and sends monitoring no success", async () => {
  bulbs.set('attic', 'broken').set('hall', 'old');
  const service = await cluster();
  const reported: string[] = [];
  service.onTold = (receiver, { outcome }) => reported.push(`${receiver}: ${outcome}`);
  await service.runs();
  assert.deepEqual(reported, ['root: pve1 is about to reboot', 'root: attic failed, 3 nodes and 1 machine patched']);
  assert.doesNotMatch((await service.calls(['metrics'])).out, /proxroll_last_success/);
});

test('drops a removed machine from the metrics, although journals still mention it', async () => {
  bulbs.set('attic', 'broken').set('hall', 'old');
  const service = await cluster();
  await service.runs();
  bulbs.delete('attic');
  for (const _ of ['first', 'again']) {
    const { out } = await service.calls(['metrics']);
    assert.match(out, /proxroll_machine_failed\{stage="lamps",machine="hall"/);
    assert.doesNotMatch(out, /attic/);
  }
  bulbs.set('attic', 'broken');
  assert.match((await service.calls(['metrics'])).out, /proxroll_machine_failed\{stage="lamps",machine="attic",cluster="\w+"\} 1/);
});

for (const [bulb, reported] of [
  ['odd at a look', /attic proxroll hit an internal error while working on attic: RangeError: attic gives a damaged date/],
  [
    'odd in its turn',
    /attic proxroll hit an internal error while working on attic \(RangeError: attic gives a damaged date\); next: report it to the maintainer/,
  ],
  [
    'odd afterwards',
    /attic does not light .* its changes could not be undone: proxroll hit an internal error while working on attic: RangeError/,
  ],
] as const)
  test(`fails only the affected machine on an unexpected error, and reports it as a bug: ${bulb}`, async () => {
    bulbs.set('attic', bulb).set('hall', 'old');
    const service = await cluster(true);
    await service.runs();
    assert.equal(bulbs.get('hall'), 'new');
    assert.match((await service.calls(['report', '--verbose'])).out.replaceAll(/\s+/g, ' '), reported);
    assert.match(service.log, /a bug: RangeError: attic gives a damaged date \/ at .*stage\.ts.*machine=attic/);
  });

test('skips the stage when a single node is requested', async () => {
  bulbs.set('hall', 'old');
  const service = await cluster();
  assert.doesNotMatch((await service.calls(['plan', '--node', 'pve2'])).out, /hall/);
});
