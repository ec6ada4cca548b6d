/** Reads the setting `restart_for_fixes`, which says who is restarted only because a security fix is not in use. */
import { isNodeNeverRebooted, isRebootOnlyConfig } from './node-settings.ts';
import { findNodeLimit } from '../model/run/node-limit.ts';
import { getPurpose } from '../model/run/run-spec.ts';
import type { RunConfig } from './run-config.ts';

/** A run with `--reboot-only` is a request for the restarts that wait. Other machines count as guests. */
export function restartsGuestsForFixes(config: RunConfig): boolean {
  return config.restart_for_fixes !== 'none' || isRebootOnlyConfig(config);
}

/** A rollback disrupts no more than going back requires. */
export function rebootsNodeForFixes(config: RunConfig, node: string): boolean {
  // A reboot that the timer has to skip is still due.
  const isWanted = !isNodeNeverRebooted(config, node) || findNodeLimit(config, node) !== undefined;
  return config.restart_for_fixes === 'all' && getPurpose(config).kind !== 'node-rollback' && isWanted;
}
