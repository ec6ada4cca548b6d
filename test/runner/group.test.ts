import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { root } from './durations.ts';

for (const [kind, statement] of [
  ['an uncaught error', "setTimeout(() => { throw new Error('planted'); })"],
  ['an unhandled rejection', "Promise.reject(new Error('planted'))"],
])
  test(`${kind} fails a group whose test would wait forever`, (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'proxroll-group-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const [file, program] = [join(folder, 'waits.mjs'), join(folder, 'group.mjs')];
    writeFileSync(
      file,
      `import { test } from 'node:test';
test('waits', () => new Promise(() => { setInterval(() => {}, 1000); ${statement}; }));`,
    );
    writeFileSync(
      program,
      `import { runTestGroup } from ${JSON.stringify(new URL('group.ts', import.meta.url))};
runTestGroup([${JSON.stringify(relative(root, file))}], '/dev/null');`,
    );
    const options = { cwd: root, env: {}, encoding: 'utf8', timeout: 300_000 } as const;
    const { status, stderr } = spawnSync(process.execPath, ['--import', './test/plain.mjs', program], options);
    assert.equal(status, 1);
    assert.match(stderr, /An uncaught error has ended this group of tests.*Error: planted/);
  });
