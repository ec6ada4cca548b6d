import type { NodePlan } from '../../src/model/plan/plan.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Finding } from '../../src/model/run/finding.ts';
import { formatFindings } from '../../src/report/plan/findings.ts';
import { formatGuestDowntimes } from '../../src/report/run-report/guest-downtime.ts';
import { formatRunHistory } from '../../src/report/history/run-history.ts';
import { capitalizeSentence, wrapWithIndent, wrapText } from '../../src/report/terminal/text-layout.ts';
import { formatPlan } from '../../src/report/plan/plan.ts';
import { formatSystemdStatusLine } from '../../src/report/status/status.ts';
import { buildRunStatusJson, formatRunStatus } from '../../src/report/status/status.ts';
import {
  at,
  began,
  toJournalEntries,
  plan,
  toRunState,
  track,
  untilFinished,
  untilPaused,
  untilReboot,
  type TimedEvent,
} from './run-fixtures.ts';
import { formatFindingLogLines, formatFullRunLog } from '../../src/logging/run-log.ts';
import { cmd, rich } from '../../src/model/text/rich-text.ts';

const plain = { width: 80, colour: false };

/** Text as it stands in the test, without the first line break and the indent. */
function lines(text: string): string {
  return text.replace(/^\n/, '').replaceAll(/^ {4}/gm, '').replace(/ +$/, '');
}

const findings: readonly Finding[] = [
  { check: 'ceph', severity: 'info', subject: 'cluster', headline: 'there is no Ceph here', evidence: '', advice: '' },
  {
    check: 'root-space',
    severity: 'warning',
    subject: 'pve2',
    headline: 'the root file system is nearly full',
    evidence: '88 % used, the limit is 90 %',
    advice: rich`${cmd`apt-get autoremove`} on pve2`,
  },
  {
    check: 'quorum',
    severity: 'blocker',
    subject: 'cluster',
    headline: 'no node may leave without the quorum being lost',
    evidence: '2 of 3 expected votes are present and 2 are needed, so that nothing at all can be spared',
    advice: 'bring pve3 back',
  },
  {
    check: 'zfs',
    severity: 'unknown',
    subject: 'pve3',
    headline: 'the health of its pools is unknown',
    evidence: 'no route to host',
    advice: 'look at pve3',
  },
];

test('sorts findings by severity and shows their evidence and advice within the width', () => {
  assert.equal(
    formatFindings(findings, plain),
    lines(`
    A run cannot start: 2 reasons, 1 warning.

      blocker  no node may leave without the quorum being lost [quorum]
               seen: 2 of 3 expected votes are present and 2 are needed, so that
                     nothing at all can be spared
               fix:  bring pve3 back

      unknown  pve3: the health of its pools is unknown [zfs]
               seen: no route to host
               fix:  look at pve3

      warning  pve2: the root file system is nearly full [root-space]
               seen: 88 % used, the limit is 90 %
               fix:
                       apt-get autoremove
                     on pve2

      info     there is no Ceph here [ceph]
    `),
  );
});

test('merges a finding shared by several nodes only when nothing else differs', () => {
  const due = (node: string, kernel = '6.17.4-2-pve'): Finding => ({
    check: 'reboot-due',
    severity: 'info',
    subject: node,
    headline: `a reboot of ${node} is due`,
    evidence: `kernel ${kernel} is installed`,
    advice: '',
  });
  const pool = (node: string): Finding => ({
    check: 'zfs',
    severity: 'blocker',
    subject: node,
    headline: `a pool of ${node} is ill`,
    evidence: '',
    advice: `look at ${node}`,
  });
  assert.equal(
    formatFindings([due('pve1'), pool('pve1'), due('pve10'), due('pve2', '6.17.9-1-pve'), pool('pve2'), due('pve3')], plain),
    lines(`
    A run cannot start: 2 reasons.

      blocker  a pool of pve1 is ill [zfs]
               fix:  look at pve1

      blocker  a pool of pve2 is ill [zfs]
               fix:  look at pve2

      info     a reboot of pve1 is due [reboot-due]
               seen: kernel 6.17.4-2-pve is installed
               also: pve10, pve3

      info     a reboot of pve2 is due [reboot-due]
               seen: kernel 6.17.9-1-pve is installed
    `),
  );
});

test('reports that nothing blocks the run when there are no findings', () => {
  assert.equal(formatFindings([], plain), 'Ready: a run can start.\n');
});

