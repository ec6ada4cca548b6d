import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Rollback } from '../../../../src/model/run/rollback.ts';
import { createPreflightContext, type FindingWithoutCheckName } from '../../../../src/stages/pve/checks/check-context.ts';
import { preflightChecks } from '../../../../src/stages/pve/checks/preflight.ts';
import { runCheckForRollback } from '../../../../src/stages/pve/checks/rollback-checks.ts';
import { clusterState, config } from '../../../builders.ts';

const context = createPreflightContext(clusterState(), config(), { when: 'start' });
const ofKernel: Rollback = { kind: 'kernel', node: 'pve2', from: '2-pve', to: '1-pve', rejects: [] };
const ofPackage: Rollback = { kind: 'package', node: 'pve2', name: 'a', from: '2', to: '1', chosen: ['a=1'], rejects: [] };
const blocker: FindingWithoutCheckName = { severity: 'blocker', subject: 'pve2', headline: 'it is broken', evidence: 'e', advice: 'a' };

/** Lists the checks whose finding a rollback turns into this severity, or drops. */
function listChecks(rollback: Rollback, finding: Partial<FindingWithoutCheckName>, severity: string | undefined): readonly string[] {
  return preflightChecks
    .map(([name]) => name)
    .filter((name) => runCheckForRollback(name, () => ({ ...blocker, ...finding }), context, rollback)[0]?.severity === severity)
    .sort();
}

const skipped = [
  'canaries',
  'end-of-support',
  'kernel-pin',
  'kernel-series',
  'lead-node',
  'new-kernel',
  'subscription',
  'unattended-upgrades',
];

test('a rollback of a package skips the checks about updates, and of its packages keeps only what is unknown', () => {
  assert.deepEqual(listChecks(ofPackage, { severity: 'unknown' }, undefined), skipped);
  assert.deepEqual(listChecks(ofPackage, {}, undefined), [...skipped, 'packages'].sort());
});

test('a rollback of a kernel also skips the checks of apt and of the failed kernel', () => {
  const also = ['apt-holds', 'archive-space', 'boot-space', 'failed-kernel', 'packages', 'repositories'];
  assert.deepEqual(listChecks(ofKernel, { severity: 'unknown' }, undefined), [...skipped, ...also].sort());
});

test('damaged services and storages are only warnings, but not if they are unknown or on another node', () => {
  assert.deepEqual(listChecks(ofKernel, {}, 'warning'), ['failed-units', 'services', 'storages']);
  assert.deepEqual(listChecks(ofKernel, { severity: 'unknown' }, 'warning'), []);
  assert.deepEqual(listChecks(ofKernel, { subject: 'pve3' }, 'warning'), []);
});

test('a reboot that is left out blocks the rollback of a kernel, but not that of a package', () => {
  const run = (rollback: Rollback) =>
    runCheckForRollback('guest-policy', () => [{ ...blocker, severity: 'warning', leavesReboot: true }], context, rollback);
  assert.deepEqual(run(ofKernel), [{ ...blocker, headline: 'pve2 cannot be rebooted into its previous kernel' }]);
  assert.deepEqual(run(ofPackage), [{ ...blocker, severity: 'warning' }]);
});
