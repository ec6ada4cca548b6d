/** A disruption is the period in which a run may interrupt the service of one node, guest or other machine. */
import type { GuestKind } from '../guests/guest.ts';

export interface DisruptedMachine {
  /** A guest has the kind `guest` even if it is also listed under `machines`. */
  readonly kind: 'node' | 'guest' | 'machine';
  /** The name in plans and logs, such as `pve2` or `vm 101 (db)`. */
  readonly title: string;
  /** The plain name, such as `pve2` or `db`. */
  readonly name: string;
  /** The title of the machine whose update causes the disruption. It differs from `title` for a guest that stops for its node or storage. */
  readonly turn: string;
  /** `node` is where the guest ran when the disruption began. */
  readonly guest?: { readonly vmid: number; readonly kind: GuestKind; readonly node: string; readonly tags: readonly string[] };
  /** The machine's key under `machines` in the configuration. For a UniFi device, this is the key of its controller. */
  readonly configKey?: string;
}

/** Says how a disruption or a run ended. Only a run can end with `nothing-to-do`, and only `paused` is followed by another outcome. */
export type DisruptionOutcome = 'success' | 'nothing-to-do' | 'failed' | 'paused' | 'cancelled';
