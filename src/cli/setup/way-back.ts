/** Predicts from a guest's settings and disks how a bad update would be undone. Each run decides again, in `chooseProtection`. */
import { getGuestSettings, findMachineConfigByVmid } from '../../config/machine-settings.ts';
import { isSnapshotSetByOwnEntry } from '../../config/rollback-consent.ts';
import type { Config } from '../../config/schema.ts';
import { lacksChecksForRollback } from '../../stages/os-patching/machine/command-only.ts';
import type { GuestProfile } from '../config-suggest/guest-profile.ts';

export type WayBack = 'automatic-rollback' | 'manual-rollback' | 'backup' | 'uninspected' | 'skipped' | 'none';

export function predictWayBack({ guest, inside }: GuestProfile, config: Config): WayBack {
  const settings = getGuestSettings(config, guest);
  const { snapshot, backup } = settings;
  if (snapshot === false && typeof backup !== 'string') return 'none';
  if (inside === undefined) return 'uninspected';
  // An entry with the guest's VMID accepts the risk of a hang.
  const mayHang = inside.mayHangIfFrozen && (config.guests.patch[guest.vmid] ?? findMachineConfigByVmid(config, guest.vmid)) === undefined;
  if (snapshot !== false && inside.canSnapshot && !mayHang) {
    const holdsData = (inside.dataServer !== undefined && inside.dataServer !== 'unknown') || inside.hasOutsideData;
    const hasBackup = typeof backup === 'string' && !inside.tightStorages.includes(backup);
    const canBeSaved = inside.save === 'quick' || (inside.save === 'backup' && hasBackup);
    const isLimited = inside.sharesVolume || !canBeSaved || (holdsData && !isSnapshotSetByOwnEntry(config, guest));
    return snapshot === 'keep' || isLimited || lacksChecksForRollback(settings) ? 'manual-rollback' : 'automatic-rollback';
  }
  if (typeof backup === 'string') return mayHang || inside.tightStorages.includes(backup) ? 'skipped' : 'backup';
  return snapshot === 'if-possible' ? 'none' : 'skipped';
}
