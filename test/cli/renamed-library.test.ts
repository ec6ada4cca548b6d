/** Tests whole runs with the update from ZFS 2.3 to 2.4, which renames its library. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from './simulated-program.ts';

const pending = [
  { name: 'libzfs7linux', to: '2.4.4-pve1' },
  { name: 'zfsutils-linux', from: '2.3.4-pve1', to: '2.4.4-pve1', needs: ['libzfs7linux'] },
];

function createSite(...lost: readonly string[]): Promise<SimulatedProgram> {
  const system = { pending, removals: ['libzfs6linux', ...lost], installed: { libzfs6linux: '2.3.4-pve1' } };
  return SimulatedProgram.make({
    world: { nodes: { pve1: system }, guests: { 110: { kind: 'lxc', name: 'files', on: 'pve1', inside: system } } },
    ownNode: 'pve1',
    config: 'guests: { policy: { all: shutdown }, patch: { files: {} } }',
  });
}

function listLibraries({ world }: SimulatedProgram): readonly string[] {
  const systems = [world.node('pve1'), world.guest(110).inside];
  return systems.flatMap((system) => [...(system?.apt.installed.keys() ?? [])].filter((name) => name.startsWith('libzfs')));
}

test('the plan names the successor on a node and in a guest, and the run installs it', async () => {
  const program = await createSite();
  const plan = (await program.calls(['plan'])).out.replaceAll(/\s+/g, ' ');
  assert.equal(plan.match(/replaces libzfs6linux with libzfs7linux/g)?.length, 2, plan);
  assert.deepEqual([await program.runs(), listLibraries(program)], [0, ['libzfs7linux', 'libzfs7linux']]);
});

test("a rename that only the run's own refresh reveals does not pause it", async () => {
  const program = await createSite();
  const { apt } = program.world.node('pve1');
  [apt.unseen, apt.pending, apt.removals] = [apt.pending, [], []];
  program.world.log.listen(({ event }) => {
    if (event.type === 'apt.started' && event.node === 'pve1' && apt.unseen.length > 0) apt.removals = ['libzfs6linux'];
  });
  assert.deepEqual([await program.runs(), listLibraries(program)], [0, ['libzfs7linux', 'libzfs7linux']]);
});

for (const lost of ['sanoid', 'proxmox-ve'])
  test(`the loss of ${lost} in the same upgrade blocks the run`, async () => {
    const program = await createSite(lost);
    assert.deepEqual([await program.runs(), listLibraries(program)], [3, ['libzfs6linux', 'libzfs6linux']]);
  });

test('a rehearsal installs the successor too', async () => {
  const { out } = await (await createSite()).calls(['rehearse']);
  assert.match(out.replaceAll(/\s+/g, ' '), /pve1: done, 2 packages.*ct 110 \(files\): done, 2 packages/);
});
