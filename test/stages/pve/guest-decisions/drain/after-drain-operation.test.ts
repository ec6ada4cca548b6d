import { decideAfterDrainOperation } from '../../../../../src/stages/pve/guest-decisions/drain/after-drain-operation.ts';
import { decideGuestActions } from '../../../../../src/stages/pve/guest-decisions/decide.ts';
import type { FailedGuestOperation, GuestOperationResult } from '../../../../../src/stages/pve/guest-decisions/situation.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestConfig } from '../../../../../src/model/guests/guest.ts';
import { node } from '../../../../builders/cluster.ts';
import {
  buildDrainSituation,
  change,
  earlierPause,
  failed,
  migrates,
  nas,
  on,
  onRelease8,
  operation,
  passesGate,
  pausedAt,
  stopped,
  testDecisions,
  type Given,
} from './drain-table.ts';

/** Each row's journal ends with the operation that has just finished. */
function testResults(
  rows: readonly (readonly [title: string, given: Given, result: GuestOperationResult, ...expected: readonly string[]])[],
): void {
  for (const [title, given, result, ...expected] of rows)
    testDecisions([[title, given, 'remember finished=undefined', ...expected]], (situation, step) => {
      const move = situation.run.guests.at(-1);
      assert.ok(move !== undefined);
      return decideGuestActions({ goal: 'off-node', step }, { ...situation, memory: { ...situation.memory, finished: { move, result } } });
    });
}

const arrived = (name: string): GuestOperationResult => ({ kind: 'arrived', on: name });
const stayed = (details: Partial<FailedGuestOperation> = {}): GuestOperationResult => ({
  kind: 'stayed',
  why: 'boom',
  refusal: 'other',
  begun: true,
  ...details,
});
const moved = change('guest-moved', 101, 'pve1', { to: 'pve2' });
const asked = change('guest-stopped', 101, 'pve1');
const sent = [asked, operation('halt 101 pve1', 'arrived'), operation('offline-migration 101 pve1 pve2', 'arrived')];
const startedAt = (name: string): Given => ({ journal: [asked, operation(`start 101 ${name}`, 'arrived')] });
const migrationFailed = { journal: [moved, operation('live-migration 101 pve1 pve2', 'failed')] };
const notMoved = 'close guest-moved: it was not moved';
const containerFailed = (end: 'failed' | 'timed-out'): Given => ({
  journal: [change('guest-moved', 201, 'pve1', { to: 'pve2' }), operation('restart-migration 201 pve1 pve2', end)],
});
const shutdown = (end: 'failed' | 'timed-out', minutesAgo = 5, ...before: NonNullable<Given['journal']>): Given => ({
  journal: [asked, ...before, operation('shutdown 101 pve1', end, minutesAgo)],
});
const again = { attempts: { 101: failed('shutdown pve1 boom') } };
const [first, second] = ['remember 101 failures=[shutdown pve1 boom]', 'remember 101 failures=[shutdown pve1 boom, shutdown pve1 boom]'];
const refusedToStop = 'pause drain.refused: vm 101 is still on pve1: it failed to shut down | ...';
const other = (kind: 'guest-stopped' | 'guest-left', home: string, words: string, end: 'arrived' | 'timed-out') => [
  change(kind, 102, home),
  operation(words, end),
];
const otherIsDown = other('guest-stopped', 'pve1', 'shutdown 102 pve1', 'arrived');
const lost = ['remember 101 outcome={kind:lost}', 'pause guest.lost: vm 101 was shut down for a move and now fails to start | ...'];

