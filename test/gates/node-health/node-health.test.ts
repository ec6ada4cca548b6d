import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeNodeHealth } from '../../../src/gates/node-health/node-health.ts';
import type { NodeHealthQuestion } from '../../../src/gates/node-health/comparison.ts';
import type { CephDaemon, PresentCephFacts } from '../../../src/model/cluster/ceph.ts';
import type { NodeHealthMoment, NodeObservation, NodeReadings } from '../../../src/model/cluster/node-health.ts';
import type { ZfsPoolFacts } from '../../../src/model/cluster/node.ts';
import type { RedundancySystem, VolumeMember } from '../../../src/model/storage/storage-redundancy.ts';
import type { NodeHealthBaseline } from '../../../src/model/plan/step.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { pveServiceNames, storage } from '../../builders/cluster.ts';

const connections = ['link 0 to node 1', 'link 0 to node 2', 'link 1 to node 1', 'link 1 to node 2'];
const daemon = (type: CephDaemon['type'], id: string): CephDaemon => ({ type, id, host: 'pve3' });
const [osd, manager] = [daemon('osd', '2'), daemon('mgr', 'pve3')];

const baseline: NodeHealthBaseline = {
  bootId: 'before',
  failedUnits: ['old.service'],
  activeServices: pveServiceNames,
  storages: ['local', 'nfs'],
  zfsPools: ['rpool', 'tank'],
  degradedPools: [],
  links: ['eno1', 'vmbr0'],
  corosyncLinks: connections,
  kernelErrors: ['ACPI Error'],
  clockSynchronised: true,
  cephDaemons: [osd, manager],
};

const active = Object.fromEntries(pveServiceNames.map((name) => [name, 'active']));
const readings: NodeReadings = {
  services: knownValue(active),
  failedUnits: knownValue(['old.service']),
  zfs: knownValue({ kind: 'healthy' }),
  zfsPools: knownValue(['new', 'rpool', 'tank']),
  links: knownValue(['eno1', 'vmbr0', 'vmbr1']),
  corosyncLinks: knownValue(connections),
  clockSynchronised: knownValue(true),
  kernelErrors: knownValue(['ACPI Error']),
};

interface Change extends Partial<Omit<NodeHealthQuestion, 'baseline' | 'observed'>> {
  readonly baseline?: Partial<NodeHealthBaseline>;
  readonly host?: Partial<NodeReadings>;
  readonly observed?: Partial<NodeObservation>;
}

function cephWith(changes: Partial<PresentCephFacts>): Change {
  const healthy = { kind: 'present', health: 'HEALTH_OK', checks: [], osdsUp: 3, osds: 3, unsettledPgs: 0, nooutHosts: [] } as const;
  const osdStates = [{ id: 2, isUp: true, isIn: true }];
  return { observed: { ceph: knownValue({ ...healthy, osdsByHost: {}, daemons: [osd, manager], osdStates, ...changes }) } };
}

/** Gives the state of the shared storage on the patched node and on pve1. */
function nfs(here: boolean | 'removed', elsewhere: boolean, content = ['images']): Change {
  const row = (node: string, available: boolean) => storage(node, 'nfs', { shared: true, available, content });
  const own = here === 'removed' ? [] : [row('pve3', here)];
  return { observed: { storages: knownValue([storage('pve3', 'local'), ...own, row('pve1', elsewhere)]) } };
}

function pool(state: string, condition: ZfsPoolFacts['condition'], faults = ['sdb UNAVAIL']): Change {
  const pools = [{ name: 'tank', state, condition, status: '', action: '', evidence: faults.join(', '), faults }];
  return { host: { zfs: knownValue({ kind: 'unhealthy', text: '', pools }) } };
}

/** The first member is on the patched node. */
function toMembers(states: readonly VolumeMember['state'][]): readonly VolumeMember[] {
  return states.map((state, at) => ({ name: `m${at}`, state, detail: state, ...(at === 0 ? { isLocal: true as const } : {}) }));
}

