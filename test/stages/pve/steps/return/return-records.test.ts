/** Follows the packages that a failed return casts doubt on into later runs, through the real command line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseWorldFile } from '../../../../../sim/scenario/yaml/parse-world.ts';
import { SimulatedProgram } from '../../../../cli/simulated-program.ts';

const world = parseWorldFile(
  `
nodes:
  pve1: {}
  pve2: { pending: &pending [{ name: pve-container, from: 6.0.17, to: 6.0.18 }, { name: libc6, from: 2.41-12, to: 2.41-13 }] }
  pve3: { pending: *pending }
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB }
  122: { kind: lxc, name: app2, on: pve2, memory: 1GiB }
`,
  'world.yaml',
);

async function pauseAtReturn(): Promise<SimulatedProgram> {
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: '' });
  for (const vmid of [121, 122]) program.world.guest(vmid).isStartBrokenOn = ({ apt }) => apt.installed.get('pve-container') === '6.0.18';
  await program.calls(['run', 'pve2', '--yes']);
  await program.ends();
  assert.match(program.log, /ct 121 \(app1\), ct 122 \(app2\) cannot start on pve2/);
  return program;
}

async function type(program: SimulatedProgram, ...argv: readonly string[]): Promise<void> {
  const { exit, err } = await program.calls(argv);
  assert.notEqual(exit, 2, err);
  await program.ends();
}

async function getVersionAfterTimer(program: SimulatedProgram): Promise<string | undefined> {
  program.startedByTimer = true;
  program.log = '';
  await program.runs();
  return program.world.node('pve3').apt.installed.get('pve-container');
}

function repair(program: SimulatedProgram): void {
  for (const vmid of [121, 122]) program.world.guest(vmid).isStartBrokenOn = () => false;
}

test('after a cancellation, the timer keeps the suspect package off the other nodes until the guest runs on its node', async () => {
  const program = await pauseAtReturn();
  await type(program, 'cancel');
  assert.equal(await getVersionAfterTimer(program), '6.0.17', program.log);
  assert.match(
    program.log,
    /guest 121 has failed on the patched node pve2, and pve3 would get the same update.*rollback pve2 --package pve-container/,
  );
  repair(program);
  await program.clock.drive(
    program.world.execute(program.world.node('pve1'), ['pct', 'migrate', '121', 'pve2', '--restart', '1']),
    600_000,
  );
  assert.equal(await getVersionAfterTimer(program), '6.0.18', program.log);
});

test('a failed return that was accepted holds nothing back', async () => {
  const program = await pauseAtReturn();
  await type(program, 'resume', '--accept', 'pve2/return');
  repair(program);
  assert.equal(await getVersionAfterTimer(program), '6.0.18', program.log);
});
