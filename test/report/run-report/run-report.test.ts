import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeUpToDateReason } from '../../../src/model/plan/plan.ts';
import { formatGuestInterruption, formatGuestLocation, computeMigrationTotals } from '../../../src/report/run-report/guest-history.ts';
import { listUnfinishedWorkInReport, formatPlannedNodeUpdate } from '../../../src/report/run-report/sections.ts';
import { formatRunReport } from '../../../src/report/run-report/text-report.ts';
import { buildRunReport, type RunReport } from '../../../src/report/run-report/run-report.ts';
import { buildRunStatusJson, formatRunStatus } from '../../../src/report/status/status.ts';
import { buildJournalEventNotification } from '../../../src/notifications/run-messages.ts';
import { buildStepDurationStats } from '../../../src/report/estimates/step-durations.ts';
import { buildMessages } from '../../notifications/message-fixtures.ts';
import { at, began, toJournalEntries, toRunState, untilFinished, untilPaused, untilReboot, type TimedEvent } from '../run-fixtures.ts';

const report = (reported: readonly TimedEvent[], ...earlier: readonly (readonly TimedEvent[])[]): RunReport =>
  buildRunReport(toJournalEntries(reported), earlier.map(toRunState));

const wide = { width: 200, colour: false };

test('the time shares add up to the whole run', () => {
  for (const reported of [untilFinished, untilPaused, untilReboot, [began]]) {
    const { shares, beganAtMs, lastAtMs } = report(reported);
    assert.equal(
      shares.reduce((sum, { ms }) => sum + ms, 0),
      lastAtMs - beganAtMs,
    );
  }
});

test('lists skipped work with the reason', () => {
  const { nodes, skippedMachines } = report(untilFinished);
  assert.deepEqual(nodes.find((node) => node.machine === 'pve1')?.left, ['a reboot is due and was left, because reboot is set to never']);
  assert.deepEqual(skippedMachines, [{ subject: 'pve3', why: 'nothing pending, no reboot due', upToDate: true }]);
});

test('marks the packages of a node that was not upgraded as planned and does not count them', () => {
  const { nodes, totals } = report(untilReboot.slice(0, 12));
  assert.equal(nodes[0]?.packagesAre, 'planned');
  assert.equal(totals.packages, 0);
  assert.equal(report(untilFinished).totals.packages, 2);
  assert.equal(report(untilFinished).totals.security, 2);
});

test('does not report a reboot whose completion was not observed', () => {
  assert.equal(report(untilReboot).totals.reboots, 0);
  assert.equal(report(untilReboot).nodes[0]?.reboot?.awayMs, undefined);
  assert.equal(report(untilFinished).nodes[0]?.reboot?.awayMs, 120_000);
});

