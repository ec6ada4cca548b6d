import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolvedPathQuery } from '../../../src/clients/linux/namei.ts';
import { parseQueryCommandResult } from '../../../src/clients/core/query.ts';

const parse = (exitCode: number, ...lines: readonly string[]) =>
  parseQueryCommandResult(resolvedPathQuery('/x'), { exitCode, stdout: `${lines.join('\n')}\n`, stderr: '', tookMs: 0 }, 'pve1');

test('follows relative and absolute symbolic links to the real folders', () => {
  const result = parse(
    0,
    'f: /bin/my hook',
    'drwxr-xr-x root root /',
    'lrwxrwxrwx root root bin -> usr/bin',
    'drwxr-xr-x root root   usr',
    'drwxr-xr-x root root   bin',
    'lrwxrwxrwx root root my hook -> /home/../opt/a',
    'drwxr-xr-x root root   /',
    'drwxr-xr-x ann  ann    home',
    'drwxr-xr-x root root   ..',
    'drwxr-xr-x root root   opt',
    '-rwxr-xr-x root root   a',
  );
  assert.ok(result.known);
  assert.deepEqual(
    result.value.components.map(({ path, owner }) => `${path} ${owner}`),
    [
      '/ root',
      '/bin root',
      '/usr root',
      '/usr/bin root',
      '/usr/bin/my hook root',
      '/ root',
      '/home ann',
      '/ root',
      '/opt root',
      '/opt/a root',
    ],
  );
});

test('reports why a path ends early', () => {
  assert.deepEqual(parse(1, 'f: /nope/x', 'drwxr-xr-x root root /', '                     nope - No such file or directory'), {
    known: true,
    value: { components: [{ path: '/', mode: 'drwxr-xr-x', owner: 'root' }], error: 'No such file or directory' },
  });
});

test('rejects output that it does not understand', () => {
  assert.equal(parse(127, '').known, false);
  assert.equal(parse(0, 'f: /x', 'drwxr-xr-x root root /', 'something else').known, false);
});
