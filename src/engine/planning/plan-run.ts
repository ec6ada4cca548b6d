/**
 * Creates the plan that a run will execute, and writes it to the journal only if `admitRun` allows it. The caller must hold the cluster
 * lock.
 */
import assert from 'node:assert/strict';
import {
  admitRun,
  getOriginalRunTrigger,
  limitAdmittedPlan,
  triggerRequiresPlanApproval,
  type RunTrigger,
  type RunAdmissionVerdict,
} from '../../gates/admission/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { ApprovalRecord } from '../../model/run/audit.ts';
import { referenceMatchesPlan } from '../../model/plan/plan-digest.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { maskRepositoryPaths } from '../../model/packages/repository-paths.ts';
import { deleteApproval, readApprovedPlan, saveUsedApproval } from '../approval/approval.ts';
import { readClusterHoldForScheduledRun } from '../turn-permission/cluster-hold.ts';
import type { RunContext } from '../context/run-context.ts';
import { buildFullPlan } from './build-plan.ts';
import { writeFileToRunDirectory } from '../stored-runs/stored-runs.ts';
import { formatProxrollCommand, describeChangesSinceApproval, findPlanByDigest, savePlanByDigest } from '../approval/saved-plans.ts';
import type { Runtime } from '../context/runtime.ts';
import type { RunState } from '../journal/run-state.ts';
import { listAcceptedIds } from '../../model/run/acceptance.ts';
import { formatRollbackCommand, toRollbackRequest } from '../../model/run/rollback.ts';
import { listShortWindowFindings } from '../time-budget/short-windows.ts';
import { getScheduleName } from '../../model/schedules/run-schedule.ts';
import { isIntervention, readStoredPurpose } from '../../model/run/purpose.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { formatGuestRollbackCommand, toGuestRollbackRequest } from '../../model/run/guest-rollback.ts';
import { leavesWorkDue } from '../outcome/work-due.ts';
import { readRunHeader } from '../stored-runs/run-header.ts';

/** Thrown if a run has started but its plan is refused. Such a run has only refreshed package lists, so it is ended instead of paused. */
export class RunStartRefusedError extends Error {
  override readonly name = 'RunStartRefusedError';
  constructor(readonly verdict: Extract<RunAdmissionVerdict, { kind: 'blocked' | 'held' }>) {
    super('the run was not admitted');
  }
}

/**
 * Plans the run and journals the plan.
 *
 * @param trigger - Who started this process, which may differ from who started the run.
 * @throws RunStartRefusedError if the gate refuses the plan.
 * @throws PauseError if the operator asked for a different plan.
 */
export async function planAndAdmitRun(cluster: ClusterState, context: RunContext, trigger: RunTrigger): Promise<void> {
  const { runtime } = context;
  const { config, ports } = runtime;
  const state = context.state();
  const { run, only } = state;
  const plan = await buildFullPlan(runtime, cluster, only, new Set(state.nodesDone.map(({ machine }) => machine)));
  const findings = [
    ...runtime.stages.nodes.check(cluster, config, { run, only, refreshed: true, accepted: listAcceptedIds(state) }),
    ...(await listShortWindowFindings(plan, runtime, run)),
  ];
  const [hold, approval] = [
    await readClusterHoldForScheduledRun(trigger, runtime),
    await readApprovedPlan(ports.store, getScheduleName(state)),
  ];
  const requestedPlan = state.approved === undefined ? undefined : await findPlanByDigest(ports.store, state.approved);
  const request = { trigger, config, hold, run: state, findings, plan, approval, requestedPlan };
  const verdict = admitRun(request);
  if (verdict.kind !== 'admit') {
    await savePlanByDigest(ports.store, plan);
    if (verdict.kind === 'plan-changed') throw await createPlanChangedPause(verdict.requested, plan, context);
    assert(verdict.kind === 'blocked' || verdict.kind === 'held', `the admission gate answered ${verdict.kind} to a complete request`);
    throw new RunStartRefusedError(verdict);
  }
  const admitted = limitAdmittedPlan(plan, request);
  await writeFileToRunDirectory(ports.store, run, 'snapshot.json', maskRepositoryPaths(cluster));
  await writeFileToRunDirectory(ports.store, run, 'plan.json', admitted);
  // An operator needs no approval, and uses one up at this point only by confirming the plan that was approved.
  const isApprovalUsed =
    approval !== undefined &&
    (runsUnderTimerApproval(runtime, state, trigger) || (state.approved !== undefined && referenceMatchesPlan(approval, plan)));
  if (isApprovalUsed && state.trigger === 'timer') await saveUsedApproval(ports.store, toApprovalRecord(approval), getScheduleName(state));
  await context.record({
    type: 'plan.made',
    plan: admitted,
    findings,
    ...(isApprovalUsed ? { approval: toApprovalRecord(approval) } : {}),
  });
  if (isApprovalUsed) await deleteApproval(ports.store, getScheduleName(state));
}

