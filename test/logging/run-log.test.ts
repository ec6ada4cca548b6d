import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../src/model/run/event.ts';
import { addJournaldPriority, formatRunEvent, formatRunLogLines, type RunLogLevel } from '../../src/logging/run-log.ts';
import { began, plan, toRunState, step, untilReboot } from '../report/run-fixtures.ts';

type Case<T extends RunEvent['type']> = readonly [event: Extract<RunEvent, { type: T }>, level: RunLogLevel, text: string];

const moved = { kind: 'guest-moved', vmid: 101, guest: 'qemu', title: 'vm 101 (db)', home: 'pve2', to: 'pve3' } as const;

const drainHookStarted = {
  type: 'hook.started',
  hook: 'drain',
  phase: 'before',
  subject: { kind: 'node', title: 'pve2', name: 'pve2', turn: 'pve2' },
  command: ['/usr/local/sbin/drain'],
  timeoutMs: 900_000,
} as const;
const hookEnded = { type: 'hook.ended', number: 1, output: [], leftovers: [] } as const;

// There is one entry per type, so a new event does not compile until its log text has been decided.
const cases: { readonly [T in RunEvent['type']]: readonly Case<T>[] } = {
  'hook.started': [
    [drainHookStarted, 'info', 'hook drain before pve2: started'],
    [{ ...drainHookStarted, phase: 'after', outcome: 'paused' }, 'info', 'hook drain after pve2: started (outcome: paused)'],
  ],
  'hook.ended': [
    [{ ...hookEnded, result: { kind: 'exited', exitCode: 75 } }, 'info', 'hook drain before pve2: is not ready yet'],
    [
      { ...hookEnded, result: { kind: 'timed-out' }, output: ['one', 'two', 'three', 'four'] },
      'warning',
      'hook drain before pve2: did not finish within 15 min and was stopped (two / three / four)',
    ],
  ],
  'run.began': [
    [
      { type: 'run.began', run: '20261122-0400-3fa9', node: 'pve1', bootId: 'b', version: '0.1.0', cluster: 'homelab', only: [] },
      'info',
      'run 20261122-0400-3fa9 began on pve1 (cluster homelab, proxroll 0.1.0)',
    ],
    [
      {
        type: 'run.began',
        run: '20261122-0400-3fa9',
        node: 'pve1',
        bootId: 'b',
        version: '0.1.0',
        cluster: 'homelab',
        only: ['pve2', 'pve3'],
      },
      'info',
      'run 20261122-0400-3fa9 began on pve1 (cluster homelab, proxroll 0.1.0, only pve2, pve3)',
    ],
  ],
  'run.resumed': [
    [
      { type: 'run.resumed', node: 'pve1', bootId: 'b', version: '0.1.0' },
      'info',
      'run resumed: 3 of 14 steps done, 1 under way, temporary: pve2 maintenance, vm 101 (db) away from pve2',
    ],
  ],
  'steps.planned': [
    [{ type: 'steps.planned', wave: 'fetch', steps: [step('pve1', 'fetch'), step('pve2', 'fetch')] }, 'info', 'fetch: pve1, pve2'],
    [
      { type: 'steps.planned', wave: 'before:pve2', steps: [step('pve2', 'drain'), step('pve2', 'upgrade')] },
      'info',
      'pve2, before its upgrade: drain, upgrade',
    ],
    [{ type: 'steps.planned', wave: 'after:pve2', steps: [step('pve2', 'rejoin')] }, 'info', 'pve2, after its upgrade: rejoin'],
    [{ type: 'steps.planned', wave: 'balancer-off', steps: [] }, 'info', 'balancer-off: nothing to do'],
  ],
  'plan.revised': [
    [
      {
        type: 'plan.revised',
        plan: { takenAtMs: 0, nodePlans: [], skippedMachines: [] },
        added: ['pve2: is rebooted', 'pve2: shuts down vm 101 (db)'],
      },
      'info',
      'plan revised; pve2: is rebooted; pve2: shuts down vm 101 (db)',
    ],
  ],
  'ceph.done': [
    [{ type: 'ceph.done', node: 'pve2', restarted: 1, left: [] }, 'info', 'pve2: restarted 1 Ceph daemon'],
    [
      { type: 'ceph.done', node: 'pve2', restarted: 2, left: ['mds.pve2 is old'] },
      'warning',
      'pve2: restarted 2 Ceph daemons; remaining: mds.pve2 is old',
    ],
  ],
  'guests.probed': [
    [
      {
        type: 'guests.probed',
        turn: 'pve2',
        guests: [
          { vmid: 101, kind: 'qemu', title: 'vm 101 (db)', probes: ['guest-agent', 'tcp://:5432'] },
          { vmid: 102, kind: 'qemu', title: 'vm 102', probes: [] },
        ],
      },
      'info',
      'pve2: before the restart: vm 101 (db) answers on guest-agent and tcp://:5432; vm 102 already fails to respond, so the run will not wait for it to respond after its restart',
    ],
  ],
  'plan.made': [
    [{ type: 'plan.made', plan }, 'info', 'plan: pve2, then pve1; not planned: pve3 (nothing pending, no reboot due)'],
    [{ type: 'plan.made', plan: { ...plan, nodePlans: [], skippedMachines: [] } }, 'info', 'plan: nothing to do'],
  ],
  'step.started': [
    [
      { type: 'step.started', step: 'pve/pve1/reboot', why: 'kernel 6.14.8 is installed, 6.14.5 is running', remembered: {} },
      'info',
      'pve/pve1/reboot: started (kernel 6.14.8 is installed, 6.14.5 is running)',
    ],
  ],
  'step.acting': [[{ type: 'step.acting', step: 'pve/pve1/reboot' }, 'info', 'pve/pve1/reboot: checks passed']],
  'pause.requested': [[{ type: 'pause.requested', by: 'anna' }, 'info', 'other runs were stopped too by anna']],
  'work.postponed': [
    [
      { type: 'work.postponed', code: 'hook.failed', headline: 'the hook failed', evidence: 'exit code 1', advice: 'fix it' },
      'warning',
      'the run ends early [hook.failed]: the hook failed; seen: exit code 1; next: fix it',
    ],
  ],
  'reboot.announced': [
    [
      { type: 'reboot.announced', node: 'pve1', condition: { release: '9.1.2', pools: 'none', root: '', storages: '' }, stopping: [] },
      'info',
      'pve1: announcing its reboot before its guests stop',
    ],
  ],
  'step.abandoned': [
    [{ type: 'step.abandoned', step: 'pve/pve1/reboot', effect: 'none' }, 'info', 'pve/pve1/reboot: given up (it had no effect)'],
  ],
  'copy.checked': [
    [
      { type: 'copy.checked', subject: 'ct 120 (wiki)', copy: { run: 'a', atMs: 0, name: 'proxroll-a', state: 'deleting' } },
      'info',
      'ct 120 (wiki): deleting snapshot proxroll-a',
    ],
  ],
  'application.ended': [
    [
      {
        type: 'application.ended',
        subject: 'ct 120 (wiki)',
        outcome: { kind: 'community-script', name: 'bookstack', result: 'updated', installed: '25.1', installedAfter: '25.2' },
      },
      'info',
      'ct 120 (wiki): updated bookstack 25.1 -> 25.2',
    ],
  ],
  'workloads.starting': [
    [
      { type: 'workloads.starting', subject: 'ct 120 (wiki)', workloads: [{ kind: 'container', name: 'game' }] },
      'info',
      'ct 120 (wiki): starting container game again',
    ],
  ],
  'packages.added': [
    [
      { type: 'packages.added', machine: 'pve2', changes: [{ name: 'curl', from: '8.14.1-2', to: '8.14.1-3', origin: 'Debian' }] },
      'info',
      'pve2: also installing curl 8.14.1-3',
    ],
  ],
  'ha.moved': [
    [
      { type: 'ha.moved', vmid: 121, kind: 'lxc', title: 'ct 121 (proxy)', turn: 'pve2', from: 'pve2', to: 'pve3', restarted: true },
      'info',
      'ct 121 (proxy): moved from pve2 to pve3 by the HA manager',
    ],
  ],
  'ha.interrupted': [
    [
      { type: 'ha.interrupted', vmid: 121, kind: 'lxc', title: 'ct 121 (proxy)', on: 'pve2' },
      'info',
      'ct 121 (proxy): went down during the HA maintenance of pve2',
    ],
  ],
  'step.retried': [
    [
      { type: 'step.retried', step: 'pve/pve1/refresh', detail: 'apt is locked by process 4711' },
      'warning',
      'pve/pve1/refresh: trying again (apt is locked by process 4711)',
    ],
  ],
  'step.done': [
    [{ type: 'step.done', step: 'pve/pve1/rejoin', how: 'ran', tookMs: 10_000 }, 'info', 'pve/pve1/rejoin: done'],
    [{ type: 'step.done', step: 'pve/pve1/reboot', how: 'found-done', tookMs: 0 }, 'info', 'pve/pve1/reboot: found already done'],
    [
      { type: 'step.done', step: 'pve/pve1/upgrade', how: 'ran', tookMs: 10_000, detail: '12 packages' },
      'info',
      'pve/pve1/upgrade: done (12 packages)',
    ],
  ],
  'change.made': [[{ type: 'change.made', change: moved }, 'info', 'temporary: vm 101 (db) away from pve2']],
  'change.reverted': [
    [{ type: 'change.reverted', change: { kind: 'noout', node: 'pve2' } }, 'info', 'undone: pve2 noout'],
    [
      { type: 'change.reverted', change: moved, detail: 'somebody moved it home' },
      'info',
      'undone: vm 101 (db) away from pve2 (somebody moved it home)',
    ],
  ],
  'guest.leaving': [
    [
      { type: 'guest.leaving', vmid: 101, kind: 'qemu', title: 'vm 101 (db)', from: 'pve2', to: 'pve3', how: 'live-migration' },
      'info',
      'vm 101 (db): migrating from pve2 to pve3 (live migration)',
    ],
    [
      { type: 'guest.leaving', vmid: 200, kind: 'lxc', title: 'ct 200', from: 'pve2', to: 'pve3', how: 'restart-migration' },
      'info',
      'ct 200: migrating from pve2 to pve3 (restart migration)',
    ],
    [
      { type: 'guest.leaving', vmid: 7, kind: 'qemu', title: 'vm 107', from: 'pve2', to: 'pve2', how: 'shutdown' },
      'info',
      'vm 107: shutting down on pve2',
    ],
    [
      { type: 'guest.leaving', vmid: 7, kind: 'qemu', title: 'vm 107', from: 'pve2', to: 'pve2', how: 'start' },
      'info',
      'vm 107: starting on pve2',
    ],
  ],
  'guest.arrived': [
    [
      { type: 'guest.arrived', vmid: 101, title: 'vm 101 (db)', on: 'pve3', tookMs: 72_000 },
      'info',
      'vm 101 (db): runs on pve3 after 1 min 12 s',
    ],
    [{ type: 'guest.arrived', vmid: 300, title: 'vm 300', on: 'pve2', tookMs: 5000 }, 'info', 'vm 300: is down on pve2 after 5 s'],
  ],
  'guest.stays': [
    [
      { type: 'guest.stays', vmid: 101, title: 'vm 101 (db)', on: 'pve2', detail: 'storage local-lvm is not shared' },
      'warning',
      'vm 101 (db): stays on pve2 (storage local-lvm is not shared)',
    ],
    [
      { type: 'guest.stays', vmid: 300, title: 'vm 300', on: 'pve2', detail: 'it ignores ACPI' },
      'warning',
      'vm 300: did not shut down on pve2 (it ignores ACPI)',
    ],
    [
      { type: 'guest.stays', vmid: 301, title: 'vm 301', on: 'pve2', detail: 'no disk' },
      'warning',
      'vm 301: did not start on pve2 (no disk)',
    ],
  ],
  'node.done': [
    [{ type: 'node.done', machine: 'pve3', packages: 12, rebooted: true, left: [] }, 'info', 'pve3: done, 12 packages, rebooted'],
    [
      { type: 'node.done', machine: 'pve2', packages: 12, rebooted: true, left: [] },
      'warning',
      'pve2: done, 12 packages, rebooted; not back: vm 101 (db)',
    ],
    [
      { type: 'node.done', machine: 'pve3', packages: 1, rebooted: false, left: ['a reboot is due'] },
      'warning',
      'pve3: work remaining, 1 package, not rebooted; remaining: a reboot is due',
    ],
    [
      { type: 'node.done', machine: 'pve2', packages: 0, rebooted: false, left: ['held by /etc/proxroll/hold'] },
      'warning',
      'pve2: skipped: held by /etc/proxroll/hold; not back: vm 101 (db)',
    ],
  ],
  warned: [
    [
      { type: 'warned', subject: 'pve2', headline: 'postfix has failed', advice: 'journalctl -u postfix' },
      'warning',
      'pve2: postfix has failed; next: journalctl -u postfix',
    ],
    [{ type: 'warned', subject: 'pve2', headline: 'postfix has failed', advice: '' }, 'warning', 'pve2: postfix has failed'],
  ],
  'run.paused': [
    [
      {
        type: 'run.paused',
        step: 'pve/pve2/rejoin',
        code: 'rejoin.deadline',
        headline: 'pve2 has not rejoined the cluster',
        evidence: '2 of 3 members\nafter 20 min',
        advice: 'look at its console, then: proxroll resume',
      },
      'err',
      'run paused at pve/pve2/rejoin [rejoin.deadline]: pve2 has not rejoined the cluster; seen: 2 of 3 members after 20 min; next: look at its console, then: proxroll resume',
    ],
    [
      { type: 'run.paused', code: 'asked', headline: 'the run was asked to stop', evidence: 'SIGTERM', advice: 'proxroll resume' },
      'err',
      'run paused [asked]: the run was asked to stop; seen: SIGTERM; next: proxroll resume',
    ],
  ],
  'run.finished': [
    // A temporary change is still active in this state.
    [
      { type: 'run.finished', patched: ['pve2', 'pve1'], left: [] },
      'warning',
      'run finished: patched pve2, pve1; downtime: ct 200 (web) for 9 s plus its boot',
    ],
    [
      { type: 'run.finished', patched: [], left: ['pve3: nothing pending'] },
      'warning',
      'run finished: nothing was patched; downtime: ct 200 (web) for 9 s plus its boot; remaining: pve3: nothing pending',
    ],
  ],
  'run.abandoned': [
    [
      { type: 'run.abandoned', outstanding: [] },
      'warning',
      'run cancelled: all temporary changes are undone; downtime: ct 200 (web) for 9 s plus its boot',
    ],
    [
      { type: 'run.abandoned', outstanding: ['pve2 is in HA maintenance'] },
      'err',
      'run cancelled; downtime: ct 200 (web) for 9 s plus its boot; undo by hand: pve2 is in HA maintenance',
    ],
  ],
};

