/** Finds the security fixes among a machine's updates before they are installed, whether or not a refresh has seen them. */
import type { HostShell } from '../../clients/core/command.ts';
import { listSecurityFixes } from '../../model/cves/security-fixes.ts';
import { markChangesNamingCves } from '../../model/cves/security-selection.ts';
import { getKernelImageRelease, getPackageChangeKey, indexByPackageChange } from '../../model/cves/source-updates.ts';
import { isSecurityUpdate, stripArchitecture, type PackageSet } from '../../model/packages/package-set.ts';
import type { Ports } from '../../ports/ports.ts';
import { fetchPendingCves } from './pending-cves.ts';
import { trackSecurityFixes } from './unused-fixes.ts';

export interface LearnedFixes {
  /** The updates, with those marked whose changelog names a CVE. */
  readonly set: PackageSet;
  /** The packages whose changelog could not be fetched this time. It can be read from their archive once that is downloaded. */
  readonly unread: readonly string[];
}

/**
 * Reads the changelogs of the apt updates that come from no security repository, such as those of a point release, and tracks all
 * fixes. The machine is contacted only for changelogs that are not cached.
 *
 * @param retryAfterMs - A failed download is repeated only if the failure is at least this old.
 */
export async function learnSecurityFixes(
  hostShell: HostShell,
  set: PackageSet,
  ports: Pick<Ports, 'store' | 'clock'>,
  retryAfterMs = 0,
): Promise<LearnedFixes> {
  // A new package replaces no vulnerable code, and a new kernel needs a restart whatever it fixes.
  const toRead = set.changes.filter(
    ({ name, from, origin }) => from !== undefined && !isSecurityUpdate({ name, origin }) && getKernelImageRelease(name) === undefined,
  );
  const changelogs = set.isDowngrade === true ? [] : await fetchPendingCves(hostShell, toRead, ports, retryAfterMs);
  const marked = markChangesNamingCves(set, changelogs);
  await trackSecurityFixes(ports.store, hostShell.host.name, listSecurityFixes(marked.changes));
  const failed = indexByPackageChange(changelogs.filter(({ isTransient }) => isTransient === true));
  const unread = toRead.filter((change) => failed.has(getPackageChangeKey(change))).map(({ name }) => stripArchitecture(name));
  return { set: marked, unread: [...new Set(unread)] };
}
