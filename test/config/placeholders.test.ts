import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listPlaceholderUses } from '../../src/config/placeholders.ts';

for (const [value, expected] of [
  [{ topic: 'TOPIC' }, ['topic TOPIC']],
  [{ topic: { env: 'TOPIC' } }, []],
  [{ update: 'recipe:docker-compose FOLDER' }, ['update FOLDER']],
  [{ update: 'recipe:docker-compose /opt/FOLDER' }, []],
  [{ patch: { 'tag:NAME': 'never', 'tag:NAMES': 'never' } }, ['patch.tag:NAME NAME']],
  [{ targets: ['pool:NAME'] }, ['targets NAME']],
] as const)
  test(`finds ${expected.length} placeholders in ${JSON.stringify(value)}`, () => {
    assert.deepEqual(
      listPlaceholderUses(value).map(({ path, placeholder }) => `${path.join('.')} ${placeholder}`),
      expected,
    );
  });