testResults([
  [
    'a guest that has moved stays in the journal',
    { journal: [moved, operation('live-migration 101 pve1 pve2', 'arrived')] },
    arrived('pve2'),
  ],
  [
    'a guest that lands at home is back',
    { journal: [moved, operation('live-migration 101 pve2 pve1', 'arrived')] },
    arrived('pve1'),
    'close guest-moved: it is back',
  ],
  ['but not while it is stopped', { journal: [moved, operation('offline-migration 101 pve2 pve1', 'arrived')] }, arrived('pve1')],
  ['a guest that has shut down stays in the journal', { journal: [asked, operation('shutdown 101 pve1', 'arrived')] }, arrived('pve1')],
  ['a guest without a record needs nothing', { journal: [operation('start 101 pve2', 'arrived')] }, arrived('pve2')],
  ['a moved guest that starts on its target needs nothing', { journal: [moved, operation('start 101 pve2', 'arrived')] }, arrived('pve2')],
  [
    'failed shutdowns are forgotten once the guest has stopped for its move',
    { journal: [asked, operation('halt 101 pve1', 'arrived')], attempts: { 101: failed('offline-migration pve2 x', 'halt pve1 x') } },
    arrived('pve1'),
    'remember 101 failures=[offline-migration pve2 x]',
  ],
  ['a guest that has started on its target is away', startedAt('pve2'), arrived('pve2'), 'record guest-moved vm 101 home=pve1 to=pve2'],
  [
    'or done, if guests do not return',
    { ...startedAt('pve2'), config: { return_guests: false } },
    arrived('pve2'),
    'close guest-stopped: it is running on pve2',
  ],
  ['a guest that has started in place was not moved', startedAt('pve1'), arrived('pve1'), 'close guest-stopped: it was not moved'],
  [
    'that adds no reason to a pause',
    { ...startedAt('pve1'), memory: { pause: earlierPause } },
    arrived('pve1'),
    'close guest-stopped: it was not moved',
  ],
  [
    'it pauses the run if it has no attempt left',
    { ...startedAt('pve1'), attempts: { 101: failed('halt pve1 slow', 'offline-migration pve2 full', 'offline-migration pve3 full') } },
    arrived('pve1'),
    'close guest-stopped: it was not moved',
    'pause drain.refused: vm 101 is still on pve1: it failed to migrate | to pve2 and pve3: full | ...',
  ],

  [
    'a guest that a failure left stopped is journaled',
    { journal: [operation('restart-migration 201 pve1 pve2', 'left-down')] },
    stayed({ stoppedOn: 'pve2' }),
    'record guest-stopped ct 201 home=pve2',
  ],
  ['unless it has a record', { journal: [moved, operation('live-migration 101 pve1 pve2', 'left-down')] }, stayed({ stoppedOn: 'pve1' })],
  ['a failed migration is counted', migrationFailed, stayed(), notMoved, 'remember 101 failures=[live-migration pve2 boom]'],
  ['also without a record', { journal: [operation('live-migration 101 pve1 pve2', 'failed')] }, stayed(), 'remember 101 failures=...'],
  ['a cancelled live migration stops nothing', migrationFailed, stayed({ refusal: 'cancelled' }), notMoved, 'remember 101 failures=...'],
  [
    'a busy guest is retried after a minute, without counting',
    migrationFailed,
    stayed({ refusal: 'busy' }),
    notMoved,
    'remember 101 retryAtMs=60060000',
  ],
  [
    'the second failure pauses the run',
    { ...migrationFailed, attempts: { 101: failed('live-migration pve3 full') }, facts: { logFiles: () => ['guest-101-1.log'] } },
    stayed(),
    notMoved,
    'remember 101 failures=[live-migration pve3 full, live-migration pve2 boom]',
    'pause drain.refused: vm 101 is still on pve1: it failed to migrate | to pve3: full; to pve2: boom | fix the cause, migrate vm 101 manually, or allow proxroll to shut it down (guests.policy.101: shutdown); see pve1:/var/lib/proxroll/runs/r1/guest-101-1.log; then: proxroll resume',
  ],
  [
    'the first failure is added to a pending pause',
    { ...migrationFailed, memory: { pause: earlierPause } },
    stayed(),
    notMoved,
    'remember 101 failures=...',
    'pause drain.deadline: too slow; vm 101 is still on pve1: it failed to migrate | ...',
  ],
  [
    'a migration is retried although other guests are down',
    { journal: [...otherIsDown, ...migrationFailed.journal] },
    stayed(),
    notMoved,
    'remember 101 failures=...',
  ],
  [
    'a guest from another node still has to go back',
    { journal: [change('guest-moved', 101, 'pve3', { to: 'pve2' }), operation('live-migration 101 pve1 pve2', 'failed')] },
    stayed(),
    'record guest-moved vm 101 home=pve3 to=pve1',
    'remember 101 failures=...',
  ],
  [
    'a record of a shutdown is closed after a failed migration',
    { journal: [change('guest-stopped', 101, 'pve3'), operation('live-migration 101 pve1 pve2', 'failed')] },
    stayed(),
    'close guest-stopped: it was not moved',
    'remember 101 failures=...',
  ],
  [
    'a container that may still stop will be started',
    containerFailed('timed-out'),
    stayed({ refusal: 'still-up' }),
    'record guest-stopped ct 201 home=pve1',
    'remember 201 failures=...',
  ],
  [
    'also if its migration was cancelled',
    containerFailed('failed'),
    stayed({ refusal: 'cancelled' }),
    'record guest-stopped ct 201 home=pve1',
    'remember 201 failures=...',
  ],
  ['but not if it was never asked', containerFailed('failed'), stayed({ refusal: 'unreachable' }), notMoved, 'remember 201 failures=...'],
  [
    'a failed offline migration never pauses, because the guest is down',
    { journal: [asked, operation('offline-migration 101 pve1 pve2', 'failed')], attempts: { 101: failed('offline-migration pve3 x') } },
    stayed(),
    'remember 101 failures=[offline-migration pve3 x, offline-migration pve2 boom]',
  ],

  ['a failed shutdown keeps its record and is retried', shutdown('failed'), stayed(), first],
  ['a guest that may still stop gets extra time', { ...shutdown('timed-out', 9.999), ...again }, stayed(), second],
  [
    'for ten minutes',
    { ...shutdown('timed-out', 10), ...again },
    stayed(),
    second,
    'pause drain.refused: vm 101 is still on pve1: it failed to shut down | boom; it may still shut down | shut vm 101 down from inside the guest, or force it off on pve1 (the run starts it again later): qm stop 101; then: proxroll resume',
  ],
  [
    'counted from the last request, even if only an earlier one arrived',
    { ...shutdown('failed', 5, operation('shutdown 101 pve1', 'timed-out', 11)), ...again },
    stayed(),
    second,
  ],
  ['not if the request never reached it', { ...shutdown('failed'), ...again }, stayed(), second, refusedToStop],
  [
    'an HA guest must not be shut down from inside',
    { journal: [change('ha-stopped', 101, 'pve1'), operation('shutdown 101 pve1', 'failed')], ...again },
    stayed(),
    second,
    'pause drain.refused: vm 101 is still on pve1: it failed to shut down | boom | force it off on pve1 (the run starts it again later): qm stop 101; then: proxroll resume',
  ],
  [
    'a guest without a record gets the usual advice',
    { journal: [operation('shutdown 101 pve1', 'failed')], ...again },
    stayed(),
    second,
    refusedToStop,
  ],
  [
    'no second attempt while another guest is down',
    shutdown('timed-out', 5, operation('start 102 pve1', 'arrived'), operation('start 102 pve1', 'arrived'), ...otherIsDown),
    stayed(),
    first,
    refusedToStop,
  ],
  ['except for a storage server', { ...shutdown('timed-out', 5, ...otherIsDown), guests: [on('pve1', 101, nas)] }, stayed(), first],
  [
    'a guest of another node does not count',
    shutdown('timed-out', 5, ...other('guest-stopped', 'pve2', 'shutdown 102 pve2', 'arrived')),
    stayed(),
    first,
  ],
  [
    'nor one that has not stopped',
    shutdown('timed-out', 5, ...other('guest-stopped', 'pve1', 'shutdown 102 pve1', 'timed-out')),
    stayed(),
    first,
  ],
  ['nor one that is moving', shutdown('timed-out', 5, ...other('guest-stopped', 'pve1', 'halt 102 pve1', 'arrived')), stayed(), first],
  [
    'nor one that is left running',
    shutdown('timed-out', 5, ...other('guest-left', 'pve1', 'shutdown 102 pve1', 'arrived')),
    stayed(),
    first,
  ],
  ['nor one that has not been asked yet', shutdown('timed-out', 5, change('guest-stopped', 102, 'pve1')), stayed(), first],

  [
    'a guest that fails to start on its target will move back',
    { journal: [...sent, operation('start 101 pve2', 'failed')] },
    stayed(),
    'remember 101 failures=[start pve2 boom]',
  ],
  [
    'it is lost if its source is offline',
    {
      journal: [...sent, operation('start 101 pve2', 'failed')],
      nodes: [node('pve1', { online: false })],
      facts: { logFiles: () => ['guest-101-3.log'] },
    },
    stayed(),
    'remember 101 failures=...',
    'remember 101 outcome={kind:lost}',
    'pause guest.lost: vm 101 was shut down for a move and now fails to start | pve2: boom | find and fix the cause, then start it manually on pve2; see pve1:/var/lib/proxroll/runs/r1/guest-101-3.log; then: proxroll resume',
  ],
  [
    'or runs an older release',
    { journal: [...sent, operation('start 101 pve2', 'failed')], nodes: [onRelease8('pve1')] },
    stayed(),
    'remember 101 failures=...',
    'remember 101 outcome={kind:lost}',
    'pause guest.lost: vm 101 was shut down for a move and now fails to start | pve2: boom | find and fix the cause, then start it manually on pve2, or move it back to pve1 yourself (proxroll never migrates a guest to an older release); then: proxroll resume',
  ],
  [
    'a guest that fails to start in place is lost',
    { journal: [operation('start 101 pve1', 'failed')] },
    stayed(),
    'remember 101 failures=...',
    ...lost,
  ],
  [
    'a start that never ran is retried',
    { journal: [...sent, operation('start 101 pve2', 'never-ran')] },
    stayed({ begun: false }),
    'remember 101 failures=...',
  ],
  [
    'also after slow shutdowns',
    { journal: [...sent, operation('start 101 pve2', 'never-ran')], attempts: { 101: failed('halt pve1 x', 'halt pve1 x') } },
    stayed({ begun: false }),
    'remember 101 failures=...',
  ],
  [
    'but only once',
    { journal: [...sent, operation('start 101 pve2', 'never-ran')], attempts: { 101: failed('start pve2 x') } },
    stayed({ begun: false }),
    'remember 101 failures=...',
    ...lost,
  ],
]);

