import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UnfinishedRunFacts } from '../../../src/engine/schedules/due-starts.ts';
import { readUnfinishedRunFacts, recordResumeAttempt } from '../../../src/engine/schedules/unfinished-runs.ts';
import { clusterHoldPath } from '../../../src/model/holds-and-freezes/holds-and-freezes.ts';
import { wholeRunSubject } from '../../../src/model/hooks/hook.ts';
import type { RebootStep } from '../../../src/model/plan/step.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { EngineHarness } from '../harness.ts';
import { at, formatTime, ScheduleSite } from './schedule-site.ts';

const config = `windows: sun 04:00-05:00
schedules: { nodes: { schedule: sun 06:00, windows: [sun 06:00-07:00, sun 08:00-09:00] } }`;
const ofNodes = { trigger: 'timer', schedule: { name: 'nodes' } } as const;

async function read(site: ScheduleSite, ...keys: readonly (keyof UnfinishedRunFacts)[]): Promise<readonly unknown[]> {
  return (await site.clock.drive(readUnfinishedRunFacts(site.runtime))).map((facts) => keys.map((key) => facts[key]));
}

test("judges a paused run by its schedule's windows, not by those at the top level", async () => {
  const site = new ScheduleSite(config);
  await site.addRun('window.closed', ofNodes);
  assert.deepEqual(await read(site, 'isWindowOpen', 'resumesAtMs'), [[false, at('06:00')]]);
  await site.advanceTo('06:30');
  assert.deepEqual(await read(site, 'isWindowOpen', 'resumesAtMs'), [[true, at('06:00')]]);
  await site.advanceTo('07:30');
  assert.deepEqual(await read(site, 'isWindowOpen', 'resumesAtMs'), [[false, at('08:00')]]);
});

test('tries a run once in each window, and ignores an attempt that is dated in the future', async () => {
  const site = new ScheduleSite(config);
  const run = await site.addRun('window.closed', ofNodes);
  await site.advanceTo('06:30');
  await site.clock.drive(recordResumeAttempt(site.runtime.ports, run));
  assert.deepEqual(await read(site, 'resumesAtMs'), [[at('08:00')]]);
  site.files.set(`runs/${run}/resume-attempt`, `${at('08:30')}\n`);
  assert.deepEqual(await read(site, 'resumesAtMs'), [[at('06:00')]]);
});

test('sets no time for a run whose windows have been removed', async () => {
  const site = new ScheduleSite('');
  await site.addRun('window.closed');
  assert.deepEqual(await read(site, 'resumesAtMs', 'schedule', 'isStartedByTimer'), [[Infinity, 'default', false]]);
});

for (const state of ['asked', 'interrupted'] as const)
  test(`a run in the state "${state}" waits for no window and lets nothing pass`, async () => {
    const site = new ScheduleSite(config);
    await site.addRun(state, ofNodes);
    assert.deepEqual(await read(site, 'resumesAtMs', 'letsOthersPass', 'isStartedByTimer'), [[undefined, false, true]]);
  });

for (const [what, path, text] of [
  ['a cancellation', 'control', 'cancel\n'],
  ['stored options', 'request.env', 'PROXROLL_ARGS=--now\n'],
] as const)
  test(`only the newest run holds up the schedules because of ${what}`, async () => {
    const site = new ScheduleSite(config);
    const [older, newest] = [await site.addRun('window.closed', ofNodes), await site.addRun('window.closed')];
    assert.deepEqual(await read(site, 'letsOthersPass'), [[true], [true]]);
    site.files.set(path, text);
    assert.deepEqual(await read(site, 'run', 'letsOthersPass'), [
      [newest, false],
      [older, true],
    ]);
  });

test('a run that waits for its window holds up only its own schedule', async () => {
  const site = new ScheduleSite(`schedule: sun 04:00\n${config}`);
  await site.addRun('window.closed', ofNodes);
  assert.deepEqual(await read(site, 'heldSchedules', 'waitsForOtherRun'), [[['nodes'], false]]);
});

const minuteMs = 60_000;

interface LateNode {
  readonly isBack?: boolean;
  readonly trigger?: 'timer' | 'person';
  readonly config?: object;
  readonly events?: readonly RunEvent[];
}

/** The run has paused at 04:00, because pve2 has not returned from its reboot in time. */
async function pauseForLateNode({
  isBack = true,
  trigger = 'timer',
  config: settings = {},
  events = [],
}: LateNode = {}): Promise<EngineHarness> {
  const harness = await EngineHarness.create({ began: trigger === 'timer' ? { trigger } : {}, config: { time_zone: 'UTC', ...settings } });
  const step: RebootStep = { id: 'pve2/reboot', kind: 'reboot', machine: 'pve2', why: '' };
  await harness.record(...events);
  await harness.startStep(step, isBack ? { bootId: '00000000-0000-4000-8000-000000000000' } : {});
  await harness.record({ type: 'run.paused', code: 'reboot.deadline', step: step.id, headline: '', evidence: '', advice: '' });
  return harness;
}

async function describeLateResume(harness: EngineHarness): Promise<string> {
  const [facts] = await harness.drive(readUnfinishedRunFacts(harness.runtime));
  return facts?.pollsAtMs === undefined ? (facts?.lateResume ?? 'waits') : `polls at ${formatTime(facts.pollsAtMs)}`;
}

test('polls a late node, and continues at once when it is back unless it has just tried', async () => {
  assert.equal(await describeLateResume(await pauseForLateNode({ isBack: false })), 'polls at 04:10');
  const harness = await pauseForLateNode();
  await harness.advance(10 * minuteMs);
  assert.equal(await describeLateResume(harness), 'now');
  await harness.drive(recordResumeAttempt(harness.runtime.ports, '20260301-0400-0a84'));
  await harness.advance(minuteMs);
  assert.equal(await describeLateResume(harness), 'with-schedule');
});

test("continues neither a person's run nor one on hold for a late node", async () => {
  assert.equal(await describeLateResume(await pauseForLateNode({ trigger: 'person' })), 'waits');
  const held = await pauseForLateNode();
  held.world.node('pve1').files.set(clusterHoldPath, 'moving house\n');
  assert.equal(await describeLateResume(held), 'waits');
});

const hook = { type: 'hook.started', hook: 'flush', phase: 'before', command: ['/bin/flush'], timeoutMs: 1000 } as const;
const nodeHook: RunEvent = { ...hook, subject: { kind: 'node', title: 'pve2', name: 'pve2', turn: 'pve2' } };
for (const [what, events, expected] of [
  ['only a hook of a node', [nodeHook], 'now'],
  ['a hook of the whole run', [{ ...hook, subject: wholeRunSubject }, nodeHook], 'waits'],
] as const)
  test(`outside its windows, a run with ${what} ${expected === 'now' ? 'continues' : 'waits'} once its node is back`, async () =>
    assert.equal(await describeLateResume(await pauseForLateNode({ config: { windows: ['sat 04:00-05:00'] }, events })), expected));
