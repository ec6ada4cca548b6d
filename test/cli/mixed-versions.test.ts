/** What the commands say about a cluster whose nodes differ in their versions, and whether their advice works. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packageSets, threeNodeWorld } from '../../sim/world/presets.ts';
import type { NodeSpec, WorldSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const newKernel = '7.0.14-30-pve';
const old: NodeSpec = { pending: packageSets['release-9.3'] ?? [], newKernel };
const upgraded: NodeSpec = { installed: { 'pve-manager': '9.3.1', 'pve-qemu-kvm': '11.1.3-1' }, newKernel };

async function createProgram(differences: Partial<WorldSpec>, config = '', ownNode = 'pve1') {
  const program = await SimulatedProgram.make({ world: { ...threeNodeWorld, ...differences }, ownNode, config });
  const show = async (command: string): Promise<string> => {
    const { out, err } = await program.calls(command.split(' '));
    await program.ends();
    return `${out} ${err}`.replaceAll(/\s+/g, ' ');
  };
  const listReboots = () => program.world.log.entries.flatMap(({ event }) => (event.type === 'node.asked-to-reboot' ? [event.node] : []));
  return { program, show, listReboots };
}

test('says why the emptiest node waits, also if guests do not return', async () => {
  const { show, listReboots } = await createProgram({ nodes: { pve1: old, pve2: old, pve3: upgraded } }, 'return_guests: false');
  assert.match(await show('plan'), /after pve2, whose present versions are too old for its guests/);
  await show('run --yes');
  assert.deepEqual(listReboots(), ['pve2', 'pve3', 'pve1']);
});

test('patches the others first if they can take each other’s guests, although the node that runs proxroll is the only old one', async () => {
  const { show, listReboots } = await createProgram({ nodes: { pve1: old, pve2: upgraded, pve3: upgraded } });
  await show('run --yes');
  assert.deepEqual(listReboots(), ['pve3', 'pve2', 'pve1']);
});

test('asks for a run of the node that runs proxroll if it is the only target, after which the whole run works', async () => {
  const { program, show, listReboots } = await createProgram(
    { nodes: { pve1: old, pve2: {}, pve3: upgraded } },
    'nodes: { pve2: { receive_guests: false } }',
  );
  assert.match(
    await show('run --yes'),
    /vm 103 \(mail\) cannot be migrated off pve3.*patch pve1 on its own first.*proxroll run --node pve1/,
  );
  assert.deepEqual(listReboots(), []);
  await show('run --node pve1 --yes');
  await show('run --yes');
  assert.deepEqual(listReboots(), ['pve1', 'pve3']);
  assert.deepEqual(
    program.world.guests.all.flatMap(({ interruptions }) => interruptions),
    [],
  );
});

test('does not ask for a run of one node that would be refused for lack of a canary', async () => {
  const { show } = await createProgram(
    { nodes: { pve1: old, pve2: {}, pve3: upgraded } },
    'nodes: { pve2: { receive_guests: false } }\nguests: { canaries: { 103: mail } }',
  );
  assert.match(await show('run --node pve1 --yes'), /no canary VM can try/);
  const output = await show('check');
  assert.match(output, /vm 103 \(mail\) cannot be migrated off pve3/);
  assert.doesNotMatch(output, /--node pve1/);
});

test('asks for a run of one node only after the blockers that would refuse that run', async () => {
  const { show } = await createProgram(
    {
      nodes: { pve1: upgraded, pve2: old },
      quorum: { qdevice: {} },
      guests: { 101: { kind: 'qemu', name: 'web', on: 'pve1' }, 102: { kind: 'qemu', name: 'db', on: 'pve2', storage: 'local' } },
    },
    '',
    'pve2',
  );
  assert.match(await show('check'), /vm 102 \(db\) cannot be migrated off pve2.*vm 101 \(web\) cannot be migrated.*run --node pve2/);
});

test('refuses to drain the only node with the new QEMU', async () => {
  const { show } = await createProgram({ nodes: { pve1: old, pve2: old, pve3: upgraded } });
  assert.match(
    await show('drain pve3 --yes'),
    /it was started as pc-i440fx-11\.1\+pve0, but that node only has QEMU 10\.0\.2-4.*103: restart.*give another node the same/,
  );
});

test('blocks an HA guest that its rules would draw back before HA maintenance, if the HA manager could pick an old node', async () => {
  const { show } = await createProgram({
    nodes: { pve1: old, pve2: old, pve3: upgraded },
    guests: { 103: { kind: 'qemu', name: 'mail', on: 'pve3', ha: { state: 'started' } } },
    ha: { rules: [{ services: ['vm:103'], nodes: ['pve3'] }] },
  });
  assert.match(await show('check'), /the HA manager could move vm 103 \(mail\) from pve3 .*pve1: it was started as .*--state ignored/);
});

test('does not plan a move for an HA guest that no other node can take', async () => {
  const { show } = await createProgram({
    nodes: { pve1: old, pve2: old, pve3: upgraded },
    guests: { 103: { kind: 'qemu', name: 'mail', on: 'pve3', ha: { state: 'started' } } },
  });
  const plan = await show('plan pve3');
  assert.match(plan, /cannot move: vm 103 \(mail\)/);
  assert.doesNotMatch(plan, /moves 1 guest/);
});
