import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeUpToDateReason } from '../../../src/model/plan/plan.ts';
import { formatGuestInterruption, formatGuestLocation, computeMigrationTotals } from '../../../src/report/run-report/guest-history.ts';
import { listUnfinishedWorkInReport, formatPlannedNodeUpdate } from '../../../src/report/run-report/sections.ts';
import { formatRunReport } from '../../../src/report/run-report/text-report.ts';
import { buildRunReport, type RunReport } from '../../../src/report/run-report/run-report.ts';
import { formatRunStatus } from '../../../src/report/status/status.ts';
import { buildStepDurationStats } from '../../../src/report/estimates/step-durations.ts';
import { buildMessages } from '../../notifications/message-fixtures.ts';
import { at, began, toJournalEntries, toRunState, untilFinished, untilPaused, untilReboot, type TimedEvent } from '../run-fixtures.ts';

const report = (told: readonly TimedEvent[], ...earlier: readonly (readonly TimedEvent[])[]): RunReport =>
  buildRunReport(toJournalEntries(told), earlier.map(toRunState));

const wide = { width: 200, colour: false };

test('the shares of the time must add up to the whole run', () => {
  for (const told of [untilFinished, untilPaused, untilReboot, [began]]) {
    const { shares, beganAtMs, lastAtMs } = report(told);
    assert.equal(
      shares.reduce((sum, { ms }) => sum + ms, 0),
      lastAtMs - beganAtMs,
    );
  }
});

test('what was not done must be told with its reason', () => {
  const { nodes, left } = report(untilFinished);
  assert.deepEqual(nodes.find((node) => node.node === 'pve1')?.left, ['a reboot is due and was left, because reboot is set to never']);
  assert.deepEqual(left, [{ subject: 'pve3', why: 'nothing pending, no reboot due' }]);
});

test('packages of a node that was not upgraded must be called planned, and not count', () => {
  const { nodes, totals } = report(untilReboot.slice(0, 12));
  assert.equal(nodes[0]?.packagesAre, 'planned');
  assert.equal(totals.packages, 0);
  assert.equal(report(untilFinished).totals.packages, 2);
  assert.equal(report(untilFinished).totals.security, 1);
});

test('a reboot whose end was not seen must not be called one', () => {
  assert.equal(report(untilReboot).totals.reboots, 0);
  assert.equal(report(untilReboot).nodes[0]?.reboot?.awayMs, undefined);
  assert.equal(report(untilFinished).nodes[0]?.reboot?.awayMs, 120_000);
});

