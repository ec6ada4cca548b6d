/** What an urgent push keeps when it is short of room, and what later messages say of a pause. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toReadableNotification } from '../../src/model/notifications/layout.ts';
import type { Paragraph } from '../../src/model/notifications/paragraph.ts';
import type { GuestMove, RunState } from '../../src/engine/journal/run-state.ts';
import { describeEarlierPause, describeLastingPause } from '../../src/notifications/plain/pause.ts';
import { describeResult } from '../../src/notifications/plain/result.ts';
import { toRunState, untilFinished, untilPaused, withIdentities } from '../report/run-fixtures.ts';

const filler = (count: number): string => 'word '.repeat(count).trim();
const action = { text: 'Check the console of pve2, then', command: 'proxroll resume' };
const node: Paragraph = { level: 'urgent', headline: 'pve2 has not come back', details: [`Evidence ${filler(24)}`], advice: [action] };
const other: Paragraph = { level: 'urgent', headline: filler(22) };

const cases: Readonly<Record<string, readonly Paragraph[]>> = {
  'long alternatives': [{ ...node, advice: [action, { text: filler(50), command: 'proxroll rollback pve2' }] }, other],
  'many headlines': [node, other, { ...other }],
  'earlier paragraphs without advice': [other, { ...other }, node],
  'a step that exceeds the limit': [{ ...node, advice: [{ ...action, text: `${filler(60)} ${action.text}` }] }],
};

for (const [title, plain] of Object.entries(cases))
  test(`keeps the first thing to do despite ${title}`, () => {
    const { text } = toReadableNotification(
      { kind: 'paused', severity: 'error', cluster: '', host: 'pve1', atMs: 0, outcome: '', text: '', facts: [], plain },
      'push',
    );
    assert.match(String(text), /Check the console of pve2, then:\n {4}proxroll resume\n/);
    assert.doesNotMatch(String(text), /Evidence/);
  });

const pausedRun = withIdentities<RunState>({
  ...toRunState(untilPaused),
  temporaryChanges: [{ kind: 'guest-stopped', guest: 'lxc', vmid: 111, title: 'ct 111 (dns)', home: 'pve2' }],
  guests: [{ vmid: 111, how: 'shutdown', end: 'arrived' } as GuestMove],
});

test('the reminder of a pause names the guests that are down', () => {
  assert.equal(describeLastingPause(pausedRun, 0, true).details?.at(-1), 'As far as proxroll knows, dns is down.');
});

test('a result gives no all-clear while another run waits for a person', () => {
  const text = JSON.stringify(describeResult({ ...toRunState(untilFinished), warnings: [] }, [], [describeEarlierPause(pausedRun)]));
  assert.match(text, /An earlier run is still paused.*dns is down/);
  assert.doesNotMatch(text, /do nothing/);
});
