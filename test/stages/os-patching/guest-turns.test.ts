import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { describeVerifiedTurn, readRecentTurns, readTurnsSince } from '../../../src/stages/os-patching/guest-turns.ts';
import { BackupTurn, buildStep, buildTurnEvents, firstRun, secondRun, title, type TurnSpec } from './backup/backup-turn.ts';

const done = ['look', 'vzdump', 'upgrade', 'restart', 'prove'];
const verified = buildTurnEvents({ done, end: {} });
const unchanged = buildTurnEvents({ done: ['look'], waiting: ['upgrade'], end: {} });

async function createHistory(runs: Record<string, readonly RunEvent[] | 'damaged'>): Promise<BackupTurn> {
  const turn = await BackupTurn.create();
  for (const [run, events] of Object.entries(runs)) await turn.addRun(run, events);
  await turn.harness.record(...verified);
  return turn;
}

const readSince = ({ harness, step }: BackupTurn, run = firstRun, asked = step) =>
  harness.drive(readTurnsSince(run, asked, harness.context));

test('describes a turn by its baseline and its backup', async () => {
  const spec = { done, end: {}, baseline: { services: ['jellyfin'] }, volume: 'nas:a', fields: { guestUid: 'a' } };
  assert.deepEqual(await readSince(await createHistory({ [firstRun]: buildTurnEvents(spec) })), [
    {
      run: '20260215-0400-0001',
      guest: { node: 'ct 120 (media)', guestUid: 'a' },
      outcome: 'verified',
      baseline: { services: ['jellyfin'] },
      backup: { storage: 'nas', leftOut: [], node: 'pve2', volume: 'nas:a' },
    },
  ]);
});

const unhealthy = (subject: string) =>
  ({
    type: 'run.finished',
    patched: [],
    left: [],
    unhealthy: ['pve3', subject].map((it) => ({ subject: it, problem: 'it is down' })),
  }) as const;
const otherFailed: RunEvent = { type: 'node.done', node: 'ct 121 (wiki)', packages: 0, rebooted: false, left: [], failed: true };
const giveUpAt = (node: string): readonly RunEvent[] => [
  { type: 'steps.planned', wave: `turn:${node}`, steps: [buildStep('upgrade', { node })] },
  { type: 'step.started', step: buildStep('upgrade', { node }).id, why: '', remembered: {} },
  { type: 'node.done', node, packages: 0, rebooted: false, left: [] },
];

const outcomes: readonly (readonly [what: string, events: readonly RunEvent[], outcome: string])[] = [
  ['installed nothing', unchanged, 'unchanged'],
  ['was given up during its upgrade', [...buildTurnEvents({ done: [], waiting: ['upgrade'] }), ...giveUpAt(title)], 'failed'],
  ['has no end', buildTurnEvents({ done }), 'failed'],
  ['has failed', buildTurnEvents({ done, end: { failed: true } }), 'failed'],
  ['was never verified', buildTurnEvents({ done: ['look', 'upgrade'], waiting: ['prove'], end: {} }), 'failed'],
  ['was unhealthy at the end of the run', [...verified, unhealthy(title)], 'failed'],
  ['left work', buildTurnEvents({ done, end: { left: ['it needs a restart'] } }), 'work-left'],
  ['was verified while another guest failed', [otherFailed, ...verified, unhealthy('ct 121 (wiki)')], 'verified'],
];

for (const [what, events, outcome] of outcomes)
  test(`a turn that ${what} counts as ${outcome}`, async () => {
    const turns = await readSince(await createHistory({ [firstRun]: events }));
    assert.deepEqual(
      turns?.map((turn) => turn.outcome),
      [outcome],
    );
  });

test('reads the turns from the given run on, and not if its journal is gone', async () => {
  const turn = await createHistory({ [firstRun]: verified, '20260216-0400-0000': [], [secondRun]: unchanged });
  const listRuns = async (first: string) => (await readSince(turn, first))?.map(({ run }) => run);
  assert.deepEqual(await listRuns(firstRun), ['20260215-0400-0001', '20260222-0400-0002']);
  assert.deepEqual(await listRuns(secondRun), ['20260222-0400-0002']);
  assert.equal(await listRuns('20260101-0400-0000'), undefined);
});

test('knows no turns if a later journal is damaged', async () => {
  assert.equal(await readSince(await createHistory({ [firstRun]: verified, [secondRun]: 'damaged' })), undefined);
});

test('tells guests apart by name, and by uid if both have one', async () => {
  const turn = await createHistory({ [firstRun]: buildTurnEvents({ done, end: {}, fields: { guestUid: 'a' } }), [secondRun]: verified });
  const counts = [];
  for (const fields of [{}, { guestUid: 'a' }, { guestUid: 'b' }, { node: 'ct 120 (wiki)' }])
    counts.push((await readSince(turn, firstRun, buildStep('look', fields)))?.length);
  assert.deepEqual(counts, [2, 2, 1, 0]);
});

test('the recent turns are those that have changed the guest', async () => {
  const { harness } = await createHistory({ [firstRun]: verified, [secondRun]: unchanged });
  const listRuns = async (node: string) =>
    (await harness.drive(readRecentTurns(buildStep('look', { node }), harness.context))).map(({ run }) => run);
  assert.deepEqual([await listRuns(title), await listRuns('ct 121 (wiki)')], [['20260215-0400-0001'], []]);
});

const remainingWork: RunEvent = { type: 'warned', subject: title, headline: 'h', advice: 'a', isRemainingWork: true };

const currentTurns: readonly (readonly [what: string, spec: TurnSpec, more: readonly RunEvent[], outcome: string])[] = [
  ['has restarted the guest', { done }, [], 'verified'],
  ['has no restart', { done: ['look', 'upgrade', 'prove'] }, [], 'work-left'],
  ['has not made its restart', { done: ['look', 'upgrade'], waiting: ['restart'] }, [], 'work-left'],
  ['reports remaining work', { done }, [remainingWork], 'work-left'],
];

for (const [what, spec, more, outcome] of currentTurns)
  test(`a current turn that ${what} counts as ${outcome}`, async () => {
    const { harness, step } = await BackupTurn.create();
    await harness.record(...buildTurnEvents(spec), ...more);
    assert.equal(describeVerifiedTurn(step, harness.context.state()).outcome, outcome);
  });
