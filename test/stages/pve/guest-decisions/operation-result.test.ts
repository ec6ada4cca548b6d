import type { GuestStatusOnNode } from '../../../../src/clients/proxmox/guests/qm-pct.ts';
import type { RunEventPayload } from '../../../../src/model/run/event.ts';
import { gib } from '../../../../src/model/text/format.ts';
import type { SystemdJobState } from '../../../../src/stages/debian/systemd-job.ts';
import type { NodeBootState } from '../../../../src/stages/pve/discovery/guests/live-guests.ts';
import { decideOperationResult } from '../../../../src/stages/pve/guest-decisions/operation-result.ts';
import type { ObservedOperation } from '../../../../src/stages/pve/guest-decisions/situation.ts';
import assert from 'node:assert/strict';
import {
  earlierPause,
  neverAsked,
  on,
  operation,
  pausedAt,
  polled,
  reports,
  task,
  testDecisions,
  withLocalDisks,
  type Given,
  type Row,
} from './drain/drain-table.ts';
import { minuteMs, type PastEvent } from './situations.ts';

function testResults(rows: readonly Row[]): void {
  testDecisions(rows, (situation) => {
    const move = situation.run.guests.at(-1);
    assert.ok(move !== undefined);
    return decideOperationResult(move, situation);
  });
}

const live = 'live-migration 101 pve1 pve2';
const restart = 'restart-migration 201 pve1 pve2';
const offline = 'offline-migration 101 pve1 pve2';

const working = (words: string, observed: Partial<ObservedOperation>, details: Partial<RunEventPayload<'guest.leaving'>> = {}): Given => ({
  journal: [operation(words, 'under-way', 5, details)],
  facts: { operation: () => ({ job: { kind: 'working' }, watchedMs: 0, targetOfflineMs: 0, ...observed }) },
});
const after = (minutes: number): Partial<ObservedOperation> => ({ watchedMs: minutes * minuteMs + 1 });
const large = { memoryBytes: 64 * gib };
const disks = { guests: [on('pve1', 100), on('pve1', 101, withLocalDisks(10, 20))] };
const cancels = (why: string): readonly string[] => ['once operation:101', `cancel 101: ${why}`];

testResults([
  ['an operation is polled once in a round', { journal: [operation(live)], ...polled(101) }],
  ['an operation may take 30 minutes', working(live, { watchedMs: 30 * minuteMs })],
  ['then it is cancelled', working(live, after(30)), ...cancels('cancelled after 30 min')],
  ['a large VM gets the time for its memory at 20 MB/s', working(live, after(58), large), ...cancels('cancelled after 58 min')],
  [
    'local disks add to that',
    { ...working('disk-migration 101 pve1 pve2', after(85), large), ...disks },
    ...cancels('cancelled after 85 min'),
  ],
  ['a shutdown copies nothing', { ...working('shutdown 101 pve1', after(30), large), ...disks }, ...cancels('cancelled after 30 min')],
  ['a target may be offline for a minute', working(live, { targetOfflineMs: 59_999 })],
  [
    'then the migration is cancelled',
    working(live, { targetOfflineMs: 60_000 }),
    ...cancels('cancelled because pve2 dropped out of the cluster'),
  ],
  ['a cancellation is repeated until the job ends', working(live, { cancelReason: 'earlier' }), ...cancels('earlier')],
]);

const ok = { kind: 'succeeded' } as const;
const absent = { kind: 'absent' } as const;
const fails = (log = 'error'): SystemdJobState => ({ kind: 'failed', log, cause: 'boom', killed: false }) as SystemdJobState;
const [lockLog, quorumLog, stillUpLog] = ["can't lock file 'x' - got timeout", 'cluster not ready - no quorum', 'container did not stop'];

interface Details {
  readonly before?: NonNullable<Given['journal']>;
  readonly since?: NonNullable<Given['journal']>;
  readonly paused?: boolean;
  readonly cancelReason?: string;
  readonly boot?: Partial<NodeBootState>;
  readonly facts?: Given['facts'];
}

