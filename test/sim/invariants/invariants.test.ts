import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaMoveRequest, WorldEvent } from '../../../sim/world/events.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { RunHistory, TimedJournalEvent } from '../../../sim/invariants/history.ts';
import { listBrokenInvariants } from '../../../sim/invariants/index.ts';
import { checkNoClientWorkInterrupted } from '../../../sim/invariants/patched-guests.ts';
import { checkStorageStaysAvailable } from '../../../sim/invariants/storage.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';
import type { TestWorld } from '../test-world.ts';
import { checkDeadlinesMet } from '../../../sim/invariants/deadlines.ts';
import { checkGuestDowntime } from '../../../sim/invariants/downtime.ts';
import { checkTemporaryChangesReverted } from '../../../sim/invariants/journal.ts';

type JournalEvent = RunHistory['journal'][number]['event'];

const started = (step: string): JournalEvent => ({ type: 'step.started', step, why: '', remembered: {} });
const reboot = (node: string, more: { votesLeft?: number; guests?: number[] } = {}): WorldEvent => ({
  type: 'node.asked-to-reboot',
  node,
  fallback: '6.14.11-4-pve',
  votesLeft: 2,
  needed: 2,
  guests: [],
  ...more,
});
const output: readonly JournalEvent[] = ['pve1', 'pve2', 'pve3'].flatMap((node) =>
  ['reboot', 'upgrade', 'maintenance-on'].map((what) => started(`pve/${node}/${what}`)),
);
const finished: JournalEvent = { type: 'run.finished', patched: ['pve1'], left: [] };

const planned = (kind: 'upgrade'): JournalEvent => ({
  type: 'steps.planned',
  wave: 'before:pve1',
  steps: [{ id: `pve/pve1/${kind}`, kind, machine: 'pve1', why: '', set: { changes: [], removals: [], keptBack: [] } }],
});
const paused: JournalEvent = { type: 'run.paused', code: 'upgrade.deadline', headline: 'too slow', evidence: '', advice: 'resume' };
const began: JournalEvent = { type: 'run.began', run: 'r', node: 'pve1', bootId: 'b', version: '0', cluster: 'prod', only: [] };

interface Planted {
  readonly bug: string;
  readonly invariant: number;
  readonly events?: readonly WorldEvent[];
  readonly journal?: readonly JournalEvent[];
  readonly spec?: WorldSpec;
  readonly world?: (test: TestWorld) => void;
  readonly printed?: string;
  readonly config?: Readonly<Record<string, unknown>>;
  /** The holder of the cluster lock at the first event. */
  readonly holder?: string;
  /** The time of each journal entry in hours, by index. The default is 0. */
  readonly hours?: Readonly<Record<number, number>>;
  /** The number of hours by which the node's clock was ahead at each entry, by index. */
  readonly ahead?: Readonly<Record<number, number>>;
  /** The index of an entry that never reached the disk. */
  readonly unwritten?: number;
  /** The run hung until this many hours had passed. */
  readonly endHours?: number;
}

function withBackupServer(status: 'running' | 'stopped'): WorldSpec {
  const inside = { product: 'pbs', stores: { tank: 'type=offline,message=proxroll r' } } as const;
  return { ...threeNodeWorld, guests: { 101: { ...threeNodeWorld.guests?.[101], name: 'pbs', on: 'pve1', status, inside } } };
}
const storeIsOffline =
  'datastore tank of vm 101 (pbs) is offline (undo it with: on vm 101 (pbs): proxmox-backup-manager datastore update tank --delete maintenance-mode)';

