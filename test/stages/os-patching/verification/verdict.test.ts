import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Workload } from '../../../../src/model/health/workload.ts';
import { compareHealth } from '../../../../src/stages/os-patching/verification/compare-health.ts';
import { advanceVerdict, type HealthVerdict } from '../../../../src/stages/os-patching/verification/verdict.ts';
import { buildReading, buildWorkload } from '../../../builders/workloads.ts';

type Timeline = (atS: number) => Partial<Workload> & { readonly isPortClosed?: boolean; readonly isBooting?: boolean };

/** Polls a machine with one service and one port every second, and returns the verdict with its time in seconds. */
function watch(timeline: Timeline, before: Partial<Workload> = {}): string {
  const baseline = { workloads: [JSON.stringify(buildWorkload(before))], ports: ['*:80'], lasting: ['ports *:80'] };
  let verdict: HealthVerdict | undefined;
  for (let atS = 0; atS < 2000; atS++) {
    const { isPortClosed = false, isBooting = false, ...now } = timeline(atS);
    const comparison = compareHealth(baseline, { lists: { ports: isPortClosed ? [] : ['*:80'] }, workloads: buildReading(now) });
    verdict = advanceVerdict(verdict, { atMs: atS * 1000, comparison, startup: { isBooting, jobs: [] } }, 1_200_000);
    if (['healthy', 'broken', 'doubtful'].includes(verdict.result))
      return [`${verdict.result} after ${atS} s`, ...verdict.evidence].join(': ');
  }
  return 'no verdict';
}

const crashes =
  (everyS: number, times = Infinity): Timeline =>
  (atS) => {
    const restarts = Math.min(times, Math.floor(atS / everyS));
    return { restarts, startedAtMs: 2 + restarts, ageMs: (atS - restarts * everyS) * 1000 };
  };
const crashing = 'service wiki.service keeps crashing';
const task = { kind: 'container', name: 'web', trigger: 'swarm' } as const;

const rows: readonly (readonly [string, Timeline, string, Partial<Workload>?])[] = [
  ['a service that was not restarted', () => ({}), 'healthy after 10 s'],
  ['a service that was just restarted', crashes(9999), 'healthy after 60 s'],
  ['a service that was restarted 40 s ago', (atS) => crashes(9999)(atS + 40), 'healthy after 20 s'],
  ['one retry', crashes(5, 1), 'healthy after 65 s'],
  ['one retry after five minutes', (atS) => (atS <= 300 ? { state: 'restarting' } : { restarts: 1 }), 'healthy after 361 s'],
  ['twenty retries that stop', crashes(5, 20), 'healthy after 220 s'],
  ['retries during a long boot', (atS) => ({ ...crashes(5, 80)(atS), isBooting: atS < 390 }), 'healthy after 520 s'],
  ['a crash every 3 s', crashes(3), `broken after 183 s: ${crashing}`],
  ['a crash every 55 s', crashes(55), `broken after 275 s: ${crashing}`],
  ['a crash loop in a boot that never ends', (atS) => ({ ...crashes(20)(atS), isBooting: true }), `broken after 1200 s: ${crashing}`],
  ['a crash loop from before the update', crashes(3), 'healthy after 10 s', { restarts: 170, ageMs: 2000 }],
  ['a crash loop that may be from before the update', crashes(3), `doubtful after 183 s: ${crashing}`, { restarts: 2, ageMs: 2000 }],
  ['a crash loop after restarts that were long ago', crashes(3), `broken after 183 s: ${crashing}`, { restarts: 170 }],
  ['restarts by a cron job', (atS) => ({ ...crashes(30)(atS), restarts: 0 }), 'healthy after 60 s'],
  [
    'a task that Swarm keeps replacing',
    (atS) => ({ ...crashes(30)(atS), restarts: 0, ...task }),
    'broken after 210 s: container web keeps crashing',
    task,
  ],
  [
    'a port that keeps closing',
    (atS) => ({ ...crashes(9999)(atS), isPortClosed: atS % 20 === 19 }),
    'broken after 199 s: port *:80 is no longer open: port *:80 keeps closing',
  ],
  ['a service that has vanished', () => ({ name: 'other.service' }), 'doubtful after 180 s: service wiki.service no longer exists'],
  ['a renamed service that keeps crashing', (atS) => ({ ...crashes(3)(atS), name: 'wikid.service' }), `broken after 183 s: ${crashing}`],
];
for (const [title, timeline, expected, before] of rows)
  test(`calls ${title} ${expected}`, () => assert.equal(watch(timeline, before), expected));
