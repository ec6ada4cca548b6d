import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { composeProjectsQuery } from '../../../src/clients/linux/compose-projects.ts';
import { assertProperty } from '../../support/property.ts';
import { parsed } from '../command-results.ts';

test('lists each project once, with its first file', () => {
  const lines = [
    '/opt/a|/opt/a/compose.yaml,/opt/a/extra.yaml|2.26.1',
    '/opt/a|/opt/a/compose.yaml|2.26.1',
    '/srv/my app|/srv/my app/c.yml|10.1.0',
    '/opt/büro|/opt/büro/compose.yaml|',
    '||',
    '/x|-|2.26.1',
  ];
  assert.deepEqual(parsed(composeProjectsQuery, lines.join('\n')), [
    { folder: '/opt/a', file: '/opt/a/compose.yaml' },
    { folder: '/srv/my app', file: '/srv/my app/c.yml' },
    { folder: '/opt/büro', file: '/opt/büro/compose.yaml' },
  ]);
});

test('leaves out the projects of docker-compose 1, however their file was named', () => {
  assert.deepEqual(parsed(composeProjectsQuery, '/opt/a|compose.yaml|1.29.2\n/opt/b|/opt/b/compose.yaml|1.29.2'), []);
});

test('returns no folder that could end its string in the configuration', () => {
  assertProperty(
    fc.property(fc.string(), (name) => {
      for (const { folder } of parsed(composeProjectsQuery, `/${name}|/c.yml|2.26.1`)) assert.doesNotMatch(folder, /['"\\#$\n]/);
    }),
  );
});
