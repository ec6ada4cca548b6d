/** Decides whether the owner has named a backup storage for one guest. A group's setting does not count, and neither does setup's choice. */
import { findGuestConfigByVmid } from '../../config/guest-patching.ts';
import { findMachineConfigByVmid } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { configSourceKey, findConfigKeyPosition, formatConfigKeyWithLocation } from '../../config/source.ts';
import { confirmationComment } from '../../config/suggested-lines.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { resolveGuestSetting } from '../../model/guest-selectors/selected-setting.ts';
import { parseGuestSelector } from '../../model/guest-selectors/selector.ts';

/** Returns what the owner has to write to name the storage, or `undefined` if they have named it. */
export function findMissingStorageEntry(guest: GuestFacts, storage: string, config: Config): string | undefined {
  const { vmid, name } = guest;
  const [machine, entry] = findMachineConfigByVmid(config, vmid) ?? [];
  if (machine !== undefined) return entry?.backup === storage ? undefined : `set backup: ${storage} under machines.${machine}`;
  const found = resolveGuestSetting(config.guests.patch, guest, (one) => (typeof one === 'object' ? one.backup : undefined));
  if (found.kind === 'set' && found.value === storage && ['vmid', 'name'].includes(parseGuestSelector(found.selector)?.kind ?? '')) {
    const path = ['guests', 'patch', found.selector];
    const { line = 0 } = findConfigKeyPosition(config, [...path, 'backup']);
    if (config[configSourceKey]?.isSuggestedBackupLine(line, vmid) !== true) return undefined;
    return `end the line that setup has written for ${formatConfigKeyWithLocation(config, path)} with "${confirmationComment}"`;
  }
  return findGuestConfigByVmid(config, vmid) === undefined
    ? `add this line under guests.patch: ${vmid}: { name: ${name}, backup: ${storage} }`
    : `set backup: ${storage} in ${formatConfigKeyWithLocation(config, ['guests', 'patch', `${vmid}`])}`;
}
