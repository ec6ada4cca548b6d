import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatRunLogLines } from '../../src/logging/run-log.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { step, toRunState, untilReboot } from '../report/run-fixtures.ts';

const state = toRunState(untilReboot);

const cases: readonly (readonly [event: RunEvent, ordinary: string, debug: string])[] = [
  [
    { type: 'step.started', step: 'pve/pve2/return', why: 'it is back', remembered: {} },
    'pve2: bringing its guests back',
    'pve/pve2/return: started (it is back)',
  ],
  [
    { type: 'step.started', step: 'guests/ct 110 (dns)/upgrade', why: '1 package pending', remembered: {} },
    'ct 110 (dns): installing updates (1 package pending)',
    'guests/ct 110 (dns)/upgrade: started (1 package pending)',
  ],
  [
    { type: 'step.started', step: 'guests/ct 110 (dns)/shut-down', why: 'shutting down for the rollback', remembered: {} },
    'ct 110 (dns): shutting down for the rollback',
    'guests/ct 110 (dns)/shut-down: started (shutting down for the rollback)',
  ],
  [
    { type: 'step.done', step: 'pve/pve2/manual', how: 'found-done', tookMs: 0, detail: 'the maintenance has ended' },
    'pve2: the maintenance has ended',
    'pve/pve2/manual: found already done (the maintenance has ended)',
  ],
  [
    { type: 'step.started', step: 'pve/pve2/polish', why: 'a later release', remembered: {} },
    'pve2: running step polish (a later release)',
    'pve/pve2/polish: started (a later release)',
  ],
  [
    { type: 'step.retried', step: 'pve/pve2/upgrade', detail: 'dpkg is locked\n' },
    'pve2: installing updates, trying again (dpkg is locked )',
    'pve/pve2/upgrade: trying again (dpkg is locked )',
  ],
  [
    { type: 'step.done', step: 'pve/pve2/reboot', how: 'ran', tookMs: 1000, detail: 'kernel 6.14.8-pve' },
    'pve2: finished rebooting (kernel 6.14.8-pve)',
    'pve/pve2/reboot: done (kernel 6.14.8-pve)',
  ],
  [
    { type: 'step.done', step: 'pve/pve2/upgrade', how: 'found-done', tookMs: 0 },
    'pve2: had already finished installing updates',
    'pve/pve2/upgrade: found already done',
  ],
  [
    {
      type: 'run.paused',
      step: 'pve/pve2/reboot',
      code: 'reboot.deadline',
      headline: 'pve2 is down',
      evidence: 'no answer',
      advice: 'start it',
    },
    'run paused at pve2 [reboot.deadline]: pve2 is down; seen: no answer; next: start it',
    'run paused at pve/pve2/reboot [reboot.deadline]: pve2 is down; seen: no answer; next: start it',
  ],
];

for (const [event, ordinary, debug] of cases)
  test(`logs "${ordinary}", and the step id only with --debug`, () => {
    assert.equal(formatRunLogLines(event, state)[0]?.text, ordinary);
    assert.equal(formatRunLogLines(event, state, true)[0]?.text, debug);
  });

test('the steps of a rollback are not announced as those of an upgrade', () => {
  const rollingBack = { ...state, rollback: { kind: 'kernel', node: 'pve2' } } as unknown as typeof state;
  const [line] = formatRunLogLines({ type: 'steps.planned', wave: 'before:pve2', steps: [step('pve2', 'drain')] }, rollingBack);
  assert.equal(line?.text, 'pve2, before its rollback: drain');
});
