/** Compares the selectors in the configuration with the guests that exist. */
import { isDeepStrictEqual } from 'node:util';
import {
  findGuestName,
  formatGuestSelector,
  hasTag,
  matchGuestSelector,
  parseGuestSelector,
  type GuestSelector,
  type SelectableGuest,
} from '../model/guest-selectors/selector.ts';
import {
  decideGuestSelection,
  findPatchConflict,
  findUndecidedEntry,
  listSelectingKeys,
  resolveGuestPatchSettings,
  type PatchCandidate,
  type PatchConflict,
} from './guest-patching.ts';
import { findMachineConfigByVmid } from './machine-settings.ts';
import { findClosestMatch } from './parsing/did-you-mean.ts';
import type { Config } from './sections/top-level.ts';

export interface SelectorUse {
  readonly path: readonly string[];
  readonly selector: GuestSelector;
  /** True if the entry does nothing but have guests patched. Every other entry may protect a guest, which a typo would undo. */
  readonly isSelecting: boolean;
}

export function listSelectorUses({ guests, hooks }: Pick<Config, 'guests' | 'hooks'>): readonly SelectorUse[] {
  const keys = listSelectingKeys({ guests });
  const selectsGroup = keys.some((key) => !['vmid', 'name'].includes(parseGuestSelector(key)?.kind ?? ''));
  // If the name is mistyped, the group may select the guest all the same, and without its own snapshot or other settings.
  const protectsGuest = (key: string) => selectsGroup && parseGuestSelector(key)?.kind === 'name' && typeof guests.patch[key] === 'object';
  const selecting = new Set(keys.filter((key) => !protectsGuest(key)));
  const toUse = (path: readonly string[], text: string, isSelecting = false): readonly SelectorUse[] => {
    const selector = parseGuestSelector(text);
    return selector === undefined || selector.kind === 'all' ? [] : [{ path, selector, isSelecting }];
  };
  return [
    ...Object.keys(guests.policy).flatMap((key) => toUse(['guests', 'policy', key], key)),
    ...Object.keys(guests.patch).flatMap((key) => toUse(['guests', 'patch', key], key, selecting.has(key))),
    ...Object.entries(hooks).flatMap(([name, { for: scope, only = [] }]) =>
      scope === 'guests' ? only.flatMap((target) => toUse(['hooks', name, 'only'], String(target))) : [],
    ),
  ];
}

export interface UnmatchedSelector extends SelectorUse {
  /** A group may get members later, whereas a missing guest is a mistake. */
  readonly isGroup: boolean;
  readonly why: string;
}

/** Lists the selectors that are known to match no guest. */
export function findUnmatchedSelectors(
  config: Pick<Config, 'guests' | 'hooks'>,
  guests: readonly SelectableGuest[],
  isWanted: (use: SelectorUse) => boolean = () => true,
): readonly UnmatchedSelector[] {
  const vmids = new Set(guests.map(({ vmid }) => vmid));
  const isUnmatched = (selector: GuestSelector): boolean =>
    selector.kind === 'vmid' ? !vmids.has(selector.vmid) : guests.every((guest) => matchGuestSelector(selector, guest) === 'no-match');
  return listSelectorUses(config)
    .filter((use) => isWanted(use) && isUnmatched(use.selector))
    .map((use) => ({ ...use, isGroup: isGroupSelector(use.selector), why: explainNoMatch(use.selector, guests) }));
}

function isGroupSelector({ kind }: GuestSelector): boolean {
  return kind !== 'vmid' && kind !== 'name';
}

function protectsSingleGuest({ selector, isSelecting }: SelectorUse): boolean {
  return !isSelecting && !isGroupSelector(selector);
}

/** Lists the VMIDs and names in the entries that may protect a guest. A run records them when it begins. */
export function listProtectedGuests(config: Pick<Config, 'guests' | 'hooks'>): readonly string[] {
  const uses = listSelectorUses(config).filter(protectsSingleGuest);
  return [...new Set(uses.map(({ selector }) => formatGuestSelector(selector)))];
}

/** If such an entry matches no guest, it is mistyped. One that was there at the start has lost its guest to a deletion or a new name. */
export function isProtectionAddedSinceStart(use: SelectorUse, protectedAtStart: readonly string[] = []): boolean {
  return protectsSingleGuest(use) && !protectedAtStart.includes(formatGuestSelector(use.selector));
}

/**
 * Returns true if the entry holds settings for a missing guest, and none of these guests would be patched differently under its name. It
 * then does not matter whether that guest was deleted, renamed or mistyped.
 */
export function isEntryWithoutEffect(
  { path: [, section, key = ''], selector }: SelectorUse,
  config: Pick<Config, 'guests'>,
  guests: readonly PatchCandidate[],
): boolean {
  const { patch } = config.guests;
  const entry = patch[key];
  if (section !== 'patch' || selector.kind !== 'name' || typeof entry !== 'object') return false;
  return guests.every((guest) => {
    const { kind } = decideGuestSelection(config, guest);
    if (kind === 'unselected' || kind === 'forbidden') return true;
    if (kind !== 'selected' || findUndecidedEntry(config, guest) !== undefined) return false;
    const renamed = { ...guest, name: selector.name };
    // The guest's own entry has decided the settings that it has, so only the others could be lost to a typo.
    const own = patch[formatGuestSelector({ kind: 'name', name: findGuestName(guest) ?? '' })];
    const merged = { guests: { ...config.guests, patch: { ...patch, [key]: { ...entry, ...(typeof own === 'object' ? own : {}) } } } };
    return isDeepStrictEqual(resolveGuestPatchSettings(config, guest), resolveGuestPatchSettings(merged, renamed));
  });
}

function explainNoMatch(selector: GuestSelector, guests: readonly SelectableGuest[]): string {
  const withSuggestion = (why: string, word: string, read: (guest: SelectableGuest) => string | readonly string[] | undefined) => {
    const closest = findClosestMatch(word, [...new Set(guests.flatMap((guest) => read(guest) ?? []))]);
    return `${why} ${word}${closest === undefined ? '' : `: did you mean ${closest}?`}`;
  };
  switch (selector.kind) {
    case 'vmid':
      return 'no VM or container has this VMID';
    case 'name':
      return guests.some((guest) => hasTag(guest, selector.name))
        ? `no guest is called ${selector.name}: did you mean tag:${selector.name}?`
        : withSuggestion('no guest is called', selector.name, findGuestName);
    case 'tag':
      return withSuggestion('no guest has the tag', selector.tag, ({ tags }) => tags);
    case 'pool':
      return withSuggestion('no guest is in the pool', selector.pool, ({ pool }) => pool);
    case 'type':
      return `there is no ${selector.type === 'lxc' ? 'container' : 'VM'}`;
    case 'all':
      return 'there is no guest';
  }
}

export function listPatchConflicts<Guest extends PatchCandidate>(
  config: Pick<Config, 'guests' | 'machines'>,
  guests: readonly Guest[],
): readonly { readonly guest: Guest; readonly conflict: PatchConflict }[] {
  return guests.flatMap((guest) => {
    const conflict = findMachineConfigByVmid(config, guest.vmid) === undefined ? findPatchConflict(config, guest) : undefined;
    return conflict === undefined ? [] : [{ guest, conflict }];
  });
}
