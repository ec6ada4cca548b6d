import { listChangedSettings } from '../../config/format.ts';
import type { Runtime } from '../runtime.ts';

/** Lists the settings that the journal records. A drain or rollback sets `upgrade` and `reboot` for itself, so they would be misleading. */
export function listRunSettings({ config }: Runtime): readonly string[] {
  const patches = config.manualNode === undefined && config.rollback === undefined;
  return listChangedSettings(patches ? config : { ...config, upgrade: 'full', reboot: 'when-needed' });
}
