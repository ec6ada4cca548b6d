/**
 * Guests in this very moment, by the word of their node. What is broadcast of them is ten seconds old, and minutes where pvestatd hangs; a node
 * that has just booted starts them one by one, so that all are stopped there means nothing yet.
 */
import { runningContainersQuery, type GuestStatusOnNode } from '../../../clients/proxmox/guests/qm-pct.ts';
import { nodeUptimeQuery } from '../../../clients/linux/host.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery, runQueries } from '../../../clients/core/query.ts';
import { nodeServicesQuery } from '../../../clients/linux/systemd.ts';
import { formatGuestTitle, needsEvacuation, isKnownToBeRunning, type GuestFacts, type GuestKind } from '../../../model/guests/guest.ts';
import { knownValue } from '../../../model/query-result.ts';
import { getNodeOrThrow } from '../../../model/cluster/cluster-state.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { guestStateQuery } from '../clients/guest-state.ts';
import { guestAutostartTimeoutS, isAutostartingGuests } from './node-selectors.ts';

/** @throws CommandFailedError, UnparsableOutputError, ShellError */
export function readGuestState(node: string, vmid: number, kind: GuestKind, context: RunContext): Promise<GuestStatusOnNode> {
  return runQuery(getHostShell(context, node), guestStateQuery({ kind, vmid }));
}

/** @throws CommandFailedError, UnparsableOutputError, ShellError */
export async function isGuestUp(guest: Pick<GuestFacts, 'node' | 'vmid' | 'kind'>, context: RunContext): Promise<boolean> {
  const now = await readGuestState(guest.node, guest.vmid, guest.kind, context);
  return now.kind === 'here' && now.status.kind !== 'stopped';
}

export interface NodeBootState {
  readonly uptimeS: number;
  /** Booted so short a time ago that what it broadcasts of its guests may be from before. */
  readonly isRecent: boolean;
  readonly startsGuests: boolean;
  /** systemd's word for pve-guests. */
  readonly pveGuestsState: string;
}

/** @throws UnreadableStateError, ShellError */
export async function readNodeBootState(node: string, context: RunContext): Promise<NodeBootState> {
  const { upFor, services } = await runQueries(getHostShell(context, node), { upFor: nodeUptimeQuery, services: nodeServicesQuery });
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

/** @param atMs a moment of the wall clock */
export function hasBootedSince(atMs: number, { uptimeS }: NodeBootState, context: RunContext): boolean {
  return context.runtime.ports.clock.now() - uptimeS * 1000 >= atMs;
}

/**
 * Asks the node itself, when something suggests that it has booted.
 * @param guests as broadcast, of all nodes
 * @returns what is about to run there, or does so already, although no guest was seen running
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function detectStartingGuests(node: string, guests: readonly GuestFacts[], context: RunContext): Promise<string | undefined> {
  if (!mayHaveBooted(node, guests, context)) return undefined;
  const { isRecent: young, startsGuests: starts, pveGuestsState: word } = await readNodeBootState(node, context);
  if (starts) return `${node} has ${young ? 'just ' : ''}booted and starts its guests (pve-guests is ${word})`;
  if (!young) return undefined;
  const silent = guests.filter((guest) => guest.node === node && !guest.template && !isKnownToBeRunning(guest));
  for (const guest of silent) if (await isGuestUp(guest, context)) return `${formatGuestTitle(guest)} has just started on ${node}`;
  return undefined;
}

/** It had just booted when it was looked at last, or guests that ran there then are not seen running now. */
function mayHaveBooted(node: string, guests: readonly GuestFacts[], context: RunContext): boolean {
  const seen = context.getClusterState();
  const { host } = getNodeOrThrow(seen, node);
  if (!host.answered || !host.facts.uptimeS.known || !host.facts.services.known) return true;
  const uptimeS = host.facts.uptimeS.value;
  if (uptimeS < guestAutostartTimeoutS || isAutostartingGuests(uptimeS, host.facts.services.value)) return true;
  const before = seen.guests.known ? seen.guests.value : [];
  const ran = new Set(before.filter((guest) => guest.node === node && needsEvacuation(guest)).map(({ vmid }) => vmid));
  return guests.some((guest) => guest.node === node && ran.has(guest.vmid) && !isKnownToBeRunning(guest));
}

/**
 * A guest that was started since the last broadcast would go down with its node.
 * @param guests as broadcast, of all nodes
 * @param processes of the VMs that run there, by vmid
 * @returns the guests of the node, and titles of guests that came to it since and run there @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function readGuestsOnNode(
  node: string,
  guests: readonly GuestFacts[],
  processes: Readonly<Record<string, number>>,
  context: RunContext,
): Promise<{ readonly guests: readonly GuestFacts[]; readonly strangers: readonly string[] }> {
  const here = guests.filter((guest) => guest.node === node);
  // Asking costs a second, and most nodes that were emptied have no containers left. One may have come since the guests were looked at.
  const templates = new Set(here.flatMap(({ vmid, template }) => (template ? [vmid] : [])));
  const placed = await runQuery(getLocalShell(context), guestLocationsQuery);
  const hasContainers = placed.some((one) => one.node === node && one.kind === 'lxc' && !templates.has(one.vmid));
  const containers = hasContainers ? await runQuery(getHostShell(context, node), runningContainersQuery) : [];
  const started = new Set(containers);
  const titleOf = (kind: GuestKind, vmid: number) =>
    formatGuestTitle(guests.find((guest) => guest.vmid === vmid) ?? { kind, vmid, name: '' });
  const strangers = containers.filter((vmid) => !here.some((guest) => guest.vmid === vmid)).map((vmid) => titleOf('lxc', vmid));
  for (const vmid of Object.keys(processes).map(Number)) {
    const guest = here.find((one) => one.vmid === vmid);
    if (guest !== undefined && needsEvacuation(guest)) continue;
    // The pid file of a process that was killed stays, and there is one for a VM that is only just arriving.
    if (!(await isGuestUp({ node, vmid, kind: 'qemu' }, context))) continue;
    if (guest === undefined) strangers.push(titleOf('qemu', vmid));
    else started.add(vmid);
  }
  const running = knownValue({ kind: 'running' } as const);
  return {
    guests: here.map((guest) => (started.has(guest.vmid) && !needsEvacuation(guest) ? { ...guest, status: running } : guest)),
    strangers,
  };
}
