/** Tests the short wording of each problem, from the facts in a machine's record. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ExposureVerdict } from '../../src/model/inventory/exposure-verdict.ts';
import { addMissingFixes } from '../../src/model/inventory/missing-fixes.ts';
import type { MachineProblem } from '../../src/model/records/open-problems.ts';
import { fromLocalTime } from '../../src/model/time/time-zone.ts';
import { formatPastPeriod } from '../../src/report/status/past-times.ts';
import { formatProblemList } from '../../src/report/status/problem-list.ts';
import { describeProblem } from '../../src/report/status/problem-text.ts';

const at = (day: number, minute: number): number => fromLocalTime(Date.UTC(2026, 3, day) / 86_400_000, minute);
const steps = [{ text: 'check the log', command: 'journalctl -b -e' }];
const base: MachineProblem = {
  machine: 'ct 104 (wiki)',
  vmid: 104,
  name: 'wiki',
  kind: 'damage',
  summary: 'apt-get failed',
  steps,
  sinceMs: 0,
};
const broken = { code: 'rejoin.deadline', evidence: 'wiki.service has failed', wayBack: { atMs: 0, snapshot: 'before' } };
const rollback = { fromMs: 0, toMs: 1, updateCount: 2 };
const [down, log] = ['wiki is down after its update', 'journalctl -b -e'];

const cases: readonly (readonly [title: string, Partial<MachineProblem>, headline: string, urgency: string, command: string])[] = [
  ['a broken guest', { facts: broken }, down, 'down', 'proxroll rollback 104 --snapshot before'],
  ['a guest with a backup', { facts: { ...broken, wayBack: { atMs: 0 } } }, down, 'down', 'proxroll updates 104'],
  ['a guest in a full pool', { facts: broken, faultyPool: 'pve1/thin' }, down, 'down', log],
  ['damage with another cause', { facts: { ...broken, isUpdateCleared: true } }, down, 'down', log],
  ['a refused rollback', { facts: { ...broken, setback: 'it was not rolled back' } }, down, 'down', log],
  ['a futile rollback', { facts: { ...broken, rollback } }, 'wiki is still down after its rollback', 'down', log],
  [
    'a guest that works again',
    { kind: 'failure', facts: { ...broken, rollback } },
    'wiki was rolled back and works',
    'none',
    'proxroll reject --machine 104',
  ],
  ['a rolled-back guest in doubt', { kind: 'failure', facts: { rollback, isUnverified: true } }, 'wiki could not be updated', 'none', log],
  ['a stopped guest', { facts: { state: 'stopped' } }, 'wiki is down', 'down', log],
  ['a guest that the final check has named first', { facts: { code: 'remark', wasFoundDown: true } }, down, 'down', log],
  ['a failure before any change', { kind: 'failure', facts: { isUnchanged: true } }, 'wiki was not patched', 'none', log],
  [
    'a harmful update command',
    { facts: { ...broken, code: 'upgrade.failed' }, evidence: 'it is silent', steps: [{ text: 'see its log' }] },
    'wiki needs repair',
    'waits',
    'proxroll rollback 104 --snapshot before',
  ],
  ['an old record', {}, 'wiki needs repair', 'waits', log],
  [
    'old advice that discards data',
    { steps: [{ text: '', command: 'pct rollback 104 a' }] },
    'wiki needs repair',
    'waits',
    'proxroll updates 104',
  ],
];

for (const [title, changes, ...expected] of cases)
  test(`words the problem of ${title}`, () => {
    const { headline, urgency, advice } = describeProblem({ ...base, ...changes }, 0);
    assert.deepEqual([headline, urgency, advice[0]?.command], expected);
  });

test('says that saved changes were set aside, and keeps the name of a program', () => {
  const facts = { rollback: { ...rollback, fromMs: at(11, 180), toMs: at(11, 182) + 1 }, isSaved: true } as const;
  assert.deepEqual(describeProblem({ ...base, kind: 'failure', facts }, at(11, 600)).details, [
    'apt-get failed.',
    'Its changes from 03:00 to 03:03 were rolled back too.',
  ]);
});

test('advises a repair first once going back would cost days of data', () => {
  const advise = (snapshot: string | undefined, day: number): string | undefined => {
    const wayBack = { atMs: at(11, 180), ...(snapshot === undefined ? {} : { snapshot }) };
    return describeProblem({ ...base, kind: 'damage', facts: { code: 'rejoin.deadline', wayBack } }, at(day, 600)).advice[0]?.text;
  };
  assert.deepEqual(
    [advise(undefined, 11), advise(undefined, 20), advise('before', 20)],
    [
      'For the commands that restore its backup from 03:00, run',
      'Try to repair it first, because its backup from 03:00 on 11 Apr lacks everything written since. To see all errors and the commands that restore it, run',
      'Try to repair it first. Otherwise, to undo the update and everything else since 03:00 on 11 Apr, run',
    ],
  );
});

test('dates a period on a later day, and both ends across midnight', () => {
  assert.equal(formatPastPeriod(at(11, 180), at(11, 183), at(16, 0)), 'from 03:00 to 03:03 on 11 Apr');
  assert.equal(formatPastPeriod(at(11, 1439), at(12, 2), at(16, 0)), 'from 23:59 on 11 Apr to 00:02 on 12 Apr');
});

test('lists machines with the same obstacle together, but each damaged one by itself', () => {
  const list = (kind: MachineProblem['kind']): readonly string[] =>
    formatProblemList(
      ['a', 'b', 'c'].map((machine) => ({ ...base, machine, name: machine, kind })),
      0,
      { width: 80, colour: false },
    );
  assert.deepEqual([list('unpatched').length, list('damage').length], [1, 3]);
  assert.match(list('unpatched').join(''), /The same goes for b and c\./);
});

test('lists two sentences of advice without a semicolon between them', () => {
  const full: MachineProblem = { ...base, kind: 'unpatched', steps: [{ text: 'free up disk space' }] };
  const problems = addMissingFixes([full], [{ ...base, level: 'overdue', cause: 'skipped' }]);
  const [text = ''] = formatProblemList(problems, 0, { width: 80, colour: false });
  assert.equal(text.split('\n').at(-1), '  Free up disk space. Scheduled runs keep trying.');
});

test('a problem names the missing fix that it explains, and no other', () => {
  const verdict: ExposureVerdict = { ...base, level: 'overdue', cause: 'skipped', sinceMs: at(1, 180) };
  const word = (kind: MachineProblem['kind'], changes: Partial<ExposureVerdict> = {}): string | undefined =>
    addMissingFixes([{ ...base, kind }], [{ ...verdict, ...changes }]).flatMap((one) => describeProblem(one, at(20, 0)).details)[1];
  for (const kind of ['damage', 'worse', 'failure', 'unpatched'] as const)
    assert.equal(word(kind), 'A security fix has been missing since 1 Apr.');
  assert.equal(word('failure', { mayBeOrdinary: true }), 'A security fix may have been missing since 1 Apr.');
  assert.equal(word('repository', { cause: 'unreadable' }), 'A security fix may have been missing since 1 Apr.');
  assert.deepEqual(
    [word('copy'), word('failure', { vmid: 105 }), word('failure', { level: 'expected' })],
    [undefined, undefined, undefined],
  );
});

test('offers the way back for a doubtful guest, unless its pool is to blame', () => {
  const doubt: MachineProblem = { ...base, kind: 'doubt', facts: { wayBack: broken.wayBack } };
  const listCommands = (problem: MachineProblem) => describeProblem(problem, 0).advice.map(({ command }) => command);
  assert.deepEqual(listCommands(doubt), ['proxroll rollback 104 --snapshot before', log]);
  assert.deepEqual(listCommands({ ...doubt, faultyPool: 'pve1/thin' }), [log]);
});
