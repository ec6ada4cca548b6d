import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeExposures, type ExposureFacts, type Judgement, type MachineSchedule } from '../../../src/model/inventory/exposure-rule.ts';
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

/** A fix appears on day 1, and no run installs it. */
function judge(day: number, { row, reading, ...facts }: Day): readonly Judgement[] {
  const nowMs = day * dayMs;
  const fresh = { readAtMs: nowMs, listsFetchedAtMs: knownValue(nowMs), restartReasons: knownValue([]), keptBack: [], heldPackages: [] };
  return judgeExposures(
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
      excusedUntilMs: {},
      ...facts,
    },
  );
}

/** Returns the days on which the verdict changes. */
function follow(describeDay: (day: number) => Day): string {
  const changes: [number, string][] = [];
  let excusedUntilMs = {};
  for (let day = 1; day < 100; day++) {
    const judged = judge(day, { excusedUntilMs, ...describeDay(day) });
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
  ['no schedule', () => ({ schedules: [] }), '1 row-only, 8 choice unscheduled'],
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

const hold = (from: number, to: number): Day => ({ clusterHolds: [{ fromMs: from * dayMs, untilMs: to * dayMs }] });
const approved = (...days: readonly number[]): Day => ({ schedules: [every(7, { approvalsMs: days.map((day) => day * dayMs) })] });
const outOfSupport: Day = { row: { release: { name: 'Debian 1', supportEndsOn: '1970-01-01' } }, reading: { updates: [] } };
const pinned: Day = {
  row: { fixHistory: { ...installed.fixHistory, open: [{ ...installed.fixHistory.open[0], name: 'proxmox-default-kernel' }] } },
  reading: { kernelPin: { kernel: '6.14.11-4-pve', newest: '6.17.4-2-pve' } },
};
const reinstalls = { packages: ['curl'], firstSeenAtMs: dayMs, firstRunAtMs: dayMs, lastRunAtMs: 7 * dayMs };
const unreadable = (obstacle?: MachineSchedule['obstacle']): Day => ({
  row: { checkedAtMs: 10 * dayMs },
  reading: { updates: [], readAtMs: dayMs },
  schedules: [every(7), every(14, { obstacle })],
});
const newTimetable: Day = { schedules: [every(14)], isTimetableNew: true };

const verdicts: readonly (readonly [what: string, day: number, Day, levelAndCause: string, runDay?: number])[] = [
  ['nothing in the way', 2, {}, 'expected none', 7],
  ['an exclusion', 2, { row: { exclusion: 'excluded' } }, 'row-only none'],
  ['a stop', 2, { row: { isStopped: true } }, 'row-only none'],
  ["a machine's hold over the next run", 2, { row: { hold: holdUntil(10) } }, 'expected machine-hold', 14],
  ["a machine's hold that ends as a run starts", 2, { row: { hold: holdUntil(14) } }, 'expected machine-hold', 14],
  ["a machine's hold that has just ended", 10, { row: { hold: holdUntil(10) } }, 'expected none', 14],
  ['a hold of the cluster', 2, hold(0, 10), 'expected cluster-hold', 14],
  ['a hold that begins with the next run', 2, hold(7, 10), 'expected none', 14],
  ['a hold that begins after the next run', 2, hold(8, 10), 'expected none', 7],
  ['a future hold without an end', 2, hold(5, Infinity), 'expected none', 7],
  ['a package hold on a machine that is held for good', 2, { reading: held, row: { hold: { path: '/hold' } } }, 'choice package-hold'],
  ['a setting that leaves it out', 10, { reading: { updates: [{ ...fix, skippedByConfig: true }] } }, 'choice setting', 7],
  ['a release without support', 10, outOfSupport, 'choice out-of-support'],
  ['a pinned kernel', 2, pinned, 'choice kernel-pin'],
  ['a restart in the run that installs', 2, { row: installed }, 'expected none', 7],
  ['a restart for what may be no fix', 10, { row: installed, reading: { marksNoFixes: true } }, 'choice manual-restart'],
  ['a restart that no schedule does', 10, { row: installed, schedules: [every(7, { restarts: false })] }, 'choice manual-restart'],
  ['a restart without any schedule', 10, { row: installed, schedules: [] }, 'choice unscheduled'],
  ['a schedule that only installs', 10, { schedules: [every(7, { restarts: false })] }, 'overdue none', 7],
  ['an unreadable machine', 10, unreadable(), 'overdue unreadable'],
  ['an unreadable machine and a paused run', 10, unreadable('paused-run'), 'overdue paused-run'],
  ['an unreadable machine and a drain', 10, unreadable('drain'), 'overdue drain'],
  ['an unreadable machine and a refused start', 10, unreadable('not-started'), 'overdue unreadable'],
  ['a machine that only runs read', 5, { reading: { updates: [], readAtMs: dayMs } }, 'row-only no-refresh', 7],
  ['a failing refresh that has not reached it', 10, { row: { checkedAtMs: dayMs }, isRefreshFailing: true }, 'overdue no-refresh', 7],
  ['a failing refresh that has reached it', 10, { isRefreshFailing: true }, 'overdue none', 7],
  ['a package that apt keeps back', 10, { reading: { keptBack: ['curl'] } }, 'overdue withheld', 7],
  ['a missing approval', 2, withheld('not-approved'), 'expected withheld', 7],
  ['a long trial on the lead node', 2, { ...withheld('lead-node'), leadDays: 8 }, 'expected withheld', 35],
  ['a fix that does not stay', 10, { row: { reinstalls }, reading: { updates: [] } }, 'overdue undone', 7],
  ['a reason to skip it', 10, { row: { skipReason: { why: 'it is locked' } } }, 'overdue skipped', 7],
  [
    'a guest that has just stopped',
    10,
    { row: { isStopped: true, runningSinceMs: 5 * dayMs, lastRunningAtMs: 9 * dayMs } },
    'overdue off-during-runs',
    7,
  ],
  ['a guest that was started before the run', 10, { row: { runningSinceMs: 5 * dayMs } }, 'overdue none', 7],
  ['a timer that is on again for the run', 7, { wasTimerOff: true }, 'expected none', 7],
  ['three schedules', 2, { schedules: [every(14), every(7), every(28)] }, 'expected none', 7],
  ['a schedule that never starts', 10, { schedules: [every(7, { findStartAfter: () => Infinity })] }, 'overdue unscheduled'],
  ['an edited timetable', 20, newTimetable, 'expected none', 28],
  ['a timer that starts eight days before a run', 20, { ...newTimetable, wasTimerOff: true }, 'overdue timer-was-off', 14],
  ['a timer that starts a week before a run', 21, { ...newTimetable, wasTimerOff: true }, 'expected none', 28],
  ['an old approval that was renewed too late', 8, approved(0.5, 7), 'expected none', 14],
  ['an approval from the moment of the fix', 2, approved(1), 'expected none', 7],
  ['the approval of an earlier run', 2, approved(-1), 'expected none', 7],
];
for (const [what, day, state, expected, runDay] of verdicts)
  test(`names the cause and the run of an exposure with ${what}`, () =>
    assert.deepEqual(
      judge(day, state).map(({ level, cause, run }) => [`${level} ${cause}`, run && run.atMs / dayMs]),
      [[expected, runDay]],
    ));

for (const [what, state, expected] of [
  ['an ordinary fix', {}, {}],
  ['a held package', { reading: held }, { 'machine/nas/curl': 864_000_000 }],
  ['a release without support', outOfSupport, { 'machine/nas/out-of-support': 864_000_000 }],
  ['a wait for the lead node', withheld('lead-node'), { 'machine/nas/curl': 864_000_000 }],
  [
    'such a wait during a hold',
    { ...withheld('lead-node'), ...hold(0, 20) },
    { 'machine/nas/curl': 864_000_000, 'machine/nas/curl/wait': 864_000_000 },
  ],
] as const)
  test(`returns the excuses of ${what}`, () => assert.deepEqual(judge(10, state)[0]?.excusedUntilMs, expected));
