/** The lab proof `rehearse` shows that systemd fires in these situations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isStartForMissedTime } from '../../../src/adapters/systemd/missed-start.ts';
import type { HostShell } from '../../../src/clients/core/command.ts';

interface Situation {
  readonly turnedOn: string;
  readonly fired: string;
  readonly serviceStarted?: string;
  readonly previousRunEnded?: string;
  readonly queueFired?: string;
  /** The timer is due every day at these times. */
  readonly times?: readonly string[];
  readonly timerProperties?: Readonly<Record<string, unknown>>;
}

const dayMs = 86_400_000;
const toMs = (time: string) => Date.parse(`2026-03-02T${time}Z`);
/** The machine has booted at midnight. */
const toMonotonicUs = (time = '00:00') => (toMs(time) - toMs('00:00')) * 1000;

function createSystemd(situation: Situation): HostShell {
  const { turnedOn, fired, serviceStarted = fired, times = ['04:00'] } = situation;
  const units: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
    proxroll_2etimer: {
      TimersCalendar: times.map((time) => ['OnCalendar', `*-*-* ${time}:00`, 0]),
      TimersMonotonic: [],
      Persistent: false,
      LastTriggerUSec: toMs(fired) * 1000,
      LastTriggerUSecMonotonic: toMonotonicUs(fired),
      ActiveEnterTimestampMonotonic: toMonotonicUs(turnedOn),
      ...situation.timerProperties,
    },
    proxroll_2dqueue_2etimer: { LastTriggerUSecMonotonic: toMonotonicUs(situation.queueFired) },
    proxroll_2eservice: {
      InactiveEnterTimestampMonotonic: toMonotonicUs(situation.previousRunEnded),
      InactiveExitTimestampMonotonic: toMonotonicUs(serviceStarted),
    },
  };
  const printProperties = ([path = '', , ...names]: readonly string[]) =>
    names.map((name) => `${JSON.stringify({ type: 't', data: units[path.split('/').at(-1) ?? '']?.[name] })}\n`).join('');
  const printNextStart = (argv: readonly string[]) => {
    const afterMs = Number(argv.find((word) => word.startsWith('--base-time=@'))?.split('@')[1]) * 1000;
    const todayMs = toMs(argv.at(-1)?.split(' ')[1] ?? '');
    const next = new Date(todayMs > afterMs ? todayMs : todayMs + dayMs).toISOString();
    return `    Next elapse: Mon ${next.slice(0, 10)} ${next.slice(11, 19)} UTC\n`;
  };
  return {
    host: { name: 'pve1', own: true },
    shell: {
      run: (_host, { argv }) =>
        Promise.resolve({
          exitCode: 0,
          stdout: argv[0] === 'busctl' ? printProperties(argv.slice(4)) : printNextStart(argv),
          stderr: '',
          tookMs: 0,
        }),
      runAll: () => Promise.reject(new Error('no commands are batched')),
      disconnect: () => Promise.resolve(),
    },
  };
}

const restartedAtNoon = { turnedOn: '12:00:00', fired: '12:00:00.020' };

const missed: Readonly<Record<string, Situation>> = {
  'a timer that fires when it is turned on, hours after its time': restartedAtNoon,
  'a time that has passed a moment before the timer was turned on': { turnedOn: '04:00:00.300', fired: '04:00:01' },
  'such a start after an earlier run from the queue': { ...restartedAtNoon, queueFired: '05:00', previousRunEnded: '06:00' },
  'such a start that `RandomizedDelaySec=` has delayed': { turnedOn: '12:00', fired: '12:40' },
};

const wanted: Readonly<Record<string, Situation>> = {
  'a start at the scheduled time': { turnedOn: '01:00', fired: '04:00:00' },
  'a time that comes a moment after the timer was turned on': { turnedOn: '03:59:59.700', fired: '04:00:00.400' },
  'the second of two times': { turnedOn: '12:00', fired: '16:00', times: ['04:00', '16:00'] },
  'a time that has passed during the previous run': { turnedOn: '01:00', previousRunEnded: '05:00', fired: '05:00:00.010' },
  'a start just before the timer was restarted and fired again': { turnedOn: '04:00:01', fired: '04:00:01.020', serviceStarted: '04:00' },
  'a start for a waiting schedule': { ...restartedAtNoon, previousRunEnded: '11:59:45', queueFired: '12:00:00.010' },
  'a later start that the timer has not caused': { ...restartedAtNoon, previousRunEnded: '12:00:01', serviceStarted: '13:00' },
  'a start that `Persistent=true` makes up for': { ...restartedAtNoon, timerProperties: { Persistent: true } },
  'a start after an interval': { ...restartedAtNoon, timerProperties: { TimersMonotonic: [['OnActiveUSec', 1000, 0]] } },
};

for (const [name, situation] of Object.entries(missed))
  test(`recognizes ${name}`, async () => assert.equal(await isStartForMissedTime(createSystemd(situation)), true));

for (const [name, situation] of Object.entries(wanted))
  test(`accepts ${name}`, async () => assert.equal(await isStartForMissedTime(createSystemd(situation)), false));

test('fails if systemd leaves out a property', async () => {
  const systemd = createSystemd({ ...restartedAtNoon, timerProperties: { LastTriggerUSec: undefined } });
  await assert.rejects(isStartForMissedTime(systemd), /LastTriggerUSec|busctl/);
});
