import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { invariants } from '../../../sim/invariants/index.ts';

function readSection(path: string, heading: string): string {
  const sections = readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8').split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  assert.ok(section !== undefined, `${path} has no section "${heading}"`);
  return section;
}

/** Returns each list item on one line, with links reduced to their text. */
function listPromises(heading: string): readonly string[] {
  const [, ...items] = readSection('README.md', heading).split(/^- /m);
  return items.map((item) =>
    item
      .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
      .replace(/\s+/g, ' ')
      .trim(),
  );
}

const rows = [...readSection('sim/README.md', 'Invariants').matchAll(/^\| ([^|]+) \| (\d+(?:, \d+)*) \|$/gm)].map(
  ([, promise = '', numbers = '']) => ({ promise, numbers: numbers.split(', ').map(Number) }),
);

test('the table in sim/README.md gives invariants for every promise of the README', () => {
  const promises = ['What you can rely on', 'What it will not do'].flatMap(listPromises);
  assert.ok(promises.length > 0);
  assert.deepEqual(rows.map(({ promise }) => promise).sort(), promises.sort());
});

test('the table of promises names only invariants that exist', () => {
  const unknown = rows.flatMap(({ numbers }) => numbers).filter((number) => !invariants.some((invariant) => invariant.number === number));
  assert.deepEqual(unknown, []);
});
