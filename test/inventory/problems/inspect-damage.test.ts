import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listNodeRegressions } from '../../../src/inventory/problems/inspect-damage.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { EngineHarness } from '../../engine/harness.ts';

for (const [what, facts, expected] of [
  ['works', {}, []],
  ['is silent', undefined, ['no route']],
  ['has an unreadable package database', { dpkgAudit: unknownValue('dpkg failed') }, ['dpkg failed']],
  ['runs an unknown kernel', { kernel: unknownValue('uname failed') }, ['uname failed']],
  ['has half-installed packages', { dpkgAudit: knownValue('libc6') }, ['some packages are not fully installed']],
] as const)
  test(`a damaged node that ${what} is ${expected.length === 0 ? '' : 'not '}repaired`, async () => {
    const harness = await EngineHarness.create();
    const [, node] = harness.context.getClusterState().nodes;
    assert.ok(node?.host.answered);
    const host =
      facts === undefined
        ? ({ answered: false, code: 'unreachable', why: 'no route' } as const)
        : { ...node.host, facts: { ...node.host.facts, ...facts } };
    assert.deepEqual(await harness.drive(listNodeRegressions({ ...node, host }, false, harness.context)), expected);
  });
