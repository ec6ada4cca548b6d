import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addOverdueProblems, isExplainedByOtherMachine, type ExposureVerdict } from '../../src/model/inventory/exposure-verdict.ts';
import { toReadableNotification } from '../../src/model/notifications/layout.ts';
import type { MachineProblem } from '../../src/model/records/open-problems.ts';
import { buildExposureNotifications } from '../../src/notifications/exposure-messages.ts';
import { compareExposures, markAsReminded, reportedExposureSchema, type ReportedExposure } from '../../src/notifications/exposure-news.ts';

const dayMs = 86_400_000;
const steps = [{ text: 'to start it', command: 'systemctl enable --now proxroll.timer' }];
const nas: ExposureVerdict = { machine: 'nas', level: 'overdue', cause: 'timer-off', sinceMs: 0, summary: 'the timer is off', steps };

/** @param remindedUntil - Until this day, another problem has a reminder each week. */
function listNews(days: number, listVerdicts: (day: number) => readonly ExposureVerdict[], remindedUntil = 0): readonly string[] {
  let known: readonly ReportedExposure[] = [];
  return Array.from({ length: days }, (_, day) => {
    if (day % 7 === 4 && day <= remindedUntil) known = markAsReminded(known, listVerdicts(day), day * dayMs);
    const { groups, ended, reported } = compareExposures(
      known,
      listVerdicts(day),
      ({ cause }) => remindedUntil > 0 && cause !== 'timer-off',
      day * dayMs,
    );
    known = reported;
    return [...groups.map(({ verdicts }) => `${day} ${verdicts.map(({ machine }) => machine).join()}`), ...ended.map(() => `${day} end`)];
  }).flat();
}

test('reports an overdue fix once, weekly and at its end, however its cause changes', () => {
  assert.deepEqual(
    listNews(30, (day) => (day < 16 ? [{ ...nas, cause: day < 3 ? 'none' : 'skipped' }] : [])),
    ['0 nas', '7 nas', '14 nas', '16 end'],
  );
});

test('counts a reminder that goes out while one exposure of the machine gives way to the next', () => {
  const { reported } = compareExposures([], [{ ...nas, cause: 'skipped' }], () => true, 0);
  const reminded = markAsReminded(reported, [{ ...nas, level: 'row-only', cause: 'unreadable' }], 4 * dayMs);
  assert.deepEqual(compareExposures(reminded, [{ ...nas, cause: 'unreadable' }], () => true, 9 * dayMs).groups, []);
});

test('gives the machines of one cause one reminder', () => {
  assert.deepEqual(
    listNews(12, (day) => (day < 2 ? [nas] : [nas, { ...nas, machine: 'pbs' }])),
    ['0 nas', '2 nas,pbs', '9 nas,pbs'],
  );
});

test('recalls a choice monthly, and does not report its end', () => {
  assert.deepEqual(
    listNews(99, (day) => (day < 70 ? [{ ...nas, level: 'choice', cause: 'cluster-hold' }] : [])),
    ['3 nas', '33 nas', '63 nas'],
  );
});

test('gives no all-clear for a fix that is only expected again', () => {
  assert.deepEqual(
    listNews(30, (day) => (day < 20 ? [{ ...nas, level: day < 2 ? 'overdue' : 'expected' }] : [])),
    ['0 nas', '20 end'],
  );
});

test('gives no all-clear for a fix that still needs a restart', () => {
  assert.deepEqual(
    listNews(30, (day) => (day < 20 ? [day < 2 ? nas : { ...nas, level: 'row-only', cause: 'manual-restart' }] : [])),
    ['0 nas', '20 end'],
  );
});

test('gives no all-clear while a known problem keeps a newer fix away', () => {
  const { reported } = compareExposures([], [nas], () => false, 0);
  const newer: ExposureVerdict = { ...nas, level: 'expected', sinceMs: dayMs };
  assert.deepEqual(
    [true, false].map((isExplained) => compareExposures(reported, [newer], () => isExplained, dayMs).ended.length),
    [0, 1],
  );
});

