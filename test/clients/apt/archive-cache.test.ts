import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { cachedArchivesQuery, deleteArchivesCommand, keepsDownloadsQuery } from '../../../src/clients/apt/archive-cache.ts';
import { assertProperty } from '../../support/property.ts';
import { parsed } from '../command-results.ts';

test("reads an archive's package, version and size", () => {
  const [names, versions] = [fc.stringMatching(/^[a-z][a-z\d+.-]{1,20}$/), fc.stringMatching(/^\d[a-z\d+.~-]{0,20}$/)];
  assertProperty(
    fc.property(names, versions, fc.nat(), (name, version, sizeBytes) => {
      const file = `${name}_2%3a${version}_amd64.deb`;
      assert.deepEqual(parsed(cachedArchivesQuery, `${file}\t${sizeBytes}\n`), [{ file, name, version: `2:${version}`, sizeBytes }]);
    }),
  );
});

test('neither lists nor deletes a file that apt has not named', () => {
  for (const file of ['driver.deb', '../a_1_all.deb', 'my copy_1_all.deb']) {
    assert.deepEqual(parsed(cachedArchivesQuery, `${file}\t5\n`), []);
    assert.throws(() => deleteArchivesCommand([file]), /not the name of an archive/);
  }
});

test("distinguishes apt's default from the decision to keep downloads", () => {
  const byDefault = 'Binary::apt::APT::Keep-Downloaded-Packages "0";\n';
  assert.equal(parsed(keepsDownloadsQuery, byDefault), false);
  assert.equal(parsed(keepsDownloadsQuery, `APT::Keep-Downloaded-Packages "true";\n${byDefault}`), true);
  assert.equal(parsed(keepsDownloadsQuery, 'Binary::apt::APT::Keep-Downloaded-Packages "1";\n'), true);
});
