/** `--no-reboot` and `--pause-after-first-node` bind one run, also after it is resumed, and no other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeSpec } from '../../sim/world/spec.ts';
import { container } from './setup/setup-site.ts';
import { SimulatedProgram } from './simulated-program.ts';
import { toSimPendingPackage } from '../../sim/packages/apt-state.ts';

const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2' }];
const node: NodeSpec = { newKernel: '6.14.11-5-pve', pending };

async function createCluster() {
  const guests = { 110: container('web', { pending }, { kind: 'qemu', storage: 'shared', config: { agent: '1' } }) };
  const config = 'nodes.pve2: { reboot: always }\nguests.patch.web: { reboot: always }\n';
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: node, pve2: node, pve3: node }, guests },
    ownNode: 'pve1',
    config,
  });
  const done: string[] = [];
  program.onRunEvent = (event) => void (event.type === 'node.done' && done.push(`${event.machine}${event.rebooted ? ' rebooted' : ''}`));
  const type = async (...argv: readonly string[]): Promise<string> => {
    const { out, err } = await program.calls(argv);
    await program.ends();
    return `${out}${err}`.replaceAll(/\s+/g, ' ');
  };
  return { program, done, type };
}

test('pauses after the first node, reboots nothing after the resume either, and leaves the reboots to the next run', async () => {
  const { program, done, type } = await createCluster();
  assert.match(await type('run', '--yes', '--no-reboot', '--pause-after-first-node'), /you have chosen --no-reboot/);
  assert.equal(done.length, 1);
  program.disk.files.delete('request.env');
  await type('resume');
  assert.deepEqual([...done].sort(), ['pve1', 'pve2', 'pve3', 'vm 110 (web)']);
  done.length = 0;
  await type('run', '--yes', '--node', 'pve2', '--node', 'pve3');
  assert.deepEqual([...done].sort(), ['pve2 rebooted', 'pve3 rebooted']);
});

test('the plan advises a run with the same option', async () => {
  const { type } = await createCluster();
  assert.match(await type('plan', '--no-reboot'), /proxroll run --no-reboot/);
});

test('refuses --no-reboot beside --reboot-only or a schedule', async () => {
  const { type } = await createCluster();
  assert.match(await type('run', '--no-reboot', '--reboot-only'), /cannot be used with/);
  assert.match(await type('run', '--no-reboot', '--schedule', 'default'), /a schedule decides what its run covers/);
});

test('--no-reboot restarts no canary, and installs no QEMU that it has not tried', async () => {
  const { program, type } = await createCluster();
  for (const { apt } of program.world.nodes) apt.pending.push(toSimPendingPackage({ name: 'pve-qemu-kvm', to: '10.2.1-1' }, apt.installed));
  program.world.addGuest(150, { name: 'canary', on: 'pve2', config: { agent: '1' }, inside: {} });
  program.config += 'guests.canaries: { 150: canary }\n';
  assert.match(await type('plan'), /canary, with a restart/);
  const plan = await type('plan', '--no-reboot');
  assert.match(plan, /no canary VM can try .*--no-reboot rules out the restart of vm 150/);
  assert.doesNotMatch(plan, /canary, with a restart/);
});

test('a run skips a guest whose entries under its name and its VMID disagree', async () => {
  const { program, type } = await createCluster();
  program.config += 'guests.patch.110: { name: web, reboot: never }\n';
  assert.match(await type('plan', 'web'), /not planned vm 110 \(web\) .* disagree about reboot next: give the guest one entry/);
});
