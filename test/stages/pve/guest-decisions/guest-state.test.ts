import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Step } from '../../../../src/model/plan/step.ts';
import {
  causedGuestDowntime,
  deriveGuestState,
  findGuestChange,
  getOfflineMovePhase,
  isTakenDownByRun,
  type GuestState,
} from '../../../../src/stages/pve/guest-decisions/guest-state.ts';
import {
  buildChange,
  changed,
  failed,
  leftDown,
  minutesAgo,
  movedAway,
  neverRan,
  operated,
  shutDown,
  stepStarted,
  testRows,
  timedOut,
} from './rounds.ts';
import { buildSituation, minuteMs, wallNowMs, type PastEvent } from './situations.ts';

function describeState(state: GuestState): string {
  if (state.state === 'operating') return `operating: ${state.operation.how}`;
  if (state.state === 'mid-move') return `mid-move: ${state.phase}`;
  if (state.state !== 'stopping') return state.state;
  const minutes = (wallNowMs - state.requestedAtMs) / minuteMs;
  return `stopping on ${state.node} for ${minutes} min, ${state.wasDelivered ? 'delivered' : 'in doubt'}, then ${describeState(state.then)}`;
}

function emptied(
  ago: number,
  kind: 'drain' | 'stop-guests',
  node = 'pve1',
  more: { readonly sparesStopped?: true } = {},
): readonly PastEvent[] {
  const step: Step = { id: `pve/${node}/${kind}`, kind, machine: node, why: 'it reboots', ...more };
  return [...stepStarted(ago, step), [ago, { type: 'step.done', step: step.id, how: 'ran', tookMs: 0 }]];
}

const stopped = changed(9, 'guest-stopped');
const slow = [stopped, ...operated(8, 'shutdown', 'pve1', timedOut)];
const stillOpen = 'stopping on pve1 for 8 min, delivered, then stopped';
const halted = operated(9, 'halt', 'pve1');
const movedOffline = [...halted, ...operated(8, 'offline-migration', 'pve1>pve2')];

