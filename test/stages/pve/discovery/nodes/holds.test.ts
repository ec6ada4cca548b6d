import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../../../../src/config/schema.ts';
import { formatHoldFile } from '../../../../../src/model/holds-and-freezes/holds-and-freezes.ts';
import { readCurrentHolds } from '../../../../../src/stages/pve/discovery/nodes/holds.ts';
import { SeededRandom } from '../../../../../sim/runtime/random.ts';
import { createSimShell } from '../../../../../sim/runtime/shell.ts';
import { SimDisk } from '../../../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../../../sim/runtime/virtual-clock.ts';
import { World } from '../../../../../sim/world/world.ts';
import { presetWorlds } from '../../../../../sim/world/presets.ts';

test('reports active holds with their text, skips expired ones, and marks a hung node as unknown within seconds', async () => {
  const clock = new VirtualClock();
  const base = presetWorlds['five-nodes'] ?? { nodes: {} };
  const [one = '', two = '', three = ''] = Object.keys(base.nodes);
  const held = (name: string, hold: string) => ({ [name]: { ...base.nodes[name], hold } });
  const over = formatHoldFile({ reason: 'was for yesterday', untilMs: clock.now() - 1000 });
  const spec = { ...base, nodes: { ...base.nodes, ...held(one, 'reason: new disk'), ...held(two, over) } };
  const world = new World(spec, clock, new SeededRandom(0));
  world.hang(three, true);
  const shell = createSimShell(world, { ownNode: one });
  const ports = { shell, clock, random: world.random, store: new SimDisk(clock).open() };
  const runtime = { ports: ports as never, config: configSchema.parse({}) };
  const { holds } = await clock.drive(readCurrentHolds({ shell, host: { name: one, own: true } }, runtime, 'all-nodes'));
  assert.deepEqual(
    holds.map((hold) => [hold.node, hold.known ? hold.text : hold.why]),
    [
      [one, 'reason: new disk'],
      [three, `${three} does not answer`],
    ],
  );
  assert.ok(clock.elapsed() <= 6000, `${clock.elapsed()}`);
});
