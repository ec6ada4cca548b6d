import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeUnsettledPlacementGroups,
  listCephDaemonProblems,
  listDegradedFileSystems,
  listExpendableCephDaemons,
} from '../../../src/gates/ceph/ceph-recovery.ts';
import { assessMachineDowntime } from '../../../src/gates/disruption/disruption.ts';
import type { CephDaemon, PresentCephFacts } from '../../../src/model/cluster/ceph.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { withPlainText } from '../../support/plain-text.ts';

const [mon, mgr, osd, mds] = [
  { type: 'mon', id: 'a', host: 'pve1' },
  { type: 'mgr', id: 'a', host: 'pve1' },
  { type: 'osd', id: '0', host: 'pve1' },
  { type: 'mds', id: 'a', host: 'pve1' },
] as const;
const all = [mon, mgr, osd, mds];
const buildCephFs = (ranks: number, ...states: readonly string[]) => ({
  standbys: [],
  fileSystems: [{ name: 'shared', ranks, servers: states.map((state) => ({ name: 'b', state })) }],
});
const healthy: PresentCephFacts = {
  kind: 'present',
  health: 'HEALTH_OK',
  checks: [],
  osds: 2,
  osdsUp: 1,
  unsettledPgs: 0,
  osdsByHost: { pve1: [0, 1] },
  nooutHosts: [],
  osdStates: [
    { id: 0, isUp: true, isIn: true },
    { id: 1, isUp: false, isIn: false },
  ],
  daemons: [...all, { type: 'osd', id: '1', host: 'pve1' }],
  monitors: { inQuorum: ['a', 'b'], configured: 3 },
  managers: { active: 'b', standbys: ['a'] },
  cephFs: buildCephFs(1, 'active'),
};
const withoutActives = { managers: { active: '', standbys: ['a'] }, cephFs: buildCephFs(1, 'replay') };

const cases: readonly (readonly [
  title: string,
  expected: readonly CephDaemon[],
  now: Partial<PresentCephFacts>,
  problems: readonly string[],
])[] = [
  ['ignores an OSD that was already dead', all, {}, []],
  ['waits for the monitor', all, { monitors: { inQuorum: ['b', 'c'], configured: 3 } }, ['mon.a has not rejoined Ceph']],
  ['waits for an OSD even if it is out', all, { osdStates: [{ id: 0, isUp: false, isIn: false }] }, ['osd.0 has not rejoined Ceph']],
  ['waits for the manager and the metadata server', all, { daemons: [mon, osd] }, ['mgr.a and mds.a have not rejoined Ceph']],
  ['waits for takeovers', all, withoutActives, ['Ceph has no active manager', 'a metadata server of CephFS shared is not active yet']],
  ['ignores takeovers of other daemon types', [mon, osd], withoutActives, []],
];

for (const [title, expected, now, problems] of cases)
  test(title, () => assert.deepEqual(listCephDaemonProblems(expected, { ...healthy, ...now }), problems));

test('counts no daemon as back if the facts do not list any', () => {
  const { daemons: _daemons, managers: _managers, cephFs: _cephFs, ...old } = healthy;
  assert.deepEqual(listCephDaemonProblems([mgr, mds], old), ['mgr.a and mds.a have not rejoined Ceph']);
});

test('needs an active metadata server for every rank', () => {
  assert.deepEqual(listDegradedFileSystems({ cephFs: buildCephFs(2, 'active', 'standby-replay') }), ['shared']);
  assert.deepEqual(listDegradedFileSystems({ cephFs: buildCephFs(2, 'active', 'active') }), []);
  assert.deepEqual(listDegradedFileSystems({ cephFs: buildCephFs(0) }), []);
});

test('describes unclean placement groups, and mentions OSDs only if some are down', () => {
  assert.equal(describeUnsettledPlacementGroups({ unsettledPgs: 0, osds: 3, osdsUp: 2 }), undefined);
  assert.equal(describeUnsettledPlacementGroups({ unsettledPgs: 1, osds: 3, osdsUp: 3 }), '1 placement group is not active+clean yet');
  assert.equal(
    describeUnsettledPlacementGroups({ unsettledPgs: 64, osds: 3, osdsUp: 2 }),
    '2 of 3 OSDs are up, and 64 placement groups are not active+clean yet',
  );
});

test('lets Ceph daemons stop only if Ceph agrees', () => {
  assert.deepEqual(assessMachineDowntime([knownValue({ kind: 'ceph', daemons: 'osd.0', safety: { safe: true } })]), { kind: 'proceed' });
  assert.deepEqual(
    withPlainText(assessMachineDowntime([knownValue({ kind: 'ceph', daemons: 'osd.0', safety: { safe: false, why: 'too few copies' } })])),
    {
      kind: 'wait',
      why: 'it is not safe to stop Ceph osd.0: too few copies',
      fix: 'check ceph -s, and wait until Ceph has recovered',
    },
  );
});

const retiredOsd = { type: 'osd', id: '1', host: 'pve1' } as const;
const { osdStates: _osdStates, ...withoutOsdStates } = healthy;
const withDownOsd = { ...healthy, osdStates: [{ id: 0, isUp: false, isIn: true }] };
const withoutMonitor = { monitors: { inQuorum: ['b', 'c'], configured: 3 } };

const losses: readonly (readonly [title: string, expected: readonly CephDaemon[], ceph: PresentCephFacts, names: readonly string[]])[] = [
  ['nothing if all daemons are back', all, healthy, []],
  ['an OSD that is out', [...all, retiredOsd], healthy, ['osd.1']],
  ['an OSD that has been destroyed', [{ ...osd, id: '7' }], healthy, ['osd.7']],
  ['a monitor', all, { ...healthy, ...withoutMonitor }, ['mon.a']],
  ['a monitor if the states of the OSDs are unknown', [mon], { ...withoutOsdStates, ...withoutMonitor }, ['mon.a']],
  ['nothing if a missing OSD is still in', [osd, retiredOsd], withDownOsd, []],
  ['no OSD if the states of the OSDs are unknown', [{ ...osd, id: '7' }], withoutOsdStates, []],
  ['nothing while placement groups are not clean', [retiredOsd], { ...healthy, unsettledPgs: 1 }, []],
  ['nothing if no manager has taken over', [mgr], { ...healthy, managers: { active: '', standbys: [] } }, []],
];

for (const [title, expected, ceph, names] of losses)
  test(`offers to accept the loss of ${title}`, () => assert.deepEqual(listExpendableCephDaemons(expected, ceph), names));
