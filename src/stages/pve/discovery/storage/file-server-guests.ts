/** Reads the writers that keep a node's turn from stopping or moving a file server under `guests.patch`. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { globalIpAddressesQuery } from '../../../../clients/linux/os-facts.ts';
import { findMachineConfigByVmid } from '../../../../config/machine-settings.ts';
import { getGuestCommandTarget } from '../../../../engine/context/guest-host.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import type { MachineDependency } from '../../../../gates/disruption/disruption.ts';
import { findShareProtocols, type ShareWriter } from '../../../../gates/disruption/file-servers.ts';
import { canEnterGuest } from '../../../../gates/machine-health/health-baseline.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod, isShutdownMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, mayGuestBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { isInterruptionAccepted } from '../../../../model/run/interruption.ts';
import { readShareWriters } from './share-writers.ts';

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The monotonic time since which each guest has had writers whenever it was about to stop, by its VMID. */
    writtenSinceMs?: Map<number, number>;
    /** The addresses of the guests that have been asked for them, by their VMID. */
    clientAddresses?: Map<number, readonly string[]>;
  }
}

/** Other guests are down during this wait, and a guest that cannot move home for five minutes stays where it is. */
export const maxWriterWaitInDrainMs = 4 * 60_000;

/** Reads the writers that would outlast the guest's node. A client that goes down with that node ends its transfer itself. */
export async function readOutsideWriters(
  guest: GuestFacts,
  cluster: ClusterState,
  context: RunContext,
): Promise<QueryResult<readonly ShareWriter[]>> {
  const writers = await readWriters(guest, cluster, context);
  return writers.known ? knownValue(await omitClientsOnNode(writers.value, guest, cluster, context)) : writers;
}

/**
 * Reads the writers right before a guest is stopped or moved. One that cannot be asked has none, because it may have just been started.
 *
 * @param isUrgent - True if other guests may be down meanwhile, so that a lasting writer calls the work off.
 */
export async function readWriterDependencies(
  guest: GuestFacts,
  cluster: ClusterState,
  context: RunContext,
  { isUrgent }: { readonly isUrgent: boolean },
): Promise<readonly QueryResult<MachineDependency>[]> {
  const all = valueOrDefault(await readWriters(guest, cluster, context), []);
  const since = (context.perRun.writtenSinceMs ??= new Map<number, number>());
  if (all.length === 0) {
    since.delete(guest.vmid);
    return [];
  }
  const nowMs = context.runtime.ports.clock.elapsed();
  const sinceMs = since.get(guest.vmid) ?? nowMs;
  if (isUrgent) since.set(guest.vmid, sinceMs);
  const isOverdue = isUrgent && nowMs - sinceMs >= maxWriterWaitInDrainMs;
  // The start order may stop the server before a client on its node, which would then be waited for in vain.
  const writers = isOverdue ? await omitClientsOnNode(all, guest, cluster, context) : all;
  return [knownValue(toWriterDependency(guest, knownValue(writers), isOverdue))];
}

export function toWriterDependency(guest: GuestFacts, writers: QueryResult<readonly ShareWriter[]>, isOverdue = false): MachineDependency {
  return { kind: 'transfers', server: { machine: formatGuestTitle(guest), vmid: guest.vmid }, writers, isOverdue };
}

async function readWriters(guest: GuestFacts, cluster: ClusterState, context: RunContext): Promise<QueryResult<readonly ShareWriter[]>> {
  const [{ config }, state] = [context.runtime, context.state()];
  const served = findShareProtocols(guest.vmid, state);
  if (
    served === undefined ||
    !canEnterGuest(guest, config) ||
    isInterruptionAccepted({ machine: formatGuestTitle(guest), vmid: guest.vmid }, 'clients', state)
  )
    return knownValue([]);
  // The SMB writers of a NAS under `machines` are a dependency of their own.
  const protocols = { ...served, smb: served.smb && findMachineConfigByVmid(config, guest.vmid)?.[1].kind !== 'omv' };
  return readShareWriters(getGuestShell(guest, cluster, context), protocols, context);
}

async function omitClientsOnNode(
  writers: readonly ShareWriter[],
  server: GuestFacts,
  cluster: ClusterState,
  context: RunContext,
): Promise<readonly ShareWriter[]> {
  if (writers.length === 0) return writers;
  const { config } = context.runtime;
  const goesDown = (guest: GuestFacts): boolean => {
    const method = chooseEvacuationMethod(guest, cluster, config);
    return method === 'leave' || isShutdownMethod(method);
  };
  const guests = valueOrDefault(cluster.guests, []).filter((guest) => guest.node === server.node && goesDown(guest));
  const addresses = [getNodeOrThrow(cluster, server.node).address];
  for (const guest of guests) if (guest.vmid !== server.vmid) addresses.push(...(await readAddresses(guest, cluster, context)));
  return writers.filter(({ address }) => address === undefined || !addresses.includes(address));
}

/** The answer is kept, because a guest that has stopped cannot be asked, and its server may list it for a while. */
async function readAddresses(guest: GuestFacts, cluster: ClusterState, context: RunContext): Promise<readonly string[]> {
  const known = (context.perRun.clientAddresses ??= new Map<number, readonly string[]>());
  if (!known.has(guest.vmid) && mayGuestBeRunning(guest) && canEnterGuest(guest, context.runtime.config))
    known.set(guest.vmid, valueOrDefault(await tryQuery(getGuestShell(guest, cluster, context), globalIpAddressesQuery), []));
  return known.get(guest.vmid) ?? [];
}

function getGuestShell(guest: GuestFacts, cluster: ClusterState, { runtime }: RunContext): HostShell {
  return { shell: runtime.ports.shell, host: getGuestCommandTarget(guest, cluster, runtime.config) };
}
