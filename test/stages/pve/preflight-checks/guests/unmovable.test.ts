/** Tests the advice for guests that have more than one obstacle, or one that only seems to be an obstacle. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../../../../src/config/load.ts';
import type { GuestConfig, GuestFacts, GuestVolume } from '../../../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { gib } from '../../../../../src/model/text/format.ts';
import { cluster, clusterState, config, guest, ha, quorum, service, volume } from '../../../../builders/cluster.ts';
import { buildThreeNodes, runCheck, type CheckInput } from '../check-table.ts';

const localDisk = volume('scsi0', 'local-lvm', { bytes: 8 * gib });
const sharedDisk = volume('scsi0', 'nfs');
const image = (storage: string): GuestVolume => volume('ide2', storage, { use: 'iso', volume: `${storage}:iso/installer.iso` });
const bindMount = (key: string, path: string): GuestVolume => ({ key, volume: path, use: 'bind-mount', declaredShared: false });
const vm = (vmid: number, configFacts: Partial<GuestConfig>, node = 'pve1'): GuestFacts => guest(vmid, { node, configFacts });
const container = (...volumes: readonly GuestVolume[]): GuestFacts => guest(101, { kind: 'lxc', configFacts: { volumes } });

const shutdown =
  'let proxroll shut it down while its node reboots, like any guest that cannot move | guests.policy.all: migrate-or-shutdown';
const ownShutdown = 'let proxroll shut it down while its node reboots | guests.policy.101: shutdown';
const withDisks = 'migrate it with its local disks, which takes longer | guests.policy.101: migrate-with-disks';

function check(guests: readonly GuestFacts[], more: Omit<CheckInput, 'cluster'> = {}) {
  return runCheck('guest-moves', { cluster: clusterState({ nodes: buildThreeNodes(), guests: [...guests, guest(199)] }), ...more });
}

function listFixes(guests: readonly GuestFacts[], more?: Omit<CheckInput, 'cluster'>): readonly string[] {
  const [finding, ...others] = check(guests, more);
  assert.deepEqual(others, []);
  return (finding?.fixes ?? []).map(({ how, lines = [] }) => [how, ...lines].join(' | '));
}

test('does not blame an ISO image on shared storage for a local disk', () => {
  assert.deepEqual(listFixes([vm(101, { volumes: [localDisk, image('nfs')] })]), [shutdown, withDisks, 'move the disks to shared storage']);
});

test('ejects a local ISO image only together with a way to move the local disk', () => {
  const eject = 'eject the ISO image (on pve1: qm set 101 --ide2 none,media=cdrom)';
  assert.deepEqual(listFixes([vm(101, { volumes: [localDisk, image('local')] })]), [
    shutdown,
    `${eject}, and ${withDisks}`,
    `${eject}, and move the disks to shared storage`,
  ]);
});

test('a guest with a local disk and a local ISO image joins the guests with local disks', () => {
  const findings = check([vm(101, { volumes: [localDisk] }), vm(102, { volumes: [localDisk, image('local')] })]);
  assert.deepEqual(
    findings.map(({ headline, evidence }) => [headline, evidence]),
    [
      [
        '2 guests have local disks and cannot move: vm 101, vm 102',
        'their disks are on local-lvm; vm 102: ide2 is the image local:iso/installer.iso on local storage',
      ],
    ],
  );
});

test('VMs with local ISO images share one finding, which has the command for each', () => {
  const volumes = [sharedDisk, image('local')];
  assert.equal(
    listFixes([vm(101, { volumes }), vm(102, { volumes }, 'pve2')])[0],
    'eject the ISO image (on pve1: qm set 101 --ide2 none,media=cdrom; on pve2: qm set 102 --ide2 none,media=cdrom)',
  );
});

test('neither deletes a detached disk nor offers to copy it without knowing its size', () => {
  assert.deepEqual(listFixes([vm(101, { volumes: [localDisk, volume('unused0', 'local-lvm')] })]), [
    shutdown,
    'move the disks to shared storage, and move the detached disk unused0 to shared storage',
  ]);
});

test('names every bind mount', () => {
  assert.deepEqual(listFixes([container(volume('rootfs', 'nfs'), bindMount('mp0', '/srv/a'), bindMount('mp1', '/srv/b'))]), [
    shutdown,
    'if every node has the same data under /srv/a and /srv/b, add shared=1 to mp0 and mp1',
  ]);
});

test('does not present shared=1 as enough for a container whose root disk is local', () => {
  assert.deepEqual(listFixes([container(volume('rootfs', 'local-lvm', { bytes: gib }), bindMount('mp0', '/srv/a'))]), [
    shutdown,
    'move the disks to shared storage, and if every node has the same data under /srv/a, add shared=1 to mp0',
  ]);
});

test('suggests deleting snapshots last, and only if the guest can then move', () => {
  const more = { config: config({ guests: { policy: { all: 'migrate-with-disks' } } }) };
  const facts = { volumes: [localDisk], snapshots: ['before'] };
  assert.deepEqual(listFixes([vm(101, facts)], more), [ownShutdown, 'delete the snapshots']);
  assert.doesNotMatch(listFixes([vm(101, { ...facts, pinnedBy: ['serial0'] })], more).join(), /snapshots/);
  assert.deepEqual(listFixes([{ ...vm(101, facts), memoryBytes: knownValue(900 * gib) }], more), [ownShutdown]);
});

test('deletes the snapshots of one guest before it moves the disks of a group', () => {
  const fixes = listFixes([vm(101, { volumes: [localDisk] }), vm(102, { volumes: [localDisk], snapshots: ['before'] })]);
  assert.equal(fixes.at(-1), 'for vm 102, delete the snapshots, and move the disks to shared storage');
});

test('does not suggest stopping the guest that runs the quorum device', () => {
  const nodes = buildThreeNodes();
  const membership = cluster(quorum(nodes, { kind: 'configured', votes: 2, trusted: true, evidence: '', guest: 101 }));
  const findings = runCheck('guest-policy', {
    cluster: clusterState({ nodes, membership, guests: [guest(101), guest(102)] }),
    config: config({ guests: { policy: { all: 'block' } } }),
  });
  assert.deepEqual(
    findings.map(({ fixes }) => fixes?.[0]?.how),
    ['let proxroll migrate it', 'stop it'],
  );
});

test('does not suggest stopping a guest whose node is offline or does not report it', () => {
  for (const facts of [
    { nodes: buildThreeNodes(), guests: [guest(101, { status: unknownValue('no status') })] },
    { nodes: buildThreeNodes('pve2', {}, { online: false }), guests: [guest(101, { node: 'pve2' })] },
  ]) {
    const [finding] = runCheck('guest-policy', { cluster: clusterState(facts), config: config({ guests: { policy: { all: 'block' } } }) });
    assert.match(String(finding?.advice ?? ''), /^let proxroll /);
    assert.doesNotMatch(String(finding?.advice ?? ''), /stop it/);
  }
});

test('reports guests with different obstacles together if one line is the best fix for all, but keeps a small repair apart', () => {
  const findings = check([
    vm(101, { volumes: [localDisk] }),
    vm(102, { volumes: [localDisk] }, 'pve2'),
    vm(103, { pinnedBy: ['usb0'] }),
    vm(104, { volumes: [sharedDisk, image('local')] }),
  ]);
  assert.deepEqual(
    findings.map(({ headline, evidence, fixes }) => [headline, evidence, fixes?.[0]?.lines]),
    [
      [
        '3 guests are tied to their nodes and cannot move: vm 101, vm 102, vm 103',
        '101 and 102 have local disks; 103: it uses passed-through host devices (usb0)',
        ['guests.policy.all: migrate-or-shutdown'],
      ],
      ['vm 104 cannot be migrated off pve1', 'ide2 is the image local:iso/installer.iso on local storage', undefined],
    ],
  );
});

test('reports guests that lack the same thing on every target together', () => {
  const state = clusterState({ nodes: buildThreeNodes(), guests: [vm(101, { bridges: ['lab'] }), vm(102, { bridges: ['lab'] })] });
  assert.deepEqual(
    runCheck('guest-moves', { cluster: { ...state, networkNodes: { lab: ['pve1'] } } }).map(({ headline, evidence }) => [
      headline,
      evidence,
    ]),
    [['2 guests cannot move: vm 101, vm 102', 'pve2: its network lab is not on that node. pve3: its network lab is not on that node']],
  );
});

test('reports HA guests with local disks together', () => {
  const managed = { ha: { requested: 'started', crmState: 'started' }, configFacts: { volumes: [localDisk] } };
  const state = clusterState({
    nodes: buildThreeNodes(),
    guests: [guest(101, managed), guest(102, managed)],
    ha: knownValue(ha([service('vm:101', 'pve1'), service('vm:102', 'pve1')])),
  });
  assert.deepEqual(
    runCheck('guest-moves', { cluster: state }).map(({ headline }) => headline),
    ['the HA manager would copy the local disks of vm 101 and vm 102 off pve1'],
  );
});

test('reports the guests that one entry blocks together', () => {
  const findings = runCheck('guest-policy', {
    cluster: clusterState({ nodes: buildThreeNodes(), guests: [guest(101), guest(102)] }),
    config: config({ guests: { policy: { all: 'block' } } }),
  });
  assert.deepEqual(
    findings.map(({ headline, evidence, fixes }) => [headline, evidence, fixes?.[0]?.how]),
    [['vm 101 and vm 102 keep pve1 from rebooting', 'their policy is block', 'stop them']],
  );
});

test('reports the guests that separate entries block together', () => {
  const loaded = parseConfigText('guests.policy.101: block\nguests.policy.102: block\n', 'config.yaml');
  assert.ok('config' in loaded);
  const findings = runCheck('guest-policy', {
    cluster: clusterState({ nodes: buildThreeNodes(), guests: [guest(101), guest(102)] }),
    config: loaded.config,
  });
  assert.deepEqual(
    findings.map(({ evidence }) => evidence),
    ['their policy is block, by guests.policy.101 (config.yaml:1) and guests.policy.102 (config.yaml:2)'],
  );
});
