import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../../../../src/config/load.ts';
import { gib } from '../../../../../src/model/text/format.ts';
import type { GuestFacts, ReplicaFacts } from '../../../../../src/model/guests/guest.ts';
import type { HaRule } from '../../../../../src/model/cluster/cluster-state.ts';
import type { GuestPolicy } from '../../../../../src/model/guest-policies/evacuation-method.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../../../src/model/query-result.ts';
import {
  config,
  guest,
  ha,
  standaloneNodeState,
  node,
  service,
  clusterState,
  storage,
  takenAtMs,
  volume,
} from '../../../../builders/cluster.ts';
import { kernelPending, ourLock, runCheck, testCheck, buildThreeNodes, beforeNodeScope, type CheckInput } from '../check-table.ts';

/** Places the guests on a cluster whose nodes will all reboot. */
const where = (...guests: readonly GuestFacts[]): CheckInput => ({ cluster: clusterState({ nodes: buildThreeNodes(), guests }) });
/** Places the guests on a cluster that has no updates pending. */
const atRest = (...guests: readonly GuestFacts[]): CheckInput => ({ cluster: clusterState({ guests }) });
const policy = (asked: CheckInput, default_: GuestPolicy, more: object = {}): CheckInput => ({
  ...asked,
  config: config({ guests: { policy: { all: default_ }, ...more } }),
});
/** Builds a standalone node that needs a reboot. */
const lone = (differs: Parameters<typeof standaloneNodeState>[0] = {}): CheckInput => ({
  cluster: standaloneNodeState({ nodes: [node('pve1', { nodeId: 0, facts: { pending: kernelPending } })], ...differs }),
});
const haGuest = { ha: { requested: 'started', crmState: 'started' } } as const;
const withHa = (...guests: readonly GuestFacts[]): CheckInput => ({
  cluster: clusterState({
    nodes: buildThreeNodes(),
    guests,
    ha: knownValue(ha(guests.map((each) => service(`vm:${each.vmid}`, each.node)))),
  }),
});
const stopped: Partial<GuestFacts> = { status: knownValue({ kind: 'stopped' }) };

testCheck('guest-state', [
  [
    'running, paused and stopped guests are fine',
    where(guest(101), guest(102, { status: knownValue({ kind: 'paused' }) }), guest(103, stopped)),
    'nothing',
  ],
  ['unknown guests stop the run', { cluster: clusterState({ guests: unknownValue('pvesh failed') }) }, ['unknown', /pvesh failed/]],
  [
    'a guest of unknown state stops the run',
    where(guest(101, { status: unknownValue('silent') })),
    ['unknown', /vm 101 is running on pve1/, /qm status 101/],
  ],
  [
    'a guest in an odd state stops the run',
    where(guest(101, { status: knownValue({ kind: 'odd', word: 'io-error' }) })),
    ['blocker', /io-error/],
  ],
  ['a guest of unknown config stops the run', where(guest(101, { config: unknownValue('unreadable') })), ['unknown', /config of vm 101/]],
  [
    'a guest of unknown memory stops the run',
    where(guest(101, { memoryBytes: unknownValue('just booted') })),
    ['unknown', /memory vm 101/],
  ],
  [
    'an HA guest of unknown memory stops the run',
    withHa(guest(101, { ...haGuest, memoryBytes: unknownValue('just booted') })),
    ['unknown', /memory vm 101/],
  ],
  [
    'a stopped guest may be unknown',
    where(guest(101, { ...stopped, config: unknownValue('x'), memoryBytes: unknownValue('x') })),
    'nothing',
  ],
  ['a template may be unknown', where(guest(101, { template: true, status: unknownValue('x') })), 'nothing'],
  [
    'a guest that is stopped and started needs neither config nor memory',
    policy(where(guest(101, { config: unknownValue('x'), memoryBytes: unknownValue('x') })), 'shutdown'),
    'nothing',
  ],
  [
    'a paused VM cannot be shut down',
    policy(where(guest(101, { status: knownValue({ kind: 'paused' }) })), 'shutdown'),
    ['blocker', /paused/, /qm resume 101/],
  ],
  ['a guest on a node that stays up is a warning', atRest(guest(101, { status: unknownValue('silent') })), ['warning', /silent/]],
  [
    'a guest on an excluded node is not judged',
    { ...where(guest(101, { status: unknownValue('x') })), config: config({ nodes: { pve1: { patch: false } } }) },
    'nothing',
  ],
  [
    'a guest of another node does not stop the turn of a node',
    { cluster: { ...where(guest(101, { status: unknownValue('x') })).cluster, lock: ourLock }, scope: beforeNodeScope('pve2') },
    'nothing',
  ],
]);

