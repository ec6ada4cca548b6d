import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setHaState } from '../../../sim/faults/guest.ts';
import { readOpenProblems } from '../../../src/engine/records/record-store.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { fix } from './site.ts';

const vendor = 'https://apt.example.org/';

/** The last of two nodes has one package from the repository. */
async function breakRepository(name: string, uri = vendor, origin = 'Vendor'): Promise<SimulatedProgram> {
  const pending = [fix, { name, from: '1', to: '2', origin: 'apt.example.org:stable' }];
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: { pending: [fix] }, pve2: { pending } } },
    ownNode: 'pve1',
    config: 'accept_quorum_loss: true',
  });
  const node = program.world.node('pve2');
  Object.assign(node, { repositories: [...node.repositories, { uri, suite: 'trixie', component: 'main', origin }] });
  node.apt.brokenRepositories.set(uri, 'The following signatures were invalid: EXPKEYSIG 0123456789ABCDEF');
  return program;
}

async function listProblems({ disk }: SimulatedProgram): Promise<readonly string[]> {
  return (await readOpenProblems(disk.open())).map(({ machine, kind }) => `${machine} ${kind}`);
}

test("patches a node without a vendor's broken repository, which is an open problem until it works again", async () => {
  const program = await breakRepository('agent');
  const { apt } = program.world.node('pve2');
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual([apt.installed.get(fix.name), apt.installed.get('agent')], ['1.1', '1']);
  await program.calls(['updates', '--refresh']);
  assert.deepEqual(await listProblems(program), ['pve2 repository']);
  apt.brokenRepositories.clear();
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual([apt.installed.get('agent'), await listProblems(program)], ['2', []]);
});

test('plans and rehearses without that repository', async () => {
  const program = await breakRepository('agent');
  const plan = await program.calls(['plan']);
  assert.match(plan.out.replaceAll(/\s+/g, ' '), /from a broken repository/);
  assert.equal(plan.exit, 0);
  const { out } = await program.calls(['rehearse']);
  assert.match(out, /A run would finish/);
});

for (const [what, name, uri, origin] of [
  ['kernel modules', 'r8125-dkms'],
  ['a storage plug-in', 'linstor-proxmox'],
  ['a mirror with its own origin', 'libc6'],
  ['Ceph', 'agent', 'https://download.ceph.com/debian-squid/'],
  ['Debian', 'agent', vendor, 'Debian'],
] as const)
  test(`does not patch a node without its repository for ${what}`, async () => {
    const program = await breakRepository(name, uri, origin);
    await program.runs();
    assert.match(program.log, /apt-get update failed on pve2/);
    assert.equal(program.world.node('pve2').apt.installed.get(fix.name), '1');
  });

test("an HA guest in error keeps the timer only from that guest's node", async () => {
  const due = { newKernel: '6.14.11-9-pve' };
  const managed = { storage: 'nas', ha: { state: 'started' } } as const;
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {}, pve2: due, pve3: due },
      storages: { nas: { type: 'nfs', shared: true, content: 'images,rootdir' } },
      guests: { 102: { ...managed, on: 'pve2' }, 103: { ...managed, on: 'pve3' } },
    },
    ownNode: 'pve1',
    config: 'time_zone: UTC',
  });
  setHaState(program.world, 103, 'error');
  program.startedByTimer = true;
  await program.runs();
  assert.deepEqual(
    ['pve2', 'pve3'].map((name) => program.world.node(name).runningKernel === due.newKernel),
    [true, false],
    program.log,
  );
  assert.deepEqual(await listProblems(program), ['pve3 unpatched']);
});
