import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TemporaryGuestChange } from '../../../src/model/run/temporary-change.ts';
import { getTemporaryChangeStatus } from '../../../src/report/status/temporary-changes.ts';
import type { GuestMove } from '../../../src/engine/journal/run-state.ts';
import { withPlainText } from '../../support/plain-text.ts';

const guest = { vmid: 102, guest: 'qemu', title: 'vm 102 (db)', home: 'pve2' } as const;
const stopped: TemporaryGuestChange = { kind: 'guest-stopped', ...guest };
const moved: TemporaryGuestChange = { kind: 'guest-moved', ...guest, to: 'pve3' };
const managed: TemporaryGuestChange = { kind: 'ha-stopped', ...guest, requested: 'started' };

function trip(how: GuestMove['how'], end: GuestMove['end'], differs: Partial<GuestMove> = {}): GuestMove {
  return { vmid: 102, kind: 'qemu', title: guest.title, how, end, from: 'pve2', to: 'pve2', startedAtMs: 1, attempt: 1, ...differs };
}

const cases: readonly (readonly [obligation: string, loan: TemporaryGuestChange, last: GuestMove, what: string, byHand: string])[] = [
  [
    'a guest that was shut down is stopped',
    stopped,
    trip('shutdown', 'arrived'),
    'vm 102 (db) is stopped on pve2',
    'on pve2: qm start 102',
  ],
  [
    'one that ignores its shutdown runs',
    stopped,
    trip('shutdown', 'stayed'),
    'vm 102 (db) from pve2 ignored the shutdown request and is still running on pve2',
    'no action is needed while the guest is running; if it stops later, start it on pve2: qm start 102',
  ],
  [
    'so does one that was to be started elsewhere',
    stopped,
    trip('halt', 'stayed'),
    'vm 102 (db) from pve2 ignored the shutdown request and is still running on pve2',
    'no action is needed while the guest is running; if it stops later, start it on pve2: qm start 102',
  ],
  [
    'one of the HA manager that ignores its shutdown still has to be given back to it',
    managed,
    trip('shutdown', 'stayed'),
    'vm 102 (db) from pve2 ignored the shutdown request and is still running on pve2',
    'ha-manager set vm:102 --state started',
  ],
  [
    'a guest that runs on another node is away',
    moved,
    trip('live-migration', 'arrived', { to: 'pve3' }),
    'vm 102 (db) is away from pve2, on pve3',
    'on pve3: qm migrate 102 pve2 --online 1',
  ],
  [
    'one that does not start there is down, and cannot move as if it ran',
    moved,
    trip('start', 'stayed', { from: 'pve3', to: 'pve3' }),
    'vm 102 (db) of pve2 is down on pve3',
    'on pve3: qm start 102',
  ],
  [
    'so is a container that was moved and not started',
    { ...moved, guest: 'lxc' },
    trip('restart-migration', 'stayed', { to: 'pve3', down: true }),
    'vm 102 (db) of pve2 is down on pve3',
    'on pve3: pct start 102',
  ],
];
for (const [obligation, temporaryChange, last, what, byHand] of cases)
  test(obligation, () =>
    assert.deepEqual(withPlainText(getTemporaryChangeStatus(temporaryChange, { guests: [last], haActions: [] })), { what, byHand }),
  );
