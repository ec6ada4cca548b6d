import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeExposures, type ExposureFacts, type MachineSchedule } from '../../../src/model/inventory/exposure-rule.ts';
import type { InventoryRow, UpdateReading } from '../../../src/model/inventory/inventory.ts';
import type { WithholdingCause } from '../../../src/model/packages/package-set.ts';
import { knownValue } from '../../../src/model/query-result.ts';

const dayMs = 86_400_000;
const fix = { name: 'curl', from: '1', to: '2', class: 'security', firstSeenAtMs: dayMs } as const;

type Day = Partial<ExposureFacts> & { readonly row?: Partial<InventoryRow>; readonly reading?: Partial<UpdateReading> };

function every(days: number, more: Partial<MachineSchedule> = {}): MachineSchedule {
  return {
    name: 'own',
    installs: true,
    restarts: true,
    findStartAfter: (ms) => (Math.floor(ms / dayMs / days) + 1) * days * dayMs,
    ...more,
  };
}

/** A fix appears on day 1, and no run installs it. Returns the days on which its verdict changes. */
function follow(describeDay: (day: number) => Day): string {
  const changes: [number, string][] = [];
  let excusedUntilMs = {};
  for (let day = 1; day < 100; day++) {
    const nowMs = day * dayMs;
    const { row, reading, ...facts } = describeDay(day);
    const fresh = { readAtMs: nowMs, listsFetchedAtMs: knownValue(nowMs), restartReasons: knownValue([]), keptBack: [], heldPackages: [] };
    const judged = judgeExposures(
      {
        kind: 'machine',
        name: 'nas',
        title: 'nas',
        enrolled: true,
        cveFixes: [],
        reading: { ...fresh, updates: [fix], ...reading },
        ...row,
      },
      {
        nowMs,
        isTimerOn: true,
        schedules: [every(7)],
        isTimetableNew: false,
        clusterHolds: [],
        kernelSeriesDays: 60,
        leadDays: 5,
        isRefresh: true,
        isRefreshFailing: false,
        excusedUntilMs,
        ...facts,
      },
    );
    excusedUntilMs = Object.fromEntries(judged.flatMap((one) => Object.entries(one.excusedUntilMs)));
    const text = judged.map(({ level, cause }) => (level === 'overdue' || level === 'choice' ? `${level} ${cause}` : level)).join(' + ');
    if (text !== (changes.at(-1)?.[1] ?? '')) changes.push([day, text]);
  }
  return changes.map((change) => change.join(' ')).join(', ');
}

const until =
  (last: number, state: Day) =>
  (day: number): Day =>
    day <= last ? state : {};
const withheld = (cause: WithholdingCause): Day => ({ reading: { updates: [{ ...fix, withheld: { cause, reason: '' } }] } });
const installed = {
  fixHistory: { sinceMs: 0, used: [], open: [{ name: 'curl', version: '2', firstSeenAtMs: dayMs, isInstalled: true }] },
} as const;
const holdUntil = (day: number) => ({ path: '/hold', fromMs: -Infinity, untilMs: day * dayMs });
const held = { heldPackages: ['curl'] };
const manual = { manualRestartAdvice: 'restart it' };

