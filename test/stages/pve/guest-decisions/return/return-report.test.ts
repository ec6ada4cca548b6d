import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatRevertCommand } from '../../../../../src/model/run/temporary-change.ts';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import type { WaitingOutcome } from '../../../../../src/stages/pve/guest-decisions/actions.ts';
import { assessReturn, reportStrandedGuests } from '../../../../../src/stages/pve/guest-decisions/return/return-report.ts';
import { failedOnTarget } from './return-failure-events.ts';
import {
  changed,
  maintenanceBegan,
  managed,
  minutesAgo,
  movedAway,
  on,
  operated,
  returnStep,
  shutDown,
  situate,
  stepPlanned,
  stepStarted,
  summariseActions,
  testRows,
  type World,
} from '../rounds.ts';
import type { PastEvent } from '../situations.ts';

const skipped = (why: string, ...vmids: readonly number[]): Required<World>['attempts'] =>
  Object.fromEntries(vmids.map((vmid) => [vmid, { outcome: { kind: 'skipped', why } }]));
const attempts = skipped('no way', 101);
const logs = { logFiles: () => ['guest-101-1.log', 'guest-101-ha.log'] };
const timedOutWith = (...guests: readonly GuestFacts[]): WaitingOutcome => ({
  kind: 'waiting',
  waitingFor: 'it is slow',
  queue: { guests, hasIdleGuests: true, hasFreeSlot: true },
});
const locked = timedOutWith(on('pve2', 102), on('pve2', 101, { lock: 'backup' }));
const isLocked = 'it is locked (backup), and the lock was not released in time | check that no task is using the guest, then on';
const askedAtMs = minutesAgo(20);

testRows<World & { readonly unfinished?: WaitingOutcome }>(
  [
    [
      'reports a guest that remains away',
      { journal: movedAway(), attempts, facts: logs },
      'warn vm 101: remains on pve2: no way | migrate it to pve1 manually once the cause is fixed; see pve1:/var/lib/proxroll/runs/r1/guest-101-1.log',
    ],
    [
      'reports a guest that is still stopped',
      { journal: shutDown(), attempts },
      'warn vm 101: is still stopped on pve1: no way | start it on pve1 manually once the cause is fixed',
    ],
    [
      'reports an HA guest that remains away',
      { journal: [changed(9, 'ha-moved')], attempts, facts: logs },
      'warn vm 101: did not return to pve1: no way | ha-manager crm-command migrate vm:101 pve1 once the cause is fixed; see pve1:/var/lib/proxroll/runs/r1/guest-101-ha.log',
    ],
    [
      'says how to hand a stopped guest back to HA',
      { journal: [changed(9, 'ha-stopped')], attempts },
      'warn vm 101: is still stopped on pve1: no way | ha-manager set vm:101 --state started once the cause is fixed',
    ],
    [
      'reports a guest that may still stop',
      { journal: [changed(9, 'guest-stopped', 101, { askedAtMs })], attempts },
      'warn vm 101: may still shut down on pve1: no way | if you find it stopped and need it, on pve1: qm start 101',
    ],
    [
      'reports the node on which a guest may still stop',
      { journal: [changed(9, 'guest-stopped', 101, { askedAtMs, on: 'pve3' })], attempts },
      'warn vm 101: may still shut down on pve3: no way | if you find it stopped and need it, on pve3: qm start 101',
    ],
    [
      'reports a moved guest that may still stop',
      { journal: [changed(9, 'guest-moved', 101, { askedAtMs })], attempts },
      'warn vm 101: may still shut down on pve2: no way | once the guest has shut down, on pve2: qm migrate 101 pve1; on pve1: qm start 101',
    ],
    [
      'passes on the advice that came with the reason',
      { journal: shutDown(), attempts: { 101: { outcome: { kind: 'skipped', why: 'no way', advice: 'wait' } } } },
      'warn vm 101: is still stopped on pve1: no way | wait',
    ],
    [
      'reports a guest without a known reason',
      { journal: movedAway() },
      'warn vm 101: remains on pve2: the guest was not moved back to its original node | migrate it to pve1 manually once the cause is fixed',
    ],
    [
      'reports what a return was waiting for when it timed out',
      { journal: movedAway(), unfinished: timedOutWith(), attempts: { 101: { outcome: { kind: 'lost' } } } },
      'warn vm 101: remains on pve2: it is slow | migrate it to pve1 manually once the cause is fixed',
    ],
    [
      'reports an error that persisted until the timeout',
      { journal: movedAway(), unfinished: { kind: 'waiting', waitingFor: 'no quorum' } },
      'warn vm 101: remains on pve2: no quorum | migrate it to pve1 manually once the cause is fixed',
    ],
    [
      'says how to unlock a moved guest',
      { journal: movedAway(), unfinished: locked },
      `warn vm 101: remains on pve2: ${isLocked} pve2: qm unlock 101; then migrate it to pve1 manually`,
    ],
    [
      'says how to unlock a guest that was left on its node',
      { journal: [changed(9, 'guest-left')], unfinished: locked },
      `warn vm 101: is still stopped on pve1: ${isLocked} pve1: qm unlock 101; then start it on pve1 manually`,
    ],
    [
      'says how to unlock an HA guest',
      { journal: [changed(9, 'ha-moved')], unfinished: locked },
      `warn vm 101: did not return to pve1: ${isLocked} its node: qm unlock 101; then ha-manager crm-command migrate vm:101 pve1`,
    ],
  ],
  ({ unfinished, ...world }) => summariseActions(reportStrandedGuests(returnStep, unfinished, situate(world))),
);

