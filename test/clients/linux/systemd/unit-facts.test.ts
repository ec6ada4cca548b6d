import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { unitFactsQuery } from '../../../../src/clients/linux/systemd/unit-facts.ts';
import { assertProperty } from '../../../support/property.ts';
import { parsed } from '../../command-results.ts';

const query = unitFactsQuery(['*.service']);
const states = ['LoadState=loaded', 'ActiveState=active', 'SubState=running'];

test('reads escaped names, the latest start, and a unit of an old systemd that counts no restarts', () => {
  const lines = [
    String.raw`Id=a@b\x2dc.service`,
    String.raw`Names="a@b\\x2dc.service" old.service`,
    String.raw`RequiredBy=basic.target "x\\x2dy.target"`,
    'ExecMainStartTimestamp=Thu 2026-12-31 20:00:00 UTC',
    'ActiveEnterTimestamp=Thu 2026-12-31 19:00:00 UTC',
    'InactiveExitTimestamp=n/a',
  ];
  const [unit] = parsed(query, [...lines, ...states].join('\n'));
  assert.deepEqual(
    [unit?.aliases, unit?.pulledInBy, unit?.startedAtMs, unit?.restarts],
    [['old.service'], ['basic.target', String.raw`x\x2dy.target`], 1_798_747_200_000, 0],
  );
});

test('reads the restart counts of any units in any order of their properties, and keeps no description', () => {
  const unit = fc.record({
    name: fc.stringMatching(/^[a-z][\w@.:-]{0,20}$/),
    restarts: fc.nat(),
    description: fc.string(),
    shift: fc.nat(5),
  });
  assertProperty(
    fc.property(fc.array(unit, { minLength: 1 }), (units) => {
      const blocks = units.map(({ name, restarts, description, shift }) => {
        const lines = [`Id=${name}.service`, `NRestarts=${restarts}`, `Description=my secret ${description}`, ...states];
        return [...lines.slice(shift), ...lines.slice(0, shift)].join('\n');
      });
      const facts = parsed(query, `${blocks.join('\n\n')}\n`);
      assert.deepEqual(
        facts.map(({ id, restarts }) => [id, restarts]),
        units.map(({ name, restarts }) => [`${name}.service`, restarts]),
      );
      assert.doesNotMatch(JSON.stringify(facts), /my secret/);
    }),
  );
});
