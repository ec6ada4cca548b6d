import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ScheduleQueue } from '../../../src/engine/schedules/queue.ts';
import { addStartsAndRetries, updateQueue } from '../../../src/engine/schedules/update-queue.ts';
import { at, formatTime, ScheduleSite } from './schedule-site.ts';

const nodes = 'nodes: { schedule: sun 06:00, windows: [sun 06:00-07:00, sun 08:00-09:00, sun 10:00-11:00] }';
const named = `schedules: { guests: { schedule: sun 05:00 }, ${nodes} }`;
const single = 'schedule: sun 06:00';
const timerOn = `ActiveState=active\nRandomizedDelayUSec=0\nActiveEnterTimestamp=@${at('03:00') / 1000}\n`;
const otherTimes = `${timerOn}TimersCalendar={ OnCalendar=Mon *-*-* 01:00:00 ; next_elapse=@1 }\n`;
const tried = (name: string, time: string) => ({ name, triedAtMs: at(time), firstTriedAtMs: at(time) });

async function update(site: ScheduleSite, time: string, stored: Partial<ScheduleQueue>, kind: 'timer' | 'operator' = 'timer') {
  await site.advanceTo(time);
  const result = await site.clock.drive(updateQueue(site.runtime, { kind }, { waiting: [], ...stored }, []));
  const unserved = result.queue.unserved?.map(
    ({ name, firstTriedAtMs, triedAtMs }) => `${name} ${formatTime(firstTriedAtMs)}-${formatTime(triedAtMs)}`,
  );
  return { ...result, unserved };
}

for (const [checkedAt, causes] of [
  ['04:00', ['the service failed (no space)', 'proxroll.timer did not start the service']],
  ['05:00', ['proxroll.timer did not start the service']],
] as const)
  test(`reports each failed or lost start since ${checkedAt} once`, async () => {
    const site = new ScheduleSite(named, timerOn);
    site.files.set('failed-starts', `${at('05:00') / 1000} no space\n`);
    const { missed } = await update(site, '07:30', { checkedAtMs: at(checkedAt) });
    assert.deepEqual(
      missed.map(({ finding }) => finding.headline.replace(/.*because /, '')),
      causes,
    );
  });

const beforeLostStart = {
  checkedAtMs: at('05:30'),
  unserved: [tried('guests', '05:00'), tried('nodes', '04:30'), tried('removed', '04:00')],
};

test('a lost start stays due, except in the queue of a release without retries', async () => {
  assert.deepEqual((await update(new ScheduleSite(named, timerOn), '07:30', beforeLostStart)).unserved, [
    'guests 05:00-05:00',
    'nodes 07:30-07:30',
  ]);
  assert.deepEqual((await update(new ScheduleSite(named, timerOn), '07:30', { checkedAtMs: at('05:30') })).unserved, []);
});

test('a start that a drop-in has replaced is not due', async () => {
  assert.deepEqual((await update(new ScheduleSite(named, otherTimes), '07:30', beforeLostStart)).unserved, ['guests 05:00-05:00']);
});

test('a retry falls due in the next window, and covers every machine again after a lost start', async () => {
  const { due, unserved } = await update(new ScheduleSite(named, timerOn), '08:00', {
    checkedAtMs: at('05:30'),
    unserved: [tried('nodes', '06:10')],
  });
  assert.deepEqual([due, unserved], [['nodes'], ['nodes 08:00-06:10']]);
});

for (const [what, kind, isHeld, expected] of [
  ['a missed retry remembers its first attempt', { isRetry: true }, false, ['nodes 06:00-09:30']],
  ['a missed start resets the time of the first attempt', {}, false, ['nodes 09:30-09:30']],
  ['a start that was missed during a hold is not due', {}, true, []],
] as const)
  test(what, async () => {
    const site = new ScheduleSite(named, timerOn);
    if (isHeld) site.world.node('pve1').files.set('/etc/proxroll/maintenance', '');
    const waiting = [
      { name: 'guests', dueAtMs: at('09:29'), isRetry: true },
      { name: 'nodes', dueAtMs: at('08:00'), ...kind },
    ] as const;
    const { unserved } = await update(site, '09:30', {
      checkedAtMs: at('09:29'),
      waiting,
      unserved: [tried('guests', '05:00'), tried('nodes', '06:00')],
    });
    assert.deepEqual(unserved, ['guests 05:00-05:00', ...expected]);
  });

for (const [what, config, timer, expected] of [
  ['while they exist', named, timerOn, true],
  ['after the last is removed', '', timerOn, true],
  ['once a drop-in sets the times', '', otherTimes, false],
  ['once a single schedule replaces them', single, timerOn, false],
] as const)
  test(`${expected ? 'remembers' : 'forgets'} the named schedules ${what}`, async () => {
    assert.equal((await update(new ScheduleSite(config, timer), '04:30', { hadNamedSchedules: true })).queue.hadNamedSchedules, expected);
  });

for (const [what, stored, kind, due] of [
  ['a start of the timer', { checkedAtMs: at('04:29') }, 'timer', ['default']],
  ["an operator's start", {}, 'operator', []],
  ['a start that proxroll has asked for', { startExpectedAtMs: at('04:29') }, 'timer', []],
  [
    'the repetition of an interrupted start',
    { checkedAtMs: at('04:29'), starting: { name: 'default', dueAtMs: at('04:29') } },
    'timer',
    [],
  ],
] as const)
  test(`${what} ${due.length > 0 ? 'makes' : 'does not make'} the only schedule due`, async () => {
    assert.deepEqual((await update(new ScheduleSite(single, `${timerOn}SubState=running\n`), '04:30', stored, kind)).due, due);
  });

test('the only schedule does not fall due while the timer is off', async () => {
  const { clock, runtime } = new ScheduleSite(single, 'ActiveState=inactive\n');
  assert.deepEqual((await clock.drive(addStartsAndRetries(runtime, { waiting: [] }, at('05:00'), at('06:01')))).due, []);
});
