/** What a check is asked about: the site as it was seen, the nodes that are in question, and what the run itself borrowed. */
import type { Config } from '../../../config/schema.ts';
import type { Finding, FindingSeverity } from '../../../model/run/finding.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import type { HostFacts, NodeFacts } from '../../../model/cluster/node.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodePlan, findNodeSkipReason } from '../plan/plan.ts';

export type CheckScope =
  /** Before anything is done. `run` when there is one already, so that its own lock and its `loans` are not held against it; `only` are the nodes a person asked for, empty for all; `refreshed` once all lists are fresh. */
  | {
      readonly when: 'start';
      readonly run?: string;
      readonly loans?: readonly TemporaryChange[];
      readonly only?: readonly string[];
      readonly refreshed?: boolean;
    }
  /** Before one node's turn. What is on loan is not held against the run. */
  | {
      readonly when: 'before-node';
      readonly node: string;
      readonly run: string;
      readonly loans: readonly TemporaryChange[];
      /** It is about to go down: guests that may be on their way to it count too. */
      readonly reboots?: true;
    };

/** A finding without the word of its check, which the list in `preflight.ts` adds. */
export type FindingDraft = Omit<Finding, 'check'>;

/** One finding, several, or none when all is well. */
export type CheckResult = FindingDraft | readonly FindingDraft[];

/** One subject of preflight. Pure and synchronous. */
export type PreflightCheck = (context: CheckContext) => CheckResult;

export interface CheckContext {
  readonly snapshot: ClusterState;
  readonly config: Config;
  readonly scope: CheckScope;
  /** Nodes this look is about: all that are to be patched, or the one whose turn it is. */
  readonly checkedNodes: readonly NodeFacts[];
  /** Those of them that answered, with what they said. The silent ones are the business of one check only. */
  readonly hosts: readonly ReachableNode[];
  /** All nodes that answered, also those that are not patched. */
  readonly allHosts: readonly ReachableNode[];
  /** Whether the node will be emptied or rebooted, as far as can be foreseen: then what hinders that is a blocker, else a warning. */
  readonly willEvacuate: (node: string) => boolean;
  readonly ownedByRun: RunOwnedState;
}

export interface ReachableNode {
  readonly node: string;
  readonly facts: HostFacts;
}

export interface RunOwnedState {
  readonly run?: string;
  /** Nodes in HA maintenance because of us. */
  readonly maintenance: readonly string[];
  /** Hosts with noout because of us. */
  readonly noout: readonly string[];
}

export function createCheckContext(snapshot: ClusterState, config: Config, scope: CheckScope): CheckContext {
  const inQuestion = snapshot.nodes.filter((node) => isInScope(node, config, scope));
  const leaving = new Map(inQuestion.map((node) => [node.name, willBeEvacuated(node, snapshot, config, scope)]));
  const loans = scope.loans ?? [];
  return {
    snapshot,
    config,
    scope,
    checkedNodes: inQuestion,
    hosts: inQuestion.flatMap(toReachableNode),
    allHosts: snapshot.nodes.flatMap(toReachableNode),
    willEvacuate: (node) => leaving.get(node) ?? true,
    ownedByRun: {
      ...(scope.run === undefined ? {} : { run: scope.run }),
      maintenance: loans.flatMap((loan) => (loan.kind === 'ha-maintenance' ? [loan.node] : [])),
      noout: loans.flatMap((loan) => (loan.kind === 'noout' ? [loan.node] : [])),
    },
  };
}

/** A finding for a fact that a check needs and that could not be read. */
export function unknownFinding(subject: string, what: string, why: string, severity: FindingSeverity = 'unknown'): FindingDraft {
  return {
    severity,
    subject,
    what,
    seen: why,
    next: `find out why on ${subject === 'cluster' ? 'this node' : subject}, then: proxroll check`,
  };
}

/** How serious it is that something hinders this node from being emptied or rebooted. */
export function getEvacuationSeverity(node: string, context: CheckContext): 'blocker' | 'warning' {
  return context.willEvacuate(node) ? 'blocker' : 'warning';
}

/** A silent node is in question all the same: it was to be patched. */
function isInScope(node: NodeFacts, config: Config, scope: CheckScope): boolean {
  if (scope.when === 'before-node' && node.name !== scope.node) return false;
  const only = scope.when === 'start' ? (scope.only ?? []) : [];
  if (!node.host.answered) return !config.excluded_nodes.includes(node.name) && (only.length === 0 || only.includes(node.name));
  return findNodeSkipReason(node, config, only) === undefined;
}

/**
 * While it is unknown what would be installed, a node is taken to leave. So is one whose turn it is although nothing is pending and no
 * reboot due: then it has been patched, and this is the last look before its reboot.
 */
function willBeEvacuated(node: NodeFacts, snapshot: ClusterState, config: Config, scope: CheckScope): boolean {
  if (!node.host.answered || !node.host.facts.pending.known) return true;
  const planned = buildNodePlan(node.name, snapshot, config);
  if (planned.kind === 'left') return scope.when === 'before-node';
  return planned.track.drained || planned.track.rebootReasons.length > 0;
}

function toReachableNode(node: NodeFacts): readonly ReachableNode[] {
  return node.host.answered ? [{ node: node.name, facts: node.host.facts }] : [];
}