function refusesWith(title: string, end: 'failed' | 'timed-out', configFacts: Partial<GuestConfig>, advice: string) {
  const earlier = [operation('start 101 pve1', 'arrived', 50), operation('start 101 pve1', 'arrived', 40)];
  const both = [on('pve1', 100, { configFacts: { startOrder: 9 } }), on('pve1', 101, { configFacts })];
  const evidence = end === 'failed' ? 'boom' : 'boom; it may still shut down';
  const pause = `pause drain.refused: vm 101 is still on pve1: it failed to shut down | ${evidence} | ${advice}`;
  return [title, { ...shutdown(end, 11, ...earlier), ...again, guests: both }, stayed(), second, pause] as const;
}

const raise = 'if it is only slow, raise its shutdown timeout on pve1: qm set 101 --startup';
testResults([
  refusesWith('a slow guest is advised a timeout of ten minutes', 'timed-out', {}, `${raise} down=600; otherwise shut vm 101 down...`),
  refusesWith(
    'or twice its own, with its order and delay',
    'timed-out',
    { startOrder: 2, startDelayS: 30, shutdownS: 400 },
    `${raise} order=2,up=30,down=800; otherwise shut vm 101 down...`,
  ),
  refusesWith('a guest that will not stop any more is advised no timeout', 'failed', {}, 'shut vm 101 down from inside the guest...'),
]);

