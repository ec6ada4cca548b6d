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
  const { accept, drain, ignoreWindows, isStartedByTimer } = processContext;
  const trigger: RunTrigger = isStartedByTimer === true ? { kind: 'timer' } : await approveAndChooseTrigger(site, processContext, log);
  return trigger.kind === 'operator' ? { ...trigger, ...omitUndefined({ accept, drain, ignoreWindows }) } : trigger;
}

async function approveAndChooseTrigger(
  site: Runtime,
  processContext: AgentProcessContext,
  log: (line: string) => void,
): Promise<RunTrigger> {
  const { store, clock } = site.ports;
  const { approved, only, trigger: kind = 'operator' } = processContext;
  if (approved === undefined && kind === 'operator') return { kind };
  if ((await findUnfinishedRun(store)) !== undefined) return { kind: 'operator' };
  if (approved === undefined) return { kind };

  if (approved === 'stored') await refreshPackageLists(site, await discoverCluster(site), only, () => undefined);
  const plan = await buildFullPlan(site, await discoverCluster(site), only);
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
