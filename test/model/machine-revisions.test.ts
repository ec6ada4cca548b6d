import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasMixedNodeVersions } from '../../src/model/cluster/node-versions.ts';
import type { NodeFacts } from '../../src/model/cluster/node.ts';
import { findUnmetVersionRequirements } from '../../src/model/migration/version-obstacles.ts';
import { knownValue, unknownValue } from '../../src/model/query-result.ts';
import { node } from '../builders/cluster.ts';

const withServer = (version: string, qemu = '11.0.0-3'): NodeFacts =>
  node('pve1', { facts: { versions: knownValue({ 'pve-qemu-kvm': qemu, 'qemu-server': version }) } });

for (const [running, target, expected] of [
  ['pc-q35-11.0+pve2', '9.1.18', ['it was started as pc-q35-11.0+pve2, but that node only has qemu-server 9.1.18']],
  ['pc-q35-11.0+pve2', '9.2.0', []],
  ['pc-q35-11.0+pve1', '9.1.18', []],
  ['pc-q35-11.0+pve0', '9.1.10', []],
  [undefined, '9.1.18', ['its machine version is unknown (timeout), and that node only has qemu-server 9.1.18']],
  [undefined, '9.2.0', []],
] as const)
  test(`a VM of the type ${running ?? 'unknown'} ${expected.length === 0 ? 'can' : 'cannot'} migrate to qemu-server ${target}`, () => {
    const runningMachine = running === undefined ? unknownValue('timeout') : knownValue(running);
    assert.deepEqual(
      findUnmetVersionRequirements({ hasUid: false, machine: undefined, runningMachine }, withServer('9.2.6'), withServer(target)),
      expected,
    );
  });

test('nodes have mixed versions only if qemu-server gives them different machine types', () => {
  const isMixed = (version: string, qemu?: string): boolean =>
    hasMixedNodeVersions({ nodes: [withServer('9.2.6', qemu), withServer(version, qemu)] });
  assert.deepEqual([isMixed('9.1.18'), isMixed('9.2.0'), isMixed('9.1.18', '10.1.2-4')], [true, false, false]);
});
