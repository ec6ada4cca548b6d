/** The configuration file, and where in it settings are. Nothing here needs the schema, which takes megabytes. */
import type { Config } from './schema.ts';
import type { TextPosition } from './parsing/yaml-file.ts';

export const defaultConfigFile = '/etc/proxroll/config.yaml';

interface ConfigSource {
  readonly file: string;
  /** Of the key at this path, or of the nearest one above it that is in the file. */
  readonly placeOf: (path: readonly string[]) => TextPosition;
  readonly isWritten: (path: readonly string[]) => boolean;
}

// Kept apart: the configuration itself is plain data that is compared and saved.
const sources = new WeakMap<Config, ConfigSource>();

export function rememberSource(config: Config, source: ConfigSource): void {
  sources.set(config, source);
}

/** @returns nothing for a configuration that was not read from a file */
export function findConfigKeyPosition(config: Config, path: readonly string[]): Partial<TextPosition> {
  return sources.get(config)?.placeOf(path) ?? {};
}

/** @returns `KEY (FILE:LINE)`, or the key alone for a configuration that was not read from a file */
export function formatConfigKeyWithLocation(config: Config, path: readonly string[]): string {
  const source = sources.get(config);
  return source === undefined ? path.join('.') : `${path.join('.')} (${source.file}:${source.placeOf(path).line})`;
}

/** Whether the file has this key, even with its default. */
export function isSetInConfigFile(config: Config, path: readonly string[]): boolean {
  return sources.get(config)?.isWritten(path) === true;
}
