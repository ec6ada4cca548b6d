/** The network of a node: interfaces, bridges, and corosync's links to other members. */
import { z } from 'zod';
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { jsonQuery } from '../core/lenient-json.ts';
import { rawQuery, nonEmptyLines, textQuery, unparsableOutput, type Query, type OutputOrigin } from '../core/query.ts';

const linkSchema = z.object({
  ifname: z.string(),
  flags: z.array(z.string()),
  linkinfo: z.object({ info_kind: z.string().optional() }).optional(),
});

/** Interfaces of guests, and of Docker's containers and networks, which come and go. */
const guestInterfacePattern = /^(lo$|tap\d|veth|fwbr\d|fwpr\d|fwln\d|br-[0-9a-f]{12}$)/;

/**
 * Interfaces and bridges that are up, sorted, without those of guests. One with a cable counts only with a carrier; a bridge has none while no guest
 * runs on it. Source: `man ip-link`, recorded from iproute2 6.1.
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
 * Interfaces that the node's configuration names, sorted: those that it brings up, and the ports of bridges and bonds. Includes SDN networks, which
 * Proxmox VE writes to a file beside the others. All other interfaces were created by a program, such as a VPN or a container engine. Empty if
 * something else than ifupdown manages the network. Source: `man interfaces`.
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
  (answer, source, fail) => {
    // It exits 2 if the folder is missing, whatever it found in the file.
    if (answer.exitCode > 2) throw fail();
    const lines = nonEmptyLines(answer.stdout);
    if (answer.exitCode === 0 && lines.length === 0) throw unparsableOutput(source, 'an interface', answer.stdout);
    const names = lines.flatMap((line) => {
      const [word = '', ...rest] = line.trim().split(/\s+/);
      if (!new RegExp(`^(${stanzas})$`).test(word)) throw unparsableOutput(source, 'an interface', line);
      return word === 'iface' ? rest.slice(0, 1) : rest;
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

function activeInterfacesQuery<T>(make: (up: readonly z.infer<typeof interfaceSchema>[]) => T): Query<T> {
  return jsonQuery(readOnlyCommand(commandTimeoutsMs.file, 'ip', '-json', 'address', 'show'), z.array(interfaceSchema), (rows) =>
    make(rows.filter(({ flags }) => flags.includes('UP'))),
  );
}

/**
 * Addresses of interfaces that are up, each once. Proxmox VE looks for its own address in the migration network among them, and refuses several only
 * if they differ (get_migration_ip in PVE::CLI::pvecm): in a full mesh, one address is on the loopback or a dummy and on every link. Source: `man
 * ip-address`.
 */
export const ipAddressesQuery: Query<readonly string[]> = activeInterfacesQuery((rows) => [
  ...new Set(rows.flatMap(({ addr_info: told = [] }) => told.flatMap(({ local }) => local ?? []))),
]);

export interface NetworkInterface {
  /** The hardware address that switches see. */
  readonly mac: string;
  readonly addresses: readonly string[];
  /** Reachable without a router: `10.1.2.11/24`. */
  readonly networks: readonly string[];
}

/** Networks that exist only on this host. */
const hostOnlyInterfacePattern = /^(docker|podman|cni|virbr)/;

/** Interfaces that are up and have an address, without networks of guests and containers. Source: `man ip-address`. */
export const networkInterfacesQuery: Query<readonly NetworkInterface[]> = activeInterfacesQuery((rows) =>
  rows.flatMap(({ ifname, address: mac, link_type: type, addr_info: told = [] }) => {
    const addresses = told.flatMap(({ local }) => local ?? []);
    if (
      type !== 'ether' ||
      mac === undefined ||
      addresses.length === 0 ||
      guestInterfacePattern.test(ifname) ||
      hostOnlyInterfacePattern.test(ifname)
    )
      return [];
    const networks = told.flatMap(({ local, prefixlen }) =>
      local === undefined || prefixlen === undefined ? [] : [`${local}/${prefixlen}`],
    );
    return [{ mac, addresses, networks }];
  }),
);

const corosyncStatus = readOnlyCommand(commandTimeoutsMs.quorum, 'corosync-cfgtool', '-s');

/** Connected links to other members: `link 0 to node 2`. Fails if corosync does not run, as on a lone node. Recorded: `corosync-cfgtool-s`. */
export const corosyncLinksQuery: Query<readonly string[]> = textQuery(corosyncStatus, (text, source) =>
  parseConnectedLinks(text, source).map(({ link, node }) => `link ${link} to node ${node}`),
);

/** Numbers of the links that are connected to at least one node; `untold` with corosync's older transports, which do not list nodes. */
export const connectedCorosyncLinkIdsQuery: Query<ReadonlySet<number> | 'untold'> = textQuery(corosyncStatus, (text, source) => {
  const connected = parseConnectedLinks(text, source).map(({ link }) => link);
  return /^[ \t]*nodeid:/m.test(text) ? new Set(connected) : 'untold';
});

function parseConnectedLinks(text: string, source: OutputOrigin): readonly { readonly link: number; readonly node: number }[] {
  if (!/^Local node ID/m.test(text)) throw unparsableOutput(source, 'the local node', text);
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
 * The names that udev would give an interface at the next boot, by its place, slot and address; none for a bridge. Source: `man
 * systemd.net-naming-scheme`, seen with udev 252.
 */
export function predictedInterfaceNamesQuery(name: string): Query<readonly string[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.systemd, 'udevadm', 'test-builtin', 'net_id', `/sys/class/net/${name}`), (text) =>
    nonEmptyLines(text).flatMap((line) => /^ID_NET_NAME_[A-Z]+=(\S+)$/.exec(line)?.[1] ?? []),
  );
}
