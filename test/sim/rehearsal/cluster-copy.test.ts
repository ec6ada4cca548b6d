import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { formatPlan } from '../../../src/report/plan/plan.ts';
import { buildClusterCopy } from '../../../sim/rehearsal/cluster-copy/cluster.ts';
import { simulateRun } from '../../../sim/rehearsal/simulated-run.ts';
import type { Scenario } from '../../../sim/scenario/scenario.ts';
import { GiB, type NodeSpec, type WorldSpec } from '../../../sim/world/spec.ts';
import { planSimulatedCluster } from '../../../sim/rehearsal/compare-plans.ts';
import { listCopyDifferences } from '../../../sim/rehearsal/copy-differences.ts';
import { fiveNodeWorld, threeNodeWorld, presetWorlds } from '../../../sim/world/presets.ts';
import { config, guest, ha, hostFacts, node, quorum, cluster, service, clusterState, storage, volume } from '../../builders/cluster.ts';

const plain = { width: 100, colour: false };

function on(name: string, differs: NodeSpec, base: WorldSpec = threeNodeWorld): WorldSpec {
  return { ...base, nodes: { ...base.nodes, [name]: { ...base.nodes[name], ...differs } } };
}

/** In each of these worlds, a different fact affects the findings or the plan. */
const cases: readonly (readonly [what: string, world: WorldSpec, keys?: unknown])[] = [
  ...Object.entries(presetWorlds)
    .filter(([name]) => name !== 'empty')
    .map(([name, world]) => [`the world ${name}`, world] as const),
  ...(['none', { ageMs: 3 * 86_400_000 }, { deleted: true }, { ofDestroyed: 'qemu' }] as const).map((backup) => {
    const world: WorldSpec = { ...threeNodeWorld, guests: { 102: { name: 'db', on: 'pve2', backup } } };
    return [`a required backup that is ${JSON.stringify(backup)}`, world, { backups: { newest: '2d' } }] as const;
  }),
  ['a node on hold', on('pve2', { hold: 'waits for a disk' })],
  ['a hold file of its own path', on('pve2', { files: { '/etc/site/hold': 'no' } }), { hold_paths: ['/etc/site/hold'] }],
  ['a pinned kernel', on('pve2', { kernel: '6.14.8-1-pve', kernels: ['6.14.11-4-pve'], pinnedKernel: '6.14.8-1-pve' })],
  ['a newer kernel that waits for a boot', on('pve3', { pending: [], kernels: ['6.17.4-2-pve'] })],
  ['a node that asks for a reboot', on('pve3', { pending: [], rebootRequired: ['dbus'] })],
  [
    'a node that has earned quick boots',
    on('pve3', { installed: { 'kexec-tools': '1:2.0.29' }, quickBoots: 'earned' }),
    { reboot_by: 'auto' },
  ],
  ['a node that has lost them', on('pve3', { installed: { 'kexec-tools': '1:2.0.29' }, quickBoots: 'lost' }), { reboot_by: 'auto' }],
  ['packages that are held and that would go', on('pve1', { held: ['pve-manager'], removals: ['ceph-common'] })],
  ['dpkg half way', on('pve1', { dpkgAudit: 'The following packages are only half configured' })],
  ['a full root', on('pve2', { fileSystems: { '/': { totalBytes: 100 * GiB, freeBytes: 2 * GiB } } })],
  [
    'a degraded pool, a failed unit, ProxLB and a clock that is off',
    on('pve3', { zfs: 'degraded', failedUnits: ['postfix.service'], proxlb: true, clock: { synchronised: false, offsetMs: 4_000 } }),
  ],
  ['another processor', on('pve3', { cpuModel: 'AMD EPYC 7302P 16-Core Processor' })],
  ['another QEMU', on('pve2', { installed: { 'pve-qemu-kvm': '10.1.2-1' } })],
  [
    'a repository of another release',
    on('pve2', { repositories: [{ uri: 'http://deb.debian.org/debian/', suite: 'bookworm', component: 'main' }] }),
  ],
  [
    'an enterprise repository without a key',
    on('pve2', { repositories: [{ uri: 'https://enterprise.proxmox.com/debian/pve', suite: 'trixie', component: 'pve-enterprise' }] }),
  ],
  [
    'nodes without memory to spare',
    {
      ...threeNodeWorld,
      nodes: Object.fromEntries(Object.entries(threeNodeWorld.nodes).map(([name, spec]) => [name, { ...spec, memoryBytes: 20 * GiB }])),
    },
  ],
  ['a node whose memory goes to something else than guests', on('pve3', { otherMemoryBytes: 58 * GiB })],
  ['a node whose memory is full of the cache of ZFS', on('pve2', { arcBytes: 42 * GiB })],
  [
    'guests that take less than they may',
    {
      ...on('pve2', { memoryBytes: 24 * GiB }),
      guests: { ...threeNodeWorld.guests, 102: { on: 'pve2', memoryBytes: 16 * GiB, takesBytes: 4 * GiB } },
    },
  ],
  ['a node that is off', on('pve3', { off: true })],
  ['a node that refuses the login', on('pve3', { login: 'refused' })],
  ['a node with an unknown host key', on('pve3', { login: 'host-key' })],
  ['unequal votes', on('pve1', { votes: 3 })],
  [
    'two nodes with a quorum device',
    { ...presetWorlds['two-nodes'], nodes: presetWorlds['two-nodes']?.nodes ?? {}, quorum: { qdevice: {} } },
  ],
  [
    'a quorum device that is away',
    { ...presetWorlds['two-nodes'], nodes: presetWorlds['two-nodes']?.nodes ?? {}, quorum: { qdevice: { connected: false } } },
  ],
  [
    'two nodes of the two_node kind',
    { ...presetWorlds['two-nodes'], nodes: presetWorlds['two-nodes']?.nodes ?? {}, quorum: { twoNode: true } },
  ],
  [
    'a Ceph of three hosts',
    {
      ...threeNodeWorld,
      nodes: Object.fromEntries(
        Object.entries(threeNodeWorld.nodes).map(([name, spec], at) => [name, { ...spec, osds: [at * 2, at * 2 + 1] }]),
      ),
      ceph: { nooutHosts: ['pve2'], checks: { RECENT_CRASH: {} } },
    },
  ],
  [
    'a Ceph that warns',
    {
      ...threeNodeWorld,
      nodes: Object.fromEntries(Object.entries(threeNodeWorld.nodes).map(([name, spec], at) => [name, { ...spec, osds: [at] }])),
      ceph: { checks: { OSD_NEARFULL: {} } },
    },
  ],
  ['a service that does not run', on('pve2', { sickUnits: { pvescheduler: 'failed' } })],
  ['a storage that cannot be reached', on('pve2', { missingStorages: ['shared'] })],
  [
    'a storage of two nodes only',
    {
      ...threeNodeWorld,
      storages: { san: { type: 'lvm', shared: true, content: 'images', nodes: ['pve1', 'pve2'] } },
      guests: { 101: { on: 'pve1', storage: 'san' } },
    },
  ],
  [
    'guests of every kind',
    {
      ...threeNodeWorld,
      guests: {
        101: { on: 'pve1', config: { hostpci0: '0000:01:00.0' } },
        102: { on: 'pve1', config: { ide2: 'local:iso/debian.iso,media=cdrom' } },
        103: {
          on: 'pve1',
          config: { ide2: 'local:103/vm-103-cloudinit.qcow2,media=cdrom', scsi1: 'shared:103/vm-103-disk-1.raw,size=10G' },
        },
        104: { on: 'pve2', kind: 'lxc', config: { mp0: '/srv/data,mp=/data', mp1: '/srv/nfs,mp=/nfs,shared=1' } },
        105: { on: 'pve2', status: 'paused', tags: ['db'] },
        106: { on: 'pve3', status: 'stopped' },
        107: { on: 'pve3', template: true },
        108: { on: 'pve3', lock: 'backup' },
        109: { on: 'pve3', kind: 'lxc', storage: 'local' },
        110: { on: 'pve3', ha: { state: 'started', comment: 'first' }, config: { cpu: 'host' } },
      },
    },
    { guests: { policy: { 'tag:db': 'shutdown' } } },
  ],
  [
    'replicas, and services that do not fail back or are left to nobody',
    {
      ...threeNodeWorld,
      storages: { tank: { type: 'zfspool', content: 'images,rootdir' } },
      guests: {
        101: { on: 'pve1', storage: 'tank', replicas: { pve2: { ageMs: 300_000 }, pve3: { error: 'no route', ageMs: 9_000_000 } } },
        102: { on: 'pve2', ha: { failback: false } },
        103: { on: 'pve3', ha: { state: 'ignored' } },
      },
    },
  ],
  [
    'guests that need something of their node',
    {
      ...on('pve2', {
        cpus: 32,
        files: {
          '/var/lib/vz/snippets/hook.sh': '#!/bin/sh\n',
          '/srv/fast/snippets/hook.sh': '#!/bin/sh\n',
          '/dev/ttyUSB0': '',
          '/mnt/nas/x': '',
        },
      }),
      storages: { fast: { type: 'dir', content: 'snippets' } },
      guests: {
        101: { on: 'pve2', config: { hookscript: 'local:snippets/hook.sh' } },
        102: { on: 'pve2', cores: 20 },
        103: { on: 'pve2', config: { args: '-fw_cfg name=opt/x,file=/root/core.ign' } },
        104: {
          on: 'pve2',
          kind: 'lxc',
          config: { dev0: '/dev/net/tun', 'lxc.mount.entry': '/dev/ttyUSB0 dev/ttyUSB0 none bind,create=file' },
        },
        105: { on: 'pve2', kind: 'lxc', config: { 'lxc.mount.entry': '/dev/ttyUSB0 dev/ttyUSB0 none bind,optional,create=file' } },
        106: { on: 'pve2', kind: 'lxc', config: { mp0: '/mnt/nas,mp=/nas,shared=1', hookscript: 'fast:snippets/hook.sh' } },
        107: { on: 'pve2', kind: 'lxc', config: { 'lxc.mount.entry': '/srv/data data none bind' } },
        108: { on: 'pve2', config: { scsi0: 'local:100/base-100-disk-0.raw/108/vm-108-disk-0.raw,size=8G' } },
      },
    },
  ],
  ['a migration network', { ...threeNodeWorld, migrationNetwork: '10.99.0.0/24' }],
  ['only security updates', threeNodeWorld, { upgrade: 'security' }],
  ['a round of reboots', on('pve2', { kernels: ['6.17.4-2-pve'], pending: [] }), { upgrade: 'none' }],
];

