/** The nodes and guests that exist in the cluster, whether or not they are running. */
export interface ClusterResources {
  readonly nodes: readonly string[];
  readonly guests: readonly { readonly vmid: number; readonly node: string }[];
}
