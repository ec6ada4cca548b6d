import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  canEnterGuest,
  isGuestEnrolled,
  listMissingNofailShares,
  listNameResolutionRegressions,
  listServedResourceRegressions,
  listSystemRegressions,
  mergeBaselines,
  type NodeUseObservation,
  type SystemObservation,
} from '../../../src/gates/machine-health/health-baseline.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { MachineBaseline, StorageState, SystemBaseline } from '../../../src/model/health/health.ts';
import { config, guest as buildGuest } from '../../builders/cluster.ts';
import { buildReading, buildWorkload } from '../../builders/workloads.ts';

const unreadable = unknownValue('no answer');
const server = { machines: { backup: { kind: 'pbs', vmid: 120, name: 'shop' } } };
const excluding = { patch: { 'tag:old': 'never', 'tag:fragile': 'never' } };

for (const [how, keys, isEnrolled] of [
  ['is not listed', {}, false],
  ['is listed', { guests: { patch: { 120: 'shop' } } }, true],
  ['has taken over a listed VMID', { guests: { patch: { 120: 'wiki' } } }, false],
  ['has a selected tag', { guests: { patch: { 'tag:web': true } } }, true],
  ['is listed, but has an excluded tag', { guests: { patch: { 120: 'shop', ...excluding.patch } } }, false],
  ['is excluded by its type', { guests: { patch: { all: true, 'type:ct': false } } }, false],
  ['is selected by its name', { guests: { patch: { shop: true, 'type:ct': false } } }, true],
  ['has tags that disagree', { guests: { patch: { 'tag:web': true, 'tag:fragile': false } } }, false],
  ['is a server, to which tags do not apply', { ...server, guests: excluding }, true],
] as const)
  test(`a guest that ${how} is ${isEnrolled ? '' : 'not '}enrolled`, () => {
    assert.equal(isGuestEnrolled({ vmid: 120, kind: 'lxc', name: 'shop', tags: ['web', 'fragile'] }, config(keys)), isEnrolled);
  });

const before: SystemBaseline = { booted: true, failedUnits: ['old.service'], mounts: ['/', '/srv'] };
const same: SystemObservation = {
  booted: knownValue(true),
  workloads: buildReading({ name: 'old.service', state: 'failed' }),
  mounts: knownValue(['/', '/srv']),
};
const worse: SystemObservation = {
  booted: knownValue(false),
  workloads: buildReading({ name: 'a.service', state: 'failed' }, { name: 'old.service', state: 'failed' }),
  mounts: knownValue(['/']),
};
const blind: SystemObservation = { booted: unreadable, workloads: { service: unreadable, container: unreadable }, mounts: unreadable };

test('reports what has broken inside a machine, but not what was broken before', () => {
  assert.deepEqual(listSystemRegressions(before, same), []);
  assert.deepEqual(listSystemRegressions(before, worse), [
    'it has not finished booting',
    'a.service has failed',
    '/srv is no longer mounted',
  ]);
  assert.deepEqual(listSystemRegressions({}, worse), []);
});

test('reports a service that keeps crashing after a restart, until it has run for a minute', () => {
  const baseline = { ...before, workloads: [JSON.stringify(buildWorkload())] };
  const compare = (ageMs: number) => listSystemRegressions(baseline, { ...same, workloads: buildReading({ restarts: 3, ageMs }) });
  assert.deepEqual([compare(59_000), compare(60_000)], [['service wiki.service keeps crashing'], []]);
});

test('what can no longer be read is a regression, unless it could not be read before', () => {
  assert.deepEqual(listSystemRegressions(before, blind), [
    'its state can no longer be read (no answer)',
    'its failed units can no longer be read (no answer)',
    'its mounts can no longer be read (no answer)',
  ]);
  assert.deepEqual(listSystemRegressions({}, blind), []);
});

