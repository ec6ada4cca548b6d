import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { CommandFailedError, UnparsableOutputError } from '../../../../src/clients/core/command.ts';
import { parsed } from '../../../clients/command-results.ts';
import { assertProperty } from '../../../support/property.ts';
import { readRecording, toCommandResult } from '../../../support/recorded.ts';
import {
  dnfUpgradeArgv,
  dnfUpgradeSimulationQuery,
  dnfArchiveSizeQuery,
  type DnfTransaction,
} from '../../../../src/stages/os-patching/package-managers/dnf/clients/dnf.ts';

const query = dnfUpgradeSimulationQuery({});
const declined = { exitCode: 1, stderr: 'Operation aborted.\n' };
const read = (name: string): DnfTransaction => query.parse(toCommandResult(readRecording('guests', name)), 'x');
const list = ({ incoming }: DnfTransaction): readonly string[] =>
  incoming.map(({ name, to, origin, isDependency }) => `${name} ${to} ${origin}${isDependency ? ' (dependency)' : ''}`).sort();

for (const name of ['dnf-simulate', 'dnf-simulate-wrapped', 'dnf5-simulate'])
  test(`lists what the solver has chosen, and nothing that a lock, an exclude, a priority or a stream keeps out (${name})`, () => {
    assert.deepEqual(list(read(name)), [
      'a-package-with-a-very-long-name-that-is-wider-than-any-column-of-the-table-of-dnf 0:1.1~rc1^20260101git0123456789abcdef-1.el9 updates',
      'curl 0:8.1-1 updates',
      'docker-plugin 0:1.1-1 updates',
      'expat 0:2.5.0-5.el9 updates',
      'glibc 0:2.40-9.el9 updates',
      'kernel-core 0:5.14.0-4.el9 updates',
      'libcurl 0:8.1-1 updates',
      'newlib 0:1-1 updates (dependency)',
      'newname 0:2-1 updates',
      'nodejs 1:18.1-1.module_el9 modular',
      'openssl-libs 1:3.2.2-9.el9 updates',
      'weaklib 0:1-1 updates (dependency)',
    ]);
  });

for (const tool of ['dnf', 'dnf5']) {
  test(`reads the security updates of ${tool}`, () => {
    const names = read(`${tool}-simulate-security`).incoming.flatMap(({ name, isDependency }) => (isDependency ? [] : name));
    assert.deepEqual(names.sort(), ['curl', 'expat', 'kernel-core', 'libcurl', 'openssl-libs']);
  });

  test(`reads which updates ${tool} skips`, () => {
    const part = read(`${tool}-simulate-ignored`);
    assert.deepEqual([list(part), part.skipped], [['expat 0:2.5.0-5.el9 updates'], ['curl']]);
    assert.deepEqual(read(`${tool}-simulate-only-skipped`), { incoming: [], skipped: ['needy'] });
    assert.deepEqual(read(`${tool}-simulate-nothing`), { incoming: [], skipped: [] });
  });

  test(`does not take a failure of ${tool} for a declined upgrade, although both exit with 1`, () => {
    assert.throws(() => read(`${tool}-simulate-conflict`), /docker-ce-3:27.* is filtered out/);
    assert.throws(() => read(`${tool}-simulate-unreachable`), CommandFailedError);
  });

  test(`refuses a table of ${tool} that is cut short anywhere`, () => {
    const { stdout } = readRecording('guests', `${tool}-simulate`);
    assertProperty(
      fc.property(fc.nat(stdout.indexOf('Transaction Summary')), (length) => {
        assert.throws(() => parsed(query, stdout.slice(0, length), declined), UnparsableOutputError);
      }),
    );
  });
}

test('reads any number of rows, wherever they are wrapped', () => {
  const gap = fc.constantFrom(' ', '    ', '\n        ');
  const row = fc.tuple(fc.stringMatching(/^[a-z][\w.+-]{0,90}$/), fc.tuple(gap, gap, gap, gap));
  assertProperty(
    fc.property(fc.uniqueArray(row, { selector: ([name]) => name, minLength: 1, maxLength: 300 }), (rows) => {
      const lines = rows.map(([name, [a, b, c, d]]) => ` ${name}${a}noarch${b}2-1${c}updates${d}5 k\n`);
      const { incoming } = parsed(query, ` Package Arch\nUpgrading:\n${lines.join('')}\nTransaction Summary\n`, declined);
      assert.deepEqual(
        incoming.map(({ name, to }) => `${name} ${to}`),
        rows.map(([name]) => `${name} 0:2-1`),
      );
    }),
  );
});

test('ignores the module streams that dnf enables, and refuses a heading that it does not know', () => {
  const table = (section: string): string => ` Package Arch\nUpgrading:\n a noarch 2-1 updates 5 k\n${section}\nTransaction Summary\n`;
  assert.equal(parsed(query, table('Enabling module streams:\n perl  5.26\n'), declined).incoming.length, 1);
  assert.throws(() => parsed(query, table('Swapping:\n b noarch 2-1 updates 5 k\n'), declined), /a heading/);
});

test('names no version to dnf, because that would override priorities', () => {
  assert.deepEqual(dnfUpgradeArgv({}), ['dnf', '-y', '--setopt=exit_on_lock=1', 'upgrade']);
  assert.deepEqual(dnfUpgradeArgv({ ignored: ['zlib'], chosen: ['expat'] }), [
    'dnf',
    '-y',
    '--setopt=exit_on_lock=1',
    '--nobest',
    '--exclude=zlib',
    'upgrade',
    'expat',
  ]);
});

for (const name of ['dnf-simulate', 'dnf5-simulate'])
  test(`reads the size of the packages (${name})`, () => {
    assert.equal(dnfArchiveSizeQuery({}).parse(toCommandResult(readRecording('guests', name)), 'x'), 72_704);
  });

test('reads the size of a download in any unit of dnf 4, and refuses a summary without one', () => {
  const result = toCommandResult(readRecording('guests', 'dnf-simulate'));
  const readSize = (line: string): number =>
    dnfArchiveSizeQuery({}).parse({ ...result, stdout: result.stdout.replace('Total size: 71 k', line) }, 'x');
  assert.deepEqual(
    ['512  ', '1.5 M', '2 G'].map((size) => readSize(`Total download size: ${size}`)),
    [512, 1_572_864, 2_147_483_648],
  );
  assert.throws(() => readSize(''), UnparsableOutputError);
});
