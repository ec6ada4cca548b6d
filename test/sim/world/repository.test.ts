import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages, refreshPackageLists } from '../../../sim/packages/apt.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';

/** Publishes versions of pve-manager on a node that has 9.0.10 and is offered 9.1.2. The lists are refreshed after each batch. */
function publish(...batches: readonly (readonly string[])[]) {
  const pending = [{ name: 'pve-manager', from: '9.0.10', to: '9.1.2' }];
  const node = createTestWorld({ ...threeNodeWorld, nodes: { ...threeNodeWorld.nodes, pve1: { pending } } }).world.node('pve1');
  for (const batch of batches) {
    for (const to of batch) publishPackages(node, [{ name: 'pve-manager', to }]);
    refreshPackageLists(node.apt);
  }
  return node;
}

test('the highest version is pending, in whichever order the versions were published', () => {
  for (const batches of [[['9.1.3', '9.1.99']], [['9.1.99', '9.1.3']], [['9.1.99'], ['9.1.3']]]) {
    const { apt } = publish(...batches);
    assert.deepEqual(
      apt.pending.map(({ to }) => to),
      ['9.1.99'],
    );
    assert.deepEqual(apt.otherVersions.map(({ to }) => to).sort(), ['9.1.2', '9.1.3']);
  }
});

test('a version below the installed one is offered, but is not pending', () => {
  const node = publish(['9.1.99']);
  for (const item of node.apt.pending) node.apt.markInstalled(item);
  publishPackages(node, [{ name: 'pve-manager', to: '9.1.3' }]);
  refreshPackageLists(node.apt);
  assert.deepEqual(node.apt.pending, []);
  assert.equal(node.apt.findVersion('pve-manager', '9.1.3')?.from, '9.1.99');
});
