/** Names the services and containers that have not come back in the guests that were restarted for a node or another machine. */
import { describeFinding, judgeWorkloads } from '../../gates/machine-health/services-and-containers.ts';
import { findWorkload, isRunning, parseWorkload } from '../../model/health/workload.ts';
import { describeUnusedUpdates } from '../../model/records/unused-updates.ts';
import type { RunContext } from '../context/run-context.ts';
import { readRecordBeforeRun } from '../records/record-store.ts';

export async function warnOfEndedWorkloads(context: RunContext): Promise<void> {
  const { baselines, plan, warnings } = context.state();
  const restarted = baselines.flatMap(({ guests }) => guests).filter(({ isMigratedLive }) => isMigratedLive !== true);
  for (const [title, reading] of context.perRun.lastWorkloadReadings ?? []) {
    const turn = plan?.machines?.find(({ machine }) => machine === title);
    const own = turn && context.runtime.stages.later.find(({ name }) => name === turn.stage)?.getHealthBaseline?.(turn, context);
    // The guest's own turn has reported whatever was still there when it began.
    const reported = (own?.system?.workloads ?? []).map(parseWorkload);
    const before = (restarted.find((guest) => guest.title === title)?.system?.workloads ?? []).map(parseWorkload);
    const ended = judgeWorkloads(
      before.filter((one) => findWorkload(reported, one) === undefined),
      reading,
      () => false,
    )
      .filter((judged) => isRunning(judged.before) && judged.finding !== undefined && (judged.now?.state ?? 'stopped') === 'stopped')
      .map((judged) => describeFinding(judged, 'down'));
    const headline = `not everything came back after its restart: ${ended.join('; ')}`;
    if (ended.length === 0 || warnings.some((warning) => warning.subject === title && warning.headline === headline)) continue;
    const unused = (await readRecordBeforeRun(title, context))?.versionsAwaitingRestart;
    const advice =
      unused === undefined
        ? 'start what you need by hand, and make it start at boot'
        : `check its log, because the first suspect is ${describeUnusedUpdates(unused)}`;
    await context.record({ type: 'warned', subject: title, headline, advice });
  }
}