const lost = 'it no longer resolves names such as deb.example.org';
for (const [resolves, mayBeOutage, isFinal, expected] of [
  [knownValue(true), false, true, []],
  [knownValue(false), false, false, [`${lost}, although the local node does: see its /etc/resolv.conf`]],
  [knownValue(false), true, false, []],
  [knownValue(false), true, true, [lost]],
  [unreadable, true, false, ['its name resolution can no longer be tested (no answer)']],
] as const)
  test(`judges the lookup ${JSON.stringify(resolves)} ${mayBeOutage ? 'during an outage ' : ''}${isFinal ? 'at the end' : 'mid-run'}`, () => {
    assert.deepEqual(listNameResolutionRegressions({ name: 'deb.example.org', resolves, mayBeOutage }, isFinal), expected);
  });

const on = (name: string, ...nodes: readonly string[]) => nodes.map((node) => ({ name, node }));
const report = (state: StorageState | 'removed', ...usable: readonly string[]): NodeUseObservation => ({
  storages: knownValue(
    new Map(
      state === 'removed'
        ? []
        : [
            ['nightly', state],
            ['other', 'active'],
          ],
    ),
  ),
  usableShares: knownValue(usable),
});
const silent: NodeUseObservation = { storages: unreadable, usableShares: unreadable };
const inactive = (nodes: string, isServerFault: boolean) => ({ text: `storage nightly is not active on ${nodes}`, isServerFault });

for (const [what, observed, expected] of [
  ['is active', { pve1: report('active'), pve2: report('active') }, []],
  ['was disabled or removed', { pve1: report('disabled'), pve2: report('removed') }, []],
  ['is inactive where it was before', { pve1: report('active'), pve2: report('active'), pve3: report('inactive') }, []],
  ['is lost everywhere', { pve1: report('inactive'), pve2: report('inactive') }, [inactive('pve1 and pve2', true)]],
  ['is lost on the only online node', { pve2: report('inactive') }, [inactive('pve2', true)]],
  ['is lost on one node', { pve1: report('active'), pve2: report('inactive') }, [inactive('pve2', false)]],
  ['cannot be checked', { pve1: silent }, [{ text: 'storage nightly cannot be checked on pve1', isServerFault: false }]],
] as const)
  test(`judges a storage that ${what}`, () => {
    const storages = [...on('nightly', 'pve1', 'pve2'), ...on('other', 'pve3')];
    assert.deepEqual(listServedResourceRegressions({ storages }, new Map(Object.entries(observed))), expected);
  });

test('a stale share is reported, but is never taken for a fault of its server', () => {
  const shares = on('/srv/films', 'pve1', 'pve2');
  const judge = (observed: Record<string, NodeUseObservation>) =>
    listServedResourceRegressions({ shares }, new Map(Object.entries(observed)));
  assert.deepEqual(judge({ pve1: report('inactive', '/srv/films') }), []);
  assert.deepEqual(judge({ pve1: report('active') }), [{ text: 'share /srv/films is stale or not mounted on pve1', isServerFault: false }]);
  assert.deepEqual(judge({ pve2: silent }), [{ text: 'share /srv/films cannot be checked on pve2', isServerFault: false }]);
});

const lostVote = { text: 'the quorum device no longer votes for pve1', isServerFault: false };
for (const [what, votes, expected] of [
  ['is back', { pve1: knownValue(true), pve2: knownValue(true) }, []],
  ['is lost on one node', { pve1: knownValue(false), pve2: knownValue(true) }, [lostVote]],
  ['is lost on the only online node', { pve1: knownValue(false) }, [lostVote]],
  ['is missing where it was missing before', { pve3: knownValue(false) }, []],
  ['cannot be read', { pve2: unreadable }, [{ text: 'the quorum device cannot be checked on pve2', isServerFault: false }]],
] as const)
  test(`judges a vote of the quorum device that ${what}`, () => {
    const observed = new Map(Object.entries(votes).map(([node, hasQdeviceVote]) => [node, { ...report('active'), hasQdeviceVote }]));
    assert.deepEqual(listServedResourceRegressions({ qdeviceNodes: ['pve1', 'pve2'] }, observed), expected);
  });

