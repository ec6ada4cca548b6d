/** Tests what status, report, inventory, notifications and metrics say about a drained node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayJournalEntries } from '../../src/engine/journal/run-state-reducer.ts';
import { readEarlierRuns } from '../../src/engine/stored-runs/stored-runs.ts';
import { formatPlainTextBody, isSilentNotification, type NotificationMessage } from '../../src/model/notifications/message.ts';
import { buildStepDurationStats } from '../../src/report/estimates/step-durations.ts';
import { renderLiveViewFrame } from '../../src/report/status/live-frame.ts';
import {
  createDrainedProgram,
  createUndrainedProgram,
  passHours,
  powerOffDrainedNode,
  readLatestJournal,
  runCommand,
} from './drained-program.ts';
import type { SimulatedProgram } from './simulated-program.ts';

function recordNotifications(program: SimulatedProgram): readonly NotificationMessage[] {
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => messages.push(message);
  return messages;
}

const summarize = ({ kind, severity, outcome }: NotificationMessage) => `${kind} ${severity}: ${outcome}`;

async function readMetrics(program: SimulatedProgram, pattern: RegExp): Promise<readonly string[]> {
  const { out } = await program.calls(['metrics']);
  return out.split('\n').flatMap((line) => (pattern.test(line) && !line.startsWith('#') ? line.replace(/,?cluster="prod"/, '') : []));
}

test('status says since when the node is drained, where its guests are, and how to end that', async () => {
  const program = await createDrainedProgram();
  const short = await runCommand(program, 'status', 4);
  assert.match(
    short,
    /proxroll undrain pve2 web was shut down\. db and mail were moved to other nodes\. pve2 has been drained since 04:0\d\./,
  );
  const text = await runCommand(program, 'status --verbose', 4);
  assert.match(text, /: pve2 has been drained since 2026-03-01 04:0\d /);
  assert.match(text, / moved vm 101 \(db\) to pve[13], vm 102 \(mail\) to pve[13] /);
  assert.match(text, /scheduled runs patch no node until pve2 is back in service next when your work is done: proxroll undrain pve2/);
  assert.match(text, /quorum 3 votes while the drained node is up, 2 needed down ct 200 \(web\)/);
  assert.doesNotMatch(text, /action is needed|proxroll resume|by hand|up to date|one more node fails/);

  const { manualNode, drained } = JSON.parse(await runCommand(program, 'status --json', 4)) as {
    manualNode: string;
    drained: { node: string; movedGuests: readonly { vmid: number }[]; shutDownGuests: unknown };
  };
  assert.deepEqual(
    [manualNode, drained.node, drained.movedGuests.map(({ vmid }) => vmid), drained.shutDownGuests],
    ['pve2', 'pve2', [101, 102], [{ vmid: 200, title: 'ct 200 (web)' }]],
  );
});

test('the live view shows a drained node in yellow, neither red nor green', async () => {
  const state = replayJournalEntries(await readLatestJournal(await createDrainedProgram())) ?? assert.fail();
  const frame = renderLiveViewFrame(state, [], state.lastAtMs, { columns: 100, rows: 24, colour: true }).join('\n');
  assert.ok(frame.startsWith('\u001B[33mprod: pve2 is drained and safe to work on'), frame);
  assert.deepEqual([frame.includes('\u001B[31m'), frame.includes('\u001B[32m')], [false, false]);
});

test('report and history show a maintenance, and claim neither a patch nor a failure', async () => {
  const program = await createDrainedProgram();
  assert.match(await runCommand(program, 'history'), / drained .* manual maintenance of pve2 $/);
  assert.doesNotMatch(await runCommand(program, 'report'), /Not done|undo by hand|0 packages/);
  const html = await runCommand(program, 'report --html');
  assert.match(html, /<span class="outcome warn">drained<.*<h1>pve2 is drained and safe to work on<\/h1>/);
  assert.doesNotMatch(html, /class="\w+ bad"/);

  await passHours(program, 50);
  await runCommand(program, 'undrain pve2');
  const report = await runCommand(program, 'report');
  assert.match(report, /^prod: pve2 is back in service after 2 d 2 h /);
  assert.doesNotMatch(report, /patched|Time lost|nothing to do/i);
  assert.match(await runCommand(program, 'history node pve2'), /^No stored run has patched pve2/);
});

test('sends one notification when the node is drained and one when it is back, even to a receiver that wants everything', async () => {
  const program = await createUndrainedProgram('receivers: { root: { kind: mail, to: [root] } }');
  const messages = recordNotifications(program);
  await runCommand(program, 'drain pve2');
  await passHours(program, 2);
  await runCommand(program, 'undrain pve2');
  assert.deepEqual(messages.map(summarize), [
    'drained info: pve2 is drained and safe to work on',
    'finished info: pve2 is back in service',
  ]);
  const [drained = '', back = ''] = messages.map(formatPlainTextBody);
  assert.match(drained, /shut down for the maintenance: ct 200 \(web\)[^]*run this on pve1: proxroll undrain pve2/);
  assert.match(back, /^It was drained for 2 h/);
  assert.doesNotMatch(`${drained}${back}`, /patched|packages|proxroll resume/);
});

test('tells a receiver that wants only pauses of a forgotten node, but not of the drain', async () => {
  const program = await createUndrainedProgram('receivers: { pager: { kind: mail, to: [root], about: [paused] } }');
  const messages = recordNotifications(program);
  await runCommand(program, 'drain pve2');
  await passHours(program, 26);
  await runCommand(program, 'updates --refresh');
  assert.deepEqual(messages.map(summarize), ['drained warning: pve2 is still drained']);
});

for (const command of ['undrain pve2', 'cancel'])
  test(`${command} does not repeat that the node is safe to power off`, async () => {
    const program = await createDrainedProgram();
    const { out, err } = await program.calls(command.split(' '));
    assert.match(err, /^\S+ {2}vm 101 \(db\): runs on pve2 after/m);
    assert.doesNotMatch(`${out}${err}`, /safe to work on|evacuating/);
  });

test('starts the log of a repeated undrain at that attempt', async () => {
  const program = await createDrainedProgram();
  powerOffDrainedNode(program);
  await runCommand(program, 'undrain pve2', 4);
  const { err } = await program.calls(['undrain', 'pve2']);
  assert.deepEqual(err.match(/(?<=^\S+ {2})run (began|resumed|paused)/gm), ['run resumed', 'run paused']);
});

test('the service log does not call a drained node paused, also when the timer finds it', async () => {
  const program = await createDrainedProgram();
  program.startedByTimer = true;
  assert.equal(await program.runs(), 4);
  assert.match(program.log, /run waits at pve2 \[node\.drained\]: pve2 is drained/);
  assert.match(program.log, /exit code 4 means that pve2 is drained; /);
  assert.deepEqual(program.log.match(/.*paused.*/g), null);
});