testRows<readonly PastEvent[]>(
  [
    [
      'ignores changes to nodes and to other guests',
      [[9, { type: 'change.made', change: { kind: 'noout', node: 'pve1' } }], ...shutDown(102)],
      'unchanged',
    ],
    ['a migrated guest is away', movedAway(), 'away'],
    [
      'an operation in progress overrides an open shutdown',
      [...slow, ...operated(1, 'shutdown', 'pve1', 'under-way')],
      'operating: shutdown',
    ],
    ['a guest that was shut down for a move is moved next', halted, 'mid-move: move'],
    ['a guest that was moved while stopped is started next', movedOffline, 'mid-move: start'],
    [
      'a guest is started after a failed offline migration',
      [...halted, ...operated(8, 'offline-migration', 'pve1>pve2', failed)],
      'mid-move: start',
    ],
    [
      'an offline migration that never ran is repeated',
      [...halted, ...operated(8, 'offline-migration', 'pve1>pve2', neverRan)],
      'mid-move: move',
    ],
    ['a failed start does not end an offline move', [...movedOffline, ...operated(7, 'start', 'pve2', failed)], 'mid-move: start'],
    ['a start ends an offline move', [...movedOffline, ...operated(7, 'start', 'pve2')], 'unchanged'],
    ['a failed start after a plain shutdown is no move', [...shutDown(), ...operated(7, 'start', 'pve1', failed)], 'stopped'],
    ['a successful restart migration needs nothing more', operated(8, 'restart-migration', 'pve1>pve2'), 'unchanged'],
    ['a failed restart migration may have to be continued', operated(8, 'restart-migration', 'pve1>pve2', failed), 'mid-move: move'],
    ['a failed live migration leaves the guest unchanged', operated(8, 'live-migration', 'pve1>pve2', failed), 'unchanged'],
    ['a guest that a live migration left down is started', operated(8, 'live-migration', 'pve1>pve2', leftDown), 'mid-move: start'],
    ['a guest that a disk migration left down is started', operated(8, 'disk-migration', 'pve1>pve2', leftDown), 'mid-move: start'],

    ['a shutdown that timed out stays open', slow, stillOpen],
    [
      'the last delivered request counts',
      [...slow, ...operated(6, 'shutdown', 'pve1', timedOut), ...operated(4, 'shutdown', 'pve1', timedOut)],
      'stopping on pve1 for 4 min, delivered, then stopped',
    ],
    ['a repeated request that fails does not close the first one', [...slow, ...operated(4, 'shutdown', 'pve1', failed)], stillOpen],
    ['a successful shutdown closes the request', [...slow, ...operated(4, 'shutdown', 'pve1')], 'stopped'],
    ['a failure that left the guest down closes the request', [...slow, ...operated(4, 'shutdown', 'pve1', leftDown)], 'stopped'],
    ['any other operation closes the request', [...slow, ...operated(4, 'start', 'pve1', failed)], 'stopped'],
    ['a request after a completed shutdown is open', [...shutDown(), ...operated(8, 'shutdown', 'pve1', timedOut)], stillOpen],
    [
      'the last refused shutdown is in doubt',
      [stopped, ...[8, 7, 6].flatMap((ago) => operated(ago, 'shutdown', 'pve1', failed))],
      'stopping on pve1 for 6 min, in doubt, then stopped',
    ],
    [
      'a refused shutdown is still in doubt after the run has stopped waiting',
      [stopped, ...operated(8, 'shutdown', 'pve1', failed), changed(1, 'guest-stopped', 101, { askedAtMs: minutesAgo(8) })],
      'stopping on pve1 for 8 min, in doubt, then stopped',
    ],
    ['a shutdown that never ran is not open', [stopped, ...operated(8, 'shutdown', 'pve1', neverRan)], 'stopped'],
    ['a refused shutdown is not open if the run has nothing to undo', operated(8, 'shutdown', 'pve1', failed), 'unchanged'],
    ['a refused shutdown for the move home is not open', [...movedAway(), ...operated(8, 'halt', 'pve2', failed)], 'mid-move: move'],
    [
      'a shutdown for a move may be open',
      [...movedAway(), ...operated(8, 'halt', 'pve2', timedOut)],
      'stopping on pve2 for 8 min, delivered, then mid-move: move',
    ],
    [
      'a restart migration may leave a shutdown open',
      operated(8, 'restart-migration', 'pve1>pve2', timedOut),
      'stopping on pve1 for 8 min, delivered, then mid-move: move',
    ],
    ['a change without an operation is a request', [changed(8, 'guest-stopped')], stillOpen],
    ['a change after the last operation is a request', [...operated(60, 'start', 'pve1'), changed(8, 'guest-stopped')], stillOpen],
    [
      'a change that is recorded again keeps the time of its request',
      [changed(1, 'guest-stopped', 101, { askedAtMs: minutesAgo(8) })],
      stillOpen,
    ],
  ],
  (journal) => [describeState(deriveGuestState(buildSituation({ journal }), 101))],
);

test('finds the phase of an offline move behind an open shutdown', () => {
  const getPhase = (journal: readonly PastEvent[]): string | undefined =>
    getOfflineMovePhase(deriveGuestState(buildSituation({ journal }), 101));
  assert.deepEqual([operated(8, 'halt', 'pve1', timedOut), movedOffline, slow, movedAway()].map(getPhase), [
    'move',
    'start',
    undefined,
    undefined,
  ]);
});

