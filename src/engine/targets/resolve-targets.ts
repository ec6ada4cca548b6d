/**
 * Decides which nodes, guests and other machines the targets on the command line mean. A target never adds a guest to what is patched.
 *
 * The answer is stored in the plan and in `run.began`, and a resumed run never resolves it again. A timer's run that needs an approval
 * takes its targets from the approved plan.
 */
import { type PatchCandidate, decideGuestSelection, findGuestConfigByVmid } from '../../config/guest-patching.ts';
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
import type { Finding } from '../../model/run/finding.ts';
import { compareNamesNaturally } from '../../model/text/compare-names.ts';
import { formatList } from '../../model/text/format.ts';
import { formatTruncatedList } from '../../model/text/truncated-list.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { namesDeletedGuest, type NamedGuest } from '../../model/records/named-guests.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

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
}

export type TargetProblem = Pick<Finding, 'headline' | 'evidence' | 'advice'>;

/** One possible meaning of a name. `target` is a spelling that has only this meaning. */
type Meaning = { readonly title: string; readonly target: string } & (
  | { readonly kind: 'node'; readonly node: string }
  | { readonly kind: 'guest'; readonly guest: PatchCandidate }
  | { readonly kind: 'machine'; readonly machine: TargetMachine }
);

const targetForms = 'a node, a VMID, the name of a guest, tag:NAME, pool:NAME, type:ct, type:vm, or a name under machines';
const noTargets: RunTargets = { requested: [], nodes: [], machines: [], unpatchedGuests: [] };

