import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addUnservedStart, listRetries, readCompletedMachines, settleUnservedStarts } from '../../../src/engine/schedules/retries.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { at, ScheduleSite } from './schedule-site.ts';
import {
  approval,
  byTimer,
  cancelled,
  createSite,
  describeRetry,
  endTurn,
  finished,
  postponed,
  reason,
  threeWindows,
  type StoredRun,
} from './stored-runs.ts';

const planNodes = (...nodes: readonly string[]): RunEvent => ({
  type: 'plan.made',
  plan: buildTestPlan({ nodePlans: nodes.map((node) => buildTestNodePlan({ node })) }),
});
const patchByHand = (time: string, ...only: readonly string[]): StoredRun => [
  time,
  { only },
  [planNodes(...only), ...only.map((node) => endTurn(node)), finished],
];
const halfDone: StoredRun = ['06:01', byTimer, [planNodes('pve1', 'pve2', 'pve3'), endTurn('pve3'), postponed]];
const missedStart: RunEvent = { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test', hasMissedStart: true };

function skipNode(time: string, notBefore: string, ...turns: readonly RunEvent[]): StoredRun {
  const limit = { ...reason, nodes: ['pve2'], skips: 'node', notBeforeMs: at(notBefore) } as const;
  const plan = buildTestPlan({ nodePlans: [], skippedMachines: [{ subject: 'pve2', why: 'it is stuck' }] });
  return [time, byTimer, [{ type: 'warned', subject: 'pve2', ...reason, limit }, { type: 'plan.made', plan }, ...turns, finished]];
}

const cases: readonly (readonly [string, readonly StoredRun[], string, string?])[] = [
  ['no run', [], '08:00'],
  ['an unfinished run', [['06:01', byTimer, []]], 'waiting'],
  ['a finished run', [['06:01', byTimer, [missedStart, finished]]], 'settled'],
  ['a refused run', [['06:01', byTimer, [{ ...cancelled, refused: 'no' }]]], '08:00'],
  ['a postponed run', [halfDone], '08:00 without pve3'],
  ['a run that was postponed in the last window', [['10:30', byTimer, [postponed]]], 'waiting'],
  ['a limit that outlasts a window', [skipNode('06:01', '08:30')], '10:00'],
  ['a repair of one node', [halfDone, patchByHand('07:00', 'pve1')], '08:00 without pve1,pve3'],
  ['a repair of the remaining nodes', [halfDone, patchByHand('07:00', 'pve1', 'pve2')], 'settled'],
  ['a manual run of everything', [patchByHand('07:00')], 'settled'],
  ['a run of another schedule', [['07:00', { schedule: { name: 'other' } }, [planNodes(), finished]]], '08:00'],
  ['only earlier runs', [['05:00', byTimer, halfDone[2]], patchByHand('05:10'), patchByHand('05:20', 'pve1')], '08:00'],
  ['an upgrade by hand of a node that it was to reboot', [patchByHand('07:00', 'pve1')], '08:00', `${threeWindows}\nupgrade: none`],
  ['no run and no windows', [], 'waiting', 'schedule: sun 06:00'],
  ['no run, and a start in the next window', [], 'waiting', threeWindows.replace('sun 06:00\n', '[sun 06:00, sun 07:30, sun 08:30]\n')],
  ['no run, and a start between the windows', [], '08:00', threeWindows.replace('sun 06:00\n', '[sun 06:00, sun 07:30]\n')],
];
for (const [what, runs, expected, config] of cases)
  test(`the retry of a start with ${what} is: ${expected}`, async () =>
    assert.equal(await describeRetry(await createSite(runs, config)), expected));

test('a retry that has begun no run leaves the same machines due', async () => {
  assert.equal(await describeRetry(await createSite([halfDone]), '08:00'), '10:00 without pve3');
});

for (const [what, events, expected] of [
  ['has missed it', [missedStart, finished], '10:00'],
  ['has missed it and is cancelled', [missedStart, cancelled], 'settled'],
  ['has served it', [finished], 'settled'],
] as const)
  test(`the retry of a start is ${expected} if an older run ${what}`, async () => {
    const site = await createSite([]);
    await site.addEvents('08:30', await site.addRun('asked', byTimer), events);
    assert.deepEqual([await describeRetry(site), site.files.has('approved.json')], [expected, false]);
  });

for (const [time, expected] of [
  ['05:00', '08:00'],
  ['06:00', 'settled'],
] as const)
  test(`after a damaged journal from ${time}, the retry is ${expected}`, async () => {
    const site = await createSite([]);
    site.damageJournal(await site.addJournal(time, byTimer, halfDone[2]));
    assert.equal(await describeRetry(site), expected);
  });

const approvals: readonly (readonly [string, readonly StoredRun[], string, boolean])[] = [
  ['a start without a run', [], threeWindows, false],
  ['a run that is postponed in the last window', [['10:30', byTimer, [postponed]]], threeWindows, true],
  ['a skipped node with a retry', [skipNode('06:01', '06:00')], threeWindows, true],
  ['a skipped node in the last retry', [skipNode('10:01', '06:00')], threeWindows, false],
  ['a run without retries that has skipped everything', [skipNode('06:01', '06:00')], 'schedule: sun 06:00', true],
  ['a run without retries that has patched a node', [skipNode('06:01', '06:00', endTurn('pve1'))], 'schedule: sun 06:00', false],
];
for (const [what, runs, config, isKept] of approvals)
  test(`the used approval is ${isKept ? 'restored' : 'deleted'} after ${what}`, async () => {
    const site = await createSite(runs, `${config}\ntimer: approved-plans`);
    assert.deepEqual([(await describeRetry(site)) !== 'settled', site.files.has('approved.json')], [isKept, isKept]);
  });

test('an approval that was never used covers the retry', async () => {
  const site = await createSite([], `${threeWindows}\ntimer: approved-plans`);
  site.files.set('approved.json', JSON.stringify(approval));
  assert.equal(await describeRetry(site), '08:00');
});

test('a queued retry is not listed again, and is dropped once its work is done', async () => {
  const site = await createSite([]);
  const {
    ports: { store },
    config,
  } = site.runtime;
  const other = { name: 'other', dueAtMs: 0 };
  const queue = {
    waiting: [other, { name: 'default', dueAtMs: 0, isRetry: true }],
    unserved: ['removed', 'default'].map((name) => ({ name, triedAtMs: at('06:00') })),
  } as const;
  assert.deepEqual(
    [await listRetries(store, config, queue), (await listRetries(store, config, { ...queue, waiting: [other] })).length],
    [[], 1],
  );
  await site.addJournal(...patchByHand('07:00'));
  assert.deepEqual((await site.clock.drive(settleUnservedStarts(store, config, queue))).waiting, [other]);
  for (const stored of [queue, { waiting: [] }]) assert.deepEqual(await readCompletedMachines(store, config, stored, 'default'), []);
});

test('a start outside the windows, or of a removed schedule, leaves nothing due', () => {
  const { config } = new ScheduleSite(threeWindows).runtime;
  for (const name of ['default', 'removed'])
    assert.deepEqual(addUnservedStart({ waiting: [] }, { name, dueAtMs: at('07:30') }, config, 0), { waiting: [] });
});
