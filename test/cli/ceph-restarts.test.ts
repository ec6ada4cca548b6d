/** What the commands show about Ceph daemons that run old code. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { presetWorlds } from '../../sim/world/presets.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const world: WorldSpec = {
  ...presetWorlds['three-nodes'],
  nodes: {
    pve1: { osds: [0, 1] },
    pve2: { osds: [2, 3] },
    pve3: { osds: [4, 5], pending: [{ name: 'ceph-osd', from: '19.2.3-pve1', to: '19.2.4-pve1' }] },
  },
  ceph: { outdated: ['mon.pve2'] },
};

async function createProgram(config: string) {
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config });
  const show = async (...argv: readonly string[]) => (await program.calls(argv)).out.replace(/\s+/g, ' ');
  const listRestarts = () => program.world.log.entries.flatMap(({ event }) => (event.type === 'ceph.daemon' ? [event.daemon] : []));
  return { program, show, listRestarts };
}

test('plans, rehearses, runs and reports the restarts of outdated Ceph daemons', async () => {
  const { program, show, listRestarts } = await createProgram('{}');
  const plan = await show('plan');
  assert.match(
    plan,
    /pve2 0 packages; Ceph daemons to restart once all nodes are patched: mon\.pve2 pve3 1 package; Ceph daemons to restart once all nodes are patched: osd\.4 and osd\.5 /,
  );
  assert.match(await show('run', '--dry-run'), /Ready: 2 nodes, 1 package, 3 Ceph daemon restarts/);
  assert.match(await show('rehearse'), /Ceph daemons to restart: mon\.pve2, osd\.4, osd\.5 .* A run would finish/);
  assert.deepEqual(listRestarts(), []);
  await program.runs();
  assert.deepEqual(listRestarts(), ['mon.pve2', 'osd.4', 'osd.5']);
  assert.match(await show('status', '--verbose'), /2 nodes patched .* pve3 done, 1 package, 2 Ceph daemons restarted/);
  assert.match(await show('report', '--verbose'), /pve3 restart Ceph daemons .* old code in osd\.4 and osd\.5/);
  assert.match(await show('plan'), /^Nothing to do: pve1, pve2, pve3\./);
});

test('reports outdated Ceph daemons as remaining work with reboot: never', async () => {
  const { program, show, listRestarts } = await createProgram('reboot: never');
  await program.runs();
  assert.deepEqual(listRestarts(), []);
  assert.match(
    await show('status', '--verbose'),
    /1 node partly patched \(Ceph still runs the old version\) .* remaining: a restart of osd\.4 and osd\.5 is needed/,
  );
  assert.match(await show('plan'), /not planned pve2 a restart of mon\.pve2 is needed .* pve3 a restart of osd\.4 and osd\.5 is needed/);
});

test('leaves the Ceph daemons of an excluded node alone', async () => {
  const { program, listRestarts } = await createProgram('nodes: { pve2: { patch: false } }');
  await program.runs();
  assert.deepEqual(listRestarts(), ['osd.4', 'osd.5']);
});

test('keeps the digest of a plan when the active manager changes', async () => {
  const readDigest = async (managers: readonly string[]) => {
    const program = await SimulatedProgram.make({
      world: { ...world, ceph: { managers, outdated: ['pve2', 'pve3'] } },
      ownNode: 'pve1',
      config: '{}',
    });
    return /--plan (\w{12})/.exec((await program.calls(['plan'])).out)?.[1] ?? assert.fail('the plan has no digest');
  };
  assert.equal(await readDigest(['pve2', 'pve3']), await readDigest(['pve3', 'pve2']));
});

test('does not list a node as up to date while its Ceph daemons run old code', async () => {
  const { program } = await createProgram('{}');
  const { machines } = JSON.parse((await program.calls(['updates', '--json', '--refresh'])).out) as {
    machines: readonly { name: string; status: string }[];
  };
  const getStatus = (node: string) => machines.find(({ name }) => name === node)?.status;
  assert.deepEqual([getStatus('pve1'), getStatus('pve2')], ['up-to-date', 'restart-needed']);
});