const state = toRunState([
  ...untilReboot,
  [201, drainHookStarted],
  [201, { type: 'guest.leaving', vmid: 300, kind: 'qemu', title: 'vm 300', from: 'pve2', to: 'pve2', how: 'shutdown' }],
  [201, { type: 'guest.leaving', vmid: 301, kind: 'qemu', title: 'vm 301', from: 'pve2', to: 'pve2', how: 'start' }],
]);
for (const [type, rows] of Object.entries(cases))
  for (const [event, level, text] of rows)
    test(`formats ${type} as: ${text}`, () => assert.deepEqual(formatRunEvent(event, state), { level, text }));

const down = { vmid: 300, title: 'vm 300', on: 'pve3', planned: 'pve2', why: 'it does not run there; see: ha-manager status' };
const ends: readonly (readonly [level: RunLogLevel, what: string, event: Extract<RunEvent, { type: 'run.finished' }>])[] = [
  ['info', 'only nodes are left', { type: 'run.finished', patched: [], left: ['pve3: nothing pending'] }],
  ['warning', 'a guest is down', { type: 'run.finished', patched: [], left: [], after: { displacedGuests: [down], oldQemu: [] } }],
];
for (const [level, what, event] of ends)
  test(`logs the end of a run where ${what} at level ${level}`, () => {
    assert.equal(formatRunEvent(event, toRunState(untilReboot.slice(0, 1))).level, level);
  });

