/** Defines the stage that patches the Proxmox VE nodes. */
import { aptUpdateArgv } from '../../clients/apt/apt-get.ts';
import { HostRegistry } from '../../engine/context/host-registry.ts';
import type { NodePatchStage } from '../../engine/context/runtime.ts';
import { runPreflightChecks } from './preflight-checks/preflight.ts';
import { discoverCluster } from './discovery/discover.ts';
import { withStartedGuests } from './discovery/guests/live-guests.ts';
import { readQuorumVotes } from './discovery/refresh.ts';
import { predictStateAfterRevert } from './placement/release-prediction.ts';
import { buildClusterPlan } from './plan/plan.ts';
import { pveStepHandlers } from './steps/index.ts';
import { executeNodeRollout, prepareNodeRollout } from './rollout/all-nodes.ts';
import { verifyGuestsAfterRun } from './rollout/guests/final-guest-check.ts';
import { planRevertSteps, planRevertStepsAtPause } from './rollout/failures/revert-steps.ts';
import { planAptRefreshSteps } from './rollout/waves.ts';
import { applyAcceptances, type AcceptingCommand } from '../../gates/admission/acceptable-findings.ts';
import { hideFollowOnFindings } from './preflight-checks/follow-on-findings.ts';
import { deferRebootBlockers } from './preflight-checks/rollback-checks.ts';
import { resolveRollback } from './rollback/resolve.ts';
import { formatRollbackArguments, toRollbackRequest } from '../../model/run/rollback.ts';
import { listLostGuests } from './rollout/guests/lost-guests.ts';
import { listFinalNodeProblems } from './steps/verify/patched-nodes.ts';
import { formatCommandWithScope, type RunTargets } from '../../model/plan/targets.ts';
import { waitForGuestAutostart } from './rollout/guests/guest-autostart.ts';
import { estimateNodeTurn } from './rollout/time-budget.ts';
import { watchHeldConsumers } from './rollout/guests/consumer-watch.ts';
import { recordHaActivity } from './rollout/guests/ha-activity.ts';
import { findUnhealthyNode } from './steps/wait-for-checks.ts';
import { pruneNodeDownloads } from './rollout/prune-downloads.ts';
import { decideNodeLimits } from './preflight-checks/node-limits.ts';
import { getRunSpec, type RunSpec } from '../../model/run/run-spec.ts';
import { formatGuestRollbackArguments, toGuestRollbackRequest } from '../../model/run/guest-rollback.ts';

export const pveStage: NodePatchStage = {
  name: 'pve',
  steps: pveStepHandlers,
  findUnhealthyNode,
  discover: discoverCluster,
  check: (cluster, config, { accepted = [], targets, ...scope }) => {
    // `scope.temporaryChanges` is set only when an unfinished run is checked.
    const command = chooseRetryCommand(getRunSpec(config), targets, scope.temporaryChanges !== undefined);
    const findings = applyAcceptances(runPreflightChecks(cluster, config, { when: 'start', targets, ...scope }), accepted, command);
    return deferRebootBlockers(hideFollowOnFindings(findings, cluster, config), cluster, config);
  },
  decideLimits: decideNodeLimits,
  resolveRollback,
  predictStateAfterRevert,
  listRefreshes: (seen, config, only) => {
    const hosts = new HostRegistry(seen.ownNode);
    hosts.updateNodes(seen);
    return planAptRefreshSteps(seen, config, only).map(({ machine }) => ({ on: hosts.get(machine), refresh: aptUpdateArgv() }));
  },
  prepare: prepareNodeRollout,
  plan: buildClusterPlan,
  execute: executeNodeRollout,
  waitForGuestAutostart,
  withStartedGuests,
  readFinalGuestState: verifyGuestsAfterRun,
  listFinalNodeProblems,
  deleteDownloads: pruneNodeDownloads,
  listLostGuests,
  recordHaActivity,
  watchHeldConsumers,
  estimateTurn: estimateNodeTurn,
  readVotes: readQuorumVotes,
  planRevertSteps,
  planRevertStepsAtPause,
};

/** Returns the subcommand that the advice of a finding names. */
function chooseRetryCommand({ purpose, schedule }: RunSpec, targets: RunTargets | undefined, isUnfinished: boolean): AcceptingCommand {
  switch (purpose.kind) {
    case 'patch':
    case 'reboot-only':
      return isUnfinished ? 'resume' : formatCommandWithScope('run', { targets, schedule });
    case 'drain':
      return isUnfinished ? 'resume' : `drain ${purpose.node}`;
    case 'node-rollback':
      return formatRollbackArguments(toRollbackRequest(purpose.rollback));
    case 'guest-rollback':
      return isUnfinished ? 'resume' : formatGuestRollbackArguments(toGuestRollbackRequest(purpose.rollback));
  }
}
