import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listUnverifiedNodes } from '../../../src/engine/outcome/changed-nodes.ts';
import { parseJournal } from '../../../src/engine/journal/journal.ts';
import { replayJournalEntries } from '../../../src/engine/journal/run-state-reducer.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { readTurn, type TurnState, type UpgradeProgress } from '../../../src/engine/turns/turn-state.ts';
import { judgeTurn } from '../../../src/engine/outcome/turn-result.ts';
import type { NodeHealthBaseline, Step } from '../../../src/model/plan/step.ts';
import type { RunEvent, StepGroupId } from '../../../src/model/run/event.ts';
import { readJournalFixtures } from '../../compatibility/journal-fixtures.ts';
import { buildLimitEvent, buildTurnEnd, obstacle } from '../../stages/pve/rollout/turn-events.ts';

const fixture = readJournalFixtures()[0] ?? assert.fail('there is no journal');
const began = parseJournal(fixture.run, fixture.text).entries[0] ?? assert.fail('the journal is empty');

function replay(events: readonly RunEvent[]): RunState {
  return replayJournalEntries([began, ...events.map((event) => ({ ...began, event }))]) ?? assert.fail('there is no state');
}

const drain = { id: 'pve/pve2/drain', kind: 'drain', machine: 'pve2' } as Step;
const upgrade = { id: 'pve/pve2/upgrade', kind: 'upgrade', machine: 'pve2' } as Step;
const reboot = { id: 'pve/pve2/reboot', kind: 'reboot', machine: 'pve2' } as Step;
const nasUpgrade = { id: 'machines/nas/upgrade', kind: 'machines:dnf-upgrade', machine: 'nas' } as Step;

const plan = (wave: StepGroupId, ...steps: readonly Step[]): RunEvent => ({ type: 'steps.planned', wave, steps });
const start = ({ id }: Step): RunEvent => ({ type: 'step.started', step: id, why: '', remembered: {} });
const end = ({ id }: Step): RunEvent => ({ type: 'step.done', step: id, how: 'ran', tookMs: 0 });
const holdBack = ({ id }: Step): RunEvent => ({ type: 'run.paused', code: 'check.blocked', step: id, ...obstacle });
const resume = { type: 'run.resumed' } as RunEvent;
const limit = buildLimitEvent('reboot');

const planned = plan('before:pve2', drain, upgrade);
const running = [planned, end(drain), start(upgrade)];
const repeated = [...running, resume, plan('again:pve2', upgrade)];
const heldAfterCrash = [...running, resume, holdBack(upgrade)];
const skipped = [...repeated, buildTurnEnd('pve2', { packages: 0, left: ['excluded by patch: false'] })];
const finishing = [...running, end(upgrade), plan('after:pve2', reboot)];
const nasRunning = [plan('turn:nas', nasUpgrade), start(nasUpgrade)];

const cases: readonly (readonly [string, readonly RunEvent[], TurnState['phase'], UpgradeProgress, string?])[] = [
  ["another machine's steps", nasRunning, 'unplanned', 'untouched'],
  ['planning', [planned], 'planned', 'untouched'],
  ['planning no steps', [plan('before:pve2')], 'preparing', 'untouched'],
  ['the start of the drain', [planned, start(drain)], 'preparing', 'untouched'],
  ['the start of the upgrade', running, 'upgrading', 'running'],
  ['two refusals of the upgrade', [...running, holdBack(upgrade), resume, holdBack(upgrade)], 'upgrading', 'untouched'],
  ['a crash and a refusal', heldAfterCrash, 'upgrading', 'interrupted'],
  ['a crash without effect', [...running, resume, { type: 'step.abandoned', step: upgrade.id, effect: 'none' }], 'upgrading', 'untouched'],
  ['planning a second attempt', repeated, 'preparing', 'interrupted'],
  ['a refusal of the second attempt', [...repeated, start(upgrade), holdBack(upgrade)], 'upgrading', 'interrupted'],
  ['planning again without the upgrade', [...repeated, plan('before:pve2', drain)], 'planned', 'interrupted'],
  ['skipping the second attempt', skipped, 'ended', 'interrupted'],
  ['the upgrade and a limit', [...running, end(upgrade), limit], 'upgrading', 'done'],
  ['planning the reboot', finishing, 'finishing', 'done'],
  ['a limit before the upgrade', [planned, end(drain), limit], 'drain-given-up', 'untouched'],
  ['a limit before the reboot', [...finishing, limit], 'reboot-given-up', 'done'],
  ['planning without the reboot', [...finishing, limit, plan('after:pve2')], 'finishing', 'done'],
  ['a limit on all nodes', [planned, buildLimitEvent('all')], 'stopped', 'untouched'],
  ['the start of the upgrade', nasRunning, 'upgrading', 'running', 'nas'],
  ['a failed upgrade', [...nasRunning, plan('undo:nas')], 'undoing', 'interrupted', 'nas'],
];
for (const [what, events, phase, progress, machine = 'pve2'] of cases)
  test(`after ${what}, the turn of ${machine} is ${phase} and its upgrade is ${progress}`, () => {
    const turn = readTurn(replay(events), machine);
    assert.deepEqual([turn.phase, turn.upgrade], [phase, progress]);
  });

test("a node's baseline is that of its first wave", () => {
  const before = { kernel: '6.14.8-2-pve' } as NodeHealthBaseline;
  const state = replay([{ type: 'steps.planned', wave: 'before:pve2', steps: [], before }, plan('after:pve2', reboot)]);
  assert.deepEqual(readTurn(state, 'pve2').baseline, { kernel: '6.14.8-2-pve' });
});

test('a machine with an interrupted upgrade counts as damaged until it is verified', () => {
  for (const events of [repeated, heldAfterCrash, skipped]) assert.deepEqual(listUnverifiedNodes(replay(events)), ['pve2']);
  assert.equal(judgeTurn('nas', replay([...nasRunning, resume, holdBack(nasUpgrade)])), 'damaged');
});
