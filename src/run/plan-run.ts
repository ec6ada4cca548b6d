/** Makes the plan that a run will execute, and journals it. */
import { defined } from '../model/defined.ts';
import type { Snapshot } from '../model/snapshot.ts';
import type { Context } from './context.ts';
import { wholePlan } from './every-stage.ts';
import { saveBeside } from './runs.ts';
import { demandApproved } from './seen-plans.ts';

export async function planRun(seen: Snapshot, context: Context): Promise<void> {
  const { site } = context;
  const { run, only, approved, rebootOnly } = context.state();
  const plan = await wholePlan(site, seen, only, new Set(context.state().nodesDone.map(({ node }) => node)));
  await demandApproved(site.ports.store, approved, plan, {
    nodes: only,
    ...defined({ stages: site.onlyStages, renew: site.renew }),
    ...(rebootOnly === 'all' ? { rebootOnly: true } : {}),
  });
  await saveBeside(site.ports.store, run, 'snapshot.json', seen);
  await saveBeside(site.ports.store, run, 'plan.json', plan);
  await context.record({ type: 'plan.made', plan, findings: site.stages.nodes.check(seen, site.config, { run, only, refreshed: true }) });
}