const cases: readonly (readonly [string, (day: number) => Day, string])[] = [
  ['a weekly run', () => ({}), '1 expected, 10 overdue none'],
  ['a monthly run', () => ({ schedules: [every(35)] }), '1 expected, 38 overdue none'],
  ['a run with a second window', () => ({ schedules: [every(28, { continuesAtMs: 35 * dayMs })] }), '1 expected, 38 overdue none'],
  ['an older approval', () => ({ schedules: [every(7, { approvalsMs: [1] })] }), '1 expected, 17 overdue none'],
  ['a renewed approval', () => ({ schedules: [every(7, { approvalsMs: [1, 2 * dayMs] })] }), '1 expected, 10 overdue none'],
  [
    'an approval that lacks the restart',
    () => ({ row: installed, schedules: [every(1, { restarts: false }), every(7, { approvalsMs: [1] })] }),
    '1 expected, 17 overdue none',
  ],
  ['a paused run', () => ({ schedules: [every(7, { obstacle: 'paused-run' })] }), '1 expected, 10 overdue paused-run'],
  ['no schedule', () => ({ schedules: [] }), '1 row-only, 8 overdue unscheduled'],
  [
    'a timer that starts late',
    (day) => ({ isTimerOn: day >= 30, isTimetableNew: day === 30 }),
    '1 row-only, 8 overdue timer-off, 30 expected, 38 overdue none',
  ],
  ['a hold that is released', until(30, { clusterHolds: [holdUntil(Infinity)] }), '1 choice cluster-hold, 31 expected, 38 overdue none'],
  ['a hold with an end', () => ({ clusterHolds: [holdUntil(30)] }), '1 expected, 38 overdue none'],
  ['such a hold without the timer', () => ({ isTimerOn: false, clusterHolds: [holdUntil(30)] }), '1 row-only, 36 overdue timer-off'],
  ["a machine's hold", () => ({ row: { hold: { path: '/hold' } } }), '1 choice machine-hold'],
  ['a package hold', until(30, { reading: held }), '1 choice package-hold, 31 expected, 38 overdue none'],
  ['a package hold on a held machine', () => ({ reading: held, row: { hold: holdUntil(30) } }), '1 row-only, 30 choice package-hold'],
  [
    'a second fix beside a held one',
    () => ({ reading: { ...held, updates: [fix, { ...fix, name: 'sudo' }] } }),
    '1 choice package-hold + expected, 10 choice package-hold + overdue none',
  ],
  ['a rejection', () => withheld('rejected'), '1 choice rejected'],
  ['a new kernel series', () => withheld('kernel-series'), '1 expected, 66 overdue withheld'],
  ['a lead node', until(12, withheld('lead-node')), '1 expected, 17 overdue none'],
  ['a lead node that never passes', () => withheld('lead-node'), '1 expected, 24 overdue withheld'],
  ['a weekly restart', () => ({ row: installed, schedules: [every(1, { restarts: false }), every(7)] }), '1 expected, 10 overdue none'],
  ['a manual restart', () => ({ row: installed, reading: manual }), '1 row-only, 8 choice manual-restart'],
  ["a node's next kernel", () => ({ row: { ...installed, kind: 'node' }, reading: manual }), '1 row-only, 45 choice manual-restart'],
  ['a stop', until(30, { row: { isStopped: true } }), '1 row-only, 31 expected, 38 overdue none'],
  ['a stop that only runs see', until(30, { row: { isStopped: true }, isRefresh: false }), '1 row-only, 31 overdue none'],
  [
    'a guest that runs by day',
    (day) => ({ row: { isStopped: true, runningSinceMs: (day - 0.9) * dayMs } }),
    '1 expected, 10 overdue off-during-runs',
  ],
  ['a guest that has run once', () => ({ row: { isStopped: true, runningSinceMs: dayMs } }), '1 expected, 5 row-only'],
  [
    'a guest that rests for a weekend',
    (day) => ({ row: { isStopped: true, runningSinceMs: ((day === 7 || day === 8 ? 6 : day) - 0.9) * dayMs } }),
    '1 expected, 10 overdue off-during-runs',
  ],
  [
    'the first weekend of a guest that runs on weekdays',
    (day) => ({
      row: day === 6 || day === 7 ? { isStopped: true, lastRunningAtMs: 5 * dayMs } : day > 7 ? { runningSinceMs: 8 * dayMs } : {},
    }),
    '1 expected, 6 row-only, 8 expected, 10 overdue off-during-runs, 16 overdue none',
  ],
  ['a drain', () => ({ schedules: [every(7, { obstacle: 'drain' })] }), '1 expected, 10 overdue drain'],
  [
    'a guest that is off for two weekly runs',
    (day) => ({
      row: { ...((day === 7 || day === 14) && { isStopped: true }), ...(day > 7 && { runningSinceMs: (day > 14 ? 15 : 8) * dayMs }) },
    }),
    '1 expected, 7 row-only, 8 expected, 14 row-only, 15 expected, 17 overdue off-during-runs, 23 overdue none',
  ],
  [
    'a timer that is off for a monthly run',
    (day) => ({ schedules: [every(28)], isTimerOn: day !== 28, isTimetableNew: day === 28 || day === 29, wasTimerOff: day > 28 }),
    '1 expected, 28 overdue timer-off, 29 expected, 31 overdue timer-was-off',
  ],
  ['an exclusion', () => ({ row: { exclusion: 'excluded' } }), '1 row-only'],
  ['a failing refresh', () => ({ reading: { updates: [], readAtMs: dayMs }, isRefreshFailing: true }), '4 row-only, 8 overdue no-refresh'],
];
for (const [what, describeDay, expected] of cases)
  test(`judges an exposure with ${what}`, () => assert.equal(follow(describeDay), expected));