/** The operation began five minutes ago. Its job has ended, and the guest is on this node with this status. */
function ended(
  words: string,
  job: SystemdJobState,
  node: string | undefined,
  status: () => GuestStatusOnNode,
  details: Details = {},
): Given {
  const { before = [], since = [], paused, cancelReason, boot, facts } = details;
  return {
    journal: [...before, operation(words, 'under-way', 5, paused === undefined ? {} : { paused }), ...since],
    facts: {
      operation: () => ({ job, watchedMs: 0, targetOfflineMs: 0, cancelReason }),
      location: () => node,
      status: (guest) => (guest.node === node ? status() : neverAsked()),
      boot: () => ({ uptimeS: 86_400, isRecent: false, startsGuests: false, pveGuestsState: 'active', ...boot }),
      ...facts,
    },
  };
}

const [running, down, frozen] = [reports('running'), reports('stopped'), reports('paused')];
const arrives = (node: string): readonly string[] => ['remove-job ...', 'guest.arrived ...', `finished: arrived on ${node}`];
/** @param fields - The end of the journal entry, from its node on. */
const stays = (fields: string, vmid = 101): readonly string[] => [
  'save log: ...',
  'remove-job ...',
  `guest.stays vmid=${vmid} on=${fields}`,
  'finished: stayed...',
];
const lost = (seen: string, advice = '...', vmid = 101): readonly string[] => [
  `remember ${vmid} outcome={kind:lost}`,
  `pause guest.lost: ${vmid < 200 ? 'vm' : 'ct'} ${vmid} is no longer running after the attempt to evacuate it from pve1 | ${seen} | ${advice}`,
];
const lostWithLog = (seen: string, advice = '...', vmid = 101): readonly string[] => [
  `once operation:${vmid}`,
  'save log: ...',
  ...lost(seen, advice, vmid),
];
const resumedAt = (minutesAgo: number): readonly PastEvent[] => [
  [minutesAgo, { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.4.0' }],
];
const staleLock = 'removing the stale "migrate" lock that an interrupted migration left on pve1; no task is using the guest';
const warned = (minutesAgo: number, subject: string, headline: string): readonly PastEvent[] => [
  [minutesAgo, { type: 'warned', subject, headline, advice: '' }],
];
const locked = (since: NonNullable<Given['journal']>, ...tasks: readonly ReturnType<typeof task>[]): Given =>
  ended(live, absent, 'pve1', reports('running', 'migrate'), { since, facts: { tasks: () => tasks } });
const unlocks = 'unlock guest={node:pve1,vmid:101,kind:qemu}';
const retries = (why: string): string => `throw UnreadableStateError: ${why}`;
const repeated = (previous: string, end: 'timed-out' | 'failed', minutesAgo: number, words = 'shutdown 101 pve1'): Given =>
  ended(words, fails(lockLog), 'pve1', running, {
    before: [operation('start 101 pve1', 'arrived', 50), operation(previous, end, minutesAgo)],
  });

testResults([
  [
    'a migration has arrived',
    ended(live, ok, 'pve2', running),
    'remove-job node=pve1 unit=proxroll-guest-101-r1-1 result=succeeded',
    'guest.arrived vmid=101 on=pve2 tookMs=300000',
    'finished: arrived on pve2',
  ],
  [
    'whatever the exit code says',
    ended(live, fails(), 'pve2', running),
    'remove-job node=pve1 unit=proxroll-guest-101-r1-1 result=failed',
    'guest.arrived ...',
    'finished: arrived on pve2',
  ],
  [
    'a pause during the operation does not count as its duration',
    ended(live, absent, 'pve2', running, { since: [pausedAt(4), resumedAt(1)] }),
    'guest.arrived vmid=101 on=pve2 tookMs=120000',
    'finished: ...',
  ],
  [
    'a pause that was already open does',
    ended(live, absent, 'pve2', running, { before: [pausedAt(9)] }),
    'guest.arrived vmid=101 on=pve2 tookMs=300000',
    'finished: ...',
  ],
  ['someone else has moved the guest', ended(live, fails(), 'pve3', running), ...arrives('pve3')],
  ['a paused VM arrives paused', ended(live, fails(), 'pve2', frozen, { paused: true }), ...arrives('pve2')],
  ['a VM that is paused after a successful migration has arrived', ended(live, ok, 'pve2', frozen, { paused: false }), ...arrives('pve2')],
  [
    'a VM that a failed migration left paused is lost',
    ended(live, fails(), 'pve2', frozen, { paused: false }),
    ...lostWithLog(
      'pve2: paused; boom',
      'on pve2: qm resume 101; see pve1:/var/lib/proxroll/runs/r1/guest-101-1.log; then: proxroll resume',
    ),
  ],
  [
    'a failed migration leaves the guest running',
    ended(live, fails(lockLog), 'pve1', running),
    `save log: ${lockLog}`,
    'remove-job ...',
    'guest.stays vmid=101 on=pve1 detail=boom',
    'finished: stayed, busy, begun true, stopped nowhere: boom',
  ],
  [
    'a successful command may have done nothing',
    ended(live, ok, 'pve1', running, { cancelReason: 'too late' }),
    'remove-job ...',
    'guest.stays ...',
    "finished: stayed, other, begun true, stopped nowhere: the command succeeded, but the guest's state did not change",
  ],
  [
    'a job may have vanished',
    ended('shutdown 101 pve1', absent, 'pve1', running),
    'guest.stays vmid=101 on=pve1 detail=the background job (proxroll-guest-101-r1-1) ended without a result begun=false',
    'finished: stayed, other, begun false, ...',
  ],
  [
    'a cancelled job is reported with the reason',
    ended(live, fails(), 'pve1', running, { cancelReason: 'too slow' }),
    'save log: error',
    'remove-job ...',
    'guest.stays vmid=101 on=pve1 detail=too slow',
    'finished: stayed, cancelled, begun true, stopped nowhere: too slow',
  ],
  ['the guest has been deleted', ended(live, fails(), undefined, neverAsked), ...stays('pve1 detail=the guest has been deleted')],
  ['the guest is moving on', ended(live, ok, 'pve2', () => ({ kind: 'not-here' })), retries('vm 101 is moving to another node right now')],

  ['a shutdown has stopped the guest', ended('shutdown 101 pve1', fails(), 'pve1', down), ...arrives('pve1')],
  [
    'a guest may stop after its shutdown has timed out',
    ended('halt 101 pve1', fails(), 'pve1', running),
    ...stays('pve1 detail=boom mayStop=true'),
  ],
  ['but not if the request never reached it', ended('shutdown 101 pve1', fails(lockLog), 'pve1', running), ...stays('pve1 detail=boom')],
  ['an earlier request is still open', repeated('shutdown 101 pve1', 'timed-out', 9.999), ...stays('pve1 detail=boom mayStop=true')],
  ['for ten minutes', repeated('shutdown 101 pve1', 'timed-out', 10), ...stays('pve1 detail=boom')],
  ['not if it failed too', repeated('shutdown 101 pve1', 'failed', 6), ...stays('pve1 detail=boom')],
  ['not if it was made on another node', repeated('shutdown 101 pve2', 'timed-out', 6), ...stays('pve1 detail=boom')],
  ['a migration does not repeat a request', repeated('shutdown 101 pve1', 'timed-out', 6, live), ...stays('pve1 detail=boom')],

  [
    'a container that its failed migration has started again was restarted',
    ended(restart, fails('start final cleanup\nstart container on source node'), 'pve1', running),
    ...stays('pve1 detail=boom restarted=true isTargetSuspect=true', 201),
  ],
  [
    'a container that did not stop may still do so',
    ended(restart, fails(stillUpLog), 'pve1', running),
    ...stays('pve1 detail=boom mayStop=true', 201),
  ],
  ['or has stopped late', ended(restart, fails(stillUpLog), 'pve1', down), ...stays('pve1 detail=boom mayStop=true', 201)],
  [
    'a container that is down for another reason is lost',
    ended(restart, fails(), 'pve1', down),
    ...lostWithLog('pve1: stopped; boom', 'on pve1: pct start 201; ...', 201),
  ],
  [
    'and one in an odd state',
    ended(restart, fails(stillUpLog), 'pve1', reports({ kind: 'odd', word: 'frozen' }), { boot: { uptimeS: 200 } }),
    ...lostWithLog('pve1: frozen; boom', '...', 201),
  ],
  [
    'a container has moved without starting',
    ended(restart, fails(stillUpLog), 'pve2', down),
    'save log: ...',
    'remove-job ...',
    'guest.stays vmid=201 on=pve2 detail=it was migrated but did not start: boom down=true',
    'finished: stayed, still-up, begun true, stopped pve2: it was migrated but did not start: boom',
  ],
  [
    'it is lost if it is locked',
    ended(restart, fails(), 'pve2', reports('stopped', 'backup'), { boot: { uptimeS: 10, isRecent: true } }),
    ...lostWithLog(
      'pve2: stopped, locked (backup); boom',
      'on pve2: check that no task is using the guest, then run pct unlock 201, followed by pct start 201; see pve1:/var/lib/proxroll/runs/r1/guest-201-1.log; then: proxroll resume',
      201,
    ),
  ],

  ['an offline migration arrives stopped', ended(offline, ok, 'pve2', down), ...arrives('pve2')],
  ['or running, if someone has started the guest', ended(offline, ok, 'pve2', running), ...arrives('pve2')],
  ['or on the node to which someone else moved it', ended(offline, fails(), 'pve3', down), ...arrives('pve3')],
  [
    'a failed offline migration leaves the guest as it was',
    ended(offline, fails(), 'pve1', down),
    ...stays('pve1 detail=boom isTargetSuspect=true'),
  ],
  [
    'a guest in an odd state has not arrived',
    ended(offline, fails(), 'pve2', reports({ kind: 'odd', word: 'io-error' })),
    ...lostWithLog('pve2: io-error; boom'),
  ],
  ['a start has succeeded', ended('start 101 pve1', fails(quorumLog), 'pve1', running), ...arrives('pve1')],
  ['a start has failed', ended('start 101 pve1', fails(), 'pve1', down), ...stays('pve1 detail=boom isTargetSuspect=true')],
  [
    "a backup's lock is not blamed on the target",
    ended(offline, fails('VM is locked (backup)'), 'pve1', down),
    ...stays('pve1 detail=boom'),
  ],
  [
    'a missing CD image is not blamed on the target',
    ended('start 101 pve1', fails("volume 'local:iso/a.iso' does not exist"), 'pve1', down),
    ...stays('pve1 detail=boom'),
  ],
  ['a paused VM has not started', ended('start 101 pve1', fails(), 'pve1', frozen), ...stays('pve1 detail=boom isTargetSuspect=true')],
  [
    'someone has moved the guest before its start',
    ended('start 101 pve1', fails(), 'pve3', down),
    ...stays('pve3 detail=someone migrated the guest to pve3 before it could be started down=true'),
  ],
  ['and has started it', ended('start 101 pve1', fails(), 'pve3', running), ...arrives('pve3')],
  [
    'a start waits for quorum',
    ended('start 101 pve1', fails(quorumLog), 'pve1', down, { facts: { isQuorate: () => false } }),
    retries('vm 101 cannot start: pve1 has no quorum'),
  ],
  [
    'and is then repeated',
    ended('start 101 pve1', fails(quorumLog), 'pve1', down, { facts: { isQuorate: () => true } }),
    'once operation:101',
    'start-job guest={node:pve1,vmid:101,kind:qemu} unit=proxroll-guest-101-r1-1 command=start',
  ],
  ['a migration does not wait for quorum', ended(live, fails(quorumLog), 'pve1', running), ...stays('pve1 detail=boom')],

  [
    'a VM that was stopped just before has migrated offline',
    ended(live, ok, 'pve2', down, { facts: { wasMigratedOffline: () => true } }),
    ...arrives('pve2'),
  ],
  [
    'any other VM that is down on its target is lost',
    ended(live, ok, 'pve2', down, { facts: { wasMigratedOffline: () => false } }),
    'once operation:101',
    ...lost('pve2: stopped; the command reported success', 'on pve2: qm start 101; then: proxroll resume'),
  ],
  ['also after a failure', ended(live, fails(), 'pve2', down), ...lostWithLog('pve2: stopped; boom')],
  ['and on its source', ended(live, ok, 'pve1', down), 'once operation:101', ...lost('pve1: stopped; the command reported success')],
  [
    'a guest that went down with its node is started again',
    ended(live, absent, 'pve1', down, { boot: { uptimeS: 300 } }),
    'guest.stays vmid=101 on=pve1 detail=the guest is stopped because pve1 went down begun=false down=true',
    'finished: stayed, other, begun false, stopped pve1: ...',
  ],
  [
    'unless the node may still start it',
    ended(live, absent, 'pve1', down, { boot: { uptimeS: 30, startsGuests: true } }),
    retries('vm 101 is not running, but pve1 has just booted and may still start it'),
  ],
  [
    'a node that booted just before is waited for',
    ended(live, absent, 'pve1', down, { boot: { uptimeS: 301, isRecent: true } }),
    retries('vm 101 is not running, ...'),
  ],

  [
    'removes a stale migration lock',
    locked([], task('qmigrate', 102), task('qmigrate', 101, 'OK')),
    'once unlock:101',
    `warn vm 101: ${staleLock} | `,
    unlocks,
  ],
  ['warns of that once', locked([warned(2, 'vm 102', 'other'), warned(1, 'vm 101', staleLock)]), 'once unlock:101', unlocks],
  [
    'other warnings do not count',
    locked([warned(6, 'vm 101', staleLock), warned(2, 'vm 102', staleLock), warned(1, 'vm 101', 'other')]),
    'once unlock:101',
    'warn ...',
    unlocks,
  ],
  ['keeps a lock that a task holds', locked([], task('qmigrate', 101)), retries('someone else is migrating vm 101 (qmigrate on pve1)')],
]);

testDecisions([
  ['a drain follows its operations first', { ...ended(live, ok, 'pve2', running), memory: { pause: earlierPause } }, ...arrives('pve2')],
]);

const startWithoutQuorum = (code: 'rejoin.deadline' | 'asked', node: string): Given =>
  ended('start 101 pve1', fails(quorumLog), 'pve1', down, {
    before: [[[9, { type: 'run.paused', step: `pve/${node}/rejoin`, code, headline: '', evidence: '', advice: '' }]]],
    facts: { isQuorate: () => false },
  });
const waitsForQuorum = retries('vm 101 cannot start: pve1 has no quorum');
const deletedDuring = (words: string) => ended(words, fails(), undefined, neverAsked);

testResults([
  [
    'a start does not wait for the quorum of a node that has failed to rejoin',
    startWithoutQuorum('rejoin.deadline', 'pve1'),
    ...stays('pve1 detail=boom...'),
  ],
  ['it waits if another node has failed to rejoin', startWithoutQuorum('rejoin.deadline', 'pve2'), waitsForQuorum],
  ['it waits if the checks of its node were only interrupted', startWithoutQuorum('asked', 'pve1'), waitsForQuorum],
  [
    'a shutdown may have stopped a deleted guest',
    deletedDuring('shutdown 101 pve1'),
    ...stays('pve1 detail=the guest has been deleted mayStop=true'),
  ],
  ['so may the move of a container', deletedDuring(restart), ...stays('pve1 detail=the guest has been deleted mayStop=true', 201)],
]);
