import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkNoMoveToOlderRelease } from '../../../sim/invariants/releases.ts';
import type { WorldEvent } from '../../../sim/world/events.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';

const rejoined: WorldEvent = { type: 'node.rejoined', node: 'pve1' };
const move = (vmid: number, from: string, to: string): WorldEvent => ({ type: 'migration.started', vmid, title: `vm ${vmid}`, from, to });
const lostPower: WorldEvent = { type: 'guest.stopped', vmid: 101, title: 'vm 101', node: 'pve1', cause: 'power-loss', why: '' };
const started: WorldEvent = { type: 'guest.runs', vmid: 101, title: 'vm 101', node: 'pve1', how: 'started' };
const [back, away] = [move(101, 'pve2', 'pve1'), move(101, 'pve1', 'pve2')];

for (const [situation, olderNode, events, isAllowed] of [
  ['a failback to a node that has just rejoined', 'pve1', [rejoined, back], false],
  ['a move of a guest without HA', 'pve1', [move(102, 'pve2', 'pve1')], false],
  ['the evacuation that follows a failback', 'pve2', [rejoined, back, away], false],
  ['the recovery of an HA guest after a power failure', 'pve2', [lostPower, away], true],
  ['a move of an HA guest that has recovered', 'pve2', [lostPower, started, away], false],
] as const)
  test(`${situation} ${isAllowed ? 'may' : 'must not'} go to an older release`, () => {
    const nodes = { ...threeNodeWorld.nodes, [olderNode]: { ...threeNodeWorld.nodes[olderNode], pve: 8 as const } };
    const { world } = createTestWorld({ ...threeNodeWorld, nodes, guests: { 101: { on: 'pve2', ha: {} }, 102: { on: 'pve2' } } });
    for (const event of events) world.log.record(event);
    assert.equal(checkNoMoveToOlderRelease({ facts: world.log.entries, world }) === undefined, isAllowed);
  });