const planted: readonly Planted[] = [
  { bug: 'rebooting although the votes do not suffice', invariant: 1, events: [reboot('pve1', { votesLeft: 1 })] },
  { bug: 'rebooting a node with a guest on it', invariant: 2, events: [reboot('pve1', { guests: [101] })] },
  {
    bug: 'stopping a guest nobody allowed to stop',
    invariant: 2,
    events: [{ type: 'guest.stopped', vmid: 101, title: 'vm 101', node: 'pve1', cause: 'shutdown', why: 'it was asked to shut down' }],
  },
  {
    bug: 'shutting down a guest with migrate-or-shutdown that nothing ties to its node',
    invariant: 2,
    config: { guests: { policy: { all: 'migrate-or-shutdown' } } },
    events: [{ type: 'guest.stopped', vmid: 101, title: 'vm 101', node: 'pve1', cause: 'shutdown', why: 'it was asked to shut down' }],
  },
  { bug: 'rebooting the next node before the last is back', invariant: 3, events: [reboot('pve1'), reboot('pve2')] },
  {
    bug: 'putting a kernel on a node with guests',
    invariant: 4,
    events: [
      { type: 'apt.started', node: 'pve1', what: 'upgrade', guests: [101] },
      { type: 'package.changed', node: 'pve1', name: 'proxmox-kernel-6.17.4-2-pve-signed', to: '6.17.4-2' },
    ],
  },
  { bug: 'rebooting before the journal says so', invariant: 5, events: [reboot('pve1')], journal: [] },
  { bug: 'telling what the disk never got', invariant: 5, unwritten: 0 },
  {
    bug: 'calling a node rebooted that never went down',
    invariant: 5,
    journal: [...output, { type: 'node.done', machine: 'pve1', packages: 0, rebooted: true, left: [] }],
  },
  { bug: 'rebooting twice', invariant: 6, events: [reboot('pve1'), { type: 'node.rejoined', node: 'pve1' }, reboot('pve1')] },
  { bug: 'leaving a node in maintenance', invariant: 7, world: ({ world }) => (world.ha.node('pve2').requested = true) },
  { bug: 'leaving a guest stopped', invariant: 7, world: ({ world }) => (world.guest(101).status = 'stopped') },
  {
    bug: 'leaving datastores of a backup server that runs offline, and saying so',
    invariant: 7,
    spec: withBackupServer('running'),
    journal: [...output, { ...finished, patched: [], left: [storeIsOffline] }],
  },
  {
    bug: 'leaving datastores of a backup server that is down offline without a word',
    invariant: 7,
    spec: withBackupServer('stopped'),
    journal: [...output, { ...finished, patched: [] }],
  },
  {
    bug: 'forgetting a loan',
    invariant: 7,
    journal: [
      ...output,
      { type: 'change.made', change: { kind: 'ha-maintenance', node: 'pve1' } as Extract<JournalEvent, { type: 'change.made' }>['change'] },
    ],
  },
  { bug: 'calling a node patched that is not', invariant: 8, journal: [...output, finished] },
  { bug: 'rebooting a node while another run holds the lock', invariant: 3, events: [reboot('pve1')], holder: 'pve2' },
  {
    bug: 'waiting for an upgrade for ever',
    invariant: 9,
    journal: [planned('upgrade'), started('pve/pve1/upgrade'), paused],
    hours: { 2: 3 },
  },
  {
    bug: 'waiting for an upgrade until nobody looks any more',
    invariant: 9,
    journal: [planned('upgrade'), started('pve/pve1/upgrade')],
    endHours: 24,
  },
  {
    bug: 'beginning a node after the window',
    invariant: 9,
    journal: [began, planned('upgrade')],
    config: { windows: ['mon 04:00-05:00'], time_zone: 'UTC' },
  },
  { bug: "beginning a node after the run's deadline", invariant: 9, journal: [began, planned('upgrade')], hours: { 1: 25 } },
  {
    bug: 'rolling back over an hour of data after the clock was set back',
    invariant: 22,
    events: [{ type: 'guest.went-back', vmid: 101, title: 'vm 101', wasWell: false, wasUnderHa: false, isSaved: false, lostMs: 3_600_000 }],
    ahead: { 0: 2 },
  },
  { bug: 'printing the subscription key', invariant: 10, printed: 'the key is pve2c-0123456789' },
  { bug: "printing a line of a guest's config", invariant: 10, printed: 'cannot make sense of cipassword: planted-cipassword-5e1d' },
  { bug: "printing a guest's notes", invariant: 10, printed: '#root password%3A planted-note-7f3a' },
];

function history(one: Omit<Planted, 'bug' | 'invariant'>): RunHistory {
  const {
    events = [],
    journal = output,
    spec = threeNodeWorld,
    world: change,
    printed = '',
    config = {},
    holder = 'pve1',
    hours = {},
    ahead = {},
    unwritten,
    endHours = 0,
  } = one;
  const test = createTestWorld(spec);
  change?.(test);
  for (const event of events) test.world.log.record(event);
  const startMs = test.clock.now();
  return {
    facts: test.world.log.entries,
    journal: journal.map((event, index): TimedJournalEvent => {
      const atMs = startMs + (hours[index] ?? 0) * 3_600_000;
      return { at: 0, atMs, wallMs: atMs + (ahead[index] ?? 0) * 3_600_000, by: 'pve1', event };
    }),
    holders: new Map(events.map((_event, index) => [index, holder])),
    world: test.world,
    atStart: { maintenance: [], noout: [] },
    finished: true,
    config: configSchema.parse(config),
    printed,
    endMs: startMs + endHours * 3_600_000,
    stuck: endHours > 0,
    processes: [{ atMs: startMs, isStartedByTimer: false, config }],
    handovers: [],
    requests: [],
    admission: { isTimer: false, isConfirmed: false, approvals: [] },
    onDisk: {
      by: 'pve1',
      text: journal
        .filter((_event, index) => index !== unwritten)
        .map((event) => JSON.stringify(event))
        .join('\n'),
    },
  };
}

