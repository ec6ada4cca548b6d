import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSite } from '../sites/sites.ts';
import { withSchedules } from './clusters.ts';
import { properties } from './properties.ts';

for (const [name, seed] of [
  ['plan-covers-run', 1],
  ['faithful-copy', 4],
] as const)
  test(`${name} holds for a named schedule`, async () =>
    assert.deepEqual(await properties[name]?.(withSchedules(readSite('two-nodes'), seed), seed), []));
