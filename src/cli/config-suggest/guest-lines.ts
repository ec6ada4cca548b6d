/** Writes the entries under `guests.patch` for `setup`, `config suggest`, `updates NAME` and `guests`. */
import { resolveGuestPatchSettings } from '../../config/guest-patching.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { formatGuestSelector, hasTag, parseGuestSelector } from '../../model/guest-selectors/selector.ts';
import { formatShortList } from '../../model/text/format.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { mayOverrideSnapshot, risksData } from './database-rollback-risk.ts';
import { chooseGroups, findExclusion, isSelected, withPatchEntry, wouldAddGuest } from './guest-groups.ts';
import { getSystemRecipe, type GuestProfile } from './guest-profile.ts';
import { chooseGroupProtection, chooseGuestProtection, formatProtection, type SiteFacts } from './snapshot-or-backup.ts';
import { formatComment, formatEntry, quoteName } from './yaml-text.ts';
import { getGuestKey, wasOffered, type EarlierSuggestions } from './earlier-suggestions.ts';
import { valueOrDefault } from '../../model/query-result.ts';

const protectionComment = [
  '# if-possible: a guest that its update breaks is rolled back to a snapshot automatically.',
  '#   What it has written since is saved first, and stays until you delete it: proxroll saves',
  '# keep: the rollback is left to you. Choose it for any guest whose data must not go back unasked.',
  '# backup: used without a snapshot, or if only a backup can save the guest; never restored automatically.',
];

/** Gives each guest its own line, so that the reader can pick some. */
export function suggestSingleGuests(profiles: readonly GuestProfile[], site: SiteFacts): readonly string[] {
  const added = profiles.filter(
    (one) => (one.isPatchable || getSystemRecipe(one) !== undefined) && wouldAddGuest(`${one.guest.vmid}`, one.guest, site.config),
  );
  return added.length === 0 ? [] : [...protectionComment, ...added.map((profile) => formatEnrolmentLine(profile, site))];
}

export interface GuestSuggestion {
  readonly lines: readonly string[];
  /** The keys of the groups among the lines. */
  readonly groups: readonly string[];
  /** The guests and groups that must not be suggested again. */
  readonly offered: readonly string[];
  /** The guests that stay unpatched, because the owner may have deleted their lines. */
  readonly declined: readonly GuestFacts[];
  /** The guests whose recipes are offered. */
  readonly recipeCandidates: readonly GuestProfile[];
}

/**
 * Covers the guests about which the configuration says nothing yet, and the databases that only a group covers. Only the first suggestion
 * has groups, because a later one could include a guest that the owner has declined.
 */
export function suggestAllGuests(profiles: readonly GuestProfile[], written: SiteFacts, earlier: EarlierSuggestions): GuestSuggestion {
  const isFirst = earlier.kind === 'none';
  const frozen = profiles.filter(({ guest }) => hasTag(guest, 'frozen'));
  const excludesFrozen = frozen.length > 0 && frozen.every(({ guest }) => wouldAddGuest('all', guest, written.config));
  const site = excludesFrozen ? { ...written, config: withPatchEntry(written.config, 'tag:frozen', 'never') } : written;
  const groups = isFirst ? chooseGroups(profiles, site) : [];
  const grouped = new Set(groups.flatMap(({ members }) => members));
  const unnamed = profiles.filter(({ guest }) => wouldAddGuest('all', guest, site.config));
  const declined = unnamed.filter(({ guest }) => wasOffered(guest, earlier));
  const undecided = unnamed.filter((one) => !declined.includes(one));
  const excluded = undecided.filter((one) => (grouped.has(one) || one.isPatchable) && findExclusion(one, site) !== undefined);
  const others = undecided.filter((one) => !excluded.includes(one));
  const single = others.filter((one) => (grouped.has(one) ? chooseGuestProtection(one, site).exception !== undefined : one.isPatchable));
  const leftOut = others.filter((one) => !grouped.has(one) && !one.isPatchable);
  const selected = profiles.filter(({ guest }) => isSelected(guest, site.config));
  const atRisk = selected.filter((one) => risksData(one, site.config) && mayOverrideSnapshot(one, site.config));
  const lines = [
    ...(groups.length + single.length + atRisk.length === 0 ? [] : protectionComment),
    ...groups.map(({ key }) => `${formatEntry(key, formatProtection(chooseGroupProtection(site)))} # includes future guests`),
    ...commentOn(
      'Included, but not inspected for a database',
      others.filter((one) => grouped.has(one) && one.inside === undefined),
    ),
    ...single.map((profile) => formatEnrolmentLine(profile, site)),
    ...atRisk.map((profile) => formatKeepLine(profile, site)),
    ...[...new Set(groups.flatMap(({ unprotected }) => unprotected))].map(({ guest }) => formatUnchangedGuest(guest, site)),
    ...(excludesFrozen ? ['tag:frozen: never'] : []),
    ...(excluded.length === 0 ? [] : ['# These need a decision of yours; see "Other machines" in docs/guest-updates.md.']),
    ...excluded.map((one) =>
      addNote(`${chooseKey(one.guest, site)}: false`, `${formatGuestTitle(one.guest)}: ${findExclusion(one, site) ?? ''}`),
    ),
    ...commentOn('Skipped; "proxroll updates NAME" says why', isFirst ? leftOut : []),
  ];
  // A guest that is patched today must not come back either, once its entry is deleted.
  const recorded = earlier.kind === 'recorded' ? single : [...single, ...selected, ...declined];
  return {
    lines,
    groups: groups.map(({ key }) => key),
    offered: [...groups.map(({ key }) => key), ...recorded.filter((one) => !grouped.has(one)).map(({ guest }) => getGuestKey(guest))],
    declined: declined.filter(({ isPatchable }) => isPatchable).map(({ guest }) => guest),
    recipeCandidates: isFirst ? [...selected, ...others] : single,
  };
}

