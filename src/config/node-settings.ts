/** Looks up the settings that can differ from node to node. */
import type { Config } from './schema.ts';

export function getNodeSshPort(
  { ssh_port: port, ssh_port_by_node: byNode }: Pick<Config, 'ssh_port' | 'ssh_port_by_node'>,
  node: string,
): number {
  return Object.hasOwn(byNode, node) ? (byNode[node] ?? port) : port;
}
