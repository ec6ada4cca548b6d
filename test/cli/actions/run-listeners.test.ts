import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createNotificationListener } from '../../../src/cli/actions/run-listeners.ts';
import type { NodeFacts } from '../../../src/model/cluster/node.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { formatPlainTextBody, formatNotificationSubject, type NotificationMessage } from '../../../src/model/notifications/message.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { applyJournalEntry } from '../../../src/engine/journal/run-state-reducer.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { node, clusterState } from '../../builders/cluster.ts';
import { toJournalEntries, toRunState, untilPaused, untilReboot, type TimedEvent } from '../../report/run-fixtures.ts';
import type { RunListener } from '../../../src/notifications/run-listener.ts';
import { createAlarmLog } from '../../../src/cli/actions/notifications/alarm-log.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { receiverAcceptsMessage } from '../../../src/model/notifications/receiver.ts';
import type { PauseCode } from '../../../src/model/run/pause.ts';

const pausedThen: readonly TimedEvent[] = [
  ...untilReboot.filter(([seconds]) => seconds <= 20),
  [
    600,
    {
      type: 'run.paused',
      code: 'drain.deadline',
      headline: 'pve2 could not be emptied in time',
      evidence: 'still there: ct 200',
      advice: 'look',
    },
  ],
  [608, { type: 'change.reverted', change: { kind: 'ha-maintenance', node: 'pve2' } }],
];

function alone(addresses: readonly string[]): NodeFacts {
  const { address: _, ...rest } = node('pve1', { facts: { addressesOfName: knownValue(addresses) } });
  return rest;
}

function reporting(
  webAddress = 'auto',
  hasPage = false,
): { readonly clock: VirtualClock; readonly outward: RunListener; readonly told: NotificationMessage[] } {
  const clock = new VirtualClock();
  const told: NotificationMessage[] = [];
  const done = () => Promise.resolve();
  const notifier = { notify: (message: NotificationMessage) => told.push(message) > 0, resend: () => undefined, flush: done, close: done };
  const alarms = createAlarmLog(new SimDisk(clock).open(), assert.ifError);
  return { clock, outward: createNotificationListener(notifier, clock, 'pve1', webAddress, hasPage, alarms), told };
}

function hears(outward: RunListener, events: readonly TimedEvent[]): RunState {
  let state: RunState | undefined;
  for (const entry of toJournalEntries(events)) outward.onEvent(entry, (state = applyJournalEntry(state, entry)));
  assert.ok(state !== undefined);
  return state;
}

const pauses = (reported: readonly NotificationMessage[]) => reported.filter(({ kind }) => kind === 'paused').map(formatPlainTextBody);

test('omits temporary changes that are undone on pause from the pause notification', () => {
  const { outward, told } = reporting();
  const state = hears(outward, pausedThen);
  outward.onEnd({ kind: 'paused', state });
  const [text = '', ...more] = pauses(told);
  assert.deepEqual(more, []);
  assert.match(text, /temporary change: vm 101 \(db\)/);
  assert.doesNotMatch(text, /HA maintenance/);
});

const linked: readonly [where: string, webAddress: string, nodes: readonly NodeFacts[], origin: string][] = [
  ['to the address of the own node', 'auto', [node('pve1', { address: '192.0.2.11' })], 'https://192.0.2.11:8006'],
  ['to what the name of a lone node means', 'auto', [alone(['127.0.1.1', '192.0.2.12'])], 'https://192.0.2.12:8006'],
  ['to its name where nothing else is known', 'auto', [alone(['127.0.1.1'])], 'https://pve1:8006'],
  ['where the configuration says', 'https://pve.example.org', [node('pve1', { address: '192.0.2.11' })], 'https://pve.example.org'],
];
for (const [where, webAddress, nodes, origin] of linked)
  test(`links in messages lead ${where}`, () => {
    const { outward, told } = reporting(webAddress);
    outward.onClusterState(clusterState({ ownNode: 'pve1', nodes }));
    const state = hears(outward, pausedThen);
    outward.onEnd({ kind: 'paused', state });
    assert.deepEqual(told.at(-1)?.links, [
      { label: 'What to do', url: `${origin}/pve-docs/proxroll.html#drain.deadline` },
      { label: 'Shell on pve1', url: `${origin}/#v1:0:=node%2Fpve1:4:=jsconsole` },
    ]);
  });

test('links to the page first when it is enabled, using the Proxmox VE host name', () => {
  const { outward, told } = reporting('https://pve.example.org:8006', true);
  hears(outward, pausedThen);
  assert.deepEqual(told[0]?.links?.[0], { label: 'See the run', url: 'https://pve.example.org:8016/' });
});