const guests = [on('pve1', 101)];
const spent = { guests, policies: { 101: 'shutdown' }, attempts: { 101: failed('shutdown pve1 boom', 'shutdown pve1 boom') } };
const movedBack = [
  ...sent,
  operation('start 101 pve2', 'failed'),
  operation('offline-migration 101 pve2 pve1', 'arrived'),
  operation('start 101 pve1', 'arrived', 4),
];
const failedOnTarget =
  'pause drain.refused: vm 101 failed to start on pve2, so it was moved back to pve1 and is running there again | pve2:';

testDecisions([
  [
    'a guest with an attempt left is asked again',
    { ...spent, ...shutdown('timed-out'), ...again },
    ...passesGate(101),
    'shutdown 101 pve1>pve1',
  ],
  [
    'a guest with extra time is waited for',
    { ...spent, ...shutdown('timed-out', 9.999, operation('start 101 pve1', 'arrived', 50), operation('start 101 pve1', 'arrived', 40)) },
    'wait: still on pve1: vm 101; vm 101 may still be shutting down',
    'poll progress=[[[101,null,true]],false,[],false,false] guests=[101] idle=true slot=true next=[]',
  ],
  ['until that time is over', { ...spent, ...shutdown('timed-out', 10) }, refusedToStop],
  ['or another guest has stopped', { ...spent, ...shutdown('timed-out', 5, ...otherIsDown) }, refusedToStop],
  [
    'a guest that stops late counts as stopped',
    { ...spent, ...shutdown('timed-out', 11), guests: [on('pve1', 101, stopped)] },
    'reached yes=true',
  ],
  [
    'a guest that runs again after a shutdown is asked again',
    { ...spent, journal: [asked, operation('shutdown 101 pve1', 'arrived')] },
    ...passesGate(101),
    'shutdown 101 pve1>pve1',
  ],
  [
    'a guest that had to move back is not moved again',
    {
      guests,
      journal: movedBack,
      attempts: { 101: failed('offline-migration pve2 a', 'offline-migration pve2 b', 'start pve2 bridge', 'offline-migration pve1 c') },
    },
    `${failedOnTarget} bridge | fix the cause, or allow proxroll to shut the guest down (guests.policy.101: shutdown), then: proxroll resume`,
  ],
  ['also by a new process', { guests, journal: movedBack }, `${failedOnTarget} see the task log on that node | ...`],
  ['and after an earlier pause', { guests, journal: [...movedBack, pausedAt(4.5)] }, `${failedOnTarget} ...`],
  ['it is tried again once the user has resumed the run', { guests, journal: [...movedBack, pausedAt(3)] }, ...migrates(101, 'pve2')],
]);

