import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunState } from '../../../../../src/engine/journal/run-state.ts';
import type { Step } from '../../../../../src/model/plan/step.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import type { Rollback } from '../../../../../src/model/run/rollback.ts';
import {
  deferMove,
  describeUnfitNode,
  findWindowHold,
  isHeldBack,
  startWhereItIs,
} from '../../../../../src/stages/pve/guest-decisions/return/return-hold.ts';
import type { AwayGuest } from '../../../../../src/stages/pve/guest-decisions/return/return-review.ts';
import { storage } from '../../../../builders/cluster.ts';
import {
  buildChange,
  changed,
  down,
  managed,
  movedAway,
  moveHome,
  notBack,
  on,
  operated,
  pause,
  returnStep,
  revertStep,
  shutDown,
  since,
  situate,
  stepPlanned,
  stepStarted,
  testReturns,
  type World,
} from '../rounds.ts';
import { failedOnTarget, resumedFrom } from './return-failure-events.ts';
import type { PastEvent } from '../situations.ts';

const pauseRequested = { request: () => 'pause' as const };
const cancelRequested = { request: () => 'stop' as const };
const asked = 'pause: the run was asked to pause';
const halted = [...movedAway(), ...operated(1, 'halt', 'pve2')];

testReturns([
  ['moves no running guest after a request to pause', { journal: movedAway(), guests: [on('pve2')], facts: pauseRequested }, asked],
  [
    'asks HA for no move after a request to pause',
    { journal: [changed(60, 'ha-moved')], guests: [on('pve2', 101, managed)], facts: pauseRequested },
    asked,
  ],
  [
    'starts a stopped guest before it pauses',
    { journal: [...shutDown(), ...movedAway(102)], guests: [on('pve1', 101, down), on('pve2', 102)], facts: pauseRequested },
    'start 101 pve1',
    notBack(101, 102),
  ],
  [
    'completes the move of a guest that is down before it pauses',
    { journal: halted, guests: [on('pve2', 101, down)], facts: pauseRequested },
    ...moveHome(101, 'pve2>pve1', 'offline-migration'),
    notBack(101),
  ],
  [
    'moves guests after a request to cancel',
    { journal: movedAway(), guests: [on('pve2')], facts: cancelRequested },
    ...moveHome(),
    notBack(101),
  ],
  [
    'moves no running guest while the run is paused',
    { journal: movedAway(), guests: [on('pve2')], step: { ...revertStep, onlyStarts: true } },
    'skip 101: it is running there, and the run is paused',
    'reached',
  ],
]);

const closed = { config: { windows: ['wed 04:00-05:00'], time_zone: 'UTC' } };
const awayContainer = { ...closed, journal: movedAway(201), guests: [on('pve2', 201)] };
const restartAtHome = [...moveHome(201, 'pve2>pve1', 'restart-migration'), notBack(201)];

testReturns([
  [
    'restarts no container outside the windows',
    awayContainer,
    'pause: the return to pve1 would restart ct 201: no maintenance window is open',
  ],
  [
    'migrates a VM live outside the windows, before it pauses for a container',
    { ...closed, journal: [...movedAway(), ...movedAway(201)], guests: [on('pve2'), on('pve2', 201)] },
    ...moveHome(),
    notBack(201, 101),
  ],
  [
    'starts a container outside the windows',
    { ...closed, journal: shutDown(201), guests: [on('pve1', 201, down)] },
    'start 201 pve1',
    notBack(201),
  ],
  ['does not wait for a window during a cancellation', { ...awayContainer, facts: cancelRequested }, ...restartAtHome],
]);

const givenUp = { outcome: { kind: 'skipped', why: 'no way' } } as const;
const twoFailures = [...movedAway(102), ...movedAway(103), ...failedOnTarget(102), ...failedOnTarget(103)];
const broken = {
  journal: [...movedAway(), ...twoFailures],
  guests: [on('pve2'), on('pve2', 102), on('pve2', 103)],
  attempts: { 102: givenUp, 103: givenUp },
};
const heldBack = (vmid: number): string => `skip ${vmid}: vm 102, vm 103 failed to return to pve1, so no further guest is sent there`;

