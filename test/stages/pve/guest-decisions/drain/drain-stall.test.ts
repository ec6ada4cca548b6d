import { failed, on, operation, stopped, task, testDecisions, underHa, type Given } from './drain-table.ts';
import { monotonicNowMs } from '../situations.ts';

/** The drain has been waiting for these guests for this long. */
const stalled = (vmids: string, forMs = 300_000, hasWarned = false): Given => ({
  memory: { stall: { vmids, checkedAtMs: monotonicNowMs - forMs, hasWarned } },
  decided: ['departure:101'],
  facts: { tasks: () => [] },
});
const timer = (vmids: string, hasWarned: boolean): string => `remember stall={vmids:${vmids},checkedAtMs:60000000,hasWarned:${hasWarned}}`;
const warning = (seen: string, advice: string): string =>
  `warn pve1: no guest has moved for 5 minutes: ${seen} | ${advice}; the drain times out after 120 min in total`;
const haAdvice = 'check ha-manager status and the pve-ha-crm log on the HA master';
const guests = [on('pve1', 101)];
const slow102 = { journal: [operation('shutdown 102 pve1', 'timed-out')], attempts: { 102: failed('shutdown pve1 x', 'shutdown pve1 x') } };

testDecisions([
  ['starts the stall timer', { guests, decided: ['departure:101'] }, 'once stall', timer('101', false)],
  [
    'restarts it when the guests change',
    { guests: [...guests, on('pve1', 102, underHa)], ...stalled('101') },
    'once stall',
    timer('101,102', false),
  ],
  [
    'restarts it while an operation runs',
    { guests, ...stalled('101'), journal: [operation('live-migration 101 pve1 pve2')], decided: ['operation:101'] },
    'once stall',
    timer('101', false),
  ],
  [
    'restarts it while all guests have extra time',
    { guests: [on('pve1', 102)], ...stalled('102'), ...slow102 },
    'once stall',
    timer('102', false),
  ],
  [
    'warns if only some have extra time',
    { guests: [...guests, on('pve1', 102)], ...stalled('101,102'), ...slow102 },
    timer('101,102', true),
    'warn pve1: no guest has moved for 5 minutes: still on pve1: vm 101, vm 102; vm 102 may still be shutting down | ...',
  ],
  ['is silent for five minutes', { guests, ...stalled('101', 299_999) }, 'wait: still on pve1: vm 101'],
  [
    'then warns',
    { guests, ...stalled('101') },
    timer('101', true),
    warning('still on pve1: vm 101', 'check the status and task logs of these guests in Proxmox VE'),
  ],
  ['warns once', { guests, ...stalled('101', 300_000, true) }, timer('101', true)],
  [
    'says how to unlock a guest',
    { guests: [...guests, on('pve1', 202, { lock: 'backup' })], ...stalled('101,202') },
    timer('101,202', true),
    warning(
      'still on pve1: vm 101, ct 202, locked (backup)',
      'check whether a task is using ct 202; if not, unlock it on pve1: pct unlock 202',
    ),
  ],
  [
    'also one that is down for a move',
    {
      guests: [on('pve2', 102, { ...stopped, lock: 'backup' })],
      journal: [operation('offline-migration 102 pve1 pve2', 'arrived')],
      ...stalled('102'),
    },
    timer('102', true),
    warning(
      'waiting for the last guests to migrate off pve1; vm 102 is stopped for a move, but locked (backup)',
      'check whether a task is using vm 102; if not, unlock it on pve2: qm unlock 102',
    ),
  ],
  [
    'points to the HA manager for an HA guest',
    { guests: [on('pve1', 102, underHa)], ...stalled('102') },
    timer('102', true),
    warning('still on pve1: vm 102', haAdvice),
  ],
  [
    'and if no guest is running',
    { guests: [on('pve1', 102, { ...underHa, ...stopped })], ...stalled('') },
    timer('', true),
    warning('the HA manager is still handling vm:102 (started)', haAdvice),
  ],
  [
    'says how to force an HA container off',
    { guests: [on('pve1', 202, underHa)], ...stalled('202') },
    timer('202', true),
    warning('still on pve1: ct 202', `${haAdvice}; if ct 202 does not shut down, force it off on pve1: lxc-stop --kill --name 202`),
  ],
  [
    'pauses for an HA guest with a stale lock',
    { guests: [on('pve1', 102, { ...underHa, ...stopped, lock: 'backup' })], ...stalled('') },
    'pause guest.lost: vm 102 is not running, and the HA manager can neither start nor move it | it is locked (backup) on pve1, but no task is using it | on pve1: qm unlock 102; then: proxroll resume',
  ],
  [
    'pauses for an HA move that keeps failing',
    {
      guests: [on('pve1', 102, underHa)],
      ...stalled('102'),
      facts: {
        tasks: () => [1, 2, 3].map(() => task('qmigrate', 102, 'aborted')),
        taskFailure: () => ({ why: 'no bridge', isTransient: false }),
      },
    },
    'pause drain.refused: the HA manager cannot move vm 102 off pve1 | its migration has failed 3 times: no bridge | fix the cause, or allow proxroll to shut the guest down (guests.policy.102: shutdown); then: proxroll resume',
  ],
]);