function decideAfter(given: Given, result: GuestOperationResult) {
  const situation = buildDrainSituation(given);
  return decideAfterDrainOperation(situation.run.guests.at(-1) ?? assert.fail('no operation'), result, situation);
}

test('forgets a guest that was deleted during its operation', () => {
  const deleted = stayed({ isDeleted: true });
  const change = { kind: 'guest-moved', vmid: 101, guest: 'qemu', title: 'vm 101', home: 'pve1', to: 'pve2' };
  assert.deepEqual(decideAfter(migrationFailed, deleted), [
    { kind: 'journal', event: { type: 'change.reverted', change, detail: 'the guest no longer exists', gone: true } },
  ]);
  assert.deepEqual(decideAfter({ journal: [operation('live-migration 101 pve1 pve2', 'failed')] }, deleted), []);
});

test('keeps the uid of a guest when it replaces its change', () => {
  const readUids = (given: Given, result: GuestOperationResult) =>
    decideAfter(given, result).flatMap((action) =>
      action.kind === 'journal' && action.event.type === 'change.made' && 'vmid' in action.event.change ? [action.event.change.uid] : [],
    );
  const started = [change('guest-stopped', 101, 'pve1', { uid: 'aaaa' }), operation('start 101 pve2', 'arrived')];
  const timedOut = operation('restart-migration 201 pve1 pve2', 'timed-out');
  const stillUp = stayed({ refusal: 'still-up' });
  assert.deepEqual(readUids({ journal: started }, arrived('pve2')), ['aaaa']);
  assert.deepEqual(readUids({ journal: [change('guest-moved', 201, 'pve1', { to: 'pve2', uid: 'bbbb' }), timedOut] }, stillUp), ['bbbb']);
  assert.deepEqual(readUids({ journal: [timedOut] }, stillUp), [undefined]);
});
