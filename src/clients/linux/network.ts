/** Queries a node's network interfaces, bridges and corosync links. */
import { z } from 'zod';
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { jsonQuery } from '../core/lenient-json.ts';
import { rawQuery, nonEmptyLines, textQuery, createUnparsableOutputError, type Query, type CommandOutputOrigin } from '../core/query.ts';

const linkSchema = z.object({
  ifname: z.string(),
  flags: z.array(z.string()),
  linkinfo: z.object({ info_kind: z.string().optional() }).optional(),
});

/**
 * Matches the loopback interface and the interfaces of guests and Docker, which appear and disappear as guests and containers start and
 * stop.
 */
const guestInterfacePattern = /^(lo$|tap\d|veth|fwbr\d|fwpr\d|fwln\d|br-[0-9a-f]{12}$)/;

/**
 * Lists the interfaces and bridges that are up, sorted by name and excluding the interfaces of guests. A physical interface must also have
 * a carrier. A bridge need not have one, because a bridge has no carrier while no guest uses it. Source: `man ip-link`, recorded with
 * iproute2 6.1.
 */
export const activeInterfaceNamesQuery: Query<readonly string[]> = jsonQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ip', '-details', '-json', 'link', 'show'),
  z.array(linkSchema),
  (rows) =>
    rows
      .filter(
        ({ ifname, flags, linkinfo }) =>
          !guestInterfacePattern.test(ifname) && flags.includes('UP') && (flags.includes('LOWER_UP') || !needsCarrier(linkinfo?.info_kind)),
      )
      .map(({ ifname }) => ifname)
      .sort(),
);

const stanzas = 'auto|allow-[a-z]+|iface|bridge[-_]ports|bond[-_]slaves|ovs_ports|ovs_bonds|vlan-raw-device';

/**
 * Lists the interfaces in the node's network configuration, including bridge ports, bond members and SDN networks, sorted by name. Any
 * other interface was created by a program such as a VPN or a container engine. The list is empty if ifupdown does not manage the network.
 * Source: `man interfaces`.
 */
export const configuredInterfaceNamesQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    'grep',
    '-rhsE',
    `^[[:space:]]*(${stanzas})[[:space:]]`,
    '/etc/network/interfaces',
    '/etc/network/interfaces.d',
  ),
  (result, source, fail) => {
    // grep exits with 2 if interfaces.d is missing, even if it found matches in the main file.
    if (result.exitCode > 2) throw fail();
    const lines = nonEmptyLines(result.stdout);
    if (result.exitCode === 0 && lines.length === 0) throw createUnparsableOutputError(source, 'an interface', result.stdout);
    const names = lines.flatMap((line) => {
      const [keyword = '', ...rest] = line.trim().split(/\s+/);
      if (!new RegExp(`^(${stanzas})$`).test(keyword)) throw createUnparsableOutputError(source, 'an interface', line);
      return keyword === 'iface' ? rest.slice(0, 1) : rest;
    });
    return [...new Set(names)].filter((name) => name !== 'lo' && name !== 'none').sort();
  },
);

const interfaceSchema = z.object({
  ifname: z.string(),
  flags: z.array(z.string()),
  address: z.string().toLowerCase().optional(),
  link_type: z.string().optional(),
  addr_info: z.array(z.object({ local: z.string().optional(), prefixlen: z.number().optional() })).optional(),
});

function activeInterfacesQuery<T>(transform: (up: readonly z.infer<typeof interfaceSchema>[]) => T): Query<T> {
  return jsonQuery(readOnlyCommand(commandTimeoutsMs.file, 'ip', '-json', 'address', 'show'), z.array(interfaceSchema), (rows) =>
    transform(rows.filter(({ flags }) => flags.includes('UP'))),
  );
}

/**
 * Lists the IP addresses of all interfaces that are up, without duplicates. In a full-mesh network, a node has the same address on every
 * link and on a loopback or dummy interface. Proxmox VE accepts that when it looks for the node's migration address, and fails only if it
 * finds several different addresses. Source: get_migration_ip in PVE::CLI::pvecm, and `man ip-address`.
 */
