/** What the commands do with a node that has its own `reboot: never`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { presetWorlds } from '../../sim/world/presets.ts';
import { GiB, type WorldSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const threeNodes = presetWorlds['three-nodes'] ?? assert.fail();
const never = 'nodes: { pve2: { reboot: never } }\n';
const pinned = `${never}guests: { policy: { 102: block } }\n`;

async function createProgram(config: string, nodes: WorldSpec['nodes'] = {}) {
  const world = { ...threeNodes, nodes: { pve1: {}, pve2: threeNodes.nodes['pve2'] ?? {}, pve3: {}, ...nodes } };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config });
  const show = async (command: string) => {
    const { out, err } = await program.calls(command.split(' '));
    await program.ends();
    return `${out} ${err}`.replaceAll(/\s+/g, ' ');
  };
  const listReboots = () => program.world.log.entries.flatMap(({ event }) => (event.type === 'node.asked-to-reboot' ? [event.node] : []));
  return { program, show, listReboots };
}

test('shows the reboot as remaining work everywhere, until the printed command has performed it', async () => {
  const { program, show, listReboots } = await createProgram(pinned);
  assert.doesNotMatch(await show('check'), /guest-policy/);
  await program.runs();
  const advice = /nodes\.pve2\.reboot is set to never; next: stop vm 102 \(db\), then: proxroll run --reboot-only --node pve2/;
  assert.match(await show('status --verbose'), advice);
  assert.match(await show('plan'), advice);
  assert.match(await show('updates --refresh pve2'), /stop vm 102 \(db\), then: proxroll run --reboot-only --node pve2/);
  assert.match(await show('metrics'), /proxroll_update_status\{[^}]*"pve2"[^}]*status="restart-needed"[^}]*\} 1/);
  assert.match(await show('run --reboot-only --node pve2 --yes'), /vm 102 \(db\) keeps pve2 from rebooting/);
  assert.deepEqual(listReboots(), []);

  program.config = never;
  await show('run --reboot-only --node pve2 --yes');
  assert.deepEqual(listReboots(), ['pve2']);
  assert.match(await show('plan'), /^Nothing to do/);
});

test('leaves the node out of a reboot-only run that does not name it', async () => {
  const { show, listReboots } = await createProgram(pinned, { pve2: {} });
  await show('run --reboot-only --yes');
  assert.deepEqual(listReboots(), ['pve3', 'pve1']);
  assert.match(
    await show('status --verbose'),
    /pve2: not patched, since \S+ \S+ seen: a reboot is due \(a reboot was requested\) but nodes\.pve2\.reboot is set to never/,
  );
});

for (const name of ['--node pve1', 'pve1'])
  test(`keeps rebooting the named nodes after a pause: ${name}`, async () => {
    const { show, listReboots } = await createProgram(
      'nodes: { pve1: { reboot: never }, pve3: { reboot: never } }\nafter_first_node: wait',
      { pve2: {} },
    );
    await show(`run --reboot-only ${name} ${name.replace('1', '3')} --yes`);
    assert.deepEqual(listReboots(), ['pve3']);
    await show('resume');
    assert.deepEqual(listReboots(), ['pve3', 'pve1']);
  });

test('drains the node on request', async () => {
  const { show } = await createProgram(never);
  await show('drain pve2 --yes');
  assert.match(await show('status'), /pve2 is drained/);
});

test('says in the inventory that the next run skips a node whose packages need a drain', async () => {
  const { show } = await createProgram(pinned, { pve2: { pending: [{ name: 'corosync', from: '3.1.9-pve1', to: '3.1.9-pve2' }] } });
  assert.match(await show('updates --refresh'), /pve2: the next run will skip it \(1 update not installed: .*corosync would disrupt/);
  assert.match(await show('plan'), /stop vm 102 \(db\), then: proxroll run --node pve2/);
  assert.doesNotMatch(await show('check'), /blocker|guest-policy/);
});

test('names the key of the node if it leaves out every update', async () => {
  const { show } = await createProgram('nodes.pve2.upgrade: security', {
    pve2: { pending: [{ name: 'tzdata', from: '1', to: '2', origin: 'Debian:13.2/stable' }] },
  });
  assert.match(await show('why-not pve2'), /set nodes\.pve2\.upgrade: full/);
});

test('reports a node that does not exist', async () => {
  const { show } = await createProgram('reboot: always\nnodes:\n  pve22: { reboot: never }');
  assert.match(await show('check'), /nodes\.pve22 \(\/etc\/proxroll\/config\.yaml:3\) names node pve22, which does not exist/);
});

test('names the node once a kernel that it has not booted yet is rolled back on another', async () => {
  const { show } = await createProgram(pinned, { pve3: threeNodes.nodes['pve3'] ?? {} });
  await show('run --yes');
  await show('rollback pve3 --yes');
  assert.match(await show('updates --refresh'), /pve2: .*rejected, but still in use: kernel 6\.17\.4-2-pve \(at the next boot\)/);
  const findings = await show('check');
  assert.match(findings, /pve2 would boot the rejected kernel .* proxroll rollback pve2/);
  assert.doesNotMatch(findings, /rollback pve3/);
});

test('leaves the node out once a guest that fits nowhere else has the policy block', async () => {
  const guests = { ...threeNodes.guests, 102: { kind: 'qemu', name: 'db', on: 'pve2', memoryBytes: 200 * GiB } } as const;
  const nodes = { pve1: {}, pve2: { memoryBytes: 256 * GiB, pending: [{ name: 'corosync', from: '1', to: '2' }] }, pve3: {} };
  const check = async (config: string) =>
    (await SimulatedProgram.make({ world: { ...threeNodes, nodes, guests }, ownNode: 'pve1', config })).calls(['check']);
  assert.match((await check(never)).out, /\[memory\]/);
  assert.equal((await check(pinned)).exit, 0);
});

test("names the guest's own policy if that keeps a single node from rebooting", async () => {
  const world = { nodes: { pve2: threeNodes.nodes['pve2'] ?? {} }, guests: { 102: { kind: 'qemu', name: 'db', on: 'pve2' } } } as const;
  const program = await SimulatedProgram.make({ world, ownNode: 'pve2', config: 'guests: { policy: { all: shutdown, db: block } }' });
  assert.match((await program.calls(['plan'])).out.replaceAll(/\s+/g, ' '), /to allow that, set guests\.policy\.db: shutdown/);
});
