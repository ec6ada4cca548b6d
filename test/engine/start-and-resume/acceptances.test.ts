import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunOptions } from '../../../src/engine/run-execution/execute-run.ts';
import type { PreflightCheckScope } from '../../../src/engine/context/runtime.ts';
import { collectAcceptancesAtResume, collectAcceptancesAtStart } from '../../../src/engine/start-and-resume/acceptances.ts';
import type { AcceptableFinding, AcceptedFinding } from '../../../src/model/run/acceptance.ts';
import type { Finding } from '../../../src/model/run/finding.ts';
import { EngineHarness } from '../harness.ts';

const clock = { id: 'pve2/clock', subject: 'pve2', headline: 'the clock is wrong' };
const link = { id: 'pve3/interface/eno1', subject: 'pve3', headline: 'eno1 is down' };

const toFinding = (finding: AcceptableFinding): Finding => ({ ...finding, check: 'quorum', severity: 'blocker', evidence: '', advice: '' });

function accepting(...accept: readonly string[]): RunOptions {
  const stop = new AbortController().signal;
  return { only: [], trigger: { kind: 'operator', accept }, by: 'ada', stop, onEvent: () => undefined, onFindings: () => undefined };
}

/** Creates a run that `clock` has paused, on a cluster whose checks now report `link`. */
async function createPausedRun(accepted?: readonly AcceptedFinding[]) {
  const scopes: PreflightCheckScope[] = [];
  const harness = await EngineHarness.create({
    nodes: { check: (_cluster, _config, scope) => (scopes.push(scope), [toFinding(link)]) },
    began: accepted === undefined ? {} : { accepted },
  });
  await harness.record({ type: 'run.paused', code: 'check.blocked', headline: '', evidence: '', advice: '', acceptable: [clock] });
  const resume = (...ids: readonly string[]) =>
    collectAcceptancesAtResume(harness.runtime, accepting(...ids), harness.context.state(), harness.context.getClusterState());
  return { harness, scopes, resume, signature: { by: 'ada', atMs: harness.clock.now() } };
}

test('accepts at the start only the findings that are both reported and named', async () => {
  const { runtime, clock: time } = await EngineHarness.create();
  const findings = [clock, link].map(toFinding);
  assert.deepEqual(collectAcceptancesAtStart(runtime, accepting(link.id), findings), [{ ...link, by: 'ada', atMs: time.now() }]);
  assert.equal(collectAcceptancesAtStart(runtime, accepting('pve1/clock'), findings), undefined);
});

test('accepts the cause of the pause without checking the cluster', async () => {
  const { resume, scopes, signature } = await createPausedRun();
  assert.deepEqual(resume(clock.id), [{ ...clock, ...signature }]);
  assert.deepEqual(scopes, []);
});

test('also accepts a finding that the checks of all nodes report now, apart from the changes of this run', async () => {
  const { harness, resume, scopes, signature } = await createPausedRun();
  await harness.record({ type: 'change.made', change: { kind: 'noout', node: 'pve2' } });
  assert.deepEqual(
    resume(clock.id, link.id),
    [clock, link].map((finding) => ({ ...finding, ...signature, atMs: harness.clock.now() })),
  );
  assert.deepEqual(scopes, [{ run: '20260301-0400-0a84', temporaryChanges: [{ kind: 'noout', node: 'pve2' }], only: [] }]);
});

test('keeps earlier acceptances, and records nothing if none is added', async () => {
  const earlier = { ...link, by: 'bob', atMs: 1 };
  const { resume, signature } = await createPausedRun([earlier]);
  assert.deepEqual(resume(link.id, clock.id), [earlier, { ...clock, ...signature }]);
  assert.equal(resume(link.id, 'pve1/clock'), undefined);
});

test('does not accept the cause of a pause that is over', async () => {
  const { harness, resume } = await createPausedRun();
  await harness.resume();
  assert.equal(resume(clock.id), undefined);
});
