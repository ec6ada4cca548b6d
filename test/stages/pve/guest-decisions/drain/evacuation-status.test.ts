import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknownValue } from '../../../../../src/model/query-result.ts';
import { assessEvacuation, listGuestsBlockingDrain } from '../../../../../src/stages/pve/guest-decisions/drain/evacuation-status.ts';
import { service } from '../../../../builders/cluster.ts';
import {
  buildDrainSituation,
  change,
  drainStep,
  haWith,
  maintenanceOf,
  nas,
  neverAsked,
  on,
  onNas,
  operation,
  reports,
  stopped,
  testDecisions,
  type Given,
} from './drain-table.ts';

const [running, down] = [[on('pve1', 101)], [on('pve1', 101, stopped)]];
const [isUp, isDown, isNotAsked] = [{ status: reports('running') }, { status: reports('stopped') }, { status: neverAsked }];
const sparing = { ...drainStep, sparesStopped: true } as const;
const served = { guests: [on('pve1', 100, nas), on('pve2', 102, onNas)], policies: { 100: 'shutdown', 102: 'shutdown' } };
const after = (words: string, end: Parameters<typeof operation>[1] = 'arrived'): Given => ({ journal: [operation(words, end)] });

const blocking: readonly (readonly [title: string, given: Given, vmids: readonly number[]])[] = [
  ['a running guest', { guests: running, facts: isNotAsked }, [101]],
  ['a guest of unknown status', { guests: [on('pve1', 101, { status: unknownValue('stale') })] }, [101]],
  ['a stopped guest', { guests: down, facts: isNotAsked }, []],
  [
    'only the running guest, without asking about one that is known to have stopped',
    { guests: [...down, on('pve1', 102)], ...after('shutdown 101 pve1'), facts: isNotAsked },
    [102],
  ],
  ['such a guest that runs again, once no other is left', { guests: down, ...after('shutdown 101 pve1'), facts: isUp }, [101]],
  [
    'such a guest that runs again, while its storage server is left',
    { guests: [on('pve1', 100, nas), on('pve1', 101, { ...onNas, ...stopped })], ...after('shutdown 101 pve1'), facts: isUp },
    [100, 101],
  ],
  ...[[], [101]].map((vmids): [string, Given, readonly number[]] => [
    `a container that was shut down, if its node lists ${vmids.length} running`,
    {
      guests: [on('pve1', 101, { ...stopped, kind: 'lxc' })],
      ...after('shutdown 101 pve1'),
      facts: { ...isNotAsked, runningContainers: () => vmids },
    },
    vmids,
  ]),
  ['a guest on another node', { guests: [on('pve2', 101)] }, []],
  [
    'a guest that has become a template',
    { guests: [on('pve1', 101, { template: true })], ...after('start 101 pve1'), facts: isNotAsked },
    [],
  ],
  ['a guest with the policy leave', { guests: running, policies: { 101: 'leave' } }, []],
  ['such a guest that was just started', { guests: down, policies: { 101: 'leave' }, ...after('start 101 pve1'), facts: isUp }, []],
  ['a guest that shuts down later', { guests: [...running, on('pve1', 102)], policies: { 101: 'shutdown' }, step: sparing }, [102]],
  ['a consumer on another node', served, [100, 102]],
  ['a consumer that stops later', { ...served, step: sparing }, []],
  ['a consumer that has just stopped', { ...served, ...after('shutdown 102 pve2'), facts: isDown }, [100]],
  ['a guest that is migrating', { guests: down, ...after('restart-migration 101 pve1 pve2', 'under-way'), facts: isNotAsked }, [101]],
  ['a guest that is shutting down', { guests: down, ...after('shutdown 101 pve1', 'under-way'), facts: isNotAsked }, [101]],
  ['a guest that is migrating offline', { guests: running, ...after('offline-migration 101 pve1 pve2', 'under-way') }, []],
  ['a guest that is starting', { guests: running, ...after('start 101 pve1', 'under-way') }, []],
  ['a guest that has just shut down', { guests: running, ...after('shutdown 101 pve1'), facts: isDown }, []],
  ['a guest that has just failed to start', { guests: running, ...after('start 101 pve1', 'failed'), facts: isDown }, []],
  ['a guest that has just started', { guests: down, ...after('start 101 pve1'), facts: isUp }, [101]],
  ['a guest that failed to migrate', { guests: running, ...after('live-migration 101 pve1 pve2', 'failed'), facts: isNotAsked }, [101]],
  ['such a guest that is listed as stopped', { guests: down, ...after('live-migration 101 pve1 pve2', 'failed'), facts: isUp }, [101]],
  ['such a guest that has stopped', { guests: down, ...after('live-migration 101 pve1 pve2', 'failed') }, []],
  [
    'a guest that shut down after two migrations',
    {
      guests: running,
      journal: [
        operation('live-migration 101 pve1 pve2', 'arrived'),
        operation('live-migration 101 pve2 pve1', 'arrived'),
        operation('halt 101 pve1', 'arrived'),
      ],
      facts: isDown,
    },
    [],
  ],
];
for (const [title, given, vmids] of blocking)
  test(`blocking the drain: ${title}`, () =>
    assert.deepEqual(
      listGuestsBlockingDrain(given.step ?? drainStep, buildDrainSituation(given)).map(({ vmid }) => vmid),
      vmids,
    ));

