/**
 * Builds the plan for the Proxmox VE nodes: which nodes are patched, in which order, and with which steps. The order is final. Migration
 * targets are chosen during the drain, and the reboot is decided again after the upgrade.
 */
import { compareNamesIgnoringCase } from '../../../model/text/compare-names.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { emptyPackageSet, isEmptyPackageSet } from '../../../model/packages/package-set.ts';
import {
  getNoUpgradeSkipReason,
  isSkippedAsUpToDate,
  type GuestEvacuation,
  type SkippedMachine,
  type Plan,
  type SkipReason,
  type NodePlan,
} from '../../../model/plan/plan.ts';
import {
  evacuationNeedsTargetNode,
  isShutdownMethod,
  evacuationRestartsGuest,
  chooseEvacuationMethod,
  getGuestPolicy,
} from '../../../model/guest-policies/evacuation-method.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { describeSkippedCephRestart, formatManualCephRestart, planCephRestarts, predictOutdatedCephDaemons } from './ceph-restarts.ts';
import { chooseDrainScope, describeDrainWithoutReboot, describeMaintenanceWithoutMoves } from './drain-reasons.ts';
import { addGuestMovesToPlans } from './guest-moves.ts';
import { describeFileServerRestart } from './file-server-restarts.ts';
import { findNodeSkipReason, fixAndRecheck } from './skipped-nodes.ts';
import { describeUnusedFixes } from './reboot/reboot-reasons.ts';
import { buildNodeHealthBaseline, getHostFacts, listActiveGuests } from '../discovery/nodes/node-selectors.ts';
import {
  planStepsAfterManualMaintenance,
  planStepsUpToManualMaintenance,
  planStepsAfterUpgrade,
  planStepsUpToAndIncludingUpgrade,
} from './node-steps.ts';
import { describeEarlyShutdown, scheduleGuestShutdown } from './guest-shutdown.ts';
import {
  findRebootBlocker,
  describeSkippedReboot,
  listPlannedRebootReasons,
  findRebootRemedy,
  findRebootingSchedule,
} from './reboot/reboot-decision.ts';
import { describeHaFailback } from './ha-failback.ts';
import { describeStaleReplicas } from './stale-replicas.ts';
import { listPackageNotes } from '../../../model/rejected-versions/rejection-text.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { describeKernelPin, findOutdatedKernelPin, formatUnpinAdvice } from '../../../model/kernels/kernel-pin.ts';
import type { HostFacts } from '../../../model/cluster/node.ts';
import { withPlannedKernelPins } from './reboot/kernel-pin.ts';
import { describeGuestsNeedingRestart } from './rollback-steps.ts';
import { addCanarySteps, chooseCanaryOnlyNodes, putCanaryNodesFirst } from './canaries.ts';
import { getNodeSettingKey } from '../../../config/node-settings.ts';
import { findPinnedGuestsSkipReason } from './pinned-guests.ts';
import { getDrainScope, isGuestInDrainScope } from '../../../model/plan/drain-scope.ts';
import { orderNodesByVersions, type VersionOrder } from './version-order.ts';
import { hasMixedNodeVersions } from '../../../model/cluster/node-versions.ts';
import { listWorsenedNodes } from '../../../gates/node-health/open-damage.ts';
import { formatSkipReason, toSkipFields, appendSkipReason } from '../../../model/plan/skip-causes.ts';
import { findManualNode, findNodeRollback, getPurpose } from '../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { joinText, type RichText } from '../../../model/text/rich-text.ts';
import { sortNodePlans } from './node-order.ts';
import { describeStoppedAutostartGuests } from '../../../gates/boot-safety/guest-autostart.ts';

/**
 * Plans which nodes are patched, in which order and with which steps.
 *
 * @param only The nodes that the user selected. An empty list means all nodes.
 */
