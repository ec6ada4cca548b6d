/** Checks that users meet the spellings of earlier releases only in one table of the reference. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { listCliCommands } from '../../docgen/command-tree.ts';
import { readRepositoryFile } from '../../docgen/existing-files.ts';
import { renderOldSpellings } from '../../docgen/old-spellings.ts';
import { oldKeys, oldValues } from '../../src/config/old-spellings/keys.ts';
import { renamedCommands, renamedMetrics, renamedStages, supersededCommands } from '../../src/config/old-spellings/names.ts';

/** These old keys are also ordinary words, so they count only where they are written as that key. */
const patternsOfPlainKeys: Readonly<Record<string, string>> = {
  'guests.default': String.raw`guests\.default|guests:[ {\n]+default:`,
  'hooks.*.tags': String.raw`for: guests,\s+tags:|for: guests\n\s+tags:`,
};

const oldSpellingPattern = new RegExp(
  `(?<![\\w-])(?:${[
    ...[...renamedCommands.keys(), ...supersededCommands.keys()].map((name) => `proxroll ${name}`),
    ...[...renamedStages.keys()].map((name) => `--stage[ =]${name}`),
    ...oldKeys.map(({ path }) => patternsOfPlainKeys[path.join('.')] ?? path.at(-1)),
    ...oldValues.map(({ old }) => old),
    ...renamedMetrics.keys(),
  ].join('|')})(?:(?<=:)|(?![\\w-]))`,
  'g',
);

function findOldSpellings(text: string): readonly string[] {
  // Man pages escape their hyphens.
  return [...new Set(text.replaceAll('\\-', '-').match(oldSpellingPattern))];
}

function listFiles(folder: string, pattern: RegExp): readonly string[] {
  return readdirSync(new URL(`../../${folder}`, import.meta.url), { recursive: true, encoding: 'utf8' })
    .filter((name) => pattern.test(name))
    .map((name) => `${folder}/${name}`);
}

test('the reference has the table once, and the search finds each of its old spellings and no current one', () => {
  const table = renderOldSpellings();
  assert.equal(readRepositoryFile('docs/configuration.md').split(table).length, 2);
  const rows = [...table.matchAll(/^\| `(.+)` \| `(.+)` \|$/gm)];
  assert.ok(rows.length >= 12);
  for (const [, old = '', current = ''] of rows) {
    assert.notDeepEqual(findOldSpellings(old), [], old);
    assert.deepEqual(findOldSpellings(current), [], current);
  }
});

test('the manual, the examples and the shipped files have no old spelling outside that table', () => {
  const files = [
    'README.md',
    'SECURITY.md',
    ...listFiles('docs', /\.(md|svg)$/),
    ...listFiles('etc', /\.yaml$/),
    ...listFiles('share', /\.(html|yml)$|^grafana\/.|^hooks\/.|^update\/./),
    ...listFiles('debian', /^proxroll[\w-]*\.\d$|^completions\/./),
    ...listFiles('systemd', /\.\w+$/),
  ];
  assert.ok(files.length > 40);
  assert.deepEqual(
    files.flatMap((file) => findOldSpellings(readRepositoryFile(file).replace(renderOldSpellings(), '')).map((old) => `${file}: ${old}`)),
    [],
  );
});

test('the help has no old spelling', () => {
  const commands = listCliCommands();
  assert.deepEqual(findOldSpellings(`${commands.map(({ path }) => `proxroll ${path}`).join('\n')}\n${JSON.stringify(commands)}`), []);
});

test('the service logs no old spelling in any scenario', () => {
  const readServiceLog = (file: string) => (readRepositoryFile(file).match(/^\S+ +agent .*/gm) ?? []).join('\n');
  assert.deepEqual(
    listFiles('test/scenarios', /expected\.log$/).flatMap((file) => findOldSpellings(readServiceLog(file)).map((old) => `${file}: ${old}`)),
    [],
  );
});
