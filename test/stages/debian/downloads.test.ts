/** Follows apt's download cache through whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimNode } from '../../../sim/hosts/node.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { MiB, type OsSpec } from '../../../sim/world/spec.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';

const update = { name: 'grafana', from: '1', to: '2', bytes: 20 * MiB };
const fullDisk: OsSpec = { fileSystems: { '/': { totalBytes: 4000 * MiB, freeBytes: 10 * MiB } }, downloaded: { 'grafana=1': 900 * MiB } };
const keeping: OsSpec = { files: { '/etc/apt/apt.conf.d/keep': 'APT::Keep-Downloaded-Packages "true";\n' } };

async function createSite(inside: OsSpec = {}, config = ''): Promise<{ program: SimulatedProgram; guest: SimNode; node: SimNode }> {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, guests: { 110: { kind: 'lxc', name: 'app', on: 'pve1', inside: { pending: [update], ...inside } } } },
    ownNode: 'pve1',
    config: `guests: { policy: { all: shutdown }, patch: { app: { snapshot: false } } }\n${config}`,
  });
  const guest = program.world.guest(110).inside;
  assert(guest !== undefined);
  return { program, guest, node: program.world.node('pve1') };
}

const listCache = ({ apt }: SimNode): readonly string[] => [...apt.fetched.keys()];
const readPlan = async (program: SimulatedProgram): Promise<string> => (await program.calls(['plan'])).out.replaceAll(/\s+/g, ' ');

const allVersions = ['grafana=2', 'grafana=3', 'grafana=4'];
for (const [config, inGuest, onNode, freeMib] of [
  ['', [], ['grafana=3', 'grafana=4'], 71_680],
  ['clean_up: none', allVersions, allVersions, 71_620],
] as const)
  test(`three updates leave ${inGuest.length} archives in a guest and ${onNode.length} on a node with ${config || 'the defaults'}`, async () => {
    const { program, guest, node } = await createSite({}, config);
    node.apt.installed.set('grafana', '1');
    for (const version of [2, 3, 4]) {
      for (const machine of [guest, node]) publishPackages(machine, [{ ...update, from: `${version - 1}`, to: `${version}` }]);
      assert.equal(await program.runs(), 0);
    }
    assert.deepEqual([listCache(guest), listCache(node), guest.fileSystems['/']?.freeBytes], [inGuest, onNode, freeMib * MiB]);
  });

for (const [title, inside] of [
  ['whose apt is told to keep them', keeping],
  ['whose upgrade has failed', { failing: ['grafana'] }],
] as const)
  test(`keeps the downloads of a guest ${title}`, async () => {
    const { program, guest } = await createSite(inside);
    await program.runs();
    assert.deepEqual(listCache(guest), ['grafana=2']);
  });

test('keeps the downloads of a guest that was put on hold after its turn', async () => {
  const { program, guest } = await createSite({}, 'hold_paths: [/etc/hold]');
  program.onRunEvent = ({ type }) => void (type === 'node.done' && guest.files.set('/etc/hold', ''));
  assert.deepEqual([await program.runs(), listCache(guest)], [0, ['grafana=2']]);
});

test('keeps the downloads of a doubtful guest', async () => {
  const { program, guest } = await createSite({ services: ['grafana.service'] });
  program.world.log.listen(({ event }) => {
    if (event.type !== 'package.changed') return;
    const services = guest.services.filter((unit) => unit !== 'grafana.service');
    Object.assign(guest, { services, enabledServices: services });
  });
  await program.runs();
  assert.match(program.log, /may not work as it did before/);
  assert.deepEqual(listCache(guest), ['grafana=2']);
});

test('only warns if the downloads cannot be deleted', async () => {
  const { program, guest } = await createSite();
  program.onRunEvent = ({ type }) => {
    if (type === 'node.done') guest.apt.archivesLockedBy = { pid: 7, program: 'apt' };
  };
  assert.deepEqual([await program.runs(), listCache(guest)], [0, ['grafana=2']]);
  assert.match(program.log, /its downloaded packages were not deleted: .*lock/);
});

test('announces that it will empty the cache of a full guest, and does so only in the run', async () => {
  const { program, guest } = await createSite(fullDisk);
  assert.match(await readPlan(program), /its disk is too full, so 900 MiB of downloaded packages will be deleted first/);
  for (const argv of [['check'], ['run', '--dry-run'], ['updates', '--refresh'], ['rehearse']])
    assert.equal((await program.calls(argv)).exit, 0, argv[0]);
  assert.deepEqual(listCache(guest), ['grafana=1']);
  assert.deepEqual([await program.runs(), guest.apt.installed.get('grafana'), listCache(guest)], [0, '2', []]);
});

test('a plan keeps its digest when the disk becomes full', async () => {
  const roomy = await createSite();
  const full = await createSite({ ...fullDisk, fileSystems: { '/': { totalBytes: 4000 * MiB, freeBytes: 380 * MiB } } });
  const [digest = 'no digest'] = /\b[\da-f]{12}\b/.exec(await readPlan(roomy.program)) ?? [];
  assert.match(await readPlan(full.program), new RegExp(digest));
});

for (const [title, inside, config, advice] of [
  ['clean_up is none', {}, 'clean_up: none', /apt-get clean/],
  ['clean_up is autoclean', {}, 'guests.clean_up: autoclean', /apt-get clean/],
  ['apt is told to keep its downloads', keeping, '', /apt-get clean/],
  ['its cache is too small to help', { downloaded: { 'grafana=1': 300 * MiB } }, '', /free up disk space/],
] as const)
  test(`skips a full guest if ${title}`, async () => {
    const { program, guest } = await createSite({ ...fullDisk, ...inside }, config);
    assert.match(await readPlan(program), advice);
    await program.runs();
    assert.deepEqual([guest.apt.installed.get('grafana'), listCache(guest)], ['1', ['grafana=1']]);
  });

test('installs nothing in a full guest whose cache cannot be emptied', async () => {
  const { program, guest } = await createSite(fullDisk);
  guest.apt.archivesLockedBy = { pid: 7, program: 'apt' };
  await program.runs();
  assert.equal(guest.apt.installed.get('grafana'), '1');
  assert.match(program.log, /is still too full to be patched/);
});
