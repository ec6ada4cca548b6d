import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Step } from '../../src/model/plan/step.ts';
import { explainError } from '../../src/cli/errors/error-messages.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { formatRevertCommand } from '../../src/model/run/temporary-change.ts';
import { getJournalPath, parseJournal } from '../../src/engine/journal/journal.ts';
import { isRunOver } from '../../src/engine/journal/run-state.ts';
import { hasHaDrain, playScenario, readJournalFixtures, startWithJournal } from './journal-fixtures.ts';

const fixtures = readJournalFixtures();
const unfinished = fixtures.filter(({ state }) => !isRunOver(state));

test('has journals of finished runs, paused runs and runs interrupted in every long step', () => {
  const phases = new Set(fixtures.map(({ state }) => state.phase));
  assert.deepEqual([...phases].sort(), ['abandoned', 'finished', 'paused', 'running']);
  const inFlight = new Set(
    fixtures.flatMap(({ state }) => [...state.steps.values()].flatMap(({ step, status }) => (status === 'in-flight' ? [step.kind] : []))),
  );
  for (const kind of ['fetch', 'drain', 'upgrade', 'reboot', 'rejoin', 'return'] as const) assert.ok(inFlight.has(kind), kind);
  const torn = fixtures.filter(({ text }) => !text.endsWith('\n'));
  assert.ok(torn.length > 0);
  const temporaryChanges = new Set(fixtures.flatMap(({ state }) => state.temporaryChanges.map(({ kind }) => kind)));
  assert.deepEqual([...temporaryChanges].sort(), [
    'autostart-off',
    'closed',
    'guard',
    'guest-moved',
    'guest-stopped',
    'ha-maintenance',
    'ha-moved',
    'ha-stopped',
    'hook',
    'lrm-blocked',
    'noout',
    'silence',
  ]);
});

/** Caches how many processes the current code needs for each scenario. */
const processCountByScenario = new Map<string, number>();

for (const { title, scenario, yaml, text, run, state } of unfinished.filter((one) => one.state.isCancelOnly !== true))
  test(`${title}: resumes the journal and ends as the scenario expects`, async () => {
    const lives =
      processCountByScenario.get(yaml) ??
      (await playScenario(scenario, hasHaDrain(state) ? { life: Infinity, run, text } : undefined)).lives;
    processCountByScenario.set(yaml, lives);
    const { rehearsal, journals } = await playScenario(scenario, { life: lives, run, text });
    // The current code logged its own events before the old journal replaced them.
    assert.deepEqual(
      rehearsal.problems.filter((text) => !/was logged, but is missing from the journal on disk$/.test(text)),
      [],
    );
    const whole = text.slice(0, text.lastIndexOf('\n') + 1);
    const now = journals.get(run) ?? '';
    assert.equal(now.slice(0, whole.length), whole, 'what the old release wrote must stay');
    assert.ok(now.length > whole.length, 'and today’s must go on behind it');
  });

/** In these scenarios the node is away or lacks a storage, so its guests cannot go back. */
const brokenNodePattern = /without-a-storage|whose-node-is-away|keeps-its-baseline/;

for (const { title, scenario, yaml, text, run, state } of unfinished.filter((one) => one.state.isCancelOnly === true))
  test(`${title}: cancels the journal, which undoes its temporary changes`, async () => {
    const lives =
      processCountByScenario.get(yaml) ??
      (await playScenario(scenario, hasHaDrain(state) ? { life: Infinity, run, text } : undefined)).lives;
    processCountByScenario.set(yaml, lives);
    const { journals } = await playScenario(scenario, { life: lives, run, text });
    const now = journals.get(run) ?? '';
    assert.ok(now.startsWith(text.slice(0, text.lastIndexOf('\n') + 1)), 'what the old release wrote must stay');
    const { phase, temporaryChanges, steps } = parseJournal(run, now).state;
    const isNewUpgrade = ({ step, status }: { readonly step: Step; readonly status: string }): boolean =>
      /upgrade$/.test(step.kind) && status !== 'waiting' && (state.steps.get(step.id)?.status ?? 'waiting') === 'waiting';
    const left = temporaryChanges.filter(({ kind }) => kind !== 'guest-moved' || !brokenNodePattern.test(title));
    assert.deepEqual([phase, left, [...steps.values()].filter(isNewUpgrade)], ['abandoned', [], []]);
  });

