import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestMove } from '../../../../src/engine/journal/run-state.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import {
  describeFailedStart,
  findFallbackNodeAfterFailedStart,
  findNodeWhereStartFailed,
  findOnlineFallbackNode,
  getFirstGuestOperation,
  hasFailedOnTarget,
} from '../../../../src/stages/pve/guest-decisions/offline-move.ts';
import { node } from '../../../builders/cluster.ts';
import { buildDrainSituation, change, failed, on, operation, reports, stopped, testDecisions, type Given } from './drain/drain-table.ts';

/** Builds moves from descriptions such as `halt pve2` or `offline-migration pve2 pve3`, each with its result. */
function moves(...operations: readonly (readonly [words: string, end: 'arrived' | 'stayed' | 'never-ran'])[]): readonly GuestMove[] {
  return operations.map(([words, end], index): GuestMove => {
    const [how = '', from = '', to = from] = words.split(' ');
    const ended = end === 'never-ran' ? ({ end: 'stayed', begun: false } as const) : { end };
    return {
      vmid: 101,
      kind: 'qemu',
      title: 'vm 101',
      how: how as GuestMove['how'],
      from,
      to,
      startedAtMs: index,
      attempt: index + 1,
      ...ended,
    };
  });
}

const sent = [
  ['halt pve2', 'arrived'],
  ['offline-migration pve2 pve3', 'arrived'],
] as const;
const back = [...sent, ['start pve3', 'stayed'], ['offline-migration pve3 pve2', 'arrived']] as const;

const cases: readonly (readonly [title: string, done: readonly GuestMove[], on: string, back: string | undefined])[] = [
  ['moves a VM back if it fails to start on its target', moves(...sent, ['start pve3', 'stayed']), 'pve3', 'pve2'],
  [
    'moves a container back if it fails to start on its target',
    moves(['restart-migration pve2 pve3', 'stayed'], ['start pve3', 'stayed']),
    'pve3',
    'pve2',
  ],
  ['does not move a guest back before its start was tried', moves(...sent), 'pve3', undefined],
  ['ignores a start whose command never ran', moves(...sent, ['start pve3', 'never-ran']), 'pve3', undefined],
  ['does not move a guest again once it is back on its source', moves(...back, ['start pve2', 'stayed']), 'pve2', undefined],
  [
    'limits the attempts to move back',
    moves(...sent, ['start pve3', 'stayed'], ['offline-migration pve3 pve2', 'stayed'], ['offline-migration pve3 pve2', 'stayed']),
    'pve3',
    undefined,
  ],
  [
    'ignores failures of an earlier move',
    moves(...back, ['start pve2', 'arrived'], ['halt pve2', 'arrived'], ['offline-migration pve2 pve3', 'arrived']),
    'pve3',
    undefined,
  ],
  [
    'moves a VM back that went down in a live migration',
    moves(['live-migration pve2 pve3', 'stayed'], ['start pve3', 'stayed']),
    'pve3',
    'pve2',
  ],
  ['or in a migration with disks', moves(['disk-migration pve2 pve3', 'stayed'], ['start pve3', 'stayed']), 'pve3', 'pve2'],
  ['does not move a guest that never left', moves(['shutdown pve2', 'arrived'], ['start pve3', 'stayed']), 'pve3', undefined],
  ['ignores a failed start before the move', moves(['start pve3', 'stayed'], ...sent), 'pve3', undefined],
  ['ignores a failed start on another node', moves(...sent, ['start pve3', 'stayed']), 'pve1', undefined],
  ['one failed start on this node is enough', moves(...sent, ['start pve1', 'stayed'], ['start pve3', 'stayed']), 'pve3', 'pve2'],
  ['ignores a start that succeeded', moves(...sent, ['start pve3', 'arrived']), 'pve3', undefined],
  ['ignores a failed migration', moves(...sent, ['offline-migration pve3 pve1', 'stayed']), 'pve3', undefined],
  ['tries to move back a second time', moves(...sent, ['start pve3', 'stayed'], ['offline-migration pve3 pve2', 'stayed']), 'pve3', 'pve2'],
  ...(
    [
      ['offline-migration pve3 pve1', 'stayed'],
      ['offline-migration pve1 pve2', 'stayed'],
      ['offline-migration pve3 pve2', 'arrived'],
    ] as const
  ).map(
    (other) =>
      [
        `does not count "${other.join(' ')}" as a failure to move back`,
        moves(...sent, ['start pve3', 'stayed'], other, other),
        'pve3',
        'pve2',
      ] as const,
  ),
];
for (const [title, done, on, expected] of cases) test(title, () => assert.equal(findFallbackNodeAfterFailedStart(done, on, 2), expected));

