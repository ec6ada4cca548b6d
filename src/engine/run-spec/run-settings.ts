import { listChangedSettings } from '../../config/format.ts';
import type { Runtime } from '../context/runtime.ts';
import { getPurpose } from '../../model/run/run-spec.ts';
import { isIntervention } from '../../model/run/purpose.ts';

/** Lists the settings that the journal records. A drain or rollback sets `upgrade` and `reboot` for itself, so they would be misleading. */
export function listRunSettings({ config }: Runtime): readonly string[] {
  return listChangedSettings(isIntervention(getPurpose(config)) ? { ...config, upgrade: 'full', reboot: 'when-needed' } : config);
}
