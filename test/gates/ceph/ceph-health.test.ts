import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Query } from '../../../src/clients/core/query.ts';
import { isCephRestartTask, judgeCeph, type CephJudgementRequest } from '../../../src/gates/ceph/ceph-health.ts';
import type { CephWork } from '../../../src/gates/ceph/ceph-redundancy.ts';
import type { PresentCephFacts } from '../../../src/model/cluster/ceph.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { cephDaemonsQuery, cephFsQuery } from '../../../src/stages/pve/clients/ceph/daemons.ts';
import { osdMapQuery } from '../../../src/stages/pve/clients/ceph/osd-map.ts';
import { cephStatusQuery } from '../../../src/stages/pve/clients/ceph/status.ts';
import { parsed } from '../../clients/command-results.ts';
import { listRecordingNames, readRecording } from '../../support/recorded.ts';
import { withPlainText } from '../../support/plain-text.ts';

const recordings = listRecordingNames('ceph-18.2');

/** Builds the facts from the recordings of a real cluster in this state. A command that was not recorded in it gets the healthy answer. */
function recorded(state: string): PresentCephFacts {
  const read = <T>(query: Query<T>, command: string) =>
    parsed(query, readRecording('ceph-18.2', `${recordings.has(`${state}--${command}`) ? state : 'healthy'}--${command}`).stdout);
  return {
    kind: 'present',
    ...read(cephStatusQuery, 'status'),
    ...read(osdMapQuery, 'osd-dump'),
    daemons: read(cephDaemonsQuery, 'node-ls'),
    cephFs: read(cephFsQuery, 'fs-dump'),
    osdsByHost: { pve1: [0], pve2: [1], pve3: [2, 3] },
    managers: { active: state === 'no-manager' ? '' : 'pve3', standbys: ['pve2'] },
  };
}

const healthy = recorded('healthy');
const reboot: readonly CephWork[] = ['move-guests', 'stop-daemons', 'stop-osds', 'reboot'];
type Request = Partial<CephJudgementRequest>;

const judge = (facts: Partial<PresentCephFacts>, request: Request = {}) =>
  judgeCeph({
    ceph: knownValue({ ...healthy, ...facts }),
    nodes: [{ name: 'pve2', work: reboot }],
    acceptedCodes: [],
    ownNoout: [],
    cephFsGuests: [],
    nodesWithNewKernel: [],
    offlineNodes: [],
    tasks: [],
    moment: 'before-node',
    ...request,
  });
const summarise = (facts: Partial<PresentCephFacts>, request?: Request) =>
  judge(facts, request).map(({ severity, passes, evidence }) => `${severity}${passes === true ? ', passes' : ''}: ${evidence}`);
const warning = (...checks: readonly string[]) => ({ health: 'HEALTH_WARN', checks });
const error = (...checks: readonly string[]) => ({ health: 'HEALTH_ERR', checks, errors: checks });
const accept = (...acceptedCodes: readonly string[]) => ({ acceptedCodes });
const osd = (id: number, isUp: boolean, isIn: boolean) => ({ id, isUp, isIn });
const rebalancing = recorded('rebalancing');
const onePg = '1 placement group is not active+clean';
const task = { upid: 'UPID:1', node: 'pve3', type: 'srvrestart', id: 'cluster-osd', user: 'root@pam', startedAtS: 0 };
const newRelease = { nodes: [{ name: 'pve2', work: reboot, majorVersionAfterRestart: 19 }] };

