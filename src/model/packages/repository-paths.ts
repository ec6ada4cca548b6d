/** Vendors put access tokens into the paths of apt sources, so the stored cluster state keeps only the usual parts of a path. */
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { NodeFacts } from '../cluster/node.ts';

const usualSegmentPattern = /^(|apt|deb|debian|debian-security|linux|pbs|pve|ubuntu|ceph-(quincy|reef|squid|tentacle))$/;

export function maskRepositoryPaths(cluster: ClusterState): ClusterState {
  return { ...cluster, nodes: cluster.nodes.map(maskNodeRepositories) };
}

function maskNodeRepositories(node: NodeFacts): NodeFacts {
  const { host } = node;
  if (!host.answered || !host.facts.repositories.known) return node;
  const value = host.facts.repositories.value.map((repository) => ({ ...repository, uri: maskPath(repository.uri) }));
  return { ...node, host: { ...host, facts: { ...host.facts, repositories: { known: true, value } } } };
}

function maskPath(uri: string): string {
  const [origin = ''] = /^[a-z+]+:(\/\/[^/?#]*)?/i.exec(uri) ?? [];
  const segments = uri.slice(origin.length).split('/');
  return origin + segments.map((segment) => (usualSegmentPattern.test(segment) ? segment : '[secret]')).join('/');
}
