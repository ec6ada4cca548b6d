/** Edits a cluster. It is plain data, so several fixes can be tried from the same state. */
import type { GuestSpec, NodeSpec, WorldSpec } from '../../../sim/world/spec.ts';
import type { TestCluster } from '../clusters.ts';

export function editWorld(site: TestCluster, changes: Partial<WorldSpec>): TestCluster {
  return { ...site, world: { ...site.world, ...changes } };
}

export function editNodes(site: TestCluster, names: readonly string[], edit: (node: NodeSpec) => Partial<NodeSpec>): TestCluster {
  const nodes = Object.entries(site.world.nodes).map(([name, node]) => [name, names.includes(name) ? { ...node, ...edit(node) } : node]);
  return editWorld(site, { nodes: Object.fromEntries(nodes) as WorldSpec['nodes'] });
}

export function editGuests(site: TestCluster, vmids: readonly number[], edit: (guest: GuestSpec, vmid: number) => Partial<GuestSpec>) {
  const guests = listGuests(site).map(([vmid, guest]) => [vmid, vmids.includes(vmid) ? { ...guest, ...edit(guest, vmid) } : guest]);
  return editWorld(site, { guests: Object.fromEntries(guests) as Readonly<Record<number, GuestSpec>> });
}

export function addFile(site: TestCluster, nodes: readonly string[], path: string, text = ''): TestCluster {
  return editNodes(site, nodes, ({ files }) => ({ files: { ...files, [path]: text } }));
}

/** Proxmox VE also adds the bridge to the network changes that wait for the next boot. */
export function addBridge(site: TestCluster, nodes: readonly string[], bridge: string): TestCluster {
  const stagedPath = '/etc/network/interfaces.new';
  return editNodes(site, nodes, ({ links = ['eno1', 'vmbr0'], files }) => {
    if (links.includes(bridge)) return {};
    const staged = files?.[stagedPath];
    const stanza = `auto ${bridge}\niface ${bridge} inet manual\n\tbridge-ports none`;
    return { links: [...links, bridge], ...(staged === undefined ? {} : { files: { ...files, [stagedPath]: `${staged}\n\n${stanza}` } }) };
  });
}

export function appendConfig(site: TestCluster, lines: readonly string[]): TestCluster {
  return { ...site, config: [site.config.replace(/^\{\}$/m, '').trimEnd(), ...lines, ''].join('\n') };
}

export function listGuests({ world }: TestCluster): readonly (readonly [vmid: number, guest: GuestSpec])[] {
  return Object.entries(world.guests ?? {}).map(([vmid, guest]) => [Number(vmid), guest]);
}

export function listNodeNames({ world }: TestCluster): readonly string[] {
  return Object.keys(world.nodes);
}