const recordedVerdicts: Readonly<Record<string, readonly string[]>> = {
  healthy: [],
  scrubbing: [],
  'modules-broken': [],
  'osd-down-and-out': [],
  rebalancing: [`blocker, passes: ${onePg}`],
  'run-host-coming-back': ['blocker, passes: 18 placement groups are not active+clean'],
  'flags-muted': ['blocker: nodown and noup', 'warning: noout'],
  'flags-noout-noautoscale': ['warning: noautoscale and noout'],
  'host-has-nodown-noup': ['blocker: nodown on pve2 and noup on pve2', 'warning: noout on pve2'],
  'noout-of-one-osd': ['warning: noout on osd.0'],
  'no-manager': ['blocker: without an active manager, Ceph reports an outdated state of its placement groups'],
  'one-mds': ['warning: no standby on another node can take over cephfs; clients that mount it would hang until the node is back'],
  'pool-size-2-min-2': ['blocker: pool two (size 2, min_size 2)'],
  'pool-ec-2-1-min-3': ['blocker: pool ec (size 3, min_size 3)'],
};
for (const [state, expected] of Object.entries(recordedVerdicts))
  test(`judges a reboot in the recorded state ${state}`, () => assert.deepEqual(summarise(recorded(state)), expected));

const verdicts: Readonly<Record<string, readonly [Partial<PresentCephFacts>, Request, ...string[]]>> = {
  'a cluster without Ceph': [{}, { ceph: knownValue({ kind: 'absent' }) }],
  'an unknown health status': [{ health: 'HEALTH_MAYBE' }, {}, 'unknown: unrecognised health status: HEALTH_MAYBE'],
  'harmless warnings': [warning('RECENT_CRASH', 'BLUESTORE_BLUEFS_OVERSIZED', 'MON_DISK_LOW', 'DAEMON_OLD_VERSION'), {}],
  'an unknown warning next to a harmless one': [warning('NEW', 'RECENT_CRASH'), {}, 'blocker: NEW'],
  'an accepted warning': [warning('NEW', 'OSD_NEARFULL'), accept('NEW'), 'blocker: OSD_NEARFULL'],
  'a harmless code that is raised as an error': [error('RECENT_CRASH'), {}, 'blocker: RECENT_CRASH'],
  'errors that patching clears': [error('DAEMON_OLD_VERSION', 'MGR_MODULE_ERROR'), {}],
  'an error next to one that patching clears': [error('MGR_MODULE_ERROR', 'OSD_FULL'), {}, 'blocker: OSD_FULL'],
  'an accepted error next to another one': [error('NEW', 'OSD_FULL'), accept('NEW'), 'blocker: OSD_FULL', 'warning: NEW'],
  'a warning next to an accepted error': [
    { ...error('NEW'), checks: ['NEW', 'SLOW_OPS'] },
    accept('NEW'),
    'blocker: SLOW_OPS',
    'warning: NEW',
  ],
  'an error state without any code': [error(), {}, 'blocker: HEALTH_ERR'],
  'an error state that does not say which code is the error': [
    { health: 'HEALTH_ERR', checks: ['RECENT_CRASH'] },
    {},
    'blocker: RECENT_CRASH',
  ],
  'insecure keys': [
    { ...error('AUTH_INSECURE_SERVICE_TICKETS'), checks: ['AUTH_INSECURE_KEYS_ALLOWED', 'AUTH_INSECURE_SERVICE_TICKETS'] },
    {},
    'warning: AUTH_INSECURE_KEYS_ALLOWED and AUTH_INSECURE_SERVICE_TICKETS',
  ],
  'accepted insecure keys': [error('AUTH_INSECURE_SERVICE_TICKETS'), accept('AUTH_INSECURE_SERVICE_TICKETS')],

  'an OSD that is down and in': [
    {
      ...warning('OSD_DOWN', 'OSD_HOST_DOWN'),
      osdStates: [osd(0, false, true), osd(1, false, false), osd(2, true, false), osd(3, true, true)],
    },
    {},
    'blocker: osd.0',
  ],
  'an OSD that is down although its code is accepted': [{ osdStates: [osd(0, false, true)] }, accept('OSD_DOWN'), 'blocker: osd.0'],
  'codes that the other facts do not explain': [
    warning('MGR_DOWN', 'OSD_DOWN', 'OSD_HOST_DOWN', 'PG_DEGRADED'),
    {},
    'blocker: MGR_DOWN, OSD_DOWN, OSD_HOST_DOWN and PG_DEGRADED',
  ],
  'another warning while an OSD is down': [{ ...warning('NEW'), osdStates: [osd(0, false, true)] }, {}, 'blocker: osd.0', 'blocker: NEW'],

  'rebalancing at the start': [rebalancing, { moment: 'start' }, `warning, passes: ${onePg}`],
  'rebalancing at the start of a run that stops no OSD': [rebalancing, { moment: 'start', nodes: [] }, `warning: ${onePg}`],
  'rebalancing in the last check': [rebalancing, { moment: 'last-check' }],
  'a recovery in the last check': [{ unsettledPgs: 1, isRecovering: true }, { moment: 'last-check' }, `blocker, passes: ${onePg}`],
  'unclean placement groups that do not heal, at the start': [{ unsettledPgs: 1 }, { moment: 'start' }, `blocker: ${onePg}`],
  'rebalancing under norebalance': [{ ...rebalancing, flags: ['norebalance'] }, {}, 'warning: norebalance', `blocker: ${onePg}`],
  'rebalancing under noout': [{ ...rebalancing, flags: ['noout'] }, {}, 'warning: noout', `blocker, passes: ${onePg}`],
  'stuck peering': [{ ...rebalancing, ...warning('PG_AVAILABILITY') }, {}, 'blocker: PG_AVAILABILITY', `blocker: ${onePg}`],

  "the run's own noout": [{ groupFlags: { pve2: ['noout'], 'osd.7': ['noout'] } }, { ownNoout: ['pve2', 'osd.7'] }],
  "nodown next to the run's own noout": [{ groupFlags: { pve2: ['nodown', 'noout'] } }, { ownNoout: ['pve2'] }, 'blocker: nodown on pve2'],
  'flags of OSDs in each state': [
    {
      osdStates: [osd(0, false, false), osd(1, true, false), osd(2, false, true)],
      groupFlags: { 'osd.0': ['noup'], 'osd.1': ['noup'], 'osd.2': ['noup'] },
    },
    {},
    'blocker: osd.2',
    'blocker: noup on osd.1 and noup on osd.2',
  ],
  'an unknown flag': [{ flags: ['nonew'], groupFlags: { ssd: ['noin'] } }, {}, 'blocker: nonew and noin on ssd'],
  'accepted cluster-wide flags': [
    { flags: ['nodown', 'norecover', 'pausewr'], groupFlags: { ssd: ['noin'] } },
    accept('OSDMAP_FLAGS'),
    'blocker: pausewr',
    'blocker: nodown and noin on ssd',
    'warning: norecover',
  ],
  'accepted flags of a group': [
    { groupFlags: { ssd: ['noin', 'noup'] } },
    accept('OSD_FLAGS'),
    'blocker: noup on ssd',
    'warning: noin on ssd',
  ],

  'a rolling restart that has stopped an OSD': [
    { unsettledPgs: 1, osdStates: [osd(0, false, true)] },
    { tasks: [task] },
    'blocker, passes: started by root@pam; UPID:1',
    'blocker, passes: osd.0',
    `blocker, passes: ${onePg}`,
  ],
  'another task': [{}, { tasks: [{ ...task, type: 'vzdump' }] }],
  'a release upgrade that only lacks require-osd-release': [warning('OSD_UPGRADE_FINISHED'), newRelease],
  'an update within the release': [{}, { nodes: [{ name: 'pve2', work: reboot, majorVersionAfterRestart: 18 }] }],
};
for (const [what, [facts, request, ...expected]] of Object.entries(verdicts))
  test(`judges ${what}`, () => assert.deepEqual(summarise(facts, request), expected));

