/** Tests what `proxroll rollback GUEST` asks, prints and passes to the service. `rollback-guest-runs.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prepareGuestRollback, startGuestRollback } from '../../../src/cli/commands/rollback-guest.ts';
import { CliSession } from '../../../src/cli/session.ts';
import type { CliActions, CliEnvironment } from '../../../src/cli/interfaces.ts';
import type { PlannedGuestRollback } from '../../../src/engine/start-and-resume/begin-guest-rollback.ts';
import type { RollbackSave } from '../../../src/model/plan/rollback-save.ts';
import { createRollbackFinding } from '../../../src/model/run/guest-rollback.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { clusterState } from '../../builders/cluster.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../builders/plans.ts';
import { began, toRunState } from '../../report/run-fixtures.ts';
import { buildStep } from '../../stages/os-patching/backup/backup-turn.ts';
import { runFakeCli } from '../fake-environment.ts';

const title = 'ct 120 (media)';

function buildPlanned(save: RollbackSave = { kind: 'snapshot' }): PlannedGuestRollback {
  const steps = [buildStep('shut-down'), buildStep('save-state', { save }), buildStep('roll-back')];
  const rollback = {
    ...{ title, stage: 'guests', guest: { kind: 'lxc', vmid: 120 }, runs: ['a'], updates: [] },
    ...{ snapshot: 'proxroll-a', snapshotAtMs: Date.UTC(2026, 2, 2, 3) },
    ...(save.kind === 'none' ? { skipsSave: true } : {}),
  };
  const plan = buildTestPlan({ nodePlans: [], machines: [buildTestMachinePlan({ machine: title, steps })] });
  return { rollback, plan, cluster: clusterState(), findings: [] } as unknown as PlannedGuestRollback;
}

interface Situation {
  readonly answer?: string;
  readonly planned?: Awaited<ReturnType<CliActions['planGuestRollback']>>;
  /** Another run, which exists from the start or begins once the rollback is planned. */
  readonly other?: { readonly events: readonly RunEvent[]; readonly since: 'start' | 'plan' };
}

/** The service ends with exit code 6 before it has begun a run. */
async function call(options: string, { answer, planned = buildPlanned(), other }: Situation = {}) {
  const [requests, starts]: [unknown[], Parameters<CliActions['startService']>[0][]] = [[], []];
  const actions: Partial<CliActions> = {
    listMachines: () => Promise.resolve({ machines: [] }),
    isServiceActive: () => Promise.resolve(false),
    readRuns: () => {
      if (other === undefined || (other.since === 'plan' && requests.length === 0)) return Promise.resolve([]);
      const state = toRunState([began, ...other.events.map((event) => [1, event] as const)]);
      return Promise.resolve([{ kind: 'read', state }]);
    },
    planGuestRollback: (request) => (requests.push(request), Promise.resolve(planned)),
    startService: (request) => Promise.resolve(void starts.push(request)),
    followRun: () => Promise.resolve({ kind: 'no-run', log: ['it has failed'], exit: 6 }),
  };
  const argv = `rollback media ${options}`.trim().split(' ');
  const result = await runFakeCli(argv, {
    actions,
    interactive: answer !== undefined,
    ...(answer === undefined ? {} : { answer }),
    columns: 200,
  });
  return { ...result, requests, starts, questions: result.asked.filter((line) => line.includes('[y/N]')) };
}

const saves: readonly (readonly [string, RollbackSave, string])[] = [
  ['a second snapshot', { kind: 'snapshot' }, 'undo its'],
  ['a complete backup', { kind: 'backup', storage: 'usb', leftOut: [] }, 'undo its'],
  ['a save on ZFS', { kind: 'zfs' }, 'undo its'],
  ['--no-save', { kind: 'none', why: 'you have chosen --no-save', isDeclined: true }, 'permanently lose'],
];
for (const [what, save, loss] of saves)
  test(`with ${what}, asks whether to ${loss} changes, and starts nothing after a no`, async () => {
    const { exit, err, questions, starts } = await call('', { answer: 'n', planned: buildPlanned(save) });
    assert.deepEqual(questions, [`Roll back ct 120 (media), and ${loss} changes since 2026-03-02 03:00 UTC? [y/N] `]);
    assert.deepEqual([exit, starts], [0, []]);
    assert.match(err, /Nothing was started/);
  });

