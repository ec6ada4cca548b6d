import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  assessVolumeRebootRisk,
  buildRedundancyBaseline,
  listRedundancyShortfalls,
  type VolumeRebootRisk,
} from '../../../src/gates/storage/storage-redundancy.ts';
import type {
  RedundancySystem,
  RedundantStorageFacts,
  RedundantVolume,
  VolumeMember,
} from '../../../src/model/storage/storage-redundancy.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';

type State = VolumeMember['state'];

/** The first member of a DRBD resource is the local node. */
function volume(system: RedundancySystem, states: readonly State[], name = 'r0'): RedundantVolume {
  const members = states.map((state, index): VolumeMember => {
    const member = { name: `pve${index + 1}${system === 'glusterfs' ? ':/brick' : ''}`, state, detail: state.toUpperCase() };
    return system === 'drbd' && index === 0 ? { ...member, isLocal: true } : member;
  });
  return { name, members };
}

const storage = (system: RedundancySystem, ...volumes: readonly RedundantVolume[]): RedundantStorageFacts => ({
  system,
  volumes: knownValue(volumes),
});

const risks: readonly (readonly [RedundancySystem, readonly State[], VolumeRebootRisk])[] = [
  ['drbd', ['healthy'], 'not-redundant'],
  ['drbd', ['healthy', 'healthy'], 'none'],
  ['drbd', ['healthy', 'healthy', 'diskless'], 'none'],
  ['drbd', ['diskless', 'healthy'], 'none'],
  ['drbd', ['healthy', 'syncing'], 'syncing'],
  ['drbd', ['syncing', 'healthy', 'healthy'], 'syncing'],
  ['drbd', ['healthy', 'failed'], 'last-copy'],
  ['drbd', ['healthy', 'diskless'], 'last-copy'],
  ['drbd', ['healthy', 'failed', 'diskless'], 'last-copy'],
  ['drbd', ['healthy', 'healthy', 'failed'], 'quorum'],
  ['drbd', ['diskless', 'healthy', 'failed'], 'quorum'],
  ['drbd', ['healthy', 'healthy', 'healthy', 'failed'], 'quorum'],
  ['drbd', ['failed', 'failed'], 'quorum'],
  ['drbd', ['healthy', 'healthy', 'healthy', 'diskless', 'failed'], 'degraded'],
  ['drbd', ['failed', 'healthy'], 'degraded'],
  ['multipath', ['healthy'], 'none'],
  ['multipath', ['healthy', 'healthy'], 'none'],
  ['multipath', ['healthy', 'failed'], 'degraded'],
  ['glusterfs', [], 'not-redundant'],
  ['glusterfs', ['healthy', 'healthy'], 'none'],
  ['glusterfs', ['syncing', 'syncing', 'healthy'], 'syncing'],
  ['glusterfs', ['syncing', 'syncing', 'failed'], 'quorum'],
];
for (const [system, states, expected] of risks)
  test(`assesses ${system} with the members [${states.join(', ')}] as ${expected}`, () =>
    assert.equal(assessVolumeRebootRisk(system, volume(system, states)), expected));

test('does not count GlusterFS bricks on one host as redundant', () => {
  const members = ['pve1:/a', 'pve1:/b'].map((name): VolumeMember => ({ name, state: 'healthy', detail: '' }));
  assert.equal(assessVolumeRebootRisk('glusterfs', { name: 'gv0', members }), 'not-redundant');
});

test('records the healthy members of each volume, except for DRBD clients, dead volumes and unreadable systems', () =>
  assert.deepEqual(
    buildRedundancyBaseline([
      storage('drbd', volume('drbd', ['healthy', 'healthy', 'diskless']), volume('drbd', ['diskless', 'healthy'], 'client')),
      storage('multipath', volume('multipath', ['healthy', 'failed'], '36001'), volume('multipath', ['failed'], '36002')),
      { system: 'glusterfs', volumes: unknownValue('glusterd is down') },
    ]),
    [
      { system: 'drbd', name: 'r0', healthyMembers: 2 },
      { system: 'multipath', name: '36001', healthyMembers: 1 },
    ],
  ));

const recoveries: readonly (readonly [RedundancySystem, readonly State[], problem?: string, isHealing?: boolean, extra?: object])[] = [
  ['drbd', ['healthy', 'healthy']],
  ['drbd', ['healthy', 'healthy', 'healthy']],
  ['drbd', ['healthy', 'healthy', 'failed']],
  ['drbd', ['syncing', 'healthy', 'diskless'], 'DRBD resource r0 on pve1 has 1 of 2 up-to-date copies (pve1: SYNCING)', true],
  ['drbd', ['syncing', 'failed'], 'DRBD resource r0 on pve1 has 0 of 2 up-to-date copies (pve1: SYNCING; pve2: FAILED)', false],
  ['multipath', ['healthy'], 'multipath device r0 on pve1 has 1 of 2 working paths', false, { remainingPaths: 'r0.1' }],
  ['multipath', [], 'multipath device r0 on pve1 has 0 of 2 working paths', false],
  ['glusterfs', ['healthy', 'failed'], 'GlusterFS volume r0 on pve1 has 1 of 2 fully healed bricks (pve2:/brick: FAILED)', false],
];
for (const [system, states, problem, isHealing, extra] of recoveries)
  test(`compares ${system} with the members [${states.join(', ')}] with a baseline of two`, () =>
    assert.deepEqual(
      listRedundancyShortfalls('pve1', [{ system, name: 'r0', healthyMembers: 2 }], [storage(system, volume(system, states))]),
      problem === undefined ? [] : [{ system, problem, isHealing, ...extra }],
    ));

test('lets the removal of a multipath device be accepted', () =>
  assert.deepEqual(listRedundancyShortfalls('pve1', [{ system: 'multipath', name: 'r0', healthyMembers: 2 }], [storage('multipath')]), [
    { system: 'multipath', problem: 'multipath device r0 is missing on pve1', isHealing: false, remainingPaths: 'r0.0' },
  ]));

test('reports a missing volume, a system that is gone and a system that cannot be read', () =>
  assert.deepEqual(
    listRedundancyShortfalls(
      'pve1',
      [
        { system: 'drbd', name: 'r0', healthyMembers: 2 },
        { system: 'multipath', name: '36001', healthyMembers: 2 },
        { system: 'multipath', name: '36002', healthyMembers: 2 },
        { system: 'glusterfs', name: 'gv0', healthyMembers: 3 },
      ],
      [{ system: 'glusterfs', volumes: unknownValue('glusterd is down') }, storage('drbd', volume('drbd', ['healthy', 'healthy'], 'r1'))],
    ),
    [
      { system: 'drbd', problem: 'DRBD resource r0 is missing on pve1', isHealing: false },
      { system: 'multipath', problem: 'multipath is no longer active on pve1', isHealing: false },
      { system: 'glusterfs', problem: 'cannot read the state of GlusterFS: glusterd is down', isHealing: false },
    ],
  ));
