/** A repository usually disappears after its release has lost support, and no repair brings it back. */
import { isRepositoryGone } from '../../clients/apt/outages.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { osVersionQuery } from '../../clients/linux/support-dates.ts';
import { findOsSupportEnd, formatSupportEnd } from '../../model/inventory/end-of-support.ts';
import type { Release } from '../../model/inventory/inventory.ts';
import { hasSupportEnded } from '../../model/inventory/status.ts';
import type { Ports } from '../../ports/ports.ts';
import { readInventory } from './inventory-file.ts';

/** Returns the release that the machine last had, if its support has ended. A machine that no refresh has seen yet is asked. */
export async function findEndedRelease(
  hostShell: HostShell,
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
): Promise<Release | undefined> {
  const inventory = await readInventory(store);
  const stored = inventory.known ? inventory.value.rows.find(({ title }) => title === hostShell.host.name)?.release : undefined;
  const release = stored ?? (await readRelease(hostShell, clock.now()));
  return hasSupportEnded(release?.supportEndsOn, clock.now()) ? release : undefined;
}

async function readRelease(hostShell: HostShell, nowMs: number): Promise<Release | undefined> {
  const os = await tryQuery(hostShell, osVersionQuery);
  return os.known ? { name: 'its release', ...findOsSupportEnd(os.value, new Map(), nowMs) } : undefined;
}

/** Returns the advice for a failed refresh of such a machine, if its log shows that a repository is gone. */
export async function adviseOnEndedRelease(
  hostShell: HostShell,
  log: string,
  ports: Pick<Ports, 'store' | 'clock'>,
): Promise<string | undefined> {
  const release = isRepositoryGone(log) ? await findEndedRelease(hostShell, ports) : undefined;
  return (
    release &&
    `upgrade ${hostShell.host.name} to a supported release, because support for ${release.name} ended ${formatSupportEnd(release)}`
  );
}
