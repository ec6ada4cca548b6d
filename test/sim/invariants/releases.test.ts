import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimedJournalEvent } from '../../../sim/invariants/history.ts';
import { checkNoMoveToOlderRelease } from '../../../sim/invariants/releases.ts';
import type { WorldEvent } from '../../../sim/world/events.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';

type JournalEvent = TimedJournalEvent['event'];

const maintenance: JournalEvent = { type: 'change.made', change: { kind: 'ha-maintenance', node: 'pve1' } };
const drained: JournalEvent = { type: 'step.done', step: 'pve/pve1/drain', how: 'ran', tookMs: 1000 };
const booted: WorldEvent = { type: 'node.up', node: 'pve1', bootId: 'second', kernel: '6.8.12-15-pve', fallback: '6.8.12-15-pve' };
const move = (vmid: number, from: string, to: string): WorldEvent => ({ type: 'migration.started', vmid, title: `vm ${vmid}`, from, to });
const lostPower: WorldEvent = { type: 'guest.stopped', vmid: 101, title: 'vm 101', node: 'pve1', cause: 'power-loss', why: '' };
const started: WorldEvent = { type: 'guest.runs', vmid: 101, title: 'vm 101', node: 'pve1', how: 'started' };
const [back, away] = [move(101, 'pve2', 'pve1'), move(101, 'pve1', 'pve2')];

for (const [situation, olderNode, journal, events, isAllowed] of [
  ['a failback to a drained node that has booted', 'pve1', [maintenance, drained], [booted, back], false],
  ['a failback to a node that has booted during its drain', 'pve1', [maintenance], [booted, back], true],
  ['a failback to a node that has not booted during its drain', 'pve1', [maintenance], [back], false],
  ['a failback to a node that is not in maintenance', 'pve1', [], [booted, back], false],
  ['a move of a guest without HA', 'pve1', [maintenance], [booted, move(102, 'pve2', 'pve1')], false],
  ['the evacuation that follows a failback during the drain', 'pve2', [maintenance], [booted, back, away], true],
  ['an evacuation without a failback', 'pve2', [maintenance], [booted, away], false],
  ['the evacuation of another guest', 'pve2', [maintenance], [booted, back, move(102, 'pve1', 'pve2')], false],
  ['the recovery of an HA guest after a power failure', 'pve2', [], [lostPower, away], true],
  ['a move of an HA guest that has recovered', 'pve2', [], [lostPower, started, away], false],
] as const)
  test(`${situation} ${isAllowed ? 'may' : 'must not'} go to an older release`, () => {
    const nodes = { ...threeNodeWorld.nodes, [olderNode]: { ...threeNodeWorld.nodes[olderNode], pve: 8 as const } };
    const { world } = createTestWorld({ ...threeNodeWorld, nodes, guests: { 101: { on: 'pve2', ha: {} }, 102: { on: 'pve2' } } });
    for (const event of events) world.log.record(event);
    const timed = journal.map((event): TimedJournalEvent => ({ at: 0, atMs: 0, wallMs: 0, by: 'pve1', event }));
    assert.equal(checkNoMoveToOlderRelease({ facts: world.log.entries, journal: timed, world }) === undefined, isAllowed);
  });