function volume(system: RedundancySystem, states: readonly VolumeMember['state'][]): Change {
  const members = toMembers(states);
  return {
    baseline: { redundantVolumes: [{ system, name: 'v', healthyMembers: 2 }] },
    host: { redundancy: knownValue([{ system, volumes: knownValue(members.length === 0 ? [] : [{ name: 'v', members }]) }]) },
  };
}

/** Gives the states of the members of the volumes `v0`, `v1` and so on. */
function severalVolumes(system: RedundancySystem, states: readonly (readonly VolumeMember['state'][])[]): Change {
  const volumes = states.map((members, at) => ({ name: `v${at}`, members: toMembers(members) }));
  return {
    baseline: { redundantVolumes: volumes.map(({ name }) => ({ system, name, healthyMembers: 2 })) },
    host: { redundancy: knownValue([{ system, volumes: knownValue(volumes) }]) },
  };
}

const fellBack: Change = { observed: { fallback: knownValue({ cause: 'fell-back', detail: 'it runs the old kernel again' }) } };
const service = (name: string, state: string): Change => ({ host: { services: knownValue({ ...active, [name]: state }) } });
const failed = (unit: string): Change => ({ host: { failedUnits: knownValue(['old.service', unit]) } });
const connected = (...indexes: number[]): Change => ({
  host: { corosyncLinks: knownValue(connections.filter((_, index) => indexes.includes(index))) },
});
const crashes = (count: number): Change => ({
  observed: { boots: { unexplained: Array.from({ length: count }, () => ({ bootId: 'b', endedAtMs: 0 })) } },
});
const logged = (...lines: readonly string[]): Change => ({ host: { kernelErrors: knownValue(lines) } });
const iscsiOutage = ['connection1:0: detected conn error (1022)', 'I/O error, dev sdb, sector 2048'];
const hang: Change = { host: { kernelErrors: knownValue(['ACPI Error', 'Unit Hang']) } };

function judge(moment: NodeHealthMoment, { baseline: before, host, observed, ...more }: Change) {
  return judgeNodeHealth({
    node: 'pve3',
    moment,
    baseline: { ...baseline, ...before },
    observed: {
      host: knownValue({ ...readings, ...host }),
      membership: 'member',
      storages: knownValue([]),
      ...nfs(true, true).observed,
      ...cephWith({}).observed,
      ...observed,
    },
    config: { kernel_errors: 'pause', unchecked_storage: [] },
    mayHaveRebooted: true,
    unchangedNodes: [{ name: 'pve1', corosyncLinks: ['link 0 to node 2', 'link 1 to node 2'] }],
    ...more,
  });
}

const moments = ['rejoin', 'undrain', 'same-run', 'later-run'] as const;

/** One letter for each moment: a problem, a problem with a key for `--accept`, unknown, a warning, accepted, or nothing. */
function summarize(change: Change): string {
  const letters = moments.map((moment) => {
    const { problems, warnings, accepted } = judge(moment, change);
    if (problems.some(({ isUnknown }) => isUnknown)) return 'U';
    if (problems.length > 0) return problems.every(({ key }) => key !== undefined) ? 'K' : 'P';
    return warnings.length > 0 ? 'w' : accepted.length > 0 ? 'a' : '-';
  });
  return letters.join('');
}

const warn: Change = { config: { kernel_errors: 'warn', unchecked_storage: [] } };
const downOsd = (isIn: boolean, unsettledPgs = 0) => cephWith({ osdStates: [{ id: 2, isUp: false, isIn }], unsettledPgs });
const blockedLrm = { kind: 'lrm-blocked', node: 'pve3' } as const;
const unread = unknownValue('it did not say');

