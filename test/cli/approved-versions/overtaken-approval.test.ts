/** Tests what becomes of an approval when a person installs newer versions before the timer starts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildKernelPackageSpec } from '../../../sim/packages/apt-state.ts';
import { parseWorldFile } from '../../../sim/scenario/yaml/parse-world.ts';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from '../simulated-program.ts';
import { publish, readReport, runTimer } from './program.ts';

const nodes = ['pve2', 'pve3'];
const named = 'schedules: { s: { schedule: daily 04:00, timer: approved-plans } }';

function publishKernel(program: SimulatedProgram, kernel: string): void {
  const image = buildKernelPackageSpec(kernel);
  for (const node of nodes) {
    // The series depends only on the newest image. The older ones stay in the repository.
    const { apt } = program.world.node(node);
    apt.otherVersions.push(...apt.pending.filter((item) => item.kernel !== undefined));
    apt.pending = apt.pending.filter((item) => item.kernel === undefined);
    publish(program, node, [image, { name: 'proxmox-kernel-6.14', to: image.to, needs: [image.name] }]);
  }
}

async function overtakeApproval(config: string, schedule: readonly string[], scope: readonly string[]): Promise<SimulatedProgram> {
  const program = await SimulatedProgram.make({
    world: parseWorldFile('nodes: { pve1: {}, pve2: {}, pve3: {} }', 'world.yaml'),
    ownNode: 'pve1',
    config: `time_zone: UTC\n${config}`,
  });
  for (const node of nodes) program.world.node(node).apt.installed.set('proxmox-kernel-6.14', '6.14.11-4');
  publishKernel(program, '6.14.11-7-pve');
  assert.equal((await program.calls(['approve', '--yes', ...schedule])).exit, Exit.ok);
  publishKernel(program, '6.14.11-8-pve');
  const { exit, err } = await program.calls(['run', '--yes', ...scope]);
  await program.ends();
  assert.equal(exit, Exit.ok, err);
  return program;
}

for (const [config, schedule, scope, isKept] of [
  [named, ['--schedule', 's'], ['--schedule', 's'], false],
  [named, ['--schedule', 's'], ['pve2'], true],
  ['timer: approved-plans', [], [], false],
  ['timer: approved-plans', [], ['pve2'], true],
] as const)
  test(`a finished run of ${scope.join(' ') || 'everything'} ${isKept ? 'keeps' : 'ends'} the approval of ${schedule[1] ?? 'the timer'}`, async () => {
    const program = await overtakeApproval(config, schedule, scope);
    const { out } = await program.calls(['approve', '--withdraw', ...schedule, '--json']);
    assert.deepEqual(JSON.parse(out), { approved: false, withdrawn: isKept ? [schedule[1] ?? 'default'] : [] });
  });

test('the timer neither installs nor misses an approved kernel that a newer one has replaced', async () => {
  const program = await overtakeApproval('timer: approved-plans', [], ['pve2']);
  publishKernel(program, '6.14.11-9-pve');
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.deepEqual(program.world.node('pve2').kernels, ['6.14.11-4-pve', '6.14.11-8-pve']);
  assert.equal(program.world.node('pve3').runningKernel, '6.14.11-7-pve');
  assert.doesNotMatch(await readReport(program), /no longer|not available|unavailable/);
});
