import type { Config } from './schema.ts';
import { isSetInConfigFile } from './source.ts';

/**
 * Returns true if runs and refreshes write the metrics file. node_exporter tells the whole network which guests lack fixes, so only the
 * owner begins that: by naming the folder, or with `proxroll metrics --textfile`. A file that exists is kept current.
 */
export function isMetricsFileWanted(config: Config, hasFile: boolean): boolean {
  return hasFile || isSetInConfigFile(config, ['metrics', 'textfile_folder']);
}
