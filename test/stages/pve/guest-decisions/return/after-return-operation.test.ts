import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestOperation } from '../../../../../src/model/run/event.ts';
import type { GuestAction } from '../../../../../src/stages/pve/guest-decisions/actions.ts';
import {
  chooseActionAfterFailedGuestReturn,
  decideAfterReturnOperation,
} from '../../../../../src/stages/pve/guest-decisions/return/after-return-operation.ts';
import {
  changed,
  failed,
  leftDown,
  minutesAgo,
  movedAway,
  neverRan,
  offline,
  operated,
  shutDown,
  since,
  situate,
  summariseActions,
  testRows,
  timedOut,
  type World,
} from '../rounds.ts';
import { withPlainText } from '../../../../support/plain-text.ts';

/** The last operation in the journal has just ended. */
function decide(world: World): readonly GuestAction[] {
  const situation = situate({ config: { attempts: { guest: 2 } }, memory: { beganAtMs: since(10) }, ...world });
  const move = situation.run.guests.at(-1);
  assert.ok(move !== undefined);
  const failure = {
    kind: 'stayed',
    why: 'oops',
    refusal: 'other',
    begun: move.begun ?? true,
    ...(move.down ? { stoppedOn: move.to } : {}),
  } as const;
  return decideAfterReturnOperation(move, move.end === 'arrived' ? { kind: 'arrived', on: move.to } : failure, situation);
}

const away = movedAway();
const halted = [...away, ...operated(5, 'halt', 'pve2')];
const atHome = [...halted, ...operated(4, 'offline-migration', 'pve2>pve1')];
const fallingBack = { 101: { fallbackReason: 'pve1 is full' } };
const failedOnce = { 101: { failures: [{ how: 'start', to: 'pve1', why: 'first' }] } } as const;
const countedTwice = 'remember 101 failures=[start pve1 first, start pve1 oops]';
const noStartAtHome: World = { journal: [...atHome, ...operated(3, 'start', 'pve1', failed)], attempts: failedOnce };
const noWayBack: World = { ...noStartAtHome, cluster: { nodes: offline('pve2') } };
const later = 'remember 101 retryAtMs=+1min';

testRows<World>(
  [
    [
      'a guest that has migrated home is back',
      { journal: [...away, ...operated(1, 'live-migration', 'pve2>pve1')] },
      'close 101: it is back',
    ],
    [
      'a guest that has started at home is restored',
      { journal: [...atHome, ...operated(1, 'start', 'pve1')], attempts: fallingBack },
      'close 101: it is running',
    ],
    ['a guest that has moved home while stopped is not back yet', { journal: atHome }],
    ['a late shutdown restores nothing', { journal: shutDown() }],
    ['a started HA guest still needs its HA state', { journal: [changed(9, 'ha-stopped'), ...operated(1, 'start', 'pve1')] }],
    ['a guest that has started elsewhere still has to move', { journal: [...away, ...operated(1, 'start', 'pve2')] }],
    [
      'a guest stays where it was started as a fallback',
      { journal: [...halted, ...operated(1, 'start', 'pve2')], attempts: fallingBack },
      'skip 101: pve1 is full',
    ],
    [
      'a guest that has moved to its fallback node still has to start',
      { journal: [...atHome, ...operated(1, 'offline-migration', 'pve1>pve2')], attempts: fallingBack },
    ],
    ['a guest without a change needs nothing', { journal: operated(1, 'live-migration', 'pve1>pve2') }],

    [
      'a failure that left the guest down does not count',
      { journal: [...away, ...operated(1, 'restart-migration', 'pve2>pve1', leftDown)] },
    ],
    ['a shutdown that is still open does not count', { journal: [...away, ...operated(1, 'halt', 'pve2', timedOut)] }],
    [
      "a drain's repeated shutdown does not count while the first is open",
      { journal: [changed(20, 'guest-stopped'), ...operated(15, 'halt', 'pve1', timedOut), ...operated(11, 'halt', 'pve1', failed)] },
    ],
    [
      'a failure counts if the guest was restarted after an earlier timeout',
      {
        journal: [
          ...away,
          ...operated(9, 'restart-migration', 'pve2>pve1', timedOut),
          ...operated(1, 'restart-migration', 'pve2>pve1', failed),
        ],
      },
      'remember 101 failures=[restart-migration pve1 oops]',
      'skip 101: oops',
    ],
    [
      "a drain's refused shutdown counts",
      { journal: [changed(20, 'guest-stopped'), ...operated(11, 'shutdown', 'pve1', failed)] },
      'remember 101 failures=[shutdown pve1 oops]',
    ],
    [
      'an operation that never ran is repeated at once',
      { journal: [...away, ...operated(1, 'live-migration', 'pve2>pve1', neverRan)] },
      'remember 101 failures=[live-migration pve1 oops]',
    ],
    [
      'a failed live migration is repeated after a minute',
      { journal: operated(1, 'live-migration', 'pve2>pve1', failed) },
      'remember 101 failures=[live-migration pve1 oops]',
      later,
    ],
    [
      'a guest is started where it is after a failed offline migration',
      { journal: [...halted, ...operated(1, 'offline-migration', 'pve2>pve1', failed)] },
      'remember 101 failures=[offline-migration pve1 oops]',
      'remember 101 fallbackReason=oops',
    ],
    [
      'the start of a guest that was only stopped is repeated after a minute',
      { journal: [...shutDown(), ...operated(1, 'start', 'pve1', failed)], attempts: failedOnce },
      countedTwice,
      later,
    ],
    [
      'a guest that does not start at home falls back',
      noStartAtHome,
      countedTwice,
      'remember 101 fallbackReason=pve1: the guest failed to start on its original node: oops',
    ],
    ['a guest that cannot fall back is lost', noWayBack, countedTwice, 'lost 101', 'request pause guest.lost'],
  ],
  (world) => summariseActions(decide(world)),
);

