/** Defines the input of a check: the cluster state, the nodes to check, and the run's own temporary changes. */
import type { Finding, FindingSeverity } from '../../../model/run/finding.ts';
import type { RunTargets } from '../../../model/plan/targets.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import type { HostFacts, NodeFacts } from '../../../model/cluster/node.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { canTryInstalledVersions } from '../plan/canaries.ts';
import { buildNodePlan, withPlannedTurns } from '../plan/plan.ts';
import { findNodeSkipReason } from '../plan/skipped-nodes.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { withPlannedKernelPins } from '../plan/reboot/kernel-pin.ts';
import { isNodeExcluded, isRebootHeldBack } from '../../../config/node-settings.ts';
import { findPinnedGuestsSkipReason } from '../plan/pinned-guests.ts';
import { getDrainScope, isGuestInDrainScope, type DrainScope } from '../../../model/plan/drain-scope.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { findManualNode, findNodeRollback } from '../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

export type PreflightScope =
  /**
   * The scope for checks at the start of a run, before anything is changed. If the run already exists, `run` is its ID and
   * `temporaryChanges` lists its temporary changes, so that the run's own lock and changes are not reported as problems. `only` lists the
   * nodes that the user requested; an empty list means all nodes. `refreshed` is true once all package lists are up to date.
   */
  | {
      readonly when: 'start';
      readonly run?: string;
      readonly temporaryChanges?: readonly TemporaryChange[];
      readonly only?: readonly string[];
      readonly refreshed?: boolean;
      readonly targets?: RunTargets | undefined;
    }
  /**
   * The scope for checks just before one node is patched. `temporaryChanges` lists the run's own temporary changes, so that they are not
   * reported as problems.
   */
  | {
      readonly when: 'before-node';
      readonly node: string;
      readonly run: string;
      readonly temporaryChanges: readonly TemporaryChange[];
      /** True if the node is about to reboot. The checks then also consider guests that may be migrating to the node. */
      readonly reboots?: true;
      /** The guests that the configuration protected when the run began. */
      readonly protectedGuests?: readonly string[] | undefined;
    };

/** A finding that does not have its check's name yet. `runPreflightChecks` adds the name. */
export type FindingWithoutCheckName = Omit<Finding, 'check'>;

/** A check returns one finding, several findings, or an empty list if it passes. */
export type PreflightCheckFindings = FindingWithoutCheckName | readonly FindingWithoutCheckName[];

/** A check is a pure, synchronous function. */
export type PreflightCheck = (context: PreflightContext) => PreflightCheckFindings;

export interface PreflightContext {
  readonly cluster: ClusterState;
  readonly config: RunConfig;
  readonly scope: PreflightScope;
  /** The node that `proxroll drain` empties for manual maintenance. It is missing for all other runs. */
  readonly manualNode?: string;
  /**
   * The nodes to check. At the start of a run these are all nodes to be patched; later, the list holds only the node that is patched next.
   */
  readonly checkedNodes: readonly NodeFacts[];
  /** The nodes in `checkedNodes` that are reachable. Unreachable nodes are reported only by the SSH check. */
  readonly hosts: readonly ReachableNode[];
  /** All reachable nodes, including those that will not be patched. */
  readonly allHosts: readonly ReachableNode[];
  /** Predicts whether the node will be drained or rebooted. If not, a problem that would prevent a drain is only a warning. */
  readonly willEvacuate: (node: string) => boolean;
  /** Predicts which guests will leave the node. The scope is `all` for a node that reboots. */
  readonly predictDrainScope: (node: string) => DrainScope;
  readonly ownedByRun: ClusterChangesOwnedByRun;
}

export interface ReachableNode {
  readonly node: string;
  readonly facts: HostFacts;
}

export interface ClusterChangesOwnedByRun {
  readonly run?: string;
  /** The nodes that the run has put into HA maintenance mode. */
  readonly maintenance: readonly string[];
  /** The hosts on which the run has set Ceph's `noout` flag. */
  readonly noout: readonly string[];
}