const backup = knownValue([{ upid: 'UPID:pve1:7', node: 'pve3', type: 'vzdump', id: '101', user: 'root@pam', startedAtS: 0 }]);
testCheck('guest-locks', [
  ['guests without locks are fine', where(guest(101)), 'nothing'],
  [
    'a lock with its task says who works',
    { cluster: clusterState({ nodes: buildThreeNodes(), guests: [guest(101, { lock: 'backup' })], tasks: backup }) },
    ['blocker', /locked \(backup\)/, /task vzdump holds the lock/],
  ],
  [
    'a lock without a task stops the run and the way out is named',
    where(guest(101, { lock: 'migrate' })),
    ['blocker', /no running task holds the lock/, /qm unlock 101/],
  ],
  [
    'a mounted container is to be unmounted, not unlocked',
    where(guest(101, { kind: 'lxc', lock: 'mounted' })),
    ['blocker', /is mounted on/, /pct unmount 101/],
  ],
  [
    'a backup job of several guests holds the lock, although its task names none',
    {
      cluster: clusterState({
        nodes: buildThreeNodes(),
        guests: [guest(101, { lock: 'backup' })],
        tasks: knownValue([{ upid: 'UPID:pve1:7', node: 'pve1', type: 'vzdump', id: '', user: 'root@pam', startedAtS: 0 }]),
      }),
    },
    ['blocker', /task vzdump holds the lock/],
  ],
  ['a container is unlocked with its own tool', where(guest(200, { kind: 'lxc', lock: 'snapshot' })), ['blocker', /pct unlock 200/]],
  ['a VM that is hibernated to disk stays where it is', where(guest(101, { ...stopped, lock: 'suspended' })), 'nothing'],
  ['another lock of a stopped guest is a warning', where(guest(101, { ...stopped, lock: 'backup' })), ['warning', /locked \(backup\)/]],
  ['a running guest with the lock of hibernation stops the run', where(guest(101, { lock: 'suspending' })), ['blocker', /suspending/]],
  ['a lock on a node that stays up is a warning', atRest(guest(101, { lock: 'backup' })), ['warning', /backup/]],
  [
    'a lock on an excluded node is not judged',
    { ...where(guest(101, { lock: 'backup' })), config: config({ nodes: { pve1: { patch: false } } }) },
    'nothing',
  ],
]);

testCheck('guest-policy', [
  ['guests that may move are fine', where(guest(101)), 'nothing'],
  [
    'a guest with policy block stops the run',
    policy(where(guest(101)), 'block'),
    ['blocker', /keeps pve1 from rebooting/, /guests\.policy\.101/],
  ],
  [
    'a vmid comes before a tag, a tag before the default',
    policy(where(guest(101, { tags: ['db'] })), 'block', { policy: { 'tag:db': 'block', 101: 'migrate' } }),
    'nothing',
  ],
  [
    'of several tags the most careful wins',
    policy(where(guest(101, { tags: ['web', 'db'] })), 'migrate', { policy: { 'tag:web': 'migrate', 'tag:db': 'block' } }),
    ['blocker', /vm 101/],
  ],
  ['a stopped guest keeps nothing up', policy(where(guest(101, stopped)), 'block'), 'nothing'],
  ['an HA guest may keep its node up as any other', policy(withHa(guest(101, haGuest)), 'block'), ['blocker', /keeps pve1 from rebooting/]],
  [
    'an HA guest cannot be left to go down with its node',
    policy(withHa(guest(101, haGuest)), 'leave'),
    ['blocker', /would move it despite its policy/],
  ],
  ['a guest that may go down with its node keeps nothing up', policy(where(guest(101)), 'leave'), 'nothing'],
  [
    'tags that say different things keep a node up, and are named',
    policy(where(guest(101, { tags: ['web', 'db'] })), 'migrate', { policy: { 'tag:web': 'migrate', 'tag:db': 'shutdown' } }),
    [
      'blocker',
      /its tags select conflicting policies/,
      /guests\.policy\.tag:web is migrate and guests\.policy\.tag:db is shutdown/,
      /guests\.policy\.101/,
    ],
  ],
  [
    'a vmid decides between its tags',
    policy(where(guest(101, { tags: ['web', 'db'] })), 'migrate', { policy: { 'tag:web': 'migrate', 'tag:db': 'block', 101: 'migrate' } }),
    'nothing',
  ],
  [
    'a guest only blocks the drain of a node that is never rebooted',
    { ...where(guest(101)), config: config({ reboot: 'never', drain: 'always', guests: { policy: { all: 'block' } } }) },
    ['blocker', /keeps pve1 from being drained/],
  ],
  ['a node that stays up gets a warning', policy(atRest(guest(101)), 'block'), ['warning', /keeps pve1 from rebooting/]],
  [
    'a lone node whose guests may not be stopped does not reboot',
    lone(),
    ['warning', /pve1 would have to be rebooted manually/, /vm 101/, /guests\.policy\.all: migrate-or-shutdown/],
  ],
  ['a lone node whose guests may be stopped is fine', policy(lone(), 'shutdown'), 'nothing'],
  ['a lone node without running guests is fine', lone({ guests: [guest(101, stopped)] }), 'nothing'],
  ['a lone node that is not to reboot needs no words', { ...lone(), config: config({ reboot: 'never' }) }, 'nothing'],
  ['a lone node that needs no reboot is fine', { cluster: standaloneNodeState() }, 'nothing'],
]);