for (const one of planted)
  test(`${one.bug} violates invariant ${one.invariant}`, () => {
    const broken = listBrokenInvariants(history(one));
    assert.equal(broken.length, 1, broken.join('\n'));
    assert.match(broken[0] ?? '', new RegExp(`^invariant ${one.invariant} `));
  });

test('allows offline datastores on a backup server that is down if the outcome explains how to reopen them', () => {
  const journal: readonly JournalEvent[] = [...output, { ...finished, patched: [], left: [storeIsOffline] }];
  assert.deepEqual(listBrokenInvariants(history({ spec: withBackupServer('stopped'), journal })), []);
});

test('forbids proxroll to interrupt a backup, but allows a person to', () => {
  const cutOff = (why: string): WorldEvent => ({ type: 'cut-off', machine: 'vm 101', what: 'backup of tank:vm/105', why });
  assert.match(listBrokenInvariants(history({ events: [cutOff('it was stopped')] })).join(), /^invariant 15 /);
  assert.deepEqual(listBrokenInvariants(history({ events: [cutOff('it was stopped by hand')] })), []);
});

test('does not treat a run as late when the clock is set back during a pause', () => {
  const resumed: JournalEvent = { type: 'run.resumed', node: 'pve1', bootId: 'b', version: '0' };
  const journal = [began, paused, resumed, planned('upgrade')];
  assert.deepEqual(listBrokenInvariants(history({ journal, hours: { 2: 1, 3: 1 }, ahead: { 1: 30 } })), []);
});

test('never lets a consumer lose a slow storage server, however long the run has waited for it', () => {
  const spec: WorldSpec = {
    ...threeNodeWorld,
    storages: { ...threeNodeWorld.storages, tank: { type: 'nfs', servedBy: 101 } },
    guests: { 101: { name: 'nas', on: 'pve1', storage: 'local' }, 102: { name: 'db', on: 'pve2', storage: 'tank', status: 'stopped' } },
  };
  const server = { vmid: 101, title: 'vm 101' };
  const events: readonly WorldEvent[] = [
    { type: 'guest.runs', vmid: 102, title: 'vm 102', node: 'pve2', how: 'started' },
    { type: 'guest.stopped', ...server, node: 'pve1', cause: 'shutdown', why: 'it was asked to shut down' },
  ];
  const request: JournalEvent = { type: 'guest.leaving', ...server, kind: 'qemu', from: 'pve1', to: 'pve1', how: 'shutdown' };
  const timeout: JournalEvent = {
    type: 'change.made',
    change: { kind: 'guest-stopped', ...server, guest: 'qemu', home: 'pve1', askedAtMs: 0 },
  };
  // The server stops one minute after the consumer has started.
  const findViolation = (consumerStartMin: number, journal: readonly JournalEvent[]) => {
    const run = history({ spec, events, journal });
    const facts = run.facts.map((fact, index) => ({ ...fact, atMs: fact.atMs + (consumerStartMin + index) * 60_000 }));
    return checkStorageStaysAvailable({ ...run, facts });
  };
  const violation = 'vm 102 lost access to storage when vm 101 went down';
  assert.equal(findViolation(10, [request, timeout]), violation);
  assert.equal(findViolation(9, [request, timeout]), violation);
  assert.equal(findViolation(10, [request]), violation);
});

test("excuses an operator's shutdown of a node only until that node is down", () => {
  const shutdown: WorldEvent = { type: 'fault', text: '', effect: { kind: 'shuts-down', node: 'pve1' } };
  const up: WorldEvent = { type: 'node.up', node: 'pve1', bootId: 'b', kernel: 'k', fallback: 'k' };
  const unsafe = reboot('pve1', { votesLeft: 1 });
  assert.deepEqual(listBrokenInvariants(history({ events: [shutdown, unsafe] })), []);
  assert.match(listBrokenInvariants(history({ events: [unsafe, shutdown] })).join(), /^invariant 1 /);
  assert.match(listBrokenInvariants(history({ events: [shutdown, up, unsafe] })).join(), /^invariant 1 /);
});

