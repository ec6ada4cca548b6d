/** Tests how the Ceph check describes the planned work to its gate. The decisions themselves are tested in `test/gates/`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PresentCephFacts } from '../../../../../src/model/cluster/ceph.ts';
import type { GuestVolume } from '../../../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config, guest, packageSet, storage } from '../../../../builders/cluster.ts';
import { beforeNodeScope, buildThreeNodes, runCheck, testCheck } from '../check-table.ts';

const idle = clusterState();

/** Only pve2 has updates, by default a kernel. */
function withCeph(facts: Partial<PresentCephFacts>, pending = 'proxmox-kernel-6.14.11-1-pve-signed') {
  const updated = buildThreeNodes('pve2', { pending: knownValue(packageSet(pending)) });
  return clusterState({
    nodes: idle.nodes.map((node) => updated.find(({ name }) => name === 'pve2' && name === node.name) ?? node),
    ceph: knownValue({
      kind: 'present',
      ...{ health: 'HEALTH_OK', checks: [], osdsUp: 3, osds: 3, unsettledPgs: 0, nooutHosts: [] },
      osdsByHost: { pve1: [0], pve2: [1], pve3: [2] },
      ...facts,
    }),
  });
}

const nearlyFull = { health: 'HEALTH_WARN', checks: ['OSD_NEARFULL'] };
const external = { osdsByHost: { ceph1: [0], ceph2: [1], ceph3: [2] } };
const daemons = [{ type: 'osd', id: '1', host: 'pve2' }] as const;
const noSpareCopy = { pools: [{ name: 'vms', size: 2, minSize: 2, isErasureCoded: false }] };
const rebalancing = { unsettledPgs: 1, isRecovering: true, isOnlyRebalancing: true } as const;
const rebootOfPve2 = { when: 'before-node', node: 'pve2', run: 'r1', temporaryChanges: [], reboots: true } as const;
const rollingRestart = knownValue([{ upid: 'UPID:1', node: 'pve3', type: 'srvrestart', id: 'pve3-osd', user: 'root@pam', startedAtS: 0 }]);

function withOnlyMds(volume: Pick<GuestVolume, 'storage' | 'volume'>) {
  const vm = guest(101, { node: 'pve1' });
  assert.ok(vm.config.known);
  const volumes = [{ key: 'mp0', use: 'bind-mount', declaredShared: true, ...volume } as const];
  const cephFs = { standbys: [], fileSystems: [{ name: 'cephfs', ranks: 1, servers: [{ name: 'pve2', state: 'active' }] }] };
  const storages = knownValue([{ ...storage('pve1', 'files'), plugin: 'cephfs' }]);
  return {
    cluster: { ...withCeph({ cephFs }), storages, guests: knownValue([{ ...vm, config: knownValue({ ...vm.config.value, volumes }) }]) },
  };
}

testCheck('ceph', [
  ['accepts a cluster without Ceph', { cluster: idle }, 'nothing'],
  ['accepts a healthy Ceph', { cluster: withCeph({}) }, 'nothing'],
  ['blocks if the state is unknown', { cluster: clusterState({ ceph: unknownValue('timeout') }) }, ['unknown', /timeout/]],
  ['blocks a reboot because of a warning', { cluster: withCeph(nearlyFull) }, ['blocker', /OSD_NEARFULL/]],
  ['accepts a configured code', { cluster: withCeph(nearlyFull), config: config({ harmless_ceph_checks: ['OSD_NEARFULL'] }) }, 'nothing'],
  ['only warns if nothing reboots', { cluster: withCeph(nearlyFull, 'curl') }, ['warning', /OSD_NEARFULL/]],
  ['blocks a reboot that was not planned', { cluster: withCeph(nearlyFull, 'curl'), scope: rebootOfPve2 }, ['blocker', /OSD_NEARFULL/]],
  ['only warns about an external Ceph', { cluster: withCeph({ ...nearlyFull, ...external }) }, ['warning', /OSD_NEARFULL/]],
  [
    'blocks the reboot of a node that has only a monitor',
    { cluster: withCeph({ ...nearlyFull, ...external, daemons: [{ type: 'mon', id: 'a', host: 'pve2' }] }) },
    ['blocker', /OSD_NEARFULL/],
  ],
  ['blocks a start that would restart daemons', { cluster: withCeph({ ...nearlyFull, daemons }, 'ceph-osd') }, ['blocker', /OSD_NEARFULL/]],
  [
    'lets a node install Ceph, because the restarts are checked later',
    { cluster: withCeph({ ...nearlyFull, daemons }, 'ceph-osd'), scope: beforeNodeScope('pve2') },
    ['warning', /OSD_NEARFULL/],
  ],
  ['reports a pool without a spare copy', { cluster: withCeph(noSpareCopy) }, ['blocker', /OSDs of pve2/]],
  ['ignores that pool with reboot: never', { cluster: withCeph(noSpareCopy), config: config({ reboot: 'never' }) }, 'nothing'],
  ['ignores that pool if the node is only drained', { cluster: withCeph(noSpareCopy, 'corosync') }, 'nothing'],
  ['lets a run start during rebalancing', { cluster: withCeph(rebalancing) }, ['warning', /the run waits/]],
  ['waits for rebalancing before noout is set', { cluster: withCeph(rebalancing), scope: rebootOfPve2 }, ['blocker', /rebalancing/]],
  [
    'ignores rebalancing once the run has set noout',
    { cluster: withCeph(rebalancing), scope: { ...rebootOfPve2, temporaryChanges: [{ kind: 'noout', node: 'pve2' }] } },
    'nothing',
  ],
  [
    "ignores the run's own noout on single OSDs",
    {
      cluster: withCeph({ groupFlags: { 'osd.1': ['noout'] } }),
      scope: beforeNodeScope('pve2', { kind: 'noout', node: 'pve2', osds: [1] }),
    },
    'nothing',
  ],
  [
    'blocks during a rolling restart on another node',
    { cluster: { ...withCeph({}), tasks: rollingRestart }, scope: beforeNodeScope('pve2') },
    ['blocker', /task on pve3/],
  ],
  ['blocks the only MDS for a volume', withOnlyMds({ storage: 'files', volume: 'iso/a.iso' }), ['blocker', /used by vm 101/]],
  ['blocks the only MDS for a bind mount', withOnlyMds({ volume: '/mnt/pve/files/media' }), ['blocker', /used by vm 101/]],
  ['only warns about an unused MDS', withOnlyMds({ volume: '/mnt/pve/files2' }), ['warning', /CephFS would be unavailable/]],
]);

test('does not call a rolling restart on another node harmless in the task check', () =>
  assert.deepEqual(runCheck('tasks', { cluster: { ...withCeph({}), tasks: rollingRestart }, scope: beforeNodeScope('pve2') }), []));
