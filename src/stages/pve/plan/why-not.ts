/** Why a node or a guest is not dealt with as one would wish, each reason with the smallest change that would lift it. Pure. */
import type { Config } from '../../../config/schema.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { formatGuestTitle, needsEvacuation, type GuestFacts } from '../../../model/guests/guest.ts';
import { findMigrationObstacles, getMigrationOptions } from '../placement/targets.ts';
import type { Plan } from '../../../model/plan/plan.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getGuestPolicy, needsTargetNode, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { formatBytes, gib } from '../../../model/text/format.ts';
import type { PlacementProblem } from '../placement/solver/problem.ts';
import { solvePlacement } from '../placement/solver/solve.ts';
import { canEvacuateWithPolicy } from '../placement/policy-feasibility.ts';
import { searchMovesForNodePlans } from './guest-moves.ts';

export interface WhyNotReason {
  /** The node or guest it is about. */
  readonly subject: string;
  readonly why: string;
  /** What would have to change; empty when nothing needs to. */
  readonly lift: string;
}

export interface CheckedPlan {
  readonly snapshot: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
}

/** @param asked a node, a vmid or a guest's name; everything when missing @returns nothing when there is no such thing */
export function explainWhyNot(asked: string | undefined, judged: CheckedPlan, config: Config): readonly WhyNotReason[] | undefined {
  const { snapshot } = judged;
  if (asked === undefined)
    return [
      ...judged.findings.filter(isBlockingFinding).map((finding) => explainFinding(finding, judged, config)),
      ...explainSkippedNodes(judged.plan),
    ];
  if (snapshot.nodes.some((node) => node.name === asked)) return explainNode(asked, judged, config);
  const guests = snapshot.guests.known ? snapshot.guests.value : [];
  const guest = guests.find(({ vmid }) => String(vmid) === asked) ?? guests.find(({ name }) => name !== '' && name === asked);
  return guest === undefined ? undefined : explainGuest(guest, judged, config);
}

function explainNode(node: string, judged: CheckedPlan, config: Config): readonly WhyNotReason[] {
  const { snapshot, findings, plan } = judged;
  const titles = snapshot.guests.known ? snapshot.guests.value.filter((guest) => guest.node === node).map(formatGuestTitle) : [];
  const about = findings.filter((finding) => isBlockingFinding(finding) && [node, 'cluster', ...titles].includes(finding.subject));
  return [
    ...explainSkippedNodes(plan).filter(({ subject }) => subject === node),
    ...about.map((finding) => explainFinding(finding, judged, config)),
  ];
}

function explainGuest(guest: GuestFacts, judged: CheckedPlan, config: Config): readonly WhyNotReason[] {
  const { findings, plan } = judged;
  const title = formatGuestTitle(guest);
  const own = findings
    .filter((finding) => isBlockingFinding(finding) && finding.subject === title)
    .map((finding) => explainFinding(finding, judged, config));
  const track = plan.tracks.find(({ node }) => node === guest.node);
  const memory = findings.filter((finding) => finding.check === 'memory' && finding.subject === guest.node && isBlockingFinding(finding));
  return [
    ...own,
    ...memory.map((finding) => explainFinding(finding, judged, config)),
    ...explainWhyGuestStays(guest, title, track !== undefined, judged, config),
  ];
}

/** Why it will not move although nothing is wrong, and which nodes could not take it. */
function explainWhyGuestStays(
  guest: GuestFacts,
  title: string,
  hasTurn: boolean,
  { snapshot, plan }: CheckedPlan,
  config: Config,
): readonly WhyNotReason[] {
  if (!needsEvacuation(guest)) return [{ subject: title, why: `it does not run, so it stays on ${guest.node}`, lift: '' }];
  if (!hasTurn) {
    const left = plan.left.find(({ subject }) => subject === guest.node);
    return [{ subject: title, why: `it stays, because nothing is done to ${guest.node}: ${left?.why ?? 'it is not planned'}`, lift: '' }];
  }
  const way = chooseEvacuationMethod(guest, snapshot, config);
  if (!needsTargetNode(way))
    return [{ subject: title, why: `its policy is ${getGuestPolicy(guest, config)}`, lift: `guests.by_vmid.${guest.vmid}: migrate` }];
  const how = getMigrationOptions(guest, snapshot, config, { olderTargets: 'allow' });
  return snapshot.nodes
    .filter((node) => node.name !== guest.node)
    .flatMap((node): readonly WhyNotReason[] => {
      const against = findMigrationObstacles(guest, node.name, snapshot, how);
      return against.length === 0 ? [] : [{ subject: title, why: `not to ${node.name}: ${against.join('; ')}`, lift: '' }];
    });
}

