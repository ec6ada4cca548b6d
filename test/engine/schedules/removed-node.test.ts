/** pve2 dies, and its owner removes it with `pvecm delnode` while a run is paused. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { container, installUnattended, newKernel } from './unattended-site.ts';

const nodes = { pve1: {}, pve2: { newKernel }, pve3: { newKernel }, pve4: {} };
const withOsds = Object.fromEntries(Object.entries(nodes).map(([name, node], osd) => [name, { ...node, osds: [osd] }]));
const vm = { kind: 'qemu', name: 'app', on: 'pve2' } as const;
const wiki = { 110: container('wiki', 'pve1') };
const worlds: Readonly<Record<string, Partial<WorldSpec>>> = {
  'a migrated and a stopped guest': {
    storages: { 'local-lvm': { type: 'lvmthin', content: 'images' } },
    guests: { ...wiki, 120: vm, 121: { ...vm, name: 'nas', storage: 'local-lvm' } },
  },
  'HA and Ceph': { guests: { ...wiki, 120: { ...vm, ha: { state: 'started' } } }, ceph: {}, nodes: withOsds },
};

async function install(world: Partial<WorldSpec>, settings = '') {
  const site = await installUnattended({ nodes, ...world }, `guests.policy.all: migrate-or-shutdown\n${settings}`);
  const remove = async (name: string): Promise<void> => {
    const node = site.world.node(name);
    if (node.alive) site.world.boot.cutPower(node, 'power', false);
    site.world.setMembership(node, false);
    await site.until(10, '11:00');
  };
  return { ...site, remove };
}

/** Lists the commands and places that name a node, apart from the id with which a person accepts its kernel. */
function listAdviceAbout(node: string, text: string): readonly string[] {
  return (
    text.match(
      new RegExp(`(proxroll|pvecm|ha-manager|ceph) [^;\\n]*(?<!accept )\\b${node}\\b|(console of|start) ${node}|on ${node}:`, 'g'),
    ) ?? []
  );
}

for (const [name, world] of Object.entries(worlds))
  for (const command of ['resume', 'cancel'])
    test(`${command} goes on without a node that never came back from its reboot, with ${name}`, async () => {
      const site = await install(world);
      site.world.node('pve2').nextBoot = { ...site.world.node('pve2').nextBoot, afterMs: Infinity };
      await site.until(10, '10:00');
      assert.deepEqual(site.listPauses(), ['reboot.deadline']);
      await site.remove('pve2');
      const status = await site.type('status');
      const { exit, output } = await site.type(command);
      site.publishFix();
      await site.until(11);
      const later = await site.type('status');
      assert.equal(exit, 0, output);
      assert.deepEqual(site.listUnfixed(), []);
      assert.deepEqual(listAdviceAbout('pve2', `${status.output}${output}${later.output}`), []);
      assert.equal(site.world.guest(120).up, true);
    });

test('the kernel with which a removed node has died stays off the others, and the advised command rejects it', async () => {
  const site = await install({ guests: wiki });
  site.world.node('pve2').nextBoot = { ...site.world.node('pve2').nextBoot, afterMs: Infinity };
  await site.until(10, '10:00');
  await site.remove('pve2');
  const { exit, output } = await site.type('resume --now');
  assert.deepEqual([exit, listAdviceAbout('pve2', output)], [4, []]);
  assert.match(output, /proxroll reject proxmox-kernel-6\.14 6\.14\.11-9$/m);
  await site.type('reject proxmox-kernel-6.14 6.14.11-9');
  const resumed = await site.type('resume --now');
  assert.deepEqual([resumed.exit, site.world.node('pve3').apt.pending.length], [0, 1]);
});

test('the problem of a node that a run has skipped ends with its removal', async () => {
  const site = await install({ guests: wiki });
  site.world.boot.cutPower(site.world.node('pve2'), 'power', false);
  await site.until(10, '10:00');
  await site.remove('pve2');
  await site.until(12);
  assert.doesNotMatch((await site.type('status')).output, /pve2/);
});

for (const [removed, rebooted] of [
  ['pve2', ['pve3']],
  ['pve3', []],
] as const)
  test(`a run that awaits the review of pve2 finishes without ${removed}`, async () => {
    const site = await install({ guests: wiki }, 'after_first_node: wait');
    await site.until(10, '10:00');
    await site.remove(removed);
    const down: string[] = [];
    site.world.onNodeDown.add((node) => void down.push(node));
    const { exit, output } = await site.type('resume --now');
    await site.until(12);
    const status = await site.type('status');
    assert.deepEqual([exit, down, status.exit], [0, rebooted, 0]);
    assert.deepEqual(listAdviceAbout(removed, `${output}${status.output}`), []);
  });
