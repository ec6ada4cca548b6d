/** Asks all stages that follow the node stage the same question, so that an error skips only its own stage. */
import type { MachinePatchStatus } from '../../model/metrics.ts';
import type { SkippedMachine } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { runOrReturnSkipReason } from '../errors/failures.ts';
import type { Runtime, MachinePatchStage } from '../context/runtime.ts';

export async function readMachinePatchStatuses(runtime: Runtime, cluster: ClusterState): Promise<readonly MachinePatchStatus[]> {
  return (await queryAllNonNodeStages(runtime, async (stage) => (await stage.readPatchStatus?.(runtime, cluster)) ?? [])).flatMap(
    getStageResultsOrEmpty,
  );
}

/**
 * Runs a query concurrently on all stages that follow the node stage. If the query fails for a stage, its result is the reason to skip it.
 */
export function queryAllNonNodeStages<T extends object>(
  runtime: Runtime,
  query: (stage: MachinePatchStage) => Promise<T>,
): Promise<readonly (T | SkippedMachine)[]> {
  return Promise.all(
    runtime.stages.later.map(async (stage) => {
      const result = await runOrReturnSkipReason(stage.name, runtime, () => query(stage));
      return 'why' in result ? { subject: stage.name, ...result } : result;
    }),
  );
}

export function getStageResultsOrEmpty<T>(result: readonly T[] | SkippedMachine): readonly T[] {
  return 'subject' in result ? [] : result;
}
