import type { StorageFacts } from '../../../../../src/model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, guest, storage } from '../../../../builders/cluster.ts';
import { type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

const stopped = knownValue({ kind: 'stopped' } as const);
const nas = guest(110, { name: 'nas', node: 'pve3', status: stopped });
const lost = (name: string, more: Partial<StorageFacts> = {}) => storage(name, 'nfs', { available: false, ...more });

/** By default, the server of the storage is vm 110. A healthy local storage is listed too. */
function build(storages: readonly StorageFacts[], guests: readonly GuestFacts[] = []): CheckInput {
  const cluster = clusterState({ storages: [...storages, storage('pve1', 'local')], guests });
  const serverLocations = [110, 111].map((vmid) => ({ server: '192.0.2.50', addresses: ['192.0.2.50'], vmid }));
  return { cluster: { ...cluster, storageServers: { nfs: '192.0.2.50' }, serverLocations } };
}

const everywhere = [lost('pve1'), lost('pve2')];
const start = /\| storage nfs needs vm 110 \(nas\), which is stopped: run qm start 110 on pve3$/;
const checkServer = /\| make storage nfs available again, because no node reaches it; check its server 192\.0\.2\.50 /;
const checkNode = /\| on pve\d: pvesm status --storage nfs;/;

testFindings('storages', [
  ['advises starting the guest that serves a lost storage', build(everywhere, [guest(101, { status: stopped }), nas]), start, start],
  [
    'names every such guest',
    build([lost('pve1')], [nas, { ...nas, vmid: 111, kind: 'lxc' }]),
    /qm start 110 on pve3; storage nfs needs ct 111 .* pct start 111 on pve3$/,
  ],
  [
    'advises clearing the HA error that would refuse the start',
    build([lost('pve1')], [{ ...nas, ha: { requested: 'started', crmState: 'error' } }]),
    /which is stopped: run ha-manager set vm:110 --state disabled .* ha-manager set vm:110 --state started on pve3$/,
  ],
  ['points to the server if it is running', build(everywhere, [guest(110)]), checkServer, checkServer],
  [
    'does not call a server stopped whose status is unknown',
    build(everywhere, [{ ...nas, status: unknownValue('no answer') }]),
    checkServer,
    checkServer,
  ],
  ['points to the node if another one reaches the storage', build([lost('pve1'), storage('pve2', 'nfs')], [nas]), checkNode],
  ['points to the node if the storage is not shared', build([lost('pve1', { shared: false })], [nas]), checkNode],
  ['points to the node if no other one has the storage', build([lost('pve1')]), checkNode],
  ['points to the nodes if the server is not known', { cluster: clusterState({ storages: everywhere }) }, checkNode, checkNode],
]);
