/** Reports an offline node. It blocks the run unless it is an excluded node that is switched off. */
import { judgeOfflineNode, type OfflineNodeVerdict } from '../../../../gates/admission/offline-nodes.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';
import { formatSuggestedFixes } from '../../../../model/run/finding.ts';
import type { FindingWithoutCheckName, PreflightContext } from '../check-context.ts';
import { patchesNodes } from '../run-scope.ts';
import { assessQuorumWithoutNode } from './quorum-votes.ts';
import { isNodeExcluded, suggestNodeSetting } from '../../../../config/node-settings.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

export function isToleratedOfflineNode(node: NodeFacts, context: PreflightContext): boolean {
  return !node.online && judgeNode(node, context) === 'tolerated';
}

function judgeNode({ name, host }: NodeFacts, { cluster: { membership, nodes }, config, scope }: PreflightContext): OfflineNodeVerdict {
  return judgeOfflineNode({
    isExcluded: isNodeExcluded(config, name),
    isReachable: host.answered,
    hostsMovedGuests: (scope.temporaryChanges ?? []).some((change) => 'to' in change && change.to === name),
    configuredNodeVotes: nodes.reduce((sum, { votes }) => sum + votes, 0),
    quorum: membership.kind === 'cluster' && membership.quorum.known ? membership.quorum.value : undefined,
  });
}

export function describeOfflineNode(node: NodeFacts, context: PreflightContext): FindingWithoutCheckName {
  const { name } = node;
  const verdict = judgeNode(node, context);
  const offline = {
    subject: name,
    headline: `${name} is offline`,
    evidence: 'corosync on the local node does not list that node as a member',
  };
  if (verdict === 'tolerated')
    return {
      ...offline,
      severity: 'warning',
      advice: `no action needed if it is meant to be off; ${patchesNodes(context) ? 'it has patch: false' : 'this run patches no node'}`,
    };
  const start = `start ${name} and wait until it is back`;
  if (verdict !== 'votes-overridden' && isUnderManualMaintenance(name, context))
    return {
      ...offline,
      severity: 'blocker',
      evidence: `it is drained for manual maintenance, and ${offline.evidence}`,
      advice: `when your work is done, ${start}`,
    };
  // A node that answers is neither switched off nor gone.
  if (verdict === 'isolated')
    return {
      ...offline,
      severity: 'blocker',
      advice: rich`on ${name}: ${cmd`journalctl -b -u corosync -u pve-cluster`}; bring the node back into the cluster`,
    };
  const startAndCheck = rich`${start}; to check that: ${cmd`pvecm status`}`;
  const remove = rich`only if it is permanently gone and will never boot again: ${cmd`pvecm delnode ${name}`}`;
  const advice = rich`${startAndCheck}; ${remove}`;
  if (verdict === 'votes-overridden')
    return {
      ...offline,
      severity: 'blocker',
      evidence: `${offline.evidence}, and the expected votes have been lowered (pvecm expected), so quorum no longer guards against a split cluster`,
      advice,
    };
  // A node that fails during a run was not switched off on purpose, so excluding it is only suggested at the start.
  if (verdict !== 'not-excluded' || context.scope.when !== 'start' || !keepsQuorumDuringReboots(context))
    return { ...offline, severity: 'blocker', advice };
  const offlineNames = context.cluster.nodes.filter(({ online }) => !online).map((other) => other.name);
  const fixes = [
    { how: startAndCheck },
    suggestNodeSetting('if it is meant to be off, continue without it', context.config, offlineNames, 'patch', false),
    { how: remove },
  ];
  return { ...offline, severity: 'blocker', advice: formatSuggestedFixes(fixes), fixes };
}

/** Such a node is expected to be off, and must not be removed from the cluster or excluded from runs because of that. */
function isUnderManualMaintenance(node: string, { cluster: { lock }, scope }: PreflightContext): boolean {
  return scope.when === 'start' && lock.known && lock.value !== 'free' && lock.value.manualNode === node;
}

function keepsQuorumDuringReboots({ cluster: { membership, nodes }, checkedNodes }: PreflightContext): boolean {
  if (membership.kind === 'lone' || !membership.quorum.known) return false;
  const { value: quorum } = membership.quorum;
  return checkedNodes.every(({ name }) => assessQuorumWithoutNode(quorum, nodes, name).kind === 'yes');
}
