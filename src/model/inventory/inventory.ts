/**
 * The inventory records what is pending on every node, guest and machine. It is stored, so that `updates`, `status`, the web UI and the
 * metrics give the same answer without contacting the machines.
 */
import type { Application } from '../applications/application.ts';
import type { OutdatedKernelPin } from '../kernels/kernel-pin.ts';
import type { QueryResult } from '../query-result.ts';
import type { WithheldUpdate } from '../packages/package-set.ts';
import type { RichText } from '../text/rich-text.ts';
import type { GuestFingerprint } from '../records/guest-fingerprint.ts';
import type { ActiveHold, PlannedHold } from '../holds-and-freezes/holds-and-freezes.ts';
import type { MachineRef } from '../guests/guest-identities.ts';
import { omitUndefined } from '../omit-undefined.ts';

export interface Inventory {
  readonly refreshedAtMs: number;
  /** The name of the cluster or of the standalone node. */
  readonly cluster?: string;
  /** When the machines of the cluster were listed. */
  readonly listedAtMs?: number;
  readonly rows: readonly InventoryRow[];
  /** Why the cluster's guests could not all be listed. If it is set, rows may be missing. */
  readonly guestListError?: string;
  /** One entry for each day with a refresh, oldest first. It covers the whole cluster. */
  readonly history: readonly DailySecurityCount[];
}

export interface InventoryRow {
  readonly kind: 'node' | 'guest' | 'machine';
  /** The name of the node or guest, or the machine's key in the configuration. */
  readonly name: string;
  /** The name that plans and reports use, such as `pve1` or `ct 101 (dns)`. */
  readonly title: string;
  /** The node itself, or the node that hosts the guest. */
  readonly node?: string;
  readonly vmid?: number;
  /** It tells a renamed guest from a new one with the same VMID. */
  readonly fingerprint?: GuestFingerprint;
  /** True for every node, and for the guests and machines that the configuration selects for patching. */
  readonly enrolled: boolean;
  /** The operating system or product that was last seen. */
  readonly release?: Release;
  /** The result of the last successful inspection. It is kept when a later one fails. */
  readonly reading?: UpdateReading;
  /** When the latest refresh began to look at the machine, with or without success. It decides between two refreshes that overlap. */
  readonly checkedAtMs?: number;
  /** Why the latest refresh could not, or did not, inspect the machine or store all its data. `reading` is then old or incomplete. */
  readonly readError?: string;
  readonly lastListRefresh?: PackageListRefreshAttempt;
  /** The summary for the metrics of a guest or machine that could be inspected. It covers only the updates that the configuration selects. */
  readonly patchStatus?: PendingWork;
  readonly lastPatchedAtMs?: number;
  /** This is set if `proxroll drain` has emptied the node, and holds the time at which it became safe to work on. */
  readonly drainedSinceMs?: number;
  readonly worsening?: NodeWorsening;
  /** Why the next run will skip the machine. It is missing if nothing keeps a run from patching it. */
  readonly skipReason?: { readonly blocker?: string; readonly why: RichText; readonly fix?: RichText };
  /** The schedules that install its updates. It is missing without named schedules, because the timer then includes every machine. */
  readonly schedules?: readonly string[];
  /** True if runs execute the machine's `update` setting as it is written. */
  readonly hasUpdateCommand?: true;
  /** True with `upgrade: none`. No schedule includes such a machine. */
  readonly isReportOnly?: true;
  /** It is missing if the machine has none, or if they are ignored. */
  readonly applications?: readonly Application[];
  readonly cveFixes: readonly CveFix[];
  /** It is missing until the machine has been read. */
  readonly fixHistory?: FixHistory;
  /**
   * Why proxroll does not patch the machine at all: no entry covers it, the configuration excludes it, or proxroll cannot patch its system,
   * such as Windows. An excluded node and a selected guest with such a system are still `enrolled`.
   */
  readonly exclusion?: 'not-enrolled' | 'excluded' | 'unsupported';
  /** The hold file that keeps runs away. `node` is set if the file is on a node, whose guests it also holds. */
  readonly hold?: ActiveHold & { readonly node?: string };
  /** The next hold that begins later, in the own file of a guest or of another machine. */
  readonly plannedHold?: PlannedHold;
  /** True for a guest that is known to be stopped, paused or hibernated. */
  readonly isStopped?: true;
  /** When a refresh first found the guest running after a stop. It outlasts the next stop. */
  readonly runningSinceMs?: number;
  /** When a guest that is now stopped was last found running. */
  readonly lastRunningAtMs?: number;
  /** Since when no refresh could tell which fixes the machine lacks. It outlasts only a short stop. */
  readonly unreadableSinceMs?: number;
  readonly reinstalls?: Reinstalls;
}