test('notifies of a pause within a minute, even while an undo is stuck', async () => {
  const { clock, outward, told } = reporting();
  const state = hears(outward, pausedThen.slice(0, -1));
  await clock.pass(60_000);
  assert.match(pauses(told).join(), /temporary change: pve2 is in HA maintenance/);
  outward.onEnd({ kind: 'paused', state });
  assert.equal(pauses(told).length, 1);
});

test('notifies receivers of failed starts that the timer found a paused run, and why it is paused', async () => {
  const { clock, outward, told } = reporting();
  outward.onOperatorNeeded(toRunState(untilPaused), 'timer-start');
  await clock.pass(1000);
  const [message] = told;
  assert.equal(message?.kind, 'blocked');
  assert.equal(formatNotificationSubject(message), 'not started: the last run is paused (homelab)');
  assert.match(
    formatPlainTextBody(message),
    /since .*pve2 has not rejoined the cluster[^]*next: look at the console of pve2, then: proxroll resume/,
  );
});

test('notifies of a pause even when the service then exits with an error', async () => {
  const { clock, outward, told } = reporting();
  hears(outward, pausedThen.slice(0, -1));
  outward.onError(new Error('no space left on device'), true);
  await clock.drive(outward.waitForPending());
  assert.deepEqual(
    told.map(({ kind }) => kind),
    ['started', 'paused', 'failed'],
  );
});

const finishing: TimedEvent = [900, { type: 'run.finished', patched: [], left: [] }];
const resuming: TimedEvent = [700, { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.4.0' }];
const pausing = (code: PauseCode): TimedEvent => [650, { type: 'run.paused', code, headline: 'it waits', evidence: '', advice: '' }];

const audiences: readonly [title: string, events: readonly TimedEvent[], notified: readonly string[]][] = [
  ['never paused', untilReboot, []],
  ['paused on request', [...untilReboot, pausing('asked'), resuming], ['pauses']],
  ['paused for its window', [...untilReboot, pausing('window.closed'), resuming], ['warnings', 'pauses']],
  ['paused for a problem, and later on request', [...pausedThen, resuming, pausing('asked'), resuming], ['warnings', 'errors', 'pauses']],
  ['drained a node', [...untilReboot, pausing('node.drained'), resuming], ['drains']],
];
for (const [title, events, notified] of audiences)
  test(`sends the finish of a run that ${title} to: ${notified.join(', ') || 'no receiver that filters it out'}`, async () => {
    const receivers = {
      warnings: { severity: 'warning', about: [] },
      errors: { severity: 'error', about: [] },
      pauses: { severity: 'info', about: ['paused'] },
      drains: { severity: 'info', about: ['drained'] },
      reboots: { severity: 'info', about: ['reboot'] },
    } as const;
    const { clock, outward, told } = reporting();
    const reverting = toRunState(events).temporaryChanges.map((change): TimedEvent => [800, { type: 'change.reverted', change }]);
    hears(outward, [...events, ...reverting, finishing]);
    await clock.drive(outward.waitForPending());
    const last = told.at(-1) ?? assert.fail();
    assert.deepEqual([last.kind, last.severity, last.runOutcome], ['finished', 'info', 'finished']);
    assert.deepEqual(
      Object.entries(receivers).flatMap(([name, receiver]) => (receiverAcceptsMessage(receiver, last) ? [name] : [])),
      notified,
    );
  });

test('sends a pause that a cancellation overtakes before the cancellation', async () => {
  const { clock, outward, told } = reporting();
  const state = hears(outward, [...pausedThen, [610, { type: 'run.abandoned', outstanding: [] }]]);
  outward.onEnd({ kind: 'abandoned', state });
  await clock.drive(outward.waitForPending());
  assert.deepEqual(
    told.map(({ runOutcome }) => runOutcome).filter((outcome) => outcome !== undefined),
    ['paused', 'cancelled'],
  );
});

test('announces the end of a paused run that is refused when it resumes', async () => {
  const { clock, outward, told } = reporting();
  hears(outward, [...pausedThen, resuming, [710, { type: 'run.abandoned', outstanding: [], refused: 'the cluster is on hold' }]]);
  await clock.drive(outward.waitForPending());
  assert.deepEqual(
    [told.at(-1)?.runOutcome, told.at(-1)?.outcome],
    ['refused', 'refused: the cluster is on hold, temporary changes undone'],
  );
});
