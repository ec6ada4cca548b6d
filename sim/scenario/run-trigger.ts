/** Who starts a simulated run, and what an operator approves beforehand. */
import type { RunTrigger } from '../../src/gates/admission/admission.ts';
import { readApproval, saveApproval } from '../../src/engine/approval/approval.ts';
import { buildFullPlan } from '../../src/engine/planning/build-plan.ts';
import { refreshPackageLists } from '../../src/engine/package-lists/refresh-package-lists.ts';
import { findUnfinishedRun } from '../../src/engine/stored-runs/stored-runs.ts';
import { savePlanByDigest } from '../../src/engine/approval/saved-plans.ts';
import { withRebootsOfNamedNodes, type Runtime } from '../../src/engine/context/runtime.ts';
import { discoverCluster } from '../../src/stages/pve/discovery/discover.ts';
import type { AgentProcessContext } from './runner.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { planRollback } from '../../src/engine/start-and-resume/begin-rollback.ts';
import type { RollbackRequest } from '../../src/model/run/rollback.ts';
import { applyTargets } from '../../src/engine/targets/limit-runtime.ts';
import type { RunOptions } from '../../src/engine/run-execution/execute-run.ts';
import { findSchedule, hasNamedSchedules, listSchedules } from '../../src/config/schedules.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import { applyRunSpec } from '../../src/engine/run-spec/set-up-run.ts';
import { specifyRequestedRun } from '../../src/model/run/run-spec.ts';
import { previewGuestRollback } from '../../src/engine/start-and-resume/begin-guest-rollback.ts';

/**
 * Does what the operator does before a new run. An unfinished run is resumed by the boot unit or an operator, never by the
 * timer.
 *
 * @param log Receives each line for the transcript.
 */
export async function prepareRunTrigger(
  site: Runtime,
  processContext: AgentProcessContext,
  log: (line: string) => void,
): Promise<RunTrigger> {
  const { accept, drain, ignoreWindows, isStartedByTimer, rollback } = processContext;
  if (rollback !== undefined && isStartedByTimer !== true) return confirmRollback(site, rollback, processContext, log);
  if (isStartedByTimer === true && processContext.approved === 'stored') await approveSchedules(site, processContext, log);
  const trigger: RunTrigger = isStartedByTimer === true ? { kind: 'timer' } : await approveAndChooseTrigger(site, processContext, log);
  return trigger.kind === 'operator' ? { ...trigger, ...omitUndefined({ accept, drain, ignoreWindows }) } : trigger;
}

/** Returns the targets of the service's command line. The timer has none, and finds them in the approved plan instead. */
export function getServiceTargets(
  { targets, schedule }: AgentProcessContext,
  trigger: RunTrigger,
): Pick<RunOptions, 'targets' | 'schedule'> {
  return trigger.kind === 'timer' ? {} : omitUndefined({ targets, schedule });
}

/** Approves the current plan of each named schedule that needs an approval and has none. */
async function approveSchedules(site: Runtime, { onApproval }: AgentProcessContext, log: (line: string) => void): Promise<void> {
  const { store, clock } = site.ports;
  if (!hasNamedSchedules(site.config) || (await findUnfinishedRun(store)) !== undefined) return;
  for (const { name, settings, config } of listSchedules(site.config)) {
    if (config.timer !== 'approved-plans' || (await readApproval(store, name)) !== undefined) continue;
    const plan = await planAsOperator(applyRunSpec(site, specifyRequestedRun({ schedule: settings })), settings?.targets, [], true);
    if (plan === undefined) continue;
    const digest = await savePlanByDigest(store, plan);
    onApproval?.(plan);
    await saveApproval(store, { digest, atMs: clock.now() }, name);
    log(`plan ${digest} is approved for schedule ${name}`);
  }
}

/** Returns `undefined` if the targets cannot be used. The run itself refuses them. */
async function planAsOperator(
  site: Runtime,
  targets: readonly string[] | undefined,
  nodes: readonly string[],
  refreshes: boolean,
): Promise<Plan | undefined> {
  const runtime =
    targets === undefined ? withRebootsOfNamedNodes(site, nodes) : applyTargets(site, targets, nodes, await discoverCluster(site));
  if ('headline' in runtime) return undefined;
  const only = runtime.config.spec?.scope.targets?.nodes ?? nodes;
  if (refreshes) await refreshPackageLists(runtime, await discoverCluster(site), only, {});
  return buildFullPlan(runtime, await discoverCluster(site), only);
}

/** Does what `proxroll rollback` does before it starts the service. The plan is confirmed in scenarios with `approved: shown`. */
async function confirmRollback(
  site: Runtime,
  request: RollbackRequest,
  { approved, onApproval, accept = [] }: AgentProcessContext,
  log: (line: string) => void,
): Promise<RunTrigger> {
  const unfinished = await findUnfinishedRun(site.ports.store);
  if ((unfinished?.rollback ?? unfinished?.guestRollback) !== undefined && unfinished?.phase === 'running') return { kind: 'operator' };
  const guestRollback = /^\d+$/.test(request.node) ? { guest: request.node } : undefined;
  const rollback = { ...request, ...omitUndefined({ replaces: unfinished?.run }) };
  const trigger = { kind: 'operator', ...(guestRollback === undefined ? { rollback } : { guestRollback }) } as const;
  if (approved !== 'shown') return trigger;
  const planned = await (guestRollback === undefined
    ? planRollback(site, request, accept)
    : previewGuestRollback(site, guestRollback, accept));
  if ('check' in planned) return trigger;
  const { plan } = planned;
  const digest = await savePlanByDigest(site.ports.store, plan);
  log(`plan ${digest} is shown and approved`);
  onApproval?.(plan);
  return { ...trigger, plan: digest };
}

async function approveAndChooseTrigger(
  site: Runtime,
  processContext: AgentProcessContext,
  log: (line: string) => void,
): Promise<RunTrigger> {
  const { store, clock } = site.ports;
  const { approved, targets, trigger: kind = 'operator' } = processContext;
  if (approved === undefined && kind === 'operator') return { kind };
  if ((await findUnfinishedRun(store)) !== undefined) return { kind: 'operator' };
  if (approved === undefined) return { kind };

  const settings = findSchedule(site.config, processContext.schedule ?? '')?.settings;
  const plan = await planAsOperator(
    applyRunSpec(site, specifyRequestedRun({ schedule: settings })),
    settings?.targets ?? targets,
    processContext.only,
    approved === 'stored',
  );
  if (plan === undefined) return { kind };
  const digest = await savePlanByDigest(store, plan);
  if (approved === 'shown') {
    log(`plan ${digest} is shown and approved`);
    if (kind === 'timer') return { kind };
    processContext.onApproval?.(plan);
    return { kind, plan: digest };
  }
  processContext.onApproval?.(plan);
  await saveApproval(store, { digest, atMs: clock.now() });
  log(`plan ${digest} is approved for the timer`);
  return { kind };
}
