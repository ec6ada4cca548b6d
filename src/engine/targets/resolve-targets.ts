/**
 * Decides which nodes, guests and other machines the targets on the command line mean. A target never adds a guest to what is patched.
 *
 * The answer is stored in the plan and in `run.began`, and a resumed run never resolves it again. A timer's run that needs an approval
 * takes its targets from the approved plan.
 */
import { type PatchCandidate, decideGuestSelection } from '../../config/guest-patching.ts';
import { findMachineConfigByVmid, isGuestConfiguredForPatching } from '../../config/machine-settings.ts';
import { findClosestMatch } from '../../config/parsing/did-you-mean.ts';
import type { Config } from '../../config/schema.ts';
import { formatGuestTitle } from '../../model/guests/guest.ts';
import {
  formatGuestSelector,
  hasTag,
  matchGuestSelector,
  parseGuestSelector,
  type GuestSelector,
} from '../../model/guest-selectors/selector.ts';
import type { RunTargets, TargetMachine, UnusableTarget } from '../../model/plan/targets.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { compareNamesNaturally } from '../../model/text/compare-names.ts';
import { formatTruncatedList } from '../../model/text/truncated-list.ts';
import { namesDeletedGuest, type NamedGuest } from '../../model/records/named-guests.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { explainUnselectedGuest } from '../../config/guest-selection-text.ts';
import {
  explainAmbiguousName,
  explainUnknownName,
  explainUnlistedGuests,
  listClusterMachines,
  listMeanings,
  type NameProblem,
} from './machine-names.ts';

type TargetGuest = PatchCandidate & { readonly node?: string };

/** Everything that a target can name. */
export interface TargetCandidates {
  readonly config: Pick<Config, 'guests' | 'machines'>;
  readonly nodes: readonly string[];
  readonly guests: QueryResult<readonly TargetGuest[]>;
  readonly namedGuests?: readonly NamedGuest[] | undefined;
  /** A tag or pool among these has had guests, so it is a fault if it has none now. */
  readonly usedTargets?: readonly string[];
  /** The names of the stages, which users may mistake for targets. */
  readonly stages: readonly string[];
  /** The stages to which the run is limited, as `--stage` names them. */
  readonly selectedStages?: readonly string[] | undefined;
}

export type TargetProblem = NameProblem;

const noTargets: RunTargets = { requested: [], nodes: [], machines: [], unpatchedGuests: [] };

/** Returns what all targets mean together, or the problem with the first one that cannot be used. */
export function resolveTargets(words: readonly string[], candidates: TargetCandidates): RunTargets | TargetProblem {
  const parts: RunTargets[] = [];
  for (const word of words) {
    const whole = resolveTarget(word.trim().normalize('NFC'), candidates);
    const part = 'headline' in whole ? whole : limitToStages(whole, candidates.selectedStages);
    if ('headline' in part) return part;
    parts.push(part);
  }
  const machines = new Map(parts.flatMap((part) => part.machines).map((machine) => [`${machine.stage} ${machine.name}`, machine]));
  return {
    requested: [...new Set(parts.flatMap(({ requested }) => requested))],
    nodes: sortWithoutDuplicates(parts.flatMap(({ nodes }) => nodes)),
    machines: [...machines].sort(([a], [b]) => compareNamesNaturally(a, b)).map(([, machine]) => machine),
    unpatchedGuests: sortWithoutDuplicates(parts.flatMap(({ unpatchedGuests }) => unpatchedGuests)),
  };
}

