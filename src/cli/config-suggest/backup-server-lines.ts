/** Suggests an entry under `machines` for each guest that runs Proxmox Backup Server. */
import { findMachineConfigByVmid } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { wasOffered, wasOfferedAlone, type EarlierSuggestions } from './earlier-suggestions.ts';
import { isSelected, wouldAddGuest } from './guest-groups.ts';
import type { GuestProfile } from './guest-profile.ts';
import { hasTag } from '../../model/guest-selectors/selector.ts';
import { formatEntry, formatSection, quoteName } from './yaml-text.ts';

export function listNewBackupServers(
  profiles: readonly GuestProfile[],
  config: Config,
  earlier: EarlierSuggestions,
): readonly GuestFacts[] {
  const isNew = (guest: GuestFacts): boolean => {
    if (!isSelected(guest, config)) return wouldAddGuest('all', guest, config) && !wasOffered(guest, earlier);
    // A group that selects a backup server cannot patch it, so only an offer of its own counts.
    return !wasOfferedAlone(guest, earlier);
  };
  return profiles
    .flatMap(({ guest, inside }) => (inside?.appliance === 'Proxmox Backup Server' ? guest : []))
    .filter((guest) => findMachineConfigByVmid(config, guest.vmid) === undefined && !hasTag(guest, 'frozen') && isNew(guest));
}

export function suggestBackupServers(servers: readonly GuestFacts[]): readonly string[] {
  if (servers.length === 0) return [];
  return formatSection('machines', [
    '# A backup server is patched while idle. It gets no snapshot, because a rollback could discard backups.',
    ...servers.map(({ vmid, name }) => formatEntry(`pbs-${vmid}`, ['kind: pbs', `vmid: ${vmid}`, `name: ${quoteName(name)}`])),
  ]);
}