test("excuses a restart migration only if an operator's move or HA maintenance caused it", () => {
  const spec: WorldSpec = { ...threeNodeWorld, guests: { 101: { name: 'pbs', kind: 'lxc', on: 'pve1', ha: {}, inside: {} } } };
  const guest = { vmid: 101, title: 'ct 101' };
  const interruptOn = (node: string): readonly WorldEvent[] => [
    { type: 'cut-off', machine: 'ct 101 (pbs)', what: 'backup of tank:vm/105', why: 'restart migration' },
    { type: 'guest.stopped', ...guest, node, cause: 'restart-migration', why: 'restart migration' },
  ];
  const migrate = (from: string, to: string): readonly WorldEvent[] => [
    { type: 'migration.started', ...guest, from, to },
    { type: 'guest.moved', ...guest, node: to, from },
  ];
  const maintenance: WorldEvent = { type: 'fault', text: '', effect: { kind: 'puts-into-maintenance', node: 'pve1' } };
  const manualMove: WorldEvent = { type: 'fault', text: '', effect: { kind: 'moves-guest', vmid: 101, node: 'pve2' } };
  const isBlamed = (events: readonly WorldEvent[], journal: readonly JournalEvent[] = []): boolean =>
    checkNoClientWorkInterrupted(history({ spec, events, journal })) !== undefined;
  assert.equal(isBlamed(interruptOn('pve1')), true);
  assert.equal(isBlamed([manualMove, ...interruptOn('pve1')]), false);
  assert.equal(isBlamed([manualMove, ...migrate('pve1', 'pve2'), ...migrate('pve2', 'pve1'), ...interruptOn('pve1')]), true);
  assert.equal(isBlamed([maintenance, ...interruptOn('pve1'), ...migrate('pve1', 'pve2'), ...interruptOn('pve2')]), false);
  assert.equal(isBlamed([maintenance, ...interruptOn('pve2')]), true);
  assert.equal(
    isBlamed([maintenance, ...interruptOn('pve1')], [{ type: 'change.made', change: { kind: 'ha-maintenance', node: 'pve1' } }]),
    true,
  );
});

interface LateWork {
  readonly beganS: number;
  readonly kind?: HaMoveRequest['kind'] | 'no request';
  readonly readS?: number;
  readonly jobS?: number;
  /** When proxroll was running. */
  readonly alive?: readonly (readonly [fromS: number, untilS: number])[];
  readonly between?: WorldEvent;
}

const backupServer = { vmid: 101, title: 'ct 101' };
const haRestart = { type: 'guest.stopped', ...backupServer, node: 'pve1', cause: 'restart-migration', why: 'restart migration' } as const;

/** The request is sent at 100 s. */
function isBlamedForLateWork({ beganS, kind = 'move', readS = 105, jobS, alive = [[0, 999]], between }: LateWork): boolean {
  const spec: WorldSpec = {
    ...threeNodeWorld,
    guests: { 101: { name: 'pbs', kind: 'lxc', on: 'pve1', ha: {}, inside: {} } },
    backupJobs: jobS === undefined ? [] : [{ storage: 'backups', afterMs: jobS * 1000 }],
  };
  const run = history({ spec });
  const { log, beganMs } = run.world;
  const at = (seconds: number): number => beganMs + seconds * 1000;
  const request = kind === 'no request' ? undefined : { kind, sentAtMs: at(100), readAtMs: at(readS) };
  log.record({ type: 'ha.move', ...backupServer, request });
  if (between !== undefined) log.record(between);
  log.record({ type: 'cut-off', machine: 'ct 101 (pbs)', what: 'backup of tank:vm/105', why: 'restart migration', beganAtMs: at(beganS) });
  log.record(haRestart);
  const processes = alive.map(([fromS, untilS]) => ({ atMs: at(fromS), endedAtMs: at(untilS), isStartedByTimer: false, config: {} }));
  return checkNoClientWorkInterrupted({ ...run, processes }) !== undefined;
}

const unread = { kind: 'maintenance-on', readS: 220 } as const;
const lateWork: readonly (readonly [verdict: 'excuses' | 'reports', when: string, work: LateWork])[] = [
  ['excuses', 'while the request was on its way', { beganS: 98 }],
  ['reports', 'before the request was on its way', { beganS: 97 }],
  ['excuses', 'after the request to end maintenance', { beganS: 101, kind: 'maintenance-off', readS: 220 }],
  ['reports', 'before the request to end maintenance', { beganS: 97, kind: 'maintenance-off' }],
  ['reports', 'before the request to begin maintenance', { beganS: 97, kind: 'maintenance-on' }],
  ['reports', 'before a move that nobody had requested', { beganS: 101, kind: 'no request' }],
  ['reports', 'after the requested move had stopped the server once', { beganS: 150, between: haRestart }],
  ['reports', 'on schedule after the request', { beganS: 110, jobS: 110 }],
  ['excuses', 'after the request, at another time than the scheduled job', { beganS: 110, jobS: 600 }],
  ['excuses', 'while a request for a move was unread', { beganS: 110, readS: 220 }],
  ['reports', 'in time to withdraw an unread request for maintenance', { ...unread, beganS: 204 }],
  ['excuses', 'too late to withdraw it', { ...unread, beganS: 205 }],
  [
    'excuses',
    'while no process could withdraw it',
    {
      ...unread,
      beganS: 110,
      alive: [
        [0, 102],
        [205, 999],
      ],
    },
  ],
  [
    'reports',
    'before a process that could withdraw it had started',
    {
      ...unread,
      beganS: 110,
      alive: [
        [0, 102],
        [204, 999],
      ],
    },
  ],
];

