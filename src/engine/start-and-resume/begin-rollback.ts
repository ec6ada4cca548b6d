/** Prepares and plans the run of `proxroll rollback`, without changing anything. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Plan } from '../../model/plan/plan.ts';
import { addDisruptedGuests } from '../../model/plan/revise-plan.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { Rollback, RollbackRequest } from '../../model/run/rollback.ts';
import { describeTemporaryChange, getTemporaryChangeId } from '../../model/run/temporary-change.ts';
import { findUnfinishedRun } from '../stored-runs/stored-runs.ts';
import { listGuestsRestartedByMoves } from '../approval/disrupted-guests.ts';
import type { Runtime } from '../context/runtime.ts';
import { listChangesToRevertAtHandover } from '../cancel-and-postpone/rollback-handover.ts';
import { buildFullPlan } from '../planning/build-plan.ts';
import { applyRunSpec } from '../run-spec/set-up-run.ts';
import { specifyIntervention, type RunSpec } from '../../model/run/run-spec.ts';

export interface PlannedRollback {
  readonly rollback: Rollback;
  readonly cluster: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
}

/** Returns the specification of the rollback, or the finding that refuses it. */
export async function specifyRollback(runtime: Runtime, request: RollbackRequest): Promise<RunSpec | Finding> {
  const result = await runtime.stages.nodes.resolveRollback(runtime, request);
  return 'check' in result ? result : specifyIntervention({ kind: 'node-rollback', rollback: result });
}

/**
 * Checks and plans a rollback. If a run is unfinished, both describe the cluster as it will be once that run has ended, and the plan also
 * says what ending it does.
 *
 * @param accepted - The ids that the operator has passed with `--accept`.
 */
export async function planRollback(
  base: Runtime,
  request: RollbackRequest,
  accepted: readonly string[],
): Promise<PlannedRollback | Finding> {
  const { nodes } = base.stages;
  const rollback = await nodes.resolveRollback(base, request);
  if ('check' in rollback) return rollback;
  const runtime = applyRunSpec(base, specifyIntervention({ kind: 'node-rollback', rollback }));
  const { config } = runtime;
  const only = [rollback.node];
  const observed = await nodes.discover(runtime);
  const replaced = await findUnfinishedRun(runtime.ports.store);
  if (replaced === undefined) {
    const findings = nodes.check(observed, config, { only, accepted });
    return { rollback, cluster: observed, findings, plan: await buildFullPlan(runtime, observed, only) };
  }
  const { run, temporaryChanges } = replaced;
  const reverted = listChangesToRevertAtHandover(replaced, rollback);
  const cluster = nodes.predictStateAfterRevert(observed, config, reverted);
  const findings = nodes.check(cluster, config, { only, accepted, run, temporaryChanges });
  const plan = await buildFullPlan(runtime, cluster, only);
  const undoes = reverted.map((change) => ({ id: getTemporaryChangeId(change), description: describeTemporaryChange(change) }));
  const restarted = listGuestsRestartedByMoves(observed, cluster, config);
  return { rollback, cluster, findings, plan: addDisruptedGuests({ ...plan, replaces: { run, undoes } }, rollback.node, restarted) };
}