test('names the node where a start failed, until the guest leaves again', () => {
  assert.equal(findNodeWhereStartFailed(moves(...back)), undefined);
  assert.equal(findNodeWhereStartFailed(moves(...back, ['start pve2', 'arrived'])), 'pve3');
  assert.equal(findNodeWhereStartFailed(moves(...back, ['start pve2', 'arrived'], ['halt pve2', 'arrived'])), undefined);
  assert.equal(findNodeWhereStartFailed(moves(...sent, ['start pve3', 'arrived'])), undefined);
  assert.equal(findNodeWhereStartFailed(moves(...back, ['start pve2', 'stayed'])), undefined);
  assert.equal(findNodeWhereStartFailed(moves(...back, ['start pve2', 'stayed'], ['start pve2', 'arrived'])), 'pve3');
  assert.equal(findNodeWhereStartFailed(moves(...sent, ['start pve3', 'stayed'], ['start pve3', 'arrived'])), undefined);
  assert.equal(findNodeWhereStartFailed(moves(['halt pve2', 'arrived'], ['start pve2', 'arrived'])), undefined);
});

test('each evacuation method begins with its own operation', () => {
  const methods = ['live-migration', 'restart-migration', 'shutdown', 'disk-migration', 'replica-migration', 'restart-elsewhere'] as const;
  assert.deepEqual(
    methods.map((method) => getFirstGuestOperation(method, on('pve1', 101))),
    ['live-migration', 'restart-migration', 'shutdown', 'disk-migration', 'disk-migration', 'halt'],
  );
  assert.equal(getFirstGuestOperation('disk-migration', on('pve1', 201)), 'restart-migration');
  for (const method of ['ha-manager', 'ha-stop', 'leave', 'block'] as const)
    assert.throws(() => getFirstGuestOperation(method, on('pve1', 101)), /internal error/);
});

const halted = [change('guest-stopped', 101, 'pve1'), operation('halt 101 pve1', 'arrived')];
const downOn = (name: string, ...later: NonNullable<Given['journal']>): Given => ({
  guests: [on(name, 101, stopped)],
  journal: [...halted, ...later],
});
const offlineMigration = (end: Parameters<typeof operation>[1]) => operation('offline-migration 101 pve1 pve2', end);
const containerOn = (name: string): Given => ({
  guests: [on(name, 201, stopped)],
  journal: [
    operation('start 201 pve1', 'arrived'),
    operation('start 201 pve1', 'arrived'),
    operation('restart-migration 201 pve1 pve2', 'timed-out'),
  ],
});