/** Prefers the guest's name, because an entry with its VMID would keep the next guest with that VMID from being patched. */
function chooseKey(guest: GuestFacts, site: SiteFacts): string | number {
  const { vmid, name } = guest;
  const isTaken = [name, `name:${name}`].some((key) => Object.hasOwn(site.config.guests.patch, key));
  return findNameKey(guest, site) === quoteName(name) && !isTaken ? name : vmid;
}

export function formatGuestEntry(key: string | number, { name }: GuestFacts, settings: readonly string[]): string {
  return formatEntry(key, typeof key === 'number' ? [`name: ${quoteName(name)}`, ...settings] : settings);
}

function commentOn(text: string, profiles: readonly GuestProfile[]): readonly string[] {
  return profiles.length === 0 ? [] : formatComment(`${text}: ${formatShortList(profiles.map(({ guest }) => formatGuestTitle(guest)))}.`);
}

export function addNote(line: string, note: string | undefined): string {
  return note === undefined ? line : `${line} # ${toSingleLine(note, 200)}`;
}

/** Every command that offers to patch one more guest prints or writes this line. */
export function formatEnrolmentLine(profile: GuestProfile, site: SiteFacts): string {
  const { guest } = profile;
  const [protection, recipe] = [chooseGuestProtection(profile, site), getSystemRecipe(profile)];
  const settings = [...(recipe?.settings ?? []), ...formatProtection(protection)];
  const notes = [recipe?.note, protection.exception].flatMap((note) => note ?? []);
  return addNote(formatGuestEntry(chooseKey(guest, site), guest, settings), notes.join('; ') || undefined);
}

/** The guest inherits its other settings as before. */
function formatKeepLine(profile: GuestProfile, site: SiteFacts): string {
  const { guest } = profile;
  return addNote(formatGuestEntry(chooseKey(guest, site), guest, ['snapshot: keep']), chooseGuestProtection(profile, site).exception);
}

function formatUnchangedGuest(guest: GuestFacts, site: SiteFacts): string {
  const backup = resolveGuestPatchSettings(site.config, guest).backup === undefined ? false : undefined;
  const settings = formatProtection({ snapshot: false, backup });
  return addNote(formatGuestEntry(chooseKey(guest, site), guest, settings), 'as before; without this line, its group applies');
}

export function findNameKey({ name }: GuestFacts, { cluster }: SiteFacts): string | undefined {
  const selector = parseGuestSelector(`name:${name}`);
  return selector && valueOrDefault(cluster.guests, []).filter((guest) => guest.name === name).length === 1
    ? formatGuestSelector(selector)
    : undefined;
}