const table: readonly (readonly [description: string, change: Change, letters: string, headline?: string])[] = [
  ['an unchanged node', {}, '----'],
  ['a failed service', service('pveproxy', 'failed'), 'PPKK', 'pveproxy on pve3 is failed'],
  ['a stopped service', service('pveproxy', 'inactive'), 'PKK-', 'pveproxy on pve3 is inactive'],
  ['a service that is starting', service('pve-guests', 'activating'), 'PPK-', 'pve-guests on pve3 is activating'],
  ['a service that was stopped before', { ...service('pve-ha-crm', 'inactive'), baseline: { activeServices: ['pveproxy'] } }, '----'],
  ['a failed unit', failed('new.service'), 'KKKw', 'new.service on pve3 has failed since patching began'],
  ['a failed job of proxroll', failed('proxroll-migrate-101.service'), 'KK--'],
  ['a failed container', failed('pve-container@200.service'), 'KK--'],
  ["a failed VM's scope", failed('101.scope'), 'KK--'],
  ...['my-proxroll-report.service', 'not-pve-container@1.service', 'session-4.scope', '101.scope.d.mount', 'pveproxy.service-check'].map(
    (unit) => [`the failed unit ${unit}`, failed(unit), 'KKKw'] as const,
  ),
  ['a service that is not listed', { baseline: { activeServices: ['ceph-mon'] } }, 'PPK-', 'ceph-mon on pve3 is missing'],
  ['a stopped HA service', service('pve-ha-lrm', 'inactive'), 'PKK-'],
  ['an HA service that the run has blocked', { ...service('pve-ha-lrm', 'inactive'), temporaryChanges: [blockedLrm] }, '----'],
  ['another stopped service while HA is blocked', { ...service('pveproxy', 'inactive'), temporaryChanges: [blockedLrm] }, 'PKK-'],
  ['a degraded pool', pool('DEGRADED', 'sick'), 'KKKK', 'pool tank of pve3 is DEGRADED: sdb UNAVAIL'],
  ['a suspended pool', pool('SUSPENDED', 'sick'), 'PPPP'],
  ['a resilver', pool('ONLINE', 'healing'), 'PPww', 'pool tank of pve3 is being resilvered: sdb UNAVAIL'],
  ['a notice about a whole pool', pool('ONLINE', 'whole'), '----'],
  ['repaired checksum errors', pool('ONLINE', 'repaired'), '----'],
  ['a pool that was degraded before', { ...pool('DEGRADED', 'sick'), baseline: { degradedPools: ['tank'] } }, '-K--'],
  ['a degraded pool that is now suspended', { ...pool('SUSPENDED', 'sick'), baseline: { degradedPools: ['tank'] } }, 'PPPP'],
  ['an unparsed ZFS problem', { host: { zfs: knownValue({ kind: 'unhealthy', text: 'odd' }) } }, 'PPPP', 'ZFS on pve3: odd'],
  ['an exported pool', { host: { zfsPools: knownValue(['rpool']) } }, 'KKK-', 'ZFS pool tank is no longer imported on pve3'],
  ['a missing ZFS module', { host: { zfs: knownValue({ kind: 'absent' }) } }, 'KKK-'],
  ['a lost bridge', { host: { links: knownValue(['eno1']) } }, 'KKKK', 'network interface vmbr0 on pve3 is no longer up'],
  ['a removed bridge', { host: { links: knownValue(['eno1']), configuredLinks: knownValue(['eno1']) } }, '-K--'],
  ['a lost time server', { host: { clockSynchronised: knownValue(false) } }, 'KK--', 'the clock of pve3 is not synchronised yet'],
  ['a time server behind a stopped guest', { host: { clockSynchronised: knownValue(false) }, hasStoppedGuests: true }, '----'],
  ['a lost corosync link', connected(0, 1), 'KKKK', 'corosync on pve3: link 1 to node 1 is not connected'],
  ['a corosync link that all nodes have lost', { ...connected(0, 1), unchangedNodes: [{ name: 'pve1', corosyncLinks: [] }] }, 'KKKw'],
  ['a corosync link that another node has lost', connected(0, 1, 2), 'KK--'],
  ['other nodes that are off', connected(), 'KK--'],
  ['a standalone node', { host: { corosyncLinks: unread }, observed: { membership: 'standalone' } }, '----'],
  ['a node outside the cluster', { observed: { membership: 'offline' } }, '--PP'],
  ['a lost storage', nfs(false, true), 'KKKK', 'storage nfs is not available on pve3'],
  ['an accepted storage', { ...nfs(false, true), acceptedIds: ['pve3/storage/nfs'] }, 'aaaa'],
  ['a storage that is accepted on another node', { ...nfs(false, true), acceptedIds: ['pve2/storage/nfs'] }, 'KKKK'],
  ['a removed storage', nfs('removed', true), 'KK--'],
  ['a NAS that is down for all nodes', nfs(false, false), 'KKw-'],
  ['guest disks that all nodes have lost after their update', { ...nfs(false, false), unchangedNodes: [] }, 'KKKK'],
  ['a backup server that is off', { ...nfs(false, false, ['backup']), unchangedNodes: [] }, 'KKww'],
  ['a storage that a stopped guest may serve', { ...nfs(false, false), hasStoppedGuests: true }, '----'],
  ['a lost storage while guests are stopped', { ...nfs(false, true), hasStoppedGuests: true }, 'KKKK'],
  ['an OSD that is down', downOsd(true), 'PPPP', 'osd.2 has not rejoined Ceph'],
  ['an OSD that is down and out', downOsd(false), 'KKKK'],
  ['an accepted OSD while Ceph recovers', { ...downOsd(false, 5), acceptedIds: ['pve3/ceph-daemon/osd.2'] }, 'PPaa'],
  ['an OSD that is down beside an accepted manager', { ...downOsd(true), acceptedIds: ['pve3/ceph-daemon/mgr.pve3'] }, 'PPPP'],
  ['a destroyed OSD', cephWith({ daemons: [manager], osdStates: [] }), 'KK--'],
  ['a manager that is gone', cephWith({ daemons: [osd] }), 'KKK-'],
  ['a removed Ceph', { observed: { ceph: knownValue({ kind: 'absent' }) } }, 'PP--', 'Ceph is no longer configured'],
  ['a lost storage path', volume('multipath', ['healthy', 'failed']), 'KKKK'],
  ['a removed multipath device', volume('multipath', []), 'KK--'],
  ['a failed DRBD disk', volume('drbd', ['failed', 'healthy']), 'PPPP'],
  ['a DRBD peer that is down', volume('drbd', ['healthy', 'failed']), 'PP--'],
  [
    'an unchecked storage system',
    { ...volume('drbd', ['failed']), config: { kernel_errors: 'pause', unchecked_storage: ['drbd'] } },
    '----',
  ],
  ['a lost NVMe path', volume('nvme', ['healthy', 'failed']), 'KKKK'],
  [
    'the loss of a second NVMe path',
    severalVolumes('nvme', [
      ['healthy', 'healthy'],
      ['healthy', 'failed'],
    ]),
    'KKKK',
  ],
  [
    'a failed disk of a second DRBD resource',
    severalVolumes('drbd', [
      ['healthy', 'healthy'],
      ['failed', 'healthy'],
    ]),
    'PPPP',
  ],
  ['a storage system that has been removed', { ...volume('drbd', []), host: volume('multipath', ['failed']).host ?? {} }, 'PP--'],
  [
    'a storage system that cannot be read',
    { ...volume('drbd', []), host: { redundancy: knownValue([{ system: 'drbd', volumes: unread }]) } },
    'PPPP',
  ],
  [
    'a storage system that is gone beside an unreadable one',
    { ...volume('drbd', []), host: { redundancy: knownValue([{ system: 'nvme', volumes: unread }]) } },
    'PP--',
  ],
  ['unreadable storage paths of a node that had none', { host: { redundancy: unread } }, '----'],
  [
    'a destroyed monitor',
    { ...cephWith({ monitors: { inQuorum: ['pve1'], configured: 1 } }), baseline: { cephDaemons: [daemon('mon', 'pve3')] } },
    'KK--',
  ],
  ['a Ceph that is not compared', { observed: { ceph: undefined } }, '----'],
  ['an unreadable Ceph on a node without daemons', { observed: { ceph: unread }, baseline: { cephDaemons: [] } }, '----'],
  ['guest disks that only nodes with the update have lost', { ...nfs(false, false), unchangedNodes: [{ name: 'pve2' }] }, 'KKKK'],
  [
    'a lost bridge that is still configured',
    { host: { links: knownValue(['eno1']), configuredLinks: knownValue(['eno1', 'vmbr0']) } },
    'KKKK',
  ],
  ['a lost bridge and an empty configuration', { host: { links: knownValue(['eno1']), configuredLinks: knownValue([]) } }, 'KKKK'],
  [
    'a second link to a node that is off',
    { ...connected(0), baseline: { corosyncLinks: ['link 0 to node 1', 'link 1 to node 2'] } },
    'KK--',
  ],
  [
    'a second link to a node that is on',
    { ...connected(0), baseline: { corosyncLinks: ['link 0 to node 1', 'link 1 to node 1'] } },
    'KKKK',
  ],
  ['a node that still runs the new kernel', { observed: { fallback: knownValue(undefined) } }, '----'],
  ['a return to the old kernel', fellBack, 'PPPP', 'it runs the old kernel again'],
  ['a new kernel error', hang, 'PKPP', 'new kernel errors on pve3: Unit Hang'],
  ['a new kernel error with kernel_errors: warn', { ...hang, ...warn }, 'wwww'],
  ['a container that runs out of memory', logged('Memory cgroup out of memory: Killed process 4711 (java)'), '----'],
  ['a kernel error that shows no fault', logged('widget: unknown setting'), 'wwww'],
  [
    'an iSCSI outage that an unchanged node shares',
    { ...logged(...iscsiOutage), unchangedNodes: [{ name: 'pve1' }, { name: 'pve2', kernelErrors: iscsiOutage }] },
    'wwww',
  ],
  ['an iSCSI outage of its own', { ...logged(...iscsiOutage), unchangedNodes: [{ name: 'pve1', kernelErrors: ['ACPI Error'] }] }, 'PKPP'],
  ['an accepted kernel error', { ...hang, acceptedKernelErrors: ['Unit Hang'] }, 'aaaa'],
  ['a new error of the old kernel', { ...hang, mayHaveRebooted: false }, 'PK--'],
  ['an unreadable kernel log with kernel_errors: warn', { host: { kernelErrors: unread }, ...warn }, 'UU--'],
  ['a reboot by a person', crashes(0), '----'],
  ['one crash', crashes(1), 'PPPw'],
  ['one crash at the end of a run', { ...crashes(1), isRunEnding: true }, 'wwww'],
  ['two crashes at the end of a run', { ...crashes(2), isRunEnding: true }, 'PPPP'],
  ['two crashes', crashes(2), 'PPPP', 'it has gone down 2 times without a shutdown, last in boot b'],
  ['a reboot of unknown cause', { observed: { boots: { unexplained: [], unknown: 'no journal' } } }, 'PPPw'],
  ['a node that does not answer', { observed: { host: unread } }, 'UUUU', 'it did not say'],
  ['unreadable storages', { observed: { storages: unread } }, 'UUUU'],
  ['an unreadable Ceph', { observed: { ceph: unread } }, 'UUUU'],
  ['unreadable storage paths', { ...volume('multipath', []), host: { redundancy: unread } }, 'UUUU'],
  ['an unreadable list of pools', { host: { zfsPools: unread } }, 'UUU-'],
  ['an unreadable clock', { host: { clockSynchronised: unread } }, 'UU--'],
  ...(['services', 'failedUnits', 'zfs', 'links', 'corosyncLinks', 'kernelErrors'] as const).map(
    (name) => [`unreadable ${name}`, { host: { [name]: unread } }, 'UUUU', 'it did not say'] as const,
  ),
];

