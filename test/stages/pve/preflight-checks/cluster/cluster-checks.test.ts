import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import type { HostFacts } from '../../../../../src/model/cluster/node.ts';
import type { TaskFacts } from '../../../../../src/model/cluster/task.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import type { QdeviceFacts } from '../../../../../src/model/cluster/cluster-state.ts';
import { runPreflightChecks } from '../../../../../src/stages/pve/preflight-checks/preflight.ts';
import {
  cluster,
  config,
  guest,
  ha,
  standaloneNodeState,
  node,
  packageSet,
  quorum,
  service,
  clusterState,
  storage,
  takenAtMs,
  volume,
} from '../../../../builders/cluster.ts';
import { kernelPending, ourLock, runCheck, testCheck, buildThreeNodes, beforeNodeScope, type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

test('finds no blocker in a healthy cluster with pending updates, and only notes the tight quorum and the reboots', () => {
  const findings = runPreflightChecks(clusterState({ nodes: buildThreeNodes() }), config(), { when: 'start' });
  assert.deepEqual(
    findings.filter(({ check }) => check !== 'reboot-due').map((finding) => [finding.check, finding.severity]),
    [['quorum', 'info']],
  );
});

test('reports a reboot once even if it has several reasons', () => {
  const due = runPreflightChecks(
    clusterState({ nodes: buildThreeNodes('pve2', { pending: knownValue(packageSet('proxmox-kernel-6.14.11-1-pve-signed', 'libc6')) }) }),
    config(),
    { when: 'start' },
  ).filter(({ check, subject }) => check === 'reboot-due' && subject === 'pve2');
  assert.equal(due.length, 1);
});

test('does not report the remaining votes for a node that is already offline', () => {
  const nodes = buildThreeNodes('pve3', {}, { online: false });
  const quorate = quorum(buildThreeNodes(), { kind: 'none' }, { totalVotes: 2 });
  const found = runPreflightChecks(clusterState({ nodes, membership: cluster(quorate) }), config(), { when: 'start' });
  assert.deepEqual(
    found.flatMap(({ severity, subject, check }) => (check === 'quorum' ? [`${severity} ${subject}`] : [])),
    ['blocker pve1', 'blocker pve2'],
  );
});

test("finds no blocker in a healthy cluster before a node's turn", () => {
  const findings = runPreflightChecks(clusterState({ nodes: buildThreeNodes(), lock: ourLock }), config(), beforeNodeScope('pve2'));
  assert.deepEqual(
    findings.filter(({ check }) => check !== 'reboot-due').map((finding) => [finding.check, finding.severity]),
    [['quorum', 'info']],
  );
});

test('gives advice with every finding that is not just informational', () => {
  const bad = clusterState({
    nodes: buildThreeNodes('pve2', { dpkgAudit: knownValue('broken'), proxlb: knownValue(true) }, { online: false }),
    tasks: unknownValue('pvesh failed'),
    ceph: unknownValue('ceph hung'),
  });
  for (const finding of runPreflightChecks(bad, config(), { when: 'start' }))
    assert.equal(finding.advice === '', finding.severity === 'info', finding.headline);
});

test('reports all problems in one pass, so that no check hides another', () => {
  const bad = clusterState({
    nodes: buildThreeNodes('pve2', { dpkgAudit: knownValue('broken'), zfs: knownValue({ kind: 'unhealthy', text: 'DEGRADED' }) }),
    tasks: unknownValue('x'),
  });
  const words = runPreflightChecks(bad, config(), { when: 'start' }).map((finding) => finding.check);
  for (const word of ['dpkg', 'zfs', 'tasks']) assert.ok(words.includes(word), word);
});

testCheck('config-names', [
  [
    'names that exist are fine',
    { cluster: clusterState(), config: config({ nodes: { pve3: { patch: false } }, guests: { policy: { 101: 'shutdown' } } }) },
    'nothing',
  ],
  [
    'an excluded node that does not exist stops the run',
    { cluster: clusterState(), config: config({ nodes: { pve33: { patch: false } } }) },
    ['blocker', /nodes\.pve33 names node pve33/],
  ],
  [
    'a policy for a guest that does not exist stops the run',
    { cluster: clusterState(), config: config({ guests: { policy: { 999: 'block' } } }) },
    ['blocker', /guests\.policy\.999/],
  ],
  [
    'a node asked for that does not exist stops the run',
    { cluster: clusterState(), scope: { when: 'start', only: ['pve9'] } },
    ['blocker', /--node names node pve9/],
  ],
]);

const onlyPve2 = { when: 'start', only: ['pve2'] } as const;
const corosync = (version: number) => ({ version, clusterName: 'prod', nodes: [] });
const configured = (differs: HostFacts['corosyncConfig']) =>
  clusterState({
    nodes: buildThreeNodes('pve3', differs === undefined ? {} : { corosyncConfig: differs }).map((one) =>
      one.host.answered && one.host.facts.corosyncConfig === undefined
        ? node(one.name, { facts: { ...one.host.facts, corosyncConfig: knownValue({ cluster: corosync(7), local: corosync(7) }) } })
        : one,
    ),
  });

testCheck('corosync-config', [
  ['nodes with one configuration are fine', { cluster: configured(undefined) }, 'nothing'],
  [
    'a node with an older copy of its own stops the run and is named, whichever node is to be patched',
    { cluster: configured(knownValue({ cluster: corosync(7), local: corosync(6) })), scope: onlyPve2 },
    ['blocker', /pve3 would not rejoin the cluster after its next boot/, /config_version 6, .* has 7/],
  ],
  [
    'a node with a newer copy does too',
    { cluster: configured(knownValue({ cluster: corosync(7), local: corosync(8) })) },
    ['blocker', /pve3/],
  ],
  ['a node without a copy does too', { cluster: configured(knownValue({ cluster: corosync(7) })) }, ['blocker', /pve3/, /is missing/]],
  [
    "a node whose cluster file system has another version than this one's stops the run",
    { cluster: configured(knownValue({ cluster: corosync(6), local: corosync(6) })) },
    ['blocker', /\/etc\/pve on pve3 differs from the copy on pve1/],
  ],
  [
    'a node whose configuration cannot be read stops the run',
    { cluster: configured(unknownValue('grep failed')) },
    ['unknown', /grep failed/],
  ],
  ['a lone node has no configuration', { cluster: standaloneNodeState() }, 'nothing'],
]);

const two = [node('pve1', { facts: { pending: kernelPending } }), node('pve2', { facts: { pending: kernelPending } })] as const;
const twoNodes = (differs: Parameters<typeof clusterState>[0] = {}) => clusterState({ nodes: two, guests: [], ...differs });
const device: QdeviceFacts = { kind: 'configured', votes: 1, trusted: true, evidence: 'Connected; A,V' };
const accepting = config({ accept_quorum_loss: true });

testCheck('quorum', [
  [
    'five nodes have votes to spare',
    { cluster: clusterState({ nodes: [1, 2, 3, 4, 5].map((n) => node(`pve${n}`)), guests: [] }) },
    'nothing',
  ],
  [
    'three nodes can lose one and no other, which is said',
    { cluster: clusterState() },
    ['info', /pve1, pve2 and pve3 reboots, the cluster would lose quorum if another node failed/],
  ],
  ['a lone node has no quorum to lose', { cluster: standaloneNodeState() }, 'nothing'],
  [
    'unknown quorum stops the run',
    { cluster: clusterState({ membership: { kind: 'cluster', name: 'prod', quorum: unknownValue('exit 1') } }) },
    ['unknown', /exit 1/],
  ],
  [
    'an own node that has not heard of its cluster stops the run',
    {
      cluster: clusterState({
        membership: { kind: 'cluster', name: 'prod', quorum: unknownValue('x'), noContactReason: 'corosync.conf names pve2' },
      }),
    },
    [
      'blocker',
      /pve1 is configured as a cluster member, but has not joined the cluster/,
      /corosync\.conf names pve2/,
      /back into the cluster first$/,
    ],
  ],
  [
    'what is left of a cluster that the own node was taken out of may be removed',
    {
      cluster: clusterState({
        membership: { kind: 'cluster', name: 'prod', quorum: unknownValue('x'), noContactReason: '/etc/corosync/corosync.conf names pve2' },
        nodes: buildThreeNodes('pve1', { corosyncConfig: knownValue({ local: { version: 3, clusterName: 'prod', nodes: [] } }) }),
      }),
    },
    ['blocker', /rm \/etc\/corosync\/corosync\.conf/],
  ],
  [
    'no quorum stops the run',
    { cluster: clusterState({ membership: cluster(quorum(buildThreeNodes(), { kind: 'none' }, { quorate: false, totalVotes: 1 })) }) },
    ['blocker', /no quorum/, /1 of 3 votes/],
  ],
  [
    'a quorum device that is not trusted stops the run',
    { cluster: clusterState({ membership: cluster(quorum(buildThreeNodes(), { ...device, trusted: false, evidence: 'NA,NV on pve2' })) }) },
    ['blocker', /NA,NV on pve2/],
  ],
  [
    'the only node of a cluster has nobody who could lose quorum without it',
    {
      cluster: clusterState({ nodes: [node('pve1', { facts: { pending: kernelPending } })], membership: cluster(quorum([node('pve1')])) }),
    },
    'nothing',
  ],
  [
    'two nodes without anything to break the tie are refused',
    { cluster: twoNodes(), scope: onlyPve2 },
    ['blocker', /lose quorum while pve2 is down/, /1 of 2 votes would be left, 2 are needed/, /accept_quorum_loss/],
  ],
  [
    'two nodes are let through by accept_quorum_loss, and it is said what stands still',
    { cluster: twoNodes(), config: accepting, scope: onlyPve2 },
    ['warning', /read-only/],
  ],
  [
    'two nodes with HA are refused whatever is accepted',
    { cluster: twoNodes({ ha: knownValue(ha([service('vm:100', 'pve1')], { pve1: {}, pve2: {} })) }), config: accepting, scope: onlyPve2 },
    ['blocker', /fence/],
  ],
  [
    'two nodes with unknown HA are refused whatever is accepted',
    { cluster: twoNodes({ ha: unknownValue('pvesh failed') }), config: accepting, scope: onlyPve2 },
    ['unknown', /pvesh failed/],
  ],
  [
    'two nodes with a quorum device may go one after the other',
    { cluster: twoNodes({ membership: cluster(quorum(two, device)) }) },
    ['info', /the cluster would lose quorum if another node failed/],
  ],
  [
    'two nodes with two_node may go one after the other',
    { cluster: twoNodes({ membership: cluster(quorum(two, { kind: 'none' }, { threshold: 1 })) }) },
    ['info', /the cluster would lose quorum if another node failed/],
  ],
  [
    'accept_quorum_loss is for two nodes only',
    { cluster: clusterState({ nodes: buildThreeNodes('pve3', {}, { online: false }) }), config: accepting, scope: onlyPve2 },
    ['blocker', /bring pve3 back online$/],
  ],
  [
    'a node that stays up is a warning',
    { cluster: twoNodes({ nodes: [node('pve1'), node('pve2')] }), scope: onlyPve2 },
    ['warning', /lose quorum/],
  ],
]);

testCheck('online', [
  ['members are fine', { cluster: clusterState() }, 'nothing'],
  [
    'an offline node stops the run',
    { cluster: clusterState({ nodes: buildThreeNodes('pve3', {}, { online: false }) }) },
    ['blocker', /pve3 is offline/],
  ],
  [
    'an excluded node that is offline stops the run as well',
    {
      cluster: clusterState({ nodes: buildThreeNodes('pve3', {}, { online: false }) }),
      config: config({ nodes: { pve3: { patch: false } } }),
    },
    ['blocker', /pve3 is offline/],
  ],
  [
    'an offline node stops the turn of another',
    { cluster: clusterState({ nodes: buildThreeNodes('pve3', {}, { online: false }), lock: ourLock }), scope: beforeNodeScope('pve2') },
    ['blocker', /pve3 is offline/],
  ],
]);

const silentWith = (code: 'unreachable' | 'host-key' | 'login' | 'no-answer') =>
  clusterState({ nodes: buildThreeNodes('pve2', {}, { host: { answered: false, code, why: 'as ssh said' } }) });

testCheck('ssh', [
  ['nodes that answer are fine', { cluster: clusterState() }, 'nothing'],
  [
    'an unreachable node is unknown',
    { cluster: silentWith('unreachable') },
    ['unknown', /cannot be reached/, /as ssh said/, /sshd is running on pve2/],
  ],
  ['an unknown host key stops the run', { cluster: silentWith('host-key') }, ['blocker', /host key/, /pvecm updatecerts/]],
  [
    'a refused login stops the run and names the user',
    { cluster: silentWith('login'), config: config({ ssh_user: 'patch' }) },
    ['blocker', /refuses the SSH login for patch/, /patch@192\.0\.2\.12/],
  ],
  ['a node that stopped answering is unknown', { cluster: silentWith('no-answer') }, ['unknown', /console of pve2/]],
  [
    'an excluded node that is silent is a warning',
    { cluster: silentWith('unreachable'), config: config({ nodes: { pve2: { patch: false } } }) },
    ['warning', /will not be patched or receive guests/],
  ],
  [
    'a node that is offline is not named twice',
    {
      cluster: clusterState({
        nodes: buildThreeNodes('pve2', {}, { online: false, host: { answered: false, code: 'unreachable', why: 'x' } }),
      }),
    },
    'nothing',
  ],
]);

testCheck('lock', [
  ['a free lock is fine before the run', { cluster: clusterState() }, 'nothing'],
  [
    'the lock of another run stops ours, naming node, run and time',
    { cluster: clusterState({ lock: ourLock }) },
    ['blocker', /in progress on pve1/, /run r1/, /2025-09-22 09:00 UTC/, /1 h/],
  ],
  ['our own lock is not held against us', { cluster: clusterState({ lock: ourLock }), scope: { when: 'start', run: 'r1' } }, 'nothing'],
  [
    'our own lock is not held against us before a node',
    { cluster: clusterState({ lock: ourLock }), scope: beforeNodeScope('pve2') },
    'nothing',
  ],
  [
    'a lock that was lost stops the next node',
    { cluster: clusterState(), scope: beforeNodeScope('pve2') },
    ['blocker', /lost the cluster lock/],
  ],
  ['an unknown lock stops the run', { cluster: clusterState({ lock: unknownValue('EIO') }) }, ['unknown', /EIO/]],
]);

testCheck('leftovers', [
  ['no units are fine', { cluster: clusterState() }, 'nothing'],
  [
    'units of an earlier run stop the run',
    { cluster: clusterState({ nodes: buildThreeNodes('pve2', { ourUnits: knownValue(['proxroll-upgrade-r0']) }) }) },
    ['blocker', /proxroll-upgrade-r0/],
  ],
  [
    'only the units that have not finished are named',
    {
      cluster: clusterState({
        nodes: buildThreeNodes('pve2', {
          ourUnits: knownValue(['proxroll-fetch-r0', 'proxroll-guard-r0.timer', 'proxroll-upgrade-r0']),
          finishedUnits: ['proxroll-fetch-r0'],
        }),
      }),
    },
    ['blocker', /\| proxroll-guard-r0\.timer and proxroll-upgrade-r0 \|/],
  ],
  [
    'units of this run are not held against it',
    {
      cluster: clusterState({
        nodes: buildThreeNodes('pve2', {
          ourUnits: knownValue(['proxroll-upgrade-r1', 'proxroll-guest-101-r1-2', 'proxroll-reboot-r1.timer']),
        }),
        lock: ourLock,
      }),
      scope: beforeNodeScope('pve2'),
    },
    'nothing',
  ],
  [
    'a run whose name begins like ours is another',
    {
      cluster: clusterState({ nodes: buildThreeNodes('pve2', { ourUnits: knownValue(['proxroll-fetch-r12']) }), lock: ourLock }),
      scope: beforeNodeScope('pve2'),
    },
    ['blocker', /r12/],
  ],
  [
    'unknown units stop the run',
    { cluster: clusterState({ nodes: buildThreeNodes('pve2', { ourUnits: unknownValue('no answer') }) }) },
    ['unknown', /no answer/],
  ],
]);

const inUse = (services: Parameters<typeof ha>[0], nodes?: Parameters<typeof ha>[1], differs: object = {}) =>
  clusterState({ ha: knownValue({ ...ha(services, nodes), ...differs }) });
const vm = service('vm:101', 'pve1');
const all = (name: string, differs: object) => ({ pve1: {}, pve2: {}, pve3: {}, [name]: differs });
const maintenanceChange = { kind: 'ha-maintenance', node: 'pve2' } as const;

testCheck('ha', [
  ['HA that is not used is fine', { cluster: clusterState() }, 'nothing'],
  ['HA at rest is fine', { cluster: inUse([vm, service('ct:102', 'pve2', { state: 'stopped', requested: 'stopped' })]) }, 'nothing'],
  ['unknown HA stops the run', { cluster: clusterState({ ha: unknownValue('pvesh failed') }) }, ['unknown', /pvesh failed/]],
  ['HA on a lone node is of no concern', { cluster: standaloneNodeState({ ha: unknownValue('pvesh failed') }) }, 'nothing'],
  ['no master stops the run', { cluster: inUse([vm], undefined, { master: '' }) }, ['blocker', /no master/]],
  [
    'a stale master stops the run',
    { cluster: inUse([vm], undefined, { masterAgeS: 45 }) },
    ['blocker', /does not respond/, /last reported 45 s ago/],
  ],
  [
    'the advice for a stale master does not need a node that is offline',
    {
      cluster: {
        ...inUse([vm], undefined, { master: 'pve3', masterAgeS: 45 }),
        nodes: [node('pve1'), node('pve2'), node('pve3', { online: false })],
      },
    },
    ['blocker', /on each node: systemctl status pve-ha-crm/],
  ],
  ['a master without a time is unknown', { cluster: inUse([vm], undefined, { masterAgeS: undefined }) }, ['unknown', /no time/]],
  [
    'a stale LRM stops the run',
    { cluster: inUse([vm], all('pve3', { lrmAgeS: 90 })) },
    ['blocker', /HA service \(pve-ha-lrm\) on pve3 does not respond/, /1 min 30 s/],
  ],
  ['an LRM that restarts stops the run', { cluster: inUse([vm], all('pve3', { lrmMode: 'restart' })) }, ['blocker', /mode is restart/]],
  [
    'an LRM without its lock stops the run',
    { cluster: inUse([vm], all('pve3', { lrmState: 'lost_agent_lock' })) },
    ['blocker', /lost its lock/],
  ],
  ['a node without a status is unknown', { cluster: inUse([vm], { pve1: {}, pve2: {} }) }, ['unknown', /reports no status for pve3/]],
  [
    'a node that is fenced stops the run',
    { cluster: inUse([vm], all('pve3', { state: 'fence' })) },
    ['blocker', /reports pve3 in state fence/],
  ],
  ['disarmed HA stops the run', { cluster: inUse([vm], all('pve3', { lrmMode: 'disarm' })) }, ['blocker', /disarmed/]],
  [
    'maintenance that is not ours stops the run',
    { cluster: inUse([vm], all('pve2', { state: 'maintenance', lrmMode: 'maintenance' })) },
    ['blocker', /pve2 is in HA maintenance/, /disable pve2/],
  ],
  [
    'maintenance that was only asked for stops the run',
    { cluster: inUse([vm], all('pve2', { maintenanceRequested: true })) },
    ['blocker', /HA maintenance/],
  ],
  [
    'maintenance that a paused run of ours has on loan is not held against it by a check in between',
    {
      cluster: { ...inUse([vm], all('pve2', { state: 'maintenance', lrmMode: 'maintenance' })), lock: ourLock },
      scope: { when: 'start', run: 'r1', temporaryChanges: [{ ...maintenanceChange, sinceMs: 0 }] as never },
    },
    'nothing',
  ],
  [
    'maintenance that is ours is not held against us',
    {
      cluster: { ...inUse([vm], all('pve2', { state: 'maintenance', lrmMode: 'maintenance' })), lock: ourLock },
      scope: beforeNodeScope('pve2', maintenanceChange),
    },
    'nothing',
  ],
  [
    'maintenance of another node than ours is held against us',
    {
      cluster: { ...inUse([vm], all('pve3', { state: 'maintenance' })), lock: ourLock },
      scope: beforeNodeScope('pve2', maintenanceChange),
    },
    ['blocker', /pve3/],
  ],
  ['a frozen service stops the run', { cluster: inUse([{ ...vm, state: 'freeze' }]) }, ['blocker', /has frozen/]],
  ...['migrate', 'relocate', 'request_start', 'request_stop', 'queued'].map(
    (state) =>
      [
        `a service in state ${state} stops the run`,
        { cluster: inUse([{ ...vm, state }]) },
        ['blocker', /is being moved, started or stopped/],
      ] as const,
  ),
  ...['fence', 'recovery'].map(
    (state) =>
      [
        `a service in state ${state} stops the run`,
        { cluster: inUse([{ ...vm, state }]) },
        ['blocker', /the node of vm:101 has failed/],
      ] as const,
  ),
  [
    'a service in error stops the run and the way out is named',
    { cluster: inUse([{ ...vm, state: 'error' }]) },
    ['blocker', /ha-manager set vm:101 --state disabled/],
  ],
  [
    'a new service is described without a node',
    { cluster: inUse([{ ...vm, state: 'queued', node: '' }]) },
    ['blocker', /its state is queued; the requested state is started/],
  ],
  ['a service with a target is on its way', { cluster: inUse([{ ...vm, target: 'pve2' }]) }, ['blocker', /moving to pve2/]],
  [
    'a service about to go home stops the run',
    { cluster: inUse([{ ...vm, maintenanceNode: 'pve2' }]) },
    ['blocker', /about to move \S+ back to pve2/],
  ],
  [
    'a service kept away by our maintenance does not',
    {
      cluster: { ...inUse([{ ...vm, maintenanceNode: 'pve2' }], all('pve2', { state: 'maintenance' })), lock: ourLock },
      scope: beforeNodeScope('pve2', maintenanceChange),
    },
    'nothing',
  ],
  ['a state nobody knows is unknown', { cluster: inUse([{ ...vm, state: 'sleeping' }]) }, ['unknown', /sleeping/]],
  [
    'an ignored service may be in any state',
    { cluster: inUse([vm, service('vm:102', 'pve2', { requested: 'ignored', state: 'error' })]) },
    'nothing',
  ],
  ['without a service to care for, an old master is healthy', { cluster: inUse([], undefined, { masterAgeS: 9000 }) }, 'nothing'],
]);

const down = (nodeName: string, differs: Parameters<typeof storage>[2] = {}) =>
  clusterState({
    nodes: buildThreeNodes(),
    storages: ['pve1', 'pve2', 'pve3'].map((each) => storage(each, 'nfs', each === nodeName ? { available: false, ...differs } : differs)),
  });

const stoppedNas: TemporaryChange = { kind: 'guest-stopped', vmid: 101, guest: 'qemu', title: 'vm 101', home: 'pve2' };
const nowhere = clusterState({ nodes: buildThreeNodes(), storages: [storage('pve2', 'nfs', { available: false })] });

testCheck('storages', [
  ['storages that work are fine', { cluster: clusterState() }, 'nothing'],
  [
    'a storage for guests that is down on a node stops the run',
    { cluster: down('pve2') },
    ['blocker', /storage nfs is not available on pve2/, /pvesm status --storage nfs/],
  ],
  ['a storage for backups that is down is a warning', { cluster: down('pve2', { content: ['backup'] }) }, ['warning', /nfs/]],
  [
    'a storage that is down on an excluded node is a warning',
    { cluster: down('pve3'), config: config({ nodes: { pve3: { patch: false } } }) },
    ['warning', /pve3/],
  ],
  [
    'a storage that is down elsewhere does not stop the turn of a node',
    { cluster: { ...down('pve3'), lock: ourLock }, scope: beforeNodeScope('pve2') },
    ['warning', /pve3/],
  ],
  [
    'storages of an offline node are not judged',
    {
      cluster: clusterState({
        nodes: buildThreeNodes('pve2', {}, { online: false }),
        storages: [storage('pve2', 'nfs', { available: false })],
      }),
    },
    'nothing',
  ],
  [
    'a storage that no node sees while the run has a guest stopped, which may serve it, does not stop the turn of its node',
    { cluster: { ...nowhere, lock: ourLock }, scope: beforeNodeScope('pve2', stoppedNas) },
    ['warning', /storage nfs is not available on pve2/, /if the storage is served by a guest that this run has stopped/],
  ],
  [
    'a storage that other nodes see is not served by a guest that the run has stopped',
    { cluster: { ...down('pve2'), lock: ourLock }, scope: beforeNodeScope('pve2', stoppedNas) },
    ['blocker', /storage nfs is not available on pve2/],
  ],
  [
    'a storage that no node sees stops the turn of a node where the run has stopped nobody',
    { cluster: { ...nowhere, lock: ourLock }, scope: beforeNodeScope('pve2') },
    ['blocker', /storage nfs is not available on pve2/],
  ],
  ['unknown storages stop the run', { cluster: clusterState({ storages: unknownValue('pvesh failed') }) }, ['unknown', /pvesh failed/]],
  ['a lone node needs no storage elsewhere', { cluster: standaloneNodeState({ storages: unknownValue('x') }) }, 'nothing'],
]);

const task = (differs: Partial<TaskFacts> = {}): TaskFacts => ({
  upid: 'UPID:pve2:1',
  node: 'pve2',
  type: 'vzdump',
  id: '102',
  user: 'root@pam',
  startedAtS: takenAtMs / 1000 - 90,
  ...differs,
});
const running = (...tasks: readonly TaskFacts[]) => clusterState({ tasks: knownValue(tasks) });

testCheck('tasks', [
  ['nobody at work is fine', { cluster: clusterState() }, 'nothing'],
  ['a backup stops the run', { cluster: running(task()) }, ['blocker', /a backup of 102 is running on pve2/, /1 min 30 s ago by root@pam/]],
  ['any other task stops the run', { cluster: running(task({ type: 'qmclone' })) }, ['blocker', /task qmclone/]],
  [
    'a task on an excluded node is a warning',
    { cluster: running(task()), config: config({ nodes: { pve2: { patch: false } } }) },
    ['warning', /pve2/],
  ],
  [
    'a task elsewhere does not stop the turn of a node',
    { cluster: { ...running(task()), lock: ourLock }, scope: beforeNodeScope('pve3') },
    ['warning', /pve2/],
  ],
  ['unknown tasks stop the run', { cluster: clusterState({ tasks: unknownValue('pvesh failed') }) }, ['unknown', /pvesh failed/]],
]);

testCheck('proxlb', [
  ['no ProxLB is fine', { cluster: clusterState() }, 'nothing'],
  [
    'an HA manager that rebalances by itself stops the run, and the way back is told',
    { cluster: { ...clusterState({ ha: knownValue(ha([service('vm:101', 'pve1')])) }), crs: 'ha=dynamic,ha-auto-rebalance=1' } },
    ['blocker', /--crs ha=dynamic,ha-auto-rebalance=0; afterwards: pvesh set \/cluster\/options --crs ha=dynamic,ha-auto-rebalance=1/],
  ],
  [
    'deactivate_rebalance lets it be switched off',
    {
      cluster: { ...clusterState({ ha: knownValue(ha([service('vm:101', 'pve1')])) }), crs: 'ha=dynamic,ha-auto-rebalance=1' },
      config: config({ deactivate_rebalance: true }),
    },
    ['info', /will be disabled/, /crs is ha=dynamic,ha-auto-rebalance=1/],
  ],
  [
    'a balancer of the HA manager that is on again stops the turn of a node',
    {
      cluster: { ...clusterState({ ha: knownValue(ha([service('vm:101', 'pve1')])) }), crs: 'ha-auto-rebalance=1', lock: ourLock },
      config: config({ deactivate_rebalance: true }),
      scope: beforeNodeScope('pve3'),
    },
    ['blocker', /re-enabled after this run disabled it/],
  ],
  [
    'a balancer that is off, or has nobody to move, stops nothing',
    { cluster: { ...clusterState(), crs: 'ha-auto-rebalance=1' } },
    'nothing',
  ],
  [
    'words that belong to a balancer that is off stop nothing',
    {
      cluster: {
        ...clusterState({ ha: knownValue(ha([service('vm:101', 'pve1')])) }),
        crs: 'ha-auto-rebalance=0,ha-auto-rebalance-margin=5',
      },
    },
    'nothing',
  ],
  [
    'a running ProxLB stops the run',
    { cluster: clusterState({ nodes: buildThreeNodes('pve2', { proxlb: knownValue(true) }) }) },
    ['blocker', /deactivate_proxlb: true/],
  ],
  [
    'deactivate_proxlb lets it be stopped',
    {
      cluster: clusterState({ nodes: buildThreeNodes('pve2', { proxlb: knownValue(true) }) }),
      config: config({ deactivate_proxlb: true }),
    },
    ['info', /will be stopped/],
  ],
  [
    'ProxLB that was started again stops the next node',
    {
      cluster: clusterState({ nodes: buildThreeNodes('pve2', { proxlb: knownValue(true) }), lock: ourLock }),
      config: config({ deactivate_proxlb: true }),
      scope: beforeNodeScope('pve3'),
    },
    ['blocker', /again/],
  ],
  [
    'ProxLB on an excluded node stops the run as well',
    {
      cluster: clusterState({ nodes: buildThreeNodes('pve2', { proxlb: knownValue(true) }) }),
      config: config({ nodes: { pve2: { patch: false } } }),
    },
    ['blocker', /pve2/],
  ],
  [
    'unknown ProxLB stops the run',
    { cluster: clusterState({ nodes: buildThreeNodes('pve2', { proxlb: unknownValue('x') }) }) },
    ['unknown', /ProxLB/],
  ],
]);

test('reports the blockers of all nodes at once', () => {
  const bad = clusterState({
    nodes: ['pve1', 'pve2', 'pve3'].map((name) => node(name, { facts: { dpkgAudit: knownValue('x') } })),
    guests: [],
  });
  assert.equal(runCheck('dpkg', { cluster: bad }).length, 3);
});

/** This is the last check before a reboot. The node is already patched, so its facts may show neither updates nor a reason to reboot. */
const patched = clusterState({ nodes: [node('pve1'), node('pve2')], guests: [], lock: ourLock });
testCheck('quorum', [
  [
    'a node that is patched already is taken to leave when it is its turn',
    { cluster: patched, scope: beforeNodeScope('pve2') },
    ['blocker', /lose quorum while pve2 is down/],
  ],
]);

test('allows the reboot of a node that the run put in maintenance and whose disk the upgrade filled', () => {
  const nodes = ['pve1', 'pve2', 'pve3'].map((name) =>
    node(name, { facts: { fileSystems: knownValue([{ mountPoint: '/', totalBytes: 100, freeBytes: 5 }]) } }),
  );
  const services = [{ ...vm, maintenanceNode: 'pve2' }];
  const seen = clusterState({
    nodes,
    lock: ourLock,
    guests: [],
    ha: knownValue(ha(services, all('pve2', { state: 'maintenance', maintenanceRequested: true, lrmMode: 'maintenance' }))),
  });
  const findings = runPreflightChecks(seen, config(), beforeNodeScope('pve2', maintenanceChange));
  assert.deepEqual(
    findings.filter(({ check }) => check !== 'reboot-due').map((finding) => [finding.check, finding.severity]),
    [['quorum', 'info']],
  );
});

/** pve2 is at 192.0.2.12 and exports a storage. */
const exported = (server: string, ...guests: readonly GuestFacts[]): CheckInput => ({
  cluster: { ...clusterState({ nodes: buildThreeNodes(), guests }), storageServers: { export: server, vault: '192.0.2.50' } },
});
const onExport = (vmid: number, node: string, tags: readonly string[] = []): GuestFacts =>
  guest(vmid, { node, tags, configFacts: { volumes: [volume('scsi0', 'export')] } });
testCheck('storage-servers', [
  ['a server outside of the cluster is fine', exported('192.0.2.50', onExport(101, 'pve1')), 'nothing'],
  [
    'a node that serves the disk of a guest elsewhere stops the run',
    exported('192.0.2.12', onExport(101, 'pve1'), onExport(102, 'pve2')),
    ['blocker', /pve2 serves storage export, and 2 guests/, /192\.0\.2\.12; vm 101 on pve1 and vm 102 on pve2/, /policy\.101: leave/],
  ],
  [
    'a refusal names every guest that must be stopped',
    exported('192.0.2.12', ...[101, 102, 103, 104, 105, 106].map((vmid) => onExport(vmid, 'pve1'))),
    ['blocker', /vm 105 on pve1 and vm 106 on pve1/],
  ],
  ['a node is known by its name too', exported('PVE2.home.arpa', onExport(101, 'pve1')), ['blocker', /a guest with disks on it/]],
  ['another name that begins alike is another machine', exported('pve22', onExport(101, 'pve1')), 'nothing'],
  ['guests with disks elsewhere do not care', exported('192.0.2.12', guest(101)), 'nothing'],
  [
    'an image in a drive is no disk',
    exported('192.0.2.12', guest(101, { configFacts: { volumes: [volume('ide2', 'export', { use: 'iso' })] } })),
    'nothing',
  ],
  [
    'a guest that does not run does not care',
    exported('192.0.2.12', { ...onExport(101, 'pve1'), status: knownValue({ kind: 'stopped' }) }),
    'nothing',
  ],
  [
    'neither does one that goes down with the node, nor one that is stopped there for the reboot',
    {
      ...exported('192.0.2.12', onExport(101, 'pve2', ['dies']), onExport(102, 'pve2', ['stops'])),
      config: config({ guests: { policy: { 'tag:dies': 'leave', 'tag:stops': 'shutdown' } } }),
    },
    'nothing',
  ],
  [
    'a stall that the policy leave accepts is still named',
    { ...exported('192.0.2.12', onExport(101, 'pve1')), config: config({ guests: { policy: { all: 'leave' } } }) },
    ['warning', /a guest with disks on it will hang/, /vm 101 on pve1/, /shutdown policy/],
  ],
  [
    'a server that could not be located stops the run',
    {
      cluster: {
        ...clusterState({ nodes: buildThreeNodes(), guests: [onExport(101, 'pve1')] }),
        storageServers: { export: '192.0.2.50' },
        serverLocations: [{ server: '192.0.2.50', addresses: ['192.0.2.50'], unknownBecause: 'pve3: no answer' }],
      },
    },
    ['unknown', /whether storage server 192\.0\.2\.50 runs in this cluster and would go down with a node/, /pve3: no answer/],
  ],
  [
    'a node that stays up goes on serving',
    {
      cluster: {
        ...clusterState({ nodes: buildThreeNodes('pve2', { pending: knownValue(packageSet('vim')) }), guests: [onExport(101, 'pve1')] }),
        storageServers: { export: '192.0.2.12' },
      },
    },
    'nothing',
  ],
]);

const restartingLrm = all('pve3', { lrmMode: 'restart' });

testFindings('ha', [
  ...['migrate', 'relocate'].map(
    (state) =>
      [
        `a service in state ${state} on a node whose LRM restarts gets the commands that end a deadlock`,
        { cluster: inUse([service('vm:203', 'pve3', { state, target: 'pve2' })], restartingLrm) },
        /on pve3 is not active/,
        /no migration task.*ha-manager set vm:203 --state ignored.*ha-manager set vm:203 --state started/,
      ] as const,
  ),
  [
    'a service that moves to a node whose LRM restarts only needs time',
    { cluster: inUse([service('vm:203', 'pve2', { state: 'migrate', target: 'pve3' })], restartingLrm) },
    /on pve3 is not active/,
    /wait until ha-manager status shows the service as started or stopped/,
  ],
]);
