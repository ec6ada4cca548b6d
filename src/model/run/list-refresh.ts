/** A refresh of a machine's package lists in which every repository answered. */
export interface CompletedListRefresh {
  /** The name of the node, or the title of the guest or machine. */
  readonly machine: string;
  /** When the refresh began. */
  readonly atMs: number;
}