const leave = { policies: { 101: 'leave' } };
testDecisions([
  ['journals a guest that goes down with the node', { guests: running, ...leave }, 'record guest-left vm 101 home=pve1'],
  [
    'also if it was just started',
    { guests: down, ...leave, ...after('start 101 pve1'), facts: isUp },
    'record guest-left vm 101 home=pve1',
  ],
  ['journals it once', { guests: running, ...leave, journal: [change('guest-left', 101, 'pve1')] }, 'reached yes=true'],
  ['does not journal a stopped guest', { guests: down, ...leave }, 'reached yes=true'],
  ['does not journal a guest of another node', { guests: [on('pve2', 101)], ...leave }, 'reached yes=true'],
]);

const probes: readonly (readonly [title: string, given: Given, seen: string, underWay: boolean])[] = [
  ['guests remain', { guests: [...running, on('pve1', 202, { lock: 'backup' })] }, 'still on pve1: vm 101, ct 202, locked (backup)', false],
  ['a migration runs', after('live-migration 101 pve1 pve2', 'under-way'), 'waiting for the last guests to migrate off pve1', true],
  ['a guest is down for a move', { guests: down, ...after('halt 101 pve1') }, 'a guest is waiting to be started on another node', true],
  [
    'a guest is not journaled',
    { guests: running, ...leave },
    'a guest with the policy "leave" stays on the node and will be stopped by the reboot',
    false,
  ],
  [
    'HA maintenance is pending',
    {
      guests: down,
      journal: [maintenanceOf('pve1'), operation('start 101 pve1', 'arrived')],
      cluster: { ha: unknownValue('no answer') },
      facts: isNotAsked,
    },
    'no answer',
    false,
  ],
  [
    'HA moves a guest to the node',
    { cluster: { ha: haWith([service('vm:101', 'pve2', { state: 'migrate', target: 'pve1' })]) } },
    'the HA manager is still handling vm:101 (migrate)',
    false,
  ],
  ['the node starts its guests', { facts: { autostart: () => 'starting' } }, 'starting', false],
  [
    'HA has not started a container',
    {
      guests: [on('pve2', 201)],
      cluster: { ha: haWith([service('ct:201', 'pve2', { maintenanceNode: 'pve1' })]) },
      facts: { runningContainers: () => [] },
    },
    'the HA manager has not yet started ct 201 on pve2',
    false,
  ],
];
for (const [title, given, evidence, underWay] of probes)
  test(`not drained: ${title}`, () =>
    assert.deepEqual(assessEvacuation(drainStep, buildDrainSituation(given)), { yes: false, evidence, again: true, underWay }));

test('drained: only stopped guests remain', () =>
  assert.deepEqual(assessEvacuation(drainStep, buildDrainSituation({ guests: down })), { yes: true }));