testReturns([
  ['sends no guest after two have failed, and pauses', broken, heldBack(101), 'pause: vm 102, vm 103 cannot migrate to pve1'],
  [
    'sends further guests after one has failed',
    { ...broken, journal: [...movedAway(), ...movedAway(102), ...failedOnTarget(102)] },
    ...moveHome(),
    notBack(101),
  ],
  [
    'does not migrate a guest that has failed again',
    { ...broken, attempts: { 103: givenUp } },
    heldBack(101),
    heldBack(102),
    'pause: vm 102, vm 103 cannot migrate to pve1',
  ],
  [
    'tries nothing again in a cancellation',
    { ...broken, attempts: {}, step: revertStep },
    heldBack(101),
    heldBack(102),
    heldBack(103),
    'reached',
  ],
  [
    'starts a stopped guest although two have failed',
    { ...broken, journal: [...shutDown(), ...twoFailures], guests: [on('pve1', 101, down), ...broken.guests.slice(1)] },
    'start 101 pve1',
    notBack(101),
  ],
  [
    'starts a guest that was shut down for its move where it is',
    { ...broken, journal: [...halted, ...twoFailures], guests: [on('pve2', 101, down), ...broken.guests.slice(1)] },
    'remember 101 fallbackReason=vm 102, vm 103 failed to return to pve1, so no further guest is sent there',
    'start 101 pve2',
    notBack(101),
  ],
  [
    'still counts the failures after another pause',
    { ...broken, journal: [...broken.journal, ...resumedFrom('asked')] },
    heldBack(101),
    'pause: vm 102, vm 103 cannot migrate to pve1',
  ],
  [
    'begins again when the failed return is resumed',
    { ...broken, journal: [...broken.journal, ...resumedFrom('return.failed')] },
    ...moveHome(),
    notBack(101),
  ],
  [
    'continues once the failures are accepted',
    { ...broken, journal: [...resumedFrom('return.failed', 30, 'pve1/return'), ...broken.journal] },
    ...moveHome(),
    notBack(101),
  ],
]);

function pausedAtRejoin(code: 'asked' | 'rejoin.deadline'): readonly PastEvent[] {
  const step = 'pve/pve1/rejoin';
  return [
    ...movedAway(),
    ...stepStarted(20, { id: step, kind: 'rejoin', machine: 'pve1', why: '' } as Parameters<typeof stepStarted>[1]),
    [10, { type: 'run.paused', code, step, headline: '', evidence: '', advice: '' }],
  ];
}

testReturns([
  [
    'sends no guest to a node that has failed its checks',
    { journal: pausedAtRejoin('rejoin.deadline'), guests: [on('pve2')], step: revertStep },
    'skip 101: pve1 has failed the checks after its reboot, so no running guest is sent there',
    'reached',
  ],
  [
    'sends guests to a node whose checks were only interrupted',
    { journal: pausedAtRejoin('asked'), guests: [on('pve2')], step: revertStep },
    ...moveHome(),
    notBack(101),
  ],
]);

const worse = { journal: movedAway(), guests: [on('pve2')], facts: { worsenedNode: () => pause('pve1 has lost a storage') } };
const stillWorse = { ...worse, attempts: { 101: { blockedSinceMs: since(1) } } };

testReturns([
  ['waits for a node that has got worse to recover', worse, 'remember 101 blockedSinceMs=now', notBack(101)],
  ['pauses if the node stays worse for a minute', stillWorse, 'request pause guest.lost', 'pause: pve1 has lost a storage'],
  ['leaves the guest where it is in a cancellation', { ...stillWorse, step: revertStep }, 'skip 101: pve1 has lost a storage', 'reached'],
  [
    'starts a stopped guest on a node that has got worse',
    { ...worse, journal: shutDown(), guests: [on('pve1', 101, down)] },
    'start 101 pve1',
    notBack(101),
  ],
]);

const nodeStep = (kind: string) => ({ id: `pve/pve1/${kind}`, kind, machine: 'pve1', why: '' }) as Step;
const waiting = (kind: string): readonly PastEvent[] => [stepPlanned(20, nodeStep(kind))];
const begun = (kind: string) => stepStarted(20, nodeStep(kind));
const finished = (kind: string): readonly PastEvent[] => [
  ...begun(kind),
  [19, { type: 'step.done', step: nodeStep(kind).id, how: 'ran', tookMs: 0 }],
];

const ofKernel: Rollback = { kind: 'kernel', node: 'pve1', from: '2-pve', to: '1-pve', rejects: [] };
const ofPackage: Rollback = { kind: 'package', node: 'pve1', name: 'a', from: '2', to: '1', chosen: ['a=1'], rejects: [] };
const takenOver: Rollback = { ...ofKernel, inherited: [] };

