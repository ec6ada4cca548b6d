import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseProblemLine, splitIntoChoices } from '../../../sim/operator/advice.ts';
import { applySettingEdit, listSettingEdits } from '../../../sim/operator/settings.ts';
import { listRecurringPauses } from '../../../sim/operator/verdict.ts';

test('reads a pause, a blocker and an error from their log lines', () => {
  assert.deepEqual(parseProblemLine('run paused at guests/ct 201 (wiki)/prove [asked]: a: b; c; seen: d; e; next: f; g'), {
    kind: 'pause',
    code: 'asked',
    step: 'guests/ct 201 (wiki)/prove',
    headline: 'a: b; c',
    evidence: 'd; e',
    advice: 'f; g',
  });
  assert.deepEqual(parseProblemLine('blocker: no plan is approved [approval]; next: approve one'), {
    kind: 'blocker',
    code: 'approval',
    step: '',
    headline: 'no plan is approved',
    evidence: '',
    advice: 'approve one',
  });
  assert.equal(parseProblemLine('ended with an error: no space left')?.headline, 'no space left');
  assert.equal(parseProblemLine('warning: pve-guests is not running [services]; next: start it'), undefined);
});

test('splits advice into choices, options and instructions', () => {
  assert.deepEqual(splitIntoChoices('look, then act, or set it (a: 1; b: 2); on pve1: c; then: proxroll resume; to give up: d'), [
    [['look', 'act'], ['set it (a: 1; b: 2)']],
    [['on pve1: c'], ['to give up: d']],
  ]);
});

test('finds each way in which advice names a setting', () => {
  const edits = (text: string) => listSettingEdits(text).map((edit) => (edit.kind === 'set' ? [edit.path.join('/'), edit.value] : []));
  assert.deepEqual(edits('let them stop (guests.policy.101: shutdown; guests.policy.tag:db: leave)'), [
    ['guests/policy/101', 'shutdown'],
    ['guests/policy/tag:db', 'leave'],
  ]);
  assert.deepEqual(edits('set "accept_quorum_loss: true"'), [['accept_quorum_loss', true]]);
  assert.deepEqual(edits('change guests.policy.101 to migrate'), [['guests/policy/101', 'migrate']]);
  assert.deepEqual(edits('remove nodes.pve1.receive_guests'), [['nodes/pve1/receive_guests', undefined]]);
  assert.deepEqual(edits('free space (logs: journalctl), and remove hooks from the file'), []);
});

test('edits a setting that the file has under its old name', () => {
  const edited = applySettingEdit({ guests: { policy: { 101: 'block', 102: 'leave' } } }, ['guests', 'policy', '101'], 'shutdown');
  assert.deepEqual(edited, { guests: { policy: { 101: 'shutdown', 102: 'leave' } } });
});

test('blames the advice only for a pause that comes back unchanged after the faults have healed', () => {
  const pause = (evidence = 'it is down') => ({ kind: 'pause', code: 'c', step: 's', headline: 'h', evidence, advice: 'wait' }) as const;
  const attempts = [10, 20].map((atMs) => ({ problem: pause(), atMs, followed: [], failures: [] }));
  assert.deepEqual(listRecurringPauses(attempts, [pause()], 5), ['the advice does not help: [c] h; seen: it is down; next: wait']);
  assert.deepEqual(listRecurringPauses(attempts, [pause()], 15), []);
  assert.deepEqual(listRecurringPauses(attempts, [pause('it is starting')], 5), []);
  assert.deepEqual(listRecurringPauses(attempts, [{ ...pause(), step: 'of the next node' }], 5), []);
  assert.deepEqual(listRecurringPauses(attempts, [], 5), []);
  const refused = (lock: string) => attempts.map((attempt) => ({ ...attempt, failures: [`qm start 201 failed: VM is locked (${lock})`] }));
  assert.deepEqual(listRecurringPauses(refused('backup'), [pause()], 5), []);
  assert.equal(listRecurringPauses(refused('snapshot'), [pause()], 5).length, 1);
});