test('prints no escape codes unless colour is enabled', () => {
  assert.doesNotMatch(formatFindings(findings, plain) + formatPlan(plan, plain), /\u001b/);
  assert.match(formatFindings(findings, { width: 80, colour: true }), /\u001b\[31mblocker\u001b\[39m/);
});

test('logs a finding as one line at the level of its severity', () => {
  assert.deepEqual(
    formatFindingLogLines(findings).map(({ level, text }) => `${level} ${text}`)[0],
    'err blocker: no node may leave without the quorum being lost [quorum]; seen: 2 of 3 expected votes are present and 2 are needed, so that nothing at all can be spared; next: bring pve3 back',
  );
  assert.deepEqual(
    formatFindingLogLines(findings).map(({ level }) => level),
    ['err', 'err', 'warning', 'info'],
  );
});

test('shows soft reboots in a plan, the normal reboot time, and why the others are normal', () => {
  const reboot = { id: 'pve/pve2/reboot', kind: 'reboot', machine: 'pve2', why: '' } as const;
  const restarts = (steps: NodePlan['steps'], earlier: readonly RunState[] = []) =>
    formatPlan({ ...plan, nodePlans: [{ ...track('pve2'), steps }], skippedMachines: [] }, plain, earlier);
  assert.match(restarts([{ ...reboot, by: 'soft' }]), /\n +as a soft reboot\n/);
  assert.match(
    restarts([{ ...reboot, by: 'soft' }], [toRunState(untilFinished)]),
    /\n +as a soft reboot \(a normal reboot takes 2 min\)\n/,
  );
  assert.match(restarts([{ ...reboot, insteadOf: [{ by: 'soft', why: 'kernel 7 is new' }] }]), /\n +no soft reboot: kernel 7 is new\n/);
  assert.doesNotMatch(restarts([reboot]), /soft/);
});

test('shows the order, packages, affected guests, reboots and exclusions of a plan', () => {
  assert.equal(
    formatPlan({ ...plan, skippedMachines: [...plan.skippedMachines, { subject: 'pve4', why: 'on hold: new disk' }] }, plain),
    lines(`
    nodes, one at a time
      pve2    2 packages, 2 of them security
              moves 3 guests, 24 GiB
              moved with a short restart: ct 200 (web)
              reboot: kernel 6.14.8-pve will be installed, 6.14.5-pve is running
      pve1    2 packages, 2 of them security
              reboot: same reason as above
              last, because proxroll runs here
    not planned
      pve4    on hold: new disk
    Nothing to do: pve3.
    `),
  );
});

test('prints one line per node when the plan fits', () => {
  const inPlace = track('pve2', { steps: track('pve2').steps.slice(2, 3), rebootReasons: [], drained: false });
  assert.equal(
    formatPlan(
      { ...plan, nodePlans: [inPlace, { ...inPlace, node: 'pve1', note: 'last, because proxroll runs here' }] },
      { width: 90, colour: false },
    ),
    lines(`
    nodes, one at a time
      pve2    2 packages, 2 of them security
      pve1    2 packages, 2 of them security; last, because proxroll runs here
    Nothing to do: pve3.
    `),
  );
});

test('names a guest that will be stopped, and does not count unknown memory as zero', () => {
  const text = formatPlan(
    {
      ...plan,
      nodePlans: [
        track('pve2', {
          guests: [
            { vmid: 7, title: 'vm 107 (old)', method: 'shutdown' },
            { vmid: 8, title: 'vm 108', method: 'live-migration' },
          ],
        }),
      ],
    },
    plain,
  );
  assert.match(text, /1 guest, memory unknown\n/);
  assert.match(text, /stopped during the update: vm 107 \(old\)\n/);
});

test('names a guest that is stopped because its disks are on a machine', () => {
  const shop = { kind: 'qemu', vmid: 140, title: 'vm 140 (shop)' } as const;
  const steps = [
    { id: 'machines/nas/shut-guests', kind: 'machines:shut-guests', machine: 'nas', why: '', awaited: '', dependants: [shop] },
  ] as const;
  const text = formatPlan(
    {
      takenAtMs: 0,
      nodePlans: [],
      machines: [{ stage: 'machines', machine: 'nas', steps, plannedWork: ['2 packages'] }],
      skippedMachines: [],
    },
    plain,
  );
  assert.match(text, /^ {2}nas +2 packages; stopped during the update: vm 140 \(shop\)$/m);
});

test('reports an empty plan', () => {
  assert.equal(
    formatPlan({ ...plan, nodePlans: [] }, plain),
    lines(`
    Nothing to do: pve3.
    `),
  );
});

test('shows the progress of each node and the temporary changes of an active run', () => {
  assert.equal(
    formatRunStatus(toRunState(untilReboot), at(260), plain, [toRunState(untilFinished)]),
    lines(`
    run 20261122-0400-3fa9 of homelab: running for 4 min 20 s
      began 2026-11-22 04:00, last event 2026-11-22 04:03, on pve1, proxroll 0.1.0
      0 of 2 nodes, 3 of 14 steps done; 3 of 3 guests moved, 24 of 24 GiB, 546 MiB/s
      pve2: waiting for its reboot (1:00)
      expected end 04:11

      pve2  reboot for 1 min (kernel 6.14.8-pve is installed, 6.14.5-pve is
            running); 3 of 7 steps done; 3 of 3 guests moved
      pve1  waiting

    nothing to do: pve3

    temporary changes of run 20261122-0400-3fa9 on pve1
      pve2 is in HA maintenance
        since: 2026-11-22 04:00
        by hand:
                   ha-manager crm-command node-maintenance disable pve2
      vm 101 (db) is away from pve2, on pve3
        since: 2026-11-22 04:00
        by hand: on pve3:
                   qm migrate 101 pve2 --online 1
    `),
  );
});

test('does not show a node as waiting after the run was abandoned', () => {
  const text = formatRunStatus(toRunState([...untilPaused, [1600, { type: 'run.abandoned', outstanding: [] }]]), at(1700), plain);
  assert.match(text, /^ {2}pve2 {2}stopped at rejoin, 4 of 7 steps done, packages installed, rebooted\n/m);
  assert.doesNotMatch(text, /waiting|paused at/);
});

test('shows the reason and the next step for a paused run', () => {
  assert.match(
    formatRunStatus(toRunState(untilPaused), at(1600), plain),
    /\nYour action is needed\n {2}what {3}pve2 has not rejoined the cluster \[rejoin\.deadline\]\n {2}step {3}pve2: waiting until it is healthy again\n.*\n {2}seen {3}2 of 3 members present after 20 min\n {2}next {3}look at the console of pve2, then:\n {11}proxroll resume\n/,
  );
});

test('status as JSON has the same facts and survives serialisation', () => {
  const json = JSON.parse(JSON.stringify(buildRunStatusJson(toRunState(untilPaused)))) as Record<string, unknown>;
  assert.equal(json['phase'], 'paused');
  assert.deepEqual(
    (json['nodes'] as Record<string, unknown>[]).map((node) => [node['machine'], node['status'], node['step']]),
    [
      ['pve2', 'paused', 'pve/pve2/rejoin'],
      ['pve1', 'waiting', undefined],
    ],
  );
  assert.deepEqual(
    (json['temporaryChanges'] as Record<string, unknown>[]).map((temporaryChange) => temporaryChange['id']),
    ['ha-maintenance/pve2', 'guest/101'],
  );
});

test('lists guests that were down with their downtime, or counts them when there are many', () => {
  const stops = (vmid: number, seconds: number): readonly TimedEvent[] => {
    const guest = { vmid, title: `vm ${vmid}` };
    const change = { kind: 'guest-stopped', guest: 'qemu', home: 'pve2', ...guest } as const;
    return [
      [10, { type: 'change.made', change }],
      [10, { type: 'guest.leaving', kind: 'qemu', from: 'pve2', to: 'pve2', how: 'shutdown', ...guest }],
      [12, { type: 'guest.arrived', on: 'pve2', tookMs: 2000, ...guest }],
      [10 + seconds, { type: 'change.reverted', change }],
    ];
  };
  const down = (...reported: readonly TimedEvent[]) => formatGuestDowntimes(toRunState([began, ...reported]));
  assert.deepEqual(down(), []);
  const moved = { vmid: 9, title: 'ct 9' };
  const movedButNotStarted: readonly TimedEvent[] = [
    [10, { type: 'guest.leaving', kind: 'lxc', from: 'pve2', to: 'pve1', how: 'restart-migration', ...moved }],
    [20, { type: 'guest.stays', on: 'pve1', detail: 'it did not start', down: true, ...moved }],
    [20, { type: 'guest.leaving', kind: 'lxc', from: 'pve1', to: 'pve1', how: 'start', ...moved }],
    [25, { type: 'guest.arrived', on: 'pve1', tookMs: 5000, ...moved }],
  ];
  assert.deepEqual(down(...movedButNotStarted), ['downtime: ct 9 for 15 s plus its boot']);
  assert.deepEqual(down(...stops(7, 60), ...stops(8, 90)), [
    'downtime: vm 8 for at most 1 min 30 s plus its boot, vm 7 for at most 1 min plus its boot',
  ]);
  assert.deepEqual(down(...[60, 70, 80, 95].flatMap((seconds, vmid) => stops(vmid, seconds))), [
    'downtime: 4 guests, the longest vm 3 for at most 1 min 35 s plus its boot',
  ]);
  const restartedByHa: TimedEvent = [10, { type: 'ha.interrupted', kind: 'lxc', on: 'pve2', ...moved }];
  assert.deepEqual(down(restartedByHa, ...[60, 70, 80, 95].flatMap((seconds, vmid) => stops(vmid, seconds))), [
    'downtime: 4 guests, the longest vm 3 for at most 1 min 35 s plus its boot, and also ct 9 while the HA manager restarted it',
  ]);
});

test('summarises updates, reboot reasons, migrations, remaining work and warnings', () => {
  assert.equal(
    formatRunStatus(toRunState(untilFinished), at(3000), plain),
    lines(`
    run 20261122-0400-3fa9 of homelab: 2 nodes patched in 6 min 43 s
      began 2026-11-22 04:00, finished 2026-11-22 04:06, on pve1, proxroll 0.1.0

      pve2  done, 2 packages, rebooted, 6 min 30 s
            reboot reason: kernel 6.14.8-pve is installed, 6.14.5-pve is running
            3 of 3 guests moved, the slowest in 30 s
      pve1  work remaining, 2 packages, not rebooted; remaining: a reboot is due and
            was left, because reboot is set to never

    nothing to do: pve3
    downtime: ct 200 (web) for 9 s plus its boot

    warnings
      pve1: postfix.service has failed since the upgrade; next:
        journalctl -u postfix
      on pve1
    `),
  );
});

test('lists temporary changes in the summary of an unfinished run', () => {
  const text = formatRunStatus(toRunState(untilPaused), at(3000), plain);
  assert.match(text, /^run 20261122-0400-3fa9 of homelab: paused since 2026-11-22 04:25\n/);
  assert.match(text, /\n {2}pve2 {2}paused at rejoin, 4 of 7 steps done, packages installed, rebooted\n/);
  assert.match(text, /\ntemporary changes of run \S+ on pve1\n {2}pve2 is in HA maintenance\n/);
});

const statusLines: readonly [obligation: string, told: Parameters<typeof toRunState>[0], text: string][] = [
  ['before there is a plan', [began], 'checking the cluster'],
  ['with a step in flight', untilReboot, '0 of 2 nodes done; pve2: reboot (kernel 6.14.8-pve is installed, 6.14.5-pve is running)'],
  ['of a paused run', untilPaused, 'paused: pve2 has not rejoined the cluster; next: look at the console of pve2, then: proxroll resume'],
  ['of a finished run', untilFinished, '2 nodes patched'],
];
for (const [obligation, reported, text] of statusLines)
  test(`the service's status line ${obligation} must read: ${text}`, () =>
    assert.equal(formatSystemdStatusLine(toRunState(reported)), text));

test('prints one history line per run, including an unreadable run', () => {
  assert.equal(
    formatRunHistory([
      { kind: 'read', state: toRunState(untilFinished) },
      { kind: 'damaged', run: '20261129-0400-11aa', detail: 'line 3 is not JSON' },
    ]),
    lines(`
    20261122-0400-3fa9  2026-11-22 04:00  finished     6 min 43 s   2 nodes, 2 packages, 1 reboot
    20261129-0400-11aa  cannot be read: line 3 is not JSON
    `),
  );
});

test('shows a single run event by event with timestamps', () => {
  const reported = formatFullRunLog(toJournalEntries(untilReboot), true).split('\n');
  assert.equal(reported[0], '2026-11-22 04:00:00  run 20261122-0400-3fa9 began on pve1 (cluster homelab, proxroll 0.1.0)');
  assert.equal(reported.length, untilReboot.length + 1);
});

test('wraps between words, and never splits a long word or a number from its unit', () => {
  assert.deepEqual(wrapText('it took 6 min 43 s for /a/path/that/is/far/too/long', 10), [
    'it took',
    '6 min 43 s',
    'for',
    '/a/path/that/is/far/too/long',
  ]);
  assert.deepEqual(wrapWithIndent('  head  ', 'one two three four five', 28), ['  head  one two three four', '        five']);
});

test('capitalises a sentence unless it starts with a name', () => {
  const texts = ['the cluster is not as it was', 'pve2 has not come back', 'vm 101 (db) does not run', 'alpha: waiting', 'alpha is back'];
  assert.deepEqual(
    texts.map((text) => capitalizeSentence(text, ['alpha'])),
    ['The cluster is not as it was', ...texts.slice(1)],
  );
});
