/** Which guest somebody wants to have where. */
import type { SimGuest } from './guest.ts';
import type { SimNode } from '../hosts/node.ts';

export interface MigrationRequest {
  readonly guest: SimGuest;
  readonly from: SimNode;
  readonly to: SimNode;
  readonly withLocalDisks: boolean;
  /** As the HA manager asks for it: a replicated VM goes to nodes without its replica too, and is copied. */
  readonly force?: true;
  /** Containers: stop, move, start. How long the stop may take. */
  readonly restart?: { readonly timeoutMs: number };
  readonly out: (line: string) => void;
}
