/** Points out the top-level keys that look as if they applied to every machine, while guests have a setting of their own. */
import { formatShortList } from '../model/text/format.ts';
import { listSelectingKeys } from './guest-patching.ts';
import { listSchedules } from './schedules.ts';
import type { Config } from './schema.ts';
import { isSetInConfigFile } from './source.ts';

/** Each function returns how to give guests the same value, or `undefined` if they have it or have been given another. */
const adviceByKey = {
  reboot: adviseGuestReboot,
  clean_up: adviseGuestCleanUp,
} as const satisfies Partial<Record<keyof Config, (config: Config) => string | undefined>>;

export function listNodeOnlySettings(config: Config): readonly { readonly key: string; readonly what: string }[] {
  if (listSelectingKeys(config).length === 0) return [];
  return (Object.keys(adviceByKey) as (keyof typeof adviceByKey)[]).flatMap((key) => {
    const advice = adviceByKey[key](config);
    return advice === undefined ? [] : { key, what: `${config[key]} applies only to nodes. For guests, ${advice}` };
  });
}

/** An entry for `all` would be shorter, but it would also select the guests that are not patched yet. */
function adviseGuestReboot(config: Config): string | undefined {
  if (config.reboot === 'when-needed' || listSchedules(config).every(({ settings }) => settings?.reboot !== undefined)) return undefined;
  const keys = listSelectingKeys(config).filter((key) => !isSetInConfigFile(config, ['guests', 'patch', key, 'reboot']));
  return keys.length === 0 ? undefined : `add "reboot: ${config.reboot}" under guests.patch to ${formatShortList(keys)}`;
}

/** `none` is the only value that reaches guests. */
function adviseGuestCleanUp(config: Config): string | undefined {
  const { clean_up, guests } = config;
  const isDecided = clean_up === 'none' || clean_up === guests.clean_up || isSetInConfigFile(config, ['guests', 'clean_up']);
  return isDecided ? undefined : `add "clean_up: ${clean_up}" under guests`;
}