/** A series of daily runs that have each found fixes missing which had been in use. */
export interface Reinstalls {
  readonly packages: readonly string[];
  /** The first sighting of the oldest of these fixes. */
  readonly firstSeenAtMs: number;
  readonly firstRunAtMs: number;
  readonly lastRunAtMs: number;
}

/** When a machine's security fixes were first seen, and when they came into use. */
export interface FixHistory {
  /** `used` is complete from this time on. */
  readonly sinceMs: number;
  readonly open: readonly OpenFix[];
  /** Oldest first. */
  readonly used: readonly UsedFix[];
  /** Of each package, the newest fix that came into use before `sinceMs`. It keeps that fix from being taken for a new one. */
  readonly undated?: readonly FixVersion[];
  /** The times of several days in which the machine was not read, oldest first. */
  readonly gaps?: readonly { readonly sinceMs: number; readonly untilMs: number }[];
}

export interface FixVersion {
  /** The binary package, without its architecture. */
  readonly name: string;
  readonly version: string;
}

export interface SeenFix extends FixVersion {
  readonly firstSeenAtMs: number;
}

export interface OpenFix extends SeenFix {
  /** True if the fix is on disk, but the old code may still run. */
  readonly isInstalled?: true;
  /** What `firstSeenAtMs` was before the clock was set back past it. */
  readonly originalDateMs?: number;
}

export interface UsedFix extends SeenFix {
  /** When a refresh first found it in use. One follows every run. */
  readonly inUseAtMs: number;
}

/** How a node has got worse on a new kernel. */
export interface NodeWorsening {
  readonly kernel: string;
  /** The kernel, and the firmware, microcode and modules that took effect with it. */
  readonly suspects: readonly string[];
  /** An `id` stays the same while its finding lasts. */
  readonly findings: readonly { readonly id: string; readonly summary: string }[];
  /** False if the findings are only warnings. */
  readonly holdsKernel: boolean;
}

/** An attempt by proxroll to refresh a machine's package lists. It is recorded because package managers do not record their failures. */
export interface PackageListRefreshAttempt {
  readonly atMs: number;
  readonly error?: string;
}

export interface Release {
  /** The name and version, such as `Proxmox VE 8.4.1` or `Debian GNU/Linux 13 (trixie)`. */
  readonly name: string;
  /** The last day with security support, as `YYYY-MM-DD`. It is missing if the date is unknown or not announced. */
  readonly supportEndsOn?: string;
  /** True if the date is that of a later release, because this release's own date is unknown. */
  readonly mayHaveEndedEarlier?: true;
}

export interface UpdateReading {
  readonly readAtMs: number;
  /** True with `upgrade: command`. The machine has answered, but its updates are unknown, apart from any in `unnamedUpdates`. */
  readonly isCommandOnly?: true;
  /** True if the machine's repositories identify no security fixes, so that any update may be one. */
  readonly marksNoFixes?: true;
  /** When the machine last fetched its package lists. Old lists hide updates, however recent the reading is. */
  readonly listsFetchedAtMs: QueryResult<number>;
  /** This is set if a source of security fixes that the machine needs is missing, or has stopped publishing. */
  readonly missingFixSource?: MissingFixSource;
  /** Every available update, including those that are withheld or that the configuration leaves out. */
  readonly updates: readonly PendingUpdate[];
  /** The number of pending updates that are not in `updates`, because the machine's package manager gives proxroll only a count. */
  readonly unnamedUpdates?: number;
  /** The packages that have an update which apt does not install, for example because they are on hold. */
  readonly keptBack: readonly string[];
  /** Those of `keptBack` whose update is a security fix. The field is missing if there are none. */
  readonly keptBackFixes?: readonly KeptBackFix[];
  /** Oldest first. The field is missing if there are none. */
  readonly possibleFixes?: readonly PossibleFix[];
  /** The packages on hold (`apt-mark hold`), with or without an update. */
  readonly heldPackages: readonly string[];
  /** Why the machine needs a restart. The list is empty if it needs none. */
  readonly restartReasons: QueryResult<readonly string[]>;
  /** How to restart the machine. It is set only if the machine needs a restart for which no run restarts it. */
  readonly manualRestartAdvice?: RichText;
  /** This is set if a pin keeps a node on an old kernel. The pin's age is that at `readAtMs`. */
  readonly kernelPin?: OutdatedKernelPin;
  /** The rejected versions that the machine still has. The field is missing if there are none. */
  readonly rejectedVersions?: readonly string[];
}

