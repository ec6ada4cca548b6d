/** A server that belongs to no cluster is recorded with its own name as that of the cluster. */
export function isSingleServerRun({ cluster, node }: { readonly cluster: string; readonly node: string }): boolean {
  return cluster === node;
}

/** Says what a run does while it has no step. */
export function describeChecking(run: Parameters<typeof isSingleServerRun>[0]): string {
  return `checking the ${isSingleServerRun(run) ? 'server' : 'cluster'}`;
}
