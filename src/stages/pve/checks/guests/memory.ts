/** The guests of each node that will be emptied fit into the memory of the others, at the time when it is emptied. */
import { formatList, formatBytes } from '../../../../model/text/format.ts';
import { isBasicHaScheduler } from '../../clients/ha-scheduler.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import { findMigrationObstacles, getMigrationOptions, type GuestPlacement } from '../../placement/targets.ts';
import type { MigrationPlanSummary } from '../../../../model/plan/plan.ts';
import { planNodeEvacuation } from '../../plan/guest-moves.ts';
import { buildClusterPlan } from '../../plan/plan.ts';
import { getNodePlacement } from './placement.ts';
import { getEvacuationSeverity, type CheckContext, type PreflightCheck, type FindingDraft, type CheckResult } from '../check-context.ts';

export const checkMemoryCapacity: PreflightCheck = (context) => {
  if (context.snapshot.membership.kind === 'lone') return [];
  const moves = planCheckedMoves(context);
  // Found on the whole: guests that find no place where they stand today may well find one once another has made room.
  const possible = moves === undefined || moves.kind === 'planned';
  // There is room, only not where the manager goes.
  if (!possible && moves.sentTo !== undefined) return describeFailedPlan(moves, context);
  const alone = context.checkedNodes.flatMap((node) =>
    possible && context.willEvacuate(node.name) ? [] : describeMemoryShortage(getNodePlacement(node.name, context), node.name, context),
  );
  return possible || alone.some((said) => said.subject === moves.node) ? alone : [...alone, describeFailedPlan(moves, context)];
};

type FailedMovePlan = Exclude<MigrationPlanSummary, { kind: 'planned' }>;

/** What the whole run moves, or the turn that is about to begin. */
function planCheckedMoves({ snapshot, config, scope }: CheckContext): MigrationPlanSummary | undefined {
  return scope.when === 'start'
    ? buildClusterPlan(snapshot, config, scope.only ?? []).moves
    : planNodeEvacuation(scope.node, snapshot, config);
}

/** Each node could be emptied by itself, or is too full for sums alone to tell why not. */
function describeFailedPlan({ kind, node, missingBytes, guests, sentTo }: FailedMovePlan, context: CheckContext): FindingDraft {
  const wrong = sentTo === undefined ? [] : listHaTargetObstacles(guests[0], sentTo, context);
  if (sentTo !== undefined && wrong.length > 0)
    return {
      severity: getEvacuationSeverity(node, context),
      subject: node,
      what: `the HA manager would send ${guests[0] ?? ''} from ${node} to ${sentTo}, where it cannot run`,
      seen: `${wrong.join('; ')}; the manager does not check that`,
      next: `fix that on ${sentTo}, let an HA rule keep it away from there, or let it be stopped and started (policy shutdown)`,
    };
  if (sentTo !== undefined)
    return {
      severity: getEvacuationSeverity(node, context),
      subject: node,
      what: `the HA manager would send ${guests[0] ?? ''} from ${node} to ${sentTo}, where it has no room`,
      seen: `${formatBytes(missingBytes)} of memory are missing on ${sentTo}; ${isBasicHaScheduler(context.snapshot.crs) ? 'the manager goes by the number of services, not by memory' : "the manager takes ZFS's cache for memory in use"}`,
      next: `free ${formatBytes(missingBytes)} on ${sentTo}, let the manager count memory (crs: ha=static in datacenter.cfg), or let guests of ${node} be stopped and started (policy shutdown)`,
    };
  return {
    severity: getEvacuationSeverity(node, context),
    subject: node,
    what: kind === 'impossible' ? `${node} cannot be emptied: the other nodes have too little memory` : `no way was found to empty ${node}`,
    seen: `${formatBytes(missingBytes)} of memory are missing on the other nodes${guests.length === 0 ? '' : `; no place for ${formatTruncatedList(guests.slice(0, maxListed), guests.length)}`}`,
    next: `free ${formatBytes(missingBytes)} there, allow guests of ${node} to be stopped and started (policy shutdown), or lower limits.memory_reserve_percent (${context.config.limits.memory_reserve_percent})`,
  };
}

/** What is in its way there besides memory. */
function listHaTargetObstacles(title: string | undefined, sentTo: string, { snapshot, config }: CheckContext): readonly string[] {
  const guest = snapshot.guests.known ? snapshot.guests.value.find((one) => formatGuestTitle(one) === title) : undefined;
  return guest === undefined
    ? []
    : findMigrationObstacles(guest, sentTo, snapshot, getMigrationOptions(guest, snapshot, config, { olderTargets: 'allow' }));
}

function describeMemoryShortage(
  { lackingMemory: short, capacities: rooms, requiredBytes: wantedBytes }: GuestPlacement,
  node: string,
  context: CheckContext,
): CheckResult {
  const first = short[0];
  if (first === undefined) return [];
  const others = rooms.filter((room) => room.node !== node);
  const figure = (room: GuestPlacement['capacities'][number]): number => (room.capacityBytes.known ? room.capacityBytes.value : -Infinity);
  const mostFirst = [...others].sort((a, b) => figure(b) - figure(a));
  const roomText = mostFirst
    .slice(0, maxListed)
    .map(
      ({ node: name, capacityBytes: roomBytes }) =>
        `${name} has room for ${roomBytes.known ? formatBytes(Math.max(0, roomBytes.value)) : 'an unknown amount'}`,
    );
  const without = short.map(({ guest, bytes }) => `${formatGuestTitle(guest)} (${formatBytes(bytes)})`);
  const least = [...first.missing].sort((a, b) => a.bytes - b.bytes)[0];
  return {
    severity: getEvacuationSeverity(node, context),
    subject: node,
    what: `the guests of ${node} do not fit into the memory of the other nodes`,
    seen:
      `${formatBytes(wantedBytes)} must move; ${formatTruncatedList(roomText, others.length)}; no place for ${formatTruncatedList(without.slice(0, maxListed), without.length)}` +
      `${least === undefined ? '' : `: ${formatBytes(least.bytes)} are missing on ${least.node}`}`,
    next: `stop or shrink guests, allow some of ${node} to be stopped and started (policy shutdown), or lower limits.memory_reserve_percent (${context.config.limits.memory_reserve_percent})`,
  };
}

/** How many nodes or guests are named before the rest is counted. */
const maxListed = 6;

function formatTruncatedList(words: readonly string[], count: number): string {
  return count > words.length ? `${words.join(', ')} and ${count - words.length} more` : formatList(words);
}
