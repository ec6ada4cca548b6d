import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findUnexplainedBoots, wasShutDownAt } from '../../../src/gates/kernels/unexplained-boots.ts';
import type { BootHistory, JournaledBoot } from '../../../src/model/kernels/boot-history.ts';

const [old, current] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const minuteMs = 60_000;
const incomplete = 'its system journal is volatile or has been rotated';

/** The times are in minutes. */
function boot(bootId: string, kernel: string | undefined, from: number, to: number, ending: JournaledBoot['ending']): JournaledBoot {
  return { bootId, firstEntryMs: from * minuteMs, lastEntryMs: to * minuteMs, ending, ...(kernel === undefined ? {} : { kernel }) };
}

const baseline = boot('baseline', old, 0, 10, 'orderly');
const crashed = boot('crashed', current, 11, 100, 'abrupt');
const present = boot('present', current, 105, 200, 'abrupt');
const crash = { bootId: 'crashed', endedAtMs: 6_000_000 };

const find = (history: BootHistory, ...others: readonly BootHistory[]) =>
  findUnexplainedBoots({ kernel: current, firstBootId: 'baseline', currentBootId: 'present' }, history, others);

for (const [title, history, expected] of [
  ['a single reboot', [baseline, present], { unexplained: [] }],
  ['a crash', [baseline, crashed, present], { unexplained: [crash] }],
  ['an orderly shutdown', [baseline, { ...crashed, ending: 'orderly' }, present], { unexplained: [] }],
  ['a crash of another kernel', [baseline, { ...crashed, kernel: old }, present], { unexplained: [] }],
  ['a crash before the baseline', [crashed, baseline, present], { unexplained: [] }],
  ['a crash of an unnamed kernel', [baseline, boot('crashed', undefined, 11, 100, 'abrupt'), present], { unexplained: [crash] }],
  ['a present boot that is not the last', [baseline, present, crashed], { unexplained: [] }],
  ['a journal without the baseline', [crashed, present], { unexplained: [crash], unknown: incomplete }],
  [
    'an unnamed kernel in a journal without the baseline',
    [boot('crashed', undefined, 11, 100, 'abrupt'), present],
    { unexplained: [], unknown: incomplete },
  ],
  ['a journal without the present boot', [baseline], { unexplained: [], unknown: incomplete }],
  [
    'a boot whose end is unknown',
    [baseline, boot('cut', current, 11, 11, 'unknown'), crashed, present],
    { unexplained: [crash], unknown: incomplete },
  ],
] as const)
  test(`judges ${title}`, () => assert.deepEqual(find(history), expected));

/** Another node was down between these minutes. */
function outage(
  from: number,
  to: number,
  kernels: readonly (string | undefined)[] = [old, old],
  ending: JournaledBoot['ending'] = 'abrupt',
) {
  return [boot('a', kernels[0], 0, from, ending), boot('b', kernels[1], to, 300, 'abrupt')];
}

for (const [title, other, isExcused] of [
  ['went down with it on the old kernel', outage(100, 105), true],
  ['went down with it on the same kernel', outage(100, 105, [current, old]), false],
  ['was shut down', outage(100, 105, [old, old], 'orderly'), false],
  ['names the old kernel only in its next boot', outage(100, 105, [undefined, old]), true],
  ['names no kernel', outage(100, 105, []), false],
  ['was back a minute earlier by its clock', outage(90, 99), true],
  ['was back two minutes earlier', outage(90, 98), false],
  ['went down after it was back', outage(107, 120), false],
  ['had logged nothing for 65 minutes', outage(35, 105), true],
  ['had been down for longer', outage(34, 105), false],
] as const)
  test(`${isExcused ? 'excuses' : 'does not excuse'} a crash if another node ${title}`, () =>
    assert.deepEqual(find([baseline, crashed, present], outage(1, 2), other), { unexplained: isExcused ? [] : [crash] }));

test('a shutdown explains only the silence between it and the next boot', () => {
  const history = (['orderly', 'abrupt', 'orderly'] as const).map((ending, index) => ({
    bootId: `${index}`,
    ending,
    firstEntryMs: index * 100,
    lastEntryMs: index * 100 + 50,
  }));
  assert.deepEqual(
    [40, 50, 70, 100, 170, 270].filter((atMs) => wasShutDownAt(atMs, history)),
    [70],
  );
});
