/** OpenMediaVault: settings that are changed but not applied. */
import { z } from 'zod';
import type { Argv } from '../../../ports/shell.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { parseJsonOutput } from '../../../clients/core/lenient-json.ts';
import { optionalFileQuery, type Query } from '../../../clients/core/query.ts';

/** `samba`, `avahi`. Recorded with OpenMediaVault 8.5. */
export const omvPendingModulesQuery: Query<readonly string[]> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/var/lib/openmediavault/dirtymodules.json'),
  [],
  // Empty or missing until something is changed.
  (text, source) => (text.trim() === '' ? [] : [...parseJsonOutput(z.array(z.string().regex(/^[a-z0-9_-]+$/i)), text, source)].sort()),
);

/**
 * Only a person may apply these. Applying the network replaces `/etc/network/interfaces`, removes the installer's netplan files and ends with
 * `netplan apply`: a network that was configured by hand is lost, and the machine cannot be reached. Upgrades from before 7.5.0, 8.2.1 and 8.2.3
 * mark it as changed.
 */
export const omvNetworkModules: readonly string[] = ['systemd-networkd'];

/** Applies only these. Source: `Config.applyChanges` of its engine. */
export function omvApplyModulesArgv(parts: readonly string[]): Argv {
  return ['omv-rpc', '-u', 'admin', 'Config', 'applyChanges', JSON.stringify({ modules: parts, force: false })];
}
