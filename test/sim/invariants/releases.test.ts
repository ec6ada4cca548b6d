import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimedJournalEvent } from '../../../sim/invariants/history.ts';
import { checkNoMoveToOlderRelease } from '../../../sim/invariants/releases.ts';
import type { WorldEvent } from '../../../sim/world/events.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';

type JournalEvent = TimedJournalEvent['event'];

const maintenance: JournalEvent = { type: 'loan.taken', loan: { kind: 'ha-maintenance', node: 'pve1' } };
const paused: JournalEvent = { type: 'run.paused', code: 'node.drained', what: '', seen: '', next: '' };
const resumed: JournalEvent = { type: 'run.resumed', node: 'pve1', bootId: 'b', version: '0' };
const rejoined: WorldEvent = { type: 'node.rejoined', node: 'pve1' };
const move = (vmid: number, from: string, to: string): WorldEvent => ({ type: 'migration.started', vmid, title: `vm ${vmid}`, from, to });
const [back, away] = [move(101, 'pve2', 'pve1'), move(101, 'pve1', 'pve2')];

for (const [situation, olderNode, journal, events, isAllowed] of [
  ['a failback to a drained node that has rejoined', 'pve1', [maintenance, paused], [rejoined, back], true],
  ['a move to a drained node that has not rejoined', 'pve1', [maintenance, paused], [back], false],
  ['a failback while the run is active', 'pve1', [maintenance, paused, resumed], [rejoined, back], false],
  ['a failback to a node that is not in maintenance', 'pve1', [paused], [rejoined, back], false],
  ['the evacuation that follows an early failback', 'pve2', [maintenance, paused], [rejoined, back, away], true],
  ['an evacuation without an early failback', 'pve2', [maintenance, paused], [rejoined, away], false],
  ['the evacuation of another guest', 'pve2', [maintenance, paused], [rejoined, back, move(102, 'pve1', 'pve2')], false],
] as const)
  test(`${situation} ${isAllowed ? 'may' : 'must not'} go to an older release`, () => {
    const nodes = { ...threeNodeWorld.nodes, [olderNode]: { ...threeNodeWorld.nodes[olderNode], pve: 8 as const } };
    const { world } = createTestWorld({ ...threeNodeWorld, nodes });
    for (const event of events) world.log.record(event);
    const timed = journal.map((event): TimedJournalEvent => ({ at: 0, atMs: 0, wallMs: 0, by: 'pve1', event }));
    assert.equal(checkNoMoveToOlderRelease({ facts: world.log.entries, journal: timed, world }) === undefined, isAllowed);
  });
