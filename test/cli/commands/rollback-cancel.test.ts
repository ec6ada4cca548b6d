/** Tests what a cancelled rollback leaves behind, through the real command line and service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const [good, bad] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const guests = { 121: { kind: 'lxc', name: 'app', on: 'pve2', memory: '1GiB', ha: { state: 'started' } } };

async function createProgram(keys: object) {
  const scenario = { intent: 'It must run', world: 'three-nodes', guests, ...keys, expect: { run: 'finished' } };
  const { world } = parseScenario(JSON.stringify(scenario), 'scenario.yaml');
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: '{}' });
  const call = async (command: string) => {
    const { exit, out, err } = await program.calls(command.split(' '));
    await program.ends();
    return { exit, text: `${out} ${err}`.replaceAll(/\s+/g, ' ') };
  };
  const cancelAfter = (step: string): void => {
    program.onRunEvent = (event) => {
      if (event.type !== 'step.done' || event.step !== step) return;
      program.onRunEvent = () => undefined;
      void sendControlRequest(program.disk.open(), 'cancel');
    };
  };
  const listGuestsOnPve2 = () => program.world.guests.upOn('pve2').map(({ vmid }) => vmid);
  return { program, call, cancelAfter, listGuestsOnPve2 };
}

test('brings the guests back to a node that shows no damage', async () => {
  const { program, call, cancelAfter, listGuestsOnPve2 } = await createProgram({
    due: [],
    nodes: { pve2: { kernel: bad, kernels: [good] } },
  });
  cancelAfter('pve/pve2/drain');
  await call('rollback pve2 --yes');
  await program.clock.pass(300_000);
  assert.deepEqual([program.world.node('pve2').runningKernel, listGuestsOnPve2()], [bad, [102, 121]]);
  assert.doesNotMatch((await call('changes')).text, /HA maintenance|away from/);
  await call('rollback pve2 --yes');
  assert.deepEqual([program.world.node('pve2').runningKernel, listGuestsOnPve2()], [good, [102, 121]]);
});

test('sends no guest back to a kernel that has failed, and brings them home when the rollback is repeated', async () => {
  const { program, call, cancelAfter, listGuestsOnPve2 } = await createProgram({ due: ['pve2'] });
  await call('run --yes');
  program.world.node('pve2').kernelErrors.push('nvme nvme0: timeout, aborting');
  cancelAfter('pve/pve2/drain');
  await call('rollback pve2 --yes');
  await program.clock.pass(300_000);
  assert.deepEqual([program.world.node('pve2').runningKernel, listGuestsOnPve2()], [bad, []]);
  assert.match(program.log, /pve2 stays in HA maintenance \(the rollback of pve2 is unfinished/);
  await call('rollback pve2 --yes');
  assert.deepEqual([program.world.node('pve2').runningKernel, listGuestsOnPve2()], [good, [102, 121]]);
  assert.equal((await call('check')).exit, 0);
});

test('keeps the guests of a paused run away from its broken node, and dates the changes that it has taken over', async () => {
  const { program, call, cancelAfter, listGuestsOnPve2 } = await createProgram({ due: ['pve2'] });
  program.world.node('pve2').nextBoot = { kernelError: 'nvme nvme0: timeout, aborting' };
  await call('run --yes');
  cancelAfter('pve/pve2/reject');
  await call('rollback pve2 --yes');
  await program.clock.pass(300_000);
  assert.deepEqual(listGuestsOnPve2(), []);
  const { text } = await call('changes');
  assert.match(text, /pve2 is in HA maintenance since: 2026-/);
  assert.doesNotMatch(text, /1970/);
});