export function buildClusterPlan(cluster: ClusterState, config: RunConfig, only: readonly string[]): Plan {
  const purpose = getPurpose(config);
  if (purpose.kind === 'drain') return buildDrainPlan(purpose.node, cluster, config);
  const { nodePlans, cluster: planned, skipped } = planTurns(cluster, config, only);
  const ordered = addGuestMovesToPlans(nodePlans, planned, config);
  return {
    takenAtMs: cluster.takenAtMs,
    ...ordered,
    ...(config.nodeLimits?.[0] === undefined ? {} : { skipsBlockedWork: true }),
    nodePlans: addCanarySteps(ordered.nodePlans, cluster, config),
    skippedMachines: purpose.kind === 'node-rollback' ? skipped.filter(({ subject }) => only.includes(subject)) : skipped,
  };
}

/** Returns the cluster by which a run's turns must be judged before it begins, so that each one sees the upgrades of the earlier ones. */
export function withPlannedTurns(cluster: ClusterState, config: RunConfig, only: readonly string[]): ClusterState {
  return getPurpose(config).kind !== 'drain' && hasMixedNodeVersions(cluster) ? planTurns(cluster, config, only).cluster : cluster;
}

function planTurns(
  cluster: ClusterState,
  config: RunConfig,
  only: readonly string[],
): VersionOrder & { readonly skipped: readonly SkippedMachine[] } {
  const inRun = cluster.nodes.filter((node) => findNodeSkipReason(node, config, only) === undefined);
  const results = new Map(inRun.map(({ name }) => [name, buildNodePlan(name, cluster, config)]));
  const listNodePlans = () => [...results.values()].flatMap((result) => (result.kind === 'planned' ? [result.nodePlan] : []));
  const idle = [...results].flatMap(([name, { kind }]) => (kind === 'left' ? [name] : []));
  for (const name of chooseCanaryOnlyNodes(idle, listNodePlans(), cluster, config))
    results.set(name, buildNodePlan(name, cluster, config, true));
  const nodePlans = listNodePlans();
  const skipped = cluster.nodes.flatMap((node): readonly SkippedMachine[] => {
    const result = results.get(node.name);
    const reason = result?.kind === 'left' ? result.reason : findNodeSkipReason(node, config, only);
    return reason === undefined ? [] : [{ subject: node.name, ...reason }];
  });
  const preferred = putCanaryNodesFirst(sortNodePlans(nodePlans, cluster.ownNode, listWorsenedNodes(cluster, config)), cluster, config);
  return { ...orderNodesByVersions(preferred, cluster, config), skipped };
}

/** Plans `proxroll drain`. The plan is empty if the node is unknown or does not respond, which the checks report. */
function buildDrainPlan(manualNode: string, cluster: ClusterState, config: RunConfig): Plan {
  const isReachable = cluster.nodes.some(({ name, host }) => name === manualNode && host.answered);
  const nodePlans = isReachable ? [buildManualNodePlan(manualNode, cluster, config)] : [];
  return { takenAtMs: cluster.takenAtMs, ...addGuestMovesToPlans(nodePlans, cluster, config), skippedMachines: [], manualNode };
}

export function buildManualNodePlan(name: string, cluster: ClusterState, config: RunConfig): NodePlan {
  const first = planStepsUpToManualMaintenance(name, cluster);
  return {
    node: name,
    steps: [...first, ...planStepsAfterManualMaintenance(name, first, buildNodeHealthBaseline(name, cluster))],
    set: emptyPackageSet,
    rebootReasons: [],
    drained: true,
    guests: listActiveGuests(cluster, name).map((guest) => planGuestEvacuation(guest, cluster, config)),
    ...omitUndefined({ note: describeStaleReplicas(name, 'all', cluster, config) }),
  };
}

export type NodePlanResult =
  | { readonly kind: 'planned'; readonly nodePlan: NodePlan }
  | { readonly kind: 'left'; readonly reason: SkipReason };