for (const { title, text, run } of fixtures.filter(({ state }) => isRunOver(state)))
  test(`${title}: leaves a finished run unchanged and starts the next one`, async () => {
    const { rehearsal, files } = await startWithJournal(run, text);
    assert.deepEqual([rehearsal.ending.kind, rehearsal.problems], ['finished', []]);
    assert.equal(files.get(getJournalPath(run)), text);
  });

/** Each entry is a way to damage a journal, with the error that the next start must report. */
const damages: readonly [what: string, damage: (lines: string[]) => string[], says: RegExp][] = [
  [
    'written by a later release',
    (lines) => [...lines, '{"v":7,"seq":0,"at":0,"before":"","event":{}}'],
    /has version 7.*resume it with the release that wrote it/,
  ],
  [
    'with a line changed',
    (lines) => lines.map((line, at) => (at === 2 ? line.replace('"at":1', '"at":2') : line)),
    /does not follow the line before it/,
  ],
  ['with a line missing', (lines) => lines.filter((_line, at) => at !== 3), /line 4 does not follow the line before it/],
  ['with rubbish in the middle', (lines) => lines.map((line, at) => (at === 4 ? line.slice(0, 20) : line)), /line 5 is not JSON/],
];
const [example] = unfinished.filter(({ state }) => state.temporaryChanges.length > 0 && state.isCancelOnly !== true);
for (const [what, damage, says] of damages)
  test(`rejects a journal ${what} before changing anything, and explains what to do`, async () => {
    assert.ok(example !== undefined);
    const text = `${damage(example.text.trimEnd().split('\n')).join('\n')}\n`;
    const { rehearsal, files } = await startWithJournal(example.run, text);
    assert.equal(rehearsal.ending.kind, 'failed');
    assert.match('why' in rehearsal.ending ? rehearsal.ending.why : '', says);
    assert.deepEqual([rehearsal.calls, files.get(getJournalPath(example.run))], [0, text]);
    const explanation = explainError(catchParseError(example.run, text));
    for (const temporaryChange of example.state.temporaryChanges)
      if (text.startsWith(example.text.trimEnd()))
        assert.ok(String(explanation.advice).includes(String(formatRevertCommand(temporaryChange))));
    assert.match(String(explanation.advice), new RegExp(`runs/${example.run}`));
    assert.equal(explanation.exit, Exit.blocked);
  });

const unknownEntries: readonly [what: string, change: (event: Record<string, unknown>) => object, says: RegExp][] = [
  ['an event', () => ({ type: 'cluster.upgraded', node: 'pve2' }), /unknown event cluster\.upgraded/],
  [
    'a step',
    (event) => ({ ...event, steps: [{ id: 'pve/pve2/transmute', kind: 'transmute', machine: 'pve2', why: '' }] }),
    /the run includes step pve\/pve2\/transmute, but this release of proxroll does not support transmute steps; resume it with release 0\.1\.0/,
  ],
];
for (const [what, change, says] of unknownEntries)
  test(`rejects a valid journal with ${what} from a later release before changing anything`, async () => {
    const planned = example?.text.split('\n').findIndex((line) => line.includes('"steps.planned"')) ?? -1;
    assert.ok(example !== undefined && planned > 0);
    const { rehearsal } = await startWithJournal(example.run, rewriteEvent(example.text, planned, change));
    assert.equal(rehearsal.ending.kind, 'failed');
    assert.match('why' in rehearsal.ending ? rehearsal.ending.why : '', says);
    assert.equal(rehearsal.calls, 0);
  });

/** Returns the journal up to this line, with that line's event changed and the hash chain still valid. */
function rewriteEvent(text: string, at: number, change: (event: Record<string, unknown>) => object): string {
  const lines = text.split('\n').slice(0, at + 1);
  const line = JSON.parse(lines[at] ?? '') as { event: Record<string, unknown> };
  lines[at] = JSON.stringify({ ...line, event: change(line.event) });
  return `${lines.join('\n')}\n`;
}

function catchParseError(run: string, text: string): unknown {
  try {
    parseJournal(run, text);
    return undefined;
  } catch (error) {
    return error;
  }
}
