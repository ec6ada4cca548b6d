import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { releaseDatesQuery } from '../../../src/clients/apt/release-dates.ts';
import type { Query } from '../../../src/clients/core/query.ts';
import { findCommunitySupportEnd } from '../../../src/model/inventory/end-of-support.ts';
import { findMissingApkSource, findMissingDnfSource } from '../../../src/model/inventory/fix-source.ts';
import { apkRepositoriesQuery } from '../../../src/stages/os-patching/package-managers/apk/clients/repositories.ts';
import { dnfBaseRepositoriesQuery } from '../../../src/stages/os-patching/package-managers/dnf/clients/advisories.ts';
import { assertProperty } from '../../support/property.ts';

function parse<T>(query: Query<T>, stdout: string): T {
  return query.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'wiki');
}

test('dnf needs a repository of the base system that still changes', () => {
  const judge = (stdout: string, hasAdvisories: boolean) =>
    findMissingDnfSource({ os: { id: 'fedora' }, baseRepositories: parse(dnfBaseRepositoriesQuery, stdout), hasAdvisories }, 'wiki')?.why;
  const why = 'none of its repositories updates the base system';
  assert.deepEqual(
    [judge('fedora\n', true), judge('baseos\n\n', false), judge('fedora\n', false), judge('', true)],
    [undefined, undefined, why, why],
  );
});

for (const [place, isSource] of [
  ['https://dl-cdn.alpinelinux.org/alpine/v3.23/main', true],
  ['http://192.0.2.5:3142/alpine/v3.23/main/', true],
  ['https://mirror.example.org/alpine/v3.23/main/x86_64/APKINDEX.tar.gz', true],
  ['https://mirror.example.org/alpine/latest-stable/main', true],
  ['https://mirror.example.org/alpine/edge/main', true],
  ['@edge https://mirror.example.org/alpine/edge/main', false],
  ['https://mirror.example.org/alpine/v3.9/main', false],
  ['/media/cdrom/apks', false],
] as const)
  test(`${place} is ${isSource ? 'a' : 'no'} source of fixes for Alpine 3.23`, () => {
    const repositories = parse(apkRepositoriesQuery, `musl policy:\n  1.2.5-r21:\n    lib/apk/db/installed\n    ${place}\n`);
    assert.equal(findMissingApkSource({ id: 'alpine', versionId: '3.23.2' }, repositories, 'wiki') === undefined, isSource);
  });

test('the oldest branch of community decides, and ends within the half-year of the next release', () => {
  assert.deepEqual(
    [['3.23', '3.22'], ['3.23'], ['3.24'], []].map((branches) => findCommunitySupportEnd(branches)?.supportEndsOn),
    ['2025-12-31', '2026-06-30', '2026-12-31', undefined],
  );
});

test('a release date keeps its suite and origin, whatever the address', () => {
  const word = fc.stringMatching(/^[a-z0-9.:%-]{1,20}$/);
  assertProperty(
    fc.property(word, word, fc.constantFrom('Release', 'InRelease'), (host, origin, name) => {
      const file = `${host}_debian_dists_buster_updates_${name}`;
      assert.deepEqual(parse(releaseDatesQuery, `${file}:Date: Thu, 01 Jan 1970 00:00:01 UTC\n${file}:Origin: ${origin}\n`), [
        { suite: 'buster/updates', origin, atMs: 1000 },
      ]);
    }),
  );
});
