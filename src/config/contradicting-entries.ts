/** Finds the guests whose entries under their VMID and under their name contradict each other. */
import { isDeepStrictEqual } from 'node:util';
import { formatGuestSelector, type SelectableGuest } from '../model/guest-selectors/selector.ts';
import { parseExclusion } from './guest-patching.ts';
import type { Config } from './schema.ts';
import { configSourceKey, type WithConfigSource } from './source.ts';

export interface ContradictingEntries {
  readonly guest: SelectableGuest;
  /** The keys under `guests.patch`. */
  readonly selectors: readonly [string, string];
  /** It is missing if they disagree about whether the guest is patched. */
  readonly setting?: string;
}

/** A name that several guests share is a group, `never` is meant to overrule, and so is the owner's entry beside one of setup. */
export function listContradictingEntries(
  config: Pick<Config, 'guests'> & WithConfigSource,
  guests: readonly SelectableGuest[],
): readonly ContradictingEntries[] {
  const entries = new Map(Object.entries(config.guests.patch));
  return guests.flatMap((guest): ContradictingEntries | readonly [] => {
    const selectors = [formatGuestSelector({ kind: 'name', name: guest.name }), `${guest.vmid}`] as const;
    const [byName, byVmid] = selectors.map((key) => entries.get(key));
    if (byName === undefined || byVmid === undefined || guests.some((other) => other !== guest && other.name === guest.name)) return [];
    const isFromSetup = (key: string, ...below: readonly string[]): boolean =>
      config[configSourceKey]?.isAmongSetupLines(['guests', 'patch', key, ...below]) === true;
    const isOverruled = (...below: readonly string[]): boolean =>
      isFromSetup(selectors[0], ...below) && !isFromSetup(selectors[1], ...below);
    const exclusions = [byName, byVmid].map(parseExclusion);
    if (exclusions.includes('never')) return [];
    if (exclusions[0] !== exclusions[1]) return isOverruled() ? [] : { guest, selectors };
    if (typeof byName !== 'object' || typeof byVmid !== 'object') return [];
    const settings = new Map<string, unknown>(Object.entries(byVmid));
    const [setting] =
      Object.entries(byName).find(
        ([key, value]) => settings.has(key) && !isDeepStrictEqual(value, settings.get(key)) && !isOverruled(key),
      ) ?? [];
    return setting === undefined ? [] : { guest, selectors, setting };
  });
}