test('the reminders of another problem do not hide a stopped timer', () => {
  const unreadable: ExposureVerdict = { ...nas, cause: 'unreadable' };
  assert.deepEqual(
    listNews(20, (day) => (day < 2 ? [unreadable] : [nas, unreadable]), 20),
    ['2 nas', '9 nas', '16 nas'],
  );
});

test('leaves an exposure to another problem only while that has reminders', () => {
  assert.deepEqual(
    listNews(30, () => [{ ...nas, cause: 'none' }], 18),
    ['27 nas'],
  );
  const problem: MachineProblem = { machine: 'nas', kind: 'unpatched', summary: '', steps: [], sinceMs: 0 };
  const others: readonly MachineProblem[] = [problem, { ...problem, isUnwatched: true }, { ...problem, kind: 'copy' }];
  assert.deepEqual(
    others.map((other) => addOverdueProblems([other], [{ ...nas, cause: 'none' }]).length),
    [1, 2, 2],
  );
});

test('only a problem of the lead node explains the wait for it', () => {
  const waiting: ExposureVerdict = { ...nas, machine: 'pve2', cause: 'withheld', waitsFor: 'pve1' };
  assert.deepEqual(
    ['pve1', 'pve3'].map((machine) => isExplainedByOtherMachine(waiting, [{ machine, kind: 'worse', summary: '', steps: [], sinceMs: 0 }])),
    [true, false],
  );
});

test('names forty machines in a mail, and counts them in a push', () => {
  const verdicts = Array.from({ length: 40 }, (_, index) => ({
    ...nas,
    machine: `ct ${100 + index} (web${index})`,
    vmid: 100 + index,
    name: `web${index}`,
  }));
  const [message] = buildExposureNotifications(
    { cluster: '', host: 'pve1', atMs: 8 * dayMs },
    { groups: [{ verdicts, isReminder: false }], ended: [], newGuests: [] },
  );
  assert.ok(message);
  assert.equal(String(toReadableNotification(message, 'mail').text).match(/web\d+/g)?.length, 40);
  const { outcome, text } = toReadableNotification(message, 'push');
  assert.equal(outcome, '40 machines lack security fixes');
  assert.equal(
    text,
    'The timer is off. The oldest fix has waited 8 days. To start it:\n    systemctl enable --now proxroll.timer\nFor details, run:\n    proxroll status',
  );
});

for (const cause of ['out-of-support', 'package-hold', 'rejected', 'kernel-pin', 'setting'] as const)
  test(`reports the end of an overdue fix although an older choice (${cause}) remains`, () => {
    const { reported } = compareExposures([], [nas], () => false, 0);
    const { ended } = compareExposures(reported, [{ ...nas, level: 'choice', cause }], () => false, dayMs);
    assert.deepEqual(
      ended.map(({ key }) => key),
      ['overdue/nas'],
    );
  });

test('reports no end of an exposure that no message has named', () => {
  const { reported } = compareExposures([], [{ ...nas, cause: 'skipped' }], () => true, 0);
  assert.deepEqual(compareExposures(reported, [], () => true, dayMs).ended, []);
});

test('makes one message of each cause, which is a reminder only if all its machines are known', () => {
  const skipped: ExposureVerdict = { ...nas, machine: 'pbs', cause: 'skipped' };
  const { reported } = compareExposures([], [nas, skipped], () => false, 0);
  // The refresh may come up to two hours earlier than a week ago.
  const { groups } = compareExposures(reported, [nas, skipped, { ...skipped, machine: 'pmg' }], () => false, 166 * 3_600_000);
  assert.deepEqual(
    groups.map(({ verdicts, isReminder }) => [verdicts.map(({ machine }) => machine).join(), isReminder]),
    [
      ['nas', true],
      ['pbs,pmg', false],
    ],
  );
});

test('reads back what it has stored', () => {
  const verdicts: readonly ExposureVerdict[] = [
    nas,
    { ...nas, level: 'choice', cause: 'cluster-hold' },
    { ...nas, machine: 'pbs', cause: 'skipped' },
  ];
  const { reported } = compareExposures([], verdicts, ({ cause }) => cause === 'skipped', 0);
  assert.deepEqual(
    reported.map((entry) => reportedExposureSchema.parse(entry).state),
    ['reported', 'waiting', 'explained'],
  );
});
