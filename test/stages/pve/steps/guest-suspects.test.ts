/** Follows the kernel and the packages that failed guests cast doubt on through rollbacks and later runs, on the real command line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import type { FaultContext } from '../../../../sim/faults/fault.ts';
import { regressionFaultSyntax } from '../../../../sim/faults/regression.ts';
import { parseWorldFile } from '../../../../sim/scenario/yaml/parse-world.ts';
import { SimulatedProgram } from '../../../cli/simulated-program.ts';

const [oldKernel, kernel] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const qemu = { package: 'pve-qemu-kvm', version: '10.1.2-4' };

const world = parseWorldFile(
  `
nodes:
  pve1: {}
  pve3: &due
    kernel: ${oldKernel}
    new-kernel: ${kernel}
    pending:
      - { name: pve-qemu-kvm, from: 10.0.2-4, to: 10.1.2-4, older: [10.0.2-4] }
      - { name: swtpm, from: 0.8.0, to: 0.8.1, older: [0.8.0] }
  pve2: *due
guests:
  102: { name: db, on: pve2, memory: 8GiB }
  107: { name: app, on: pve3, memory: 1GiB, config: { agent: '1' }, inside: {} }
`,
  'world.yaml',
);

async function pauseFor(
  regression: string,
  bad: typeof qemu | { kernel: string },
  guests = 'policy: { 107: shutdown }',
): Promise<SimulatedProgram> {
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: `guests: { ${guests} }\n` });
  for (const syntax of regressionFaultSyntax) {
    const { data } = z.strictObject(syntax.shape).safeParse({ regression, ...bad, guests: [107] });
    if (data !== undefined) syntax.fault(data as never).inject({ world: program.world } as FaultContext);
  }
  await type(program, 'run', '--yes');
  assert.match(program.log, /seen: .*suspect: kernel 6\.17\.4-2-pve/);
  assert.match(program.log, /seen: .*suspect(?: packages)?: pve-qemu-kvm 10\.1\.2-4, swtpm 0\.8\.1/);
  assert.match(program.log, /next: .*all nodes: proxroll rollback pve3/);
  assert.match(program.log, /next: .*proxroll rollback pve3 --package pve-qemu-kvm \(or swtpm\)/);
  return program;
}

async function type(program: SimulatedProgram, ...argv: readonly string[]): Promise<void> {
  program.log = '';
  const { exit, out, err } = await program.calls(argv);
  assert.ok(exit !== 2 && exit !== 3, `${out}${err}`);
  await program.ends();
  program.killService();
}

/** Returns the kernel, QEMU and swtpm that the next node has after a run of the timer. */
async function runTimer(program: SimulatedProgram): Promise<readonly (string | undefined)[]> {
  program.startedByTimer = true;
  program.log = '';
  await program.runs();
  program.startedByTimer = false;
  const { runningKernel, apt } = program.world.node('pve2');
  return [runningKernel, apt.installed.get('pve-qemu-kvm'), apt.installed.get('swtpm')];
}

const unpatched = [oldKernel, '10.0.2-4', '0.8.0'];

test('a guest that does not start on the old kernel either keeps the packages held', async () => {
  const program = await pauseFor('guests-do-not-start', qemu);
  await type(program, 'rollback', 'pve3', '--yes');
  assert.match(program.log, /do not get pve-qemu-kvm 10\.1\.2-4, swtpm 0\.8\.1.*rollback pve3 --package pve-qemu-kvm/);
  assert.deepEqual(await runTimer(program), unpatched, program.log);
  assert.match(program.log, /guest 107 has failed on the patched node pve3/);
});

test('the wrong package clears nothing, and the right one clears the kernel once the guest runs', async () => {
  const program = await pauseFor('guests-do-not-start', qemu);
  await type(program, 'rollback', 'pve3', '--package', 'swtpm', '--yes');
  assert.match(program.log, /do not get kernel 6\.17\.4-2-pve, pve-qemu-kvm 10\.1\.2-4;.*rollback pve3; .*--package pve-qemu-kvm/);
  assert.equal((await program.calls(['check'])).exit, 3);
  await type(program, 'rollback', 'pve3', '--package', 'pve-qemu-kvm', '--yes');
  await program.clock.drive(program.world.execute(program.world.node('pve3'), ['qm', 'start', '107']), 600_000);
  await program.clock.pass(600_000);
  assert.deepEqual(await runTimer(program), [kernel, '10.0.2-4', '0.8.0'], program.log);
});

test('a package rollback that cures the guest clears the kernel and the other package', async () => {
  const program = await pauseFor('guests-do-not-start', qemu);
  await type(program, 'rollback', 'pve3', '--package', 'pve-qemu-kvm', '--yes');
  assert.doesNotMatch(program.log, /do not get/);
  assert.deepEqual(await runTimer(program), [kernel, '10.0.2-4', '0.8.1'], program.log);
});

/** A hung VM ignores the request to shut down, so it is revived first. It boots again in the rollback. */
async function rollBackUnderHungGuest(program: SimulatedProgram): Promise<void> {
  program.world.guest(107).hangs = false;
  await type(program, 'rollback', 'pve3', '--yes');
  assert.equal(program.world.node('pve3').runningKernel, oldKernel, program.log);
}

test('a kernel rollback after which the guest responds clears the packages', async () => {
  const program = await pauseFor('guests-do-not-boot', { kernel });
  await rollBackUnderHungGuest(program);
  assert.deepEqual(await runTimer(program), [oldKernel, '10.1.2-4', '0.8.1'], program.log);
});

test('a guest that runs but does not respond clears nothing', async () => {
  const program = await pauseFor('guests-do-not-boot', qemu);
  await rollBackUnderHungGuest(program);
  assert.match(program.log, /not shown that vm 107 \(app\) can work there.* pve-qemu-kvm 10\.1\.2-4, swtpm 0\.8\.1/);
  assert.deepEqual(await runTimer(program), unpatched, program.log);
  assert.match(program.log, /guest 107 has failed on the patched node pve3/);
});

test('a canary that stays down after the rollback of a package holds the kernel', async () => {
  const program = await pauseFor('guests-do-not-start', { kernel }, 'canaries: { 107: app }');
  assert.match(program.log, /the canary vm 107/);
  await type(program, 'rollback', 'pve3', '--package', 'pve-qemu-kvm', '--yes');
  assert.match(program.log, /do not get kernel 6\.17\.4-2-pve;.*proxroll rollback pve3/);
  assert.match((await program.calls(['check'])).out, /kernel 6\.17\.4-2-pve has failed on pve3/);
});
