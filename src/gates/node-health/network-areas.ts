/** Compares a node's interfaces, corosync links and time synchronisation with its baseline. */
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import type { HostFacts } from '../../model/cluster/node.ts';
import { compareReading, isVerified, warnIf, type Difference, type NodeHealthQuestion } from './question.ts';

/**
 * Only interfaces that are still in the network configuration are expected. A boot can rename interfaces, by applying name pinning or
 * pending changes from the Proxmox VE web interface. After manual maintenance, such a change is shown for acceptance instead.
 */
export function compareInterfaces({ node, moment, baseline }: NodeHealthQuestion, now: NodeReadings): readonly Difference[] {
  if (baseline.links === undefined) return [];
  const expected = moment === 'undrain' ? baseline.links : filterConfiguredInterfaces(baseline.links, now.configuredLinks);
  return compareReading('interface', now.links, (links) =>
    listPermanentLinks(expected)
      .filter((link) => !links.includes(link))
      .map((link) => ({ headline: `network interface ${link} on ${node} is no longer up`, key: { kind: 'interface', names: [link] } })),
  );
}

/**
 * Keeps only the interfaces that are in the node's network configuration. Other interfaces are not expected right after a reboot, because a
 * VPN or a container engine creates them later.
 */
export function filterConfiguredInterfaces(links: readonly string[], configured: HostFacts['configuredLinks']): readonly string[] {
  if (configured?.known !== true || configured.value.length === 0) return links;
  const configuredNames = new Set(configured.value);
  return links.filter((name) => configuredNames.has(name));
}

/**
 * Returns the network links that exist right after a boot.
 *
 * On a bridge that is not VLAN-aware, the first tagged guest creates an extra bridge such as `vmbr0v100` with the port `eno1.100`. Both
 * only last until the next boot (`activate_bridge_vlan` in PVE::Network).
 */
function listPermanentLinks(links: readonly string[]): readonly string[] {
  const guestBridges = links.flatMap((name) => {
    const tag = /v(\d{1,4})$/.exec(name)?.[1];
    return tag !== undefined && links.includes(name.slice(0, -tag.length - 1)) ? [{ name, tag }] : [];
  });
  const isVlanPort = (name: string, tag: string) => name.endsWith(`.${tag}`) && links.includes(name.slice(0, -tag.length - 1));
  return links.filter((name) => !guestBridges.some((one) => one.name === name || isVlanPort(name, one.tag)));
}

/** Once a node has synchronised its clock, the check `clocks` watches the offset, and a time server's outage is not the node's fault. */
export function compareClock(question: NodeHealthQuestion, { clockSynchronised }: NodeReadings): readonly Difference[] {
  const { node, baseline, hasStoppedGuests = false } = question;
  if (baseline.clockSynchronised !== true || hasStoppedGuests || isVerified(question)) return [];
  return compareReading('clock', clockSynchronised, (isSynchronised) =>
    isSynchronised ? [] : [{ headline: `the clock of ${node} is not synchronised yet`, key: { kind: 'clock', names: [] } }],
  );
}

/** A lost link may be accepted, because another one must be working if the node is a member of the cluster. */
export function compareCorosyncLinks(question: NodeHealthQuestion, { corosyncLinks }: NodeReadings): readonly Difference[] {
  const { node, moment, baseline, observed, unchangedNodes = [] } = question;
  const { corosyncLinks: before } = baseline;
  if (before === undefined || observed.membership === 'standalone') return [];
  if (isVerified(question) && observed.membership === 'offline') return [];
  const elsewhere = unchangedNodes.flatMap((other) => other.corosyncLinks ?? []);
  return compareReading('corosync-link', corosyncLinks, (connected) =>
    before
      .filter((link) => !connected.includes(link))
      // The fault is at the other end if the link still reaches a third node, or if no link reaches that end.
      .filter((link) => !isVerified(question) || (!usesLinkNumber(connected, link) && reachesPeer(connected, link)))
      .map((link) => ({
        headline: `corosync on ${node}: ${link} is not connected`,
        key: { kind: 'corosync-link', names: [link.replaceAll(' ', '-')] },
        // Between runs, a link that no other node has either was removed, or its switch is off.
        ...warnIf(moment === 'later-run' && !usesLinkNumber(elsewhere, link)),
      })),
  );
}

/** Baselines of every release store a connection as `link 0 to node 2`. */
function parseConnection(connection: string): { readonly link: string | undefined; readonly peer: string | undefined } {
  const [link, peer] = connection.split(' to ');
  return { link, peer };
}

function usesLinkNumber(connections: readonly string[], connection: string): boolean {
  return connections.some((other) => parseConnection(other).link === parseConnection(connection).link);
}

function reachesPeer(connections: readonly string[], connection: string): boolean {
  return connections.some((other) => parseConnection(other).peer === parseConnection(connection).peer);
}
