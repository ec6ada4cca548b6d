/** A server that belongs to no cluster is recorded with its own name as that of the cluster. */
export function isSingleServerRun({ cluster, node }: { readonly cluster: string; readonly node: string }): boolean {
  return cluster === node;
}
