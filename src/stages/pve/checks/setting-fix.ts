/** Builds the advice to change one setting. */
import type { Config } from '../../../config/schema.ts';
import { formatConfigKeyWithLocation, isSetInConfigFile } from '../../../config/source.ts';
import type { SuggestedFix } from '../../../model/run/finding.ts';

/** The configuration rejects duplicate keys, so a key that is already in the file must be edited instead of added. */
export function buildSettingFix(config: Config, how: string, path: readonly string[], value: string): SuggestedFix {
  return isSetInConfigFile(config, path)
    ? { how: `${how}: change ${formatConfigKeyWithLocation(config, path)} to ${value}` }
    : { how, lines: [`${path.join('.')}: ${value}`] };
}
