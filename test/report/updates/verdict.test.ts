import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Inventory, InventoryRow } from '../../../src/model/inventory/inventory.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../src/model/query-result.ts';
import type { ScheduleStatus } from '../../../src/model/schedules/schedule-status.ts';
import { buildTimerOutlook, type TimerOutlook } from '../../../src/model/schedules/timer-outlook.ts';
import { judgeSite } from '../../../src/report/updates/verdict.ts';
import { buildGuestRow, buildInventory, buildNodeRow, buildReading, buildUpdate, inventoryNowMs } from '../../model/inventory/rows.ts';
import { summarizeRows } from '../../../src/model/inventory/machine-summary.ts';
import { assessInventory } from '../../../src/model/inventory/status.ts';
import type { MachineProblem } from '../../../src/model/records/open-problems.ts';

function judgeInventory(
  inventory: QueryResult<Inventory>,
  problems: readonly MachineProblem[],
  timer: TimerOutlook | undefined,
  nowMs: number,
) {
  const stored = inventory.known ? inventory.value : undefined;
  const rows = stored && summarizeRows(assessInventory(stored, nowMs, problems).rows, timer, nowMs);
  return judgeSite({ ...stored, rows, problems, timer }, nowMs);
}

const dayMs = 86_400_000;
const off: ScheduleStatus = { name: 'nightly', times: [], requiresApproval: false };
const on: ScheduleStatus = { ...off, nextRunAtMs: inventoryNowMs + dayMs };
const updates = [buildUpdate({ name: 'sudo', class: 'security' })];
const pending = { reading: buildReading({ updates }) };

const cases: readonly (readonly [title: string, guest: Partial<InventoryRow>, schedule: ScheduleStatus, verdict: string])[] = [
  ['nothing pending', {}, on, 'ok: All 3 machines are up to date'],
  ['a stopped guest', { ...pending, isStopped: true, readError: 'off' }, on, 'ok: All 2 running machines are up to date'],
  ['Windows', { exclusion: 'unsupported', readError: 'Windows' }, on, 'ok: All 2 checked machines are up to date'],
  ['a silent guest', { readError: 'timeout' }, on, 'unknown: 1 machine has no current data'],
  ['old data', { reading: buildReading({ readAtMs: inventoryNowMs - 3 * dayMs }) }, on, 'unknown: 1 machine has no current data'],
  ['only an update command', { reading: buildReading({ isCommandOnly: true }) }, on, 'routine: No machine needs attention'],
  ['a fix that the timer installs', pending, on, 'routine: 1 machine has updates, and none needs attention'],
  ['a fix during a hold', pending, { ...on, isOnHold: true }, 'routine: 1 machine has updates waiting'],
  ['a fix without approval', pending, { ...on, requiresApproval: true }, 'routine: 1 machine has updates waiting'],
  ['a fix without a timer', pending, off, 'attention: 1 machine needs attention'],
  ['a fix without a schedule', { ...pending, schedules: [] }, on, 'attention: 1 machine needs attention'],
  ['a held fix', { reading: buildReading({ updates, heldPackages: ['sudo'] }) }, on, 'attention: 1 machine needs attention'],
  ['a start outside the windows', {}, { ...on, missesWindow: true }, 'attention: A scheduled run cannot start'],
  ['an overdue schedule', {}, { ...off, staleAtMs: 1 }, 'attention: Scheduled patching has fallen behind'],
];

for (const [title, guest, schedule, expected] of cases)
  test(`judges a site with ${title}`, () => {
    const inventory = knownValue(buildInventory([buildNodeRow('pve1'), buildGuestRow(100, 'dns'), buildGuestRow(101, 'wiki', guest)]));
    const { level, headline } = judgeInventory(inventory, [], buildTimerOutlook([schedule], [], inventoryNowMs), inventoryNowMs);
    assert.equal(`${level}: ${headline}`, expected);
  });

test('gives no all-clear without a complete inventory', () => {
  const incomplete = { ...buildInventory([buildNodeRow('pve1')]), guestListError: 'timeout' };
  for (const inventory of [knownValue(incomplete), knownValue(buildInventory([]))])
    assert.equal(judgeInventory(inventory, [], undefined, inventoryNowMs).level, 'unknown');
  assert.equal(judgeInventory(unknownValue('damaged'), [], undefined, inventoryNowMs).level, 'unknown');
});

test('a guest that an update has left stopped still needs attention', () => {
  const inventory = knownValue(buildInventory([buildNodeRow('pve1'), buildGuestRow(101, 'wiki', { isStopped: true })]));
  const problem = {
    machine: 'ct 101 (wiki)',
    vmid: 101,
    name: 'wiki',
    kind: 'damage',
    summary: 'it does not start',
    steps: [],
    sinceMs: 0,
  } as const;
  assert.equal(judgeInventory(inventory, [problem], undefined, inventoryNowMs).level, 'broken');
});