for (const [what, world, keys] of cases)
  test(`the copy leads to the same findings and the same plan: ${what}`, async () => {
    const policy = config(keys);
    const real = await planSimulatedCluster({ world, ownNode: 'pve1' }, policy);
    const copy = buildClusterCopy(real.cluster);
    const copyResult = await planSimulatedCluster(copy, policy);
    assert.deepEqual(listCopyDifferences(real, copyResult), []);
    assert.deepEqual(copyResult.findings.map(withoutAges), real.findings.map(withoutAges));
    assert.equal(formatPlan(copyResult.plan, plain), formatPlan(real.plan, plain));
  });

test('copies the failback setting of an HA service', async () => {
  const world: WorldSpec = { ...threeNodeWorld, guests: { 102: { on: 'pve2', ha: { failback: false } }, 103: { on: 'pve3', ha: {} } } };
  const { cluster: seen } = await planSimulatedCluster({ world, ownNode: 'pve1' }, config());
  const { guests = {} } = buildClusterCopy(seen).world;
  assert.deepEqual([guests[102]?.ha, guests[103]?.ha], [{ state: 'started', failback: false }, { state: 'started' }]);
});

test('copies the startup order and delays of a guest', async () => {
  const startup = 'order=2,up=600,down=300';
  const world: WorldSpec = { ...threeNodeWorld, guests: { 101: { on: 'pve1', config: { startup } }, 102: { on: 'pve1' } } };
  const { cluster: seen } = await planSimulatedCluster({ world, ownNode: 'pve1' }, config());
  const { guests = {} } = buildClusterCopy(seen).world;
  assert.deepEqual([guests[101]?.config?.['startup'], guests[102]?.config?.['startup']], [startup, undefined]);
});

