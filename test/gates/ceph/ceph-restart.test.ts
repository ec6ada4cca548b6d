import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findCephRestartObstacle, orderCephRestarts } from '../../../src/gates/ceph/ceph-restart.ts';
import { formatCephDaemon, type CephDaemon, type CephFsFacts } from '../../../src/model/cluster/ceph.ts';

/** Parses a list such as `osd.1@pve2 mon.a@pve1`. */
function parseDaemons(text: string): readonly CephDaemon[] {
  return text.split(' ').map((word) => {
    const [type, id = '', host = ''] = word.split(/[.@]/);
    return { type: type as CephDaemon['type'], id, host };
  });
}

const buildCephFs = (standbys: readonly string[], servers: Readonly<Record<string, string>>): CephFsFacts => ({
  standbys,
  fileSystems: [
    { name: 'other', ranks: 0, servers: [] },
    { name: 'cephfs', ranks: 1, servers: Object.entries(servers).map(([name, state]) => ({ name, state })) },
  ],
});

const orders: readonly (readonly [title: string, daemons: string, ceph: Parameters<typeof orderCephRestarts>[1], expected: string])[] = [
  ['monitors, managers, OSDs and then metadata servers', 'mds.a@n1 osd.0@n2 mgr.a@n3 mon.a@n4', {}, 'mon.a | mgr.a | osd.0 | mds.a'],
  ['the OSDs of one host together', 'osd.10@n2 osd.1@n10 osd.9@n2 osd.0@n10', {}, 'osd.9 osd.10 | osd.0 osd.1'],
  ['other daemons of one host separately', 'mds.b@n1 mds.a@n1 osd.0@n1 mon.a@n1 mon.b@n1', {}, 'mon.a | mon.b | osd.0 | mds.a | mds.b'],
  ['the active manager last', 'mgr.a@n1 mgr.b@n2 mgr.c@n3', { managers: { active: 'b', standbys: ['a', 'c'] } }, 'mgr.a | mgr.c | mgr.b'],
  [
    'the active metadata server last',
    'mds.a@n1 mds.b@n2 mds.c@n3',
    { cephFs: buildCephFs(['c'], { a: 'active', b: 'standby-replay' }) },
    'mds.b | mds.c | mds.a',
  ],
  [
    'monitors by host, whichever other daemons are active',
    'mon.b@n2 mon.a@n1',
    { managers: { active: 'a', standbys: [] }, cephFs: buildCephFs([], { a: 'active' }) },
    'mon.a | mon.b',
  ],
];

for (const [title, daemons, ceph, expected] of orders)
  test(`restarts ${title}`, () => {
    const groups = orderCephRestarts(parseDaemons(daemons), ceph);
    assert.equal(groups.map((group) => group.map(formatCephDaemon).join(' ')).join(' | '), expected);
  });

test('names the obstacle only for daemons that the cluster can never spare', () => {
  const small = {
    monitors: { inQuorum: ['a', 'b'], configured: 2 },
    osdsByHost: { n1: [0, 1] },
    checks: [],
    cephFs: buildCephFs([], { a: 'active', b: 'standby-replay' }),
  };
  const large = {
    monitors: { inQuorum: ['a'], configured: 3 },
    osdsByHost: { n1: [0], n2: [1] },
    checks: [],
    cephFs: buildCephFs(['b'], { a: 'active' }),
  };
  const daemons = parseDaemons('mon.a@n1 mgr.a@n1 osd.0@n1 mds.a@n1 mds.b@n2');
  assert.deepEqual(
    daemons.map((daemon) => findCephRestartObstacle(daemon, small)),
    [
      'Ceph needs three monitors to keep its quorum during a restart',
      undefined,
      'no other host has OSDs',
      'CephFS has no standby metadata server to take over during a restart',
      undefined,
    ],
  );
  for (const ceph of [large, { osdsByHost: large.osdsByHost, checks: ['MDS_TRIM'] }])
    assert.deepEqual(
      daemons.flatMap((daemon) => findCephRestartObstacle(daemon, ceph) ?? []),
      [],
    );
});

for (const [title, id, checks, mutedChecks, code] of [
  ['an active metadata server that is behind on trimming', 'a', ['OSD_NEARFULL', 'MDS_TRIM'], undefined, 'MDS_TRIM'],
  ['an active metadata server whose cache warning is muted', 'a', [], ['MDS_CACHE_OVERSIZED'], 'MDS_CACHE_OVERSIZED'],
  ['an active metadata server with other warnings', 'a', ['MDS_SLOW_REQUEST'], ['OSD_NEARFULL'], undefined],
  ['a standby, which needs no failover', 'b', ['MDS_TRIM'], undefined, undefined],
] as const)
  test(`${code === undefined ? 'restarts' : 'leaves out'} ${title}`, () => {
    const ceph = { osdsByHost: {}, cephFs: buildCephFs(['b'], { a: 'active' }), checks, ...(mutedChecks && { mutedChecks }) };
    assert.equal(
      findCephRestartObstacle({ type: 'mds', id, host: 'n1' }, ceph),
      code && `Ceph refuses to fail over an active metadata server while it reports ${code}`,
    );
  });
