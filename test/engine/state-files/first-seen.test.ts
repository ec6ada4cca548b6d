import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { measureMsSinceFirstSeen } from '../../../src/engine/state-files/first-seen.ts';

const dayMs = 86_400_000;

function createMeter() {
  const diskClock = new VirtualClock({});
  const store = new SimDisk(diskClock).open();
  const measureDays = async (wallDays: number, bootId: string, uptimeDays: number) => {
    const uptime = () => ({ bootId, uptimeMs: uptimeDays * dayMs });
    const clock = { now: () => wallDays * dayMs, elapsed: () => 0, sleep: () => Promise.resolve(), uptime };
    return (await diskClock.drive(measureMsSinceFirstSeen('thing', { store, clock }))) / dayMs;
  };
  return { write: (text: string) => diskClock.drive(store.write('first-seen/thing.json', text)), measureDays };
}

for (const [title, looks, ages] of [
  [
    'time passes',
    [
      [100, 'a', 1],
      [103, 'a', 4],
    ],
    [0, 3],
  ],
  [
    'the node reboots',
    [
      [100, 'a', 1],
      [110, 'b', 2],
      [111, 'b', 3],
    ],
    [0, 10, 11],
  ],
  [
    'the clock jumps ahead before a reboot',
    [
      [100, 'a', 1],
      [901, 'a', 2],
      [903, 'b', 1],
    ],
    [0, 1, 3],
  ],
  [
    'the clock is set back',
    [
      [100, 'a', 1],
      [12, 'a', 3],
    ],
    [0, 2],
  ],
  [
    'the clock is set back during a reboot',
    [
      [100, 'a', 1],
      [50, 'b', 2],
      [51, 'b', 3],
    ],
    [0, 2, 3],
  ],
] as const)
  test(`the age is real time when ${title}`, async () => {
    const { measureDays } = createMeter();
    const measured = [];
    for (const [wallDays, bootId, uptimeDays] of looks) measured.push(await measureDays(wallDays, bootId, uptimeDays));
    assert.deepEqual(measured, ages);
  });

test('a damaged record restarts the count', async () => {
  const { write, measureDays } = createMeter();
  await write('{"ageMs":');
  assert.deepEqual([await measureDays(100, 'a', 1), await measureDays(101, 'a', 2)], [0, 1]);
});
