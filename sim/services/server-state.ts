/** The state of a machine that serves clients: a backup server's datastores or a file server's open files. */

export interface SimFileWriter {
  readonly user: string;
  readonly file: string;
  readonly beganAtMs: number;
  /** True if the client only keeps the file open. */
  readonly isIdle?: boolean;
}

export class SimServerState {
  product: 'pbs' | 'omv' | undefined;
  /** The maintenance mode of each datastore. An empty string means that the datastore is online. */
  readonly stores = new Map<string, string>();
  writers: readonly SimFileWriter[] = [];
  /** The OpenMediaVault modules with unapplied changes. */
  settings: readonly string[] = [];
  /** The modules that an upgrade adds to `settings`. */
  changedByUpgrade: readonly string[] = [];
  renamesLinks = false;
  alsoAt: readonly string[] = [];
  oldSamba = false;
  /** The version of the running daemon. `undefined` means the installed version. */
  daemon: string | undefined;
}

/** proxroll recognises each product by the presence of this file. */
export const productMarkerFiles = { pbs: '/usr/sbin/proxmox-backup-manager', omv: '/usr/sbin/omv-salt' } as const;
