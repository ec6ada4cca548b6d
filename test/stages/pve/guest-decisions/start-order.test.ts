import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { unknownValue } from '../../../../src/model/query-result.ts';
import { config, guest, clusterState } from '../../../builders.ts';
import { isGuestReadyToEvacuate, isGuestNextInStartOrder } from '../../../../src/stages/pve/guest-decisions/start-order.ts';

const stopped = config({ guests: { by_tag: { stop: 'shutdown', dies: 'leave' } } });
const mover = guest(101);
const first = guest(102, { tags: ['stop'], configFacts: { startOrder: 1 } });
const second = guest(103, { tags: ['stop'], configFacts: { startOrder: 2 } });
const last = guest(104, { tags: ['stop'] });
const unread = guest(105, { tags: ['stop'], config: unknownValue('damaged') });
const leaving = guest(106, { tags: ['dies'] });

const going: readonly (readonly [title: string, left: readonly GuestFacts[], now: readonly number[]])[] = [
  ['migrates guests before it shuts any down', [mover, first, last], [101]],
  ['shuts down guests without a start order first', [first, second, last], [104]],
  ['shuts down guests in reverse start order', [first, second], [103]],
  ['treats a guest with an unreadable configuration as having no start order', [first, unread, last], [105, 104]],
  ['does not wait for a guest that stops with its node', [leaving, first], [106, 102]],
];
for (const [title, left, now] of going)
  test(title, () =>
    assert.deepEqual(
      left.filter((one) => isGuestReadyToEvacuate(one, left, clusterState(), stopped)).map(({ vmid }) => vmid),
      now,
    ),
  );

test('starts guests in their start order, and those without one last', () => {
  const all = [last, second, first];
  assert.deepEqual(
    all.filter((one) => isGuestNextInStartOrder(one, all, clusterState())).map(({ vmid }) => vmid),
    [102],
  );
  assert.ok(isGuestNextInStartOrder(second, [last, second], clusterState()));
  assert.ok(!isGuestNextInStartOrder(last, [last, second], clusterState()));
});
