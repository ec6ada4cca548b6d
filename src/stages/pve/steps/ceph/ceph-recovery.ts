/** Checks whether Ceph has recovered after a node reboot or a daemon restart. */
import { getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { findUncleanPlacementGroups } from '../../../../gates/ceph/ceph-health.ts';
import { describeUnsettledPlacementGroups, listCephDaemonProblems } from '../../../../gates/ceph/ceph-recovery.ts';
import type { CephDaemon, CephFacts } from '../../../../model/cluster/ceph.ts';
import { lacksOnlyOsdsOfOtherNodes } from '../../../../gates/rollback/node-rollback.ts';
import type { Step } from '../../../../model/plan/step.ts';
import type { QueryResult } from '../../../../model/query-result.ts';
import { readCephFacts, readCephStatus } from '../../clients/ceph/facts.ts';
import { healingPollIntervalMs, healingTimeoutMs, warnAboutSlowHealing } from '../verify/slow-healing.ts';
import { findNodeRollback } from '../../../../model/run/run-spec.ts';

export interface CephRecoveryStatus {
  readonly problems: readonly string[];
  /** True if the only problem is that Ceph is still recovering data, which finishes without intervention. */
  readonly isRecovering: boolean;
}

export interface CephReading extends CephRecoveryStatus {
  readonly hasDownOsds?: boolean;
  /** It is missing as long as there are problems with Ceph as a whole. */
  readonly facts?: QueryResult<CephFacts>;
}

/** While placement groups are still recovering, this runs only `ceph status` instead of all five Ceph commands. */
export async function readCephOnceSettled(awaitsPlacementGroups: boolean, context: RunContext): Promise<CephReading> {
  const status = await readCephStatus(getLocalShell(context));
  if (!status.known) return { problems: [status.why], isRecovering: false };
  const unsettled = awaitsPlacementGroups ? describeUnsettledPlacementGroups(status.value) : undefined;
  const hasDownOsds = status.value.osdsUp < status.value.osds;
  const rollback = findNodeRollback(context.runtime.config);
  const isRecovering = unsettled !== undefined && findUncleanPlacementGroups(status.value)?.passes === true;
  const pending = unsettled === undefined ? undefined : { problems: [unsettled], isRecovering, hasDownOsds };
  if (pending !== undefined && (rollback === undefined || isRecovering || !hasDownOsds)) return pending;
  const facts = await readCephFacts(getLocalShell(context), status.value);
  if (pending !== undefined && !(facts.known && rollback !== undefined && lacksOnlyOsdsOfOtherNodes(facts.value, rollback.node)))
    return pending;
  return { problems: [], isRecovering: false, hasDownOsds, facts };
}

/** Checks that the given Ceph daemons are back in service. */
export async function checkCephRecovery(
  daemons: readonly CephDaemon[],
  awaitsPlacementGroups: boolean,
  context: RunContext,
): Promise<CephRecoveryStatus> {
  const { facts, ...status } = await readCephOnceSettled(awaitsPlacementGroups, context);
  if (facts === undefined) return status;
  if (!facts.known) return { problems: [facts.why], isRecovering: false };
  const problems = facts.value.kind === 'absent' ? ['Ceph is no longer configured'] : listCephDaemonProblems(daemons, facts.value);
  return { problems, isRecovering: false };
}

/**
 * Converts Ceph's recovery status to the result of a step that waits for Ceph. The step's timeout is extended while Ceph is recovering
 * without needing intervention.
 */
export async function buildCephWaitResult(
  step: Step,
  { problems, isRecovering }: CephRecoveryStatus,
  context: RunContext,
): Promise<StepProbeResult> {
  const evidence = problems.join('; ');
  if (!isRecovering) return { yes: false, evidence };
  const isSlow = await warnAboutSlowHealing(step, 'Ceph', problems, context);
  return { yes: false, evidence, alsoMs: healingTimeoutMs, isInterruptible: isSlow, ...(isSlow ? { afterMs: healingPollIntervalMs } : {}) };
}
