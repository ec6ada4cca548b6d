/** Tests that plans are built from fresh package lists, and that a run does exactly what was approved. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { createPausingService } from '../pausing-service.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const nginx = { name: 'nginx', from: '1.26.3-3', to: '1.26.3-3+deb13u1', origin: 'Debian-Security:13/stable-security' };
const redis = { name: 'redis', from: '8.0.2-1', to: '8.0.2-2' };
const valkey = { name: 'valkey', from: '8.1.1-1', to: '8.1.1-2' };

/** The guest's package lists do not know the second package yet. */
async function cluster(): Promise<SimulatedProgram> {
  const inside = { pending: [nginx], services: ['nginx.service'] };
  const service = await SimulatedProgram.make({
    world: { ...(presetWorlds['three-nodes'] ?? { nodes: {} }), guests: { 110: { on: 'pve2', kind: 'lxc', name: 'web', inside } } },
    ownNode: 'pve1',
    config: 'guests: {patch: {110: web}}',
  });
  publishPackages(insideOf(service), [redis]);
  return service;
}

function insideOf({ world }: SimulatedProgram) {
  const { inside } = world.guest(110);
  assert.ok(inside !== undefined);
  return inside;
}

const digestIn = (text: string) => / --plan ([0-9a-f]{12})/.exec(text)?.[1] ?? '';
const toSingleLine = (text: string) => text.replaceAll(/\s+/g, ' ');

test('the command that plan prints installs all pending updates, even those missing from stale lists', async () => {
  const service = await cluster();
  const { out, err } = await service.calls(['plan']);
  assert.equal(err, 'Refreshing the package lists of 4 machines …\n');
  assert.match(out, /ct 110 \(web\)[^]*2 packages/);
  assert.equal(await service.runs(['run', '--service', '--plan', digestIn(out)]), Exit.ok);
  assert.deepEqual(insideOf(service).apt.pending, []);
});

test('rejects an outdated plan before starting, and shows what is new and the command to run it', async () => {
  const service = await cluster();
  const shown = digestIn((await service.calls(['plan', '--stage', 'guests'])).out);
  publishPackages(insideOf(service), [valkey]);
  const refused = await service.calls(['run', '--stage', 'guests', '--plan', shown]);
  assert.equal(refused.exit, Exit.blocked);
  assert.match(toSingleLine(refused.err), /nothing was started seen: .*new: ct 110 \(web\): valkey from 8\.1\.1-1 to 8\.1\.1-2/);
  assert.match(toSingleLine(refused.err), /shown above; to run it: proxroll run --stage guests --plan [0-9a-f]{12} $/);
  const json = await service.calls(['run', '--stage', 'guests', '--plan', shown, '--json']);
  assert.deepEqual([json.exit, (JSON.parse(json.out) as { digest: string }).digest], [Exit.blocked, digestIn(toSingleLine(refused.err))]);
  assert.equal(await service.runs(['run', '--service', '--stage', 'guests', '--plan', digestIn(toSingleLine(refused.err))]), Exit.ok);
  assert.deepEqual(insideOf(service).apt.pending, []);
});

test('reports the apt error of a guest that cannot refresh its lists, and still finishes an approved run', async () => {
  const service = await cluster();
  insideOf(service).apt.listsLockedBy = { pid: 812, program: 'apt-get' };
  const { exit, out } = await service.calls(['plan']);
  assert.equal(exit, Exit.ok);
  assert.match(toSingleLine(out), /ct 110 \(web\) could not be refreshed.*It is held by process 812/);
  assert.equal(await service.runs(['run', '--service', '--plan', digestIn(out)]), Exit.ok);
});

test('blocks a run when a node cannot refresh its package lists', async () => {
  const service = await cluster();
  service.world.node('pve3').apt.brokenRepositories.set('http://download.proxmox.com/debian/pve', 'Could not resolve the host');
  const { exit, out } = await service.calls(['plan']);
  assert.equal(exit, Exit.blocked);
  assert.match(toSingleLine(out), /blocker the package lists of pve3 could not be refreshed/);
});

const refreshers: Readonly<Record<string, (service: SimulatedProgram) => Promise<unknown>>> = {
  'proxroll plan': (service) => service.calls(['plan']),
  'proxroll updates --refresh': (service) => service.calls(['updates', '--refresh']),
  "the web UI's check for updates": (service) => service.wishes({ wish: 'look' }),
};
for (const [name, refresh] of Object.entries(refreshers))
  test(`${name} refreshes no package lists after a person's pause`, async () => {
    const { service } = await createPausingService();
    const isRefreshing = async (): Promise<boolean> => {
      service.commands.length = 0;
      await refresh(service);
      return service.commands.some(({ command }) => /apt-get .*update$/.test(command.argv.join(' ')));
    };
    assert.equal(await isRefreshing(), true);
    assert.equal(await service.runs(), Exit.paused);
    assert.equal(await isRefreshing(), name !== 'proxroll plan');
    await service.calls(['pause']);
    assert.equal(await isRefreshing(), false);
  });