test('keeps external text from breaking the line or moving the cursor', () => {
  const { text } = formatRunEvent({ type: 'warned', subject: 'pve2', headline: 'hold: \u001b[2Jgone\r\n<3>forged', advice: '' }, state);
  assert.equal(text, 'pve2: hold:  [2Jgone <3>forged');
});

const priorities: readonly [RunLogLevel, string][] = [
  ['err', '<3>text'],
  ['warning', '<4>text'],
  ['info', '<6>text'],
];
for (const [level, line] of priorities)
  test(`prefixes a line of level ${level} with its systemd priority`, () =>
    assert.equal(addJournaldPriority({ level, text: 'text' }), line));

test('logs the settings at the start of a run and again when they change', () => {
  const state = toRunState([began]);
  const resumed = { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.1.0' } as const;
  const below = (event: Parameters<typeof formatRunLogLines>[0]) =>
    formatRunLogLines(event, state)
      .slice(1)
      .map(({ text }) => text);
  if (began[1].type !== 'run.began') throw new Error('a story begins with run.began');
  assert.deepEqual(below({ ...began[1], settings: ['reboot: always', 'limits.failed_nodes: 1'] }), [
    'non-default settings: reboot: always; limits.failed_nodes: 1',
  ]);
  assert.deepEqual(below({ ...began[1], settings: [] }), ['all settings are at their defaults']);
  assert.deepEqual(below(began[1]), []);
  assert.deepEqual(below({ ...resumed, settings: ['reboot: never'] }), ['non-default settings: reboot: never']);
  assert.deepEqual(below(resumed), []);
});