testRows<readonly PastEvent[]>(
  [
    ['a pause starts a guest that was shut down', shutDown(), 'start'],
    ['a pause starts a guest that a restart has stopped', [stopped], 'start'],
    ['a pause hands a guest back to HA', [changed(9, 'ha-stopped'), ...operated(8, 'shutdown', 'pve1', failed)], 'start'],
    ['a pause starts a guest that a failure left down', [...movedAway(), ...operated(8, 'live-migration', 'pve2>pve1', leftDown)], 'start'],
    ['a pause starts a guest that was stopped for its move home', [...movedAway(), ...operated(8, 'halt', 'pve2')], 'start'],
    [
      'a pause starts a guest that has moved home while stopped',
      [...movedAway(), ...operated(8, 'offline-migration', 'pve2>pve1')],
      'start',
    ],
    ['a pause starts a slow guest once it was seen stopped', [...slow, ...emptied(4, 'stop-guests')], 'start'],
    ['a pause starts a slow guest after a completed drain', [...slow, ...emptied(4, 'drain')], 'start'],
    [
      "a pause starts a slow consumer after the drain of its server's node",
      [
        changed(9, 'guest-stopped', 101, { onBehalfOf: 'pve2' }),
        ...operated(8, 'shutdown', 'pve1', timedOut),
        ...emptied(4, 'drain', 'pve2'),
      ],
      'start',
    ],
    [
      'a drain that spares guests does not show that a guest has stopped',
      [...slow, ...emptied(4, 'drain', 'pve1', { sparesStopped: true })],
      'leave',
    ],
    ['an unfinished drain does not show that a guest has stopped', [...slow, ...emptied(4, 'drain').slice(0, -1)], 'leave'],
    ['an earlier drain does not show that a guest has stopped', [...emptied(20, 'drain'), ...slow], 'leave'],
    ['the drain of another node does not show that a guest has stopped', [...slow, ...emptied(4, 'drain', 'pve2')], 'leave'],
    [
      'the drain for which a guest made room does not show that it has stopped',
      [...movedAway(101, { onBehalfOf: 'pve3' }), ...operated(8, 'halt', 'pve2', timedOut), ...emptied(4, 'drain', 'pve3')],
      'leave',
    ],
    ['a pause leaves a guest that has ignored its shutdown', slow, 'leave'],
    [
      'a pause leaves a guest whose shutdown never ran',
      [stopped, ...operated(8, 'shutdown', 'pve1', neverRan), ...emptied(4, 'drain')],
      'leave',
    ],
    ['a pause leaves a migrated guest', movedAway(), 'leave'],
    ['a pause leaves a guest that someone took out of HA', [changed(9, 'guest-moved')], 'leave'],
    ['a pause leaves a guest that goes down with its node', [...halted, changed(8, 'guest-left')], 'leave'],
  ],
  (journal) => {
    const situation = buildSituation({ journal });
    const change = findGuestChange(situation.run, 101);
    assert.ok(change !== undefined);
    return [isTakenDownByRun(change, situation) ? 'start' : 'leave'];
  },
);

test('tells which operations leave a guest down in the middle of a move', () => {
  const journal = [
    ...operated(9, 'halt', 'pve1'),
    ...operated(8, 'offline-migration', 'pve1>pve2'),
    ...operated(7, 'live-migration', 'pve2>pve1', leftDown),
    ...operated(6, 'restart-migration', 'pve2>pve1', failed),
    ...operated(5, 'restart-migration', 'pve2>pve1'),
    ...operated(4, 'live-migration', 'pve1>pve2', failed),
    ...operated(3, 'shutdown', 'pve1'),
  ];
  assert.deepEqual(buildSituation({ journal }).run.guests.map(causedGuestDowntime), [true, true, true, true, false, false, false]);
});

test('a rollback knows of a shutdown that the run before it has asked for, until it has an operation of its own', () => {
  const details = { askedAtMs: minutesAgo(3) };
  const read = (...later: readonly PastEvent[]) => {
    const situation = buildSituation({ journal: [changed(2, 'guest-moved', 101, details), ...later] });
    return [describeState(deriveGuestState(situation, 101)), isTakenDownByRun(buildChange('guest-moved', 101, details), situation)];
  };
  assert.deepEqual(read(), ['stopping on pve2 for 3 min, delivered, then mid-move: move', true]);
  const [state, isDown] = read(...operated(1, 'start', 'pve2'));
  assert.deepEqual([String(state).startsWith('stopping'), isDown], [false, false]);
});