/**
 * Plans one node from its current state.
 *
 * @param hasCanaryTrial Gives the node a turn even if it has nothing to install.
 * @throws If the node is unreachable. Call `findNodeSkipReason` first.
 */
export function buildNodePlan(name: string, observed: ClusterState, config: RunConfig, hasCanaryTrial = false): NodePlanResult {
  const cluster = withPlannedKernelPins(observed, config);
  if (name === findManualNode(config)) return { kind: 'planned', nodePlan: buildManualNodePlan(name, cluster, config) };
  const facts = getHostFacts(cluster, name);
  if (!facts.pending.known)
    return {
      kind: 'left',
      reason: { blocker: 'unreadable', why: `cannot read its pending updates: ${facts.pending.why}`, remedy: fixAndRecheck },
    };
  const set = facts.pending.value;
  const pinned = findPinnedGuestsSkipReason(name, cluster, config);
  if (pinned !== undefined) return { kind: 'left', reason: pinned };
  const rebootReasons = listPlannedRebootReasons(name, facts, set, config);
  const rebootBlocker = rebootReasons.length === 0 ? undefined : findRebootBlocker(name, cluster, config);
  const reboots = rebootReasons.length > 0 && rebootBlocker === undefined;
  const cephRestarts = planCephRestarts(reboots ? [] : predictOutdatedCephDaemons(name, cluster, set), cluster, config);
  const skippedCeph = cephRestarts.skipped.map(describeSkippedCephRestart);
  if (isEmptyPackageSet(set) && !reboots && cephRestarts.steps.length === 0 && findNodeRollback(config)?.node !== name && !hasCanaryTrial) {
    if (rebootBlocker !== undefined)
      return {
        kind: 'left',
        reason: {
          ...toSkipFields(
            describeSkippedReboot(
              [`a reboot is due (${rebootReasons.join('; ')}) but ${rebootBlocker}`, ...skippedCeph].join('; '),
              name,
              cluster,
              config,
            ),
          ),
          remedy: findRebootRemedy(name, cluster, config) ?? fixAndRecheck,
          ...(findRebootingSchedule(name, cluster, config) === undefined ? {} : { isExpected: true }),
        },
      };
    if (skippedCeph.length === 0)
      return {
        kind: 'left',
        reason: addUnusedFixes(
          addKernelPin(getNoUpgradeSkipReason(set, getNodeSettingKey(config, name, 'upgrade'), config.spec?.schedule), name, facts),
          name,
          facts,
        ),
      };
    return {
      kind: 'left',
      reason: { blocker: 'restart', why: skippedCeph.join('; '), remedy: formatManualCephRestart(cephRestarts.skipped) },
    };
  }
  const scope = chooseDrainScope({ node: name, set, reboots }, cluster, config);
  const drained = scope !== 'none';
  const planned = [
    ...planStepsUpToAndIncludingUpgrade(name, observed, config, set, scope, reboots ? rebootReasons : []),
    ...planStepsAfterUpgrade(name, cluster, reboots ? rebootReasons : [], drained ? 'yes' : 'no', config, undefined, set),
  ];
  // The plan lists the Ceph restarts under their node, although they run only after all nodes have been patched. They are sorted by id
  // here, so that a Ceph failover does not change the plan.
  const cephSteps = [...cephRestarts.steps].sort((a, b) => compareNamesIgnoringCase(a.id, b.id));
  const steps = [...scheduleGuestShutdown(planned, name, set, cluster, config), ...cephSteps];
  // A reboot that is in doubt drains the node after its upgrade. With `when-rebooting`, approvals depend on the list being empty.
  const leavingScope = config.drain === 'when-rebooting' ? scope : getDrainScope(steps);
  const leaving = listActiveGuests(cluster, name)
    .filter((guest) => isGuestInDrainScope(guest, leavingScope, cluster, config))
    .map((guest) => planGuestEvacuation(guest, cluster, config));
  const hasMoves = leaving.length > 0;
  // Guests with a shutdown policy keep running if the node does not reboot.
  const keepsGuestsRunning = !reboots && steps.some((step) => step.kind === 'drain' && step.sparesStopped === true);
  return {
    kind: 'planned',
    nodePlan: {
      node: name,
      steps,
      set,
      rebootReasons: reboots ? rebootReasons : [],
      drained,
      guests: leaving.filter(({ method }) => !keepsGuestsRunning || !isShutdownMethod(method)),
      ...buildNote(
        name === cluster.ownNode && cluster.nodes.length > 1 && getPurpose(config).kind !== 'node-rollback'
          ? 'last, because proxroll runs here'
          : undefined,
        rebootBlocker === undefined
          ? undefined
          : `a reboot will be needed (${rebootReasons.join('; ')}) but will be skipped, because ${rebootBlocker}`,
        rebootReasons.length === 0 && cephSteps.length === 0 ? formatUnusedFixes(name, facts) : undefined,
        !reboots && hasMoves ? describeDrainWithoutReboot(set, scope, cluster, config.drain) : undefined,
        scope === 'ha' && !hasMoves ? describeMaintenanceWithoutMoves(set, cluster, config.drain) : undefined,
        describeEarlyShutdown(planned, name, set, cluster, config),
        ...(reboots ? describeStoppedAutostartGuests(name, cluster, getPurpose(config).kind === 'node-rollback') : []),
        describeFileServerRestart(name, steps, set, cluster, config),
        describeStaleReplicas(name, getDrainScope(steps), cluster, config),
        ...skippedCeph,
        ...listPackageNotes(set),
        describeGuestsNeedingRestart(name, set, cluster),
        steps.some(({ kind }) => kind === 'maintenance-on') ? describeHaFailback(name, cluster, config) : undefined,
      ),
    },
  };
}

