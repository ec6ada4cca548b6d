import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  isAtIncomingMigrationLimit,
  countFreeMigrationSlots,
  type InFlightMove,
} from '../../../../src/stages/pve/placement/parallel-migrations.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { ha, service, clusterState } from '../../../builders/cluster.ts';

const limits = { moves_at_once: 3, moves_per_target: 2, extra_moves: 0 };
const moving = (vmid: number, from: string, to: string) => ({ ...service(`vm:${vmid}`, from), state: 'migrate', target: to });
const withHa = (...services: readonly ReturnType<typeof moving>[]): ClusterState => clusterState({ ha: knownValue(ha(services)) });
const trip = (from: string, to: string): InFlightMove => ({ from, to });

const off: readonly [obligation: string, underWay: readonly InFlightMove[], where: ClusterState, more: number][] = [
  ['as many leave a node as the config says', [], clusterState(), 3],
  ['who is under way takes a place', [trip('pve1', 'pve2'), trip('pve1', 'pve1')], clusterState(), 1],
  ['never fewer than none', [trip('pve1', 'pve2'), trip('pve1', 'pve3'), trip('pve1', 'pve2'), trip('pve1', 'pve3')], clusterState(), 0],
  ["the cluster's max_workers holds where it is less", [], { ...clusterState(), maxWorkers: 1 }, 1],
  ['a larger max_workers does not raise what the config says', [], { ...clusterState(), maxWorkers: 16 }, 3],
  ['what the HA manager moves off the node counts', [], { ...withHa(moving(101, 'pve1', 'pve2')), maxWorkers: 2 }, 1],
  ['what the HA manager brings home to it counts', [], { ...withHa(moving(101, 'pve2', 'pve1')), maxWorkers: 2 }, 1],
  [
    'with the four workers that the HA manager takes unasked nothing of ours is left',
    [],
    withHa(moving(101, 'pve1', 'pve2'), moving(102, 'pve1', 'pve2'), moving(103, 'pve1', 'pve3'), moving(104, 'pve1', 'pve3')),
    0,
  ],
  ['what the HA manager moves between others does not count', [], { ...withHa(moving(101, 'pve2', 'pve3')), maxWorkers: 3 }, 3],
  ['an HA manager of which nothing is known counts nothing', [], { ...clusterState({ ha: unknownValue('silent') }), maxWorkers: 2 }, 2],
];
for (const [obligation, underWay, where, more] of off)
  test(obligation, () => assert.equal(countFreeMigrationSlots('pve1', underWay, where, limits), more));

const onto: readonly [obligation: string, underWay: readonly InFlightMove[], where: ClusterState, full: boolean][] = [
  ['a target takes one more', [trip('pve1', 'pve2')], clusterState(), false],
  ['a target with two on their way is full', [trip('pve1', 'pve2'), trip('pve3', 'pve2')], clusterState(), true],
  ['who starts where it is does not come', [trip('pve2', 'pve2'), trip('pve1', 'pve2')], clusterState(), false],
  ['who goes elsewhere does not come', [trip('pve1', 'pve3'), trip('pve1', 'pve3')], clusterState(), false],
  ['who comes by the HA manager counts', [trip('pve1', 'pve2')], withHa(moving(101, 'pve1', 'pve2')), true],
  ['max_workers holds for a target too', [trip('pve1', 'pve2')], { ...clusterState(), maxWorkers: 1 }, true],
];
for (const [obligation, underWay, where, full] of onto)
  test(obligation, () => assert.equal(isAtIncomingMigrationLimit('pve2', underWay, where, limits), full));