/** A schedule outlives its machines, so a target that cannot be used only drops out. If none is left, that is a problem, unless all were deleted. */
export function resolveScheduleTargets(words: readonly string[], candidates: TargetCandidates): RunTargets | TargetProblem {
  const isDeleted = (target: string): boolean => namesDeletedGuest(parseGuestSelector(target), candidates.namedGuests);
  const dropped = words.flatMap((target): readonly UnusableTarget[] => {
    const resolved = resolveTargets([target], candidates);
    return 'headline' in resolved
      ? [{ target, why: resolved.headline, ...(isEmptyGroup(target, candidates) || isDeleted(target) ? { isEmptyGroup: true } : {}) }]
      : [];
  });
  const usable = words.filter((word) => !dropped.some(({ target }) => target === word));
  if (usable.length === 0 && words.length > 0 && words.every(isDeleted)) return { ...noTargets, requested: words, unusable: dropped };
  const targets = resolveTargets(usable.length === 0 ? words : usable, candidates);
  // A type cannot be mistyped or renamed, so an empty one is not worth a mention.
  const unusable = dropped.filter((one) => one.isEmptyGroup !== true || parseGuestSelector(one.target)?.kind !== 'type');
  return 'headline' in targets || unusable.length === 0 ? targets : { ...targets, unusable };
}

/** Returns true if the target is a group that is known to have no guest, and does not resemble a tag or pool that has one. */
export function isEmptyGroup(target: string, candidates: TargetCandidates): boolean {
  const selector = parseGuestSelector(target);
  if (selector?.kind !== 'tag' && selector?.kind !== 'pool' && selector?.kind !== 'type') return false;
  const guests = listGuests(candidates).filter(({ template }) => template !== true);
  if (!candidates.guests.known || guests.some((guest) => matchGuestSelector(selector, guest) !== 'no-match')) return false;
  if (selector.kind === 'type') return true;
  if (candidates.usedTargets?.some((word) => word === target || word === formatGuestSelector(selector)) === true) return false;
  const used = guests.flatMap(({ tags, pool }) => tags.concat(pool ?? []));
  return findClosestMatch(selector.kind === 'tag' ? selector.tag : selector.pool, used) === undefined;
}

/** Keeps the machines of one target that are in these stages. A target of which nothing is left contradicts them. */
function limitToStages(target: RunTargets, stages: readonly string[] | undefined): RunTargets | TargetProblem {
  if (stages === undefined) return target;
  const nodes = stages.includes('nodes') ? target.nodes : [];
  const machines = target.machines.filter(({ stage }) => stages.includes(stage));
  if (nodes.length + machines.length > 0) return { ...target, nodes, machines };
  const needed = target.machines[0]?.stage ?? 'nodes';
  return {
    headline: `the target ${target.requested.join(', ')} is not in the stage ${stages.join(' or ')}`,
    evidence: '',
    advice: `add the stage ${needed}, or remove that target`,
  };
}

function sortWithoutDuplicates(names: readonly string[]): readonly string[] {
  return [...new Set(names)].sort(compareNamesNaturally);
}

function resolveTarget(word: string, candidates: TargetCandidates): RunTargets | TargetProblem {
  const selector = parseGuestSelector(word);
  if (selector?.kind === 'tag' || selector?.kind === 'pool' || selector?.kind === 'type') return resolveGroup(selector, candidates);
  const list = listClusterMachines(candidates.config, candidates.nodes, candidates.guests);
  const meanings = listMeanings(word, list.machines);
  const [meaning] = meanings;
  if (meaning === undefined)
    return selector?.kind === 'all' ? ambiguousAll : explainUnknownName(word, list, suggestTarget(word, candidates));
  // A run may reboot a node, so here a node does not go before a guest of its name.
  if (meanings.length > 1) return explainAmbiguousName(word, meanings);
  const requested = [word];
  const { kind, name, vmid } = meaning;
  if (kind === 'node') return { ...noTargets, requested, nodes: [name] };
  const guest = listGuests(candidates).find((one) => one.vmid === vmid);
  if (guest === undefined)
    return {
      ...noTargets,
      requested,
      machines: [{ stage: candidates.config.machines[name]?.kind === 'unifi' ? 'unifi' : 'machines', name }],
    };
  const machine = toTargetMachine(guest, candidates);
  return machine === undefined ? explainUnpatchedGuest(guest, candidates) : { ...noTargets, requested, machines: [machine] };
}

