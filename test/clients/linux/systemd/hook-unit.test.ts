import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { parseQueryCommandResult } from '../../../../src/clients/core/query.ts';
import { hookCompletionQuery, startHookUnitCommand } from '../../../../src/clients/linux/systemd/hook-unit.ts';

function parse(stdout: string) {
  const result = parseQueryCommandResult(hookCompletionQuery('proxroll-hook-r-1'), { exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'pve1');
  assert.ok(result.known);
  return result.value;
}

const results = [
  ['', { kind: 'interrupted' }],
  ['\nexit 0\n', { kind: 'interrupted' }],
  ['exit 0\n\n', { kind: 'exited', exitCode: 0 }],
  ['exit 75\ntimeout\n\n', { kind: 'exited', exitCode: 75 }],
  ['timeout\nexit 0\n\n', { kind: 'timed-out' }],
  ['exit 0\nflood\n\n', { kind: 'too-much-output' }],
] as const;
for (const [text, result] of results)
  test(`reads ${JSON.stringify(text)} as ${result.kind}`, () => assert.deepEqual(parse(text).result, result));

test('names each leftover process once, and keeps the last lines', () => {
  assert.deepEqual(parse('exit 0\nleft sleep\nleft sleep\nleft ssh\n\none\n\n\u001b[2Jtwo\n'), {
    result: { kind: 'exited', exitCode: 0 },
    output: ['one', '[2Jtwo'],
    leftovers: ['sleep', 'ssh'],
  });
});

test('bounds any output, and never lets it change the result', () => {
  const line = fc.oneof(fc.string({ maxLength: 400, size: 'max' }), fc.constantFrom('exit 0', 'flood', 'left x', ''));
  const property = fc.property(fc.array(line, { maxLength: 50, size: 'max' }), (lines) => {
    const { result, output, leftovers } = parse(`exit 3\n\n${lines.join('\n')}`);
    assert.deepEqual([result, leftovers], [{ kind: 'exited', exitCode: 3 }, []]);
    assert.ok(output.length <= 30 && output.every(({ length }) => length <= 300));
  });
  fc.assert(property, { seed: 1, numRuns: 50 });
});

test('escapes dollar signs in the command, but not in the environment', () => {
  const { argv } = startHookUnitCommand({ unit: 'u', command: ['/a', '${B} %n'], environment: { NAME: '$(x)' }, timeoutMs: 60_000 });
  assert.deepEqual(argv.slice(-5), ['/run/u', '1000000', '60', '/a', '$${B} %n']);
  assert.ok(argv.includes('--setenv=NAME=$(x)') && argv.includes('--setenv=HOME=/root'));
});
