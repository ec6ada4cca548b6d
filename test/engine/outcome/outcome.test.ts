import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getRunOutcome, markIfInterrupted } from '../../../src/engine/outcome/outcome.ts';
import type { RunEvent, RunEventPayload } from '../../../src/model/run/event.ts';
import type { MachineOutcome, RunOutcome } from '../../../src/model/run/outcome.ts';
import { formatRunHistory } from '../../../src/report/history/run-history.ts';
import { listMachineOutcomes } from '../../../src/report/status/machine-rows.ts';
import { formatRunOutcome } from '../../../src/report/status/results.ts';
import { began, plan, toRunState, untilPaused, untilReboot, type TimedEvent } from '../../report/run-fixtures.ts';

const planned: readonly TimedEvent[] = [began, [1, { type: 'plan.made', plan }]];
const finished: RunEvent = { type: 'run.finished', patched: [], left: [] };
const unhealthy = (subject: string): RunEvent => ({ ...finished, unhealthy: [{ subject, problem: 'it does not answer' }] });
const cancelled: RunEvent = { type: 'run.abandoned', outstanding: [] };
const drained: RunEvent = { type: 'run.paused', code: 'node.drained', headline: 'pve2 is drained', evidence: '', advice: '' };

function turn(fields: Partial<RunEventPayload<'node.done'>> = {}): RunEvent {
  return { type: 'node.done', machine: 'pve2', packages: 2, rebooted: true, left: [], ...fields };
}

function after(start: readonly TimedEvent[], ...events: readonly RunEvent[]) {
  return toRunState([...start, ...events.map((event): TimedEvent => [2000, event])]);
}

const unchanged = { packages: 0, rebooted: false } as const;
const failedGuest = turn({ ...unchanged, machine: 'ct 110 (dns)', stage: 'guests', failed: true, left: ['apt-get update failed'] });

const cases: readonly [title: string, state: ReturnType<typeof after>, run: RunOutcome, pve2: MachineOutcome][] = [
  ['before a turn', after(planned), 'running', 'waiting'],
  ['during a turn', markIfInterrupted(after(untilReboot), true), 'running', 'working'],
  ['without a process', markIfInterrupted(after(untilReboot), false), 'interrupted', 'interrupted'],
  ['in a pause', markIfInterrupted(after(untilPaused), false), 'paused', 'paused'],
  ['during manual maintenance', { ...after(untilReboot, drained), manualNode: 'pve2' }, 'drained', 'drained'],
  ['after a cancellation in a turn', after(untilPaused, cancelled), 'cancelled', 'stopped'],
  ['after a cancellation before a turn', after(planned, cancelled), 'cancelled', 'not-started'],
  ['after a refusal', after(planned, { ...cancelled, refused: 'the cluster is on hold' }), 'refused', 'not-started'],
  ['after a good turn', after(planned, turn(), finished), 'finished', 'done'],
  ['with a reboot still due', after(planned, turn({ rebooted: false, left: ['reboot due'] }), finished), 'finished', 'work-remaining'],
  ['before the Ceph restarts', after(planned, turn({ hasOutdatedCeph: true })), 'running', 'waiting'],
  ['without the Ceph restarts', after(planned, turn({ hasOutdatedCeph: true }), cancelled), 'cancelled', 'work-remaining'],
  ['after a hold', after(planned, turn({ ...unchanged, left: ['on hold'] }), finished), 'finished', 'skipped'],
  ['with nothing pending', after(planned, turn({ ...unchanged, left: ['current'], upToDate: true }), finished), 'finished', 'up-to-date'],
  ['after a failed drain', after(planned, turn({ ...unchanged, left: ['vm 101 stays'], givenUp: true }), finished), 'incomplete', 'failed'],
  ['after a failed final check', after(planned, turn(), unhealthy('pve2')), 'incomplete', 'unhealthy'],
  ['after the failure of another machine', after(planned, turn(), failedGuest, finished), 'incomplete', 'done'],
];
for (const [title, state, run, pve2] of cases)
  test(`${title}, the run is ${run} and the node is ${pve2}`, () => {
    assert.equal(getRunOutcome(state), run);
    assert.deepEqual(listMachineOutcomes(state)[0], { name: 'pve2', outcome: pve2 });
  });

test('lists the machines that the plan leaves out', () => {
  const skippedMachines = [
    { subject: 'pve1', why: 'on hold' },
    { subject: 'pve2', why: 'current', upToDate: true as const },
    { subject: 'pve3', why: 'current', upToDate: true as const },
  ];
  const state = after([began], { type: 'plan.made', plan: { ...plan, nodePlans: [], skippedMachines } }, unhealthy('pve3'));
  assert.deepEqual(listMachineOutcomes(state), [
    { name: 'pve1', outcome: 'skipped' },
    { name: 'pve2', outcome: 'up-to-date' },
    { name: 'pve3', outcome: 'unhealthy' },
  ]);
});

test('names a machine that failed before the plan was made, instead of saying that there was nothing to do', () => {
  const state = after([began], failedGuest, { type: 'plan.made', plan: { ...plan, nodePlans: [] } }, finished);
  assert.equal(formatRunOutcome(state), 'ct 110 (dns) failed');
  assert.equal(
    formatRunHistory([{ kind: 'read', state }]),
    '20261122-0400-3fa9  2026-11-22 04:00  incomplete   33 min 20 s  ct 110 (dns) failed; 1 guest, 0 packages, 0 reboots\n',
  );
});