const pinned = { configFacts: { pinnedBy: ['hostpci0'] } };
testCheck('guest-moves', [
  ['guests on shared storage are fine', where(guest(101)), 'nothing'],
  [
    'a guest with a device of its node stops the run',
    where(guest(101, pinned)),
    ['blocker', /vm 101 cannot be migrated off pve1/, /hostpci0/, /guests\.policy\.all: migrate-or-shutdown/],
  ],
  [
    'a guest that may be stopped and started does not',
    policy(where(guest(101, pinned)), 'migrate', { policy: { 101: 'shutdown' } }),
    'nothing',
  ],
  ['a stopped guest does not', where(guest(101, { ...pinned, ...stopped })), 'nothing'],
  [
    'an HA guest that cannot move stops the run: the HA manager would try in vain',
    withHa(guest(101, { ...haGuest, ...pinned })),
    ['blocker', /vm 101 cannot be migrated off pve1/],
  ],
  ['a node that stays up gets a warning', atRest(guest(101, pinned)), ['warning', /cannot be migrated/]],
  ['a locked guest is named by its lock only', where(guest(101, { ...pinned, lock: 'backup' })), 'nothing'],
  ['a lone node has nowhere to move to', { cluster: standaloneNodeState({ guests: [guest(101, pinned)] }) }, 'nothing'],
  [
    'guests of an excluded node need not move',
    { ...where(guest(101, pinned)), config: config({ nodes: { pve1: { patch: false } } }) },
    'nothing',
  ],
]);

const large = { memoryBytes: knownValue(60 * gib) };
testCheck('memory', [
  ['guests that fit elsewhere are fine', where(guest(101), guest(102, { node: 'pve2' })), 'nothing'],
  [
    'guests that fit nowhere stop the run, with the figures',
    where(guest(101, large)),
    [
      'blocker',
      /guests of pve1 do not fit/,
      /60 GiB must move/,
      /pve2 can accept 42 GiB/,
      /cannot place vm 101 \(60 GiB\): pve[23] needs 18 GiB more/,
    ],
  ],
  ['HA guests count', withHa(guest(101, { ...haGuest, ...large })), ['blocker', /do not fit/]],
  [
    'unknown memory on the node that the HA manager would pick is not reported as a shortage',
    {
      cluster: {
        ...withHa(guest(101, haGuest)).cluster,
        guests: knownValue([guest(101, haGuest), guest(102, { node: 'pve2', memoryBytes: unknownValue('no status') })]),
      },
    },
    ['unknown', /cannot tell whether pve\d has enough memory for vm 101/],
  ],
  ['guests that may be stopped and started do not count', policy(where(guest(101, large)), 'shutdown'), 'nothing'],
  ['stopped guests do not count', where(guest(101, { ...large, ...stopped })), 'nothing'],
  [
    'an excluded node takes guests',
    { ...where(guest(101)), config: config({ nodes: { pve2: { patch: false }, pve3: { patch: false } } }) },
    'nothing',
  ],
  [
    'the reserve counts',
    { ...where(guest(101, { memoryBytes: knownValue(45 * gib) })), config: config({ limits: { memory_reserve_percent: 0 } }) },
    'nothing',
  ],
  ['a node that stays up gets a warning', atRest(guest(101, large)), ['warning', /do not fit/]],
  [
    'before a node only its guests are judged',
    { cluster: { ...where(guest(101, large)).cluster, lock: ourLock }, scope: beforeNodeScope('pve2') },
    'nothing',
  ],
]);

test('memory: evaluates the drain of each of two nodes separately', () => {
  const guests = [guest(101, { memoryBytes: knownValue(20 * gib) }), guest(102, { node: 'pve2', memoryBytes: knownValue(20 * gib) })];
  assert.deepEqual(runCheck('memory', where(...guests)), []);
});

