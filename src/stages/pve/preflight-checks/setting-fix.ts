/** Builds the advice to change one setting. */
import type { Config } from '../../../config/schema.ts';
import { formatConfigKeyWithLocation, isSetInConfigFile } from '../../../config/source.ts';
import type { SuggestedFix } from '../../../model/run/finding.ts';

/**
 * Builds the advice to set a configuration key. If the file already has the key, the advice is to change its value rather than to add a
 * line, because duplicate keys are rejected.
 */
export function buildSettingFix(config: Config, how: string, path: readonly string[], value: string): SuggestedFix {
  return isSetInConfigFile(config, path)
    ? { how: `${how}: change ${formatConfigKeyWithLocation(config, path)} to ${value}` }
    : { how, lines: [`${path.join('.')}: ${value}`] };
}
