import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { isAtOrAfter, measureAge, measureUnpausedMs, type Timeline } from '../../../src/model/time/age.ts';
import { addClockReading, buildTimeline, type ClockReading, type PeerBoot } from '../../../src/model/time/clock-changes.ts';

const s = 1000;

function reading(wallS: number, bootId: string, uptimeS: number, ...peerBoots: readonly PeerBoot[]): ClockReading {
  return { atMs: wallS * s, stamp: { bootId, uptimeMs: uptimeS * s, peerBoots } };
}

function peer(bootId: string, atUptimeS: number, errorS = 2): PeerBoot {
  return { bootId, atUptimeMs: atUptimeS * s, errorMs: errorS * s };
}

/** The last reading is the current time. */
function timelineOf(...readings: readonly ClockReading[]): Timeline {
  const now = readings.at(-1);
  assert.ok(now !== undefined);
  return buildTimeline(readings.slice(0, -1).reduce(addClockReading, []), now);
}

const first = reading(5000, 'a', 100, peer('p', -900));
const ages: readonly (readonly [title: string, readings: readonly ClockReading[], ageS: number, isCertain: boolean])[] = [
  ['with a steady clock', [first, reading(5060, 'a', 160)], 60, true],
  ['after a jump ahead', [first, reading(9000, 'a', 160)], 60, true],
  ['after a jump back', [first, reading(1000, 'a', 160)], 60, true],
  ['after a jump back that hides the time that has passed', [first, reading(5001, 'a', 3700)], 3600, true],
  ['after a jump ahead and back again', [first, reading(9000, 'a', 110), reading(5060, 'a', 160)], 60, true],
  ['after a reboot that another node has outlasted', [first, reading(5300, 'b', 20, peer('p', -1281))], 300, true],
  ['after such a reboot and a jump ahead', [first, reading(9000, 'b', 20, peer('p', -1280))], 300, true],
  ['after such a reboot and a jump back', [first, reading(10, 'b', 20, peer('p', -1280))], 300, true],
  ['once a later reading has bridged the reboot', [first, reading(10, 'b', 20), reading(20, 'b', 30, peer('p', -1280))], 310, true],
  ['after a reboot that was bridged imprecisely', [first, reading(9000, 'b', 20, peer('p', -1280, 30))], 300, false],
  ['after a reboot of all nodes', [first, reading(5300, 'b', 20, peer('q', -5))], 300, false],
  ['after a reboot into the past, which is at least the uptime', [first, reading(10, 'b', 20)], 20, false],
  ['in a container that keeps the uptime of its host', [first, reading(5030, 'b', 130)], 30, false],
  ['in the journal of a release that recorded no uptime', [{ atMs: 5000 * s }, reading(5060, 'a', 160)], 60, false],
  ['without any uptime', [{ atMs: 5000 * s }, { atMs: 5060 * s }], 60, true],
  ['without any uptime, after a jump back', [{ atMs: 5000 * s }, { atMs: 5060 * s }, { atMs: 10 * s }], 60, false],
];
for (const [title, readings, ageS, isCertain] of ages)
  test(`measures an age ${title}`, () => {
    assert.deepEqual(measureAge(timelineOf(...readings), 5000 * s), { ms: ageS * s, isCertain });
  });

test('is certain of an age that began after an unexplained reboot', () => {
  const timeline = timelineOf(first, reading(5300, 'b', 20), reading(5310, 'b', 30));
  assert.deepEqual(measureAge(timeline, 5300 * s), { ms: 10_000, isCertain: true });
});

const setBack = timelineOf(first, reading(5100, 'a', 200), reading(5050, 'a', 210), reading(5100, 'a', 260), reading(5110, 'a', 270));

test('tells apart recorded times in a range that the clock has shown twice', () => {
  assert.deepEqual(measureAge(setBack, 5000 * s), { ms: 170_000, isCertain: true });
  assert.deepEqual(measureAge(setBack, 5050 * s), { ms: 60_000, isCertain: true });
});

test('is uncertain of a time that was recorded twice, or that lies between recorded times twice', () => {
  assert.deepEqual(measureAge(setBack, 5100 * s), { ms: 10_000, isCertain: false });
  assert.deepEqual(measureAge(setBack, 5060 * s), { ms: 50_000, isCertain: false });
});

test('gives a time in the future an uncertain age of zero', () => {
  assert.deepEqual(measureAge({ nowMs: 1000, clockChanges: [] }, 2000), { ms: 0, isCertain: false });
});

test('orders events by real time', () => {
  const timeline = timelineOf(first, reading(1000, 'a', 110), reading(1010, 'a', 120));
  assert.equal(isAtOrAfter(timeline, 1000 * s, 5000 * s), true);
  assert.equal(isAtOrAfter(timeline, 5000 * s, 1000 * s), false);
  assert.equal(isAtOrAfter(timeline, 5000 * s, 5000 * s), true);
});

test('leaves out pauses, also one in which the clock was set back and one that has not ended', () => {
  const timeline = timelineOf(first, reading(5010, 'a', 110), reading(1000, 'a', 700), reading(1020, 'a', 720), reading(1500, 'a', 1200));
  const pauses = [{ startedAtMs: 5010 * s, endedAtMs: 1000 * s }, { startedAtMs: 1020 * s }];
  assert.equal(measureUnpausedMs(timeline, 5000 * s, pauses), 30_000);
  assert.equal(measureUnpausedMs(timeline, 1000 * s, pauses), 20_000);
});

test('a certain age is the real age, through random jumps and reboots', () => {
  let [certain, uncertain] = [0, 0];
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed).stream('clock');
    let [realMs, offsetMs, bootedMs, peerBootedMs] = [0, 1e12, -1e7, -2e7];
    const history = Array.from({ length: 20 }, () => {
      realMs += 1 + random.int(600_000);
      if (random.chance(0.2)) offsetMs += (random.chance(0.5) ? 1 : -1) * (5000 + random.int(3_600_000));
      if (random.chance(0.1)) peerBootedMs = realMs;
      if (random.chance(0.1)) bootedMs = realMs;
      realMs += 10_000;
      const peerBoots = random.chance(0.8) ? [{ bootId: `${peerBootedMs}`, atUptimeMs: peerBootedMs - bootedMs, errorMs: 0 }] : [];
      return { realMs, atMs: realMs + offsetMs, stamp: { bootId: `${bootedMs}`, uptimeMs: realMs - bootedMs, peerBoots } };
    });
    const timeline = timelineOf(...history);
    for (const entry of history) {
      const { ms, isCertain } = measureAge(timeline, entry.atMs);
      const label = `seed ${seed}, at ${entry.realMs}`;
      assert.ok(ms >= 0, label);
      if (entry.stamp.bootId === `${bootedMs}`) assert.ok(isCertain, label);
      if (isCertain) assert.equal(ms, realMs - entry.realMs, label);
      if (isCertain) certain++;
      else uncertain++;
    }
  }
  assert.ok(certain > 3000 && uncertain > 300, `${certain} certain and ${uncertain} uncertain ages`);
});
