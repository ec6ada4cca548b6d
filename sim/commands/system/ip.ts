/**
 * Simulates `ip link show` and `ip address show`. The links include the node's SDN networks and one tap device per running VM
 * (recorded from iproute2 6.1).
 */
import { findRoute, getGateway } from '../../cluster/routes.ts';
import { getNodeMacAddress } from '../../services/unifi-controller.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateIpCommand(process: SimProcess): number {
  const { world, node } = process;
  const { argv } = process;
  // Simulated hosts have no IPv6 neighbours.
  if (argv.includes('-6') && argv.includes('neighbour')) return 0;
  if (argv.includes('route')) return printRoute(process);
  if (argv.includes('-o') && argv.includes('address')) return printAddressLines(process);
  if (argv.includes('-json') && argv.includes('address')) return printAddressesAsJson(process);
  if (!argv.includes('-json') || !argv.includes('link')) return process.fail(255, `Object "${argv[1] ?? ''}" is unknown, try "ip help".`);
  const taps = world.guests.upOn(node.name).map(({ vmid }) => `tap${vmid}i0`);
  const networks = Object.entries(world.spec.networks ?? {}).flatMap(([name, nodes]) => (nodes.includes(node.name) ? [name] : []));
  const rows = ['lo', ...new Set([...node.links, ...networks]), ...taps].map((ifname, index) => {
    const up = !node.downLinks.has(ifname);
    return {
      ifindex: index + 1,
      ifname,
      flags: [ifname === 'lo' ? 'LOOPBACK' : 'BROADCAST', ...(up ? ['UP', 'LOWER_UP'] : [])],
      mtu: 1500,
      operstate: up ? 'UP' : 'DOWN',
      link_type: ifname === 'lo' ? 'loopback' : 'ether',
      ...(/^(vmbr|docker|cni)/.test(ifname) || networks.includes(ifname) ? { linkinfo: { info_kind: 'bridge' } } : {}),
    };
  });
  process.out(JSON.stringify(rows));
  return 0;
}

/** Prints the fields of `ip -json address show` that proxroll reads. */
function printAddressesAsJson(process: SimProcess): number {
  const { node } = process;
  const [first = 'vmbr0'] = node.links.filter((name) => name.startsWith('vmbr'));
  const addresses = [...new Set([node.address, ...(node.spec.addresses ?? [])])];
  const buildAddressInfo = (local: string) => ({ family: local.includes(':') ? 'inet6' : 'inet', local, prefixlen: 24, scope: 'global' });
  const infos = addresses.map(buildAddressInfo);
  const { secondAddress: second } = node.spec;
  process.out(
    JSON.stringify([
      {
        ifindex: 1,
        ifname: 'lo',
        flags: ['LOOPBACK', 'UP', 'LOWER_UP'],
        link_type: 'loopback',
        address: '00:00:00:00:00:00',
        addr_info: [{ family: 'inet', local: '127.0.0.1', prefixlen: 8, scope: 'host' }],
      },
      {
        ifindex: 2,
        ifname: first,
        flags: ['BROADCAST', 'UP', 'LOWER_UP'],
        link_type: 'ether',
        address: getNodeMacAddress(node, 0),
        addr_info: infos,
      },
      ...(second === undefined
        ? []
        : [
            {
              ifindex: 3,
              ifname: 'vmbr9',
              flags: ['BROADCAST', 'UP', 'LOWER_UP'],
              link_type: 'ether',
              address: getNodeMacAddress(node, 1),
              addr_info: [buildAddressInfo(second)],
            },
          ]),
    ]),
  );
  return 0;
}

/** Prints `ip -o address show`, with one line per address (recorded from iproute2 6.1). */
function printAddressLines(process: SimProcess): number {
  const lifetimeSuffix = '\\       valid_lft forever preferred_lft forever';
  const { address, serving } = process.node;
  process.out(
    `1: lo    inet 127.0.0.1/8 scope host lo${lifetimeSuffix}`,
    `2: eth0    inet ${address}/24 brd 10.98.255.255 scope global eth0${lifetimeSuffix}`,
    ...serving.alsoAt.map((other) => `2: eth0    inet ${other}/32 scope global eth0${lifetimeSuffix}`),
  );
  return 0;
}

/** Prints `ip -json route get to ADDRESS` (recordings `ip-route-get-`). */
function printRoute(process: SimProcess): number {
  const { world, node, argv } = process;
  const dst = argv.at(-1) ?? '';
  const route = findRoute(world, node.name, dst);
  const isLocal = [node.address, node.spec.secondAddress, ...(node.spec.addresses ?? [])].includes(dst);
  const hop = isLocal
    ? { type: 'local', dst, dev: 'lo', table: 'local' }
    : { dst, ...(route === undefined ? {} : { gateway: getGateway(route, world.spec).address }), dev: 'vmbr0' };
  process.out(JSON.stringify([{ ...hop, prefsrc: node.address, flags: [], uid: 0, cache: isLocal ? ['local'] : [] }]));
  return 0;
}
