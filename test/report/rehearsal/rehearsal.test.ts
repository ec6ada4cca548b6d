import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RehearsalResult, RehearsalOutcome, RehearsalReport } from '../../../src/model/run/rehearsal.ts';
import { buildRehearsalJson, formatRehearsalReport } from '../../../src/report/rehearsal/rehearsal.ts';
import { at, plan } from '../run-fixtures.ts';
import { cmd, rich } from '../../../src/model/text/rich-text.ts';

const gib = 1024 ** 3;
const plain = { width: 100, colour: false };
const margin = { node: 'pve2', atMs: 122_000, votes: { left: 4, needed: 3 }, memory: { node: 'pve3', freeBytes: 92 * gib } };

const rehearsed: RehearsalResult = {
  end: { kind: 'finished' },
  findings: [],
  acts: [
    { atMs: 1_000, subject: 'proxroll', text: 'run 20261122-0400-3fa9 began on pve1 (cluster homelab, proxroll 0.1.0)', level: 'info' },
    {
      atMs: 122_000,
      subject: 'proxroll',
      text: 'pve/pve2/reboot: started (kernel 6.17 is installed, 6.14 is running)',
      level: 'info',
      margin,
    },
    { atMs: 134_000, subject: 'pve2', text: 'went down', level: 'info' },
    { atMs: 134_000, subject: '!', text: 'pve2 will not return', level: 'err' },
  ],
  margins: [margin],
  turns: [
    { machine: 'pve2', beganMs: 17_000, tookMs: 290_000 },
    { machine: 'pve3', beganMs: 307_000, tookMs: 40_000 },
  ],
  broken: [],
  notInjected: [],
  guestsDown: [],
  tookMs: 1_247_000,
};

function report(differs: Partial<RehearsalReport> = {}): RehearsalReport {
  return {
    cluster: 'homelab',
    takenAtMs: at(0),
    missing: [
      'HA rules and groups: in the twin every HA guest may run everywhere',
      'how much of its memory a guest really takes: what it may take counts once it moves, which is the careful side',
    ],
    assumed: { linkMbit: 10_000, shortestBootMs: 90_000, longestBootMs: 90_000 },
    plan,
    rehearsed,
    differences: [],
    problems: [],
    ...differs,
  };
}

/** Text as it stands in the test, without the first line break and the indent. */
function lines(text: string): string {
  return text.replace(/^\n/, '').replaceAll(/^ {4}/gm, '').replace(/ +$/, '');
}

test('does not blame the plan for what goes wrong on a copy that differs from the cluster', () => {
  const differences = ['only on the cluster: vm 101 (nas) provides storage tank'];
  const broken = ['invariant 23: vm 116 lost access to storage'];
  const outcome = { words: 'pve2 down', who: 'a node', fault: 'fails', injection: '', node: 'pve2', step: 'drain', guestsDown: [] };
  const singleFaults = { outcomes: [{ ...outcome, broken, end: { kind: 'finished' } } as const], sampled: [], unreached: [] };
  const text = formatRehearsalReport(
    report({ differences, singleFaults, rehearsed: { ...rehearsed, broken, end: { kind: 'stuck', why: 'no timer is left' } } }),
    { width: 300, colour: false },
  );
  assert.match(text, /\nThe copy differs from the cluster, so a real run may go differently:\n {2}only on the cluster: vm 101 \(nas\)/);
  assert.match(text, /\nThe run on the copy broke 1 safety rule\. That proves nothing about a real run.*\n {2}invariant 23: vm 116/);
  assert.doesNotMatch(text, /SAFETY VIOLATION|Do not start a run|bug in proxroll/);
});

test('shows what is not simulated, the transcript with margins, the node order and the outcome', () => {
  assert.equal(
    formatRehearsalReport(report(), plain),
    lines(`
    rehearsal of homelab on a simulated copy taken at 2026-11-22 04:00
    not simulated
      HA rules and groups: in the twin every HA guest may run everywhere
      how much of its memory a guest really takes: what it may take counts once it moves, which is the
      careful side

    T+00:00:01  proxroll  run 20261122-0400-3fa9 began on pve1 (cluster homelab, proxroll 0.1.0)
    T+00:02:02  proxroll  pve/pve2/reboot: started (kernel 6.17 is installed, 6.14 is running)
                          while pve2 is down: 4 votes are left, 3 needed; least free memory 92 GiB on pve3
    T+00:02:14  pve2      went down
    T+00:02:14  !         pve2 will not return

    NODE  BEGINS AFTER  TAKES       VOTES LEFT    LEAST FREE MEMORY
    pve2  17 s          4 min 50 s  4 (3 needed)  92 GiB on pve3
    pve3  5 min 7 s     40 s        stays up

    These times assume that a node boots in 1 min 30 s, and that its migrations share 10 Gbit/s.

    A run would finish after about 20 min 47 s.
    `),
  );
});

