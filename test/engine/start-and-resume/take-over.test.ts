/** Tests each decision of a takeover on its own. `test/cli/commands/rollback-handover.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { computePlanDigest } from '../../../src/model/plan/plan-digest.ts';
import { readResumeMarker, writeResumeMarker } from '../../../src/engine/stored-runs/stored-runs.ts';
import type { RunOptions } from '../../../src/engine/run-execution/execute-run.ts';
import { parseJournal } from '../../../src/engine/journal/journal.ts';
import {
  admitHandover,
  beginRunAfterHandover,
  completeInterruptedHandover,
  findRunAwaitingRollback,
} from '../../../src/engine/start-and-resume/take-over.ts';
import { savePlanByDigest } from '../../../src/engine/approval/saved-plans.ts';
import type { OperatorTrigger } from '../../../src/gates/admission/admission.ts';
import type { Finding } from '../../../src/model/run/finding.ts';
import type { RollbackHandover } from '../../../src/model/run/handover.ts';
import type { Rollback } from '../../../src/model/run/rollback.ts';
import type { TemporaryChange } from '../../../src/model/run/temporary-change.ts';
import { buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';
import { withPlainText } from '../../support/plain-text.ts';

const run = '20260301-0400-0a84';
const request = { node: 'pve2' };
const rollback: Rollback = { kind: 'kernel', node: 'pve2', from: '6.17.4-2-pve', to: '6.14.11-4-pve', rejects: [] };
const digest = '0123456789ab';
const begun: RollbackHandover = { request, rollback, plan: buildTestPlan(), findings: [], approved: digest, by: 'ada', reason: 'INC-77' };
const blocker: Finding = { check: 'quorum', severity: 'blocker', subject: 'cluster', headline: 'no quorum', evidence: '', advice: '' };
const noout = { kind: 'noout', node: 'pve2' } as const;

function buildOptions(calls: string[], trigger: Partial<OperatorTrigger> = {}): RunOptions {
  return {
    only: [],
    trigger: { kind: 'operator', ...trigger },
    by: 'grace',
    reason: 'INC-78',
    stop: new AbortController().signal,
    onEvent: ({ event }) => void calls.push(event.type),
    onFindings: (findings) => void calls.push(`${findings.length} findings`),
    onRefusal: ({ headline }) => void calls.push(`refused: ${headline}`),
    onReplaced: async (state) => void calls.push(`replaced ${state.run}`),
  };
}

async function create(resolved: Rollback | Finding = rollback, findings: readonly Finding[] = []) {
  const harness = await EngineHarness.create({ later: [], nodes: { resolveRollback: async () => resolved, check: () => findings } });
  const calls: string[] = [];
  const admit = (trigger: Partial<OperatorTrigger> = {}, handover?: RollbackHandover) =>
    harness.drive(
      admitHandover(harness.runtime, buildOptions(calls, trigger), request, { ...harness.context.state(), ...(handover && { handover }) }),
    );
  return { harness, calls, admit };
}

test('admits a rollback with its plan, and with who asked for it and why', async () => {
  const { admit, calls } = await create();
  const handover = await admit();
  assert.ok('plan' in handover);
  const { plan, ...rest } = handover;
  assert.deepEqual(rest, { request, rollback, findings: [], by: 'grace', reason: 'INC-78' });
  assert.deepEqual([plan.replaces?.run, calls], [run, ['0 findings']]);
});

test('refuses a rollback that is impossible or that a check blocks', async () => {
  const impossible = await create(blocker);
  assert.deepEqual([await impossible.admit(), impossible.calls], [{ kind: 'blocked', findings: [blocker] }, ['refused: no quorum']]);
  const blocked = await create(rollback, [blocker]);
  assert.deepEqual([await blocked.admit(), blocked.calls], [{ kind: 'blocked', findings: [blocker] }, ['1 findings']]);
});

test('admits the confirmed plan', async () => {
  const { admit } = await create();
  const first = await admit();
  assert.ok('plan' in first);
  const confirmed = await admit({ plan: computePlanDigest(first.plan) });
  assert.equal('approved' in confirmed && confirmed.approved, computePlanDigest(first.plan));
});

test('refuses if another plan was confirmed', async () => {
  const { harness, admit } = await create();
  const other = await harness.drive(savePlanByDigest(harness.runtime.ports.store, buildTestPlan()));
  const refusal = await admit({ plan: other });
  assert.deepEqual(withPlainText(refusal.findings.map(({ check, severity, subject, advice }) => [check, severity, subject, advice])), [
    ['rollback', 'blocker', 'pve2', 'review and confirm the new plan: proxroll rollback pve2'],
  ]);
});

test('continues a handover that has begun only for the same request and the same confirmed plan', async () => {
  const { admit } = await create(blocker);
  const refusal = { kind: 'blocked', findings: [blocker] };
  assert.equal(await admit({ plan: digest }, begun), begun);
  assert.deepEqual(await admit({}, begun), refusal);
  assert.deepEqual(await admit({ plan: digest }, { ...begun, request: { node: 'pve3' } }), refusal);
});

/** The process has died after it ended the run, and before it began the rollback. */
async function createInterrupted(...changes: readonly TemporaryChange[]): Promise<EngineHarness> {
  const harness = await EngineHarness.create();
  const predicted: Rollback = { ...rollback, inherited: [{ kind: 'lrm-blocked', node: 'pve2' }] };
  await harness.recordChanges(...changes);
  await harness.record(
    { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test', handover: { ...begun, rollback: predicted } },
    { type: 'run.abandoned', outstanding: [], handedOver: 'pve2' },
  );
  await harness.drive(writeResumeMarker(harness.runtime.ports.store, run));
  return harness;
}

test('begins the awaited rollback with its plan, the changes that are left to it, and the shutdowns that are still open', async () => {
  const guest = { kind: 'guest-stopped', guest: 'qemu', home: 'pve3' } as const;
  const stopping = { ...guest, vmid: 103, title: 'vm 103', askedAtMs: 1 };
  const harness = await createInterrupted(noout, stopping, { ...guest, vmid: 104, title: 'vm 104' });
  const calls: string[] = [];
  const state = await harness.drive(completeInterruptedHandover(harness.runtime, buildOptions(calls)));
  assert.deepEqual(state?.rollback, { ...rollback, inherited: [noout], openShutdowns: [stopping] });
  assert.deepEqual([state.only, state.approved, state.plan], [['pve2'], digest, begun.plan]);
  assert.deepEqual(calls, ['run.began', 'plan.made', `replaced ${run}`]);
  assert.equal(await readResumeMarker(harness.runtime.ports.store), state.run);
  assert.match(harness.disk.files.get(`runs/${state.run}/plan.json`) ?? '', /"nodePlans"/);
});

test('the first journal entry alone tells what worked in the guests that the rollback brings back', async () => {
  const harness = await EngineHarness.create();
  const guests = [{ vmid: 102, kind: 'qemu', title: 'vm 102', probes: ['guest-agent'] }] as const;
  await harness.record({ type: 'guests.probed', turn: 'pve2', guests });
  await harness.recordChanges({ kind: 'guest-left', guest: 'qemu', home: 'pve2', vmid: 102, title: 'vm 102' });
  const state = await harness.drive(beginRunAfterHandover(harness.runtime, buildOptions([]), harness.context.state(), begun));
  const [first] = harness.disk.files.get(`runs/${state.run}/journal.jsonl`)?.split('\n') ?? [];
  assert.deepEqual(parseJournal(state.run, `${first}\n`).state.baselines, [{ turn: 'pve2', guests }]);
});

test('the rollback inherits nothing that was only predicted, and gets an unused id', async () => {
  const harness = await createInterrupted();
  const suffixes = ['0a84', 'beef'];
  const { ports } = harness.runtime;
  const runtime = { ...harness.runtime, ports: { ...ports, random: { hex: () => suffixes.shift() ?? '' } } };
  const { onReplaced: _onReplaced, ...options } = buildOptions([]);
  const state = await harness.drive(completeInterruptedHandover(runtime, options));
  assert.deepEqual([state?.run, state?.rollback], ['20260301-0400-beef', rollback]);
});

test('a run awaits its rollback only while it is marked as unfinished and no other run has begun', async () => {
  const harness = await createInterrupted();
  const { store } = harness.runtime.ports;
  assert.equal((await findRunAwaitingRollback(store))?.run, run);
  harness.disk.files.delete('unfinished');
  assert.equal(await harness.drive(completeInterruptedHandover(harness.runtime, buildOptions([]))), undefined);
  await harness.drive(writeResumeMarker(store, run));
  await harness.advance(60_000);
  await harness.drive(completeInterruptedHandover(harness.runtime, buildOptions([])));
  assert.equal(await findRunAwaitingRollback(store), undefined);
  await harness.drive(writeResumeMarker(store, run));
  assert.equal(await findRunAwaitingRollback(store), undefined);
});
