import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaRule } from '../../../../../src/model/cluster/cluster-state.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { recordStrandedHaGuests } from '../../../../../src/stages/pve/guest-decisions/return/ha-return.ts';
import { ha, node, service } from '../../../../builders/cluster.ts';
import {
  askHaToMove,
  changed,
  down,
  haIgnores,
  maintenanceBegan,
  managed,
  notBack,
  offline,
  olderHome,
  on,
  playReturn,
  situate,
  stepStarted,
  summarise,
  summariseActions,
  task,
  testReturns,
  testRows,
  type World,
} from '../rounds.ts';

const waiting = notBack(101);
const suspended: World = { guests: [on('pve1', 101, { ...down, ...haIgnores })], journal: [changed(60, 'ha-stopped')] };
const rebalances = { crs: 'ha=static,ha-rebalance-on-start=1' };
const settling = 'remember haProgress=(sinceMs=now services=1)';
const stillInMaintenance = (state: string): string =>
  `${waiting}; the HA manager reports pve1 as ${state}, and its local resource manager is in active mode`;

testReturns([
  [
    'restores the HA state that the guest had',
    { ...suspended, journal: [changed(60, 'ha-stopped', 101, { requested: 'enabled' })] },
    'ask HA to set 101 enabled',
    waiting,
  ],
  [
    'restores no HA state while the node is in maintenance',
    { ...suspended, haNodes: { pve1: { state: 'maintenance' } } },
    settling,
    stillInMaintenance('maintenance'),
  ],
  [
    'restores no HA state while a maintenance is requested',
    { ...suspended, haNodes: { pve1: { maintenanceRequested: true } } },
    settling,
    stillInMaintenance('online'),
  ],
  [
    'restores no HA state while the HA manager does not know the node',
    { ...suspended, cluster: { ha: knownValue(ha([], { pve2: {} })) } },
    waiting,
  ],
  ['restores no HA state while the state of HA is unknown', { ...suspended, cluster: { ha: unknownValue('no answer') } }, waiting],
  ['starts a guest itself if HA would choose another node', { ...suspended, cluster: rebalances }, 'start 101 pve1', waiting],
  [
    'hands that guest back to HA once it runs',
    { ...suspended, cluster: rebalances, really: 'running' },
    'ask HA to set 101 started',
    waiting,
  ],
]);

const ruled = (rule: Partial<Extract<HaRule, { kind: 'node-affinity' }>>): Required<World>['cluster'] => {
  const rules = knownValue([
    { kind: 'node-affinity', id: 'r', services: ['vm:101'], nodes: ['pve1', 'pve2'], strict: true, ...rule } as const,
  ]);
  return { ha: knownValue({ ...ha([service('vm:101', 'pve2')]), rules }) };
};
const left: World = { guests: [on('pve2', 101, managed), on('pve2', 102, managed)], journal: maintenanceBegan('vm:101') };
const stranded = 'record ha-moved 101 home=pve1';

testRows<World & { readonly isSettled?: false }>(
  [
    ['journals a guest that HA has not brought back', left, stranded],
    ['journals no guest before HA has settled', { ...left, isSettled: false }],
    [
      'journals a guest that was removed from HA at once',
      { ...left, guests: [on('pve2')], isSettled: false },
      'record guest-moved 101 home=pve1 to=pve2',
    ],
    ['journals no HA guest if guests do not return', { ...left, config: { return_guests: false } }],
    ['journals no HA guest that is home', { ...left, guests: [on('pve1', 101, managed)] }],
    ['journals no HA guest twice', { ...left, journal: [...maintenanceBegan('vm:101'), changed(5, 'ha-moved')] }],
    ['journals no HA guest that is stopped', { ...left, guests: [on('pve2', 101, { ...managed, ...down })] }],
    ['journals no HA guest on a newer release', { ...left, cluster: { nodes: olderHome } }],
    ['journals no HA guest on an offline node', { ...left, cluster: { nodes: offline('pve2') } }],
    ['journals no HA guest while a maintenance is requested', { ...left, haNodes: { pve1: { maintenanceRequested: true } } }],
    ['journals an HA guest that prefers its home', { ...left, cluster: ruled({ priorities: { pve1: 2, pve2: 1 } }) }, stranded],
    ['journals an HA guest on a node that its rule excludes', { ...left, cluster: ruled({ nodes: ['pve1'] }) }, stranded],
    ['journals no HA guest that prefers its current node', { ...left, cluster: ruled({ priorities: { pve1: 1, pve2: 2 } }) }],
    ['journals no HA guest whose rule excludes its home', { ...left, cluster: ruled({ nodes: ['pve2'] }) }],
  ],
  ({ isSettled = true, ...world }) => summariseActions(recordStrandedHaGuests('pve1', isSettled, situate(world))),
);

test('journals a stranded guest only once in a round, even if its change is closed at once', () => {
  const guests = [on('pve2', 101, { ha: { requested: 'stopped', crmState: 'request_stop' } })];
  assert.deepEqual(summarise(playReturn({ ...left, guests })), [stranded, 'close 101: someone else stopped it on pve2', 'reached']);
});