for (const [description, change, letters, headline] of table)
  test(`judges ${description} as ${letters}`, () => {
    assert.equal(summarize(change), letters);
    if (headline !== undefined) assert.equal(judge('rejoin', change).problems[0]?.headline, headline);
  });

const listHeadlines = (moment: NodeHealthMoment, change: Change) => judge(moment, change).problems.map(({ headline }) => headline);

test('reports a failed service once', () =>
  assert.deepEqual(listHeadlines('same-run', { host: { ...service('pveproxy', 'failed').host, ...failed('pveproxy.service').host } }), [
    'pveproxy on pve3 is failed',
  ]));

test('ignores missing bridges and VLANs that a guest had created', () =>
  assert.deepEqual(
    listHeadlines('rejoin', { baseline: { links: ['eno1', 'eno1.100', 'eno1.20', 'vmbr0', 'vmbr0v100', 'vmbr1.100', 'wanv6'] } }),
    [
      'network interface eno1.20 on pve3 is no longer up',
      'network interface vmbr1.100 on pve3 is no longer up',
      'network interface wanv6 on pve3 is no longer up',
    ],
  ));

test('identifies a degraded pool by its faulty devices, so that an acceptance does not cover a further one', () => {
  const getNames = (...faults: string[]) => judge('rejoin', pool('DEGRADED', 'sick', faults)).problems[0]?.key?.names;
  assert.deepEqual(getNames('sdb UNAVAIL'), ['tank', 'sdb-UNAVAIL']);
  assert.deepEqual(getNames('sdb UNAVAIL', 'sdc FAULTED'), ['tank', 'sdb-UNAVAIL', 'sdc-FAULTED']);
});

