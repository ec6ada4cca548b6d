import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestMove } from '../../../../src/engine/journal/run-state.ts';
import { findNodeWhereStartFailed, findFallbackNode } from '../../../../src/stages/pve/migration/offline-move-phases.ts';

/** `halt pve2`, `offline-migration pve2 pve3`, each with how it ended. */
function trips(...errands: readonly (readonly [words: string, end: 'arrived' | 'stayed' | 'never-ran'])[]): readonly GuestMove[] {
  return errands.map(([words, end], index): GuestMove => {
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

const cases: readonly (readonly [obligation: string, done: readonly GuestMove[], on: string, back: string | undefined])[] = [
  ['a VM that its new node refuses to start goes back to where it ran', trips(...sent, ['start pve3', 'stayed']), 'pve3', 'pve2'],
  ['so does a container', trips(['restart-migration pve2 pve3', 'stayed'], ['start pve3', 'stayed']), 'pve3', 'pve2'],
  ['one that is still to be started there does not', trips(...sent), 'pve3', undefined],
  ['a start that never ran says nothing', trips(...sent, ['start pve3', 'never-ran']), 'pve3', undefined],
  ['whoever is back where it ran does not go to and fro', trips(...back, ['start pve2', 'stayed']), 'pve2', undefined],
  [
    'a way back that is closed is tried so often and no more',
    trips(...sent, ['start pve3', 'stayed'], ['offline-migration pve3 pve2', 'stayed'], ['offline-migration pve3 pve2', 'stayed']),
    'pve3',
    undefined,
  ],
  [
    'what befell it on an earlier way does not count',
    trips(...back, ['start pve2', 'arrived'], ['halt pve2', 'arrived'], ['offline-migration pve2 pve3', 'arrived']),
    'pve3',
    undefined,
  ],
];
for (const [obligation, done, on, expected] of cases) test(obligation, () => assert.equal(findFallbackNode(done, on, 2), expected));

test('a guest that runs again where it ran is known to have come back, until it leaves anew', () => {
  assert.equal(findNodeWhereStartFailed(trips(...back)), undefined);
  assert.equal(findNodeWhereStartFailed(trips(...back, ['start pve2', 'arrived'])), 'pve3');
  assert.equal(findNodeWhereStartFailed(trips(...back, ['start pve2', 'arrived'], ['halt pve2', 'arrived'])), undefined);
  assert.equal(findNodeWhereStartFailed(trips(...sent, ['start pve3', 'arrived'])), undefined);
});
