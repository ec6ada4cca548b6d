/** Tests that every configuration example in the docs and in messages is valid when pasted. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { configValueNotations } from '../../docgen/value-notations.ts';
import { configValueExamples } from '../../src/config/parsing/schema-problems.ts';
import { formatConfigProblem, parseConfigText } from '../../src/config/load.ts';
import { configSchema } from '../../src/config/schema.ts';
import { manualPages } from '../docs/manual/pages.ts';
import { omitConfigSource } from './without-source.ts';

function meaning(text: string): unknown {
  const loaded = parseConfigText(text, 'c');
  return 'config' in loaded
    ? omitConfigSource(loaded.config)
    : assert.fail(`${text}\n${loaded.problems.map(formatConfigProblem).join('\n')}`);
}

for (const { what, at, plain, also } of configValueNotations)
  test(`${what}: treats ${also.join(', ')} as ${plain}`, () => {
    const wanted = meaning(at.replace('VALUE', () => plain));
    for (const text of also) assert.deepEqual(meaning(at.replace('VALUE', () => text)), wanted, text);
  });

test('accepts every line that is suggested for pasting', () => {
  const around: Readonly<Record<string, string>> = {
    'machines.*.devices': 'kind: unifi, host: 192.0.2.1, key: /etc/key, ',
    'receivers.*.to': 'kind: mail, ',
    'receivers.*.smtp': 'kind: mail, to: [me@example.org], ',
    'certificates.*.names': 'ca: 113, npm: { vmid: 110, login: { user: me, password: /etc/key } }, ',
  };
  const certificate = 'names: [web.home.arpa], ca: 113, ';
  for (const [path, form] of Object.entries(configValueExamples)) {
    const parts = path.split('.').map((part) => (part === '*' ? (path.startsWith('exporters') ? 'node' : 'it') : part));
    const beside = around[path] ?? (/^certificates\.\*\.(files|npm)/.test(path) ? certificate : '');
    const isEntry = path === 'windows.*' || path === 'schedule.*';
    const text = parts.reduceRight(
      (inner, part, at) =>
        isEntry && at === 1 ? `[${inner}]` : `{ ${at === 2 ? beside : at === 3 ? 'vmid: 110, ' : ''}${part}: ${inner} }`,
      form,
    );
    meaning(text);
  }
});

const keys = Object.keys(configSchema.shape).join('|');
/** Some examples show only one entry of the group that their page is about. */
const groups: Readonly<Record<string, string>> = { 'extras.md': 'certificates', 'notifications.md': 'receivers' };

function examples(page: string): readonly string[] {
  const text = readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8');
  const blocks = [...text.matchAll(/^```yaml\n([^`]*)```/gm), ...text.matchAll(/(?<=\n\n)((?: {4}.*\n)+)/g)].map(([, block = '']) => {
    const indent = /^ */.exec(block)?.[0] ?? '';
    return block.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
  });
  const group = groups[page.replace(/.*\//, '')];
  const inline = [...text.matchAll(/`([^`\n]+)`/g)].flatMap(([, code = '']) => (new RegExp(`^(${keys}): `).test(code) ? [code] : []));
  return [...inline, ...blocks].flatMap((block) => {
    // Only a guest's entry may have this value.
    if (block === 'upgrade: command') return [`guests: { patch: { all: { ${block} } } }`];
    if (new RegExp(`^(${keys}):( |\n)`).test(block)) return [block];
    return group !== undefined && /^\w+:\n/.test(block) ? [`${group}:\n${block.replaceAll(/^/gm, '  ')}`] : [];
  });
}

test('accepts the complete example that the package installs', () => {
  meaning(readFileSync(new URL('../../etc/household.yaml', import.meta.url), 'utf8'));
});

test('accepts every configuration in the docs', () => {
  const found = manualPages.flatMap(examples);
  assert.ok(found.length >= 45, `${found.length} were found`);
  found.forEach(meaning);
});
