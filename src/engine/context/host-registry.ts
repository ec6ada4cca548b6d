import { buildNodeConnectionTarget } from '../../clients/core/command.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Host } from '../../ports/shell.ts';

/** Resolves machine names to hosts. It remembers each node's last known address, because a node that is down reports none. */
export class HostRegistry {
  readonly #addresses = new Map<string, string>();
  readonly #others = new Map<string, Host>();
  constructor(readonly own: string) {}

  updateNodes(cluster: Pick<ClusterState, 'nodes'>): void {
    for (const node of cluster.nodes) if (node.address !== undefined) this.#addresses.set(node.name, node.address);
  }

  /**
   * Registers how to connect to a machine that is not a cluster node. Guests are reached through their node, and other machines over SSH.
   */
  registerMachine(name: string, access: Pick<Host, 'through' | 'ssh'>): void {
    this.#others.set(name, { name, own: false, ...access });
  }

  get(name: string): Host {
    const other = this.#others.get(name);
    if (other !== undefined) return other;
    const address = this.#addresses.get(name);
    return buildNodeConnectionTarget({ name, address }, this.own);
  }
}
