import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limitRuntime, toNodeLimitEvent } from '../../../src/engine/context/node-limits.ts';
import { config } from '../../builders/cluster.ts';

const limit = { nodes: ['pve2'], skips: 'node', headline: 'its disk is full', evidence: '', advice: 'free some space' } as const;

test('changes the configuration only if there is a limit', () => {
  const runtime = { config: config() };
  assert.equal(limitRuntime(runtime), runtime);
  assert.deepEqual(limitRuntime(runtime, [limit]).config.nodeLimits, [limit]);
});

test('journals a limit as a warning', () => {
  assert.deepEqual(toNodeLimitEvent(limit), {
    type: 'warned',
    subject: 'pve2',
    headline: 'the timer skips pve2: its disk is full',
    advice: 'free some space',
    limit,
  });
});
