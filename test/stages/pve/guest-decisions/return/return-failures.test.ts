import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../../src/model/query-result.ts';
import type { Rollback } from '../../../../../src/model/run/rollback.ts';
import {
  findHaFailure,
  findHaStartFailureOnPatchedNode,
  findReturnFailure,
  findStartFailureOnPatchedNode,
  listBlockingFailures,
} from '../../../../../src/stages/pve/guest-decisions/return/return-failures.ts';
import { storage } from '../../../../builders/cluster.ts';
import { failedOnTarget, resumedFrom } from './return-failure-events.ts';
import {
  buildChange,
  changed,
  down,
  failed,
  maintenanceBegan,
  managed,
  movedAway,
  neverRan,
  offline,
  on,
  operated,
  planned,
  returnStep,
  revertStep,
  shutDown,
  situate,
  stepPlanned,
  stepStarted,
  task,
  testRows,
  type World,
} from '../rounds.ts';
import type { PastEvent } from '../situations.ts';
import { forRollback } from '../../../../builders/run-spec.ts';
import { withPlainText } from '../../../../support/plain-text.ts';

const skipped = (why: string, ...vmids: readonly number[]): Required<World>['attempts'] =>
  Object.fromEntries(vmids.map((vmid) => [vmid, { outcome: { kind: 'skipped', why } }]));
const attempts = skipped('no way', 101);
const logs = { logFiles: () => ['guest-101-1.log', 'guest-101-ha.log'] };
const plan = planned('pve1', 'pve2');
const started = (end: Parameters<typeof operated>[3], node = 'pve1', vmid = 101): readonly PastEvent[] =>
  operated(5, 'start', node, end, vmid);
const noStart: World = { journal: [plan, ...started(failed)], attempts };
const rebootedLast = [
  planned('pve1'),
  stepPlanned(20, { id: 'pve/pve1/reboot', kind: 'reboot', machine: 'pve1', why: 'a new kernel', expectedKernel: '6.17.4-2-pve' }),
  ...started(failed),
];
const oneFailure = [
  'guest.lost',
  'vm 101 does not start on the patched node pve1, and pve2 would get the same packages',
  'vm 101: no way',
  'find the cause before pve2 is patched; then: proxroll resume (you can resume even if it is still stopped)',
];

test('does not pause a rollback of the lead node', () => {
  const situation = situate({ ...noStart, journal: rebootedLast, config: { lead_node: 'pve1' } });
  const config = { ...situation.config, ...forRollback({ node: 'pve1', kind: 'kernel' } as Rollback) };
  assert.equal(findStartFailureOnPatchedNode(returnStep, { ...situation, config }), undefined);
});

testRows<World>(
  [
    ['pauses if a guest does not start on its patched node', noStart, ...oneFailure],
    [
      'pauses even if that guest now runs where it was meanwhile',
      { ...noStart, journal: [plan, ...started(failed), ...started('arrived', 'pve3')] },
      ...oneFailure,
    ],
    [
      'names all guests that do not start',
      { journal: [plan, ...started(failed), ...started(failed, 'pve1', 102)], attempts: skipped('no way', 101, 102), facts: logs },
      'guest.lost',
      'vm 101, vm 102 do not start on the patched node pve1, and pve2 would get the same packages',
      'vm 101: no way; vm 102: no way',
      'find the cause before pve2 is patched; see pve1:/var/lib/proxroll/runs/r1/guest-101-1.log; then: proxroll resume (you can resume even if they are still stopped)',
    ],
    ['does not pause after the last node', { ...noStart, journal: [planned('pve1'), ...started(failed)] }],
    [
      'pauses after the reboot of the lead node, because a later run would give its kernel to the others',
      { ...noStart, journal: rebootedLast, config: { lead_node: 'pve1' } },
      ...oneFailure.map((text) => text.replace('pve2', 'the next node')),
    ],
    ['does not pause after the reboot of the last node', { ...noStart, journal: rebootedLast, config: { lead_node: 'pve2' } }],
    [
      'does not pause for a lead node that has not rebooted',
      { ...noStart, journal: [planned('pve1'), ...started(failed)], config: { lead_node: 'pve1' } },
    ],
    ['does not pause while reverting', { ...noStart, step: revertStep }],
    ['does not pause for a start that is still being retried', { ...noStart, attempts: { 101: {} } }],
    ['does not pause again for a lost guest', { ...noStart, attempts: { 101: { outcome: { kind: 'lost' } } } }],
    [
      'does not pause for a guest that has started since',
      { ...noStart, journal: [plan, ...started(failed), ...started(failed), ...started('arrived')] },
    ],
    ['does not pause for a start that never ran', { ...noStart, journal: [plan, ...started(neverRan)] }],
    [
      'does not pause for a guest that failed to migrate',
      { ...noStart, journal: [plan, ...operated(5, 'live-migration', 'pve1>pve2', failed)] },
    ],
    ['does not pause for a missing CD image', { ...noStart, attempts: skipped("volume 'local:iso/debian-13.iso' does not exist", 101) }],
  ],
  (world) => {
    const pause = findStartFailureOnPatchedNode(world.step ?? returnStep, situate(world));
    return pause === undefined ? [] : [pause.code, pause.reason.headline, pause.reason.evidence, String(pause.reason.advice)];
  },
);