function toApprovalRecord({ digest, by, atMs, reason }: ApprovalRecord): ApprovalRecord {
  return { digest, atMs, ...omitUndefined({ by, reason }) };
}

/**
 * Deletes the plan approval that a resumed run has already used, because an approval is valid for one run only. The approval is left over
 * if the previous process was killed right after it wrote the plan to the journal.
 */
export async function deleteUsedApproval(runtime: Runtime, state: RunState, trigger: RunTrigger): Promise<void> {
  if (
    state.plan !== undefined &&
    (state.approval !== undefined || (state.trigger === 'timer' && runsUnderTimerApproval(runtime, state, trigger)))
  )
    await deleteApproval(runtime.ports.store, getScheduleName(state), Math.max(state.beganAtMs, state.plan.takenAtMs));
}

/**
 * Ends the approval of a schedule whose work a person has done. It would otherwise keep the timer's next run to outdated versions.
 *
 * @param state - The state of a finished run.
 */
export async function deleteOvertakenApproval({ ports: { store } }: Runtime, state: RunState): Promise<void> {
  if (state.trigger === 'timer' || state.plan === undefined || leavesWorkDue(state)) return;
  if (state.schedule !== undefined || (await readRunHeader(store, state.run)).isUnrestricted === true)
    await deleteApproval(store, getScheduleName(state), state.plan.takenAtMs);
}

function runsUnderTimerApproval({ config }: Runtime, state: RunState, trigger: RunTrigger): boolean {
  // A drain or a rollback is not the run that the timer's approval is meant for.
  if (isIntervention(readStoredPurpose(state))) return false;
  // Nor is a run with an operator's own targets, even if the timer resumes it.
  if (state.targets !== undefined && state.schedule === undefined && state.trigger !== 'timer') return false;
  return triggerRequiresPlanApproval(getOriginalRunTrigger(trigger, state), config);
}

async function createPlanChangedPause(requested: string, plan: Plan, context: RunContext): Promise<PauseError> {
  const { runtime } = context;
  const { only, targets, rebootOnly, manualNode, rollback, guestRollback, schedule, overrides } = context.state();
  const scope = {
    ...(targets === undefined ? { nodes: only } : { nodes: [], targets: targets.requested }),
    ...omitUndefined({ stages: runtime.config.spec?.scope.stages, renew: runtime.renew, overrides }),
    ...(rebootOnly === 'all' ? { rebootOnly: true as const } : {}),
  };
  const request = schedule === undefined ? scope : { nodes: [], schedule: schedule.name };
  const restart =
    guestRollback !== undefined
      ? rich`then: ${formatGuestRollbackCommand(toGuestRollbackRequest(guestRollback))}`
      : rich`then review and confirm the new plan: ${formatProxrollCommand('run', request)}`;
  return new PauseError('plan.moved', {
    headline: `the cluster has changed since plan ${requested} was approved`,
    evidence: await describeChangesSinceApproval(runtime.ports.store, requested, plan),
    advice:
      rollback !== undefined
        ? rich`review and confirm the new plan: ${formatRollbackCommand(toRollbackRequest(rollback))}`
        : rich`${cmd`proxroll cancel`}; ${manualNode === undefined ? restart : rich`then: ${cmd`proxroll drain ${manualNode}`}`}`,
  });
}