test('marks a resilver and a resync as healing', () => {
  assert.equal(judge('rejoin', pool('ONLINE', 'healing')).problems[0]?.isHealing, true);
  assert.equal(judge('rejoin', volume('drbd', ['syncing', 'healthy'])).problems[0]?.isHealing, true);
  assert.equal(judge('rejoin', pool('DEGRADED', 'sick')).problems[0]?.isHealing, undefined);
});

function judgeByOldBaseline(host: Partial<NodeReadings> | undefined, mayHaveRebooted: boolean, more: Partial<NodeHealthBaseline> = {}) {
  return judgeNodeHealth({
    node: 'pve3',
    moment: 'rejoin',
    baseline: { bootId: 'a', failedUnits: ['old.service'], activeServices: [], storages: [], ...more },
    observed: { host: knownValue({ ...readings, ...host }), membership: 'member', storages: knownValue([]) },
    config: { kernel_errors: 'pause', unchecked_storage: [] },
    mayHaveRebooted,
  }).problems.map(({ area }) => area);
}

test('ignores what the baseline of an older release does not have', () => {
  const host = { links: unread, zfsPools: unread, corosyncLinks: unread, clockSynchronised: unread, kernelErrors: unread };
  assert.deepEqual(judgeByOldBaseline(host, true), []);
});

