import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from './simulated-program.ts';

const dayS = 86_400;

test('exports since when an update command has declined, through a hold, until it succeeds', async () => {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: { pending: [] } }, guests: { 110: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: {} } } },
    ownNode: 'pve1',
    config: 'guests: { patch: { 110: { name: wiki, update: update-wiki, hold_paths: [/run/hold] } } }\n',
  });
  const wiki = program.world.guest(110).inside ?? assert.fail();
  const firstDay = Math.floor(program.clock.now() / 1000 / dayS);
  /** Returns the day that the metric names after the run, counted from the first run. */
  const runOnce = async (exitCode: number): Promise<number | undefined> => {
    wiki.updateCommand = { exitCode };
    assert.equal(await program.runs(), 0);
    const { out } = await program.calls(['metrics']);
    await program.clock.pass(7 * dayS * 1000);
    const since = /^proxroll_machine_update_command_pending_since_timestamp_seconds\{.*ct 110.*\} (\S+)$/m.exec(out)?.[1];
    return since === undefined ? undefined : Math.floor(Number(since) / dayS) - firstDay;
  };
  assert.deepEqual([await runOnce(0), await runOnce(75), await runOnce(75)], [undefined, 7, 7]);
  wiki.files.set('/run/hold', '');
  assert.equal(await runOnce(0), 7);
  wiki.files.delete('/run/hold');
  assert.equal(await runOnce(0), undefined);
});
