/** Describes how a node reaches the machines that the cluster needs. Only the first hop of a route can be seen from the node. */

export interface RouteDestination {
  /** `corosync` is one corosync link to another node, and `ssh` is the address at which proxroll logs in to it. */
  readonly purpose: 'qdevice' | 'corosync' | 'ssh' | 'storage';
  /** The name of the other node, or the host of the quorum device or storage as its configuration gives it. */
  readonly to: string;
  readonly address: string;
}

export interface NetworkRoute extends RouteDestination {
  readonly from: string;
  readonly hop: FirstHop;
}

export type FirstHop =
  /** The destination is a neighbour of the node. */
  | { readonly kind: 'direct' }
  | { readonly kind: 'guest'; readonly gateway: string; readonly vmid: number }
  /** The route enters a tunnel, or a router that is not known to be a guest. A guest may still lie further along it. */
  | { readonly kind: 'hidden'; readonly gateway?: string }
  | { readonly kind: 'unread'; readonly why: string };

export interface RouteTopology {
  readonly routes?: readonly NetworkRoute[];
}
