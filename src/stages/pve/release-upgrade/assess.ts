/** Decides whether the cluster is ready for the release upgrade, and lists the remaining nodes with their commands. */
import type { Config } from '../../../config/schema.ts';
import { getAcceptanceId } from '../../../gates/admission/acceptable-findings.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { findPresentCeph } from '../discovery/nodes/node-selectors.ts';
import { planReleaseSequence } from '../placement/release-sequence.ts';
import { isEnforcedByDrain, runDrainGates, type WaitingDrainRun } from './drain-gates.ts';
import type { ReleaseCheckName } from './explanations.ts';
import type { NodeReleaseFacts } from './inspect-node.ts';
import { listReleaseProblems } from './node-checks.ts';
import { isBeforeUpgrade, type ReleasePhase } from './phase.ts';
import { buildUnknownProblem, mergeProblemsOfNodes, type ReleaseProblem } from './problems.ts';
import { newRelease, releaseCheckCommand } from '../../../model/cluster/supported-upgrade.ts';
import { buildReleaseSteps, listRepositoryLines, type ReleaseStep } from './steps.ts';
import { isNodeExcluded, locateNodeSetting } from '../../../config/node-settings.ts';
import { rich, type RichText } from '../../../model/text/rich-text.ts';
import { type GuestIdentities, identifyClusterGuests } from '../../../model/guests/guest-identities.ts';

export interface ReleaseAssessmentInput {
  readonly cluster: ClusterState;
  readonly config: Config;
  /** The facts of every node, keyed by its name. */
  readonly nodes: ReadonlyMap<string, QueryResult<NodeReleaseFacts>>;
  readonly drain: WaitingDrainRun | undefined;
  /** The finding about an unfinished run that would keep `drain` from starting. */
  readonly runFindings: readonly Finding[];
  readonly acceptedIds: readonly string[];
  /** The options that every printed proxroll command needs, such as `--config`. */
  readonly globalArgs: readonly string[];
}

export interface ReleaseAssessment extends GuestIdentities {
  readonly blocked: boolean;
  readonly findings: readonly Finding[];
  /** The nodes that remain, in their order. The list is empty once all nodes run the new release. */
  readonly sequence: readonly NodeReleasePlan[];
}

export interface NodeReleasePlan {
  readonly node: string;
  readonly phase: ReleasePhase | 'unknown';
  /** The repositories that the node has after its steps. The list is empty once the node has been upgraded. */
  readonly repositories: readonly string[];
  /** While the cluster is blocked, only a node that must finish its upgrade, can reboot or must be undrained has steps. */
  readonly steps: readonly ReleaseStep[];
}

/** These checks apply only to nodes that have not been upgraded, so their findings do not keep an upgraded node from rebooting. */
const preUpgradeChecks: readonly string[] = ['release-sources', 'release-packages'] satisfies ReleaseCheckName[];

export function assessReleaseUpgrade(input: ReleaseAssessmentInput): ReleaseAssessment {
  const { cluster, config, drain, acceptedIds, globalArgs } = input;
  const remaining = [...input.nodes].filter(([, facts]) => !facts.known || facts.value.phase !== 'done');
  if (remaining.length === 0) return { blocked: false, findings: [], sequence: [] };

  const known = remaining.flatMap(([, facts]) => (facts.known ? [facts.value] : []));
  const gates = runDrainGates(cluster, config, known, drain);
  const gateFindings = [...new Map([...gates.values()].flat().map((finding) => [JSON.stringify(finding), finding])).values()];
  const proof = planReleaseSequence(cluster, config, newRelease.pveMajor, drain);
  // The ordinary checks describe a guest that cannot move in more detail than the proof does.
  const proofFindings = proof.findings.filter(
    ({ check }) => !gateFindings.some((other) => other.check === check && isBlockingFinding(other)),
  );
  const nodeFindings = mergeProblemsOfNodes(remaining.map(([node, facts]) => ({ node, problems: listProblems(node, facts, input) })));
  const findings = [...input.runFindings, ...nodeFindings, ...gateFindings, ...proofFindings].map((finding) =>
    applyAcceptance(finding, acceptedIds, releaseCheckCommand),
  );
  const blocked = findings.some(isBlockingFinding);
  const isRebootBlocked = findings.some((finding) => isBlockingFinding(finding) && !preUpgradeChecks.includes(finding.check));

  const listAccepted = (candidates: readonly Finding[]) =>
    acceptedIds.filter((id) => candidates.some((finding) => getAcceptanceId(finding) === id));
  const getPosition = (node: string) => (proof.order.includes(node) ? proof.order.indexOf(node) : proof.order.length);
  const sequence = remaining.map(([node, result]): NodeReleasePlan => {
    if (!result.known) return { node, phase: 'unknown', repositories: [], steps: [] };
    const { phase, sources, isDrained } = result.value;
    const hasSteps = !blocked || phase === 'rebooted' || phase === 'upgrading' || (phase === 'upgraded' && isDrained && !isRebootBlocked);
    const acceptedForDrain = isDrained ? [] : listAccepted((gates.get(node) ?? []).filter(isEnforcedByDrain));
    const options = { ownNode: cluster.ownNode, globalArgs, acceptedForCheck: acceptedIds, acceptedForDrain };
    return {
      node,
      phase,
      repositories: isBeforeUpgrade(phase) ? listRepositoryLines(sources) : [],
      steps: hasSteps ? buildReleaseSteps(result.value, options) : [],
    };
  });
  // A half-upgraded node must be finished before another one is started. A drained node precedes it, because only one can be drained.
  const getUrgency = ({ node, phase }: NodeReleasePlan) => (node === drain?.node ? 2 : phase === 'upgrading' ? 1 : 0);
  sequence.sort((a, b) => getUrgency(b) - getUrgency(a) || getPosition(a.node) - getPosition(b.node));
  return { blocked, findings, sequence, ...identifyClusterGuests(cluster) };
}

function listProblems(
  node: string,
  facts: QueryResult<NodeReleaseFacts>,
  { cluster, config }: ReleaseAssessmentInput,
): readonly ReleaseProblem[] {
  if (!facts.known) return [buildUnknownProblem('release-version', 'the state of the upgrade is unknown', facts.why)];
  const problems = listReleaseProblems(facts.value, findPresentCeph(cluster));
  if (facts.value.isDrained || !isNodeExcluded(config, node)) return problems;
  const headline = 'an excluded node must be upgraded too';
  return [
    {
      check: 'release-version',
      severity: 'blocker',
      headline,
      evidence: 'it has patch: false',
      advice: `remove ${locateNodeSetting(config, node, 'patch')}`,
    },
    ...problems,
  ];
}

/** An acceptance is not stored. It applies to this check, and the printed commands pass it on. */
export function applyAcceptance(finding: Finding, acceptedIds: readonly string[], checkCommand: RichText): Finding {
  const id = getAcceptanceId(finding);
  if (id === undefined) return finding;
  if (acceptedIds.includes(id)) return { ...finding, id, severity: 'warning', advice: rich`accepted; otherwise: ${finding.advice}` };
  return { ...finding, id, advice: rich`${finding.advice}; or accept this finding: add --accept ${id} to ${String(checkCommand)}` };
}