const away: World = { guests: [on('pve2', 101, managed)], journal: [changed(60, 'ha-moved')], config: { attempts: { guest: 2 } } };
const request = { how: 'ha-request', to: 'pve1', why: 'ignored' } as const;
const exhausted: World = { ...away, attempts: { 101: { failures: [request, request] } } };
const ignored = ['skip 101: the HA manager did not move it after 2 requests', 'reached'];
const verdict = (kind: 'wait' | 'refuse'): Required<World>['facts'] => ({
  gate: () => ({ kind, why: 'a backup is running', fix: 'wait for it' }),
});
const withHome = (overrides: Parameters<typeof node>[1]): Required<World>['cluster'] => ({
  nodes: [node('pve1', overrides), node('pve2'), node('pve3')],
});
const unknownRelease = withHome({ facts: { pveVersion: unknownValue('no answer'), codename: unknownValue('no answer') } });
const olderQemu = knownValue({ 'pve-manager': '9.0.3', 'pve-qemu-kvm': '9.2.0-1', 'qemu-server': '9.0.16', 'pve-container': '6.0.9' });
const maintenanceEnded = stepStarted(10, { id: 'pve/pve1/maintenance-off', kind: 'maintenance-off', machine: 'pve1', why: 'it is back' });
const afterTask = (type: string, outcome: string, ago = 5): World => ({
  guests: [on('pve2', 201, managed)],
  journal: [...maintenanceEnded, changed(1, 'ha-moved', 201)],
  tasks: [task(type, ago, 201, outcome)],
  facts: { taskFailure: () => ({ why: 'no space', isTransient: false }) },
});

testReturns([
  ['journals a stranded guest and asks for it in one round', left, stranded, ...askHaToMove(), waiting],
  ['asks for no move while the service is not started', { ...away, service: { state: 'freeze' } }, waiting],
  [
    'asks for no move while the service has a target',
    { ...away, service: { target: 'pve3' } },
    settling,
    `${waiting}; still moving: vm:101 (started on pve2)`,
  ],
  ['asks for no move of a service that HA does not list', { ...away, service: { sid: 'vm:999' } }, waiting],
  [
    'asks for no move to a node in maintenance',
    { ...away, haNodes: { pve1: { state: 'maintenance' } } },
    settling,
    stillInMaintenance('maintenance'),
  ],
  [
    'reports an HA guest that runs elsewhere and may not migrate',
    { ...away, config: { guests: { policy: { all: 'shutdown' } } } },
    'skip 101: it runs on pve2, and the policy for this guest does not allow migration',
    'reached',
  ],
  ['gives up on an HA move that the gate refuses', { ...away, facts: verdict('refuse') }, 'skip 101: pve1: a backup is running', 'reached'],
  [
    'warns that an HA move waits for running work',
    { ...away, facts: verdict('wait') },
    'remember 101 blockingWork=a backup is running',
    'warn vm 101: waiting to move it back to pve1, because that restarts it: a backup is running | wait for it',
    waiting,
  ],
  [
    'warns about running work only once',
    { ...away, facts: verdict('wait'), attempts: { 101: { blockingWork: 'a backup is running' } } },
    waiting,
  ],
  [
    'does not warn about a name server that waits',
    { ...away, facts: verdict('wait'), cluster: { nameServers: knownValue([{ address: '192.0.2.53', vmid: 101 }]) } },
    waiting,
  ],
  [
    'repeats a request that HA has ignored',
    { ...away, attempts: { 101: { failures: [request] } } },
    'remember 101 failures=[ha-request pve1 ignored, ha-request pve1 the HA manager did not move it] retryAtMs=+1min',
    'ask HA to move 101 to pve1',
    waiting,
  ],
  ['gives up after attempts.guest requests', exhausted, ...ignored],
  [
    'does not blame receive_guests or an older QEMU',
    {
      ...exhausted,
      config: { attempts: { guest: 2 }, nodes: { pve1: { receive_guests: false } } },
      cluster: withHome({ facts: { versions: olderQemu } }),
    },
    ...ignored,
  ],
  [
    'says why HA has ignored the requests',
    {
      ...exhausted,
      cluster: withHome({ online: false, facts: { pveVersion: unknownValue('no answer'), codename: unknownValue('no answer') } }),
    },
    'skip 101: pve1: it is offline; its Proxmox VE release is unknown (no answer)',
    'reached',
  ],
  [
    'withholds a request if the release of the node is unknown',
    { ...away, cluster: unknownRelease },
    ...askHaToMove().slice(0, 1),
    waiting,
  ],
  [
    'does not stop a container again whose migration has failed',
    afterTask('vzmigrate', 'migration aborted'),
    'skip 201: it was shut down for a migration that failed (no space); not retrying, to avoid more downtime',
    'reached',
  ],
  [
    'does not stop a container again whose shutdown has failed',
    afterTask('vzshutdown', 'container did not stop'),
    'skip 201: its shutdown for the migration failed (no space); not retrying, to avoid more downtime',
    'reached',
  ],
  [
    'asks again for a container that was only busy',
    afterTask('vzmigrate', "can't lock file '/run/lock/x' - got timeout"),
    ...askHaToMove(201),
    notBack(201),
  ],
  [
    'ignores a failure from before the maintenance ended',
    afterTask('vzmigrate', 'migration aborted', 11),
    ...askHaToMove(201),
    notBack(201),
  ],
  ['reads no tasks for a VM, which keeps running', { ...away, facts: { tasks: () => assert.fail() } }, ...askHaToMove(), waiting],
]);