/** Returns what all targets mean together, or the problem with the first one that cannot be used. */
export function resolveTargets(words: readonly string[], candidates: TargetCandidates): RunTargets | TargetProblem {
  const parts: RunTargets[] = [];
  for (const word of words) {
    const part = resolveTarget(word.trim().normalize('NFC'), candidates);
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

function sortWithoutDuplicates(names: readonly string[]): readonly string[] {
  return [...new Set(names)].sort(compareNamesNaturally);
}

function resolveTarget(word: string, candidates: TargetCandidates): RunTargets | TargetProblem {
  const selector = parseGuestSelector(word);
  if (selector?.kind === 'tag' || selector?.kind === 'pool' || selector?.kind === 'type') return resolveGroup(selector, candidates);
  const meanings = listMeanings(word, selector, candidates);
  const [meaning] = meanings;
  if (meaning === undefined) return explainUnknownTarget(word, selector, candidates);
  if (meanings.length > 1)
    return {
      headline: `the target ${word} is ambiguous`,
      evidence: `it can mean ${formatList(meanings.map(({ title }) => title))}`,
      advice: `use one of these targets instead: ${meanings.map(({ target }) => target).join(', ')}`,
    };
  const requested = [word];
  if (meaning.kind === 'node') return { ...noTargets, requested, nodes: [meaning.node] };
  if (meaning.kind === 'machine') return { ...noTargets, requested, machines: [meaning.machine] };
  const machine = toTargetMachine(meaning.guest, candidates);
  return machine === undefined ? explainUnpatchedGuest(meaning.guest, candidates) : { ...noTargets, requested, machines: [machine] };
}

/** Lists the guests that a VMID or a name can mean, whether or not they are patched. A group means none. */
export function listVmidsOfName(word: string, candidates: TargetCandidates): readonly number[] {
  const selector = parseGuestSelector(word);
  if (selector?.kind === 'tag' || selector?.kind === 'pool' || selector?.kind === 'type') return [];
  return listMeanings(word, selector, candidates).flatMap((meaning) => (meaning.kind === 'guest' ? meaning.guest.vmid : []));
}

function listMeanings(word: string, selector: GuestSelector | undefined, candidates: TargetCandidates): readonly Meaning[] {
  const isNamed = (prefix: string, name: string) => word === name || word === `${prefix}:${name}`;
  const nodes = candidates.nodes.filter((node) => isNamed('node', node));
  const matching = selector === undefined || selector.kind === 'all' ? [] : listMatchingGuests(selector, candidates);
  const guests = new Set(matching.filter(({ template }) => template !== true));
  const machines: Meaning[] = [];
  for (const [name, entry] of Object.entries(candidates.config.machines)) {
    if (!isNamed('machine', name)) continue;
    const guest = entry.kind === 'unifi' ? undefined : listGuests(candidates).find(({ vmid }) => vmid === entry.vmid);
    const machine = { stage: entry.kind === 'unifi' ? 'unifi' : 'machines', name };
    if (guest === undefined) machines.push({ kind: 'machine', machine, title: `machines.${name}`, target: `machine:${name}` });
    else guests.add(guest);
  }
  const toMeaning = (guest: PatchCandidate): Meaning => ({ kind: 'guest', guest, title: formatGuestTitle(guest), target: `${guest.vmid}` });
  const meanings = [
    ...nodes.map((node): Meaning => ({ kind: 'node', node, title: `node ${node}`, target: `node:${node}` })),
    ...[...guests].sort((a, b) => a.vmid - b.vmid).map(toMeaning),
    ...machines,
  ];
  // A template is never patched, so it does not make the name of its clone ambiguous.
  return meanings.length > 0 ? meanings : matching.slice(0, 1).map(toMeaning);
}

function resolveGroup(selector: GuestSelector, candidates: TargetCandidates): RunTargets | TargetProblem {
  const word = formatGuestSelector(selector);
  if (!candidates.guests.known) return explainUnlistedGuests(word, candidates.guests.why);
  const guests = listMatchingGuests(selector, candidates).filter(({ template }) => template !== true);
  if (guests.length === 0) return explainEmptyGroup(selector, candidates);
  const machines = guests.flatMap((guest) => toTargetMachine(guest, candidates) ?? []);
  const unpatchedGuests = sortWithoutDuplicates(guests.filter((guest) => !toTargetMachine(guest, candidates)).map(formatGuestTitle));
  if (machines.length > 0) return { ...noTargets, requested: [word], machines, unpatchedGuests };
  const { config } = candidates;
  const wouldHelp =
    config.guests.patch[word] === undefined &&
    guests.some((guest) => decideGuestSelection(withEntry(config, word, true), guest).kind === 'selected');
  return {
    headline: `the configuration selects no guest of ${word} for patching`,
    evidence: `${word} matches ${formatTruncatedList(unpatchedGuests)}`,
    advice: wouldHelp
      ? `to patch them in every run, add this to the configuration: guests: { patch: { ${word}: { snapshot: if-possible } } }`
      : rich`guests.patch excludes them; for one guest's reason: ${cmd`proxroll plan ${guests[0]?.vmid ?? ''}`}`,
  };
}

function listGuests({ guests }: TargetCandidates): readonly TargetGuest[] {
  return guests.known ? guests.value : [];
}

function listMatchingGuests(selector: GuestSelector, candidates: TargetCandidates): readonly PatchCandidate[] {
  const matching = listGuests(candidates).filter((guest) => matchGuestSelector(selector, guest) === 'match');
  // A former name does not make the present name of another guest ambiguous.
  const present = matching.filter(({ formerNames = [] }) => selector.kind !== 'name' || !formerNames.includes(selector.name));
  return present.length > 0 ? present : matching;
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
  const headline = `the configuration does not select ${title} for patching`;
  const { vmid } = guest;
  const name = guest.name === '' ? 'NAME' : guest.name;
  const selection = decideGuestSelection(withEntry(config, `${vmid}`, name), guest);
  if (selection.kind === 'forbidden')
    return {
      headline,
      evidence: `guests.patch says never for ${selection.selector}`,
      advice: 'change that entry, or change the guest so that it no longer matches',
    };
  if (config.guests.patch[vmid] === undefined)
    return {
      headline,
      evidence: '',
      advice: rich`for the line that has it patched, with a snapshot or backup: ${cmd`proxroll guests ${vmid}`}`,
    };
  const expected = findGuestConfigByVmid(config, vmid)?.name;
  return {
    headline,
    evidence: `guests.patch.${vmid} ${expected === undefined ? 'excludes it' : `expects the name ${expected}`}`,
    advice: `to patch it in every run, change that entry to ${vmid}: ${name}`,
  };
}

/** Lets the advice be tried first, because another entry may overrule the line that it adds. */
function withEntry({ guests }: Pick<Config, 'guests'>, key: string, entry: string | true): Pick<Config, 'guests'> {
  return { guests: { ...guests, patch: { ...guests.patch, [key]: entry } } };
}

const seeGuests = rich`to list the guests: ${cmd`proxroll guests`}`;

function explainUnlistedGuests(word: string, why: string): TargetProblem {
  return {
    headline: `cannot tell what the target ${word} means, because the guests cannot be listed`,
    evidence: why,
    advice: rich`fix that, then: ${cmd`proxroll check`}`,
  };
}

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

function explainUnknownTarget(word: string, selector: GuestSelector | undefined, candidates: TargetCandidates): TargetProblem {
  if (selector?.kind === 'all')
    return {
      headline: 'the target all is ambiguous',
      evidence: 'it can mean everything, or all guests',
      advice: 'for everything, give no target; for the guests alone, use --stage guests',
    };
  const shown = toSingleLine(word, 100);
  if (selector !== undefined && !candidates.guests.known) return explainUnlistedGuests(shown, candidates.guests.why);
  const guests = listGuests(candidates);
  const silentNodes = sortWithoutDuplicates(
    guests.flatMap(({ name, node }) => (name === '' && selector?.kind === 'name' ? (node ?? []) : [])),
  );
  const suggestion = suggestTarget(word, candidates);
  return {
    headline: `no node, guest or machine matches the target ${shown}`,
    evidence: silentNodes.length === 0 ? '' : `the names of the guests on ${formatList(silentNodes)} are unknown at the moment`,
    advice: suggestion === undefined ? `give ${targetForms}` : `did you mean ${suggestion}?`,
  };
}

function suggestTarget(word: string, candidates: TargetCandidates): string | undefined {
  const guests = listGuests(candidates);
  if (guests.some((guest) => hasTag(guest, word))) return `tag:${word}`;
  if (guests.some(({ pool }) => pool === word)) return `pool:${word}`;
  if (candidates.stages.includes(word)) return `--stage ${word}`;
  const type = parseGuestSelector(`type:${word}`);
  if (type !== undefined) return formatGuestSelector(type);
  const names = [...candidates.nodes, ...guests.map(({ name }) => name), ...Object.keys(candidates.config.machines)];
  return findClosestMatch(word, names.filter(Boolean));
}
