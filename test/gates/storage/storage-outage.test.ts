import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  forecastStorageOutages,
  listGuestsToStopForStorageOutage,
  type GuestOutcomeInStorageOutage,
} from '../../../src/gates/storage/storage-outage.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { GuestPolicy } from '../../../src/model/guest-policies/evacuation-method.ts';
import { config, guest, ha, quorum, clusterState, volume } from '../../builders/cluster.ts';

const pve2 = { name: 'pve2', address: '192.0.2.12' };
const managed = { ha: { requested: 'started', crmState: 'started' } };
const nas = (differs: Partial<GuestFacts> = {}) => guest(110, { name: 'nas', node: 'pve2', ...differs });
const consumer = (vmid: number, node: string, storage = 'tank', differs: Partial<GuestFacts> = {}) =>
  guest(vmid, { node, configFacts: { volumes: [volume('scsi0', storage)] }, ...differs });
const cluster = (guests: readonly GuestFacts[], storageServers: Readonly<Record<string, string>> = { tank: 'nas' }): ClusterState => ({
  ...clusterState({ guests, ha: knownValue(ha([])) }),
  storageServers,
});
const policies = (policy: Readonly<Record<number, GuestPolicy>>) => config({ guests: { policy } });
const summarize = (seen: ClusterState, policy: Readonly<Record<number, GuestPolicy>>) =>
  forecastStorageOutages(pve2, seen, policies(policy)).map(({ provider, moves, storages, consumers }) => ({
    provider: provider?.vmid,
    moves,
    storages,
    fates: consumers.map(({ guest: { vmid }, outcome: fate }) => `${vmid} ${fate}`),
  }));

const fates: readonly (readonly [server: GuestPolicy, consumer: GuestPolicy, node: string, isHa: boolean, GuestOutcomeInStorageOutage])[] =
  [
    ['shutdown', 'migrate', 'pve1', false, 'stalled'],
    ['shutdown', 'migrate', 'pve2', false, 'stalled'],
    ['shutdown', 'restart', 'pve2', false, 'stalled'],
    ['shutdown', 'shutdown', 'pve1', false, 'stopped'],
    ['shutdown', 'shutdown', 'pve2', false, 'stopped'],
    ['shutdown', 'shutdown', 'pve2', true, 'stopped'],
    ['shutdown', 'shutdown', 'pve1', true, 'stalled'],
    ['shutdown', 'leave', 'pve1', false, 'accepted'],
    ['shutdown', 'leave', 'pve2', false, 'accepted'],
    ['leave', 'leave', 'pve2', false, 'rebooted'],
    ['leave', 'leave', 'pve1', false, 'accepted'],
    ['leave', 'shutdown', 'pve1', false, 'stopped'],
    ['restart', 'shutdown', 'pve1', false, 'stalled'],
    ['restart', 'leave', 'pve1', false, 'accepted'],
  ];

for (const [server, policy, node, isHa, fate] of fates)
  test(`with a NAS VM set to ${server}, ${isHa ? 'an HA' : 'a'} consumer on ${node} set to ${policy} is ${fate}`, () => {
    assert.deepEqual(summarize(cluster([consumer(101, node, 'tank', isHa ? managed : {}), nas()]), { 110: server, 101: policy }), [
      { provider: 110, moves: server === 'restart', storages: ['tank'], fates: [`101 ${fate}`] },
    ]);
  });

test('a file server in a container restarts when it migrates', () => {
  assert.deepEqual(summarize(cluster([consumer(101, 'pve1'), nas({ kind: 'lxc' })]), {}), [
    { provider: 110, moves: true, storages: ['tank'], fates: ['101 stalled'] },
  ]);
});

test('there is no outage if the server migrates live, is on another node, is stopped, or has no consumer', () => {
  assert.deepEqual(summarize(cluster([consumer(101, 'pve1'), nas()]), {}), []);
  assert.deepEqual(summarize(cluster([consumer(101, 'pve1'), nas({ node: 'pve3' })]), { 110: 'shutdown' }), []);
  assert.deepEqual(summarize(cluster([consumer(101, 'pve1'), nas({ status: knownValue({ kind: 'stopped' }) })]), { 110: 'shutdown' }), []);
  assert.deepEqual(summarize(cluster([consumer(101, 'pve1', 'local'), nas()]), { 110: 'shutdown' }), []);
  assert.deepEqual(summarize({ ...cluster([]), guests: unknownValue('no answer') }, {}), []);
});

test('shuts down the local consumers of a node that serves storage', () => {
  const seen = cluster([consumer(101, 'pve1'), consumer(102, 'pve2')], { tank: '192.0.2.12' });
  assert.deepEqual(forecastStorageOutages(pve2, seen, policies({})).map(Object.keys), [['moves', 'storages', 'consumers']]);
  assert.deepEqual(summarize(seen, { 102: 'leave' }), [
    { provider: undefined, moves: false, storages: ['tank'], fates: ['101 stalled', '102 rebooted'] },
  ]);
});

test('follows a consumer that is shut down to its own consumers, and no other', () => {
  const seen = cluster([consumer(101, 'pve3', 'lun'), nas(), consumer(111, 'pve1', 'tank', { name: 'san' })], { tank: 'nas', lun: 'san' });
  assert.deepEqual(summarize(seen, { 110: 'shutdown', 111: 'shutdown' }), [
    { provider: 110, moves: false, storages: ['tank'], fates: ['111 stopped'] },
    { provider: 111, moves: false, storages: ['lun'], fates: ['101 stalled'] },
  ]);
  assert.equal(summarize(seen, { 110: 'shutdown' }).length, 1);
});

test('the quorum device on another node is never taken down with the storage', () => {
  const device = { kind: 'configured', votes: 1, trusted: true, evidence: '', guest: 101 } as const;
  const membership = { kind: 'cluster', name: 'prod', quorum: knownValue(quorum([], device)) } as const;
  const fateOn = (node: string) =>
    summarize({ ...cluster([consumer(101, node), nas()]), membership }, { 110: 'shutdown', 101: 'shutdown' })[0]?.fates;
  assert.deepEqual(fateOn('pve1'), ['101 stalled']);
  assert.deepEqual(fateOn('pve2'), ['101 stopped']);
});

test('lists only the consumers on other nodes that may be shut down', () => {
  const seen = cluster([consumer(101, 'pve1'), consumer(102, 'pve2'), consumer(103, 'pve3'), nas()]);
  const stopped = listGuestsToStopForStorageOutage(pve2, seen, policies({ 110: 'shutdown', 101: 'shutdown', 102: 'shutdown' }));
  assert.deepEqual(
    stopped.map(({ vmid }) => vmid),
    [101],
  );
});
