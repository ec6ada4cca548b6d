/**
 * Replaces an unfinished run with a rollback. The rollback is admitted before anything changes, and is journaled in the unfinished run.
 * From then on it survives a crash, and a request to pause or cancel applies to whichever of the two runs is active.
 *
 * 1. `begin-rollback.ts` checks and plans for the cluster as it will be once the run has ended.
 * 2. A `run.resumed` event stores the admitted rollback and its plan as `handover`.
 * 3. `abandon-run.ts` rejects the bad version and ends the run. The rollback inherits the changes that keep its node out of service.
 * 4. The rollback's journal begins with the stored plan. The resume marker and the cluster lock stay in place in between.
 */
import { isDeepStrictEqual } from 'node:util';
import { listRequestedAcceptances } from '../../gates/admission/acceptable-findings.ts';
import { admitRun } from '../../gates/admission/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { describePlanDifferences } from '../../model/plan/plan-digest.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { RollbackHandover } from '../../model/run/handover.ts';
import { formatRollbackCommand, type RollbackRequest } from '../../model/run/rollback.ts';
import { isReportedAsStopping } from '../../model/run/temporary-change.ts';
import type { StateStore } from '../../ports/store.ts';
import { findCompletedHandover, type RunState } from '../journal/run-state.ts';
import { generateRunId, listRuns, readResumeMarker, readRun, writeFileToRunDirectory } from '../stored-runs/stored-runs.ts';
import { findPlanByDigest } from '../approval/saved-plans.ts';
import type { Runtime } from '../context/runtime.ts';
import { collectAcceptancesAtStart } from './acceptances.ts';
import { beginJournal } from './begin-journal.ts';
import { planRollback } from './begin-rollback.ts';
import type { RunExecutionResult, RunOptions } from '../run-execution/execute-run.ts';
import { listBaselinesToHandOver, listChangesToHandOver } from '../cancel-and-postpone/rollback-handover.ts';
import { listRunSettings } from '../run-spec/run-settings.ts';
import { applyRunSpec } from '../run-spec/set-up-run.ts';
import { specifyIntervention } from '../../model/run/run-spec.ts';
import { rich } from '../../model/text/rich-text.ts';

type Refusal = Extract<RunExecutionResult, { kind: 'blocked' }>;

/** Returns the rollback that is to take over from the run, or the refusal, which leaves that run as it is. */
export async function admitHandover(
  runtime: Runtime,
  options: RunOptions,
  request: RollbackRequest,
  { handover: begun }: RunState,
): Promise<RollbackHandover | Refusal> {
  const { trigger, by, reason } = options;
  const approved = trigger.kind === 'operator' ? trigger.plan : undefined;
  // After a crash, the service is started with the same arguments. The handover has changed the cluster, so the plan would differ by now.
  if (begun !== undefined && isDeepStrictEqual(begun.request, request) && begun.approved === approved) return begun;
  const refuse = (finding: Finding): Refusal => {
    options.onRefusal?.(finding);
    return { kind: 'blocked', findings: [finding] };
  };
  const planned = await planRollback(runtime, request, listRequestedAcceptances(trigger));
  if ('check' in planned) return refuse(planned);
  const { rollback, cluster, findings, plan } = planned;
  options.onFindings(findings, cluster);
  const requestedPlan = approved === undefined ? undefined : await findPlanByDigest(runtime.ports.store, approved);
  const verdict = admitRun({ trigger, config: runtime.config, findings, plan, requestedPlan });
  if (verdict.kind === 'plan-changed')
    return refuse({
      check: 'rollback',
      severity: 'blocker',
      subject: rollback.node,
      headline: `the cluster has changed since plan ${verdict.requested} was confirmed`,
      evidence: describePlanDifferences(verdict.requested, requestedPlan, plan),
      advice: rich`review and confirm the new plan: ${formatRollbackCommand(request)}`,
    });
  if (verdict.kind !== 'admit') return { kind: 'blocked', findings };
  const accepted = collectAcceptancesAtStart(runtime, options, findings);
  return { request, rollback, plan, findings, ...omitUndefined({ approved, accepted, by, reason }) };
}

/** Returns the run that has ended for a rollback which has not begun, because the process died in between. */
export async function findRunAwaitingRollback(store: StateStore): Promise<RunState | undefined> {
  const run = await readResumeMarker(store);
  if (run === undefined || run !== (await listRuns(store)).at(-1)) return undefined;
  const stored = await readRun(store, run);
  return stored.readable && findCompletedHandover(stored.state) !== undefined ? stored.state : undefined;
}

/** Begins the journal of the rollback that such a run awaits, and returns its state. */
export async function completeInterruptedHandover(runtime: Runtime, options: RunOptions): Promise<RunState | undefined> {
  const replaced = await findRunAwaitingRollback(runtime.ports.store);
  return replaced?.handover && beginRunAfterHandover(runtime, options, replaced, replaced.handover);
}

/**
 * Begins the journal of the rollback to which the run was handed over. This needs neither the cluster nor its lock, so nothing can come
 * between the two runs. The process may die after the first entry, so that has all that the rollback inherits. It has the plan too,
 * because a run without one would plan again.
 */
export async function beginRunAfterHandover(
  runtime: Runtime,
  options: RunOptions,
  replaced: RunState,
  { rollback: resolved, plan, findings, approved, accepted, by, reason }: RollbackHandover,
): Promise<RunState> {
  const { store, clock, random } = runtime.ports;
  const names = new Set(await store.list('runs'));
  const run = generateRunId(clock, random, (name) => names.has(name));
  const { inherited: _predicted, ...rest } = resolved;
  const inherited = listChangesToHandOver(replaced, resolved);
  const openShutdowns = replaced.temporaryChanges.filter((change) => isReportedAsStopping(change) && !inherited.includes(change));
  const guestBaselines = listBaselinesToHandOver(replaced, inherited, resolved);
  const rollback = {
    ...rest,
    ...(inherited.length === 0 ? {} : { inherited }),
    ...(openShutdowns.length === 0 ? {} : { openShutdowns }),
    ...(guestBaselines.length === 0 ? {} : { guestBaselines }),
  };
  const began = {
    run,
    node: replaced.node,
    bootId: replaced.bootId,
    cluster: replaced.cluster,
    only: [rollback.node],
    ...omitUndefined({ approved, accepted, by, reason }),
    rollback,
    plan,
    findings,
    settings: listRunSettings(applyRunSpec(runtime, specifyIntervention({ kind: 'node-rollback', rollback }))),
  };
  const journal = await beginJournal(runtime, began, options.onEvent);
  await writeFileToRunDirectory(store, run, 'plan.json', plan);
  await journal.record({ type: 'plan.made', plan });
  await options.onReplaced?.(replaced);
  return journal.state;
}
