import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeLimit } from '../../../../../src/model/run/node-limit.ts';
import {
  decideFailureResponse,
  type FailureResponse,
  type TurnFailure,
} from '../../../../../src/stages/pve/rollout/failures/failure-response.ts';

const nodeLimit: NodeLimit = { nodes: ['pve2'], skips: 'reboot', headline: '', evidence: '', advice: '' };
const clusterLimit: NodeLimit = { ...nodeLimit, skips: 'all' };
const failedDrain: TurnFailure = {
  code: 'drain.refused',
  upgrade: 'untouched',
  hasRebootBegun: false,
  isVerified: false,
  isRebootImminent: false,
  isConsumerHeld: false,
  isTimerRun: false,
  isRunForThisNode: false,
  isHarmless: false,
  nodesLeftToAbandon: 1,
  nodeLimit,
  clusterLimit: undefined,
};
const timer = { isTimerRun: true, isHarmless: true } as const;
const hook = { ...timer, code: 'hook.failed' } as const;
const blocker = { ...timer, code: 'check.blocked', nodeLimit: undefined, clusterLimit } as const;

const cases: readonly (readonly [string, Partial<TurnFailure>, FailureResponse['kind']])[] = [
  ["the timer's failed drain", timer, 'limit'],
  ["the timer's failed drain after a person's resume", { isTimerRun: true }, 'limit'],
  ["the timer's failed drain after the upgrade", { ...timer, upgrade: 'done' }, 'limit'],
  ["the timer's failed drain during the upgrade", { isTimerRun: true, upgrade: 'running' }, 'pause'],
  ["the timer's failed drain after an interrupted upgrade", { isTimerRun: true, upgrade: 'interrupted' }, 'pause'],
  ["the timer's failed drain without a stricter limit", { ...timer, nodeLimit: undefined }, 'abandon'],
  ["the timer's failed drain while a guest waits for its storage", { ...timer, isConsumerHeld: true }, 'postpone'],
  ['a failed hook', hook, 'limit'],
  ['a failed kernel trial after possible damage', { isTimerRun: true, code: 'trial.failed' }, 'pause'],
  ['a failed hook right before the reboot', { ...hook, isRebootImminent: true }, 'postpone'],
  ['a failed hook in the reboot step', { ...hook, hasRebootBegun: true }, 'postpone'],
  ['a blocker of one node', { ...blocker, nodeLimit }, 'limit'],
  ['a blocker of all nodes', blocker, 'stop-nodes'],
  ['a blocker of all machines', { ...blocker, clusterLimit: undefined }, 'postpone'],
  ['a blocker right before the reboot', { ...blocker, isRebootImminent: true }, 'postpone'],
  ['a blocker after the verification', { ...blocker, isVerified: true }, 'postpone'],
  ['a blocker after possible damage', { ...blocker, isHarmless: false }, 'pause'],
  ["a person's failed drain", {}, 'abandon'],
  ['one failed drain too many', { nodesLeftToAbandon: 0 }, 'pause'],
  ['the failed drain of a rollback', { isRunForThisNode: true }, 'pause'],
  ['the failed drain of an upgraded node', { upgrade: 'done' }, 'pause'],
  ['a failed drain while a guest waits for its storage', { isConsumerHeld: true }, 'pause'],
  ['a silent host', { code: 'host.silent' }, 'pause'],
];
for (const [what, facts, expected] of cases)
  test(`the response to ${what} is ${expected}`, () => {
    assert.equal(decideFailureResponse({ ...failedDrain, ...facts }).kind, expected);
  });