const stranded = (vmid: number): readonly PastEvent[] => [...movedAway(vmid), ...failedOnTarget(vmid)];
const two: World = { journal: [...stranded(101), ...stranded(102)], guests: [on('pve2'), on('pve2', 102)] };
const one: World = { journal: [plan, ...stranded(101)], guests: [on('pve2')] };
const failedStart = (vmid: number, outcome = 'start failed') => ({ ...task('vzstart', 5, vmid, outcome), node: 'pve1' });
const underHa: World = {
  journal: [...maintenanceBegan('vm:101', 'ct:201'), changed(4, 'ha-moved')],
  guests: [on('pve2', 101, managed), on('pve3', 201, managed), on('pve1', 103)],
  tasks: [task('qmigrate', 5, 101, 'migration problems'), failedStart(201)],
  facts: { taskFailure: (_upid, { outcome = '' }) => ({ why: outcome, isTransient: false }) },
};

test('names an unreachable storage if a failed guest needs it', () => {
  const cluster = { storages: knownValue(['pve1', 'pve2', 'pve3'].map((node) => storage(node, 'nfs', { available: false }))) };
  const several = findReturnFailure(returnStep, situate({ ...two, cluster }))?.reason;
  assert.equal(several?.evidence, 'vm 101: it failed; vm 102: it failed; no node can reach storage nfs');
  assert.match(String(several.advice), /^make storage nfs available again, then: proxroll resume; /);
  const findSingle = (vmid: number) =>
    findStartFailureOnPatchedNode(returnStep, situate({ ...noStart, guests: [on('pve1', vmid, down)], cluster }))?.reason;
  assert.equal(findSingle(101)?.evidence, 'vm 101: no way; no node can reach storage nfs');
  assert.match(String(findSingle(101)?.advice ?? ''), /^make storage nfs available again before pve2 is patched; /);
  assert.equal(findSingle(102)?.evidence, 'vm 101: no way');
});

test('offers a repair and an acceptance for a failed return', () => {
  assert.deepEqual(withPlainText(findReturnFailure(returnStep, situate(two))?.reason), {
    headline: 'vm 101, vm 102 cannot migrate to pve1',
    evidence: 'vm 101: it failed; vm 102: it failed',
    advice: 'fix the cause on pve1, then: proxroll resume; or continue although guests fail there: proxroll resume --accept pve1/return',
    acceptable: [{ id: 'pve1/return', subject: 'pve1', headline: 'vm 101, vm 102 cannot migrate to pve1' }],
  });
});

