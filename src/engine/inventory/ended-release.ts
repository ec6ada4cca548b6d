/** A repository usually disappears after its release has lost support, and no repair brings it back. */
import { formatSupportEnd } from '../../model/inventory/end-of-support.ts';
import { hasSupportEnded } from '../../model/inventory/status.ts';
import type { Ports } from '../../ports/ports.ts';
import { readInventory } from './inventory-file.ts';
import { isRepositoryGone } from '../../clients/apt/outages.ts';

/** Returns a clause that names the end of support, if the release that the machine last had is past it. */
export async function describeEndedRelease(machine: string, { store, clock }: Pick<Ports, 'store' | 'clock'>): Promise<string | undefined> {
  const inventory = await readInventory(store);
  const release = inventory.known ? inventory.value.rows.find(({ title }) => title === machine)?.release : undefined;
  if (release === undefined || !hasSupportEnded(release.supportEndsOn, clock.now())) return undefined;
  return `support for ${release.name} ended ${formatSupportEnd(release)}`;
}

/** Returns the advice for a failed refresh of such a machine, if its log shows that a repository is gone. */
export async function adviseOnEndedRelease(
  machine: string,
  log: string,
  ports: Pick<Ports, 'store' | 'clock'>,
): Promise<string | undefined> {
  const ended = isRepositoryGone(log) ? await describeEndedRelease(machine, ports) : undefined;
  return ended && `upgrade ${machine} to a supported release, because ${ended}`;
}
