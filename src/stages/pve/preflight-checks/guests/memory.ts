/** Checks that the guests of each node will fit into the memory of the other nodes when that node is drained. */
import { formatList, formatBytes } from '../../../../model/text/format.ts';
import { isBasicHaScheduler } from '../../placement/ha-scheduler-kind.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { findReleaseHoldHint } from '../../placement/held-nodes.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { listHaDrainTargets } from '../../../../model/migration/ha-rules.ts';
import { isOnNewerRelease } from '../../../../model/migration/release-obstacles.ts';
import {
  findMigrationObstacles,
  getMemoryCapacity,
  getMigrationOptions,
  type GuestPlacementResult,
} from '../../placement/eligible-targets.ts';
import type { MigrationPlanSummary } from '../../../../model/plan/plan.ts';
import { formatSuggestedFixes, maxSuggestedFixes, type SuggestedFix } from '../../../../model/run/finding.ts';
import type { Config } from '../../../../config/schema.ts';
import { planNodeEvacuation } from '../../plan/guest-moves.ts';
import { planCheckedMoves, suggestHaScheduler, suggestMemorySettings, suggestShutdownsForMemory } from './memory-fixes.ts';
import { getGuestPlacementForDrain } from './placement.ts';
import { suggestPreparingTargets } from './unmovable/fixes.ts';
import {
  buildReadFailureFinding,
  getSeverityOfDrainProblem,
  type PreflightContext,
  type PreflightCheck,
  type FindingWithoutCheckName,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { rich, type RichText } from '../../../../model/text/rich-text.ts';

export const checkMemoryCapacity: PreflightCheck = (context) => {
  if (context.cluster.membership.kind === 'lone') return [];
  const moves = planCheckedMoves(context);
  // The migrations of the whole run are planned together, because a guest that does not fit on any node now may fit after another guest has
  // moved.
  const isSolvable = moves === undefined || moves.kind === 'planned';
  const settings = isSolvable ? [] : suggestMemorySettings(context);
  // `sentTo` is the target node that the HA manager would pick. If it is set, planning failed because of that particular target, not
  // because the cluster has too little memory in total.
  if (!isSolvable && moves.sentTo !== undefined) return explainFailedPlan(moves, settings, context);
  const perNodeFindings = context.checkedNodes.flatMap(({ name }) => {
    if (isSolvable && context.willEvacuate(name)) return [];
    const placement = getGuestPlacementForDrain(name, context);
    const unplaced = placement.lackingMemory.map(({ guest }) => formatGuestTitle(guest));
    const planMoves = (config: Config) => planNodeEvacuation(name, context.cluster, config, context.predictDrainScope(name));
    return [describeMemoryShortage(placement, name, context)]
      .flat()
      .map((finding) => addFixes(finding, () => [...suggestShutdownsForMemory(name, unplaced, planMoves, context), ...settings]));
  });
  return isSolvable || perNodeFindings.some((finding) => finding.subject === moves.node)
    ? perNodeFindings
    : [...perNodeFindings, explainFailedPlan(moves, settings, context)];
};

type FailedMovePlan = Exclude<MigrationPlanSummary, { kind: 'planned' }>;

/** Puts the fixes that were tested before the finding's general advice. Testing takes time, so it is done only for a blocker. */
function addFixes(finding: FindingWithoutCheckName, findTestedFixes: () => readonly SuggestedFix[]): FindingWithoutCheckName {
  const tested = finding.severity === 'blocker' ? findTestedFixes() : [];
  if (tested.length === 0) return finding;
  const fixes = [...tested, { how: finding.advice }].slice(0, maxSuggestedFixes);
  return { ...finding, advice: formatSuggestedFixes(fixes), fixes };
}

function explainFailedPlan(moves: FailedMovePlan, settings: readonly SuggestedFix[], context: PreflightContext): FindingWithoutCheckName {
  const planMoves = (config: Config) => planCheckedMoves({ ...context, config });
  const lacksOnlyMemory = moves.sentTo !== undefined && listHaTargetObstacles(moves.guests[0], moves.sentTo, context).length === 0;
  return addFixes(describeFailedPlan(moves, context), () => [
    ...(lacksOnlyMemory ? suggestHaScheduler(context) : []),
    ...suggestShutdownsForMemory(moves.node, moves.guests, planMoves, context),
    ...settings,
  ]);
}

/** Builds the finding for a migration plan that failed for a reason other than the total free memory of the other nodes. */
function describeFailedPlan(
  { kind, node, missingBytes, guests, sentTo }: FailedMovePlan,
  context: PreflightContext,
): FindingWithoutCheckName {
  const capacity = sentTo === undefined ? undefined : getMemoryCapacity(sentTo, context.cluster, context.config);
  if (sentTo !== undefined && capacity?.known === false)
    return buildReadFailureFinding(
      sentTo,
      `cannot tell whether ${sentTo} has enough memory for ${guests[0] ?? ''}`,
      capacity.why,
      context.willEvacuate(node) ? 'unknown' : 'warning',
    );
  const targetObstacles = sentTo === undefined ? [] : listHaTargetObstacles(guests[0], sentTo, context);
  if (sentTo !== undefined && targetObstacles.length > 0)
    return {
      severity: getSeverityOfDrainProblem(node, context),
      subject: node,
      headline: `the HA manager would send ${guests[0] ?? ''} from ${node} to ${sentTo}, where it cannot run`,
      evidence: `${targetObstacles.join('; ')}; the HA manager does not check this when it picks a node`,
      advice: adviseOnUnfitHaTarget(guests[0], sentTo, context),
    };
  if (sentTo !== undefined)
    return {
      severity: getSeverityOfDrainProblem(node, context),
      subject: node,
      headline: `the HA manager would send ${guests[0] ?? ''} from ${node} to ${sentTo}, which has too little memory for it`,
      evidence: `${sentTo} needs ${formatBytes(missingBytes)} more memory; ${isBasicHaScheduler(context.cluster.crs) ? 'the HA manager picks nodes by their number of services, not by memory' : 'the HA manager counts the ZFS cache as used memory'}`,
      advice: `free ${formatBytes(missingBytes)} on ${sentTo}`,
    };
  return {
    severity: getSeverityOfDrainProblem(node, context),
    subject: node,
    headline:
      kind === 'impossible'
        ? `${node} cannot be drained: the other nodes have too little memory`
        : `could not find a target node with enough memory for every guest on ${node}`,
    evidence: `the other nodes need ${formatBytes(missingBytes)} more memory${guests.length === 0 ? '' : `; cannot place ${formatTruncatedList(guests.slice(0, maxListed), guests.length)}`}`,
    advice: `free ${formatBytes(missingBytes)} of memory on the other nodes`,
  };
}

/** Lists the reasons, other than memory, why a guest cannot run on the target node that the HA manager would pick. */
function listHaTargetObstacles(title: string | undefined, sentTo: string, { cluster, config }: PreflightContext): readonly string[] {
  const guest = findGuestByTitle(title, cluster);
  return guest === undefined ? [] : findMigrationObstacles(guest, sentTo, cluster, getMigrationOptions(guest, cluster, config));
}

/** The advice covers every node that the HA manager may pick, because it would otherwise pick the next one with the same problem. */
function adviseOnUnfitHaTarget(title: string | undefined, sentTo: string, context: PreflightContext): RichText {
  const { cluster, config } = context;
  const guest = findGuestByTitle(title, cluster);
  const others = guest === undefined ? [] : listHaDrainTargets(guest, cluster).filter((name) => name !== sentTo);
  const unfit = [sentTo, ...others.filter((name) => listHaTargetObstacles(title, name, context).length > 0)];
  const repair =
    guest && (suggestPreparingTargets(unfit, { guest, cluster, config }) ?? suggestPreparingTargets([sentTo], { guest, cluster, config }));
  return rich`${repair ?? `fix the problem on ${sentTo}`}, or exclude ${formatList(unfit)} with an HA rule`;
}

function findGuestByTitle(title: string | undefined, { guests }: ClusterState): GuestFacts | undefined {
  return guests.known ? guests.value.find((guest) => formatGuestTitle(guest) === title) : undefined;
}

function describeMemoryShortage(
  { lackingMemory, capacities, requiredBytes }: GuestPlacementResult,
  node: string,
  context: PreflightContext,
): PreflightCheckFindings {
  const first = lackingMemory[0];
  if (first === undefined) return [];
  const others = capacities.filter((capacity) => capacity.node !== node && !isOnNewerRelease(node, capacity.node, context.cluster));
  const getBytes = (capacity: GuestPlacementResult['capacities'][number]): number =>
    capacity.capacityBytes.known ? capacity.capacityBytes.value : -Infinity;
  const largestFirst = [...others].sort((a, b) => getBytes(b) - getBytes(a));
  const capacityTexts = largestFirst
    .slice(0, maxListed)
    .map(({ node: name, capacityBytes }) =>
      findReleaseHoldHint(getNodeOrThrow(context.cluster, name)) !== undefined
        ? `${name} is on hold`
        : `${name} can accept ${capacityBytes.known ? formatBytes(Math.max(0, capacityBytes.value)) : 'an unknown amount'}`,
    );
  const unplacedGuests = lackingMemory.map(({ guest, bytes }) => `${formatGuestTitle(guest)} (${formatBytes(bytes)})`);
  const smallestShortage = [...first.missing].sort((a, b) => a.bytes - b.bytes)[0];
  return {
    severity: getSeverityOfDrainProblem(node, context),
    subject: node,
    headline: `the guests of ${node} do not fit into the memory of the other nodes`,
    evidence:
      `${formatBytes(requiredBytes)} must move; ${formatTruncatedList(capacityTexts, others.length)}; cannot place ${formatTruncatedList(unplacedGuests.slice(0, maxListed), unplacedGuests.length)}` +
      `${smallestShortage === undefined ? '' : `: ${smallestShortage.node} needs ${formatBytes(smallestShortage.bytes)} more`}`,
    advice: `stop or shrink ${formatTruncatedList(
      lackingMemory.slice(0, maxListed).map(({ guest }) => formatGuestTitle(guest)),
      lackingMemory.length,
    )}`,
  };
}

/** The maximum number of nodes or guests that a finding lists by name. Any others are only counted. */
const maxListed = 6;

function formatTruncatedList(items: readonly string[], count: number): string {
  return count > items.length ? `${items.join(', ')} and ${count - items.length} more` : formatList(items);
}