test('says how to start a lost guest', () => {
  const action = decide(noWayBack).at(-1);
  assert.ok(action?.kind === 'remember');
  assert.deepEqual(withPlainText(action.update.pause?.draft), {
    headline: 'vm 101 was stopped while moving back to its original node and now fails to start',
    evidence: 'pve1: oops',
    advice: 'find and fix the cause, then start it manually on pve1, then: proxroll resume',
    remedy: 'find and fix the cause, then start it manually on pve1',
    failedGuests: [101],
  });
});

/** The action after the first of two attempts if the command never ran, after the first if it did, and after the last. */
const actionsByOperation: Readonly<Record<GuestOperation, string>> = {
  start: 'at-once at-once later',
  halt: 'at-once stays stays',
  shutdown: 'at-once at-once stays',
  'offline-migration': 'at-once start-here start-here',
  'restart-migration': 'at-once stays stays',
  'live-migration': 'at-once later stays',
  'disk-migration': 'at-once at-once stays',
};
const failure = { begun: true, why: 'oops', failures: 1, wasMoved: false };

for (const how of Object.keys(actionsByOperation) as readonly GuestOperation[])
  test(`decides whether to repeat a failed ${how}`, () => {
    const actions = [{ begun: false }, {}, { begun: false, failures: 2 }].map((more) =>
      chooseActionAfterFailedGuestReturn({ ...failure, how, ...more }, 2),
    );
    assert.equal(actions.join(' '), actionsByOperation[how]);
  });

test('repeats a failed start five more times, because its disks may not be available yet', () => {
  assert.deepEqual(
    [6, 7].map((failures) => chooseActionAfterFailedGuestReturn({ ...failure, how: 'start', failures }, 2)),
    ['later', 'stays'],
  );
});

test('does not shut a VM down again after its command has run, whatever the cause', () => {
  assert.equal(chooseActionAfterFailedGuestReturn({ ...failure, how: 'halt', why: 'ssh: connection closed' }, 2), 'stays');
});

test('moves a container again only if SSH failed before it was stopped', () => {
  const causes = [
    'ssh: connect to host 192.0.2.13 port 22: No route to host',
    'Host key verification failed.',
    "Can't connect to destination address using public key",
    'rsync failed: ssh: broken pipe',
  ];
  assert.deepEqual(
    causes.map((why) => chooseActionAfterFailedGuestReturn({ ...failure, how: 'restart-migration', why }, 2)),
    ['later', 'later', 'later', 'stays'],
  );
});

const startedAway = [...operated(5, 'halt', 'pve2'), ...operated(1, 'start', 'pve2')];

testRows<World>(
  [
    [
      'a guest that was started as a fallback is no longer reported as stopping',
      { journal: [...movedAway(101, { askedAtMs: minutesAgo(5) }), ...startedAway], attempts: fallingBack },
      'record guest-moved 101 home=pve1 to=pve2',
      'skip 101: pve1 is full',
    ],
    [
      'a fallback start records nothing for a guest without a change',
      { journal: startedAway, attempts: fallingBack },
      'skip 101: pve1 is full',
    ],
    ['the failed shutdown of a consumer is not counted twice', { journal: [...shutDown(), ...operated(1, 'shutdown', 'pve1', failed)] }],
  ],
  (world) => summariseActions(decide(world)),
);
