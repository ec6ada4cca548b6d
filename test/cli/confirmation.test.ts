/** A confirmation prompt can stay open for hours, and the timer may start a run meanwhile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import type { Terminal } from '../../src/report/terminal/terminal.ts';
import { SimulatedProgram } from './simulated-program.ts';

const createProgram = () => SimulatedProgram.make({ world: threeNodeWorld, ownNode: 'pve1', config: 'after_first_node: wait' });

for (const command of ['run', 'drain pve2'])
  test(`${command} does not resume a run that paused while it was asking for confirmation`, async () => {
    const other = await createProgram();
    assert.equal(await other.runs(), 4);
    const program = await createProgram();
    let text = '';
    const screen: Terminal = {
      write: (more) => (text += more),
      isTerminal: false,
      colour: false,
      columns: () => 200,
      rows: () => 50,
      onResize: () => () => undefined,
    };
    const prompt = () => {
      for (const [path, contents] of other.disk.files) program.disk.files.set(path, contents);
      return Promise.resolve('y');
    };
    const { exit } = await program.calls(command.split(' '), { out: screen, err: screen, prompt, onInterrupt: () => () => undefined });
    assert.match(text, /is paused, so nothing was started/);
    assert.equal(exit, 4);
    assert.equal(await program.ends(), undefined);
  });