test('does not compare Ceph with a baseline that has no list of its daemons', () => {
  const { problems } = judgeNodeHealth({
    node: 'pve3',
    moment: 'rejoin',
    baseline: { bootId: 'a', failedUnits: ['old.service'], activeServices: [], storages: [] },
    observed: { host: knownValue(readings), membership: 'member', storages: knownValue([]), ceph: unread },
    config: { kernel_errors: 'pause', unchecked_storage: [] },
    mayHaveRebooted: true,
  });
  assert.deepEqual(problems, []);
});

test('tolerates a degraded pool by the baseline of an older release only if the node has not rebooted', () => {
  assert.deepEqual(judgeByOldBaseline(pool('DEGRADED', 'sick').host, false), []);
  assert.deepEqual(judgeByOldBaseline(pool('DEGRADED', 'sick').host, true), ['pool']);
});

test('recognises kernel errors in the baseline of an older release', () =>
  assert.deepEqual(
    judgeByOldBaseline({ kernelErrors: knownValue(['ccp #:#:#.#: failed']) }, true, { kernelErrors: ['ccp #:af:#.#: failed'] }),
    [],
  ));

for (const [change, area, kind, names] of [
  [service('pveproxy', 'inactive'), 'service', 'unit', ['pveproxy.service']],
  [failed('new.service'), 'unit', 'unit', ['new.service']],
  [nfs(false, true), 'storage', 'storage', ['nfs']],
  [downOsd(false), 'ceph', 'ceph-daemon', ['osd.2']],
  [pool('DEGRADED', 'sick'), 'pool', 'degraded-pool', ['tank', 'sdb-UNAVAIL']],
  [{ host: { zfsPools: knownValue(['rpool']) } }, 'pool', 'zfs-pool', ['tank']],
  [volume('multipath', ['healthy', 'failed']), 'redundancy', 'multipath', ['v.1']],
  [{ host: { links: knownValue(['eno1']) } }, 'interface', 'interface', ['vmbr0']],
  [{ host: { clockSynchronised: knownValue(false) } }, 'clock', 'clock', []],
  [connected(0, 1, 2), 'corosync-link', 'corosync-link', ['link-1-to-node-2']],
] as const)
  test(`a problem in the area ${area} is accepted as ${[kind, ...names].join('/')}`, () =>
    assert.deepEqual(
      judge('undrain', change).problems.map((problem) => [problem.area, problem.key]),
      [[area, { kind, names }]],
    ));

