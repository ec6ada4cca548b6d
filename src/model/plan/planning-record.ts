/** What the stages after the nodes have read and decided while they planned. A rehearsal builds its copy of their machines from it. */
import type { PlannedApplication } from '../applications/application-record.ts';
import type { ThinPoolLimits } from '../storage/thin-pool.ts';
import type { BackupVolume } from '../guests/backup.ts';
import type { QueryResult } from '../query-result.ts';
import type { PackageSet } from '../packages/package-set.ts';
import type { SkippedMachine } from './plan.ts';
import type { PackageManager } from './step.ts';
import type { FileSystemFacts } from '../cluster/node.ts';
import type { Reservation } from '../run/reservation.ts';
import type { RestartRiskFacts } from '../restart-facts/restart-risks.ts';

export interface PlanningRecord {
  /** The operating systems that could be patched, by the title of their guest or machine. */
  readonly systems: Readonly<Record<string, InspectedSystem>>;
  /** What each stage has decided, by its name. */
  readonly selections: Readonly<Record<string, StageSelection>>;
  /** What the paused runs have reserved. */
  readonly reservations?: readonly Reservation[];
}

export interface InspectedSystem {
  readonly dueApplications?: readonly PlannedApplication[];
  readonly tool: PackageManager;
  readonly pending: PackageSet;
  /** What calls for a restart even before any update. */
  readonly dueRestart: DueRestartFacts;
  readonly riskFacts?: RestartRiskFacts;
  /** The installed packages that contain a kernel. */
  readonly kernels: readonly string[];
  /** The packages whose kernel driver is loaded. */
  readonly loadedDrivers?: readonly string[];
  /** The installed packages whose script may request a reboot. */
  readonly rebootRequesters: readonly string[];
  /** The pending packages whose changelog could not be fetched. */
  readonly unreadChangelogs?: readonly string[];
  readonly addresses: readonly string[];
  /** The sockets on which the machine listens, each written as `ADDRESS:PORT`. */
  readonly ports: readonly string[];
  /** The URLs of the proxies that apt may use. They may contain passwords. */
  readonly proxies: readonly string[];
  readonly lacksAgent: boolean;
  readonly isUnattended: boolean;
  readonly reclaimable?: ReclaimableSpace;
  /** The space that a snapshot of a guest's thick zvols takes at once. */
  readonly usedReservationBytes?: number;
  /** What decides whether LVM takes a snapshot, for each thin pool under a guest. */
  readonly thinPools?: readonly { readonly storage: string; readonly metadataPercent: number; readonly limits: ThinPoolLimits }[];
  /** Set for a guest with the setting `backup`: what that storage lists for it. */
  readonly backups?: { readonly storage: string; readonly listed: QueryResult<readonly BackupVolume[]>; readonly freedBytes?: number };
}

/** A file system that is too full for an upgrade until apt's download cache is emptied. */
export interface ReclaimableSpace {
  readonly fileSystem: FileSystemFacts;
  readonly cacheBytes: number;
}

/** Each field lists packages. */
export interface DueRestartFacts {
  /** They have created `/run/reboot-required`. */
  readonly rebootRequiredBy: readonly string[];
  /** They were installed since the last boot. */
  readonly changed: readonly string[];
  /** They have an update that is not in use. */
  readonly unusedFixes: readonly string[];
}

export interface StageSelection {
  /** The titles of the machines that get a turn, in order. */
  readonly patched: readonly string[];
  readonly skipped: readonly SkippedMachine[];
}
