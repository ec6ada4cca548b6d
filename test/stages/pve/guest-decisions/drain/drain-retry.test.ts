import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterState } from '../../../../../src/model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import type { FailedDrain } from '../../../../../src/model/records/failed-drain.ts';
import type { NodeLimit } from '../../../../../src/model/run/node-limit.ts';
import {
  canGoFirst,
  delayDisruptiveDrain,
  listDelayedDrains,
  listStuckGuests,
} from '../../../../../src/stages/pve/guest-decisions/drain/drain-retry.ts';
import { clusterState, config, guest, ha, service, takenAtMs } from '../../../../builders/cluster.ts';
import { buildNodeStep, buildTestNodePlan, buildTestPlan } from '../../../../builders/plans.ts';
import { withScope } from '../../../../builders/run-spec.ts';
import type { RunConfig } from '../../../../../src/config/run-config.ts';

const settings = config({ guests: { policy: { all: 'migrate-or-shutdown', 105: 'leave', 106: 'shutdown', 107: 'shutdown' } } });
const underHa = { ha: { requested: 'started', crmState: 'started' } };
const [vm, haVm, container, haContainer] = [
  guest(101),
  guest(102, underHa),
  guest(103, { kind: 'lxc' }),
  guest(104, { kind: 'lxc', ...underHa }),
];
const [left, server, client] = [guest(105), guest(106), guest(107)];
const limit: NodeLimit = { nodes: ['pve1'], skips: 'reboot', headline: 'it is stuck', evidence: '', advice: 'fix it' };
const failed: FailedDrain = {
  atMs: takenAtMs,
  headline: 'it is stuck',
  advice: 'fix it',
  guests: [{ vmid: 101, method: 'live-migration' }],
};
const delayMs = 561_600_000;
const delayReason = 'another attempt would interrupt the other guests, so the timer makes one at most weekly';

function buildCluster(...guests: readonly GuestFacts[]): ClusterState {
  return clusterState({ guests, ha: knownValue(ha([service('vm:102', 'pve1'), service('ct:104', 'pve1')])) });
}

for (const [what, stuck, others, isDelayed] of [
  ['a stuck VM can go before a container', [vm], [container], false],
  ['HA would restart a container first', [vm], [container, haContainer], true],
  ['a stuck HA guest cannot go before a container', [vm, haVm], [container], true],
  ['the others move live or stay', [haContainer], [vm, left], false],
  ['no guest was stuck', [], [haContainer], false],
] as const)
  test(`a failed drain ${isDelayed ? 'waits for a week' : 'is retried'} if ${what}`, () => {
    const given = { ...limit, stuckGuests: stuck.map(({ vmid }) => ({ vmid, method: '' })) };
    assert.deepEqual(
      delayDisruptiveDrain('pve1', given, buildCluster(...stuck, ...others), settings, 1000),
      isDelayed ? { ...given, evidence: delayReason, notBeforeMs: 561_601_000 } : given,
    );
  });

test('keeps the evidence of a delayed drain, and any other limit as it is', () => {
  const delay = (given: NodeLimit): NodeLimit => delayDisruptiveDrain('pve1', given, buildCluster(vm, haContainer), settings, 1000);
  assert.equal(delay({ ...limit, evidence: 'exit code 1', stuckGuests: failed.guests }).evidence, `exit code 1; ${delayReason}`);
  assert.equal(delay(limit), limit);
});

test('a guest is no longer stuck once its lock or its method has changed', () => {
  const guests = [...failed.guests, { vmid: 106, method: 'live-migration' }, { vmid: 107, method: 'shutdown', lock: 'backup' }];
  const cluster = buildCluster(vm, server, client, guest(108));
  assert.deepEqual(
    [listStuckGuests('pve1', { ...failed, guests }, cluster, settings), listStuckGuests('pve1', undefined, cluster, settings)],
    [[vm], []],
  );
});

test('a guest cannot go first if it serves storage, or must stop after another', () => {
  const cluster = buildCluster(vm, server, client);
  const serving = {
    ...cluster,
    storageServers: { nfs: 'nas.example.org' },
    serverLocations: [{ server: 'nas.example.org', addresses: [], vmid: 101 }],
  };
  assert.equal(canGoFirst(vm, serving, settings), false);
  assert.deepEqual(
    [server, client].map((one) => canGoFirst(one, cluster, settings, [{ vmid: 106 }])),
    [false, true],
  );
});

function listDelayed(
  drain: Partial<FailedDrain>,
  more: Partial<RunConfig> = {},
  cluster = buildCluster(vm, haContainer),
  drained = 'pve1',
): readonly NodeLimit[] {
  const nodePlans = ['pve1', 'pve2'].map((node) =>
    buildTestNodePlan({ node, steps: [buildNodeStep(node === drained ? 'drain' : 'upgrade')] }),
  );
  return listDelayedDrains([{ title: 'pve1', failedDrain: { ...failed, ...drain } }], cluster, { ...settings, ...more }, () =>
    buildTestPlan({ nodePlans }),
  );
}

const starts: readonly (readonly [string, Parameters<typeof listDelayed>, boolean])[] = [
  ['within six and a half days', [{ atMs: takenAtMs - delayMs + 1 }], true],
  ['after six and a half days', [{}, { plannedStartMs: takenAtMs + delayMs }], false],
  ['after the clock was set back a little', [{ atMs: takenAtMs + delayMs }], true],
  ['after the clock was set back far', [{ atMs: takenAtMs + delayMs + 1 }], false],
  ['at the regular start after a retry', [{ wasRetry: true }], false],
  ['in another retry', [{ wasRetry: true }, withScope({ completedMachines: [] })], true],
  ['once the stuck guest has left', [{}, {}, buildCluster(haContainer)], false],
  ['if it interrupts no other guest', [{}, {}, buildCluster(vm)], false],
  ['if none is planned', [{}, {}, undefined, 'pve2'], false],
];
for (const [when, given, isDelayed] of starts)
  test(`a drain that has failed is ${isDelayed ? 'left out' : 'not left out'} ${when}`, () => {
    assert.deepEqual(
      listDelayed(...given),
      isDelayed ? [{ ...limit, evidence: delayReason, notBeforeMs: (given[0].atMs ?? takenAtMs) + delayMs }] : [],
    );
  });

test('an ignored shutdown is repeated at most weekly, while its guest is still there', () => {
  const guests = [...failed.guests, { vmid: 106, method: 'shutdown', mayStop: true }] as const;
  assert.deepEqual(
    listDelayed({ guests }, {}, buildCluster(vm, server)).map(({ notBeforeMs }) => notBeforeMs),
    [takenAtMs + delayMs],
  );
  assert.deepEqual(listDelayed({ guests }, {}, buildCluster(vm)), []);
});
