/** What others need a machine for: a backup server's datastores, a file server's files. */

export interface SimFileWriter {
  readonly user: string;
  readonly file: string;
}

export class SimServerState {
  product: 'pbs' | 'omv' | undefined;
  /** Datastores with the maintenance mode that they are in; empty for none. */
  readonly stores = new Map<string, string>();
  writers: readonly SimFileWriter[] = [];
  /** Parts whose settings were changed and are not in use. */
  settings: readonly string[] = [];
  /** What an upgrade adds to them. */
  changedByUpgrade: readonly string[] = [];
  renamesLinks = false;
  alsoAt: readonly string[] = [];
  oldSamba = false;
  /** The version that its daemon runs; that which is installed when missing. */
  daemon: string | undefined;
}

/** Files by which a product is told. */
export const productMarkerFiles = { pbs: '/usr/sbin/proxmox-backup-manager', omv: '/usr/sbin/omv-salt' } as const;
