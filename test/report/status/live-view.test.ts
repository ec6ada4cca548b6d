import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderLiveViewFrame } from '../../../src/report/status/live-frame.ts';
import { LiveRunView, createRunView, type RunView } from '../../../src/cli/output/live-view.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { applyJournalEntry } from '../../../src/engine/journal/run-state-reducer.ts';
import {
  at,
  began,
  toJournalEntries,
  plan,
  toRunState,
  step,
  track,
  untilFinished,
  untilPaused,
  untilReboot,
  type TimedEvent,
} from '../run-fixtures.ts';
import { FakeTerminal } from '../fake-terminal.ts';

function play(view: RunView, reported: readonly TimedEvent[]): void {
  let state: RunState | undefined;
  for (const entry of toJournalEntries(reported)) {
    state = applyJournalEntry(state, entry);
    view.showEntry(entry, state);
  }
}

function shown(reported: readonly TimedEvent[], seconds: number, columns: number, rows = 24): readonly string[] {
  const terminal = new FakeTerminal({ columns, rows });
  const view = new LiveRunView(terminal);
  play(view, reported);
  view.setEarlierRuns([toRunState(untilFinished)]);
  view.tick(at(seconds));
  return terminal.screen();
}

test('80 columns: shows the step, elapsed time, migration progress and expected end of each node', () => {
  assert.deepEqual(shown(untilReboot, 260, 80), [
    'homelab: running, 4:20 (run 20261122-0400-3fa9)',
    'pve2: waiting for its reboot (1:00)',
    '0 of 2 nodes, 3 of 14 steps done; 3 of 3 guests moved, 24 of 24 GiB, 546 MiB/s',
    'expected end 04:11',
    '',
    'node  step          elapsed  guests  expected end',
    'pve2  reboot, 1:00     4:10     3/3         04:06',
    'pve1  waiting             -       -         04:11',
    'temporary: pve2 maintenance, vm 101 (db) away from pve2',
    '',
    '04:00:51  vm 101 (db): runs on pve3 after 30 s',
    '04:00:51  ct 200 (web): migrating from pve2 to pve1 (restart migration)',
    '04:01:00  ct 200 (web): runs on pve1 after 9 s',
    '04:01:20  pve2: installing updates (2 packages pending)',
    '04:03:20  pve2: rebooting (kernel 6.14.8-pve is installed, 6.14.5-pve is runni…',
  ]);
});

test('40 columns: shows the same facts', () => {
  assert.deepEqual(shown(untilReboot, 260, 40), [
    'homelab: running, 4:20 (run 20261122-0…',
    'pve2: waiting for its reboot (1:00)',
    '0 of 2 nodes, 3 of 14 steps done; 3 of',
    '3 guests moved, 24 of 24 GiB, 546 MiB/s',
    'expected end 04:11',
    '',
    'node step    elapsed guests   end',
    'pve2 reboot     4:10    3/3 04:06',
    'pve1 waiting       -      - 04:11',
    'temporary: pve2 maintenance, vm 101 (d…',
    '',
    '04:00:51  vm 101 (db): runs on pve3 af…',
    '04:00:51  ct 200 (web): migrating from…',
    '04:01:00  ct 200 (web): runs on pve1 a…',
    '04:01:20  pve2: installing updates (2 …',
    '04:03:20  pve2: rebooting (kernel 6.14…',
  ]);
});

test('counts migrated guests while a node is drained', () => {
  const draining = untilReboot.slice(0, 10);
  assert.match(shown(draining, 60, 80).join('\n'), /pve2 {2}drain, 0:40 {5}0:50 {5}1\/3/);
});

test('lists the guests that a drain waits for, with the elapsed migration time', () => {
  const text = shown(untilReboot.slice(0, 9), 41, 80).join('\n');
  assert.match(text, /^pve2: waiting for vm 101 \(db\) to reach pve3 \(0:20\)$/m);
});

test('groups the nodes in one step and shows the time of the slowest', () => {
  const refreshing: readonly TimedEvent[] = [
    began,
    [1, { type: 'steps.planned', wave: 'refresh', steps: [step('pve2', 'refresh'), step('pve1', 'refresh')] }],
    [1, { type: 'step.started', step: 'pve/pve2/refresh', why: '', remembered: {} }],
    [2, { type: 'step.started', step: 'pve/pve1/refresh', why: '', remembered: {} }],
  ];
  assert.match(shown(refreshing, 11, 80).join('\n'), /^pve2, pve1: waiting for apt-get update \(0:10\)$/m);
});

test('estimates the end of a run from earlier runs', () => {
  const slow = untilFinished.map(([seconds, event]): TimedEvent => [
    seconds,
    event.type === 'step.done' && event.step === 'pve/pve2/reboot' ? { ...event, tookMs: 1200_000 } : event,
  ]);
  const terminal = new FakeTerminal({ columns: 80 });
  const view = new LiveRunView(terminal);
  play(view, untilReboot);
  view.tick(at(260));
  assert.match(terminal.screen().join('\n'), /^end time not estimated yet$/m);
  view.setEarlierRuns([toRunState(slow), toRunState(slow)]);
  // Twenty minutes for each of two reboots, of which one has passed.
  assert.match(terminal.screen().join('\n'), /expected end 04:4\d/);
});

test('prints the progress after each node when output is piped', () => {
  const terminal = new FakeTerminal({ isTerminal: false });
  play(createRunView(terminal, false), untilFinished);
  assert.match(
    terminal.written,
    /^04:06:40 {2}1 of 2 nodes, 7 of 14 steps done; 3 of 3 guests moved, 24 of 24 GiB, 546 MiB\/s; expected end /m,
  );
  assert.doesNotMatch(terminal.written, /\u001b/);
});

