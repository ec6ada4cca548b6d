/**
 * Reads the current state of guests directly from their node. The state that pvestatd broadcasts is up to ten seconds old, or minutes if
 * pvestatd hangs. A node that has just booted starts its guests one at a time, so guests that are stopped now may be about to start.
 */
import { runningContainersQuery, type GuestStatusOnNode } from '../../../../clients/proxmox/guests/qm-pct.ts';
import { nodeUptimeQuery } from '../../../../clients/linux/host.ts';
import { guestLocationsQuery } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery, runQueries, tryQuery } from '../../../../clients/core/query.ts';
import { pveServiceStatesQuery } from '../../clients/essential-services.ts';
import {
  formatGuestTitle,
  mayGuestBeRunning,
  isKnownToBeRunning,
  type GuestFacts,
  type GuestKind,
} from '../../../../model/guests/guest.ts';
import { knownValue } from '../../../../model/query-result.ts';
import { listVmidsAwaitingStart } from '../../../../model/run/temporary-change.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { UnreadableStateError } from '../../../../engine/errors/transient-errors.ts';
import { guestStateQuery } from '../../clients/guest-state.ts';
import { guestAutostartTimeoutS, isAutostartingGuests } from '../nodes/node-selectors.ts';

/**
 * Reads a guest's current status directly from the given node.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export function readGuestState(node: string, vmid: number, kind: GuestKind, context: RunContext): Promise<GuestStatusOnNode> {
  return runQuery(getHostShell(context, node), guestStateQuery({ kind, vmid }));
}

/**
 * Asks the guest's node whether the guest is there and is not stopped.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function isGuestUp(guest: Pick<GuestFacts, 'node' | 'vmid' | 'kind'>, context: RunContext): Promise<boolean> {
  const state = await readGuestState(guest.node, guest.vmid, guest.kind, context);
  return state.kind === 'here' && state.status.kind !== 'stopped';
}

/** Corrects the status of the guests that the run has started or moved, and that pvestatd still reports as stopped. */
export async function withStartedGuests(cluster: ClusterState, context: RunContext): Promise<ClusterState> {
  if (!cluster.guests.known) return cluster;
  const { guests: moves, temporaryChanges } = context.state();
  const started = new Set(moves.flatMap(({ vmid, end }) => (end === 'arrived' ? [vmid] : [])));
  for (const vmid of listVmidsAwaitingStart(temporaryChanges)) started.delete(vmid);
  const guests: GuestFacts[] = [];
  for (const guest of cluster.guests.value)
    guests.push(started.has(guest.vmid) && !mayGuestBeRunning(guest) ? await withLiveStatus(guest, context) : guest);
  return { ...cluster, guests: knownValue(guests) };
}

async function withLiveStatus(guest: GuestFacts, context: RunContext): Promise<GuestFacts> {
  const state = await tryQuery(getHostShell(context, guest.node), guestStateQuery(guest));
  if (!state.known) return { ...guest, status: state };
  return state.value.kind === 'here' ? { ...guest, status: knownValue(state.value.status) } : guest;
}

export interface NodeBootState {
  readonly uptimeS: number;
  /** True if the node booted so recently that the guest states from pvestatd may date from before the boot. */
  readonly isRecent: boolean;
  readonly startsGuests: boolean;
  /** The systemd state of pve-guests.service, which starts the guests at boot. */
  readonly pveGuestsState: string;
}

/**
 * Reads how long the node has been up and whether it is still starting its guests.
 *
 * @throws UnreadableStateError, ShellError
 */
export async function readNodeBootState(node: string, context: RunContext): Promise<NodeBootState> {
  const { upFor, services } = await runQueries(getHostShell(context, node), { upFor: nodeUptimeQuery, services: pveServiceStatesQuery });
  if (!upFor.known) throw new UnreadableStateError(upFor.why);
  if (!services.known) throw new UnreadableStateError(services.why);
  const uptimeS = upFor.value.programsS;
  return {
    uptimeS,
    isRecent: uptimeS < guestAutostartTimeoutS,
    startsGuests: isAutostartingGuests(uptimeS, services.value),
    pveGuestsState: services.value['pve-guests'] ?? 'unknown',
  };
}

