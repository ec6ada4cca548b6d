import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatRehearsalAsScenario } from '../../../sim/rehearsal/save-scenario.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { configSchema } from '../../../src/config/schema.ts';

const scenario = parseScenario('intent: It must finish\nworld: lone-node\nexpect: { run: finished }', 'scenario.yaml');

for (const [limits, extraMoves] of [
  [{}, 2],
  [{ moves_at_once: 2 }, 0],
  [{ moves_at_once: 3 }, 0],
  [{ moves_at_once: 3, extra_moves: 2 }, 2],
] as const)
  test(`a saved rehearsal with the limits ${JSON.stringify(limits)} has ${extraMoves} extra moves`, () => {
    const config = configSchema.parse({ limits });
    const text = formatRehearsalAsScenario({ scenario, config, requestedFaults: [], end: { kind: 'finished' }, takenAtMs: 0, missing: [] });
    assert.equal(configSchema.parse(parseScenario(text, 'saved.yaml').config).limits.extra_moves, extraMoves);
  });
