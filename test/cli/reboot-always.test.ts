/** What `reboot: always` does in a guest's entry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec, NodeSpec, PackageSpec } from '../../sim/world/spec.ts';
import { runCommand } from './drained-program.ts';
import { SimulatedProgram } from './simulated-program.ts';

const plain: PackageSpec = { name: 'tzdata', from: '1', to: '2', origin: 'Debian:13.2/stable' };
const library: PackageSpec = { name: 'libssl3t64', from: '3.5.1-1', to: '3.5.1-2', origin: 'Debian-Security:13/stable-security' };
const always = 'guests: { policy: shutdown, patch: { web: { snapshot: false, reboot: always } } }\n';

function createProgram(config: string, guest: Partial<GuestSpec> = {}, node: NodeSpec = {}): Promise<SimulatedProgram> {
  const web = { kind: 'lxc', name: 'web', on: 'pve2', inside: { pending: [plain] }, ...guest } as const;
  return SimulatedProgram.make({
    world: { name: 'prod', nodes: { pve1: {}, pve2: node, pve3: {} }, guests: { 120: web } },
    ownNode: 'pve1',
    config,
  });
}

const countStops = ({ world }: SimulatedProgram) => world.log.entries.filter(({ event }) => event.type === 'guest.stopped').length;

test('announces and restarts a guest after each upgrade, but not without one', async () => {
  const program = await createProgram('guests: { patch: { web: { snapshot: false } } }\n');
  const { digest } = JSON.parse(await runCommand(program, 'plan --json'));
  program.config = always;
  assert.match(await runCommand(program, 'plan'), /ct 120 \(web\) .*restart \(reboot: always\)/);
  await runCommand(program, `run --plan ${digest}`, 3);
  assert.match(await runCommand(program, 'rehearse'), /ct 120 \(web\)/);
  assert.deepEqual([await program.runs(), countStops(program)], [0, 1]);
  assert.deepEqual([await program.runs(), countStops(program)], [0, 1]);
});

test("counts its node's reboot as the guest's restart", async () => {
  const program = await createProgram(always, {}, { pending: [{ name: 'dbus', from: '1', to: '2' }] });
  assert.deepEqual([await program.runs(), countStops(program)], [0, 1]);
  assert.match(await runCommand(program, 'history'), /2 packages, 2 reboots/);
});

test('restarts the guest although restart_for_fixes lets its fix wait', async () => {
  const program = await createProgram(`${always}restart_for_fixes: none\n`, { inside: { pending: [library] } });
  assert.deepEqual([await program.runs(), countStops(program)], [0, 1]);
});

test('restarts a container under HA too', async () => {
  const program = await createProgram(always, { ha: { state: 'started' } });
  assert.match(await runCommand(program, 'plan'), /restart \(reboot: always\)/);
  assert.deepEqual([await program.runs(), countStops(program)], [0, 1]);
  assert.doesNotMatch(await runCommand(program, 'status --verbose'), /restart is due/);
});