testRows<World>(
  [
    ['pauses for two failures even after the last node', two, 'vm 101, vm 102 cannot migrate to pve1'],
    [
      'pauses for two failures of a node that has gone down since',
      { ...two, cluster: { nodes: offline('pve1') } },
      'vm 101, vm 102 cannot migrate to pve1',
    ],
    ['leaves a revert step to report its guests', { ...two, step: revertStep }],
    [
      'does not count failures that the node cannot have caused',
      { ...two, journal: [...stranded(101), ...movedAway(102), ...operated(5, 'live-migration', 'pve2>pve1', failed, 102)] },
    ],
    [
      'does not count a guest of another node',
      { ...two, journal: [...stranded(101), ...movedAway(102, { home: 'pve3' }), ...failedOnTarget(102)] },
    ],
    ['pauses if the only guest cannot return', one, 'vm 101 cannot migrate to pve1, and pve2 would get the same packages'],
    ['continues if another guest runs on the node', { ...one, guests: [on('pve2'), on('pve1', 102)] }],
    ['does not pause for one guest after the last node', { ...one, journal: stranded(101) }],
    ['leaves one failure on a node that is down to the checks', { ...one, cluster: { nodes: offline('pve1') } }],
    ['counts the failures of the HA manager', underHa, 'vm 101, ct 201 cannot start on or migrate to pve1'],
    [
      'pauses for one HA guest that does not start',
      { ...underHa, journal: [plan, ...(underHa.journal ?? [])], tasks: [failedStart(201)] },
      'ct 201 cannot start on pve1, and pve2 would get the same packages',
    ],
    ["does not count a backup's lock", { ...underHa, tasks: [task('qmigrate', 5, 101, 'VM is locked (backup)'), failedStart(201)] }],
    [
      'does not count a failed migration off the node',
      { ...underHa, tasks: [{ ...task('qmigrate', 5, 101, 'aborted'), node: 'pve1' }, failedStart(201)] },
    ],
    [
      'forgets the failures of the HA manager when the return is resumed',
      { ...underHa, journal: [...(underHa.journal ?? []), ...resumedFrom('return.failed')] },
    ],
  ],
  (world) => [findReturnFailure(world.step ?? returnStep, situate(world))?.reason.headline ?? []].flat(),
);

test('names the guests that have failed, for the record of the suspected packages', () => {
  assert.deepEqual(findStartFailureOnPatchedNode(returnStep, situate(noStart))?.draft.failedGuests, [101]);
  const pause = findReturnFailure(returnStep, situate(two));
  assert.deepEqual([pause?.code, pause?.draft.failedGuests], ['return.failed', [101, 102]]);
});

const returned = (vmid: number, home = 'pve1'): readonly PastEvent[] => [
  ...movedAway(vmid, { home }),
  [1, { type: 'change.reverted', change: buildChange('guest-moved', vmid, { home }) }],
];
const besideStopped = (...journal: readonly PastEvent[]): World => ({
  journal: [plan, ...stranded(101), ...journal],
  guests: [on('pve2'), on('pve1', 102, down)],
});
const onlyGuest = 'vm 101 cannot migrate to pve1, and pve2 would get the same packages';

testRows<World>(
  [
    ['a stopped guest does not show that the node works', besideStopped(...returned(103)), onlyGuest],
    ['nor does one that has returned to another node', besideStopped(...returned(102, 'pve3')), onlyGuest],
    ['a guest that has just returned does, although it is listed as stopped', besideStopped(...returned(103), ...returned(102))],
    ['leaves a single start of its own to the other pause', { ...one, journal: [plan, ...shutDown(), ...failedOnTarget(101, 'start')] }],
    ['does not pause if all HA guests are back', { ...underHa, journal: [plan, ...maintenanceBegan('vm:103')] }],
    [
      'reads nothing if no guest has failed and HA has none to return',
      { journal: [plan], facts: { cluster: () => assert.fail('it was read') } },
    ],
  ],
  (world) => [findReturnFailure(returnStep, situate(world))?.reason.headline ?? []].flat(),
);

const inMaintenance: PastEvent = [80, { type: 'change.made', change: { kind: 'ha-maintenance', node: 'pve1' } }];
/** Guest 102 has failed in a move of the run's own, and guest 101 in one of the HA manager. */
const mixed = (...journal: readonly PastEvent[]): World => ({
  ...underHa,
  journal: [...stranded(102), ...journal],
  guests: [on('pve2', 101, managed), on('pve2', 102)],
});
const failedBack = mixed(...maintenanceBegan('vm:101'));
const both = ['102 migration ours', '101 migration ha'];
const toOtherNode = failedOnTarget(101).map(([ago, event]): PastEvent => [
  ago,
  event.type === 'guest.leaving' ? { ...event, to: 'pve3' } : event,
]);

