/** Who starts a simulated run, and what an operator approves beforehand. */
import type { RunTrigger } from '../../src/gates/admission.ts';
import { saveApproval } from '../../src/engine/planning/approval.ts';
import { buildFullPlan } from '../../src/engine/lifecycle/run-stages.ts';
import { refreshPackageLists } from '../../src/engine/planning/refresh-package-lists.ts';
import { findUnfinishedRun } from '../../src/engine/journal/stored-runs.ts';
import { savePlanByDigest } from '../../src/engine/planning/saved-plans.ts';
import type { Runtime } from '../../src/engine/runtime.ts';
import { discoverCluster } from '../../src/stages/pve/discovery/discover.ts';
import type { AgentProcessContext } from './runner.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { planRollback } from '../../src/engine/lifecycle/begin-rollback.ts';
import type { RollbackRequest } from '../../src/model/run/rollback.ts';
import { applyTargets } from '../../src/engine/targets/limit-runtime.ts';
import type { RunOptions } from '../../src/engine/lifecycle/execute-run.ts';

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
  const trigger: RunTrigger = isStartedByTimer === true ? { kind: 'timer' } : await approveAndChooseTrigger(site, processContext, log);
  return trigger.kind === 'operator' ? { ...trigger, ...omitUndefined({ accept, drain, ignoreWindows }) } : trigger;
}

/** Returns the targets of the service's command line. The timer has none, and finds them in the approved plan instead. */
export function getServiceTargets({ targets }: AgentProcessContext, trigger: RunTrigger): Pick<RunOptions, 'targets'> {
  return trigger.kind === 'timer' ? {} : omitUndefined({ targets });
}

/** Does what `proxroll rollback` does before it starts the service. The plan is confirmed in scenarios with `approved: shown`. */
async function confirmRollback(
  site: Runtime,
  request: RollbackRequest,
  { approved, onApproval, accept = [] }: AgentProcessContext,
  log: (line: string) => void,
): Promise<RunTrigger> {
  const unfinished = await findUnfinishedRun(site.ports.store);
  if (unfinished?.rollback !== undefined && unfinished.phase === 'running') return { kind: 'operator' };
  const trigger = { kind: 'operator', rollback: { ...request, ...omitUndefined({ replaces: unfinished?.run }) } } as const;
  const planned = approved === 'shown' ? await planRollback(site, request, accept) : undefined;
  if (planned === undefined || 'check' in planned) return trigger;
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

  const runtime = targets === undefined ? site : applyTargets(site, targets, processContext.only, await discoverCluster(site));
  // The run itself refuses these targets.
  if ('headline' in runtime) return { kind };
  const only = runtime.targets?.nodes ?? processContext.only;
  if (approved === 'stored') await refreshPackageLists(runtime, await discoverCluster(site), only, () => undefined);
  const plan = await buildFullPlan(runtime, await discoverCluster(site), only);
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