test('logs where the HA manager has moved its guest, on the way out and back', async () => {
  const program = await createDrainedProgram();
  await runCommand(program, 'undrain pve2');
  assert.deepEqual(program.log.match(/vm 102 \(mail\): .*/g), [
    'vm 102 (mail): moved from pve2 to pve1 by the HA manager',
    'vm 102 (mail): moved from pve1 to pve2 by the HA manager',
  ]);
});

test('does not offer to delete a drained node that is off', async () => {
  const program = await createDrainedProgram();
  powerOffDrainedNode(program);
  await passHours(program, 1);
  const text = await runCommand(program, 'check', 4);
  assert.match(text, /pve2 is offline \[online\] seen: it is drained for manual maintenance, .* fix: when your work is done, start pve2 /);
  assert.doesNotMatch(text, /delnode|patch: false/);
});

test('says that a cancelled maintenance left the node unverified', async () => {
  const program = await createDrainedProgram();
  const messages = recordNotifications(program);
  await runCommand(program, 'cancel');
  assert.deepEqual(messages.map(summarize), [
    'abandoned warning: maintenance of pve2 cancelled without verifying the node, temporary changes undone',
  ]);
  assert.deepEqual(await readMetrics(program, /node_drained/), []);
});

test('reminds of a drained node once a day, whether through the daily refresh or a refused timer start', async () => {
  const program = await createDrainedProgram();
  const messages = recordNotifications(program);
  const refresh = () => runCommand(program, 'updates --refresh');
  const startByTimer = async () => {
    program.startedByTimer = true;
    await program.runs();
    program.startedByTimer = false;
  };
  const sent: string[] = [];
  // The node was drained at 04:00 on day 1. The second daily refresh comes 20 minutes earlier in the day than the first.
  for (const [time, hoursLater, action] of [
    ['day 1 06:30', 2.5, refresh],
    ['day 2 06:30', 24, refresh],
    ['day 2 22:30', 16, startByTimer],
    ['day 3 06:10', 7.67, refresh],
    ['day 4 04:00', 21.83, startByTimer],
    ['day 4 06:30', 2.5, refresh],
  ] as const) {
    const before = messages.length;
    await passHours(program, hoursLater);
    await action();
    sent.push(...messages.slice(before).map((message) => `${time}: ${summarize(message)}`));
  }
  assert.deepEqual(sent, [
    'day 2 06:30: drained warning: pve2 is still drained',
    'day 3 06:10: drained warning: pve2 is still drained',
    'day 4 04:00: blocked warning: not started: pve2 is drained',
  ]);
  assert.match(formatPlainTextBody(messages[0] ?? assert.fail()), /drained for 1 d 2 h[^]*shut down: ct 200 \(web\)[^]*undrain pve2/);
  assert.ok(messages.every(isSilentNotification));

  await runCommand(program, 'undrain pve2');
  await passHours(program, 24);
  await refresh();
  assert.equal(messages.at(-1)?.outcome, 'pve2 is back in service');
});

