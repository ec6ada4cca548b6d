import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { releaseDatesQuery } from '../../../src/clients/apt/release-dates.ts';
import type { Query } from '../../../src/clients/core/query.ts';
import { findCommunitySupportEnd } from '../../../src/model/inventory/end-of-support.ts';
import { findMissingApkSource, findMissingDnfSource } from '../../../src/model/inventory/fix-source.ts';
import { apkIndexesQuery, apkRepositoriesQuery } from '../../../src/stages/os-patching/package-managers/apk/clients/repositories.ts';
import { dnfRepositoriesQuery } from '../../../src/stages/os-patching/package-managers/dnf/clients/advisories.ts';
import { assertProperty } from '../../support/property.ts';

function parse<T>(query: Query<T>, stdout: string): T {
  return query.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'wiki');
}

const nowMs = Date.parse('2026-06-01');

/** dnf 4 prints a time and an empty line, and dnf 5 prints seconds: 1779000000 is in May 2026, and 1760000000 in October 2025. */
for (const [title, stdout, why] of [
  ['Fedora', 'fedora filesystem 1760000000\nfedora firefox 1760000000\nupdates firefox 1779000000\nupdates kernel 1779000000\n', undefined],
  ['Fedora without updates', 'fedora kernel 1779000000\n', 'none of its repositories updates the base system'],
  ['no base system', 'mozilla firefox 1779000000\n', 'none of its repositories updates the base system'],
  ['a quiet BaseOS', 'baseos kernel 2026-03-20 08:00\n\nbaseos filesystem 2021-08-09 10:00\n\n', undefined],
  ['a DVD beside a mirror', 'baseos kernel 2026-05-20 08:00\n\nmedia kernel 2022-05-20 08:00\n\n', undefined],
  [
    'frozen updates',
    'fedora kernel 1750000000\nupdates kernel 1760000000\n',
    'its updates repository has published nothing since 2025-10-09',
  ],
  [
    'a frozen AppStream',
    'appstream firefox 2025-05-20 08:00\n\nbaseos kernel 2026-05-20 08:00\n\n',
    'its appstream repository has published nothing since 2025-05-20',
  ],
] as const)
  test(`dnf with ${title}: ${why ?? 'has its sources'}`, () =>
    assert.equal(findMissingDnfSource({ id: 'fedora' }, parse(dnfRepositoriesQuery, stdout), 'wiki', nowMs)?.why, why));

test('a repository of dnf has the time of its newest build, in either format', () => {
  const builds = fc.array(fc.tuple(fc.integer({ min: 1, max: 60_000_000 }), fc.boolean()), { minLength: 1 });
  assertProperty(
    fc.property(fc.stringMatching(/^[a-z][\w.:-]{0,20}$/), builds, (id, all) => {
      const format = (minutes: number) => new Date(minutes * 60_000).toISOString().slice(0, 16).replace('T', ' ');
      const stdout = all.map(([minutes, isText]) => `${id} glibc ${isText ? format(minutes) : minutes * 60}\n`).join('');
      assert.deepEqual(parse(dnfRepositoriesQuery, stdout), [
        { id, part: 'base', atMs: Math.max(...all.map(([minutes]) => minutes)) * 60_000 },
      ]);
    }),
  );
});

const alpine = { id: 'alpine', versionId: '3.23.2' };

for (const [title, used, stdout, why] of [
  ['the index of an earlier release', ['main'], '1700000000 main 3.22.1-r0\n1779000000 main 3.23.2-r0\n', undefined],
  ['a frozen community that it does not use', ['main'], '1779000000 main 3.23.2-r0\n1760000000 community\n', undefined],
  ['a frozen community', ['main', 'community'], '1779000000 main 3.23.2-r0\n1760000000 community\n', 'community'],
  ['a frozen main beside edge', ['main'], '1760000000 main 3.23.2-r0\n1779000000 main 3.24.0_alpha20260127-r0\n', 'main'],
] as const)
  test(`apk with ${title} ${why === undefined ? 'has its sources' : 'lacks a source'}`, () => {
    const sources = { os: alpine, repositories: used.map((name) => ({ name })), indexes: parse(apkIndexesQuery, stdout) };
    assert.equal(findMissingApkSource(sources, 'wiki', nowMs)?.why, why && `its ${why} repository has published nothing since 2025-10-09`);
  });

test('an index of apk keeps its time and branch', () =>
  assertProperty(
    fc.property(fc.nat(), fc.nat(999), fc.stringMatching(/^\.\d[\w-]{0,20}$/), (seconds, minor, rest) => {
      const expected = [{ name: 'main', branch: `3.${minor}`, atMs: seconds * 1000 }];
      assert.deepEqual(parse(apkIndexesQuery, `${seconds} main 3.${minor}${rest}\n`), expected);
    }),
  ));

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
    assert.equal(findMissingApkSource({ os: alpine, repositories, indexes: [] }, 'wiki', nowMs) === undefined, isSource);
  });

test('the oldest branch of community decides, and ends within the half-year of the next release', () => {
  assert.deepEqual(
    [['3.23', '3.22'], ['3.23'], ['3.24'], []].map((branches) => findCommunitySupportEnd(branches)?.supportEndsOn),
    ['2025-12-31', '2026-06-30', '2026-12-31', undefined],
  );
});

test('a release date keeps the name of its file, whatever the address', () =>
  assertProperty(
    fc.property(fc.stringMatching(/^[a-z0-9.:%-]{1,20}$/), fc.constantFrom('Release', 'InRelease'), (host, ending) => {
      const listName = `${host}_debian_dists_buster_updates`;
      assert.deepEqual(parse(releaseDatesQuery, `${listName}_${ending}:Date: Thu, 01 Jan 1970 00:00:01 UTC\n`), [{ listName, atMs: 1000 }]);
    }),
  ));
