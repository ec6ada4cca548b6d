/** Names the likely cause when guests have not come back in a node's turn. */
import type { RunContext } from '../../../engine/run-context.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { formatPackageRollbackAdvice, formatPackageVersions } from '../../../gates/canaries.ts';
import { listUpdates } from '../../../gates/canary-results.ts';
import { guestToMachineIdentity, needsMachineForStorage } from '../../../gates/dependencies.ts';
import { formatGuestTitle, getGuestCliTool, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { isGuestRuntimePackage } from '../../../model/packages/guest-runtime.ts';
import { buildNodeStepId } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { refreshClusterState } from '../discovery/refresh.ts';

/**
 * Explains a pause by the stopped guests that serve or route the storage of all its unresponsive guests. One on the patched node does not
 * count, because that node's updates may have stopped it.
 *
 * @returns `undefined` if the node's updates remain suspect.
 */
export async function blameStoppedStorageProviders(pause: PauseError, node: string, context: RunContext): Promise<PauseError | undefined> {
  const { guestsDown = [], unhealthyNodes = [], evidence, advice } = pause.reason;
  if (pause.code !== 'guest.unresponsive' || guestsDown.length === 0 || unhealthyNodes.length > 0) return undefined;
  const cluster = context.getClusterState();
  const guests = valueOrDefault(cluster.guests, []);
  const isNeededBy = (vmid: number) => (provider: GuestFacts) =>
    guests.some((guest) => guest.vmid === vmid && needsMachineForStorage(guest, guestToMachineIdentity(provider), cluster));
  const explainsAll = (providers: readonly GuestFacts[]) => guestsDown.every((vmid) => providers.some(isNeededBy(vmid)));
  if (!explainsAll(guests)) return undefined;
  const stopped = (await listStoppedGuests(context)).filter(
    (guest) => guest.node !== node && guestsDown.some((vmid) => isNeededBy(vmid)(guest)),
  );
  if (!explainsAll(stopped)) return undefined;
  const starts = stopped.map(({ node: host, kind, vmid }) => `on ${host}: ${getGuestCliTool(kind)} start ${vmid}`);
  return new PauseError(pause.code, {
    ...pause.reason,
    evidence: [evidence, ...stopped.map((guest) => `the storage needs ${formatGuestTitle(guest)}, which is stopped`)].join('; '),
    advice: [...starts, advice].join('; '),
  });
}

/** A cluster that cannot be read shows no other cause, and must not replace the pause with its own error. */
async function listStoppedGuests(context: RunContext): Promise<readonly GuestFacts[]> {
  try {
    return (await refreshClusterState(context)).guests.filter((guest) => !mayGuestBeRunning(guest));
  } catch (error) {
    if (isTransientError(error)) return [];
    throw error;
  }
}

/** Any guest that does not come back on an upgraded node casts suspicion on the packages that start it. */
export function addGuestRuntimeAdvice(pause: PauseError, node: string, context: RunContext): PauseError {
  const upgrade = context.state().steps.get(buildNodeStepId(node, 'upgrade'));
  if (!['guest.lost', 'guest.unresponsive'].includes(pause.code) || upgrade?.status !== 'done' || upgrade.step.kind !== 'upgrade')
    return pause;
  const { guestsDown = [], evidence, advice } = pause.reason;
  const { set } = upgrade.step;
  const kinds = new Set(
    valueOrDefault(context.getClusterState().guests, []).flatMap(({ vmid, kind }) => (guestsDown.includes(vmid) ? [kind] : [])),
  );
  const updates = listUpdates(set).filter(({ name }) => [...kinds].some((kind) => isGuestRuntimePackage(name, kind)));
  if (updates.length === 0) return pause;
  return new PauseError(pause.code, {
    ...pause.reason,
    evidence: `${evidence}; suspect packages: ${formatPackageVersions(updates)}`,
    advice: `${advice}; ${formatPackageRollbackAdvice(node, updates)}`,
  });
}
