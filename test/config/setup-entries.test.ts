import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { listContradictingEntries } from '../../src/config/contradicting-entries.ts';
import { parseConfigText } from '../../src/config/load.ts';
import { formatSetupBlock, parseEntryLine, scanLines, toEntries, type SetupEntry } from '../../src/config/setup-entries.ts';
import { assertProperty } from '../support/property.ts';
import { decideGuestSelection } from '../../src/config/guest-patching.ts';

test('reads back every entry that it writes', () => {
  const setting = fc.constantFrom('snapshot: keep', 'backup: "no"', "checks: ['a, b', 'c #d']", 'url: { file: /x }');
  const entry = fc.record({
    section: fc.constantFrom([], ['guests'], ['guests', 'patch'], ['schedules']),
    key: fc.constantFrom('web', 'type:ct', '110', 'tag:a.b'),
    value: fc.oneof(fc.constantFrom('false', '3'), fc.uniqueArray(setting, { minLength: 1 })),
    note: fc.constantFrom('database', 'a: { b } # c'),
  });
  const entries = fc.uniqueArray(entry, { selector: ({ section, key }) => [...section, key].join() });
  const sort = (some: readonly object[]): readonly string[] =>
    some.map((one) => JSON.stringify(one, ['section', 'key', 'value', 'note'])).sort();
  assertProperty(
    fc.property(entries, (some) => {
      const block = formatSetupBlock(some.map((one): SetupEntry => ({ ...one, topic: 'guests', comments: [] })));
      assert.deepEqual(sort(toEntries(block, 'guests')), sort(some));
    }),
  );
});

test('throws on no line', () =>
  assertProperty(
    fc.property(
      fc.array(fc.string({ unit: fc.constantFrom(' ', 'a', ':', ': ', '#', '{', '}', ',', '[', '*', '&', '"', '- ') })),
      (lines) => {
        for (const line of scanLines(lines)) assert.ok(line.text.startsWith(parseEntryLine(line, 'guests')?.key ?? ''));
      },
    ),
  ));

const docker = { vmid: 102, name: 'docker', kind: 'lxc', tags: [] } as const;
const ownLine = formatSetupBlock(toEntries(['guests:', '  patch:', '    docker: { snapshot: keep }'], 'guests')).join('\n');

for (const [entries, expected, block = ''] of [
  ['docker: false, 102: { name: docker, update: a }', [undefined]],
  ['docker: { snapshot: keep }, 102: false', [undefined]],
  ['docker: { update: a }, 102: { name: docker, update: b }', ['update']],
  ['docker: { snapshot: keep }, 102: { name: docker, update: b }', []],
  ['docker: never, 102: docker', []],
  ['102: false', [], ownLine],
  ['102: { name: docker, snapshot: true }', [], ownLine],
] as const)
  test(`finds ${expected.length} contradictions in ${entries}${block === '' ? '' : ' beside a line of setup'}`, () => {
    const loaded = parseConfigText(`guests.patch: { ${entries} }\n${block}\n`, 'c');
    const config = 'config' in loaded ? loaded.config : assert.fail(JSON.stringify(loaded));
    assert.deepEqual(
      listContradictingEntries(config, [docker]).map(({ setting }) => setting),
      expected,
    );
    assert.deepEqual(listContradictingEntries(config, [docker, { ...docker, vmid: 103 }]), []);
  });

for (const [entries, kind] of [
  ['type:ct: false', 'unselected'],
  ['tag:old: false', 'unselected'],
  ['type:ct: false, tag:old: true', 'selected'],
  ['type:vm: false', 'selected'],
])
  test(`the owner's ${entries} leaves a guest that setup names ${kind}`, () => {
    const loaded = parseConfigText(`guests.patch: { ${entries} }\n${ownLine}\n`, 'c');
    const config = 'config' in loaded ? loaded.config : assert.fail(JSON.stringify(loaded));
    assert.equal(decideGuestSelection(config, { ...docker, tags: ['old'] }).kind, kind);
  });
