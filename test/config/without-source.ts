import type { LoadedConfig } from '../../src/config/load.ts';
import type { Config } from '../../src/config/schema.ts';
import { configSourceKey } from '../../src/config/source.ts';

/** Drops the source positions, so that configurations from different texts can be compared. */
export function omitConfigSource({ [configSourceKey]: _source, ...settings }: Config): Config {
  return settings;
}

export function omitLoadedConfigSource(loaded: LoadedConfig): LoadedConfig {
  return 'config' in loaded ? { config: omitConfigSource(loaded.config) } : loaded;
}
