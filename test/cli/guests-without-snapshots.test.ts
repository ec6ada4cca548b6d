/** What the commands do with a guest that needs a snapshot, but cannot have one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const container = { kind: 'lxc', on: 'pve1', inside: { pending: [{ name: 'curl', from: '1', to: '2' }] } } as const;
const world: WorldSpec = {
  nodes: { pve1: {} },
  storages: { thin: { type: 'lvmthin' } },
  guests: {
    201: { ...container, name: 'raw', storage: 'local', withoutSnapshots: true },
    202: { ...container, name: 'media', storage: 'thin', config: { mp0: '/srv/media,mp=/media' } },
    203: { ...container, name: 'wiki', storage: 'thin' },
  },
};

async function createProgram(exceptions = '', hooks: readonly ShellHooks[] = []) {
  const config = `guests: { patch: { type:ct: { snapshot: true }, ${exceptions} } }`;
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config, hooks });
  const show = async (command: string) => (await program.calls(command.split(' '))).out.replaceAll(/\s+/g, ' ');
  const listUnpatched = () => [201, 202, 203].filter((vmid) => program.world.guest(vmid).inside?.apt.upgradable.length !== 0);
  return { program, show, listUnpatched };
}

test('skips such guests with the reason, and patches the others', async () => {
  const { program, show, listUnpatched } = await createProgram();
  const plan = await show('plan');
  assert.match(plan, /ct 201 \(raw\).* cannot take its snapshot on storage local/);
  assert.match(plan, /ct 202 \(media\).* cannot take its snapshot, because of the host path in mp0/);
  assert.equal(plan.match(/snapshot first/g)?.length, 1);
  await program.runs();
  assert.deepEqual(listUnpatched(), [201, 202]);
  assert.match(await show('updates --refresh media'), /next run skips it: Proxmox VE cannot take its snapshot/);
});

test('does not ask about a guest with a bind mount, or whose storage always has snapshots', async () => {
  const { program, show } = await createProgram();
  await show('plan');
  const paths = program.commands.flatMap(({ command }) => command.argv.filter((word) => word.endsWith('/feature')));
  assert.deepEqual([...new Set(paths)], ['/nodes/pve1/lxc/201/feature']);
});

test('patches them once the advice is followed', async () => {
  const { program, listUnpatched } = await createProgram('raw: { snapshot: false }, media: { snapshot: if-possible }');
  assert.equal(await program.runs(), 0);
  assert.deepEqual(listUnpatched(), []);
});

test('does not patch such a guest if Proxmox VE cannot be asked', async () => {
  const noAnswer: ShellHooks = {
    before: ({ commands }) =>
      commands.some(({ argv }) => argv.includes('--feature'))
        ? { do: 'answer', answers: [{ exitCode: 255, stdout: '', stderr: 'error' }] }
        : undefined,
  };
  const { program, show, listUnpatched } = await createProgram('media: false', [noAnswer]);
  assert.equal(await program.runs(), 6);
  assert.deepEqual(listUnpatched(), [201, 202]);
  assert.match(await show('status --verbose'), /the snapshot of ct 201 \(raw\) failed, so the guest was not patched/);
});
