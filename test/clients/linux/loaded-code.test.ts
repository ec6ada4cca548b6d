import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { CommandFailedError } from '../../../src/clients/core/command.ts';
import { changedServiceFilesQuery, loadedFilesQuery } from '../../../src/clients/linux/loaded-code.ts';
import { assertProperty } from '../../support/property.ts';
import { parsed } from '../command-results.ts';

const header = '1800000000.000000000 90000\n';

test('dates each file by the ticks since its process started, and counts only files of the system as replaced', () => {
  assert.deepEqual(parsed(loadedFilesQuery, `${header}89900 /usr/bin/perl\n0 /usr/lib/libz.so.1 (deleted)\n0 /tmp/php1 (deleted)\n`), {
    replaced: ['/usr/lib/libz.so.1'],
    files: [
      { path: '/usr/bin/perl', sinceMs: 1_799_999_999_000 },
      { path: '/usr/lib/libz.so.1', sinceMs: 1_799_999_100_000 },
      { path: '/tmp/php1', sinceMs: 1_799_999_100_000 },
    ],
  });
});

test('tolerates a process that has exited, but not one that cannot be read', () => {
  assert.deepEqual(parsed(loadedFilesQuery, header, { stderr: 'cat: /proc/7/stat: No such file or directory\n' }).files, []);
  assert.throws(() => parsed(loadedFilesQuery, header, { stderr: 'grep: /proc/7/maps: Permission denied\n' }), CommandFailedError);
});

test('reads any file name, however far the ticks are shifted', () => {
  assertProperty(
    fc.property(fc.string(), fc.nat(), (name, ticks) => {
      const { files } = parsed(loadedFilesQuery, `1800000000.000000000 ${ticks + 100}\n${ticks} /opt/${name} (deleted)\n`);
      assert.deepEqual(files, [{ path: `/opt/${name}`, sinceMs: 1_799_999_999_000 }]);
    }),
  );
});

test('lists a script only if it is younger than its service', () => {
  assertProperty(
    fc.property(fc.stringMatching(/^[\w /-]{1,40}$/), (name) => {
      const lines = [`0 1799999100.5 /new/${name}.js`, `0 1799999099.5 /old/${name}.js`];
      assert.deepEqual(parsed(changedServiceFilesQuery, header + lines.join('\n')), [`/new/${name}.js`]);
    }),
  );
});
