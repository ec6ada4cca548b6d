/** The package phase of `./build.sh test slow` runs these tests. Its arguments are an npm prefix with proxroll installed, and the Debian package. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { createTemporaryNode, listFilesBelow } from '../cli/temporary-node.ts';

const [prefix = '', deb = ''] = process.argv.slice(2);
const command = join(prefix, 'bin/proxroll');
const packageFolder = join(prefix, 'lib/node_modules/proxroll');

test('the demo of the npm package runs outside the checkout', () => {
  assert.match(execFileSync(command, ['demo', '--speed', '0', '--json'], { cwd: '/', encoding: 'utf8', stdio: 'pipe' }), /"finished"/);
});

test('the npm package has the JSON Schemas, and its demo matches its own', () => {
  const readSchema = (name: string) =>
    JSON.parse(readFileSync(join(packageFolder, `dist/schemas/${name}.schema.json`), 'utf8')) as { title: string };
  assert.equal(readSchema('config').title, 'proxroll configuration');
  const output = execFileSync(command, ['demo', '--speed', '0', '--json'], { cwd: '/', encoding: 'utf8', stdio: 'pipe' });
  assert.equal(new Ajv2020().validate(readSchema('demo'), JSON.parse(output)), true);
});

test('the web demo of the npm package serves its page outside the checkout', async (t) => {
  const demo = spawn(command, ['demo', '--web'], { cwd: '/', stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => demo.kill());
  const output = String(await Promise.race([once(demo.stdout, 'data'), once(demo, 'exit')]));
  const response = await fetch(/http:\S+/.exec(output)?.[0] ?? assert.fail(output));
  assert.equal(response.status, 200);
  assert.match(await response.text(), /<html/);
});

test('service install creates the same files as the Debian package, apart from the program, the documents and lintian', async (t) => {
  const node = createTemporaryNode(t, packageFolder);
  await node.installer.install();
  const extracted = join(prefix, 'deb');
  execFileSync('dpkg-deb', ['--extract', deb, extracted]);
  const describeFiles = (root: string) =>
    Object.fromEntries(
      listFilesBelow(root)
        .filter((path) => !/^usr\/share\/(proxroll\/\w+\.[cm]?js$|lintian\/|doc\/proxroll\/(?!examples\/))/.test(path))
        .map((path) => {
          const content = readFileSync(join(root, path));
          const text = String(path.endsWith('.gz') ? gunzipSync(content) : content)
            .replace('# Installed by "proxroll service install".\n', '')
            .replaceAll(`/usr/bin/node ${packageFolder}/dist/proxroll.mjs`, '/usr/bin/proxroll');
          // Debian 12's debhelper installs units below /lib, which is a link to /usr/lib.
          return [path.replace(/^lib\//, 'usr/lib/'), { text, mode: statSync(join(root, path)).mode }];
        }),
    );
  assert.deepEqual(describeFiles(node.root), describeFiles(extracted));
});

for (const [noColor, hasColour] of [
  [undefined, true],
  ['1', false],
] as const)
  test(`./build.sh demo has ${hasColour ? 'colour in a terminal' : 'no colour if the user sets NO_COLOR'}`, () => {
    // `script` runs the command in a pseudo-terminal.
    const output = execFileSync('script', ['--quiet', '--return', '--command', './build.sh demo --speed 0', '/dev/null'], {
      env: { ...process.env, TERM: 'xterm', NO_COLOR: noColor },
      encoding: 'utf8',
      maxBuffer: 64 * 1024 ** 2,
    });
    assert.equal(output.includes('\u001b[32m'), hasColour);
  });
