/** Tells a machine's lost addresses from those that change in ordinary life. */
import type { AgentAddress, InterfaceAddress } from '../../model/health/interface-address.ts';

/** Container engines and hypervisors make and remove these interfaces as they need them. */
const internalLinkPattern =
  /^(br-[0-9a-f]{12}$|docker|veth|podman|cni|flannel|cali|cilium|kube-|tunl|vxlan\.|(vir|lxc|lxd|incus)br|hassio)/;
/** A tunnel depends on its other end, and is often started by hand. */
const tunnelPattern = /^(tun|tap|wg|ppp|tailscale|zt)/;
const failoverServicePattern = /^(keepalived|pacemaker|ucarp|ctdb|vip-manager|k3s|rke2|kubelet)\b/;

export interface LostAddress extends InterfaceAddress {
  /** False if the loss may have a cause outside the machine, or the address may have been added by hand. */
  readonly isEssential: boolean;
}

/** A DHCP client that gets no lease may give itself an address in 169.254.0.0/16. */
export function isExternalAddress({ link, address }: InterfaceAddress): boolean {
  return !internalLinkPattern.test(link) && !address.startsWith('169.254.');
}

export function listLostAddresses(
  before: readonly InterfaceAddress[],
  now: readonly InterfaceAddress[],
  services: readonly string[],
): readonly LostAddress[] {
  const isIpv6 = ({ address }: InterfaceAddress): boolean => address.includes(':');
  const isIn = (all: readonly InterfaceAddress[], one: InterfaceAddress): boolean => all.some(({ address }) => address === one.address);
  const hasFailover = services.some((name) => failoverServicePattern.test(name));
  return before.flatMap((lost) => {
    if (!isExternalAddress(lost) || isIn(now, lost)) return [];
    // An interface that the baseline lacks may be the same one under a new name.
    const onLink = now.filter((one) => isExternalAddress(one) && (one.link === lost.link || before.every(({ link }) => link !== one.link)));
    const alike = onLink.filter((one) => isIpv6(one) === isIpv6(lost));
    const isAdvertised = isIpv6(lost) && lost.isDynamic && onLink.length > 0;
    if (alike.length === 0) return { ...lost, isEssential: !isAdvertised && !tunnelPattern.test(lost.link) };
    // BusyBox's DHCP client does not mark its leases as dynamic.
    const isRenewed = alike.some((one) => (isIn(before, one) ? lost.isDynamic && one.isDynamic : lost.isDynamic || !one.isDynamic));
    const mayHaveMoved = hasFailover && before.some((one, index) => index < before.indexOf(lost) && isIn(alike, one));
    return isRenewed || mayHaveMoved ? [] : { ...lost, isEssential: false };
  });
}

/** A bridge or a bond can have a MAC address of its own. */
const aggregatePattern = /^(br|bond|bridge|lagg|vmbr)\d+$/;

function isRoutable({ address }: AgentAddress): boolean {
  return !/^(169\.254\.|127\.|0\.0\.0\.0$|fe[89ab].:|::1?$)/.test(address);
}

/** Keeps the addresses of the VM's own network cards. The names of other systems do not show what is a tunnel or a container's bridge. */
export function selectCardAddresses(all: readonly AgentAddress[], macs: readonly string[]): readonly AgentAddress[] {
  return all.filter((one) => isRoutable(one) && (macs.includes(one.mac) || aggregatePattern.test(one.link)));
}

export interface AgentAddressChanges {
  readonly lost: readonly string[];
  /** An agent does not tell a new DHCP lease from a lost static address, so these are no evidence. */
  readonly replaced: readonly string[];
}

/** Cards are matched by their MAC address, because Windows renames one that it takes for new hardware. */
export function compareAgentAddresses(before: readonly AgentAddress[], now: readonly AgentAddress[]): AgentAddressChanges {
  const byCard = ({ mac, address }: AgentAddress): InterfaceAddress => ({ link: mac, address, isDynamic: true });
  const macs = before.map(({ mac }) => mac);
  const current = selectCardAddresses(now, macs);
  const missing = before.filter(({ address }) => current.every((one) => one.address !== address));
  const lost = listLostAddresses(before.map(byCard), current.map(byCard), []).filter(({ isEssential }) => isEssential);
  const isIpv4 = ({ address }: AgentAddress): boolean => !address.includes(':');
  return {
    lost: lost.map(({ address }) => `it has lost its address ${address}`),
    replaced: missing.filter(isIpv4).flatMap(({ mac, address }) => {
      const added = current.find((one) => one.mac === mac && isIpv4(one) && before.every((old) => old.address !== one.address));
      return added === undefined ? [] : `${added.address} instead of ${address}`;
    }),
  };
}