const blocked = {
  type: 'run.paused',
  code: 'check.blocked',
  what: 'pve2 was put on hold in the middle of its turn',
  seen: '',
  next: '',
} as const;
const resumed = { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.1.0' } as const;

test('a reboot that was held back at its gates must not be called ordered, until it is', () => {
  const held: readonly TimedEvent[] = [...untilReboot, [201, { ...blocked, step: 'pve/pve2/reboot' }]];
  const { nodes, totals } = report(held);
  assert.equal(nodes[0]?.reboot, undefined);
  assert.equal(totals.reboots, 0);
  assert.ok(report(held).shares.every(({ what }) => what !== 'reboots'));
  assert.match(formatRunReport(report(held), wide), /pve2 +paused at reboot, 3 of 7 steps done, packages installed, not rebooted\n/);
  assert.doesNotMatch(formatRunReport(report(held), wide), /not seen|^Reboots|reboots$/m);
  assert.notEqual(report([...held, [300, resumed]]).nodes[0]?.reboot, undefined);
});

test('a guest that was to go down must not be told as one to move', () => {
  const planned = { packages: 2, rebootReasons: [], guests: 3, guestsGoingDown: 1 };
  assert.equal(formatPlannedNodeUpdate({ planned }), '2 packages, no reboot, 2 guests to move, 1 to shut down');
  assert.equal(formatPlannedNodeUpdate({ planned: { ...planned, guestsGoingDown: 3 } }), '2 packages, no reboot, 3 guests to shut down');
  assert.equal(formatPlannedNodeUpdate({ planned: { ...planned, guestsGoingDown: 0 } }), '2 packages, no reboot, 3 guests to move');
  assert.equal(report(untilPaused).nodes[0]?.planned?.guestsGoingDown, 0);
});

test('what is put back while the run is paused must have taken its time', () => {
  const putBack: readonly TimedEvent[] = [
    ...untilPaused,
    [1521, { type: 'steps.planned', wave: 'put-back', steps: [{ id: 'put-back/pve2/return', kind: 'return', node: 'pve2', why: '' }] }],
    [1522, { type: 'step.started', step: 'put-back/pve2/return', why: 'return what we borrowed', remembered: {} }],
    [1532, { type: 'step.done', step: 'put-back/pve2/return', how: 'ran', tookMs: 10_000 }],
  ];
  assert.match(formatRunReport(report(putBack), wide), /\n {2}pve2 move guests back +04:25 +10 s +/);
});

test('packages of a node that was held before its upgrade must be called untouched', () => {
  const untilDrained = untilReboot.slice(
    0,
    untilReboot.findIndex(([, event]) => event.type === 'step.started' && event.step === 'pve/pve2/upgrade'),
  );
  assert.match(
    formatRunReport(report([...untilDrained, [81, blocked]]), wide),
    /pve2 +paused at upgrade, 2 of 7 steps done, packages unchanged\n/,
  );
});

test('a node that was passed over must not count as done, and be told with the reason once', () => {
  const told: readonly TimedEvent[] = [
    ...untilReboot.slice(0, 2),
    [5, { type: 'node.done', node: 'pve2', packages: 0, rebooted: false, left: ['held by /etc/proxroll/hold'] }],
    [6, { type: 'node.done', node: 'pve1', packages: 0, rebooted: false, left: ['nothing pending, no reboot due'] }],
    [7, { type: 'run.finished', patched: [], left: [] }],
  ];
  assert.deepEqual(
    report(told).nodes.map(({ node, status }) => [node, status]),
    [
      ['pve2', 'left'],
      ['pve1', 'done'],
    ],
  );
  assert.match(formatRunStatus(toRunState(told), at(7), wide), /pve2 +skipped: held by \/etc\/proxroll\/hold\n/);
  assert.equal(listUnfinishedWorkInReport(report(told)).filter(({ subject }) => subject === 'pve2').length, 1);
});

const nothingPlanned = (why: string): readonly TimedEvent[] => [
  began,
  [1, { type: 'plan.made', plan: { takenAtMs: at(1), tracks: [], left: [{ subject: 'pve2', why }] } }],
  [2, { type: 'run.finished', patched: [], left: why === nodeUpToDateReason ? [] : [`pve2: ${why}`] }],
];

test('a run without work must say in one line that nothing was pending, and count no zeros', () => {
  const idle = nothingPlanned(nodeUpToDateReason);
  const text = formatRunReport(report(idle), wide);
  assert.match(text, /^homelab: Nothing to do in 2 s/);
  assert.match(text, /\n {2}Nothing to do: pve2\.\n/);
  assert.doesNotMatch(text, /\b0 |Nothing was planned/);
  assert.match(formatRunStatus(toRunState(idle), at(3), wide), /\nnothing to do: pve2\n$/);
});

test('a run that left out whoever has work must not say that there was none', () => {
  const excluded = nothingPlanned('excluded by excluded_nodes');
  assert.match(formatRunReport(report(excluded), wide), /^homelab: Nothing was patched/);
  assert.match(formatRunStatus(toRunState(excluded), at(3), wide), /\nnot planned\n {2}pve2 +excluded by excluded_nodes\n$/);
  assert.match(buildMessages(excluded).at(-1)?.outcome ?? '', /^nothing was patched, pve2 skipped$/);
  assert.match(buildMessages(nothingPlanned(nodeUpToDateReason)).at(-1)?.outcome ?? '', /^nothing to do$/);
});

test('a first run must have no column for what nobody could expect', () => {
  assert.doesNotMatch(formatRunReport(report(untilFinished), wide), /expected/);
  assert.match(formatRunReport(report(untilFinished, untilFinished), wide), /expected/);
});

test('a guest of the HA manager must be on the node on which it was seen, and a container of it count as interrupted', () => {
  const managed = [
    { vmid: 102, kind: 'qemu', title: 'vm 102 (mail)' },
    { vmid: 104, kind: 'lxc', title: 'ct 104 (proxy)' },
  ] as const;
  const seen = (told: TimedEvent, on: string): TimedEvent =>
    told[1].type === 'step.done' && /drain|return/.test(told[1].step)
      ? [
          told[0],
          {
            ...told[1],
            managed: managed.map((guest) => ({
              ...guest,
              on: told[1].type === 'step.done' && told[1].step.endsWith('return') ? 'pve2' : on,
            })),
          },
        ]
      : told;
  const away = report(untilReboot.map((told) => seen(told, 'pve3')));
  assert.deepEqual(
    away.guests.filter(({ vmid }) => vmid === 102 || vmid === 104).map((guest) => formatGuestLocation(guest)),
    ['on pve3, originally on pve2', 'on pve3, originally on pve2'],
  );
  const back = report(untilFinished.map((told) => seen(told, 'pve3')));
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

test('a guest must not count as away while its way only begins', () => {
  const leaving = untilReboot.slice(
    0,
    untilReboot.findIndex(([, event]) => event.type === 'guest.arrived'),
  );
  const [guest] = report(leaving).guests;
  assert.ok(guest !== undefined);
  assert.equal(formatGuestLocation(guest), 'migrating from pve2 to pve3');
  assert.match(formatRunStatus(toRunState(leaving), at(30), wide), /vm 101 \(db\) is migrating from pve2 to pve3\n/);
  assert.match(report(leaving).loans.at(-1)?.what ?? '', /is migrating/);
});

test('the longest trip of a turn must be one that left the node for it, not one that went home from there', () => {
  const visitor = { vmid: 300, kind: 'qemu', title: 'vm 300', from: 'pve2', to: 'pve3', how: 'live-migration' } as const;
  const told: readonly TimedEvent[] = [
    ...untilFinished.slice(0, 3),
    [3, { type: 'guest.leaving', ...visitor }],
    [9, { type: 'guest.arrived', vmid: 300, title: 'vm 300', on: 'pve3', tookMs: 3_600_000 }],
    ...untilFinished.slice(3),
  ];
  assert.match(formatRunStatus(toRunState(told), at(3000), wide), /guests moved, the slowest in 30 s\n/);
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

test('the time of a pause must belong to the pause and to nothing else, in every figure', () => {
  const told = report(pausedInDrain);
  const pausedMs = (3640 - 52) * 1000;
  assert.equal(told.shares.find(({ what }) => what === 'waiting for you')?.ms, pausedMs);
  assert.equal(told.shares.find(({ what }) => what === 'moving guests away')?.ms, (52 - 20 + 3680 - 3644) * 1000);
  assert.equal(told.workedMs, told.lastAtMs - told.beganAtMs - pausedMs);
  assert.ok(told.nodes[0]?.spans.every(({ tookMs }) => tookMs <= 120_000));
  assert.equal(told.nodes[0]?.tookMs, (400 + 3600 - 10) * 1000 - pausedMs);
  assert.match(told.headline, /^2 nodes patched in 6 min 55 s, not counting a pause of 59 min 48 s$/);
  assert.match(formatRunStatus(toRunState(pausedInDrain), at(3000), wide), /2 packages, rebooted, 6 min 42 s\n/);
});

test('what a pause has cut in two must not teach later runs how long it takes', () => {
  const whole = buildStepDurationStats([toRunState(untilFinished)]);
  const cut = buildStepDurationStats([toRunState(pausedInDrain)]);
  assert.ok(whole.isMeasured('drain') && whole.isMeasured('maintenance-on'));
  assert.ok(!cut.isMeasured('drain') && !cut.isMeasured('maintenance-on') && cut.isMeasured('upgrade'));
});

test('a move that ended while the run was paused must have neither a time nor a speed', () => {
  const at = untilReboot.findIndex(([, event]) => event.type === 'guest.arrived');
  const told: readonly TimedEvent[] = [
    ...untilReboot.slice(0, at),
    [30, { ...blocked, code: 'asked', step: 'pve/pve2/drain' }],
    [3630, resumed],
    [3631, { type: 'guest.arrived', vmid: 101, title: 'vm 101 (db)', on: 'pve3', tookMs: 3_610_000 }],
  ];
  assert.equal(computeMigrationTotals(toRunState(told)).bytesPerS, undefined);
  assert.equal(report(told).guests[0]?.legs[0]?.tookMs, undefined);
  assert.ok(computeMigrationTotals(toRunState(untilReboot)).bytesPerS !== undefined);
});

test('a run that stands must say first which guests do not run, in the report and in the message', () => {
  const stopped = { vmid: 9, guest: 'qemu', title: 'vm 9 (license)', home: 'pve2' } as const;
  const shutdown: readonly TimedEvent[] = [
    [70, { type: 'loan.taken', loan: { kind: 'guest-stopped', ...stopped } }],
    [70, { type: 'guest.leaving', vmid: 9, kind: 'qemu', title: 'vm 9 (license)', from: 'pve2', to: 'pve2', how: 'shutdown' }],
    [79, { type: 'guest.arrived', vmid: 9, title: 'vm 9 (license)', on: 'pve2', tookMs: 9000 }],
  ];
  const pause = untilPaused.slice(-1);
  const down = [...untilPaused.slice(0, -1), ...shutdown, ...pause];
  assert.deepEqual(report(down).down, ['vm 9 (license) of pve2']);
  assert.match(formatRunReport(report(down), wide), /\n {2}down {3}vm 9 \(license\) of pve2\n/);
  assert.deepEqual(buildMessages(down).at(-1)?.facts[2], { name: 'not running now', value: 'vm 9 (license) of pve2' });
  const again: readonly TimedEvent[] = [
    [90, { type: 'guest.leaving', vmid: 9, kind: 'qemu', title: 'vm 9 (license)', from: 'pve2', to: 'pve2', how: 'start' }],
    [92, { type: 'guest.arrived', vmid: 9, title: 'vm 9 (license)', on: 'pve2', tookMs: 2000 }],
  ];
  assert.deepEqual(report([...untilPaused.slice(0, -1), ...shutdown, ...again, ...pause]).down, []);
  assert.doesNotMatch(formatRunReport(report(untilPaused), wide), / down /);
});

test('a node that needed nothing must not stand among what was not done', () => {
  assert.deepEqual(
    listUnfinishedWorkInReport(report(untilFinished)).map(({ subject }) => subject),
    ['pve1'],
  );
  assert.match(formatRunReport(report(untilFinished), wide), /Nothing to do: pve3\./);
});

test('a remark that holds for several nodes must be told once', () => {
  const finding = (subject: string) =>
    ({ check: 'new-kernel', severity: 'info', subject, what: `a reboot of ${subject} will be due`, seen: '', next: '' }) as const;
  const told = untilFinished.map(([seconds, event]): TimedEvent =>
    event.type === 'plan.made' ? [seconds, { ...event, findings: ['pve1', 'pve2', 'pve3'].map(finding) }] : [seconds, event],
  );
  const text = formatRunReport(report(told), wide);
  assert.equal(text.match(/will be due/g)?.length, 1);
  assert.match(text, /\n {2}pve1, pve2, pve3 +info; a reboot of pve1 will be due\n/);
});

test('a guest must be told with its whole way, and how long it did not run at most', () => {
  const { guests } = report(untilFinished);
  assert.deepEqual(
    guests.map(({ title, home, on, interruptedMs }) => [title, home, on, interruptedMs]),
    [
      ['vm 101 (db)', 'pve2', 'pve3', 0],
      ['vm 102 (mail)', 'pve2', undefined, 0],
      ['ct 200 (web)', 'pve2', 'pve1', 9000],
    ],
  );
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

test('a loan that is out must carry the command that returns it, one that came back when it did', () => {
  const paused = report(untilPaused);
  assert.equal(paused.totals.loansOut, 2);
  assert.match(paused.loans[0]?.byHand ?? '', /node-maintenance disable pve2/);
  assert.deepEqual(
    report(untilFinished).loans.map((loan) => [loan.returnedAtMs, loan.byHand]),
    [
      [at(360), undefined],
      [at(400), undefined],
    ],
  );
});

test('a pause must be lost time, until somebody took the run up', () => {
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

test('a run that nobody carried must be told as that, but not while its own node reboots', () => {
  const taken: TimedEvent = [900, { type: 'run.resumed', node: 'pve1', bootId: 'b9', version: '0.1.0' }];
  assert.deepEqual(
    report([...untilReboot, taken]).lost.map(({ what, ms }) => [what, ms]),
    [['proxroll was not running', 700_000]],
  );
  const own = untilReboot.map(([seconds, event]): TimedEvent => [seconds, JSON.parse(JSON.stringify(event).replaceAll('pve2', 'pve1'))]);
  assert.deepEqual(report([...own, taken]).lost, []);
});

test('a step must be slow only against what was measured', () => {
  const slow = untilFinished.map(([seconds, event]): TimedEvent => [seconds <= 200 ? seconds : seconds + 600, event]);
  assert.deepEqual(report(slow).lost, []);
  const [lost] = report(slow, untilFinished).lost;
  assert.equal(lost?.what, 'pve/pve2/reboot was slow');
  assert.equal(lost?.description, 'pve2: rebooting was slow');
  assert.equal(lost.why, 'it took 12 min, usually 2 min');
});

test('what was expected must come from earlier runs, and be missing without any', () => {
  assert.equal(report(untilFinished).nodes[0]?.planned?.expectedMs, undefined);
  assert.equal(report(untilFinished, untilFinished).nodes[0]?.planned?.expectedMs, 390_000);
});

test('findings must be those of the look that the plan was made on', () => {
  const finding = { check: 'holds', severity: 'warning', subject: 'pve3', what: 'is held', seen: '', next: 'rm it' } as const;
  const told: readonly TimedEvent[] = untilReboot.map(([seconds, event]): TimedEvent =>
    event.type === 'plan.made' ? [seconds, { ...event, findings: [finding] }] : [seconds, event],
  );
  assert.deepEqual(report(told).findings, [finding]);
  assert.deepEqual(report(untilReboot).findings, []);
});
