/** Faults that only the full sweep would meet again. They are found by time, because the numbers of calls change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sweepFaults } from './faults.ts';
import { readSweepScenario, runWithFaultAt } from './scenarios.ts';

async function assertSurvives(name: string, title: string, fromMs: number): Promise<void> {
  const fault = sweepFaults.find((candidate) => candidate.title === title) ?? assert.fail(title);
  const { wrong, count } = await runWithFaultAt({ ...readSweepScenario(name), fault, fromMs });
  assert.ok(count > 0, 'the fault was not injected');
  assert.deepEqual(wrong, [], `${title} at ${fromMs} ms`);
}

test('a cancellation in the first moment of a scheduled start prevents its run', () =>
  assertSurvives('next-run-replaces-only-its-own-backup', 'cancelled', 7 * 24 * 3_600_000));

test('one refused command does not keep a guest out of the plan', async () => {
  for (let fromMs = 10_000; fromMs <= 13_000; fromMs += 250)
    await assertSurvives('backup-freezes-a-container-on-its-own-node', 'refused', fromMs);
});

test('the stored alert is removed from the peers if its receivers are removed between two attempts', async () => {
  for (let fromMs = 72_000; fromMs <= 73_500; fromMs += 100)
    await assertSurvives('nobody-is-to-be-told-any-more-when-the-own-node-is-back', 'own node power cut', fromMs);
});

test('a drain does not choose its target while the cluster is split', async () => {
  for (let fromMs = 2_000; fromMs <= 3_000; fromMs += 250)
    await assertSurvives('mixed-versions-drain-prefers-an-old-node', 'link cut for a minute', fromMs);
});

test('a scheduled run continues once its full disk has room again', () =>
  assertSurvives('a-schedule-falls-due-while-its-node-reboots', 'disk full', 77 * 60_000));

test('the report names the guests that were stopped before a pause, although their server is then given up', () =>
  assertSurvives('client-writes-to-a-nas-whose-guests-are-down', 'paused', 83_000));

test('the run after a confirmed rollback installs updates that have appeared since', () =>
  assertSurvives('rollback-of-a-named-kernel-spares-its-fix', 'repository moves', 155_000));

test('a resumed run that is cut off still withdraws its request for HA maintenance before a backup is interrupted', async () => {
  for (const fromMs of [52_000, 52_500, 53_000])
    await assertSurvives('killed-with-an-unread-request-for-ha-maintenance', 'link cut for a minute', fromMs);
});
