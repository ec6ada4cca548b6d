import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { composeProjectsQuery } from '../../../src/clients/linux/compose-projects.ts';
import { assertProperty } from '../../support/property.ts';
import { parsed } from '../command-results.ts';

test('lists each project once, with its first file', () => {
  const lines = [
    '/opt/a|/opt/a/compose.yaml,/opt/a/extra.yaml',
    '/opt/a|/opt/a/compose.yaml',
    '/srv/my app|/srv/my app/c.yml',
    '|',
    '/x|-',
  ];
  assert.deepEqual(parsed(composeProjectsQuery, lines.join('\n')), [
    { folder: '/opt/a', file: '/opt/a/compose.yaml' },
    { folder: '/srv/my app', file: '/srv/my app/c.yml' },
  ]);
});

test('returns no folder that could end its string in the configuration', () => {
  assertProperty(
    fc.property(fc.string(), (name) => {
      for (const { folder } of parsed(composeProjectsQuery, `/${name}|/c.yml`)) assert.doesNotMatch(folder, /['"\\#$\n]/);
    }),
  );
});
