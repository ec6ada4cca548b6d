/** Runs the check of registries with a real shell and curl, and feeds the parsers what scripts and machines may print. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { execa } from 'execa';
import * as fc from 'fast-check';
import { installedApplicationsQuery } from '../../src/stages/os-patching/applications/clients/installed.ts';
import { imageDigestsQuery, parseImageTag } from '../../src/stages/os-patching/applications/clients/registry.ts';
import { parseReleaseChecks } from '../../src/stages/os-patching/applications/clients/releases.ts';
import { describeInstalled } from '../../src/stages/os-patching/applications/find-applications.ts';
import { formatRecipeCall } from '../../src/stages/os-patching/applications/selection.ts';
import { findRecipeCall } from '../../src/model/recipes/update-setting.ts';

const digest = `sha256:${'ab'.repeat(32)}`;
const seeded = { seed: 1, numRuns: 300 };

test('asks a registry only with HEAD and an anonymous token, and not again once it limits requests', async (context) => {
  const requests: string[] = [];
  const server = createServer(({ method, url = '', headers }, response) => {
    requests.push(`${method} ${url}`);
    const challenge = `Bearer realm="http://${registry}/token",service="lab",scope="repository:wiki:pull"`;
    if (url.startsWith('/token')) response.end('{"token": "t0k", "expires_in": 300}');
    else if (url.includes('busy')) response.writeHead(429).end();
    else if (headers.authorization === 'Bearer t0k') response.writeHead(200, { 'Docker-Content-Digest': digest }).end();
    else response.writeHead(401, { 'WWW-Authenticate': challenge }).end();
  }).listen(0, '127.0.0.1');
  context.after(() => void server.close());
  await once(server, 'listening');
  const registry = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const query = imageDigestsQuery(['wiki', 'busy', 'notes'].map((repository) => ({ registry, repository, tag: '1' })));
  const [program, ...words] = query.command.argv;
  const { stdout } = await execa(program, words, { env: { PATH: '/usr/bin:/bin' }, extendEnv: false });
  assert.deepEqual(query.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'apps'), [
    { status: '200', digest },
    { status: '429', digest: undefined },
    { status: '429', digest: undefined },
  ]);
  assert.deepEqual(
    requests.map((request) => request.toLowerCase()),
    [
      'head /v2/wiki/manifests/1',
      'get /token?service=lab&scope=repository%3awiki%3apull',
      'head /v2/wiki/manifests/1',
      'head /v2/busy/manifests/1',
    ],
  );
});

for (const [image, expected] of [
  ['redis', 'registry-1.docker.io library/redis latest'],
  ['docker.io/valkey/valkey:8-alpine', 'registry-1.docker.io valkey/valkey 8-alpine'],
  ['ghcr.io/example/photos/server:v2', 'ghcr.io example/photos/server v2'],
  ['localhost:5000/wiki', 'localhost:5000 wiki latest'],
  [`redis:7@${digest}`, ''],
  [digest, ''],
] as const)
  test(`reads the image ${image.slice(0, 40)}`, () => assert.equal(Object.values(parseImageTag(image) ?? {}).join(' '), expected));

const latest = (prefix: string) => ({ latestUrl: 'https://github.com/example/wiki/releases/latest', prefix });
for (const [title, script, release] of [
  ['the newest release', 'if check_for_gh_release "My Wiki" "example/wiki"; then', latest('')],
  ['a series', 'check_for_gh_release "mywiki" "example/wiki" "" "" "v4." && due=true', latest('v4.')],
  [
    'a pinned release',
    'RELEASE="v2.1" # tested\nif check_for_gh_release "mywiki" "example/wiki" "${RELEASE}" "why; see #1"; then',
    { pinned: 'v2.1' },
  ],
  ['a pin that depends on a condition', 'R="v1"\nR="v2"\nif check_for_gh_release "mywiki" "example/wiki" "$R"; then', undefined],
  ['a computed series', 'if check_for_gh_release "mywiki" "example/wiki" "" "" "$(cut -d. -f1 ~/.mywiki)."; then', undefined],
  ['prereleases', 'if GH_INCLUDE_PRERELEASE=1 check_for_gh_release "mywiki" "example/wiki"; then', undefined],
  ['a branch', '# check_for_gh_release "old" "example/old"\nif check_for_gh_branch "mywiki" "example/wiki"; then', undefined],
] as const)
  test(`reads the check of a script for ${title}`, () =>
    assert.deepEqual(parseReleaseChecks(script.split('\n')), [{ file: '.mywiki', ...(release && { release }) }]));

test("no script makes a check read another file than a version file in root's home, or ask another server than a forge", () => {
  const word = fc.oneof(fc.string(), fc.constantFrom('../etc/shadow', './x', 'a/b', 'a/b?c', 'wiki', '$A', ''));
  const line = fc.array(word, { maxLength: 5 }).map((words) => `check_for_gh_release ${words.map((one) => `"${one}"`).join(' ')}`);
  const isSafe = (lines: readonly string[]): boolean =>
    parseReleaseChecks(lines).every(
      ({ file, release }) =>
        !/\/|^\.\./.test(file) && (release === undefined || 'pinned' in release || new URL(release.latestUrl).host === 'github.com'),
    );
  fc.assert(fc.property(fc.array(line), isSafe), seeded);
});

test('any folder of a project reaches its recipe unchanged, or the project is named as unsupported', () => {
  const check = (name: string): void => {
    const folder = `/${name.replaceAll(/[|\n\r]/g, '')}x`;
    const stdout = `container|wiki|${folder}|/c.yaml|2.26.1|wiki|${digest}\nfile|/c.yaml\nend\n`;
    const [project] = describeInstalled(installedApplicationsQuery.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'apps'));
    assert.ok(project !== undefined);
    if (project.unsupported === undefined)
      assert.deepEqual(findRecipeCall(formatRecipeCall(project))?.arguments, ['--only', 'wiki', folder]);
  };
  fc.assert(fc.property(fc.oneof(fc.string(), fc.string({ unit: 'binary' })), check), seeded);
});