test('gives the range of boot times if the nodes differ', () => {
  const assumed = { linkMbit: 100, shortestBootMs: 40_000, longestBootMs: 300_000 };
  assert.match(formatRehearsalReport(report({ assumed }), plain), /boots in 40 s to 5 min, and that its migrations share 100 Mbit\/s\./);
});

test('reports that a rehearsal waits for the next maintenance window', () => {
  assert.match(
    formatRehearsalReport(report({ beginsAtMs: at(86_400) }), plain),
    /^rehearsal of .*\nNo maintenance window is open; the rehearsal starts when the next one opens, at 2026-11-23 04:00\.\nnot simulated\n/,
  );
});

const paused: RehearsalOutcome = {
  kind: 'paused',
  code: 'reboot.deadline',
  step: 'pve/pve2/reboot',
  headline: 'pve2 has not come back from its reboot',
  evidence: 'no route to host',
  advice: rich`look at the console of pve2, then: ${cmd`proxroll resume`}`,
};

const ends: readonly (readonly [end: RehearsalOutcome, text: string])[] = [
  [
    paused,
    `
    A run would pause after about 20 min 47 s at pve/pve2/reboot [reboot.deadline]: pve2 has not come
    back from its reboot
      seen: no route to host
      next: look at the console of pve2, then:
              proxroll resume
    `,
  ],
  [{ kind: 'nothing-to-do' }, '\n    A run would have nothing to do.\n    '],
  [
    { kind: 'away', node: 'pve1' },
    `
    After about 20 min 47 s the run would stop: pve1 is powered off and will not start on its own.
      next: switch pve1 on; the run continues automatically once it has booted
    `,
  ],
  [{ kind: 'stuck', why: 'nothing is left to happen' }, '\n    The run hangs, which is a bug in proxroll: nothing is left to happen\n    '],
];
for (const [end, text] of ends)
  test(`ends with the outcome and the next step: ${end.kind}`, () => {
    const reported = formatRehearsalReport(report({ rehearsed: { ...rehearsed, end, acts: [], turns: [] } }), plain);
    assert.ok(reported.endsWith(lines(text)), reported);
  });

test('highlights a violated invariant', () => {
  const reported = formatRehearsalReport(
    report({ rehearsed: { ...rehearsed, broken: ['invariant 2 (no guest stops): vm 101 stopped'] } }),
    plain,
  );
  assert.match(
    reported,
    /\nSAFETY VIOLATION: 1 invariant broken\. This is a bug in proxroll. Do not start a run, and please report it\.\n {2}invariant 2 /,
  );
});

test('uses the singular for one remaining vote', () => {
  const acts = [{ atMs: 0, subject: 'proxroll', text: 'x', level: 'info' as const, margin: { ...margin, votes: { left: 1, needed: 1 } } }];
  assert.match(formatRehearsalReport(report({ rehearsed: { ...rehearsed, acts } }), plain), / down: 1 vote is left, 1 needed; /);
});

test('reports a fault that never triggered and an unmet expectation', () => {
  const reported = formatRehearsalReport(
    report({ rehearsed: { ...rehearsed, notInjected: ["'guest 9 stops' never happened"] }, problems: ['run: the end is finished'] }),
    plain,
  );
  assert.match(
    reported,
    /\nfault not triggered: 'guest 9 stops' never happened\nThe result differs from what the scenario expects:\n {2}run: the end is finished\n$/,
  );
});

test('gives the same facts as JSON, without the scenario file', () => {
  const json = JSON.parse(JSON.stringify(buildRehearsalJson(report({ scenarioText: 'secret' })))) as Record<string, unknown>;
  assert.deepEqual(json['end'], { kind: 'finished' });
  assert.deepEqual(json['margins'], [margin]);
  assert.equal(JSON.stringify(json).includes('secret'), false);
});
