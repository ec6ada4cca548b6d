import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestMove } from '../../../../src/engine/journal/run-state.ts';
import { findNodeWhereStartFailed, findFallbackNodeAfterFailedStart } from '../../../../src/stages/pve/guest-decisions/offline-move.ts';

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
];
for (const [title, done, on, expected] of cases) test(title, () => assert.equal(findFallbackNodeAfterFailedStart(done, on, 2), expected));

test('names the node where a start failed, until the guest leaves again', () => {
  assert.equal(findNodeWhereStartFailed(moves(...back)), undefined);
  assert.equal(findNodeWhereStartFailed(moves(...back, ['start pve2', 'arrived'])), 'pve3');
  assert.equal(findNodeWhereStartFailed(moves(...back, ['start pve2', 'arrived'], ['halt pve2', 'arrived'])), undefined);
  assert.equal(findNodeWhereStartFailed(moves(...sent, ['start pve3', 'arrived'])), undefined);
});