for (const [options, situation] of [
  ['--reason slow', { answer: 'y' }],
  ['--reason slow --yes', {}],
] as const)
  test(`binds the service to the guest, snapshot and plan that it has shown (${options})`, async () => {
    const { exit, requests, starts, questions } = await call(options, situation);
    const [{ plan = '', ...request } = assert.fail()] = starts;
    assert.deepEqual(
      [requests, request],
      [[{ guest: 'media' }], { nodes: [], guestRollback: { guest: '120', snapshot: 'proxroll-a' }, reason: 'slow' }],
    );
    assert.match(plan, /^\w{12}$/);
    assert.deepEqual([exit, questions.length], [6, options.includes('--yes') ? 0 : 1]);
  });

test('a dry run plans the named snapshot, and starts nothing', async () => {
  const { exit, out, requests, starts } = await call('--dry-run --yes --snapshot proxroll-old');
  assert.deepEqual([exit, requests, starts], [0, [{ guest: 'media', snapshot: 'proxroll-old' }], []]);
  assert.match(out, /ct 120 \(media\)/);
});

const refusal = createRollbackFinding(title, `${title} cannot be rolled back now`, 'its pool is full', 'free some space');
const interrupted = (since: 'start' | 'plan'): Situation => ({ other: { events: [], since } });

const endings: readonly (readonly [string, Situation, exit: number, message: RegExp, json: RegExp])[] = [
  [
    'the guest cannot be rolled back',
    { planned: refusal },
    3,
    /cannot be rolled back now.*its pool is full.*free some space/s,
    /"outcome": "blocked".*"findings": \[\s*\{.*"evidence": "its pool is full"/s,
  ],
  ['another run is unfinished', interrupted('start'), 4, /was interrupted, so nothing was started/, /"outcome": "blocked"/],
  ['another run has begun since the plan', interrupted('plan'), 4, /was interrupted, so nothing was started/, /"outcome": "blocked"/],
  ['the service fails to start a run', {}, 6, /it has failed/, /"phase": "none"/],
];
for (const [what, situation, exit, message, json] of endings)
  test(`ends with ${exit}, and prints JSON only on request, if ${what}`, async () => {
    const [text, data] = [await call('--yes', situation), await call('--yes --json', situation)];
    assert.deepEqual([text.exit, data.exit, text.starts.length], [exit, exit, exit === 6 ? 1 : 0]);
    assert.equal(text.requests.length, situation.other?.since === 'start' ? 0 : 1);
    assert.match(text.err, message);
    assert.doesNotMatch(text.out, /[{}]/);
    assert.match(data.out, json);
  });

test('works beside a run that waits for its window', async () => {
  const events = [{ type: 'run.paused', code: 'window.closed', headline: 'it waits', evidence: '', advice: '' }] as const;
  assert.equal((await call('--yes', { other: { events, since: 'start' } })).starts.length, 1);
});

test('refuses a request of the web UI without preparing any JSON output', async () => {
  const session = new CliSession({} as CliEnvironment);
  const createActions = (runs: Awaited<ReturnType<CliActions['readRuns']>>) =>
    ({
      readRuns: () => Promise.resolve(runs),
      isServiceActive: () => Promise.resolve(true),
      planGuestRollback: () => Promise.resolve(refusal),
    }) as Partial<CliActions> as CliActions;
  await assert.rejects(prepareGuestRollback(session, createActions([]), { guest: 'media' }), { exit: 3 });
  const busy = createActions([{ kind: 'read', state: toRunState([began]) }]);
  await assert.rejects(startGuestRollback(session, busy, { vmid: 120, snapshot: 'proxroll-a' }), { exit: 5 });
  assert.equal(session.jsonResult, undefined);
});