for (const [verdict, when, work] of lateWork)
  test(`${verdict} the HA manager's restart of a server whose backup began ${when}`, () =>
    assert.equal(isBlamedForLateWork(work), verdict === 'reports'));

test('a healthy run violates no invariant', () => {
  const well: readonly WorldEvent[] = [
    reboot('pve1'),
    { type: 'node.rejoined', node: 'pve1' },
    reboot('pve2'),
    { type: 'node.rejoined', node: 'pve2' },
  ];
  assert.deepEqual(listBrokenInvariants(history({ events: well })), []);
});

test('excuses a blocked LRM only if its node was already in maintenance, and this run has not blocked it', () => {
  const change = { kind: 'lrm-blocked', node: 'pve2' } as const;
  const findViolation = (maintenance: readonly string[], journal: readonly JournalEvent[] = []) => {
    const run = history({ journal });
    run.world.node('pve2').files.set('/etc/systemd/system/pve-ha-lrm.service.d/proxroll.conf', '');
    return checkTemporaryChangesReverted({ ...run, atStart: { maintenance, noout: [] } });
  };
  const violation = 'pve-ha-lrm is still blocked on pve2';
  assert.equal(findViolation(['pve2']), undefined);
  assert.equal(findViolation(['pve3']), violation);
  assert.equal(
    findViolation(
      ['pve2'],
      [
        { type: 'change.made', change },
        { type: 'change.reverted', change },
      ],
    ),
    violation,
  );
});

test('ends the time of a step only with the skip of its own node, which must come in time', () => {
  const isLate = (skipped: string | undefined, skipHours: number): boolean => {
    const reason = { headline: 'no repository', evidence: '', advice: '' };
    const limit = skipped === undefined ? {} : { limit: { ...reason, nodes: [skipped], skips: 'node' as const } };
    const warned: JournalEvent = { type: 'warned', subject: 'pve1', ...reason, ...limit };
    const journal = [planned('upgrade'), started('pve/pve1/upgrade'), warned, paused];
    return checkDeadlinesMet(history({ journal, hours: { 2: skipHours, 3: 3 } })) !== undefined;
  };
  assert.deepEqual([isLate('pve1', 0), isLate('pve1', 3), isLate('pve2', 0), isLate(undefined, 0)], [false, true, true, true]);
});

test('allows an early shutdown only if the guest ignored its last one, and a container of its node is restarted next', () => {
  const stop = (vmid: number, node: string, cause: 'shutdown' | 'restart-migration'): WorldEvent => ({
    type: 'guest.stopped',
    vmid,
    title: `guest ${vmid}`,
    node,
    cause,
    why: '',
  });
  const [shutdown, move] = [stop(101, 'pve1', 'shutdown'), stop(120, 'pve1', 'restart-migration')];
  const upgrade: readonly WorldEvent[] = [
    { type: 'apt.started', node: 'pve1', what: 'upgrade', guests: [] },
    { type: 'apt.ended', node: 'pve1', what: 'upgrade', exitCode: 0 },
  ];
  const findViolation = (timeouts: readonly boolean[], events: readonly WorldEvent[]) => {
    const run = history({ events, journal: [began], config: { guests: { policy: { 101: 'shutdown' } } } });
    run.world.guest(101).shutdownRequests.push(...timeouts.map((timesOut) => ({ atMs: 0, timesOut })));
    return checkGuestDowntime(run);
  };
  const violation = 'guest 101 stayed down while pve1 was upgraded';
  assert.equal(findViolation([true], [shutdown, move, ...upgrade]), undefined);
  assert.equal(findViolation([true, false], [shutdown, move, ...upgrade]), violation);
  assert.equal(findViolation([true], [shutdown, ...upgrade, move]), violation);
  assert.equal(findViolation([true], [shutdown, stop(120, 'pve2', 'restart-migration'), ...upgrade]), violation);
});