test('falls back on the counts and codes if the OSD map is missing', () => {
  const ceph = knownValue<PresentCephFacts>({
    kind: 'present',
    ...warning('OSDMAP_FLAGS', 'OSD_FLAGS'),
    ...{ osds: 6, osdsUp: 4, unsettledPgs: 1, isRecovering: true, osdsByHost: {}, nooutHosts: [] },
  });
  assert.deepEqual(summarise({}, { ...newRelease, ceph }), [
    'blocker: 4 of 6 are up',
    'blocker: OSDMAP_FLAGS and OSD_FLAGS',
    `blocker, passes: ${onePg}`,
  ]);
});

const endangeredWork: Readonly<Record<string, readonly [Partial<PresentCephFacts>, Request, ...CephWork[]]>> = {
  'an error': [error('OSD_FULL'), {}, 'move-guests', 'stop-daemons'],
  'unavailable data': [warning('OSD_NEARFULL', 'PG_AVAILABILITY'), {}, 'move-guests', 'stop-daemons'],
  'paused I/O': [{ flags: ['pauserd'] }, {}, 'move-guests', 'stop-daemons'],
  'a warning': [warning('OSD_NEARFULL'), {}, 'stop-daemons'],
  'a missing manager': [recorded('no-manager'), {}, 'stop-daemons'],
  'a rolling restart': [{}, { tasks: [task] }, 'stop-daemons'],
  'an OSD that is down': [{ osdStates: [osd(0, false, true)] }, {}, 'stop-osds'],
  rebalancing: [rebalancing, {}, 'stop-osds'],
  nodown: [{ flags: ['nodown'] }, {}, 'stop-osds'],
};
for (const [what, [facts, request, ...expected]] of Object.entries(endangeredWork))
  test(`blocks only the endangered work because of ${what}`, () => {
    const isBlocked = (kind: CephWork) => {
      const nodes = [
        { name: 'pve1', work: [] },
        { name: 'pve2', work: [kind] },
      ];
      return judge(facts, { ...request, nodes }).some(({ severity }) => severity === 'blocker');
    };
    assert.deepEqual(reboot.filter(isBlocked), expected);
  });