test('a node that is silent or offline has one problem, whatever its corosync links are', () => {
  assert.deepEqual(judge('same-run', { observed: { host: unread } }).problems, [
    { area: 'membership', headline: 'it did not say', isUnknown: true },
  ]);
  assert.deepEqual(judge('same-run', { ...connected(0, 1), observed: { membership: 'offline' } }).problems, [
    { area: 'membership', headline: 'pve3 is offline in the cluster' },
  ]);
});

test('a return to the old kernel is a problem of the running kernel', () =>
  assert.deepEqual(judge('later-run', fellBack).problems, [{ area: 'running-kernel', headline: 'it runs the old kernel again' }]));

test('accepts only the kernel errors that were named', () => {
  const { problems, accepted } = judge('rejoin', {
    host: { kernelErrors: knownValue(['Oops', 'Unit Hang']) },
    acceptedKernelErrors: ['Oops'],
  });
  assert.deepEqual([problems[0]?.kernelErrors, accepted[0]?.kernelErrors], [['Unit Hang'], ['Oops']]);
});

test('names the first volume that lacks a path, and counts the others', () => {
  const oneLost = ['healthy', 'failed'] as const;
  const first = 'multipath device v0 on pve3 has 1 of 2 working paths (m1: failed)';
  assert.deepEqual(listHeadlines('rejoin', severalVolumes('multipath', [oneLost])), [first]);
  assert.deepEqual(listHeadlines('rejoin', severalVolumes('multipath', [oneLost, oneLost, oneLost])), [`${first}, and 2 more`]);
});

test('names a suspended pool', () =>
  assert.deepEqual(listHeadlines('rejoin', pool('SUSPENDED', 'sick')), ['pool tank of pve3 is SUSPENDED: sdb UNAVAIL']));

test('warns of a storage that no node reaches', () =>
  assert.equal(judge('same-run', nfs(false, false)).warnings[0]?.headline, 'storage nfs is not available on any node'));

test('another storage of a node without the update does not excuse a lost one', () => {
  const storages = knownValue([storage('pve3', 'local'), storage('pve3', 'nfs', { available: false }), storage('pve1', 'local')]);
  assert.equal(summarize({ observed: { storages } }), 'KKKK');
});

test("does not take other names for a guest's bridge or VLAN port", () =>
  assert.deepEqual(listHeadlines('rejoin', { baseline: { links: ['eno1', 'eno1.200', 'vmbr0', 'vmbr0v100', 'vmbr0v7a'] } }), [
    'network interface eno1.200 on pve3 is no longer up',
    'network interface vmbr0v7a on pve3 is no longer up',
  ]));

test('after manual maintenance, a failed unit is dated from the drain', () =>
  assert.deepEqual(listHeadlines('undrain', failed('new.service')), ['new.service on pve3 has failed since the drain']));

test('a service that has begun to crash is damage, and in later runs a warning', () => {
  const units = Object.entries({ 'new.service': 59_999, 'settled.service': 60_000, 'known.service': 0, 'old.service': 0 });
  const host = { restartingUnits: knownValue(units.map(([name, upMs]) => ({ name, upMs }))) };
  const before = { restartingUnits: ['known.service'] };
  const find = (moment: NodeHealthMoment, list: 'problems' | 'warnings') =>
    judge(moment, { host, baseline: before })[list].map(({ area, headline, key }) => ({ area, headline, key }));
  const expected = [{ area: 'unit', headline: 'new.service on pve3 keeps crashing', key: { kind: 'unit', names: ['new.service'] } }];
  assert.deepEqual([find('rejoin', 'problems'), find('later-run', 'warnings')], [expected, expected]);
  assert.deepEqual([listHeadlines('rejoin', { host }), listHeadlines('rejoin', { baseline: before })], [[], []]);
});
