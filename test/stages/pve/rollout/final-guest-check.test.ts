import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { listFinalGuestProblems, listFinalGuestRemarks } from '../../../../src/model/guests/final-guest-state.ts';
import type { Plan, PlannedMove } from '../../../../src/model/plan/plan.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import { renderHtmlReport } from '../../../../src/report/html/html-report.ts';
import { formatRunReport } from '../../../../src/report/run-report/text-report.ts';
import { buildRunReport } from '../../../../src/report/run-report/run-report.ts';
import { listGuestsNotAsPlanned } from '../../../../src/stages/pve/rollout/final-guest-check.ts';
import type { GuestMove, RunState } from '../../../../src/engine/journal/run-state.ts';
import { guest } from '../../../builders.ts';
import { toJournalEntries, track, untilFinished } from '../../../report/run-fixtures.ts';

const title = 'vm 101';
const move: PlannedMove = { vmid: 101, title, from: 'pve1', to: 'pve2', bytes: 0 };
const plan: Plan = {
  takenAtMs: 0,
  tracks: [track('pve1', { guests: [{ vmid: 101, title, way: 'live-migration' }], out: [move], back: [] })],
  left: [],
  moves: { kind: 'planned', movedBytes: 0, boundBytes: 0, without: { movedBytes: 0, stranded: [] }, spare: [] },
};
const trip = (from: string, to: string, end: GuestMove['end']): GuestMove => ({
  ...{ vmid: 101, kind: 'qemu', title, from, to, startedAtMs: 0, attempt: 1, how: 'live-migration', end },
});
type Told = Pick<RunState, 'plan' | 'guests' | 'warnings' | 'loans'>;
const told = (differs: Partial<Told> = {}): Told => ({ plan, guests: [], warnings: [], loans: [], ...differs });
const on = (node: string, differs: Partial<GuestFacts> = {}): GuestFacts => guest(101, { node, ...differs });
const warned = { atMs: 0, subject: title, what: 'stays on pve2: pve1: it is on hold', next: '', stays: 'pve1: it is on hold' };
const managed = { ha: { requested: 'started', crmState: 'started' } };

const cases: readonly (readonly [
  obligation: string,
  state: Told,
  guest: GuestFacts | undefined,
  returns: boolean,
  why: string | undefined,
])[] = [
  ['a guest that is at home is as planned', told(), on('pve1'), true, undefined],
  ['a guest that stayed where its plan sent it is as planned', told(), on('pve2'), false, undefined],
  ['a guest that did not get home tells why', told({ warnings: [warned] }), on('pve2'), true, 'pve1: it is on hold'],
  [
    'a guest that would not go tells where to',
    told({ guests: [trip('pve1', 'pve2', 'stayed')] }),
    on('pve1'),
    false,
    'it would not go to pve2',
  ],
  [
    'a guest that was sent elsewhere tells that its planned node could not take it',
    told({ guests: [trip('pve1', 'pve3', 'arrived')] }),
    on('pve3'),
    false,
    'pve2 could not take it when it left',
  ],
  ['a guest of the HA manager is where that has it', told(), on('pve3', managed), true, 'the HA manager has it there'],
  ['a guest that nobody of us moved was moved by somebody', told(), on('pve3'), true, 'somebody else moved it'],
  ['a guest that was removed is gone', told(), undefined, true, 'somebody removed it during the run'],
  [
    'a guest that is down at home is told',
    told(),
    on('pve1', { status: knownValue({ kind: 'stopped' }) }),
    true,
    'it does not run: somebody stopped it, or it ended by itself',
  ],
  [
    'a guest that is down elsewhere is told',
    told(),
    on('pve3', { status: knownValue({ kind: 'stopped' }) }),
    true,
    'it was stopped there by somebody else, or ended by itself',
  ],
  [
    'where no moves were planned any place is as good',
    told({
      plan: { ...plan, moves: { kind: 'not-found', node: 'pve1', missingBytes: 1, guests: [], without: { movedBytes: 0, stranded: [] } } },
    }),
    on('pve3'),
    false,
    undefined,
  ],
  [
    'a guest that was started later, moved and went down where it stays is told',
    told({ plan: { ...plan, tracks: [] }, guests: [trip('pve1', 'pve3', 'arrived')] }),
    on('pve3', { status: knownValue({ kind: 'stopped' }) }),
    false,
    'it does not run: somebody stopped it, or it ended by itself',
  ],
];
for (const [obligation, state, who, returns, why] of cases)
  test(obligation, () => {
    const guests = who === undefined ? [] : [who];
    const stopped = new Set(guests.filter(({ status }) => status.known && status.value.kind === 'stopped').map(({ vmid }) => vmid));
    assert.equal(listGuestsNotAsPlanned(state, guests, stopped, returns)[0]?.why, why);
  });

const after = {
  elsewhere: [
    { vmid: 101, title: 'vm 101 (web)', on: 'pve2', planned: 'pve1', why: 'pve1: it is on hold' },
    { vmid: 102, title: 'vm 102 (db)', on: 'pve3', planned: 'pve2', why: 'the HA manager has it there' },
  ],
  oldQemu: [{ vmid: 103, title: 'vm 103 (mail)', on: 'pve3' }],
  unseen: 'pve4: no route',
};

test('what a person must look at and what is only good to know are told apart', () => {
  assert.deepEqual(listFinalGuestProblems(after, []), [
    'vm 101 (web) is on pve2 and not on pve1: pve1: it is on hold',
    'some guests could not be checked: pve4: no route',
  ]);
  assert.deepEqual(listFinalGuestRemarks(after), [
    'vm 102 (db) is on pve3 and not on pve2: the HA manager has it there',
    'still on the old QEMU: vm 103 (mail) on pve3',
  ]);
});

test('a guest that is still on loan is not named twice', () => {
  const loan = { kind: 'guest-moved', vmid: 101, guest: 'qemu', title: 'vm 101 (web)', home: 'pve1', to: 'pve2' } as const;
  assert.deepEqual(listFinalGuestProblems({ ...after, unseen: 'pve4: no route' }, [loan]), [
    'some guests could not be checked: pve4: no route',
  ]);
});

test('text, page and data of a report tell who is elsewhere, and who runs an old QEMU', () => {
  const entries = toJournalEntries(untilFinished).map((entry) =>
    entry.event.type === 'run.finished' ? { ...entry, event: { ...entry.event, after } } : entry,
  );
  const report = buildRunReport(entries);
  assert.deepEqual(report.after, after);
  for (const text of [formatRunReport(report, { width: 200, colour: false }), renderHtmlReport(report)]) {
    assert.match(text, /not as planned, or not on the new QEMU/);
    assert.match(text, /vm 101 \(web\)[\s\S]*on pve2 and not on pve1: pve1: it is on hold/);
    assert.match(text, /vm 103 \(mail\)[\s\S]*with the old QEMU/);
    assert.match(text, /pve4: no route/);
  }
});