function explainFinding(finding: Finding, { plan, snapshot }: CheckedPlan, config: Config): WhyNotReason {
  const lifts = finding.check === 'memory' ? suggestMemoryFixes(plan, snapshot, config) : [];
  const seen = finding.seen === '' ? '' : ` (${finding.seen})`;
  return { subject: finding.subject, why: `${finding.what}${seen}`, lift: lifts.length === 0 ? finding.next : lifts.join(', or ') };
}

function explainSkippedNodes({ left }: Plan): readonly WhyNotReason[] {
  return left.map(({ subject, why, lift = '' }) => ({ subject, why, lift }));
}

/** So many guests are tried, the smallest first. */
const maxGuestsTried = 40;
/** What is freed is sought in steps of this, up to so many of them. */
const stepBytes = gib;
const maxStepsTried = 256;

/**
 * The smallest changes with which all nodes could be emptied after all, where memory is what is missing. Each is tried, not guessed.
 * @returns each change by itself is enough: `free 6 GiB on pve2`, `allow vm 114 to be stopped`; empty when memory is not what is missing */
function suggestMemoryFixes(plan: Plan, snapshot: ClusterState, config: Config): readonly string[] {
  if (plan.moves === undefined || plan.moves.kind === 'planned') return [];
  const sought = searchMovesForNodePlans(plan.tracks, snapshot, config);
  if (sought === undefined) return [];
  const { problem, guests } = sought;
  const room = findSmallestMemoryIncrease(problem, plan.moves.missingBytes);
  const without = problem.guests
    .map((guest, index) => ({ guest, index }))
    .filter(({ guest, index }) => guest.mover === 'us' && canBeShutDown(guests[index], snapshot, config))
    .sort((a, b) => a.guest.bytes - b.guest.bytes || a.guest.vmid - b.guest.vmid)
    .slice(0, maxGuestsTried)
    .find(({ index }) => isSolvable(withoutGuest(index, problem)));
  const stopped = without === undefined ? undefined : guests[without.index];
  return [
    ...(room === undefined ? [] : [`free ${formatBytes(room.bytes)} on ${room.node}`]),
    ...(stopped === undefined ? [] : [`allow ${formatGuestTitle(stopped)} to be stopped (guests.by_vmid.${stopped.vmid}: shutdown)`]),
  ];
}

function canBeShutDown(guest: GuestFacts | undefined, snapshot: ClusterState, config: Config): boolean {
  return guest !== undefined && canEvacuateWithPolicy('shutdown', guest, snapshot, config);
}

function isSolvable(problem: PlacementProblem): boolean {
  return solvePlacement(problem).kind === 'planned';
}

/** A guest that is stopped stays on its node, and keeps its memory there. */
function withoutGuest(index: number, problem: PlacementProblem): PlacementProblem {
  const node = problem.guests[index]?.node;
  const bytes = problem.guests[index]?.bytes ?? 0;
  return {
    ...problem,
    guests: problem.guests.filter((_, other) => other !== index),
    nodes: problem.nodes.map((each, other) => (other === node ? { ...each, capacityBytes: each.capacityBytes - bytes } : each)),
  };
}

/** The node on which the least has to be freed, in whole steps; what is missing in sum is the least it can be. */
function findSmallestMemoryIncrease(
  problem: PlacementProblem,
  missingBytes: number,
): { readonly node: string; readonly bytes: number } | undefined {
  const first = Math.max(1, Math.ceil(missingBytes / stepBytes));
  for (let steps = first; steps <= first + maxStepsTried; steps = steps < first + 8 ? steps + 1 : steps * 2)
    for (const [index, { name }] of problem.nodes.entries()) {
      const bytes = steps * stepBytes;
      const nodes = problem.nodes.map((each, other) => (other === index ? { ...each, capacityBytes: each.capacityBytes + bytes } : each));
      if (isSolvable({ ...problem, nodes })) return { node: name, bytes };
    }
  return undefined;
}
