/** Refuses a named schedule whose run could never start its first machine. The run would pause for good, and hold up all schedules. */
import { getSharedSettingKey } from '../../config/schedules.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { Finding } from '../../model/run/finding.ts';
import { readEarlierRuns } from '../stored-runs/stored-runs.ts';
import type { PatchDurationEstimate, Runtime } from '../context/runtime.ts';
import { estimateMachineTurn, explainWindowsTooShort } from './time-left.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/** @param run - The id of the run that has made the plan. A preview has none. */
export async function listShortWindowFindings(plan: Plan, runtime: Runtime, run = ''): Promise<readonly Finding[]> {
  const { config, ports } = runtime;
  if (config.spec?.schedule === undefined || config.windows.length === 0) return [];
  const first = await estimateFirstTurn(plan, runtime, run);
  const evidence = first && explainWindowsTooShort(first.parts, config, ports.clock.now());
  if (first === undefined || evidence === undefined) return [];
  return [
    {
      check: 'window',
      severity: 'blocker',
      subject: 'cluster',
      headline: `no maintenance window is long enough for ${first.machine}`,
      evidence,
      advice: rich`make a window longer in ${getSharedSettingKey(config, 'windows')}; or ignore the windows once: ${cmd`proxroll run --schedule ${config.spec.schedule.name} --now`}`,
    },
  ];
}

async function estimateFirstTurn(
  plan: Plan,
  { stages, ports }: Runtime,
  run: string,
): Promise<{ readonly machine: string; readonly parts: readonly PatchDurationEstimate[] } | undefined> {
  const {
    nodePlans: [nodePlan],
    machines = [],
  } = plan;
  const machinePlan = nodePlan === undefined ? machines[0] : machines.find(({ beforeNodes }) => beforeNodes === true);
  if (machinePlan !== undefined) return { machine: machinePlan.machine, parts: estimateMachineTurn(machinePlan.steps) };
  return (
    nodePlan && { machine: nodePlan.node, parts: stages.nodes.estimateTurn(nodePlan.node, plan, await readEarlierRuns(ports.store, run)) }
  );
}
