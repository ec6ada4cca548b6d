/** Tests that a configuration means the same however it is saved, and that a mistake is reported at its line. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { isScalar, LineCounter, parse, parseDocument, stringify, visit } from 'yaml';
import { SeededRandom, type RandomStream } from '../../sim/runtime/random.ts';
import { formatConfigProblem, parseConfigText } from '../../src/config/load.ts';
import { decodeTextFile } from '../../src/model/text/encoding.ts';
import { omitConfigSource } from './without-source.ts';

const exampleConfig = readFileSync(new URL('../../etc/household.yaml', import.meta.url), 'utf8');
const seeds = Array.from({ length: 25 }, (_, index) => index + 1);

function meaning(text: string): unknown {
  const loaded = parseConfigText(text, 'c');
  return 'config' in loaded ? omitConfigSource(loaded.config) : loaded.problems.map(formatConfigProblem);
}

/** Editors, spreadsheets and programs save files in these ways. */
function savedAgain(text: string, random: RandomStream): Uint8Array {
  const layout = stringify(parse(text), {
    indent: random.pick([2, 3, 4, 8]),
    collectionStyle: random.pick(['any', 'block', 'flow']),
    defaultStringType: random.pick(['PLAIN', 'QUOTE_DOUBLE', 'QUOTE_SINGLE']),
    defaultKeyType: random.pick(['PLAIN', 'QUOTE_DOUBLE', 'QUOTE_SINGLE']),
    lineWidth: random.pick([0, 40, 80]),
    indentSeq: random.chance(0.5),
  });
  const rewritten = random.pick([text, layout, JSON.stringify(parse(text)), JSON.stringify(parse(text), null, '\t')]);
  const rows = rewritten.split('\n').flatMap((row) => {
    const behind = random.pick(['', '', ' ', '\t', '  # why']);
    // A comment inside a multi-line text would become part of that text.
    const isWhole = /^[^'"|>]*$/.test(row) && rewritten === text;
    return [isWhole ? row + behind : row, ...(isWhole && random.chance(0.2) ? [random.pick(['', '   ', '# more'])] : [])];
  });
  const lines = rows.join(random.pick(['\n', '\r\n', '\r']));
  const mark = random.pick(['', '\ufeff']);
  return Buffer.from(mark + lines);
}

test('parses a configuration the same however it is saved', () => {
  const wanted = meaning(exampleConfig);
  for (const seed of seeds) {
    const text = decodeTextFile(savedAgain(exampleConfig, new SeededRandom(seed).stream('saved')));
    assert.deepEqual(meaning(text), wanted, `seed ${seed}:\n${text}`);
  }
});

const givenNames = /^(backup|media|network|node|mail|phone|weekly)$/;

function keysIn(text: string): readonly { readonly from: number; readonly key: string; readonly line: number }[] {
  const lines = new LineCounter();
  const found: { from: number; key: string; line: number }[] = [];
  visit(parseDocument(text, { lineCounter: lines }), {
    Pair: (_at, { key }) => {
      if (!isScalar(key) || !key.range || !/^[a-z_]{4,}$/.test(String(key.value)) || givenNames.test(String(key.value))) return;
      found.push({ from: key.range[0], key: String(key.value), line: lines.linePos(key.range[0]).line });
    },
  });
  return found;
}

/** These are typical typing mistakes. */
const typos: readonly ((key: string, at: number) => string)[] = [
  (key, at) => key.slice(0, at) + key.slice(at + 1),
  (key, at) => key.slice(0, at) + key.slice(at, at + 1) + key.slice(at),
  (key, at) => key.slice(0, at) + key.slice(at + 1, at + 2) + key.slice(at, at + 1) + key.slice(at + 2),
  (key) => key.toUpperCase(),
];

test('reports a mistyped key at its line and suggests the correct one', () => {
  for (const seed of seeds) {
    const random = new SeededRandom(seed).stream('typed');
    const { from, key, line } = random.pick(keysIn(exampleConfig));
    const typed = random.pick(typos)(key, random.int(key.length - 1));
    if (typed === key) continue;
    const loaded = parseConfigText(exampleConfig.slice(0, from) + typed + exampleConfig.slice(from + key.length), 'c');
    const problems = 'problems' in loaded ? loaded.problems : [];
    assert.ok(
      problems.some((problem) => problem.line === line && problem.what.includes(key)),
      `${typed} for ${key} in line ${line}: ${JSON.stringify(problems.map(formatConfigProblem))}`,
    );
  }
});