const fitness: readonly (readonly [what: string, run: Partial<RunState>, world: World, isFit: boolean])[] = [
  ['whose rollback has only been planned', { rollback: ofKernel }, { journal: [...waiting('upgrade'), ...waiting('reboot')] }, true],
  ['whose rollback has no steps yet', { rollback: ofKernel }, {}, true],
  [
    'that is damaged and not yet rolled back',
    { rollback: ofKernel },
    { cluster: { storages: knownValue([storage('pve1', 'nfs', { available: false })]) } },
    false,
  ],
  ['whose rollback has taken over its changes', { rollback: takenOver }, {}, false],
  ['whose rollback has taken over open shutdowns', { rollback: { ...ofKernel, openShutdowns: [] } }, {}, false],
  ['while another node is rolled back', { rollback: { ...takenOver, node: 'pve2' } }, {}, true],
  [
    'whose rollback is handed over',
    { rollback: takenOver, handover: { rollback: { ...ofKernel, node: 'pve2' } } as NonNullable<RunState['handover']> },
    {},
    true,
  ],
  ['that is rebooting into its previous kernel', { rollback: ofKernel }, { journal: [...finished('upgrade'), ...begun('reboot')] }, false],
  [
    'whose reboot is the first change of its rollback',
    { rollback: ofKernel },
    { journal: [...begun('reboot'), ...waiting('rejoin')] },
    false,
  ],
  ['that has rebooted into its previous kernel', { rollback: ofKernel }, { journal: finished('reboot') }, true],
  ['that has fallen back to its previous kernel', { rollback: { ...takenOver, runsPreviousKernel: true } }, {}, true],
  ['that its rollback has verified', { rollback: takenOver }, { journal: finished('rejoin') }, true],
  ['whose package is being downgraded', { rollback: ofPackage }, { journal: begun('upgrade') }, false],
  ['whose package is yet to be downgraded after a takeover', { rollback: { ...ofPackage, inherited: [] } }, {}, false],
  ['whose package has been downgraded', { rollback: ofPackage }, { journal: finished('upgrade') }, true],
  ['that has failed its checks after a manual drain', { manualNode: 'pve1' }, { journal: pausedAtRejoin('rejoin.deadline') }, true],
  ['whose failed checks are being repeated', { phase: 'running' }, { journal: pausedAtRejoin('rejoin.deadline') }, true],
];

for (const [what, run, world, isFit] of fitness)
  test(`a node ${what} ${isFit ? 'may get' : 'gets no'} running guests`, () => {
    const situation = situate(world);
    assert.equal(
      describeUnfitNode('pve1', { ...situation, run: { ...situation.run, ...run } }),
      isFit ? undefined : 'the rollback of pve1 is unfinished, so no running guest is sent there',
    );
  });

test('the failed checks of one node do not keep guests off another', () => {
  assert.equal(describeUnfitNode('pve2', situate({ journal: pausedAtRejoin('rejoin.deadline') })), undefined);
});

const hold = { node: 'pve1', why: 'it is broken' };
const away = (need: AwayGuest['need'], guest = on('pve2'), home = 'pve1') =>
  ({ guest, need, change: buildChange('guest-moved', guest.vmid, { home }) }) as AwayGuest;
const isDown = on('pve2', 101, down);

for (const [what, one, world, isHeld] of [
  ['that HA would move', away('ha-move'), {}, true],
  ['that only has to start', away('start'), {}, false],
  ['of another node', away('move', on('pve2'), 'pve3'), {}, false],
  ['that is stopped', away('move', isDown), { really: 'stopped' }, false],
  ['that has started since it was listed', away('move', isDown), { really: 'running' }, true],
  ['that was shut down for its move since it was listed', away('move'), { journal: halted, really: 'stopped' }, false],
] as const)
  test(`a guest ${what} is ${isHeld ? '' : 'not '}held back from a node that is broken or has got worse`, () => {
    const situation = situate({ ...world, facts: worse.facts });
    assert.equal(isHeldBack(one, hold, situation), isHeld);
    assert.equal(deferMove(returnStep, one, situation) !== undefined, isHeld);
  });

test('does not check the node for a guest that only has to start', () => {
  const situation = situate({ facts: { worsenedNode: () => assert.fail('the node was checked') } });
  assert.equal(deferMove(returnStep, away('start'), situation), undefined);
});

test('starts a guest where it is only if it was to move and has not arrived', () => {
  const situation = situate({ journal: halted, really: 'stopped' });
  assert.equal(startWhereItIs(away('move', on('pve1', 101, down)), hold, situation), undefined);
  assert.equal(startWhereItIs({ ...away('move', isDown), change: buildChange('guest-stopped') }, hold, situation), undefined);
});

test('names all containers that wait for the window, and holds none back in an open window or a paused run', () => {
  const containers = [on('pve2', 201), on('pve2', 202)];
  const findHold = (world: World, guests = containers) =>
    findWindowHold(
      returnStep,
      guests.map((guest) => away('move', guest)),
      situate({ guests, ...world }),
    );
  assert.match(findHold(closed)?.pause.reason.headline ?? '', /^the return to pve1 would restart ct 201, ct 202: /);
  assert.equal(findHold(closed, [on('pve2')]), undefined);
  assert.equal(findHold({ ...closed, journal: pausedAtRejoin('asked') }), undefined);
  assert.equal(findHold({ facts: { request: () => assert.fail('the request was read') } }), undefined);
});