for (const [what, world] of [
  ['a rule', threeNodeWorld],
  ['a group of Proxmox VE 8', presetWorlds['three-nodes-pve8'] ?? { nodes: {} }],
] as const)
  test(`copies the node priorities of ${what}`, async () => {
    const rule = { services: ['vm:102'], nodes: ['pve1', 'pve2', 'pve3'], priorities: { pve2: 3, pve3: 2 } };
    const ruled: WorldSpec = { ...world, guests: { 102: { on: 'pve2', ha: {} } }, ha: { rules: [rule] } };
    const { cluster: seen } = await planSimulatedCluster({ world: ruled, ownNode: 'pve1' }, config());
    assert.deepEqual(buildClusterCopy(seen).world.ha?.rules, [rule]);
  });

/** Masks durations in the evidence, because they differ slightly between the two discoveries. */
function withoutAges({ evidence, ...finding }: { readonly evidence: string }): object {
  return { ...finding, evidence: evidence.replaceAll(/\d+(\.\d+)? ?(ms|s)\b/g, 'SOME TIME') };
}

const runs: readonly (readonly [what: string, world: WorldSpec, keys?: unknown])[] = [
  ['three nodes', threeNodeWorld],
  ['five nodes', fiveNodeWorld, { guests: { policy: { '111': 'shutdown' } } }],
  ['two nodes without a tie-breaker', presetWorlds['two-nodes'] ?? { nodes: {} }],
  ['a lone node', presetWorlds['lone-node'] ?? { nodes: {} }, { guests: { policy: { all: 'shutdown' } } }],
  ['a migration network that is the one of the nodes', { ...threeNodeWorld, migrationNetwork: '10.99.0.0/24' }],
  ['a guest that cannot leave', { ...threeNodeWorld, guests: { 101: { on: 'pve2', config: { hostpci0: '0000:01:00.0' } } } }],
];
for (const [what, world, keys] of runs)
  test(`a run on the copy ends like one on the original: ${what}`, async () => {
    const policy = config(keys);
    const real = await planSimulatedCluster({ world, ownNode: 'pve1' }, policy);
    const played = async (spec: WorldSpec) => (await simulateRun(scenarioOn(spec, policy), { version: 'x' })).rehearsed;
    const [original, copy] = [await played(world), await played(buildClusterCopy(real.cluster).world)];
    assert.equal(copy.end.kind, original.end.kind);
    assert.deepEqual(copy.broken, []);
    assert.deepEqual(
      copy.turns.map((turn) => turn.machine),
      original.turns.map((turn) => turn.machine),
    );
    assert.deepEqual(
      copy.margins.map((margin) => margin.votes),
      original.margins.map((margin) => margin.votes),
    );
  });