function formatUnusedFixes(name: string, facts: HostFacts): RichText | undefined {
  const reason = describeUnusedFixes(name, facts.unusedFixes);
  return reason && formatSkipReason(reason);
}

/** A node that is pinned to an old kernel is not up to date, even if there is nothing to install. */
function addKernelPin(reason: SkipReason, name: string, facts: HostFacts): SkipReason {
  const pin = findOutdatedKernelPin(facts);
  if (pin === undefined) return reason;
  return isSkippedAsUpToDate(reason)
    ? { why: describeKernelPin(pin), remedy: formatUnpinAdvice(name, pin), isExpected: true }
    : appendSkipReason(reason, { blocker: 'withheld', why: describeKernelPin(pin) });
}

function addUnusedFixes(reason: SkipReason, name: string, facts: HostFacts): SkipReason {
  const unused = describeUnusedFixes(name, facts.unusedFixes);
  if (unused === undefined) return reason;
  return isSkippedAsUpToDate(reason) ? unused : appendSkipReason(reason, unused);
}

function planGuestEvacuation(guest: GuestFacts, cluster: ClusterState, config: RunConfig): GuestEvacuation {
  const { vmid, kind, memoryBytes } = guest;
  const method = chooseEvacuationMethod(guest, cluster, config);
  return {
    vmid,
    title: formatGuestTitle(guest),
    method,
    ...(getGuestPolicy(guest, config) === 'migrate-or-shutdown'
      ? { policy: 'migrate-or-shutdown', ...omitUndefined({ cannotMove: cluster.shutdownFallbacks?.[vmid] }) }
      : {}),
    ...(evacuationNeedsTargetNode(method) && evacuationRestartsGuest(method, kind) ? { restarts: true } : {}),
    ...(memoryBytes.known ? { memoryBytes: memoryBytes.value } : {}),
  };
}

function buildNote(...candidates: readonly (RichText | undefined)[]): { readonly note?: RichText } {
  const notes = candidates.flatMap((note) => note ?? []);
  return notes.length === 0 ? {} : { note: joinText(notes, '; ') };
}
