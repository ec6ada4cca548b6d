/** Decides from `guests.patch` whether a guest is patched, and with which settings. */
import { resolveGuestSetting, type SelectedSetting, type SelectedValue } from '../model/guest-selectors/selected-setting.ts';
import {
  findGuestName,
  formatGuestSelector,
  isSameTag,
  parseGuestSelector,
  type SelectableGuest,
} from '../model/guest-selectors/selector.ts';
import { formatList } from '../model/text/format.ts';
import { parsePatchSwitch, type GuestPatchEntry } from './sections/guest-patch.ts';
import type { Config } from './sections/top-level.ts';
import { configSourceKey, formatConfigKeyWithLocation, type WithConfigSource } from './source.ts';

type GuestsConfig = Pick<Config, 'guests'> & WithConfigSource;
type EntrySettings = Extract<GuestPatchEntry, object>;

/** These settings apply to one guest or other machine. If `upgrade` or `hold_paths` is missing, the global setting applies. */
export type MachineSettings = Omit<EntrySettings, 'name' | 'ssh' | 'checks' | 'snapshot'> & {
  readonly checks: readonly string[];
  readonly snapshot: NonNullable<EntrySettings['snapshot']>;
};

export const defaultMachineSettings: MachineSettings = { snapshot: false, checks: [] };
export const defaultGuestSettings: MachineSettings = { ...defaultMachineSettings, snapshot: 'if-possible' };

export type PatchCandidate = SelectableGuest & { readonly template?: boolean };

/** Entries of equal specificity disagree about a setting, or about whether the guest is patched if `setting` is missing. */
export interface PatchConflict {
  readonly setting?: string;
  readonly selectors: readonly string[];
}

export type GuestSelection =
  | { readonly kind: 'unselected' }
  | { readonly kind: 'selected' }
  /** The guest is selected by its VMID, name or tag, but an entry says `never`. */
  | { readonly kind: 'forbidden'; readonly selector: string }
  | { readonly kind: 'conflict'; readonly conflict: PatchConflict }
  | { readonly kind: 'unknown'; readonly selector: string };

/**
 * Returns the entry that selects this VMID, with the name that the guest must have. A word such as `never` or `no` is not returned, because
 * it selects only a guest that is called so, and excludes any other.
 */
export function findGuestConfigByVmid({ guests }: GuestsConfig, vmid: number): (EntrySettings & { readonly name: string }) | undefined {
  const entry = guests.patch[vmid];
  if (typeof entry === 'string') return parseExclusion(entry) === undefined ? { name: entry } : undefined;
  return typeof entry === 'object' ? { ...entry, name: entry.name ?? '' } : undefined;
}

/** Lists the keys of the entries that select guests, as opposed to those that exclude them. */
export function listSelectingKeys({ guests }: GuestsConfig): readonly string[] {
  return Object.entries(guests.patch).flatMap(([key, entry]) => (parseExclusion(entry) === undefined ? [key] : []));
}

export function parseExclusion(entry: GuestPatchEntry): false | 'never' | undefined {
  const word = parsePatchSwitch(entry);
  return word === true ? undefined : word;
}

/** Does not compare the guest's name with that in its VMID entry. */
export function decideGuestSelection(config: GuestsConfig, guest: PatchCandidate): GuestSelection {
  const { patch } = config.guests;
  const readExclusion = (entry: GuestPatchEntry, key: string) =>
    key === `${guest.vmid}` && entry === findGuestName(guest) ? undefined : parseExclusion(entry);
  const isNever = (entry: GuestPatchEntry, key: string) => readExclusion(entry, key) === 'never';
  const readChoice = (entry: GuestPatchEntry, key: string) => (isNever(entry, key) ? undefined : readExclusion(entry, key) !== false);
  const choice = resolveGuestSetting(patch, guest, readChoice);
  if (choice.kind === 'unset' || (choice.kind === 'set' && !choice.value)) return { kind: 'unselected' };
  // Setup names a guest only to adjust its protection, which must not outweigh the owner's `false` for its tag, pool or type.
  const isFromSetup = (key: string): boolean => config[configSourceKey]?.isAmongSetupLines(['guests', 'patch', key]) === true;
  if (choice.kind === 'set' && Object.values(patch).includes(false) && isFromSetup(choice.selector)) {
    const own = resolveGuestSetting(patch, guest, (entry, key) => (isFromSetup(key) ? undefined : readChoice(entry, key)));
    if (own.kind === 'set' && !own.value) return { kind: 'unselected' };
  }
  // A template or a forbidden guest is not selected with a whole pool or type, because every run would report it as skipped.
  const isBroad = choice.kind === 'set' && ['pool', 'type', 'all'].includes(parseGuestSelector(choice.selector)?.kind ?? '');
  if (isBroad && guest.template === true) return { kind: 'unselected' };
  const never = resolveGuestSetting(patch, guest, (entry, key) => isNever(entry, key) || undefined);
  if (never.kind === 'set') return isBroad ? { kind: 'unselected' } : { kind: 'forbidden', selector: never.selector };
  if (never.kind === 'unknown') return never;
  if (choice.kind === 'conflict') return { kind: 'conflict', conflict: { selectors: listSelectors(choice.entries) } };
  const byName = formatGuestSelector({ kind: 'name', name: findGuestName(guest) ?? '' });
  if (choice.kind === 'set' && choice.selector === `${guest.vmid}` && patch[byName] === false)
    return { kind: 'conflict', conflict: { selectors: [byName, choice.selector] } };
  return choice.kind === 'unknown' ? choice : { kind: 'selected' };
}