export function createPreflightContext(observed: ClusterState, config: RunConfig, scope: PreflightScope): PreflightContext {
  // Right before a reboot, only the pin that is really in place counts.
  const pinned = scope.when === 'before-node' && scope.reboots === true ? observed : withPlannedKernelPins(observed, config);
  const cluster = scope.when === 'start' ? withPlannedTurns(pinned, config, scope.only ?? []) : pinned;
  const inQuestion = cluster.nodes.filter((node) => isInScope(node, cluster, config, scope));
  const scopes = new Map(inQuestion.map((node) => [node.name, predictNodeDrainScope(node, cluster, config, scope)]));
  const temporaryChanges = scope.temporaryChanges ?? findNodeRollback(config)?.inherited ?? [];
  return {
    cluster,
    config,
    scope,
    ...omitUndefined({ manualNode: findManualNode(config) }),
    checkedNodes: inQuestion,
    hosts: inQuestion.flatMap(toReachableNode),
    allHosts: cluster.nodes.flatMap(toReachableNode),
    willEvacuate: (node) => scopes.get(node) !== 'none',
    predictDrainScope: (node) => scopes.get(node) ?? 'all',
    ownedByRun: {
      ...(scope.run === undefined ? {} : { run: scope.run }),
      maintenance: temporaryChanges.flatMap((change) => (change.kind === 'ha-maintenance' ? [change.node] : [])),
      noout: temporaryChanges.flatMap((change) => (change.kind === 'noout' ? [change.node] : [])),
    },
  };
}

/** Builds the finding that a check reports when it cannot read information that it needs. */
export function buildReadFailureFinding(
  subject: string,
  headline: string,
  why: string,
  severity: FindingSeverity = 'unknown',
): FindingWithoutCheckName {
  return {
    severity,
    subject,
    headline,
    evidence: why,
    advice: rich`investigate the cause on ${subject === 'cluster' ? 'this node' : subject}, then: ${cmd`proxroll check`}`,
  };
}

/**
 * Returns the severity of a problem that prevents draining or rebooting a node. The problem blocks the run only if the node will actually
 * be drained or rebooted; otherwise it is a warning.
 */
export function getSeverityOfDrainProblem(node: string, context: PreflightContext): 'blocker' | 'warning' {
  return context.willEvacuate(node) ? 'blocker' : 'warning';
}

/** Returns whether the guest will have to leave its node or stop. */
export function willEvacuateGuest(guest: GuestFacts, { cluster, config, predictDrainScope }: PreflightContext): boolean {
  return isGuestInDrainScope(guest, predictDrainScope(guest.node), cluster, config);
}

/** Returns the severity of a problem that keeps one guest from leaving its node or stopping. */
export function getSeverityOfGuestProblem(guest: GuestFacts, context: PreflightContext): 'blocker' | 'warning' {
  return willEvacuateGuest(guest, context) ? 'blocker' : 'warning';
}

/** Returns whether the node will be emptied or rebooted. A node that only its HA guests leave stays in service. */
export function willTakeNodeOutOfService(node: string, context: PreflightContext): boolean {
  return context.predictDrainScope(node) === 'all';
}

/** Returns whether the checks cover this node. A node that was meant to be patched is covered even if it is unreachable. */
function isInScope(node: NodeFacts, cluster: ClusterState, config: RunConfig, scope: PreflightScope): boolean {
  if (scope.when === 'before-node' && node.name !== scope.node) return false;
  const only = scope.when === 'start' ? (scope.only ?? []) : [];
  if (!node.host.answered) return !isNodeExcluded(config, node.name) && (only.length === 0 || only.includes(node.name));
  if (findNodeSkipReason(node, config, only) !== undefined) return false;
  return (scope.when === 'before-node' && scope.reboots === true) || findPinnedGuestsSkipReason(node.name, cluster, config) === undefined;
}

/**
 * Predicts which guests will leave a node. Returns `all` if the node's pending packages are unknown. Also returns `all` for the
 * node currently being patched if it has nothing left to install, because this check then directly precedes the node's reboot.
 */
function predictNodeDrainScope(node: NodeFacts, cluster: ClusterState, config: RunConfig, scope: PreflightScope): DrainScope {
  if (!node.host.answered || !node.host.facts.pending.known) return 'all';
  if (scope.when === 'before-node' && scope.reboots === true) return 'all';
  const planned = buildNodePlan(node.name, cluster, config, canTryInstalledVersions(node.name, cluster, config));
  if (planned.kind === 'left') return scope.when === 'before-node' && !isRebootHeldBack(config, node.name) ? 'all' : 'none';
  return planned.nodePlan.rebootReasons.length > 0 ? 'all' : getDrainScope(planned.nodePlan.steps);
}

function toReachableNode(node: NodeFacts): readonly ReachableNode[] {
  return node.host.answered ? [{ node: node.name, facts: node.host.facts }] : [];
}