test('reports a refused timer start on the day of the drain, and announces no run', async () => {
  const program = await createDrainedProgram();
  const messages = recordNotifications(program);
  program.nextStartMs = Date.UTC(2026, 2, 1, 22);
  assert.match(await runCommand(program, 'notify plan'), /^No plan was sent, because scheduled runs patch no node until pve2 /);
  program.startedByTimer = true;
  await program.runs();
  await program.runs();
  assert.deepEqual(messages.map(summarize), ['blocked warning: not started: pve2 is drained']);
});

test('exports the drained node, and counts a drain neither as paused nor as a successful patch run', async () => {
  const program = await createDrainedProgram();
  const pattern = /node_drained\{|run_paused|result="(paused|drained)"|last_success|last_patched/;
  assert.deepEqual(await readMetrics(program, pattern), [
    'proxroll_last_run_result{result="paused"} 0',
    'proxroll_last_run_result{result="drained"} 1',
    'proxroll_run_paused{} 0',
    'proxroll_node_drained{node="pve2"} 1',
  ]);
  await runCommand(program, 'undrain pve2');
  assert.deepEqual(await readMetrics(program, /node_drained|last_success|last_patched/), []);
  assert.equal(buildStepDurationStats(await readEarlierRuns(program.disk.open(), '')).isMeasured('rejoin'), false);
});

test('treats an undrain that finds the node offline as a problem', async () => {
  const program = await createDrainedProgram();
  const messages = recordNotifications(program);
  powerOffDrainedNode(program);
  assert.match(
    await runCommand(program, 'undrain pve2', 4),
    /pve2 is not back in service yet\. Scheduled runs patch no node .* pve2 is offline.* waits for you/,
  );
  await passHours(program, 24);
  await runCommand(program, 'updates --refresh');
  assert.deepEqual(messages.map(summarize), [
    'paused error: undrain paused: pve2 is offline, so it stays drained',
    'paused error: pve2 is still drained',
  ]);
  assert.deepEqual(await readMetrics(program, /node_drained\{|run_paused\{/), [
    'proxroll_run_paused{} 1',
    'proxroll_node_drained{node="pve2"} 1',
  ]);
});

test('keeps the inventory current during a drain, without running apt-get update on the drained node', async () => {
  const program = await createDrainedProgram();
  program.commands.length = 0;
  const text = await runCommand(program, 'updates --refresh');
  assert.match(
    text,
    /^1 machine needs attention.* Updates: pve2 is drained\. .* pve2 drained 0 0 .* pve2: drained since .*proxroll undrain pve2/,
  );
  const refreshed = program.commands.filter(({ command: { argv } }) => argv[0] === 'apt-get' && argv.at(-1) === 'update');
  assert.deepEqual(refreshed.map(({ host }) => host).sort(), ['pve1', 'pve3']);

  await runCommand(program, 'undrain pve2');
  assert.match(await runCommand(program, 'updates'), /^All 3 .*Updates: 3 machines up to date/);
});

test('shows a drained node that is off, and the guest that was shut down for it, as unknown with the reason', async () => {
  const program = await createDrainedProgram('guests.patch: { 200: web }');
  powerOffDrainedNode(program);
  await passHours(program, 1);
  const text = await runCommand(program, 'updates --refresh');
  assert.match(
    text,
    / pve2 unknown unknown unknown .* pve2: drained since .* proxroll undrain pve2 pve2: it is under maintenance; it does not answer/,
  );
  assert.match(text, / ct 200[^:]*: it was shut down for the maintenance of pve2/);
  assert.deepEqual(await readMetrics(program, /update_status.*"pve2"/), [
    'proxroll_update_status{stage="pve",machine="pve2",status="unknown"} 1',
  ]);
});
