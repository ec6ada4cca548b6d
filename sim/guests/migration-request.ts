/** A request to migrate one guest to another node. */
import type { SimGuest } from './guest.ts';
import type { SimNode } from '../hosts/node.ts';

export interface MigrationRequest {
  readonly guest: SimGuest;
  readonly from: SimNode;
  readonly to: SimNode;
  readonly withLocalDisks: boolean;
  /** The HA manager sets this flag. It lets a replicated VM move to a node without a replica by copying its disks. */
  readonly force?: true;
  /** Requests a restart migration of a container (stop, move, start), with the timeout for the shutdown. */
  readonly restart?: { readonly timeoutMs: number };
  readonly out: (line: string) => void;
}
