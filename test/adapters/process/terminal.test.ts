import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { promptUser } from '../../../src/adapters/process/terminal.ts';

function streams(stderrIsTerminal: boolean) {
  const stdin = new PassThrough();
  const stdout = Object.assign(new PassThrough(), { isTTY: true });
  const stderr = Object.assign(new PassThrough(), { isTTY: stderrIsTerminal });
  return { stdin, stdout, stderr };
}

const written = (stream: PassThrough) => stripVTControlCharacters((stream.read() as Buffer | null)?.toString() ?? '');

test('shows a prompt on the terminal even when stderr is redirected', async () => {
  for (const isTerminal of [true, false]) {
    const at = streams(isTerminal);
    at.stdin.write('y\n');
    assert.equal(await promptUser('Start? ', at), 'y');
    assert.deepEqual([written(at.stderr), written(at.stdout)], isTerminal ? ['Start? y\r\n', ''] : ['', 'Start? y\r\n']);
  }
});

test('treats the end of input as no answer and ends the prompt line', async () => {
  const at = streams(true);
  at.stdin.end();
  assert.equal(await promptUser('Start? ', at), undefined);
  assert.equal(written(at.stderr), 'Start? \n');
});
