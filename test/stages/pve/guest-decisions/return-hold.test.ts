import type { PastEvent } from './situations.ts';
import {
  changed,
  down,
  managed,
  movedAway,
  moveHome,
  notBack,
  on,
  operated,
  pause,
  revertStep,
  shutDown,
  since,
  stepStarted,
  testReturns,
} from './rounds.ts';
import { failedOnTarget, resumedFrom } from './return-failure-events.ts';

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
    'tries a guest that has failed again, while the others wait',
    { ...broken, attempts: { 103: givenUp } },
    ...moveHome(102),
    notBack(101, 102),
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
    ...stepStarted(20, { id: step, kind: 'rejoin', node: 'pve1', why: '' } as Parameters<typeof stepStarted>[1]),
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