function listSelectors(entries: readonly SelectedValue<unknown>[]): readonly string[] {
  return entries.map(({ selector }) => selector);
}

const inheritedSettings = [
  'snapshot',
  'backup',
  'checks',
  'probes',
  'update',
  'upgrade',
  'reboot',
  'unlock',
  'hold_paths',
  'applications',
  'exclude_applications',
  'application_delay_days',
  'start_if_stopped',
] as const;

function resolveSettings({ guests }: GuestsConfig, guest: SelectableGuest): readonly (readonly [string, SelectedSetting<unknown>])[] {
  const entries = Object.values(guests.patch).filter((entry) => typeof entry === 'object');
  return inheritedSettings
    .filter((key) => entries.some((entry) => entry[key] !== undefined))
    .map((key) => [key, resolveGuestSetting(guests.patch, guest, (entry) => (typeof entry === 'object' ? entry[key] : undefined))]);
}

/**
 * Takes each setting from the most specific entry that has it. Before acting on them, ask `findSettingsConflict` and `findUndecidedEntry`.
 */
export function resolveGuestPatchSettings(config: GuestsConfig, guest: SelectableGuest): MachineSettings {
  const values = resolveSettings(config, guest).flatMap(([key, found]) => (found.kind === 'set' ? [[key, found.value] as const] : []));
  return { ...defaultGuestSettings, ...Object.fromEntries(values) };
}

export function findSettingsConflict(config: GuestsConfig, guest: SelectableGuest): PatchConflict | undefined {
  return resolveSettings(config, guest).flatMap(([setting, found]) =>
    found.kind === 'conflict' ? [{ setting, selectors: listSelectors(found.entries) }] : [],
  )[0];
}

/** Returns the key of an entry that would give the guest a setting if it matched, which is unknown. */
export function findUndecidedEntry(config: GuestsConfig, guest: SelectableGuest): string | undefined {
  return resolveSettings(config, guest).flatMap(([, found]) => (found.kind === 'unknown' ? [found.selector] : []))[0];
}

/** Returns the conflict that keeps a guest from being patched. The settings of a guest that is not selected do not matter. */
export function findPatchConflict(config: GuestsConfig, guest: PatchCandidate): PatchConflict | undefined {
  const selection = decideGuestSelection(config, guest);
  if (selection.kind === 'conflict') return selection.conflict;
  return selection.kind === 'selected' ? findSettingsConflict(config, guest) : undefined;
}

/** The values are not quoted, because an update command may contain a secret. */
export function describePatchConflict(
  { setting, selectors }: PatchConflict,
  { vmid, name }: Pick<SelectableGuest, 'vmid' | 'name'>,
  config: GuestsConfig,
): { readonly why: string; readonly remedy: string } {
  const keys = formatList(selectors.map((selector) => formatConfigKeyWithLocation(config, ['guests', 'patch', selector])));
  const [key, ownName] = [`guests.patch.${vmid}`, name === '' ? 'NAME' : name];
  const why = `${keys} disagree about ${setting ?? 'whether to patch it'}`;
  const isOneTag = selectors.every((selector) => isSameTag(selector, selectors[0] ?? ''));
  if (isOneTag) return { why, remedy: 'keep only one of these entries, because tags match in any letter case' };
  if (selectors.includes(`${vmid}`)) return { why, remedy: 'give the guest one entry' };
  const lastResort = 'or remove one of the tags from the guest';
  if (setting === undefined) return { why, remedy: `decide with ${key}: ${ownName} or ${key}: false, ${lastResort}` };
  const hasEntry = findGuestConfigByVmid(config, vmid) !== undefined;
  const own = hasEntry ? `set ${setting} under ${key}` : `decide with ${key}: { name: ${ownName}, ${setting}: VALUE }`;
  return { why, remedy: `${own}, ${lastResort}` };
}