const blocked = {
  type: 'run.paused',
  code: 'check.blocked',
  headline: 'pve2 was put on hold in the middle of its turn',
  evidence: '',
  advice: '',
} as const;
const resumed = { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.1.0' } as const;

test('does not report a reboot blocked by its gates as ordered until it is', () => {
  const held: readonly TimedEvent[] = [...untilReboot, [201, { ...blocked, step: 'pve/pve2/reboot' }]];
  const { nodes, totals } = report(held);
  assert.equal(nodes[0]?.reboot, undefined);
  assert.equal(totals.reboots, 0);
  assert.ok(report(held).shares.every(({ what }) => what !== 'reboots'));
  assert.match(formatRunReport(report(held), wide), /pve2 +paused at reboot, 3 of 7 steps done, packages installed, not rebooted\n/);
  assert.doesNotMatch(formatRunReport(report(held), wide), /not seen|^Reboots|reboots$/m);
  assert.notEqual(report([...held, [300, resumed]]).nodes[0]?.reboot, undefined);
});

test('does not report a guest planned for shutdown as a migration', () => {
  const planned = { packages: 2, rebootReasons: [], guests: 3, guestsGoingDown: 1 };
  assert.equal(formatPlannedNodeUpdate({ planned }), '2 packages, no reboot, 2 guests to move, 1 to shut down');
  assert.equal(formatPlannedNodeUpdate({ planned: { ...planned, guestsGoingDown: 3 } }), '2 packages, no reboot, 3 guests to shut down');
  assert.equal(formatPlannedNodeUpdate({ planned: { ...planned, guestsGoingDown: 0 } }), '2 packages, no reboot, 3 guests to move');
  assert.equal(report(untilPaused).nodes[0]?.planned?.guestsGoingDown, 0);
});

test('records the duration of changes undone during a pause', () => {
  const putBack: readonly TimedEvent[] = [
    ...untilPaused,
    [1521, { type: 'steps.planned', wave: 'put-back', steps: [{ id: 'put-back/pve2/return', kind: 'return', machine: 'pve2', why: '' }] }],
    [1522, { type: 'step.started', step: 'put-back/pve2/return', why: 'return what we borrowed', remembered: {} }],
    [1532, { type: 'step.done', step: 'put-back/pve2/return', how: 'ran', tookMs: 10_000 }],
  ];
  assert.match(formatRunReport(report(putBack), wide), /\n {2}pve2 move guests back +04:25 +10 s +/);
});

test('marks the packages of a node held before its upgrade as untouched', () => {
  const untilDrained = untilReboot.slice(
    0,
    untilReboot.findIndex(([, event]) => event.type === 'step.started' && event.step === 'pve/pve2/upgrade'),
  );
  assert.match(
    formatRunReport(report([...untilDrained, [81, blocked]]), wide),
    /pve2 +paused at upgrade, 2 of 7 steps done, packages unchanged\n/,
  );
});

test('does not count a skipped node as done, and gives the reason once', () => {
  const reported: readonly TimedEvent[] = [
    ...untilReboot.slice(0, 2),
    [5, { type: 'node.done', machine: 'pve2', packages: 0, rebooted: false, left: ['held by /etc/proxroll/hold'] }],
    [6, { type: 'node.done', machine: 'pve1', packages: 0, rebooted: false, left: ['nothing pending, no reboot due'], upToDate: true }],
    [7, { type: 'run.finished', patched: [], left: [] }],
  ];
  assert.deepEqual(
    report(reported).nodes.map(({ machine, status }) => [machine, status]),
    [
      ['pve2', 'left'],
      ['pve1', 'done'],
    ],
  );
  assert.match(formatRunStatus(toRunState(reported), at(7), wide), /pve2 +skipped: held by \/etc\/proxroll\/hold\n/);
  assert.equal(listUnfinishedWorkInReport(report(reported)).filter(({ subject }) => subject === 'pve2').length, 1);
});

const nothingPlanned = (why: string): readonly TimedEvent[] => [
  began,
  [
    1,
    {
      type: 'plan.made',
      plan: {
        takenAtMs: at(1),
        nodePlans: [],
        skippedMachines: [{ subject: 'pve2', why, ...(why === nodeUpToDateReason ? { upToDate: true } : {}) }],
      },
    },
  ],
  [2, { type: 'run.finished', patched: [], left: why === nodeUpToDateReason ? [] : [`pve2: ${why}`] }],
];

test('summarises a run without pending updates in one line, without zero counts', () => {
  const idle = nothingPlanned(nodeUpToDateReason);
  const text = formatRunReport(report(idle), wide);
  assert.match(text, /^homelab: Nothing to do in 2 s/);
  assert.match(text, /\n {2}Nothing to do: pve2\.\n/);
  assert.doesNotMatch(text, /\b0 |Nothing was planned/);
  assert.match(formatRunStatus(toRunState(idle), at(3), wide), /\nnothing to do: pve2\n$/);
});

test('does not report that nothing was pending when machines with updates were excluded', () => {
  const excluded = nothingPlanned('excluded by excluded_nodes');
  assert.match(formatRunReport(report(excluded), wide), /^homelab: Nothing was patched/);
  assert.match(formatRunStatus(toRunState(excluded), at(3), wide), /\nnot planned\n {2}pve2 +excluded by excluded_nodes\n$/);
  assert.match(buildMessages(excluded).at(-1)?.outcome ?? '', /^nothing was patched, pve2 skipped$/);
  assert.match(buildMessages(nothingPlanned(nodeUpToDateReason)).at(-1)?.outcome ?? '', /^nothing to do$/);
});

test('omits the estimate column for a first run', () => {
  assert.doesNotMatch(formatRunReport(report(untilFinished), wide), /expected/);
  assert.match(formatRunReport(report(untilFinished, untilFinished), wide), /expected/);
});

test('places an HA guest on the node where it was observed, and counts an HA container as interrupted', () => {
  const managed = [
    { vmid: 102, kind: 'qemu', title: 'vm 102 (mail)' },
    { vmid: 104, kind: 'lxc', title: 'ct 104 (proxy)' },
  ] as const;
  const seen = (reported: TimedEvent, on: string): TimedEvent =>
    reported[1].type === 'step.done' && /drain|return/.test(reported[1].step)
      ? [
          reported[0],
          {
            ...reported[1],
            managed: managed.map((guest) => ({
              ...guest,
              on: reported[1].type === 'step.done' && reported[1].step.endsWith('return') ? 'pve2' : on,
            })),
          },
        ]
      : reported;
  const away = report(untilReboot.map((reported) => seen(reported, 'pve3')));
  assert.deepEqual(
    away.guests.filter(({ vmid }) => vmid === 102 || vmid === 104).map((guest) => formatGuestLocation(guest)),
    ['on pve3, originally on pve2', 'on pve3, originally on pve2'],
  );
  const back = report(untilFinished.map((reported) => seen(reported, 'pve3')));
  assert.deepEqual(
    back.guests
      .filter(({ vmid }) => vmid === 102 || vmid === 104)
      .map((guest) => [formatGuestLocation(guest), formatGuestInterruption(guest)]),
    [
      ['on pve2, its original node', undefined],
      ['on pve2, its original node', 'while the HA manager restarted it'],
    ],
  );
});

test('does not count a guest as away while its migration is only starting', () => {
  const leaving = untilReboot.slice(
    0,
    untilReboot.findIndex(([, event]) => event.type === 'guest.arrived'),
  );
  const [guest] = report(leaving).guests;
  assert.ok(guest !== undefined);
  assert.equal(formatGuestLocation(guest), 'migrating from pve2 to pve3');
  assert.match(formatRunStatus(toRunState(leaving), at(30), wide), /vm 101 \(db\) is migrating from pve2 to pve3\n/);
  assert.match(report(leaving).temporaryChanges.at(-1)?.what ?? '', /is migrating/);
});

test('picks the longest migration of a node from evacuations, not from returns', () => {
  const visitor = { vmid: 300, kind: 'qemu', title: 'vm 300', from: 'pve2', to: 'pve3', how: 'live-migration' } as const;
  const reported: readonly TimedEvent[] = [
    ...untilFinished.slice(0, 3),
    [3, { type: 'guest.leaving', ...visitor }],
    [9, { type: 'guest.arrived', vmid: 300, title: 'vm 300', on: 'pve3', tookMs: 3_600_000 }],
    ...untilFinished.slice(3),
  ];
  assert.match(formatRunStatus(toRunState(reported), at(3000), wide), /guests moved, the slowest in 30 s\n/);
});

/** A person pauses the run in the drain of pve2, and takes it up an hour later: then the drain is planned and begun anew. */
const pausedInDrain: readonly TimedEvent[] = (() => {
  const at = untilReboot.findIndex(([, event]) => event.type === 'guest.leaving' && event.vmid === 200);
  const later = untilFinished.slice(at).map(([seconds, event]): TimedEvent => [seconds + 3600, event]);
  const planned = untilReboot.find(([, event]) => event.type === 'steps.planned');
  assert.ok(planned !== undefined);
  return [
    ...untilFinished.slice(0, at),
    [52, { ...blocked, code: 'asked', step: 'pve/pve2/drain' }],
    [3640, resumed],
    [3641, planned[1]],
    [3642, { type: 'step.started', step: 'pve/pve2/maintenance-on', why: '', remembered: {} }],
    [3643, { type: 'step.done', step: 'pve/pve2/maintenance-on', how: 'ran', tookMs: 1000 }],
    [3644, { type: 'step.started', step: 'pve/pve2/drain', why: '', remembered: {} }],
    ...later,
  ];
})();

test('attributes paused time only to the pause in every figure', () => {
  const reported = report(pausedInDrain);
  const pausedMs = (3640 - 52) * 1000;
  assert.equal(reported.shares.find(({ what }) => what === 'waiting for you')?.ms, pausedMs);
  assert.equal(reported.shares.find(({ what }) => what === 'moving guests away')?.ms, (52 - 20 + 3680 - 3644) * 1000);
  assert.equal(reported.workedMs, reported.lastAtMs - reported.beganAtMs - pausedMs);
  assert.ok(reported.nodes[0]?.spans.every(({ tookMs }) => tookMs <= 120_000));
  assert.equal(reported.nodes[0]?.tookMs, (400 + 3600 - 10) * 1000 - pausedMs);
  assert.match(reported.headline, /^2 nodes patched in 6 min 55 s, not counting a pause of 59 min 48 s$/);
  assert.match(formatRunStatus(toRunState(pausedInDrain), at(3000), wide), /2 packages, rebooted, 6 min 42 s\n/);
});

test('excludes steps interrupted by a pause from later estimates', () => {
  const whole = buildStepDurationStats([toRunState(untilFinished)]);
  const cut = buildStepDurationStats([toRunState(pausedInDrain)]);
  assert.ok(whole.isMeasured('drain') && whole.isMeasured('maintenance-on'));
  assert.ok(!cut.isMeasured('drain') && !cut.isMeasured('maintenance-on') && cut.isMeasured('upgrade'));
});

test('gives no duration or speed for a migration that ended during a pause', () => {
  const at = untilReboot.findIndex(([, event]) => event.type === 'guest.arrived');
  const reported: readonly TimedEvent[] = [
    ...untilReboot.slice(0, at),
    [30, { ...blocked, code: 'asked', step: 'pve/pve2/drain' }],
    [3630, resumed],
    [3631, { type: 'guest.arrived', vmid: 101, title: 'vm 101 (db)', on: 'pve3', tookMs: 3_610_000 }],
  ];
  assert.equal(computeMigrationTotals(toRunState(reported)).bytesPerS, undefined);
  assert.equal(report(reported).guests[0]?.operations[0]?.tookMs, undefined);
  assert.ok(computeMigrationTotals(toRunState(untilReboot)).bytesPerS !== undefined);
});

test('lists stopped guests first in the report and message of a paused run', () => {
  const stopped = { vmid: 9, guest: 'qemu', title: 'vm 9 (license)', home: 'pve2' } as const;
  const shutdown: readonly TimedEvent[] = [
    [70, { type: 'change.made', change: { kind: 'guest-stopped', ...stopped } }],
    [70, { type: 'guest.leaving', vmid: 9, kind: 'qemu', title: 'vm 9 (license)', from: 'pve2', to: 'pve2', how: 'shutdown' }],
    [79, { type: 'guest.arrived', vmid: 9, title: 'vm 9 (license)', on: 'pve2', tookMs: 9000 }],
  ];
  const pause = untilPaused.slice(-1);
  const down = [...untilPaused.slice(0, -1), ...shutdown, ...pause];
  assert.deepEqual(report(down).down, ['vm 9 (license) of pve2']);
  assert.match(formatRunReport(report(down), wide), /\n {2}down {3}vm 9 \(license\) of pve2 \(as of \d\d:\d\d\)\n/);
  assert.deepEqual(buildMessages(down).at(-1)?.facts[2], { name: 'not running now', value: 'vm 9 (license) of pve2' });
  const again: readonly TimedEvent[] = [
    [90, { type: 'guest.leaving', vmid: 9, kind: 'qemu', title: 'vm 9 (license)', from: 'pve2', to: 'pve2', how: 'start' }],
    [92, { type: 'guest.arrived', vmid: 9, title: 'vm 9 (license)', on: 'pve2', tookMs: 2000 }],
  ];
  assert.deepEqual(report([...untilPaused.slice(0, -1), ...shutdown, ...again, ...pause]).down, []);
  assert.doesNotMatch(formatRunReport(report(untilPaused), wide), / down /);
});

test('does not list an up-to-date node as skipped work', () => {
  assert.deepEqual(
    listUnfinishedWorkInReport(report(untilFinished)).map(({ subject }) => subject),
    ['pve1'],
  );
  assert.match(formatRunReport(report(untilFinished), wide), /Nothing to do: pve3\./);
});

test('shows a finding shared by several nodes once', () => {
  const finding = (subject: string) =>
    ({ check: 'new-kernel', severity: 'info', subject, headline: `a reboot of ${subject} will be due`, evidence: '', advice: '' }) as const;
  const reported = untilFinished.map(([seconds, event]): TimedEvent =>
    event.type === 'plan.made' ? [seconds, { ...event, findings: ['pve1', 'pve2', 'pve3'].map(finding) }] : [seconds, event],
  );
  const text = formatRunReport(report(reported), wide);
  assert.equal(text.match(/will be due/g)?.length, 1);
  assert.match(text, /\n {2}pve1, pve2, pve3 +info; a reboot of pve1 will be due\n/);
});

test('shows every migration of a guest and its maximum downtime', () => {
  const { guests } = report(untilFinished);
  assert.deepEqual(
    guests.map(({ title, home, on, interruptedMs }) => [title, home, on, interruptedMs]),
    [
      ['vm 101 (db)', 'pve2', 'pve3', 0],
      ['vm 102 (mail)', 'pve2', undefined, 0],
      ['ct 200 (web)', 'pve2', 'pve1', 9000],
    ],
  );
  assert.deepEqual(guests.map(formatGuestInterruption), [undefined, undefined, 'at most 9 s plus its boot']);
  const stopped: readonly TimedEvent[] = [
    ...untilReboot,
    [210, { type: 'guest.leaving', vmid: 9, kind: 'qemu', title: 'vm 9', from: 'pve2', to: 'pve2', how: 'shutdown' }],
    [220, { type: 'guest.arrived', vmid: 9, title: 'vm 9', on: 'pve2', tookMs: 10_000 }],
    [300, { type: 'guest.leaving', vmid: 9, kind: 'qemu', title: 'vm 9', from: 'pve2', to: 'pve2', how: 'start' }],
    [305, { type: 'guest.arrived', vmid: 9, title: 'vm 9', on: 'pve2', tookMs: 5000 }],
  ];
  assert.equal(report(stopped).guests.find((guest) => guest.vmid === 9)?.interruptedMs, 95_000);
  assert.equal(report(stopped.slice(0, -2)).guests.find((guest) => guest.vmid === 9)?.interruptedMs, 10_000);
});

test('shows the undo command of an active temporary change and the time of an undone one', () => {
  const paused = report(untilPaused);
  assert.equal(paused.totals.unrevertedChanges, 2);
  assert.match(String(paused.temporaryChanges[0]?.byHand ?? ''), /node-maintenance disable pve2/);
  assert.deepEqual(
    report(untilFinished).temporaryChanges.map((temporaryChange) => [temporaryChange.returnedAtMs, temporaryChange.byHand]),
    [
      [at(360), undefined],
      [at(400), undefined],
    ],
  );
});

test('counts a pause as lost time until the run is resumed', () => {
  const resumed: readonly TimedEvent[] = [
    ...untilPaused,
    [5120, { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.1.0' }],
    [5121, { type: 'step.done', step: 'pve/pve2/rejoin', how: 'found-done', tookMs: 1000 }],
  ];
  const { lost, shares } = report(resumed);
  assert.equal(lost[0]?.ms, 3600_000);
  assert.match(lost[0].what, /paused \[rejoin\.deadline\]/);
  assert.equal(shares.find(({ what }) => what === 'waiting for you')?.ms, 3600_000);
});

test('reports time without an executing process, except during a reboot of the local node', () => {
  const taken: TimedEvent = [900, { type: 'run.resumed', node: 'pve1', bootId: 'b9', version: '0.1.0' }];
  assert.deepEqual(
    report([...untilReboot, taken]).lost.map(({ what, ms }) => [what, ms]),
    [['proxroll was not running', 700_000]],
  );
  const own = untilReboot.map(([seconds, event]): TimedEvent => [seconds, JSON.parse(JSON.stringify(event).replaceAll('pve2', 'pve1'))]);
  assert.deepEqual(report([...own, taken]).lost, []);
});

test('judges a step as slow only against measured times', () => {
  const slow = untilFinished.map(([seconds, event]): TimedEvent => [seconds <= 200 ? seconds : seconds + 600, event]);
  assert.deepEqual(report(slow).lost, []);
  const [lost] = report(slow, untilFinished).lost;
  assert.equal(lost?.what, 'pve/pve2/reboot was slow');
  assert.equal(lost?.description, 'pve2: rebooting was slow');
  assert.equal(lost.why, 'it took 12 min, usually 2 min');
});

test('takes estimates from earlier runs, and omits them when there are none', () => {
  assert.equal(report(untilFinished).nodes[0]?.planned?.expectedMs, undefined);
  assert.equal(report(untilFinished, untilFinished).nodes[0]?.planned?.expectedMs, 390_000);
});

test('uses the findings of the check that the plan was based on', () => {
  const finding = { check: 'holds', severity: 'warning', subject: 'pve3', headline: 'is held', evidence: '', advice: 'rm it' } as const;
  const reported: readonly TimedEvent[] = untilReboot.map(([seconds, event]): TimedEvent =>
    event.type === 'plan.made' ? [seconds, { ...event, findings: [finding] }] : [seconds, event],
  );
  assert.deepEqual(report(reported).findings, [finding]);
  assert.deepEqual(report(untilReboot).findings, []);
});

test('does not report a reboot that was called off after its OSDs had stopped', () => {
  const change = { kind: 'osds-stopped', node: 'pve2', osds: [2, 3], bootId: 'b2' } as const;
  const calledOff: readonly TimedEvent[] = [
    ...untilReboot,
    [201, { type: 'change.made', change }],
    [210, { type: 'change.reverted', change, rebootCalledOff: true }],
  ];
  const cancel: TimedEvent = [400, { type: 'run.abandoned', outstanding: [] }];
  const cancelled = report([...calledOff, cancel]);
  assert.equal(cancelled.totals.reboots, 0);
  assert.match(formatRunReport(cancelled, wide), /pve2 +stopped at reboot, 3 of 7 steps done, packages installed, not rebooted\n/);
  const retried = report([...calledOff, [300, resumed], [310, { type: 'change.made', change }], cancel]);
  assert.match(formatRunReport(retried, wide), /pve2 +stopped at reboot, .*, not back from its reboot as of 04:06\n/);
});

test('shows what a cancelled run has left unfinished in the report, the status and the notification', () => {
  const unfinished = [{ machine: 'pve2', left: ['its reboot was not completed'] }];
  const events: readonly TimedEvent[] = [...untilReboot, [400, { type: 'run.abandoned', outstanding: [], unfinished }]];
  const state = toRunState(events);
  const entry = toJournalEntries(events).at(-1);
  assert.ok(entry !== undefined);
  const facts = JSON.stringify(buildJournalEventNotification(entry, state)?.facts);
  for (const text of [formatRunReport(report(events), wide), formatRunStatus(state, state.lastAtMs, wide), facts])
    assert.match(text, /pve2.*stopped at reboot.*its reboot was not completed/);
  assert.deepEqual(report(events).nodes.find(({ machine }) => machine === 'pve2')?.left, ['its reboot was not completed']);
  assert.deepEqual((buildRunStatusJson(state) as { readonly unfinished?: unknown }).unfinished, unfinished);
});
