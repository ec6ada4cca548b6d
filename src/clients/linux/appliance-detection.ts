/** Recognises a vendor's appliance by its files. */
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { rawQuery, nonEmptyLines, createUnparsableOutputError, type Query } from '../core/query.ts';
import type { OsRelease } from './os-facts.ts';

/**
 * Maps a file to the only product that has it, so that the product can be detected. These products are not patched like ordinary Linux
 * systems: either the vendor updates them as a whole, or proxroll has a dedicated procedure for them.
 */
const appliances: Readonly<Record<string, string>> = {
  '/usr/bin/pveversion': 'Proxmox VE',
  '/usr/sbin/proxmox-backup-manager': 'Proxmox Backup Server',
  '/usr/bin/pmgconfig': 'Proxmox Mail Gateway',
  '/usr/sbin/omv-salt': 'OpenMediaVault',
  '/usr/bin/midclt': 'TrueNAS',
};

/**
 * Lists the files on the machine that identify an appliance. `ls` exits with an error if any file is missing, but still prints the ones
 * that exist.
 */
export const applianceDetectionFilesQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ls', '-d', ...Object.keys(appliances)),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 2) throw fail();
    const paths = nonEmptyLines(stdout);
    const invalid = paths.find((path) => !Object.hasOwn(appliances, path));
    if (invalid !== undefined) throw createUnparsableOutputError(source, 'a path', invalid);
    return paths;
  },
);

/**
 * Returns the product name if the machine is an appliance, such as TrueNAS, rather than an ordinary Linux system.
 *
 * @param marks The product-specific files that exist on the machine, from `applianceDetectionFilesQuery`.
 */
export function detectVendorApplianceName({ id, name }: OsRelease, marks: readonly string[]): string | undefined {
  if (/^(haos|hassos|truenas|opnsense|freebsd|openwrt|vyos)$/.test(id)) return name;
  return marks.map((path) => appliances[path]).find((found) => found !== undefined);
}
