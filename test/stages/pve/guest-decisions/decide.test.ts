import type { MoveGuestsBackStep } from '../../../../src/model/plan/step.ts';
import { decideGuestActions } from '../../../../src/stages/pve/guest-decisions/decide.ts';
import { change, neverAsked, operation, testDecisions } from './drain/drain-table.ts';

const guest = { node: 'pve1', vmid: 101, kind: 'qemu', title: 'vm 101' } as const;
const step = { id: 'pve/pve1/return', machine: 'pve1', kind: 'return' } as MoveGuestsBackStep;
const returning = [change('guest-moved', 101, 'pve1', { to: 'pve2' }), operation('live-migration 101 pve2 pve1')];

testDecisions(
  [
    [
      'a return follows its operations, whatever the operator has asked for',
      {
        journal: returning,
        facts: { request: neverAsked, operation: () => ({ job: { kind: 'working' }, watchedMs: 0, targetOfflineMs: 60_000 }) },
      },
      'once operation:101',
      'cancel 101: ...',
    ],
  ],
  (situation) => decideGuestActions({ goal: 'home', step }, situation),
);

testDecisions(
  [['a return acts on the result of an operation', { journal: returning }, 'remember finished=undefined', 'close guest-moved: it is back']],
  (situation) => {
    const [finished] = situation.run.guests.map((move) => ({ move, result: { kind: 'arrived', on: 'pve1' } as const }));
    return decideGuestActions({ goal: 'home', step }, { ...situation, memory: { ...situation.memory, finished } });
  },
);

testDecisions(
  [['any other goal stops or starts a guest in place', { facts: { uptimeS: () => undefined } }, 'start-job ...', 'reached yes=true']],
  (situation) => decideGuestActions({ goal: 'running', guest, phase: 'request' }, situation),
);
