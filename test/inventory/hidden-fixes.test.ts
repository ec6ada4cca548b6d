/** Runs the scripts for dnf and apk with the real shell. The output of dnf is shortened from that of 4.14 on a test repository. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import type { Query } from '../../src/clients/core/query.ts';
import { selectDnfFixes } from '../../src/model/packages/dnf-fixes.ts';
import { apkChangeTimesQuery, apkChangeTimesScript } from '../../src/stages/os-patching/package-managers/apk/clients/change-times.ts';
import { dnfSecurityAdvisoriesQuery } from '../../src/stages/os-patching/package-managers/dnf/clients/advisories.ts';
import { dnfStreamBuildsQuery } from '../../src/stages/os-patching/package-managers/dnf/clients/module-streams.ts';

const parse = <T>(query: Query<T>, stdout: string): T => query.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'pve1');
const runScript = (script: string): string => execFileSync('sh', ['-c', script], { encoding: 'utf8' });
const [old, fixed] = ['1:18.1-1.module+el8.8.0+10+aa', '1:18.2-1.module+el8.9.0+11+bb'];

for (const [what, version, marks, advised, expected] of [
  ['a locked fix of its stream', old, '[e] [a]', [fixed], [[fixed], []]],
  ['a stream that is no longer enabled', old, '', [], [[], [fixed]]],
  ['an ordinary update of its stream', old, '[e] [a]', [], [[], []]],
  ['the fixes of other variants', fixed, '[e] [a]', ['1:19.0-1.el8', '1:20.2-1.module+el8.9.0+12+cc'], [[], []]],
  ['a fix that raises the epoch', '0:18.1-1.el8', '[e] [a]', ['1:18.1-2.el8'], [['1:18.1-2.el8'], []]],
  ["another vendor's newer version", '0:22.1-1.el8', '[e] [a]', ['1:18.1-2.el8'], [[], []]],
  ['another build of the same release', '1:18.2-1.module+el8.9.0+11+ab', '[e] [a]', [fixed], [[], []]],
] as const)
  test(`judges a package of dnf with ${what}`, () => {
    const info = [old, fixed].map(
      (one) => `Name             : nodejs\nStream           : 18 ${marks}\nArtifacts        : nodejs-${one}.noarch\n`,
    );
    const programs = `rpm() { echo label:nodejs:nodejs:18:5:abc; }; dnf() { echo '${info.join('\n')}'; }`;
    const { keptBack, pinned } = selectDnfFixes({
      fixes: parse(dnfSecurityAdvisoriesQuery, advised.map((one) => `  TEST-2026:1006 Important/Sec. nodejs-${one}.noarch\n`).join('')),
      streamBuilds: parse(dnfStreamBuildsQuery, runScript(`${programs}; ${dnfStreamBuildsQuery.command.argv[2]}`)),
      packages: [{ name: 'nodejs', version, installedAtS: 0 }],
      offered: new Set(),
      bootedAtS: 1,
    });
    assert.deepEqual([keptBack.map(({ to }) => to), pinned.map(({ to }) => to)], expected);
  });

test("finds the packages of apk that have scripts in an interpreter's library", (context) => {
  const root = mkdtempSync(`${tmpdir()}/proxroll-apk-test-`);
  context.after(() => rmSync(root, { recursive: true }));
  for (const folder of ['lib/apk/db', 'usr/lib/python3.12', 'usr/share/gdb']) {
    mkdirSync(`${root}/${folder}`, { recursive: true });
    for (const file of ['a.py', 'b.py']) writeFileSync(`${root}/${folder}/${file}`, '');
  }
  const packages = [
    'P:fail2ban F:etc R:a F:usr/lib/python3.12 R:a.py R:b.py',
    'P:gdb F:usr/share/gdb R:a.py',
    'P:gone F:usr/lib/perl5 R:a.pm',
  ];
  writeFileSync(`${root}/lib/apk/db/installed`, packages.join('\n\n').replaceAll(' ', '\n'));
  const { scripts } = parse(apkChangeTimesQuery, runScript(apkChangeTimesScript.replace('cd /', `cd ${root}`)));
  assert.deepEqual(
    scripts.map(({ name, language }) => `${name} ${language}`),
    ['fail2ban python'],
  );
});
