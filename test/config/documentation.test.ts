import assert from 'node:assert/strict';
import { test } from 'node:test';
import { docGenerators } from '../../docgen/generate.ts';
import { readRepositoryFile } from '../../docgen/existing-files.ts';
import { listConfigKeys, listAllowedConfigKeys } from '../../src/config/schema-keys.ts';
import { parseConfigText } from '../../src/config/load.ts';
import { receiverSchema } from '../../src/config/sections/receivers.ts';
import { configSchema } from '../../src/config/schema.ts';
import { notificationKinds, webhookPlaceholders } from '../../src/model/notifications/message.ts';
import { omitLoadedConfigSource } from './without-source.ts';

for (const [path, make] of Object.entries(docGenerators))
  test(`${path} matches the generated text (run: node --import tsx docgen/generate.ts)`, async () =>
    assert.equal(readRepositoryFile(path), await make()));

test('describes every key', () => {
  assert.deepEqual(
    listConfigKeys()
      .filter((key) => key.description === '')
      .map((key) => key.path.join('.')),
    [],
  );
});

test('accepts the shipped example, which equals the defaults', () => {
  assert.deepEqual(omitLoadedConfigSource(parseConfigText(readRepositoryFile('etc/config.yaml'), 'etc/config.yaml')), {
    config: configSchema.parse({}),
  });
});

test('yields the defaults when every key of the shipped example is uncommented', () => {
  const keys = readRepositoryFile('etc/config.yaml').replaceAll(/^#( {2})?([a-z_]+:)/gm, '$1$2');
  assert.deepEqual(omitLoadedConfigSource(parseConfigText(keys, 'etc/config.yaml')), { config: configSchema.parse({}) });
  assert.equal(keys.match(/^ *[a-z_]+:/gm)?.length, listConfigKeys().length);
});

test('docs/notifications.md lists every receiver type with its keys, every message type and every placeholder', () => {
  const page = readRepositoryFile('docs/notifications.md');
  const section = (kind: string): string => page.split(/^### /m).find((text) => text.startsWith(`\`${kind}\``)) ?? '';
  const missing = receiverSchema.options.flatMap(({ shape }) => {
    const kind = shape.kind.value;
    const config = { receivers: { it: { kind } } };
    const keys = [
      ...listAllowedConfigKeys(['receivers', 'it'], config),
      ...(kind === 'mail' ? listAllowedConfigKeys(['receivers', 'it', 'smtp'], config) : []),
    ];
    const own = keys.filter((name) => !['kind', 'severity', 'about'].includes(name));
    return own.filter((name) => !new RegExp(`\`(smtp\\.)?${name}\``).test(section(kind))).map((name) => `${kind}: ${name}`);
  });
  const kinds = notificationKinds.filter((kind) => kind !== 'test' && !page.includes(`| \`${kind}\` |`));
  assert.deepEqual([...missing, ...kinds, ...webhookPlaceholders.filter((name) => !page.includes(`{{${name}}}`))], []);
});