testDecisions([
  ['a guest that has stopped for a move migrates', downOn('pve1'), 'offline-migration 101 pve1>pve2'],
  ['it starts on its target', downOn('pve2', offlineMigration('arrived')), 'start 101 pve2>pve2'],
  [
    'unless someone has started it',
    { ...downOn('pve2', offlineMigration('arrived')), facts: { status: reports('running') } },
    'reached yes=true',
  ],
  [
    'it starts on its target at the second attempt',
    downOn('pve3', offlineMigration('failed'), operation('offline-migration 101 pve1 pve3', 'arrived')),
    'start 101 pve3>pve3',
  ],
  ['a migration that never ran is repeated', downOn('pve1', offlineMigration('never-ran')), 'offline-migration 101 pve1>pve2'],
  [
    'another target is tried after a failure',
    {
      ...downOn('pve1', offlineMigration('never-ran'), offlineMigration('failed')),
      attempts: { 101: failed('halt pve1 x', 'offline-migration pve2 x') },
    },
    'offline-migration 101 pve1>pve3',
  ],
  [
    'after the last attempt it starts in place',
    { ...downOn('pve1', offlineMigration('failed')), attempts: { 101: failed('offline-migration pve3 x', 'offline-migration pve2 x') } },
    'start 101 pve1>pve1',
  ],
  [
    'even if that attempt never ran',
    { ...downOn('pve1', offlineMigration('never-ran')), attempts: { 101: failed('offline-migration pve3 x', 'offline-migration pve2 x') } },
    'start 101 pve1>pve1',
  ],
  [
    'and if no node can take it',
    {
      ...downOn('pve1'),
      nodes: [node('pve2', { online: false }), node('pve3', { online: false })],
      attempts: { 101: failed('offline-migration pve2 x') },
    },
    'remember 101 failures=[offline-migration pve2 x, offline-migration another node pve2: it is offline; pve3: it is offline]',
    'start 101 pve1>pve1',
  ],
  [
    'it moves back if it fails to start',
    downOn('pve2', offlineMigration('arrived'), operation('start 101 pve2', 'failed')),
    'offline-migration 101 pve2>pve1',
  ],
  [
    'a start that never ran is repeated',
    downOn('pve2', offlineMigration('arrived'), operation('start 101 pve2', 'never-ran')),
    'start 101 pve2>pve2',
  ],
  [
    'a container that stopped late is journaled and moved',
    containerOn('pve1'),
    'record guest-stopped ct 201 home=pve1',
    'offline-migration 201 pve1>pve2',
  ],
  [
    'a container that is down on its target is started',
    containerOn('pve2'),
    'record guest-stopped ct 201 home=pve2',
    'start 201 pve2>pve2',
  ],
]);

test('blames the target only if the last operation has failed there for a reason that may lie with it', () => {
  const failedStart = moves(...sent, ['start pve3', 'stayed']);
  const suspect = failedStart.map((move) => (move.how === 'start' ? { ...move, targetError: 'no bridge' } : move));
  assert.deepEqual(
    [
      hasFailedOnTarget(suspect, 'pve3'),
      hasFailedOnTarget(suspect, 'pve1'),
      hasFailedOnTarget(failedStart, 'pve3'),
      hasFailedOnTarget([], 'pve3'),
    ],
    [true, false, false, false],
  );
});

/** VM 101 has failed to start on pve2, which has newer versions than its source pve1. */
function buildFailedStart(...guests: NonNullable<Given['guests']>) {
  const newer = node('pve2', { facts: { versions: knownValue({ 'pve-manager': '9.3.1', 'pve-qemu-kvm': '11.1.3-1' }) } });
  return buildDrainSituation({
    ...downOn('pve2', offlineMigration('arrived'), operation('start 101 pve2', 'failed')),
    nodes: [newer],
    guests,
  });
}

test('does not send a guest back to a node whose versions are too old for it, and says why', () => {
  const tooNew = on('pve2', 101, { ...stopped, configFacts: { uid: 'aaaa', machine: 'pc-q35-11.1' } });
  const situation = buildFailedStart(on('pve2', 100), tooNew);
  assert.equal(findOnlineFallbackNode(101, 'pve2', situation), undefined);
  assert.match(
    describeFailedStart(101, 'pve2', 'no bridge', situation),
    /^pve2: no bridge; it cannot go back to pve1: its machine version is pc-q35-11\.1, .* QEMU 10\.0\.2-4; it has a uid, /,
  );
});

test('mentions no versions if they allow the guest to go back', () => {
  assert.equal(describeFailedStart(101, 'pve2', 'no bridge', buildFailedStart(on('pve2', 101, stopped))), 'pve2: no bridge');
});
