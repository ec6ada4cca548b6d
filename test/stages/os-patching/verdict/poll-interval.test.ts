import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareHealth } from '../../../../src/stages/os-patching/health/compare-health.ts';
import { getWatchPollMs } from '../../../../src/stages/os-patching/verdict/poll-interval.ts';
import { advanceVerdict, type HealthVerdict } from '../../../../src/stages/os-patching/verdict/verdict.ts';
import { buildReading, buildWorkload } from '../../../builders/workloads.ts';

/** Returns the seconds at which a restarted service is looked at, until it counts as healthy. */
function listLooks(getPortOwners: (atS: number) => string | undefined, crashAtS = Infinity): readonly number[] {
  const baseline = { workloads: [JSON.stringify(buildWorkload())], start: ['1'] };
  const [looks, portOwners] = [[] as number[], new Set<string | undefined>()];
  let verdict: HealthVerdict | undefined;
  for (let atS = 0; ; atS += getWatchPollMs(verdict, portOwners, atS * 1000) / 1000) {
    const restarts = Number(atS >= crashAtS);
    const workloads = buildReading({ restarts, startedAtMs: 2 + restarts, ageMs: (restarts === 0 ? atS : atS - crashAtS) * 1000 });
    const comparison = compareHealth(baseline, { lists: { start: ['2'] }, workloads });
    verdict = advanceVerdict(verdict, { atMs: atS * 1000, comparison, startup: { isBooting: false, jobs: [] } }, 1_200_000);
    portOwners.add(getPortOwners(atS));
    looks.push(atS);
    if (verdict.result === 'healthy') return looks;
  }
}

const everyFive = (fromS: number, toS: number): readonly number[] =>
  Array.from({ length: (toS - fromS) / 5 + 1 }, (_, index) => fromS + 5 * index);

test('watches a calm machine for the whole minute, with six looks', () => {
  assert.deepEqual(
    listLooks(() => '300'),
    [0, 5, 10, 30, 50, 60],
  );
});

test('notices a crash between two looks, and then watches closely for another minute', () => {
  assert.deepEqual(
    listLooks(() => '300', 15),
    [0, 5, 10, ...everyFive(30, 90)],
  );
});

test('watches closely once a port has changed its process, or if that cannot be seen', () => {
  assert.deepEqual(
    listLooks((atS) => (atS < 20 ? '300' : '301')),
    [0, 5, 10, ...everyFive(30, 60)],
  );
  assert.deepEqual(
    listLooks(() => undefined),
    everyFive(0, 60),
  );
});
