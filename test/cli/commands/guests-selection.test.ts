/** Verifies that `proxroll guests` agrees with the plan about which guests are patched. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const guests = { 201: { kind: 'lxc', name: 'app', on: 'pve2', tags: ['web', 'db'], inside: {} } };
const cases: readonly (readonly [patch: string, enrolled: boolean, reason: RegExp])[] = [
  ['{tag:web: true}', true, /^$/],
  ['{tag:web: true, tag:db: false}', false, /disagree about whether to patch it$/],
  ['{tag:web: true, tag:db: never}', false, /^guests\.patch\.tag:db is set to never$/],
  ['{tag:web: {snapshot: true}, tag:db: {snapshot: false}}', true, /disagree about snapshot$/],
];
for (const [patch, enrolled, reason] of cases)
  test(`guests says whether ${patch} patches a guest with both tags`, async () => {
    const scenario = { intent: 'The list must be true', world: 'three-nodes', guests, expect: { run: 'finished' } };
    const { world, ownNode } = parseScenario(stringify(scenario), 'the test');
    const program = await SimulatedProgram.make({ world, ownNode, config: `guests: {patch: ${patch}}` });
    const { out } = await program.calls(['guests', '201', '--json']);
    const [row] = JSON.parse(out) as readonly { readonly enrolled: boolean; readonly reason?: string }[];
    assert.equal(row?.enrolled, enrolled, out);
    assert.match(row.reason ?? '', reason);
  });