const onTank = (key = 'scsi0', differs = {}) => volume(key, 'local-lvm', { bytes: 10 * gib, ...differs });
const localDisk = { configFacts: { volumes: [onTank()] } };
const shared = volume('scsi0', 'nfs');
const withEfi = { configFacts: { volumes: [shared, onTank('efidisk0', { bytes: 4 * 1024 ** 2 })] } };
// Proxmox VE does not record a size for this kind of disk.
const leftDisk = { configFacts: { volumes: [shared, volume('unused0', 'local-lvm')] } };
const replica = (target: string, ageS = 600): ReplicaFacts => ({ target, lastSyncS: knownValue(takenAtMs / 1000 - ageS) });
const affinity = (differs: object): HaRule => ({
  kind: 'node-affinity',
  id: 'with-replica',
  services: ['vm:101'],
  nodes: ['pve1', 'pve3'],
  strict: false,
  ...differs,
});
/** Builds an HA guest on pve1 with one local disk and the given replicas. */
function replicated(
  replicas: readonly ReplicaFacts[] | QueryResult<readonly ReplicaFacts[]>,
  differs: Parameters<typeof guest>[1] = {},
  ...rules: readonly HaRule[]
): CheckInput {
  const facts = 'known' in replicas ? replicas : knownValue(replicas);
  const one = guest(101, { ...haGuest, configFacts: { volumes: [onTank()] }, replicas: facts, ...differs });
  const manager = { ...ha([service(one.kind === 'lxc' ? 'ct:101' : 'vm:101', 'pve1')]), rules: knownValue(rules) };
  return { cluster: clusterState({ nodes: buildThreeNodes(), guests: [one], ha: knownValue(manager) }) };
}
const sanOnPve1 = clusterState({
  nodes: buildThreeNodes(),
  guests: [guest(101, { configFacts: { volumes: [volume('scsi0', 'san')] } })],
  storages: [storage('pve1', 'san', { shared: true })],
});
const newerHere = clusterState({
  nodes: [
    node('pve1', { facts: { pending: kernelPending, versions: knownValue({ 'pve-qemu-kvm': '10.1.2-1' }) } }),
    node('pve2', { facts: { pending: kernelPending } }),
  ],
  guests: [guest(101)],
});
testCheck('guest-moves', [
  [
    'the reasons of each target are told',
    { cluster: sanOnPve1 },
    ['blocker', /pve2: storage san is not enabled on that node\. pve3: storage san is not enabled on that node/],
  ],
  [
    'a guest with disks on local storage stops the run, because they are not copied unasked',
    where(guest(101, localDisk)),
    ['blocker', /vm 101 cannot be migrated off pve1/, /scsi0 is on local storage \(local-lvm\)/, /migrate-with-disks/],
  ],
  ['a VM with nothing but its EFI disk on local storage may go', where(guest(101, withEfi)), 'nothing'],
  [
    'but its snapshots hold it then, and are named with the disk',
    where(guest(101, { configFacts: { ...withEfi.configFacts, snapshots: ['before'] } })),
    ['blocker', /vm 101 cannot be migrated off pve1/, /snapshots \(before\)/, /policy\.101: shutdown\), or delete the snapshots$/],
  ],
  ['nor does the HA manager need leave to copy an EFI disk', withHa(guest(101, { ...haGuest, ...withEfi })), 'nothing'],
  [
    'a disk that was left behind on local storage is to be moved, as it has no size by which it could be copied',
    where(guest(101, leftDisk)),
    [
      'blocker',
      /vm 101 cannot be migrated off pve1/,
      /unused0 is on local storage/,
      /policy\.all: migrate-or-shutdown\), or move the detached disk unused0 to shared storage$/,
    ],
  ],
  ['a guest with local disks that may be stopped and started does not', policy(where(guest(101, localDisk)), 'shutdown'), 'nothing'],
  [
    'local disks that the HA manager would copy stop the run, because nobody asked for that',
    withHa(guest(101, { ...haGuest, ...localDisk })),
    ['blocker', /HA manager would copy the local disks of vm 101 off pve1/],
  ],
  ['an HA guest with a fresh replica wherever it may be sent follows it', replicated([replica('pve2'), replica('pve3')]), 'nothing'],
  ['so does an HA container', replicated([replica('pve2'), replica('pve3')], { kind: 'lxc' }), 'nothing'],
  ['one replica is enough for a guest that can move there first', replicated([replica('pve3')]), 'nothing'],
  [
    'a node without a replica that the HA manager may choose stops the run',
    replicated([replica('pve3')], {}, affinity({ nodes: ['pve1'] })),
    [
      'blocker',
      /may send vm 101 from pve1 to pve2, where it has no recent replica/,
      /it has no replica there/,
      /rule or group that prefers pve3/,
    ],
  ],
  ['a rule that leaves the nodes with a replica only is enough', replicated([replica('pve3')], {}, affinity({ strict: true })), 'nothing'],
  ['so is one that prefers them', replicated([replica('pve3')], {}, affinity({ priorities: { pve1: 1, pve3: 1 } })), 'nothing'],
  [
    'a rule that prefers the other node is none',
    replicated([replica('pve3')], {}, affinity({ nodes: ['pve2', 'pve3'], priorities: { pve2: 2, pve3: 1 } })),
    ['blocker', /to pve2, where it has no recent replica/],
  ],
  [
    'a stale replica whose job is failing blocks the run',
    replicated([{ ...replica('pve2', 7200), isFailing: true }, replica('pve3')]),
    ['blocker', /pve2: its replica on that node is 2 h old, and its replication job is failing/, /on pve1: pvesr status/],
  ],
  ['a stale replica whose job works does not block the run', replicated([replica('pve2', 7200), replica('pve3')]), 'nothing'],
  [
    'nor is one that is switched off',
    replicated([{ ...replica('pve2'), switchedOff: true }, replica('pve3')]),
    ['blocker', /pve2: its replica on that node is out of date/],
  ],
  [
    'nor is one that was never synced',
    replicated([{ target: 'pve2', lastSyncS: knownValue(0) }, replica('pve3')]),
    ['blocker', /pve2: its replica on that node was never synced/],
  ],
  [
    'replicas of which nothing is known stop the run',
    replicated(unknownValue('pvesr did not answer')),
    ['blocker', /pvesr did not answer/],
  ],
  [
    'a disk that replication leaves out would be copied',
    replicated([replica('pve2'), replica('pve3')], { configFacts: { volumes: [onTank(), onTank('scsi1', { replicated: false })] } }),
    ['blocker', /would copy the local disks of vm 101/, /\| scsi1 on local-lvm; its policy is migrate \|/],
  ],
  [
    'only what no replica has counts for what may be copied',
    policy(
      replicated([replica('pve2'), replica('pve3')], {
        configFacts: { volumes: [onTank('scsi0', { bytes: 900 * gib }), onTank('scsi1', { replicated: false, bytes: gib })] },
      }),
      'migrate-with-disks',
    ),
    'nothing',
  ],
  ['a guest that may be copied needs no replica', policy(replicated([replica('pve3')]), 'migrate-with-disks'), 'nothing'],
  [
    'a VM that was started on a newer QEMU than the other nodes have blocks the run',
    { cluster: { ...newerHere, runningMachines: { 101: { machine: knownValue('pc-i440fx-10.1+pve0'), process: undefined } } } },
    ['blocker', /cannot be migrated off pve1/, /it was started as pc-i440fx-10.1\+pve0/],
  ],
]);

