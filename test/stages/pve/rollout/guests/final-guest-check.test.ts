import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import { listPostRunGuestProblems, listPostRunGuestNotices } from '../../../../../src/model/guests/final-guest-state.ts';
import type { Plan, PlannedGuestMigration } from '../../../../../src/model/plan/plan.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { renderHtmlReport } from '../../../../../src/report/html/html-report.ts';
import { formatRunReport } from '../../../../../src/report/run-report/text-report.ts';
import { buildRunReport } from '../../../../../src/report/run-report/run-report.ts';
import { listMisplacedOrStoppedGuests } from '../../../../../src/stages/pve/rollout/guests/final-guest-check.ts';
import type { GuestMove, RunState } from '../../../../../src/engine/journal/run-state.ts';
import { guest } from '../../../../builders/cluster.ts';
import { toJournalEntries, track, untilFinished } from '../../../../report/run-fixtures.ts';

const title = 'vm 101';
const move: PlannedGuestMigration = { vmid: 101, title, from: 'pve1', to: 'pve2', bytes: 0 };
const plan: Plan = {
  takenAtMs: 0,
  nodePlans: [track('pve1', { guests: [{ vmid: 101, title, method: 'live-migration' }], out: [move], back: [] })],
  skippedMachines: [],
  moves: { kind: 'planned', movedBytes: 0, boundBytes: 0, without: { movedBytes: 0, stranded: [] }, spare: [] },
};
const guestMove = (from: string, to: string, end: GuestMove['end']): GuestMove => ({
  ...{ vmid: 101, kind: 'qemu', title, from, to, startedAtMs: 0, attempt: 1, how: 'live-migration', end },
});
type History = Pick<RunState, 'plan' | 'guests' | 'warnings' | 'temporaryChanges'>;
const history = (differs: Partial<History> = {}): History => ({ plan, guests: [], warnings: [], temporaryChanges: [], ...differs });
const on = (node: string, differs: Partial<GuestFacts> = {}): GuestFacts => guest(101, { node, ...differs });
const warned = { atMs: 0, subject: title, headline: 'stays on pve2: pve1: it is on hold', advice: '', stays: 'pve1: it is on hold' };
const managed = { ha: { requested: 'started', crmState: 'started' } };

const cases: readonly (readonly [
  description: string,
  state: History,
  guest: GuestFacts | undefined,
  returns: boolean,
  why: string | undefined,
])[] = [
  ['accepts a guest on its home node', history(), on('pve1'), true, undefined],
  ['accepts a guest on its planned target', history(), on('pve2'), false, undefined],
  ['explains why a guest did not return', history({ warnings: [warned] }), on('pve2'), true, 'pve1: it is on hold'],
  [
    'names the target of a failed move',
    history({ guests: [guestMove('pve1', 'pve2', 'stayed')] }),
    on('pve1'),
    false,
    'it failed to migrate to pve2',
  ],
  [
    'explains that the planned target could not take the guest',
    history({ guests: [guestMove('pve1', 'pve3', 'arrived')] }),
    on('pve3'),
    false,
    'pve2 could not accept the guest when it had to be migrated',
  ],
  ['attributes the location of an HA guest to the HA manager', history(), on('pve3', managed), true, 'the HA manager has it there'],
  ['reports a guest that someone else moved', history(), on('pve3'), true, 'someone else moved it'],
  ['reports a deleted guest', history(), undefined, true, 'the guest was deleted during the run'],
  [
    'reports a guest that is stopped on its home node',
    history(),
    on('pve1', { status: knownValue({ kind: 'stopped' }) }),
    true,
    'the guest is not running: it was stopped by someone else, or shut itself down',
  ],
  [
    'reports a guest that is stopped on another node',
    history(),
    on('pve3', { status: knownValue({ kind: 'stopped' }) }),
    true,
    'the guest was stopped on that node by someone else, or shut itself down',
  ],
  [
    'accepts any node if no moves were planned',
    history({
      plan: { ...plan, moves: { kind: 'not-found', node: 'pve1', missingBytes: 1, guests: [], without: { movedBytes: 0, stranded: [] } } },
    }),
    on('pve3'),
    false,
    undefined,
  ],
  [
    'reports an unplanned guest that was moved and then stopped',
    history({ plan: { ...plan, nodePlans: [] }, guests: [guestMove('pve1', 'pve3', 'arrived')] }),
    on('pve3', { status: knownValue({ kind: 'stopped' }) }),
    false,
    'the guest is not running: it was stopped by someone else, or shut itself down',
  ],
];
for (const [description, state, who, returns, why] of cases)
  test(description, () => {
    const guests = who === undefined ? [] : [who];
    const stopped = new Set(guests.filter(({ status }) => status.known && status.value.kind === 'stopped').map(({ vmid }) => vmid));
    assert.equal(listMisplacedOrStoppedGuests({ ...state, returned: [] }, guests, stopped, returns)[0]?.why, why);
  });

const after = {
  displacedGuests: [
    { vmid: 101, title: 'vm 101 (web)', on: 'pve2', planned: 'pve1', why: 'pve1: it is on hold' },
    { vmid: 102, title: 'vm 102 (db)', on: 'pve3', planned: 'pve2', placedByHa: true as const, why: 'the HA manager has it there' },
  ],
  oldQemu: [{ vmid: 103, title: 'vm 103 (mail)', on: 'pve3' }],
  uncheckedReason: 'pve4: no route',
};

test('treats a placement by the HA manager as informational, whatever its wording', () => {
  const guest = { vmid: 102, title: 'vm 102 (db)', on: 'pve3', planned: 'pve2', placedByHa: true as const, why: 'HA rule' } as const;
  const state = { displacedGuests: [guest], oldQemu: [] };
  assert.deepEqual(listPostRunGuestProblems(state, []), []);
  assert.deepEqual(listPostRunGuestNotices(state), ['vm 102 (db) is on pve3 and not on pve2: HA rule']);
});

test('separates problems from remarks', () => {
  assert.deepEqual(listPostRunGuestProblems(after, []), [
    'vm 101 (web) is on pve2 and not on pve1: pve1: it is on hold',
    'some guests could not be checked: pve4: no route',
  ]);
  assert.deepEqual(listPostRunGuestNotices(after), [
    'vm 102 (db) is on pve3 and not on pve2: the HA manager has it there',
    'still on the old QEMU: vm 103 (mail) on pve3',
  ]);
});

test('omits a guest whose temporary change is already reported', () => {
  const temporaryChange = { kind: 'guest-moved', vmid: 101, guest: 'qemu', title: 'vm 101 (web)', home: 'pve1', to: 'pve2' } as const;
  assert.deepEqual(listPostRunGuestProblems({ ...after, uncheckedReason: 'pve4: no route' }, [temporaryChange]), [
    'some guests could not be checked: pve4: no route',
  ]);
});

test('lists displaced guests and outdated QEMU processes in the text, HTML and JSON reports', () => {
  const entries = toJournalEntries(untilFinished).map((entry) =>
    entry.event.type === 'run.finished' ? { ...entry, event: { ...entry.event, after } } : entry,
  );
  const report = buildRunReport(entries);
  assert.deepEqual(report.after, after);
  for (const text of [formatRunReport(report, { width: 200, colour: false }), renderHtmlReport(report)]) {
    assert.match(text, /Guests that need attention/);
    assert.match(text, /vm 101 \(web\)[\s\S]*on pve2 and not on pve1: pve1: it is on hold/);
    assert.match(text, /vm 103 \(mail\)[\s\S]*still running the old QEMU/);
    assert.match(text, /pve4: no route/);
  }
});
