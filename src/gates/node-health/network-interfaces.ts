/** Compares a node's network interfaces with its baseline. */
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import type { HostFacts } from '../../model/cluster/node.ts';
import { compareReading, type Difference, type NodeHealthQuestion } from './comparison.ts';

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
