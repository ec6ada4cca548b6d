/** The files in `refresh-logs` are the output of `apt-get -q --error-on=any update` of apt 2.6.1, with two local repositories. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { findBrokenRepositories } from '../../../src/clients/apt/broken-repositories.ts';
import { assertProperty } from '../../support/property.ts';

const readLog = (name: string): string => readFileSync(new URL(`refresh-logs/${name}.txt`, import.meta.url), 'utf8');

for (const name of ['expired-key', 'unknown-key', 'removed', 'expired-release', 'damaged-index'])
  test(`names the one broken repository: ${name}`, () => {
    assert.deepEqual(findBrokenRepositories(readLog(name)), { names: ['http://127.0.0.1:38471/vendor stable'], areOthersRefreshed: true });
  });

test('names the field that a repository has changed', () => {
  const repository = 'http://127.0.0.1:38471/vendor stable';
  assert.deepEqual(findBrokenRepositories(readLog('renamed')), {
    names: [repository],
    areOthersRefreshed: true,
    renamed: { repository, field: 'Label' },
  });
});

test('notices that no repository was refreshed', () => {
  assert.equal(findBrokenRepositories(readLog('all-unreachable'))?.areOthersRefreshed, false);
});

test('blames no repository for a fault of the machine', () => {
  assert.equal(findBrokenRepositories(readLog('malformed-source')), undefined);
  for (const line of ['E: The package lists or status file could not be parsed or opened.', '  write (28: No space left on device)'])
    assert.equal(findBrokenRepositories(`${readLog('expired-key')}${line}\n`), undefined);
});

test('names any repository without its password, whatever the reason says', () => {
  assertProperty(
    fc.property(fc.domain(), fc.string(), (host, reason) => {
      const log = `Get:1 https://me:secret@${host} stable InRelease\nErr:1 https://me:secret@${host} stable/main amd64 Packages\n  ${reason}`;
      assert.deepEqual(findBrokenRepositories(log), { names: [`https://${host} stable`], areOthersRefreshed: false });
    }),
  );
});
