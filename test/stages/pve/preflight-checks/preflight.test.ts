import assert from 'node:assert/strict';
import { test } from 'node:test';
import { preflightChecks } from '../../../../src/stages/pve/preflight-checks/preflight.ts';

test('gives each check a unique name', () => {
  const words = preflightChecks.map(([word]) => word);
  assert.deepEqual([...new Set(words)], words);
});
