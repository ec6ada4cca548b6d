/** Tests `--stage`, and what is reported about guests between runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { gib, mib } from '../../../src/model/text/format.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const three = presetWorlds['three-nodes'] ?? { nodes: {} };

function cluster(): Promise<SimulatedProgram> {
  const pending = [{ name: 'nginx', from: '1.26.3-3', to: '1.26.3-3+deb13u1', origin: 'Debian-Security:13/stable-security' }];
  return SimulatedProgram.make({
    world: {
      ...three,
      nodes: { ...three.nodes, pve2: { ...three.nodes['pve2'], newKernel: '6.17.4-2-pve' } },
      guests: { 110: { on: 'pve1', kind: 'lxc', name: 'web', inside: { pending, services: ['nginx.service'] } } },
    },
    ownNode: 'pve1',
    config: 'guests: {patch: {110: web}}',
  });
}

test('a guest-only run skips the nodes, and a node-only run skips the guests', async () => {
  const service = await cluster();
  const planned = async (...argv: string[]) => (await service.calls(['plan', ...argv])).out;
  assert.match(await planned(), /pve2[^]*ct 110 \(web\)/);
  assert.doesNotMatch(await planned('--stage', 'guests'), /pve\d/);
  assert.match(await planned('--stage', 'guests'), /To run exactly this plan: proxroll run --stage guests --plan [0-9a-f]{12}/);
  const nodesOnly = await planned('--stage', 'nodes');
  assert.doesNotMatch(nodesOnly, /^guests$/m);
  assert.match(nodesOnly, /pve2[^]*proxroll run --stage nodes --plan/);
  assert.equal(await service.runs(['run', '--service', '--stage', 'guests']), Exit.ok);
  assert.doesNotMatch(service.log, /pve\/pve2/);
  assert.equal(service.world.guest(110).inside?.apt.pending.length, 0);
  assert.equal(service.world.node('pve2').boots, 0);
});

test('rejects an unknown stage, and nodes without their stage, with advice', async () => {
  const service = await cluster();
  for (const name of ['guest', 'pve']) assert.match((await service.calls(['plan', '--stage', name])).err, /must be one of: nodes, guests/);
  const both = await service.calls(['plan', '--stage', 'guests', '--node', 'pve1']);
  assert.match(both.err, /--node selects nodes, but --stage guests does not patch nodes/);
});

test('reports a stage without machines, with the command that prints its configuration', async () => {
  const service = await SimulatedProgram.make({ world: three, ownNode: 'pve1', config: 'guests: { policy: { all: migrate } }' });
  const { out } = await service.calls(['plan', '--stage', 'guests']);
  assert.match(out, /^ {2}guests +none are configured; to see an example configuration, run: proxroll config suggest$/m);
  assert.doesNotMatch((await service.calls(['plan'])).out, /none are configured/);
});

test('shows pending guest updates and the last patch time between runs', async () => {
  const service = await cluster();
  const output = async (...argv: string[]) => (await service.calls(argv)).out;
  const labels = '\\{stage="guests",machine="ct 110 \\(web\\)",cluster="\\w+"\\}';
  assert.match(await output('metrics'), new RegExp(`^proxroll_machine_security_packages_pending${labels} 1$`, 'm'));
  assert.match(await output('guests'), /ct 110 \(web\) +pve1 +Debian GNU\/Linux 13 \(trixie\) +1, 1 security +yes +-$/m);
  await service.runs(['run', '--service', '--stage', 'guests']);
  assert.match(await output('metrics'), new RegExp(`^proxroll_machine_packages_pending${labels} 0$`, 'm'));
  assert.match(await output('guests'), /ct 110 \(web\) +pve1 .* 0 +yes +\d{4}-\d\d-\d\d \d\d:\d\d$/m);
});

test('also shows the pending updates of guests that are not patched', async () => {
  const pending = [{ name: 'nginx', from: '1.26.3-3', to: '1.26.3-3+deb13u1', origin: 'Debian-Security:13/stable-security' }];
  const guest = { on: 'pve1', kind: 'lxc' } as const;
  const service = await SimulatedProgram.make({
    world: {
      ...three,
      guests: {
        110: { ...guest, name: 'full', inside: { pending, fileSystems: { '/': { totalBytes: 8 * gib, freeBytes: 100 * mib } } } },
        111: { ...guest, name: 'held', inside: { pending, files: { '/etc/proxroll/hold': 'inventory' }, rebootRequired: ['libc6'] } },
      },
    },
    ownNode: 'pve1',
    config: 'guests: {patch: {110: full, 111: held}}',
  });
  const { out: listed } = await service.calls(['guests']);
  assert.match(listed, /ct 110 \(full\) .* 1, 1 security +yes/);
  assert.match(listed, /ct 111 \(held\) .* 1, 1 security, restart due +yes/);
  const { out: figures } = await service.calls(['metrics']);
  for (const name of ['110 (full)', '111 (held)']) {
    assert.ok(figures.includes(`proxroll_machine_packages_pending{stage="guests",machine="ct ${name}",cluster="prod"} 1\n`), figures);
    assert.ok(figures.includes(`proxroll_machine_security_packages_pending{stage="guests",machine="ct ${name}",cluster="prod"} 1\n`));
  }
  assert.ok(figures.includes('proxroll_machine_restart_due{stage="guests",machine="ct 111 (held)",cluster="prod"} 1\n'));
});

test('counts the pending updates of report-only systems and explains how to upgrade them', async () => {
  const pending = [
    { name: 'glibc', from: '2.41-1', to: '2.42-1' },
    { name: 'nginx', from: '1.28.0-1', to: '1.28.1-1' },
  ];
  const service = await SimulatedProgram.make({
    world: {
      ...three,
      guests: {
        115: { on: 'pve1', kind: 'lxc', name: 'rolling', inside: { system: 'arch', pending } },
        116: { on: 'pve2', kind: 'lxc', name: 'leap', inside: { system: 'suse', pending } },
        117: { on: 'pve2', kind: 'lxc', name: 'current', inside: { system: 'suse' } },
      },
    },
    ownNode: 'pve1',
    config: 'guests: {patch: {115: rolling}}',
  });
  const { out } = await service.calls(['guests']);
  assert.match(out, /ct 115 \(rolling\) +pve1 +Arch Linux +2 or more /);
  assert.match(out, /ct 116 \(leap\) +pve2 +openSUSE Leap 15\.6 +2 or more /);
  assert.match(out, /ct 117 \(current\) +pve2 +openSUSE Leap 15\.6 +unknown /);
  assert.match(out, /ct 115 \(rolling\): it runs Arch Linux[^]*upgrade:\s+command,\s+update:\s+'recipe:arch'/);
});