test("blocks a node's own problem only if that node reboots", () => {
  const managers = { active: 'pve2', standbys: [] };
  const list = (work: readonly CephWork[]) => {
    const nodes = [
      { name: 'pve1', work: reboot },
      { name: 'pve2', work },
    ];
    return judge({ managers }, { nodes }).map(({ severity, subject }) => `${severity} ${subject}`);
  };
  assert.deepEqual([list(reboot), list(['move-guests'])], [['blocker pve2'], ['warning pve2']]);
});

const acceptAdvice = 'see ceph health detail and fix the cause; if it is harmless, add the code to harmless_ceph_checks';
const messages: readonly (readonly [Partial<PresentCephFacts>, Request, what: string, next: string])[] = [
  [
    {},
    { ceph: unknownValue('x') },
    'the health of Ceph is unknown',
    'run ceph -s on this node; when it shows the monitors in quorum: proxroll check',
  ],
  [error('NEW'), {}, 'Ceph reports an error', acceptAdvice],
  [warning('NEW'), {}, 'Ceph has a health warning that may make a reboot unsafe', acceptAdvice],
  [
    error('NEW'),
    accept('NEW'),
    'Ceph reports an error, which does not stop the run because it is listed in harmless_ceph_checks',
    'remove the code from harmless_ceph_checks once its cause is fixed',
  ],
  [
    warning('AUTH_INSECURE_KEYS_CREATABLE'),
    {},
    'Ceph uses or allows an insecure key type',
    'proxroll never rotates keys: once all daemons and clients are updated, rotate them as the Proxmox VE documentation describes',
  ],
  ...[1, 2].map(
    (count) =>
      [
        { osdStates: [osd(0, false, true), osd(1, false, true)].slice(0, count) },
        {},
        count === 1 ? '1 OSD of Ceph is down' : '2 OSDs of Ceph are down',
        'start each OSD that is down, or mark it out if its disk has failed (ceph osd out ID); then wait until Ceph is clean',
      ] as const,
  ),
  [
    { osdStates: [osd(1, false, true)] },
    { nodesWithNewKernel: ['pve2', 'pve3'] },
    '1 OSD of Ceph is down',
    'start each OSD that is down, but mark none out, because the new kernel of pve2 may be the cause; then wait until Ceph is clean',
  ],
  [{ osdStates: [osd(1, false, true)] }, { offlineNodes: ['pve2'] }, '1 OSD of Ceph is down', 'bring pve2 back online'],
  [warning('MON_DOWN'), { offlineNodes: ['pve2'] }, 'Ceph has a health warning that may make a reboot unsafe', 'bring pve2 back online'],
  [recorded('no-manager'), {}, 'Ceph has no active manager', 'on a node with a manager: systemctl restart ceph-mgr.target'],
  [rebalancing, {}, 'Ceph is rebalancing or recovering', 'no action needed; to follow the progress: ceph -s'],
  [
    rebalancing,
    { moment: 'start' },
    'Ceph is rebalancing or recovering',
    'no action needed; the run waits for Ceph before it stops an OSD',
  ],
  [
    { unsettledPgs: 2 },
    {},
    'Ceph is not clean',
    'see ceph health detail, and wait until ceph -s shows all placement groups as active+clean',
  ],
  [{ ...rebalancing, flags: ['nobackfill'] }, {}, 'Ceph is not clean', 'let Ceph finish moving data: ceph osd unset nobackfill'],
  [{ flags: ['pauserd', 'pausewr'] }, {}, 'a Ceph flag stops client I/O', 'find out why it was set, then: ceph osd unset pause'],
  [
    { flags: ['noup'], groupFlags: { pve1: ['nodown'] } },
    {},
    'a Ceph flag makes it unsafe to stop an OSD',
    'find out why it was set, then: ceph osd unset noup; ceph osd unset-group nodown pve1',
  ],
  [
    { flags: ['noout'] },
    {},
    'Ceph has flags that proxroll did not set and will not unset',
    'if they are no longer needed: ceph osd unset noout',
  ],
  [{}, { tasks: [task] }, 'a task on pve3 is restarting or stopping Ceph daemons', 'wait for the task to finish'],
];
for (const [index, [facts, request, headline, advice]] of messages.entries())
  test(`words finding ${index + 1}: ${headline}`, () => {
    const last = judge(facts, request).at(-1);
    assert.deepEqual(withPlainText([last?.subject, last?.headline, last?.advice]), ['cluster', headline, advice]);
  });