export interface MissingFixSource {
  readonly why: string;
  readonly fix?: RichText;
  /** It is set if the source serves only this software. A dismissal then does not cover the machine's other sources. */
  readonly onlyFor?: 'ceph' | 'microcode';
}

export interface KeptBackFix extends Pick<PendingUpdate, 'name' | 'from' | 'to'> {
  /** The files or the setting in which the owner has pinned the package. */
  readonly pinnedIn?: string;
}

/** An update that is not in use, and of which nothing says whether it is a security fix. */
export interface PossibleFix extends Pick<KeptBackFix, 'pinnedIn'> {
  /** A package, or with apk also a file. */
  readonly name: string;
  readonly state: 'held' | 'needs-restart';
  readonly firstSeenAtMs: number;
}

/** `unclassified` means that the vendor does not say which of its updates fix vulnerabilities, as is the case with Proxmox. */
export const updateClasses = ['security', 'unclassified', 'other'] as const;
export type UpdateClass = (typeof updateClasses)[number];

export interface PendingUpdate {
  readonly name: string;
  /** The installed version. It is missing if the package is new. */
  readonly from?: string;
  readonly to: string;
  readonly class: UpdateClass;
  /** When an update of this package was first seen. A still newer version does not reset the time. */
  readonly firstSeenAtMs: number;
  /** The CVE ids that the new changelog entries name. It is missing if no attempt was made to read the changelog. */
  readonly cves?: QueryResult<readonly string[]>;
  /** True if the `upgrade` setting leaves this update out. */
  readonly skippedByConfig?: true;
  /** Why no run installs this version, if it is withheld. */
  readonly withheld?: Pick<WithheldUpdate, 'cause' | 'reason' | 'indirect'>;
}

/** `installed` means that the fix is on disk, but the machine still runs the old code until it restarts. */
export const cveFixStates = ['pending', 'installed', 'running'] as const;
export type CveFixState = (typeof cveFixStates)[number];

/** The CVEs that one version of a package fixes, and whether that version is pending, installed or running on a machine. */
export interface CveFix {
  /** The source package, so that a fix counts once however many packages are built from it. */
  readonly package: string;
  readonly version: string;
  readonly cves: readonly string[];
  /** True if `cves` was cut short, because the machine exceeded the inventory's limits. */
  readonly hasMoreCves?: true;
  readonly state: CveFixState;
  /** When the fix was first seen in this state. */
  readonly sinceMs: number;
  /** The packages that contain the fix, each with its own fixed version. */
  readonly binaries?: readonly { readonly name: string; readonly version: string }[];
  readonly isKernel?: true;
}

export interface DailySecurityCount {
  /** The day in UTC, as `YYYY-MM-DD`. */
  readonly day: string;
  /** The number of security updates that were last known to be pending, summed over all machines that are configured for patching. */
  readonly securityUpdates: number;
  /**
   * The number of machines that are configured for patching but have no current data. Unless this is 0, `securityUpdates` may be too low.
   */
  readonly unknownMachines: number;
}

export const maxInventoryHistoryDays = 180;

/** Returns true if the machine gets its updates only from runs that are started by hand. */
export function isUnscheduled({ schedules }: Pick<InventoryRow, 'schedules'>): boolean {
  return schedules?.length === 0;
}

export function describeUnscheduled({ isReportOnly }: Pick<InventoryRow, 'isReportOnly'>): string {
  return isReportOnly === true ? 'only checked (upgrade: none)' : 'no schedule patches it';
}

/** Returns a key that identifies a row across refreshes and is safe to use in a URL after encoding, such as `guest/101`. */
export function getInventoryRowId({ kind, name, vmid }: Pick<InventoryRow, 'kind' | 'name' | 'vmid'>): string {
  return `${kind}/${vmid ?? name}`;
}

export function getRowMachine({ kind, title, vmid, name }: Pick<InventoryRow, 'kind' | 'title' | 'vmid' | 'name'>): MachineRef {
  return { machine: title, ...omitUndefined({ vmid, name: (kind === 'guest' && name) || undefined }) };
}

export interface PendingWork {
  readonly packages: number;
  readonly security?: number;
  readonly restartDue?: boolean;
  /** True if the machine needs a restart that proxroll will not perform, because the machine is skipped or must not be restarted. */
  readonly restartLeft?: boolean;
  /** True if only security fixes need the restart, and they are meant to wait for the next one. */
  readonly awaitsNextRestart?: true;
}
