/** Writes the entries under `guests.patch` that `proxroll config suggest` and `proxroll guests` print. */
import { resolveGuestPatchSettings } from '../../config/guest-patching.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { formatGuestSelector, hasTag, isSameTag, parseGuestSelector } from '../../model/guests/selector.ts';
import { formatShortList } from '../../model/text/format.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { mayOverrideSnapshot, risksData } from './database-rollback-risk.ts';
import { chooseGroups, findExclusion, isSelected, withPatchEntry, wouldAddGuest } from './guest-groups.ts';
import type { GuestProfile } from './guest-profile.ts';
import { chooseGroupProtection, chooseGuestProtection, formatProtection, type SiteFacts } from './snapshot-or-backup.ts';
import { formatComment, formatEntry, quoteName } from './yaml-text.ts';

const protectionComment = [
  '# if-possible: a guest that its update breaks is rolled back to a snapshot automatically.',
  '#   A rollback discards all data written since that snapshot, up to 30 minutes.',
  '# keep: the rollback is left to you. Choose it for any guest whose data you cannot lose.',
  '# backup: used only if a snapshot is impossible, and never restored automatically.',
];

/** Gives each guest its own line, so that the reader can pick some. */
export function suggestSingleGuests(profiles: readonly GuestProfile[], site: SiteFacts): readonly string[] {
  const added = profiles.filter(({ guest, isPatchable }) => isPatchable && wouldAddGuest(`${guest.vmid}`, guest, site.config));
  return added.length === 0 ? [] : [...protectionComment, ...added.map((profile) => formatGuestLine(profile, site))];
}

/** Covers the guests about which the configuration says nothing yet, and the databases that only a group covers. */
export function suggestAllGuests(profiles: readonly GuestProfile[], written: SiteFacts): readonly string[] {
  const frozen = profiles.filter(({ guest }) => hasTag(guest, 'frozen'));
  const excludesFrozen = frozen.length > 0 && frozen.every(({ guest }) => wouldAddGuest('all', guest, written.config));
  const site = excludesFrozen ? { ...written, config: withPatchEntry(written.config, 'tag:frozen', 'never') } : written;
  const groups = chooseGroups(profiles, site);
  const grouped = new Set(groups.flatMap(({ members }) => members));
  const undecided = profiles.filter(({ guest }) => wouldAddGuest('all', guest, site.config));
  const excluded = undecided.filter((one) => (grouped.has(one) || one.isPatchable) && findExclusion(one, site) !== undefined);
  const others = undecided.filter((one) => !excluded.includes(one));
  const single = others.filter((one) => (grouped.has(one) ? chooseGuestProtection(one, site).exception !== undefined : one.isPatchable));
  const leftOut = others.filter((one) => !grouped.has(one) && !one.isPatchable);
  const selected = profiles.filter(({ guest }) => isSelected(guest, site.config));
  const atRisk = selected.filter((one) => risksData(one, site.config) && mayOverrideSnapshot(one, site.config));
  return [
    ...(groups.length + single.length + atRisk.length === 0 ? [] : protectionComment),
    ...groups.map(({ key }) => `${formatEntry(key, formatProtection(chooseGroupProtection(site)))} # includes future guests`),
    ...commentOn(
      'Included, but not inspected for a database',
      others.filter((one) => grouped.has(one) && one.inside === undefined),
    ),
    ...single.map((profile) => formatGuestLine(profile, site)),
    ...atRisk.map((profile) => formatKeepLine(profile, site)),
    ...[...new Set(groups.flatMap(({ unprotected }) => unprotected))].map(({ guest }) => formatUnchangedGuest(guest, site)),
    ...(excludesFrozen ? ['tag:frozen: never'] : []),
    ...(excluded.length === 0 ? [] : ['# These need a decision of yours; see "Other machines" in docs/guest-updates.md.']),
    ...excluded.map((one) => addNote(`${one.guest.vmid}: false`, `${one.guest.name}: ${findExclusion(one, site) ?? ''}`)),
    ...commentOn('Left out; "proxroll guests" says why', leftOut),
    ...suggestRecipes([...selected, ...others], leftOut, profiles, site),
  ];
}

function commentOn(text: string, profiles: readonly GuestProfile[]): readonly string[] {
  return profiles.length === 0 ? [] : formatComment(`${text}: ${formatShortList(profiles.map(({ guest }) => formatGuestTitle(guest)))}.`);
}

function addNote(line: string, note: string | undefined): string {
  return note === undefined ? line : `${line} # ${toSingleLine(note, 200)}`;
}

function formatGuestLine(profile: GuestProfile, site: SiteFacts): string {
  const { vmid, name } = profile.guest;
  const protection = chooseGuestProtection(profile, site);
  return addNote(formatEntry(vmid, [`name: ${quoteName(name)}`, ...formatProtection(protection)]), protection.exception);
}

/** The guest inherits its other settings as before. */
function formatKeepLine(profile: GuestProfile, site: SiteFacts): string {
  const { vmid, name } = profile.guest;
  return addNote(formatEntry(vmid, [`name: ${quoteName(name)}`, 'snapshot: keep']), chooseGuestProtection(profile, site).exception);
}

function formatUnchangedGuest(guest: GuestFacts, { config }: SiteFacts): string {
  const backup = resolveGuestPatchSettings(config, guest).backup === undefined ? false : undefined;
  const settings = [`name: ${quoteName(guest.name)}`, ...formatProtection({ snapshot: false, backup })];
  return addNote(formatEntry(guest.vmid, settings), 'as before; without this line, its group applies');
}

/** A recipe is keyed by the guest's name, so that it can stand beside an entry with its VMID. */
function suggestRecipes(
  candidates: readonly GuestProfile[],
  leftOut: readonly GuestProfile[],
  all: readonly GuestProfile[],
  { config }: SiteFacts,
): readonly string[] {
  const lacksUpdate = ({ guest }: GuestProfile): boolean => resolveGuestPatchSettings(config, guest).update === undefined;
  const own = candidates.filter(lacksUpdate).flatMap((profile) => {
    const [recipe, key] = [profile.inside?.recipe, findNameKey(profile.guest, all)];
    if (recipe === undefined || key === undefined || Object.hasOwn(config.guests.patch, key)) return [];
    return addNote(formatEntry(key, [...recipe.settings, ...(leftOut.includes(profile) ? ['snapshot: keep'] : [])]), recipe.note);
  });
  const tag = 'tag:community-script';
  const hasScripts =
    candidates.some((one) => one.guest.kind === 'lxc' && hasTag(one.guest, 'community-script') && lacksUpdate(one)) &&
    !Object.keys(config.guests.patch).some((key) => isSameTag(key, tag));
  const scripts = addNote(formatEntry(tag, ["update: 'recipe:community-scripts'"]), 'runs downloaded scripts as root');
  const lines = [...own, ...(hasScripts ? [scripts] : [])];
  if (lines.length === 0) return [];
  return ['# To update these applications too, uncomment their lines; see docs/applications.md.', ...lines.map((line) => `# ${line}`)];
}

function findNameKey({ name }: GuestFacts, all: readonly GuestProfile[]): string | undefined {
  const selector = parseGuestSelector(`name:${name}`);
  return selector && all.filter(({ guest }) => guest.name === name).length === 1 ? formatGuestSelector(selector) : undefined;
}