const began = stepStarted(10, returnStep);
const warned = (ago: number, subject: string, stays?: string): PastEvent => [
  ago,
  { type: 'warned', subject, headline: 'it remains', advice: '', ...(stays === undefined ? {} : { stays }) },
];
const notYet = 'not back yet: vm 101, again';

testRows<World>(
  [
    [
      'a return is not done while guests are away or moving',
      { journal: [...movedAway(), ...operated(1, 'start', 'pve2', 'under-way', 102)] },
      'not back yet: vm 102, vm 101, again',
    ],
    [
      'a return is done once it has reported the remaining guest',
      { journal: [...movedAway(), ...began, warned(10, 'vm 102', 'why'), warned(10, 'vm 101', 'why')] },
      'done',
    ],
    ['a report from before the return does not count', { journal: [...movedAway(), warned(11, 'vm 101', 'why'), ...began] }, notYet],
    [
      'a report does not count for a return that is planned again',
      { journal: [...movedAway(), ...began, warned(5, 'vm 101', 'why'), stepPlanned(5, returnStep)] },
      notYet,
    ],
    ['a report about another guest does not count', { journal: [...movedAway(), ...began, warned(5, 'vm 102', 'why')] }, notYet],
    ['another warning about the guest does not count', { journal: [...movedAway(), ...began, warned(5, 'vm 101')] }, notYet],
    [
      'a return is not done while HA is moving a guest',
      { guests: [on('pve2', 101, managed)], service: { target: 'pve1' } },
      'still moving: vm:101 (started on pve2), again',
    ],
  ],
  (world) => {
    const result = assessReturn(returnStep, undefined, situate(world));
    return [result.yes ? 'done' : `${result.evidence}${'again' in result && result.again === true ? ', again' : ''}`];
  },
);

test('reports a stranded guest so that the return counts as done', () => {
  const [report] = reportStrandedGuests(returnStep, undefined, situate({ journal: movedAway(), attempts }));
  assert.ok(report?.kind === 'journal');
  assert.deepEqual(assessReturn(returnStep, undefined, situate({ journal: [...movedAway(), ...began, [0, report.event]] })), { yes: true });
});

test("reuses the result of this process's return, and builds it otherwise", () => {
  const situation = situate({ guests: [on('pve1', 101, managed)], journal: maintenanceBegan('vm:101') });
  assert.deepEqual(assessReturn(returnStep, { yes: true, detail: 'cached' }, situation), { yes: true, detail: 'cached' });
  assert.deepEqual(assessReturn(returnStep, undefined, situation), {
    yes: true,
    managed: [{ vmid: 101, kind: 'qemu', title: 'vm 101', on: 'pve1' }],
  });
});

test("gives the start command for a consumer only together with its server's precondition, until a later warning replaces it", () => {
  const listCommands = (...outcomes: readonly { readonly precondition?: string }[]): readonly string[] => {
    const warnings = outcomes.flatMap((outcome) => {
      const world: World = { journal: shutDown(), attempts: { 101: { outcome: { kind: 'skipped', why: 'no way', ...outcome } } } };
      return reportStrandedGuests(returnStep, undefined, situate(world)).flatMap((action): readonly PastEvent[] =>
        action.kind === 'journal' ? [[1, action.event]] : [],
      );
    });
    return situate({ journal: [...shutDown(), ...shutDown(102), ...warnings] })
      .run.temporaryChanges.map((change) => formatRevertCommand(change))
      .map(String);
  };
  const held = { precondition: 'restart vm 100' };
  assert.deepEqual(listCommands(held), ['first restart vm 100; only then: on pve1: qm start 101', 'on pve1: qm start 102']);
  assert.deepEqual(listCommands(held, {}), ['on pve1: qm start 101', 'on pve1: qm start 102']);
});

test('is not done if the failures of its guests call for a pause, although they have been reported', () => {
  const stranded = [101, 102].flatMap((vmid) => [...movedAway(vmid), ...failedOnTarget(vmid)]);
  const reports = [101, 102].map((vmid): PastEvent => [
    0,
    { type: 'warned', subject: `vm ${vmid}`, headline: 'h', advice: 'a', stays: 'pve2' },
  ]);
  assert.deepEqual(assessReturn(returnStep, undefined, situate({ journal: [...stranded, ...began, ...reports] })), {
    yes: false,
    evidence: 'vm 101, vm 102 cannot migrate to pve1',
    again: true,
  });
});