test('shows no expected end for a step that takes twice its usual time, or for later steps', () => {
  assert.match(shown(untilReboot, 200 + 481, 80).join('\n'), /pve2 {2}reboot, 8:01 +11:11 +3\/3 +-\npve1 {2}waiting +- +- +-\n/);
});

test('shows the position of a paused run without estimates', () => {
  assert.match(
    shown(untilPaused, 1600, 80).join('\n'),
    /homelab: paused, 25:20 .*\nwaiting for you \(1:20\): look at the console of pve2, .*\n.*\n\n.*\npve2 {2}paused at rejoin +\S+ +3\/3 +-\n/,
  );
});

test('keeps the times of a finished run', () => {
  assert.match(
    shown(untilFinished, 9999, 80).join('\n'),
    /homelab: finished, 6:43 .*\n\n.*\npve2 {2}done, 2 packages, rebooted +6:30 +3\/3 +-\n/,
  );
});

test('draws the frame before there is a plan', () => {
  assert.equal(shown([began], 5, 80)[0], 'homelab: running, 0:05 (run 20261122-0400-3fa9)');
});

test('never draws a frame wider or taller than the screen', () => {
  const nodePlans = Array.from({ length: 64 }, (_, index) => track(`node-with-a-long-name-${index}`));
  const many: readonly TimedEvent[] = [began, [1, { type: 'plan.made', plan: { ...plan, nodePlans } }]];
  for (const reported of [[began], untilReboot, untilPaused, untilFinished, many])
    for (const columns of [20, 40, 41, 59, 60, 61, 80, 132])
      for (const rows of [5, 10, 13, 24, 50]) {
        const frame = renderLiveViewFrame(toRunState(reported), Array<string>(9).fill('x'.repeat(200)), at(300), {
          columns,
          rows,
          colour: false,
        });
        assert.ok(frame.length <= Math.max(3, rows - 1), `${columns}x${rows}: ${frame.length} lines`);
        assert.ok(
          frame.every((line) => line.length < columns),
          `${columns}x${rows}: ${frame.find((line) => line.length >= columns) ?? ''}`,
        );
      }
});

test('shows the number of hidden nodes when the cluster does not fit on the screen', () => {
  const nodePlans = Array.from({ length: 64 }, (_, index) => track(`pve${index}`));
  const frame = renderLiveViewFrame(toRunState([began, [1, { type: 'plan.made', plan: { ...plan, nodePlans } }]]), [], at(300), {
    columns: 80,
    rows: 24,
    colour: false,
  });
  assert.ok(frame.some((line) => /^and \d+ more nodes$/.test(line)));
});

test('clears wrapped lines when the terminal gets narrower', () => {
  const terminal = new FakeTerminal({ columns: 80 });
  const view = new LiveRunView(terminal);
  play(view, untilReboot);
  const wide = terminal.screen().length;
  terminal.written = '';
  terminal.resize(40);
  const up = /^\u001b\[(\d+)A/.exec(terminal.written)?.[1];
  assert.ok(Number(up) > wide);
});

test('starts each frame at the top of the alternate screen, regardless of the cursor', () => {
  const terminal = Object.assign(new FakeTerminal(), { hasAlternateScreen: true });
  const view = new LiveRunView(terminal);
  play(view, untilReboot);
  terminal.written = '';
  terminal.resize(40);
  assert.match(terminal.written, /^\u001b\[H\u001b\[J/);
});

test('does not redraw an unchanged frame', () => {
  const terminal = new FakeTerminal();
  const view = new LiveRunView(terminal);
  play(view, untilReboot);
  view.tick(at(260));
  const before = terminal.written;
  view.tick(at(260) + 1);
  assert.equal(terminal.written, before);
});

test('stops listening to the terminal when the view ends', () => {
  const terminal = new FakeTerminal();
  const view = new LiveRunView(terminal);
  assert.equal(terminal.listeners, 1);
  view.end();
  assert.equal(terminal.listeners, 0);
});

test('uses colour only when the terminal supports it', () => {
  const coloured = new FakeTerminal({ colour: true });
  const plain = new FakeTerminal({ colour: false });
  play(new LiveRunView(coloured), untilReboot);
  play(new LiveRunView(plain), untilReboot);
  assert.match(coloured.written, /\u001b\[36m/);
  assert.doesNotMatch(plain.written, /\u001b\[\d+m/);
  assert.deepEqual(coloured.screen(), plain.screen());
});

test('prints one plain line per event without a terminal, and the bookkeeping only with --debug', () => {
  const [pipe, debug] = [new FakeTerminal({ isTerminal: false }), new FakeTerminal({ isTerminal: false })];
  play(createRunView(pipe, false), untilReboot);
  play(createRunView(debug, true), untilReboot);
  assert.equal(debug.written.split('\n').length, untilReboot.length + 1);
  assert.equal(pipe.written.split('\n').length, 11);
  assert.match(debug.written, /temporary: pve2 maintenance/);
  assert.doesNotMatch(pipe.written, /temporary:|after its upgrade:/);
  assert.match(pipe.written, /\n04:01:20 {2}pve2: installing updates \(2 packages pending\)\n/);
  assert.match(debug.written, /\n04:01:20 {2}pve\/pve2\/upgrade: started \(2 packages pending\)\n/);
  assert.doesNotMatch(pipe.written, /pve\/pve2/);
  assert.doesNotMatch(pipe.written, /\u001b/);
  assert.match(pipe.written, /^04:00:00 {2}run 20261122-0400-3fa9 began on pve1/);
});
