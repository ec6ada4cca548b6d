/** Reads and applies OpenMediaVault's pending configuration changes. */
import { z } from 'zod';
import type { Argv } from '../../../ports/shell.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { parseJsonOutput } from '../../../clients/core/lenient-json.ts';
import { optionalFileQuery, type Query } from '../../../clients/core/query.ts';

/**
 * Lists the OpenMediaVault modules, such as `samba` or `avahi`, whose changed settings have not been applied yet. The parser is based on
 * OpenMediaVault 8.5.
 */
export const omvPendingModulesQuery: Query<readonly string[]> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/var/lib/openmediavault/dirtymodules.json'),
  [],
  // The file is empty or missing until a setting is changed.
  (text, source) => (text.trim() === '' ? [] : [...parseJsonOutput(z.array(z.string().regex(/^[a-z0-9_-]+$/i)), text, source)].sort()),
);

/**
 * proxroll never applies the settings of these OpenMediaVault modules. Applying the network settings replaces `/etc/network/interfaces`,
 * removes the installer's netplan files and runs `netplan apply`, which makes a manually configured machine unreachable. OpenMediaVault
 * marks the network settings as changed when it is upgraded from a version before 7.5.0, 8.2.1 or 8.2.3.
 */
export const omvNetworkModules: readonly string[] = ['systemd-networkd'];

/** Applies only the given modules. Source: `Config.applyChanges` in OpenMediaVault's engine. */
export function omvApplyModulesArgv(parts: readonly string[]): Argv {
  return ['omv-rpc', '-u', 'admin', 'Config', 'applyChanges', JSON.stringify({ modules: parts, force: false })];
}
