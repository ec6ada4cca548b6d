import assert from 'node:assert/strict';
import { fstatSync, openSync } from 'node:fs';
import { test } from 'node:test';
import { createSystemClock } from '../../src/adapters/process/system-clock.ts';
import { createCommandLogger } from '../../src/logging/debug-log.ts';
import { isConnectedToJournald } from '../../src/logging/journald.ts';
import { createLogger, type Logger, type LoggerOptions } from '../../src/logging/logger.ts';
import { createRedactor } from '../../src/model/secrets/redact.ts';

const clock = { ...createSystemClock(), now: () => Date.UTC(2026, 0, 4, 4, 0, 1, 250) };

function log(options: Partial<LoggerOptions> = {}): { readonly log: Logger; readonly lines: string[] } {
  const lines: string[] = [];
  const write = (line: string): unknown => lines.push(line);
  return { log: createLogger({ clock, level: 'info', journal: true, write, redact: createRedactor([]), ...options }), lines };
}

test('each level carries the priority that journalctl selects by', () => {
  const { log: one, lines } = log({ level: 'debug' });
  one.fatal('f');
  one.error('e');
  one.warn('w');
  one.info('i');
  one.debug('d');
  assert.deepEqual(lines, ['<2>f\n', '<3>e\n', '<4>w\n', '<6>i\n', '<7>d\n']);
});

test('formats a line as the message and its fields, with child logger fields first', () => {
  const { log: one, lines } = log();
  one
    .child({ run: 'r1' })
    .info({ host: 'pve2', tookMs: 12.345, text: 'two words', none: undefined, list: ['a', 1] }, 'guest 101 has moved');
  assert.deepEqual(lines, ['<6>guest 101 has moved (run=r1 host=pve2 tookMs=12 text="two words" list=["a",1])\n']);
});

test('logs the message of an error and its causes, without a stack', () => {
  const { log: one, lines } = log();
  one.error({ err: new Error('pve2 does not answer', { cause: new Error('ECONNRESET') }) }, 'the run has ended');
  assert.deepEqual(lines, ['<3>the run has ended: pve2 does not answer: ECONNRESET\n']);
});

test('foreign text stays in its line and cannot move the cursor', () => {
  const { log: one, lines } = log();
  one.warn({ evidence: 'a\n<0>b' }, 'first\r\n<0>second \u001b[2J');
  assert.deepEqual(lines, ['<4>first / <0>second \\u001b[2J (evidence="a\\n<0>b")\n']);
});

test('outside the journal a line begins with time and level instead', () => {
  const { log: one, lines } = log({ journal: false });
  one.warn('w');
  assert.deepEqual(lines, ['2026-01-04T04:00:01.250Z warning w\n']);
});

test('only debug shows every command, with duration and exit code', () => {
  const quiet = log();
  const loud = log({ level: 'debug' });
  for (const { log: one } of [quiet, loud]) {
    const note = createCommandLogger(one);
    note({ host: 'pve2', argv: ['sh', '-c', 'echo it'], tookMs: 12.7, outcome: { kind: 'answered', exitCode: 3 } });
    note({ host: 'pve2', argv: ['true'], tookMs: 5, outcome: { kind: 'failed', why: 'no-answer' } });
  }
  assert.deepEqual(quiet.lines, []);
  assert.deepEqual(loud.lines, [
    "<7>command (host=pve2 argv=`sh -c 'echo it'` tookMs=13 exitCode=3)\n",
    '<7>command without an answer (host=pve2 argv=`true` tookMs=5 why=no-answer)\n',
  ]);
});

test('redacts a secret from every line, whatever its source', () => {
  const secrets = ['p"w\\d', "it's", 'a b&c', 'two\nlines', 'x', ''];
  const { log: one, lines } = log({ redact: createRedactor(secrets.slice(0, 4).concat('')) });
  one.info(
    { deep: { list: ['say p"w\\d'] }, argv: ['echo', "it's"], url: `https://host/?t=${encodeURIComponent('a b&c')}` },
    'two\nlines and a b&c',
  );
  one.error({ err: new Error('it\'s p"w\\d') }, 'failed');
  assert.deepEqual(lines, [
    '<6>[secret] and [secret] (deep={"list":["say [secret]"]} argv=`echo \'[secret]\'` url="https://host/?t=[secret]")\n',
    '<3>failed: [secret] [secret]\n',
  ]);
});

test('hides a field that is named like a secret, even if its value is not a known secret', () => {
  const { log: one, lines } = log();
  one.info({ token: 'tk_1', login: { user: 'root', password: 'hunter2' } }, 'logged in');
  assert.deepEqual(lines, ['<6>logged in (token=[secret] login={"user":"root","password":"[secret]"})\n']);
});

test('does not treat percent signs in a message as placeholders', () => {
  const { log: one, lines } = log();
  one.warn('100%% of %s');
  assert.deepEqual(lines, ['<4>100%% of %s\n']);
});

test('fully redacts a secret that contains another secret', () => {
  assert.equal(createRedactor(['abc', 'abcdef'])('abcdef abc'), '[secret] [secret]');
});

test('output is the journal only when the descriptor is the one systemd named', () => {
  const { dev, ino } = fstatSync(1, { bigint: true });
  assert.equal(isConnectedToJournald(`${dev}:${ino}`, 1), true);
  const other = openSync(new URL(import.meta.url), 'r');
  assert.equal(isConnectedToJournald(`${dev}:${ino}`, other), false);
  assert.equal(isConnectedToJournald(undefined, 1), false);
});