testRows<World>(
  [
    ["adds up its own failures and the HA manager's", failedBack, ...both],
    ['counts a guest that the run has asked HA to bring back', { ...mixed(changed(60, 'ha-moved')), service: { target: 'pve1' } }, ...both],
    ['does not count one that is to return to another node', mixed(changed(60, 'ha-moved', 101, { home: 'pve3' }))],
    ['does not count an HA guest that was never on the node', mixed(changed(60, 'guest-left'), ...maintenanceBegan('vm:103'))],
    ['does not count an HA guest while the node is in maintenance', mixed(...maintenanceBegan('vm:101'), inMaintenance)],
    ['does not count an HA guest that is on its way', { ...failedBack, service: { target: 'pve1' } }],
    ['does not count an HA guest that HA has yet to bring back', { ...failedBack, service: { maintenanceNode: 'pve1' } }],
    ['does not count an HA guest that is to stay stopped', { ...failedBack, service: { requested: 'stopped' } }],
    ['does not count an HA guest that is back', { ...failedBack, guests: [on('pve1', 101, managed)] }],
    ['does not count an HA guest without a failed task', { ...failedBack, tasks: [] }],
    ['counts a guest once if both have failed with it', { ...underHa, journal: [...maintenanceBegan('vm:101'), ...stranded(101)] }],
    ['does not count a failed move to another node', { journal: [...stranded(102), ...movedAway(), ...toOtherNode] }],
    [
      'tells a failed start from a failed migration',
      { journal: [...stranded(102), ...shutDown(), ...failedOnTarget(101, 'start')], facts: { cluster: () => assert.fail('it was read') } },
      '102 migration ours',
      '101 start ours',
    ],
  ],
  (world) => listBlockingFailures('pve1', situate(world)).map(({ vmid, operation, by }) => `${vmid} ${operation} ${by}`),
);

const maintenanceOff = (id: string, ago: number) => stepStarted(ago, { id, kind: 'maintenance-off', machine: 'pve1', why: '' });
const startFailed = { ...underHa, tasks: [{ ...task('qmstart', 5, 101, 'start failed'), node: 'pve1' }] };

testRows<World>(
  [
    ['finds the failed start of a VM', startFailed, 'start'],
    ['finds the failed migration of a container', { ...underHa, tasks: [task('vzmigrate', 5, 101, 'aborted')] }, 'migration'],
    ['ignores a failure from before the maintenance ended', { ...startFailed, journal: maintenanceOff('pve/pve1/maintenance-off', 1) }],
    [
      'ignores a failure from before a revert step ended the maintenance',
      { ...startFailed, journal: maintenanceOff('put-back/pve1/maintenance-off', 1) },
    ],
    ['finds a failure since the return was resumed', { ...startFailed, journal: resumedFrom('return.failed', 20) }, 'start'],
  ],
  (world) => [findHaFailure(on('pve2', 101, managed), 'pve1', situate(world))?.operation ?? []].flat(),
);

const abandoned: World = {
  ...underHa,
  guests: [on('pve1', 201, { ...managed, ...down }), on('pve2', 202, { ...managed, ...down })],
  service: { state: 'error' },
  tasks: [failedStart(201), failedStart(202)],
};

test('pauses for an HA guest that the HA manager has given up on its patched node', () => {
  const pause = findHaStartFailureOnPatchedNode(returnStep, situate(abandoned));
  assert.deepEqual(
    [pause?.code, pause?.reason.headline, pause?.draft.failedGuests],
    ['guest.lost', 'ct 201 is not running, and the HA manager has stopped trying to start it on pve1', [201]],
  );
  assert.match(pause?.reason.evidence ?? '', /^ct 201: start failed; \S/);
});

testRows<World>(
  [
    [
      'names all HA guests that were given up on the node',
      { ...abandoned, guests: [201, 202].map((vmid) => on('pve1', vmid, { ...managed, ...down })) },
      'ct 201, ct 202 are not running, and the HA manager has stopped trying to start them on pve1',
    ],
    ['does not blame the node for an HA guest in a revert step', { ...abandoned, step: revertStep }],
    ['does not blame the node for an HA guest without a failed task', { ...abandoned, tasks: [] }],
    [
      'does not blame the node for an HA guest that only failed to migrate',
      { ...abandoned, tasks: [task('vzmigrate', 5, 201, 'aborted')] },
    ],
  ],
  (world) => [findHaStartFailureOnPatchedNode(world.step ?? returnStep, situate(world))?.reason.headline ?? []].flat(),
);
