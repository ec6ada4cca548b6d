import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from './simulated-program.ts';

test('status does not complain that the hold of a node cannot be read while the run reboots it', async () => {
  const refusing = new Set<string>();
  const program = await SimulatedProgram.make({
    world: { name: 'lab', nodes: { pve1: {}, pve2: { pending: [{ name: 'dbus', from: '1', to: '2' }] }, pve3: {} } },
    ownNode: 'pve1',
    config: '',
    hooks: [{ before: ({ host }) => (refusing.has(host) ? { do: 'fail', kind: 'unreachable', detail: 'connection refused' } : undefined) }],
  });
  const rebooting = new Promise<void>((resolve) => {
    program.onRunEvent = (event) => (event.type === 'step.acting' && event.step === 'pve/pve2/reboot' ? resolve() : undefined);
  });
  assert.equal(await program.runsUntil(['run', '--service'], rebooting), true);
  refusing.add('pve2').add('pve3');
  const { out } = await program.calls(['status']);
  program.killService();
  assert.deepEqual(out.match(/cannot check whether \w+ is on hold/g), ['cannot check whether pve3 is on hold']);
});
