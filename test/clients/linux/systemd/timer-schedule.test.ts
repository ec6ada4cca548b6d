import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readNextTimerStart } from '../../../../src/clients/linux/systemd/timer-schedule.ts';
import type { Shell } from '../../../../src/ports/shell.ts';

const startsByCalendar: Readonly<Record<string, readonly string[]>> = {
  'Sun *-*-* 04:00:00': ['Sun 2026-03-08 04:00:00', 'Sun 2026-03-15 04:00:00'],
  'Wed *-*-* 22:00:00': ['Wed 2026-03-04 22:00:00', 'Wed 2026-03-11 22:00:00'],
};

function createSystemd(nextUs: string, states: string, calendars: readonly string[]): Shell {
  const answer = (argv: readonly string[]): string => {
    if (argv[0] === 'busctl') return `t ${nextUs}\n`;
    if (argv[0] === 'systemctl')
      return [states, ...calendars.map((calendar) => `TimersCalendar={ OnCalendar=${calendar} ; next_elapse=(null) }`)].join('\n');
    const [first, second] = startsByCalendar[argv.at(-1) ?? ''] ?? [];
    return `    Next elapse: ${first} UTC\n       Iter. #2: ${second} UTC\n`;
  };
  const toResult = (argv: readonly string[]) => ({ exitCode: 0, stdout: answer(argv), stderr: '', tookMs: 1 });
  return {
    run: (_host, { argv }) => Promise.resolve(toResult(argv)),
    runAll: (_host, commands) => Promise.resolve(commands.map(({ argv }) => toResult(argv))),
    disconnect: () => Promise.resolve(),
  };
}

const never = '18446744073709551615';
const both = Object.keys(startsByCalendar);

for (const [title, nextUs, states, calendars, expected] of [
  ['waits', '1772942400000000', 'ActiveState=active\nSubState=waiting', both, '2026-03-08T04:00:00.000Z'],
  ['has started the current run', never, 'ActiveState=active\nSubState=running', both, '2026-03-04T22:00:00.000Z'],
  ['has started the current run, and has no calendar', never, 'ActiveState=active\nSubState=running', [], undefined],
  ['will not fire again', never, 'ActiveState=active\nSubState=elapsed', both, undefined],
  ['is off', never, 'ActiveState=inactive\nSubState=dead', both, undefined],
] as const)
  test(`the next start of a timer that ${title} is ${expected ?? 'missing'}`, async () => {
    const startMs = await readNextTimerStart({ shell: createSystemd(nextUs, states, calendars), host: { name: 'pve1', own: true } });
    assert.equal(startMs === undefined ? undefined : new Date(startMs).toISOString(), expected);
  });