function scenarioOn(world: WorldSpec, policy: ReturnType<typeof config>): Scenario {
  return { file: 'x', intent: 'x', world, ownNode: 'pve1', only: [], seed: 0, config: policy, do: [], expect: { run: 'finished' } };
}

const output: readonly (readonly [what: string, seen: ReturnType<typeof clusterState>, text: RegExp])[] = [
  [
    'a node that did not answer',
    clusterState({
      nodes: [node('pve1'), node('pve2', { online: false, host: { answered: false, code: 'unreachable', why: 'no route' } }), node('pve3')],
    }),
    /^pve2: its packages, kernels and memory, because it did not respond \(no route\)$/,
  ],
  [
    'a fact that could not be read',
    clusterState({ nodes: [node('pve1', { facts: hostFacts({ kernel: unknownValue('no /boot') }) }), node('pve2'), node('pve3')] }),
    /^pve1: its kernels \(no \/boot\); a default is assumed$/,
  ],
  [
    'packages kept back',
    clusterState({
      nodes: [
        node('pve1', { facts: { pending: knownValue({ changes: [], removals: [], keptBack: ['linux-image'] }) } }),
        node('pve2'),
        node('pve3'),
      ],
    }),
    /^pve1: packages that apt keeps back without a hold \(linux-image\)$/,
  ],
  [
    'running tasks',
    clusterState({ tasks: knownValue([{ upid: 'U', node: 'pve2', type: 'vzdump', id: '101', user: 'root@pam', startedAtS: 1 }]) }),
    /^tasks that are currently running \(vzdump on pve2\)$/,
  ],
  [
    'a guest of an odd state',
    clusterState({ guests: [guest(101, { status: knownValue({ kind: 'odd', word: 'io-error' }) })] }),
    /^vm 101: its state io-error; it is simulated as paused$/,
  ],
  [
    'a guest nobody knows the state of',
    clusterState({ guests: [guest(101, { status: unknownValue('silence') })] }),
    /^vm 101: whether it runs on pve1 \(silence\); it is simulated as stopped$/,
  ],
  [
    'HA rules',
    clusterState({
      ha: knownValue(ha([service('vm:101', 'pve1')])),
      guests: [guest(101, { ha: { requested: 'started', crmState: 'started' } })],
    }),
    /^HA rules and groups/,
  ],
  [
    'votes set by hand',
    clusterState({ membership: cluster({ ...quorum([node('pve1'), node('pve2'), node('pve3')]), threshold: 1 }) }),
    /^the current quorum threshold of 1; the simulation uses 2/,
  ],
  [
    'sizes of local disks',
    clusterState({
      storages: [storage('pve1', 'local-lvm')],
      guests: [guest(101, { configFacts: { volumes: [volume('scsi0', 'local-lvm')] } })],
    }),
    /^sizes of packages and local disks/,
  ],
];
for (const [headline, seen, text] of output)
  test(`reports what the copy does not reproduce: ${headline}`, () => {
    const { missing } = buildClusterCopy(seen);
    assert.ok(
      missing.some((line) => text.test(line)),
      missing.join('\n'),
    );
  });
