import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyDismissals, dismissMachine, endDismissals, type SiteProblems } from '../../../src/model/inventory/dismissals.ts';
import type { ExposureVerdict } from '../../../src/model/inventory/exposure-verdict.ts';
import type { InventoryRow } from '../../../src/model/inventory/inventory.ts';
import type { MachineRecord } from '../../../src/model/records/machine-record.ts';
import { listOpenProblems } from '../../../src/model/records/open-problems.ts';
import type { UnfinishedWork, UnverifiedTurn } from '../../../src/model/records/turn-facts.ts';
import type { SkipBlocker } from '../../../src/model/run/cause.ts';

const dayMs = 86_400_000;
const fingerprint = { kind: 'lxc', vmid: 100, uid: 'first' } as const;
const wiki = { machine: 'ct 100 (wiki)', vmid: 100, fingerprint };
const row: InventoryRow = { kind: 'guest', name: 'wiki', title: wiki.machine, vmid: 100, fingerprint, enrolled: true, cveFixes: [] };
const fault = { cause: 'it failed', advice: [], sinceMs: 1, run: 'a', copies: [] };
const empty: SiteProblems = { problems: [], verdicts: [] };

const withRecord = (facts: Partial<MachineRecord>): SiteProblems => ({
  problems: listOpenProblems([{ title: wiki.machine, guest: fingerprint, ...facts }]),
  verdicts: [],
});
const withWork = (work: Partial<UnfinishedWork>): SiteProblems =>
  withRecord({ unfinished: [{ ...fault, work: 'packages', result: 'failed', code: 'upgrade.failed', ...work }] });
const withSkip = (cause: string, blocker: SkipBlocker = 'disk-space'): SiteProblems =>
  withWork({ result: 'skipped', code: 'turn.skipped', blocker, cause });
const withTurns = (...turns: readonly Partial<UnverifiedTurn>[]): SiteProblems =>
  withRecord({ unverified: turns.map((turn) => ({ ...fault, title: wiki.machine, verdict: 'broken', ...turn })) });
const withRepositories = (...brokenRepositories: readonly string[]): SiteProblems =>
  withRecord({ repositoryFault: fault, brokenRepositories });
const withVerdict = (verdict: Partial<ExposureVerdict>): SiteProblems => ({
  problems: [],
  verdicts: [{ machine: wiki.machine, vmid: 100, level: 'overdue', cause: 'none', sinceMs: 1, summary: '', steps: [], ...verdict }],
});
const withHeld = (...causeDetails: readonly string[]): SiteProblems =>
  withVerdict({ level: 'choice', cause: 'package-hold', causeDetails });
const rollback = (toMs: number): Partial<UnfinishedWork> => ({ brief: { headline: '', rollback: { fromMs: 0, toMs, updateCount: 1 } } });
const dismiss = (site: SiteProblems, untilMs?: number) => dismissMachine(wiki, { atMs: 0, untilMs }, site, []);

const changes: readonly (readonly [title: string, before: SiteProblems, after: SiteProblems, isQuiet: boolean])[] = [
  ['a failure that repeats', withWork({}), withWork({ run: 'b' }), true],
  ['a failure with another code', withWork({}), withWork({ code: 'hook.failed' }), false],
  ['a failure that had ended', withWork({}), withWork({ sinceMs: 2 }), false],
  ['another rollback', withWork(rollback(1)), withWork(rollback(2)), false],
  ['a skip with other numbers', withSkip('only 1.2 GiB is free (of 8)'), withSkip('only 300 MiB is free (of 9)'), true],
  ['a skip in other words', withSkip('only 300 MiB is free'), withSkip('its disk is full'), true],
  ['a skip for another reason', withSkip('its agent is not running', 'unreadable'), withSkip('only 300 MiB is free'), false],
  ['the same damage', withTurns({}), withTurns({ evidence: 'nginx has failed' }), true],
  ['further damage', withTurns({}), withTurns({}, { run: 'b', sinceMs: 2 }), false],
  ['damage that is confirmed', withTurns({ verdict: 'unknown' }), withTurns({}), false],
  ['a doubt that turns into damage', withTurns({ verdict: 'doubtful' }), withTurns({}), false],
  ['fewer broken repositories', withRepositories('a', 'b'), withRepositories('b'), true],
  ['a further broken repository', withRepositories('a'), withRepositories('a', 'b'), false],
  ['a newer fix for a held package', withHeld('sudo'), withHeld('sudo'), true],
  ['a further held package', withHeld('sudo'), withHeld('sudo', 'curl'), false],
  ['a fix that was only waiting for its run', withVerdict({ level: 'expected' }), withVerdict({}), false],
  ['another machine', withVerdict({}), withVerdict({ machine: 'ct 101 (dns)', vmid: 101 }), false],
  ['a renamed guest', withVerdict({}), withVerdict({ machine: 'ct 100 (docs)' }), true],
  ['a fix that a dismissed skip keeps away', withSkip('off'), { ...withVerdict({}), problems: withSkip('off').problems }, true],
  [
    'a stopped timer beside a dismissed skip',
    withSkip('off'),
    { ...withVerdict({ cause: 'timer-off' }), problems: withSkip('off').problems },
    false,
  ],
];
for (const [title, before, after, isQuiet] of changes)
  test(`a dismissal ${isQuiet ? 'covers' : 'does not cover'} ${title}`, () => {
    const { problems, verdicts } = applyDismissals(after, dismiss(before));
    assert.equal(
      [...problems, ...verdicts].every(({ dismissal }) => dismissal !== undefined),
      isQuiet,
    );
  });

const byHand = withVerdict({ level: 'choice', cause: 'unscheduled' });
const ends: readonly (readonly [title: string, before: SiteProblems, after: SiteProblems, days: number, isKept: boolean, InventoryRow?])[] =
  [
    ['while its cause lasts', withHeld('sudo'), withHeld('sudo'), 400, true],
    ['once its fault has ended', withWork({}), empty, 1, false],
    ['once its overdue fix is in use', withVerdict({}), empty, 1, false],
    ['while its guest is stopped', withVerdict({}), empty, 6, true, { ...row, isStopped: true }],
    ['after its machine was patched by hand', byHand, empty, 89, true],
    ['when its choice has not shown for 90 days', byHand, empty, 90, false],
    ['once a schedule covers its machine', byHand, withVerdict({ level: 'expected' }), 1, false],
    ['when another guest has its VMID', byHand, byHand, 1, false, { ...row, fingerprint: { ...fingerprint, uid: 'second' } }],
  ];
for (const [title, before, after, days, isKept, present = row] of ends)
  test(`a dismissal is ${isKept ? 'kept' : 'deleted'} ${title}`, () => {
    assert.equal(endDismissals(dismiss(before), after, [present], days * dayMs).length, isKept ? 1 : 0);
  });

test('without a full refresh, only its date ends a dismissal', () => {
  const stored = dismiss(withWork({}), dayMs);
  assert.deepEqual(
    [endDismissals(stored, empty, undefined, dayMs - 1).length, endDismissals(stored, empty, undefined, dayMs).length],
    [1, 0],
  );
});

test('dismissing a new cause leaves the earlier one as it is', () => {
  const added = dismissMachine(wiki, { atMs: 1 }, withHeld('sudo', 'curl'), dismiss(withHeld('sudo')));
  assert.deepEqual(
    added.map(({ causeId }) => causeId),
    ['exposure/package-hold/curl'],
  );
});
