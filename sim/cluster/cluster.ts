/** The view of the cluster that simulated commands get. `World` implements it. */
import type { Argv } from '../../src/ports/shell.ts';
import type { BootSimulator } from '../hosts/boot.ts';
import type { SimBootJournals } from '../hosts/boot-journal.ts';
import type { SimBackups } from './backups.ts';
import type { SimCeph } from './ceph.ts';
import type { SimUnifiController } from '../services/unifi-controller.ts';
import type { SimCorosync } from './corosync.ts';
import type { SimGuest } from '../guests/guest.ts';
import type { SimVolumeContents } from '../guests/volume-contents.ts';
import type { SimHaManager } from './ha/manager.ts';
import type { SimMachines } from '../hosts/machines.ts';
import type { MigrationWorld } from '../guests/migration.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimPmxcfs } from './pmxcfs.ts';
import type { SimCommandResult, RunningProcess } from '../hosts/process-types.ts';
import type { GuestSpec } from '../world/spec.ts';
import type { SimAlertmanager } from '../services/alertmanager.ts';
import type { SimBackupJobs } from './backup-jobs.ts';

export interface SimCluster extends MigrationWorld {
  readonly name: string;
  readonly clustered: boolean;
  readonly crs: string | undefined;
  readonly corosync: SimCorosync;
  readonly pmxcfs: SimPmxcfs;
  readonly backups: SimBackups;
  readonly contents: SimVolumeContents;
  readonly backupJobs: SimBackupJobs;
  readonly ceph: SimCeph;
  readonly ha: SimHaManager;
  readonly boot: BootSimulator;
  readonly bootJournals: SimBootJournals;
  readonly machines: SimMachines;
  readonly controllers: readonly SimUnifiController[];
  readonly alertmanager: SimAlertmanager | undefined;
  /** The operating systems of all guests, and all machines outside the cluster. */
  readonly allMachines: readonly SimNode[];
  /**
   * Returns the guest with this VMID.
   *
   * @throws If there is no such guest.
   */
  guest(vmid: number): SimGuest;
  addGuest(vmid: number, spec: GuestSpec): SimGuest;
  setCrs(crs: string): void;
  /** Restarts corosync as its package upgrade does, so the node briefly leaves the cluster. */
  restartCorosync(node: SimNode): void;
  longTime(ms: number): string;
  /** Runs one command on a host. The promise never settles if the host is down or goes down first. */
  execute(node: SimNode, argv: Argv, stdin?: string, started?: (program: RunningProcess) => void): Promise<SimCommandResult>;
}