function resolveGroup(selector: GuestSelector, candidates: TargetCandidates): RunTargets | TargetProblem {
  const word = formatGuestSelector(selector);
  if (!candidates.guests.known) return explainUnlistedGuests(word, candidates.guests.why);
  const guests = listGuests(candidates).filter((guest) => guest.template !== true && matchGuestSelector(selector, guest) === 'match');
  if (guests.length === 0) return explainEmptyGroup(selector, candidates);
  const machines = guests.flatMap((guest) => toTargetMachine(guest, candidates) ?? []);
  const unpatchedGuests = sortWithoutDuplicates(guests.filter((guest) => !toTargetMachine(guest, candidates)).map(formatGuestTitle));
  if (machines.length > 0) return { ...noTargets, requested: [word], machines, unpatchedGuests };
  return {
    headline: `the configuration selects no guest of ${word} for patching`,
    evidence: `${word} matches ${formatTruncatedList(unpatchedGuests)}`,
    advice: rich`for one guest's reason, and the line that enrols it: ${cmd`proxroll updates ${guests[0]?.vmid ?? ''}`}`,
  };
}

function listGuests({ guests }: TargetCandidates): readonly TargetGuest[] {
  return guests.known ? guests.value : [];
}

/** Returns `undefined` if the configuration does not select the guest. For any other obstacle, the guest's stage gives the reason. */
function toTargetMachine(guest: PatchCandidate, { config }: TargetCandidates): TargetMachine | undefined {
  const name = formatGuestTitle(guest);
  if (findMachineConfigByVmid(config, guest.vmid) !== undefined) return { stage: 'machines', name };
  const isSelected =
    guest.name === '' ? decideGuestSelection(config, guest).kind !== 'unselected' : isGuestConfiguredForPatching(config, guest);
  return isSelected && guest.template !== true ? { stage: 'guests', name } : undefined;
}

function explainUnpatchedGuest(guest: PatchCandidate, { config }: TargetCandidates): TargetProblem {
  const title = formatGuestTitle(guest);
  if (guest.template === true)
    return { headline: `${title} is a template`, evidence: 'only running guests are patched', advice: seeGuests };
  const { why, remedy } = explainUnselectedGuest(config, guest);
  return { headline: `the configuration does not select ${title} for patching`, evidence: why, advice: remedy };
}

const seeGuests = rich`to list the guests: ${cmd`proxroll updates`}`;

function explainEmptyGroup(selector: GuestSelector, candidates: TargetCandidates): TargetProblem {
  const headline = `no guest matches the target ${formatGuestSelector(selector)}`;
  if (selector.kind === 'type') return { headline, evidence: '', advice: seeGuests };
  const guests = listGuests(candidates).filter(({ template }) => template !== true);
  const used = sortWithoutDuplicates(guests.flatMap(({ tags, pool }) => (selector.kind === 'tag' ? tags : (pool ?? []))));
  return {
    headline,
    evidence: used.length === 0 ? `no guest has a ${selector.kind}` : `${selector.kind}s in use: ${formatTruncatedList(used)}`,
    advice: `correct the target, or assign the ${selector.kind} in Proxmox VE`,
  };
}

const ambiguousAll: TargetProblem = {
  headline: 'the target all is ambiguous',
  evidence: 'it can mean everything, or all guests',
  advice: 'for everything, give no target; for the guests alone, use --stage guests',
};

function suggestTarget(word: string, candidates: TargetCandidates): string | undefined {
  const guests = listGuests(candidates);
  if (guests.some((guest) => hasTag(guest, word))) return `tag:${word}`;
  if (guests.some(({ pool }) => pool === word)) return `pool:${word}`;
  if (candidates.stages.includes(word)) return `--stage ${word}`;
  const type = parseGuestSelector(`type:${word}`);
  return type && formatGuestSelector(type);
}
