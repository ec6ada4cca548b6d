import type { Obstacle } from '../../../../../src/engine/disruptions/obstacles.ts';
import { PauseError } from '../../../../../src/model/run/pause.ts';
import {
  change,
  haWith,
  maintenanceOf,
  migrates,
  neverAsked,
  on,
  operation,
  polled,
  stopped,
  testDecisions,
  type Given,
} from './drain-table.ts';
import { minuteMs, monotonicNowMs } from '../situations.ts';

const guests = [on('pve1', 101)];
const at = (time: string): Given => ({
  config: { windows: ['sun 04:00-05:00'], time_zone: 'UTC' },
  timeline: { nowMs: Date.parse(`2026-03-01T${time}Z`), clockChanges: [] },
});
const windowPause =
  'pause window.closed: the drain of pve1 was not finished: no maintenance window is open | the next one opens in 6 d 23 h...';

const firing = (timeoutMinutes = 60): Given => {
  const pause = new PauseError('check.blocked', { headline: 'Disk is firing', evidence: 'seen', advice: 'fix it' });
  const alert: Obstacle = { kind: 'alert', waitingFor: 'Disk', advice: 'fix it', timeoutMs: timeoutMinutes * minuteMs, pause };
  return { facts: { obstacle: () => alert } };
};
const heldFor = (ms: number): Given => ({ memory: { obstacleHold: { sinceMs: monotonicNowMs - ms, warning: 'held' } } });
const beginsHold = [
  'remember obstacleHold={sinceMs:60000000,warning:the drain is waiting for Disk} maintenanceHold={atMs:60000000} stall=undefined',
  'warn pve1: the drain is waiting for Disk | fix it',
  'wait: Disk is firing',
];
const alertPause = 'pause check.blocked: Disk is firing | seen | fix it';
const unreadRequest = { journal: [maintenanceOf('pve1')], cluster: { ha: haWith([], { pve1: {} }) } };

testDecisions([
  ['a guest leaves in the last second of the window', { guests, ...at('04:59:59') }, ...migrates(101, 'pve2')],
  ['no guest leaves once the window has closed', { guests, ...at('05:00:00') }, windowPause],
  ['a locked guest is not waited for after the window', { guests: [on('pve1', 201, { lock: 'backup' })], ...at('05:00:00') }, windowPause],
  ['HA maintenance is not requested again after the window', { ...unreadRequest, ...at('05:00:00') }, windowPause],
  ['an empty node is drained after the window too', at('05:00:00'), 'reached yes=true'],

  ['no guest leaves while an alert fires', { guests, ...firing() }, ...beginsHold],
  ['HA maintenance is not requested again while an alert fires', { ...unreadRequest, ...firing() }, 'once maintenance'],
  ['the drain then waits for the alert', { ...unreadRequest, ...firing(), decided: ['maintenance'] }, ...beginsHold],
  [
    'the alerts are not read while nothing can begin',
    { guests, journal: [operation('live-migration 101 pve1 pve2')], ...polled(101), facts: { obstacle: neverAsked } },
    'wait: still on pve1: vm 101',
  ],
  [
    'a guest that is down for its move is started despite an alert',
    {
      guests: [on('pve2', 101, stopped), on('pve1', 102)],
      journal: [
        change('guest-moved', 101, 'pve1', { to: 'pve2' }),
        operation('halt 101 pve1', 'arrived'),
        operation('offline-migration 101 pve1 pve2', 'arrived'),
      ],
      ...firing(),
    },
    'start 101 pve2>pve2',
  ],
  [
    'an alert is reported once',
    { guests, ...firing(), ...heldFor(10 * minuteMs - 1) },
    'remember obstacleHold=...',
    'wait: Disk is firing',
  ],
  ['an alert pauses the run after ten minutes', { guests, ...firing(), ...heldFor(10 * minuteMs) }, alertPause],
  ['or sooner, if guests are down', { guests, ...firing(2), ...heldFor(2 * minuteMs) }, alertPause],
  [
    'the warning is withdrawn when the alert has cleared',
    { guests, ...heldFor(minuteMs) },
    'remember obstacleHold=undefined',
    'warn pve1: the problem has cleared, and the run continues | ',
  ],
]);

const proceeds = { facts: { ...firing().facts, maintenanceGate: () => ({ kind: 'proceed' }) as const } };

testDecisions([
  [
    'the servers are watched at every poll while the request for maintenance is unread',
    { ...unreadRequest, ...proceeds, decided: ['maintenance'] },
    ...beginsHold,
    'poll progress=[60000000]',
  ],
  ['the polls slow down otherwise', { guests, ...firing() }, ...beginsHold, 'poll progress=[false]'],
]);