test('requires the votes and the used shares of every baseline of a machine', () => {
  const plain: MachineBaseline = { title: 'gate', probes: [] };
  const [merged] = mergeBaselines([
    plain,
    { ...plain, qdeviceNodes: ['pve1'], usedShares: on('/srv/films', 'pve1') },
    { ...plain, qdeviceNodes: ['pve2'], usedShares: on('/srv/films', 'pve2') },
    plain,
  ]);
  assert.deepEqual(merged?.qdeviceNodes, ['pve1', 'pve2']);
  assert.deepEqual(merged.usedShares, on('/srv/films', 'pve1', 'pve2'));
});

const guest = { kind: 'lxc', vmid: 120 } as const;
const title = 'ct 120 (web)';

test('requires whatever worked before any disruption of a machine', () => {
  const nas: MachineBaseline = { title: 'nas', probes: ['its shell'] };
  const first: MachineBaseline = {
    title,
    guest,
    probes: ['tcp://:22', 'tcp://:80'],
    storages: on('files', 'pve1'),
    system: { failedUnits: ['a.service', 'b.service'], mounts: ['/srv'], resolvedName: 'deb.example.org' },
  };
  const second: MachineBaseline = {
    title: 'ct 120 (renamed)',
    guest,
    probes: ['tcp://:22', 'its shell'],
    address: '192.0.2.7',
    storages: on('files', 'pve1', 'pve2'),
    shares: on('/mnt/web', 'pve2'),
    system: { booted: true, failedUnits: ['b.service', 'c.service'], mounts: ['/'] },
  };
  assert.deepEqual(mergeBaselines([first, nas, second]), [
    {
      ...second,
      title,
      probes: ['tcp://:22', 'tcp://:80', 'its shell'],
      system: { booted: true, failedUnits: ['b.service'], mounts: ['/srv', '/'], resolvedName: 'deb.example.org' },
    },
    nas,
  ]);
});

test('a baseline of an earlier release, or one with an unreadable list, takes nothing away from another', () => {
  const full: MachineBaseline = { title, guest, probes: [], system: { failedUnits: ['a.service'], mounts: [] } };
  for (const other of [
    { title, guest, probes: [] },
    { title, guest, probes: [], system: {} },
  ])
    for (const order of [
      [full, other],
      [other, full],
    ])
      assert.deepEqual(mergeBaselines(order), [{ ...full, storages: [], shares: [] }]);
});

test('lists the nofail shares that are missing or cannot be checked', () => {
  assert.deepEqual(listMissingNofailShares({}, unknownValue('timeout')), []);
  assert.deepEqual(listMissingNofailShares({ nofailShares: ['/a'] }, unknownValue('timeout')), ['/a cannot be checked (timeout)']);
  assert.deepEqual(listMissingNofailShares({ nofailShares: ['/a', '/b'] }, knownValue(['/a'])), [
    '/b is no longer mounted, perhaps because the guest started before the server of that share',
  ]);
});

for (const [what, facts, entry, expected] of [
  ['a container', { kind: 'lxc' }, {}, true],
  ['a container that is not enrolled', { kind: 'lxc', name: 'wiki' }, {}, false],
  ['a VM without an agent', {}, {}, false],
  ['a VM with an agent', { configFacts: { agent: '1' } }, {}, true],
  ['a VM with SSH', {}, { ssh: 'root@192.0.2.20' }, true],
  ['a VM with Windows', { configFacts: { agent: '1', isWindows: true } }, {}, false],
] as const)
  test(`${expected ? 'enters' : 'does not enter'} ${what}`, () => {
    assert.equal(
      canEnterGuest(buildGuest(120, { name: 'shop', ...facts }), config({ guests: { patch: { 120: { name: 'shop', ...entry } } } })),
      expected,
    );
  });

test('a system unit that had failed is excused only by the list of failed units, and any other service by its own state', () => {
  const failed = [
    { name: 'wiki.service', state: 'failed' },
    { name: 'nginx', state: 'failed' },
  ] as const;
  const workloads = failed.map((one) => JSON.stringify(buildWorkload(one)));
  assert.deepEqual(listSystemRegressions({ failedUnits: [], workloads }, { ...same, workloads: buildReading(...failed) }), [
    'wiki.service has failed',
  ]);
});
