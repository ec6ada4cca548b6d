/** Who starts a simulated run, and what an operator approves beforehand. */
import type { Trigger } from '../src/gates/admission.ts';
import { keepApproval } from '../src/run/approval.ts';
import { wholePlan } from '../src/run/every-stage.ts';
import { refreshLists } from '../src/run/fresh-lists.ts';
import { findUnfinished } from '../src/run/runs.ts';
import { keepPlan } from '../src/run/seen-plans.ts';
import type { Site } from '../src/run/site.ts';
import { discover } from '../src/stages/pve/look/discover.ts';
import type { AgentLife } from './run-scenario.ts';

/**
 * Does what the operator does before a new run. An unfinished run is resumed by the boot unit or an operator, never by the timer.
 *
 * @param log is called with a line for the transcript.
 */
export async function prepareTrigger(site: Site, life: AgentLife, log: (line: string) => void): Promise<Trigger> {
  const { store, clock } = site.ports;
  const { approved, only, trigger: kind = 'operator' } = life;
  if (approved === undefined && kind === 'operator') return { kind };
  if ((await findUnfinished(store)) !== undefined) return { kind: 'operator' };
  if (approved === undefined) return { kind };

  if (approved === 'stored') await refreshLists(site, await discover(site), only, () => undefined);
  const plan = await wholePlan(site, await discover(site), only);
  const digest = await keepPlan(store, plan);
  if (approved === 'shown') {
    log(`plan ${digest} is shown and approved`);
    return kind === 'timer' ? { kind } : { kind, plan: digest };
  }
  life.onApproval?.(plan);
  await keepApproval(store, { digest, atMs: clock.now() });
  log(`plan ${digest} is approved for the timer`);
  return { kind };
}