const spread = [1, 2, 3].map((at) => guest(100 + at, { node: `pve${at}`, ...localDisk }));
const oneLine = (asked: CheckInput): readonly [what: string, lines: readonly string[] | undefined][] =>
  runCheck('guest-moves', asked).map(({ headline, fixes = [] }) => [headline, fixes[0]?.lines]);

test('guest-moves: groups guests with local disks in one finding, with one config line to shut them all down', () => {
  const what = '3 guests have local disks and cannot move: vm 101, vm 102, vm 103';
  assert.deepEqual(oneLine(where(...spread)), [[what, ['guests.policy.all: migrate-or-shutdown']]]);
});

test('guest-moves: suggests shutting down only the guests that cannot migrate', () => {
  const what = '3 guests have local disks and cannot move: vm 101, vm 102, vm 103';
  assert.deepEqual(oneLine(where(...spread, guest(104))), [[what, ['guests.policy.all: migrate-or-shutdown']]]);
});

test('guest-moves: points to the line of an existing key, because a duplicate would be refused', () => {
  const loadedFrom = (text: string) => {
    const loaded = parseConfigText(text, '/c.yaml');
    assert.ok('config' in loaded);
    return { ...where(...spread), config: loaded.config };
  };
  assert.deepEqual(oneLine(loadedFrom('guests: { policy: { all: migrate } }'))[0]?.[1]?.[0], 'guests.policy.101: shutdown');
  const [finding] = runCheck('guest-moves', loadedFrom('guests:\n  policy:\n    102: migrate\n'));
  assert.match(String(finding?.advice ?? ''), /change guests\.policy\.102 \(\/c\.yaml:3\) to shutdown/);
});