export const ipAddressesQuery: Query<readonly string[]> = activeInterfacesQuery((rows) => [
  ...new Set(rows.flatMap(({ addr_info: addressInfo = [] }) => addressInfo.flatMap(({ local }) => local ?? []))),
]);

export interface NetworkInterface {
  /** This is the hardware address that switches see. */
  readonly mac: string;
  readonly addresses: readonly string[];
  /** These networks are reachable without a router. The format is `10.1.2.11/24`. */
  readonly networks: readonly string[];
}

/** These interfaces belong to virtual networks that exist only on this host. */
const hostOnlyInterfacePattern = /^(docker|podman|cni|virbr)/;

/** Lists the interfaces that are up and have an address, excluding the networks of guests and containers. Source: `man ip-address`. */
export const networkInterfacesQuery: Query<readonly NetworkInterface[]> = activeInterfacesQuery((rows) =>
  rows.flatMap(({ ifname, address: mac, link_type: type, addr_info: addressInfo = [] }) => {
    const addresses = addressInfo.flatMap(({ local }) => local ?? []);
    if (
      type !== 'ether' ||
      mac === undefined ||
      addresses.length === 0 ||
      guestInterfacePattern.test(ifname) ||
      hostOnlyInterfacePattern.test(ifname)
    )
      return [];
    const networks = addressInfo.flatMap(({ local, prefixlen }) =>
      local === undefined || prefixlen === undefined ? [] : [`${local}/${prefixlen}`],
    );
    return [{ mac, addresses, networks }];
  }),
);

const corosyncStatus = readOnlyCommand(commandTimeoutsMs.quorum, 'corosync-cfgtool', '-s');

/**
 * Lists the node's connected corosync links, in the form `link 0 to node 2`. The query fails if corosync is not running, for example on a
 * standalone node. Source: recorded output of `corosync-cfgtool -s`.
 */
export const corosyncLinksQuery: Query<readonly string[]> = textQuery(corosyncStatus, (text, source) =>
  parseConnectedLinks(text, source).map(({ link, node }) => `link ${link} to node ${node}`),
);

/**
 * Returns the numbers of the corosync links that are connected to at least one node. The result is `untold` with older corosync transports,
 * whose status output does not list nodes.
 */
export const connectedCorosyncLinkIdsQuery: Query<ReadonlySet<number> | 'untold'> = textQuery(corosyncStatus, (text, source) => {
  const connected = parseConnectedLinks(text, source).map(({ link }) => link);
  return /^[ \t]*nodeid:/m.test(text) ? new Set(connected) : 'untold';
});

function parseConnectedLinks(text: string, source: CommandOutputOrigin): readonly { readonly link: number; readonly node: number }[] {
  if (!/^Local node ID/m.test(text)) throw createUnparsableOutputError(source, 'the local node', text);
  let link = Number.NaN;
  return nonEmptyLines(text).flatMap((line) => {
    link = Number(/^LINK ID (\d+)/.exec(line)?.[1] ?? link);
    const [, node, state] = /^\s*nodeid:\s*(\d+):\s*(\S+)/.exec(line) ?? [];
    return node !== undefined && state === 'connected' ? [{ link, node: Number(node) }] : [];
  });
}

function needsCarrier(kind: string | undefined): boolean {
  return kind === undefined || kind === 'bond' || kind === 'team' || kind === 'veth';
}

/**
 * Lists the names that udev could give a network interface at the next boot, based on its path, slot and MAC address. The list is empty for
 * a bridge. Source: `man systemd.net-naming-scheme`, seen with udev 252.
 */
export function predictedInterfaceNamesQuery(name: string): Query<readonly string[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.systemd, 'udevadm', 'test-builtin', 'net_id', `/sys/class/net/${name}`), (text) =>
    nonEmptyLines(text).flatMap((line) => /^ID_NET_NAME_[A-Z]+=(\S+)$/.exec(line)?.[1] ?? []),
  );
}