test('refuses to continue a release upgrade, and explains the procedure', () =>
  assert.deepEqual(judge({}, newRelease), [
    {
      severity: 'blocker',
      subject: 'cluster',
      headline: 'an upgrade to a new Ceph release is unfinished',
      evidence: 'the cluster is at reef, but a restart would start a newer release on pve2',
      advice:
        'finish the upgrade manually, in this order: set noout; install the packages on all nodes; restart all monitors until ceph mon dump shows the new min_mon_release; restart the managers, then the OSDs host by host, then the metadata servers with max_mds set to 1; run ceph osd require-osd-release, which cannot be undone; unset noout',
    },
  ]));

test('notes an external Ceph that cannot be queried', () =>
  assert.deepEqual(judge({}, { ceph: knownValue({ kind: 'absent', externalFailure: 'permission denied' }) }), [
    {
      severity: 'info',
      subject: 'cluster',
      headline: 'the health of the external Ceph in /etc/pve/ceph.conf is not checked',
      evidence: 'no node is set up to run Ceph daemons, and querying the Ceph status failed: permission denied',
      advice: '',
    },
  ]));

test('recognises the tasks that stop Ceph daemons', () => {
  const matching = (type: string, ids: readonly string[]) => ids.filter((id) => isCephRestartTask({ type, id, node: 'pve3' }));
  const cephIds = ['cluster-mon', 'cluster-mgr', 'cluster-osd', 'cluster-mds', 'pve3-osd', 'ceph', 'ceph.target', 'osd.12', 'mon.pve1'];
  assert.deepEqual(matching('srvrestart', cephIds), cephIds);
  assert.deepEqual(matching('srvstop', ['osd.3', 'pveproxy', 'monit', 'daemon', 'pve-cluster']), ['osd.3']);
  assert.deepEqual(matching('srvstart', cephIds), []);
});