/**
 * Checks whether a node that seems to have no running guests has just booted and is starting them. The node is only queried if there are
 * signs of a recent boot.
 *
 * @param guests All guests of the cluster, as pvestatd last reported them.
 * @returns A description of what is starting or has just started, or `undefined`.
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function detectStartingGuests(node: string, guests: readonly GuestFacts[], context: RunContext): Promise<string | undefined> {
  if (!mayHaveBooted(node, guests, context)) return undefined;
  const { isRecent, startsGuests: starts, pveGuestsState } = await readNodeBootState(node, context);
  if (starts) return `${node} has ${isRecent ? 'just ' : ''}booted and is starting its guests (pve-guests is ${pveGuestsState})`;
  if (!isRecent) return undefined;
  const notRunning = guests.filter((guest) => guest.node === node && !guest.template && !isKnownToBeRunning(guest));
  for (const guest of notRunning) if (await isGuestUp(guest, context)) return `${formatGuestTitle(guest)} has just started on ${node}`;
  return undefined;
}

/**
 * Returns whether the node may have booted recently. The signs are a short uptime when the cluster state was last read, or guests that were
 * running at that time and are no longer running.
 */
function mayHaveBooted(node: string, guests: readonly GuestFacts[], context: RunContext): boolean {
  const cluster = context.getClusterState();
  const { host } = getNodeOrThrow(cluster, node);
  if (!host.answered || !host.facts.uptimeS.known || !host.facts.services.known) return true;
  const uptimeS = host.facts.uptimeS.value;
  if (uptimeS < guestAutostartTimeoutS || isAutostartingGuests(uptimeS, host.facts.services.value)) return true;
  const before = cluster.guests.known ? cluster.guests.value : [];
  const ran = new Set(before.filter((guest) => guest.node === node && mayGuestBeRunning(guest)).map(({ vmid }) => vmid));
  return guests.some((guest) => guest.node === node && ran.has(guest.vmid) && !isKnownToBeRunning(guest));
}

/**
 * Asks a node directly which guests are running on it. The status from pvestatd may miss a guest that has just started, and the reboot
 * would kill that guest.
 *
 * @param guests All guests of the cluster, as pvestatd last reported them.
 * @param processes The process IDs of the node's VMs, by VMID.
 * @returns The node's guests, and the titles of running guests that have arrived since pvestatd's last report.
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function readGuestsOnNode(
  node: string,
  guests: readonly GuestFacts[],
  processes: Readonly<Record<string, number>>,
  context: RunContext,
): Promise<{ readonly guests: readonly GuestFacts[]; readonly strangers: readonly string[] }> {
  const here = guests.filter((guest) => guest.node === node);
  // Listing the running containers takes a second, so it is skipped if the node has no containers. To be sure of that, the guest locations
  // are read again, in case a container has just migrated to the node.
  const templates = new Set(here.flatMap(({ vmid, template }) => (template ? [vmid] : [])));
  const locations = await runQuery(getLocalShell(context), guestLocationsQuery);
  const hasContainers = locations.some((entry) => entry.node === node && entry.kind === 'lxc' && !templates.has(entry.vmid));
  const containers = hasContainers ? await runQuery(getHostShell(context, node), runningContainersQuery) : [];
  const started = new Set(containers);
  const getTitle = (kind: GuestKind, vmid: number) =>
    formatGuestTitle(guests.find((guest) => guest.vmid === vmid) ?? { kind, vmid, name: '' });
  const strangers = containers.filter((vmid) => !here.some((guest) => guest.vmid === vmid)).map((vmid) => getTitle('lxc', vmid));
  for (const vmid of Object.keys(processes).map(Number)) {
    const guest = here.find((entry) => entry.vmid === vmid);
    if (guest !== undefined && mayGuestBeRunning(guest)) continue;
    // A PID file does not prove that the VM is running: a killed process leaves the file behind, and an incoming migration creates it
    // early.
    if (!(await isGuestUp({ node, vmid, kind: 'qemu' }, context))) continue;
    if (guest === undefined) strangers.push(getTitle('qemu', vmid));
    else started.add(vmid);
  }
  const running = knownValue({ kind: 'running' } as const);
  return {
    guests: here.map((guest) => (started.has(guest.vmid) && !mayGuestBeRunning(guest) ? { ...guest, status: running } : guest)),
    strangers,
  };
}
