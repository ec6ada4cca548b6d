/**
 * Defines the steps of a run. Steps are plain data: a plan lists them, the journal records them, and step handlers execute them. A step has
 * the same id, such as `pve/pve2/reboot`, in the plan, journal, log and report.
 */
import type { PlannedApplication } from '../applications/application-record.ts';
import type { VolumeBaseline } from '../storage/storage-redundancy.ts';
import type { ExporterName } from '../packages/exporter.ts';
import type { GuestKind, GuestIdentity } from '../guests/guest.ts';
import type { SelectableGuest } from '../guest-selectors/selector.ts';
import type { CephDaemon } from '../cluster/ceph.ts';
import type { KernelTrialBoot } from '../cluster/node.ts';
import type { PackageSet } from '../packages/package-set.ts';
import type { PackageManagerName } from '../packages/package-manager.ts';
import {
  findStoredStepDefinition,
  type MachineStageName,
  type StepRole,
  type MachineStepDefinition,
  type MachineStepName,
} from './machine-steps.ts';
import type { RestoredResources } from '../guests/guest-restore.ts';
import type { DataServer } from '../database-detection/data-servers.ts';
import type { VolumeSharer } from '../guests/shared-volumes.ts';
import type { RollbackSave } from './rollback-save.ts';

export type StepId = string;

interface StepBase {
  readonly id: StepId;
  /** The name of the machine that the step works on, which need not be a cluster node. */
  readonly machine: string;
  /** The reason for the step, as shown in the plan and the journal. */
  readonly why: string;
}

interface StepWithKind<K extends string> extends StepBase {
  readonly kind: K;
}

export type RefreshPackageListsStep = StepWithKind<'refresh'>;
/** Downloads the packages to be installed. This step runs on all nodes before any node is changed. */
export interface DownloadPackagesStep extends StepWithKind<'fetch'> {
  /** The packages to download, as `name=version`. All pending packages are downloaded if it is missing. */
  readonly chosen?: readonly string[];
  readonly isDowngrade?: true;
  readonly pins?: NonNullable<PackageSet['pins']>;
}
export type EnableHaMaintenanceStep = StepWithKind<'maintenance-on'>;
export interface DrainStep extends StepWithKind<'drain'> {
  /** If true, guests that have to be shut down keep running until the `stop-guests` step. */
  readonly sparesStopped?: true;
  /** The guests that are shut down despite `sparesStopped`, because they have made an earlier drain fail. */
  readonly earlyVmids?: readonly number[];
  /** If true, only the HA manager moves guests, and all others keep running on the node. Such a step also has `sparesStopped`. */
  readonly onlyHa?: true;
}
/** Shuts down the guests that are still running on the node, immediately before the reboot. */
export type StopGuestsStep = StepWithKind<'stop-guests'>;
/** Sets Ceph's `noout` flag for this host, so that Ceph does not rebalance while its OSDs are down. */
export type SetNooutStep = StepWithKind<'protect'>;
export interface UpgradeStep extends StepWithKind<'upgrade'> {
  /** The changes that apt simulated. The real upgrade must install exactly these. */
  readonly set: PackageSet;
  /**
   * True if this run's upgrade was interrupted by a reboot. Any half-installed packages then come from that upgrade and not from an older
   * problem.
   */
  readonly wholeBefore?: true;
}
/** `soft` restarts only userspace. `quick` uses kexec to start the next kernel, which skips the firmware and the boot loader. */
export type FastRebootMethod = 'soft' | 'quick';
export const fastRebootLabels: Readonly<Record<FastRebootMethod, string>> = { soft: 'soft reboot', quick: 'quick boot' };

export interface RebootStep extends StepWithKind<'reboot'> {
  /** The kernel that should be running after the reboot. If it is unknown, this field is missing and any kernel is accepted. */
  readonly expectedKernel?: string;
  /** If set, the boot loader starts the expected kernel for this one boot only. */
  readonly trial?: KernelTrialBoot;
  /** The fast reboot method to use. It is missing for a normal reboot. */
  readonly by?: FastRebootMethod;
  /** The faster reboot methods that the configuration allows but that are not used, each with the reason. */
  readonly insteadOf?: readonly { readonly by: FastRebootMethod; readonly why: string }[];
}
/** Hands the drained node over to the administrator. The run stays paused at this step until `proxroll undrain`. */
export type ManualMaintenanceStep = StepWithKind<'manual'>;
/** Configures the boot loader to start the new kernel only once, so that a power cycle returns the node to the current kernel. */
export interface BootKernelOnceStep extends StepWithKind<'try-kernel'> {
  readonly trial: KernelTrialBoot;
}
/** Makes the new kernel the default once the node is healthy. */
export type MakeKernelDefaultStep = StepWithKind<'keep-kernel'>;
export interface RejectedVersion {
  readonly package: string;
  readonly version: string;
}
/** Keeps the versions that a rollback takes back off all machines. */
export interface RejectStep extends StepWithKind<'reject'> {
  readonly versions: readonly RejectedVersion[];
  readonly reason: string;
}
/** Makes the previous kernel the default, and records on the node that this pin is proxroll's. */
export interface PinKernelStep extends StepWithKind<'pin-kernel'> {
  readonly kernel: string;
  readonly badKernel: string;
}
/** Lifts the pin of an earlier rollback once a later kernel is installed. */
export type UnpinKernelStep = StepWithKind<'unpin-kernel'>;
/** Waits until the node is as healthy as it was before it was patched. */
export interface WaitForNodeRecoveryStep extends StepWithKind<'rejoin'> {
  readonly before: NodeHealthBaseline;
  /** True if the node returns from manual maintenance, where the administrator may have changed it on purpose. */
  readonly isManual?: true;
}
export type UnsetNooutStep = StepWithKind<'protect-off'>;
/** Restarts Ceph daemons that run old code: one monitor, manager or metadata server, or all OSDs of the node. */
export interface RestartCephStep extends StepWithKind<'restart-ceph'> {
  readonly daemons: readonly [CephDaemon, ...CephDaemon[]];
}
/** Starts the OSDs that were stopped for a reboot that did not happen. */
export interface StartOsdsStep extends StepWithKind<'start-osds'> {
  /** If true, the step also waits until all placement groups are clean, because the reboot will be tried again. */
  readonly awaitsRecovery?: true;
}
/** Turns "Start at boot" back on for the guests that the node's reboot was not to start. */
export type RestoreAutostartStep = StepWithKind<'autostart-on'>;
export type DisableHaMaintenanceStep = StepWithKind<'maintenance-off'>;
/** Migrates guests back to the node and starts the guests that were stopped. */
export interface MoveGuestsBackStep extends StepWithKind<'return'> {
  /** The guests to bring back. If it is missing, all guests that left the node or made room for its guests are brought back. */
  readonly vmids?: readonly number[];
  /** Set when the run pauses. Guests that are down are started, and no running guest is moved. */
  readonly onlyStarts?: true;
}
/** Restarts a guest on a patched node, to show that guests still start on its new QEMU or LXC. */
export interface CanaryStep extends StepWithKind<'canary'> {
  readonly canary: GuestIdentity;
  readonly updates: readonly PackageVersion[];
}
export interface PackageVersion {
  readonly name: string;
  readonly version: string;
}
/** Starts timers on other nodes that send an alert if the node that runs proxroll does not come back from its reboot. */
export interface ArmRebootAlertStep extends StepWithKind<'guard-on'> {
  readonly peers: readonly string[];
}
export type DisarmRebootAlertStep = StepWithKind<'guard-off'>;
export interface PackageCleanUpStep extends StepWithKind<'clean-up'> {
  readonly what: 'none' | 'kernels' | 'autoclean' | 'autoremove';
  /** The kernel that was running before the node was patched, which is kept as a fallback. It is missing if unknown. */
  readonly kernelBefore?: string;
}
/** Stops ProxLB on the node, or disables the HA manager's balancer, for the duration of the run. */
export interface DisableBalancerStep extends StepWithKind<'balancer-off'> {
  /** If this is missing, the balancer is ProxLB. */
  readonly balancer?: 'ha-manager';
}
export interface EnableBalancerStep extends StepWithKind<'balancer-on'> {
  readonly balancer?: 'ha-manager';
}

/**
 * A step for a machine that is not a cluster node, such as a guest or a network device. The step contains all the data that reports show,
 * so the reporting code does not depend on the code that planned the step.
 */
export interface MachineStep extends StepBase {
  /** The stage name followed by the step name, such as `guests:restart`. */
  readonly kind: `${MachineStageName}:${MachineStepName}`;
  readonly awaited: string;
  /** The estimated duration in seconds, used until the step has been measured. */
  readonly usuallyS?: number;
  /** Set if the machine is a guest. */
  readonly guest?: { readonly kind: GuestKind; readonly vmid: number };
  /** The `uid` that the guest had when the step was planned, if any. */
  readonly guestUid?: string;
  /** The guest's name, tags and pool when it was planned. Not every step has them, so read them with `getPlannedMachine`. */
  readonly plannedGuest?: SelectableGuest;
  readonly set?: PackageSet;
  /** Set if the machine is a network device. */
  readonly device?: NetworkDeviceRef;
  /** The name of the certificate in the configuration. */
  readonly certificate?: string;
  readonly exporter?: ExporterRef;
  /** True if the machine is the cluster's quorum device. */
  readonly isVoting?: boolean;
  /** The guests whose disks are stored on this machine. They are shut down while the machine is patched. */
  readonly dependants?: readonly StorageDependentGuest[];
  readonly updateCommand?: PlannedUpdateCommand;
  /** Set on the step that backs the guest up. */
  readonly backup?: PlannedBackup;
  /** Set on a turn's first step: why the guest goes without the snapshot that its settings ask for. */
  readonly withoutSnapshot?: string;
  /** Set on the snapshot step: who rolls the guest back if its update breaks it. */
  readonly rollbackMode?: 'automatic' | 'manual';
  /** Set on the snapshot step if another tool snapshots the guest's ZFS volumes. */
  readonly hasExternalSnapshots?: true;
  /** Set on the snapshot step if the configuration keeps the snapshots of verified updates. */
  readonly keeping?: SnapshotKeeping;
  /** Set on the snapshot step if the rollback is left to the owner, because only a group's entry asks for it and the guest runs this. */
  readonly dataServer?: DataServer;
  /** Set on the snapshot step if the rollback is left to the owner, because the guest writes to these shares or folders of its node. */
  readonly outsideData?: readonly string[];
  /** Set on the snapshot step if the rollback is left to the owner, because these guests use the same volumes. */
  readonly volumeSharers?: readonly VolumeSharer[];
  /** Set on the snapshot step if the rollback is left to the owner: why the guest's state could not be saved before it. */
  readonly withoutSave?: string;
  /** Set on the step that saves the guest's state, if a person has asked for the rollback. An automatic one decides at its shutdown. */
  readonly save?: RollbackSave;
  /** Set on the rollback step if it restores a backup. */
  readonly restores?: RestoredResources;
  /** Set on the rollback step: what the rollback is meant to repair. */
  readonly damage?: readonly string[];
  /**
   * The machine's package manager. The steps that run the `update` command or restart a machine without apt carry this value, because the
   * machine's plan may contain no package upgrade step.
   */
  readonly packageManager?: PackageManager;
  /** True with `upgrade: command`. The steps that run the `update` command or restart the machine carry this value. */
  readonly isCommandOnly?: true;
}

/** `other` is a package manager that proxroll cannot use, or none. */
export type PackageManager = PackageManagerName | 'other';

export interface SnapshotKeeping {
  readonly days: number;
  /** Why this guest's snapshot stays for no day. */
  readonly why?: string;
}

export interface PlannedBackup {
  readonly storage: string;
  /** The disks and mount points that the backup lacks, such as `mp0 (/mnt/films)`. */
  readonly leftOut: readonly string[];
  /** The `exclude-path` of its node's vzdump.conf. The plan's digest does not cover it. */
  readonly excludedPaths?: string;
  /** A container is frozen for a `moment` to snapshot several volumes, or during a `copy` of its last changes if they have no snapshots. */
  readonly freeze?: 'moment' | 'copy';
}

/** Identifies an `update` command. The command itself is read from the configuration, because it may contain a secret. */
export interface PlannedUpdateCommand {
  readonly sha256: string;
  /** The beginning of the command without secrets, for display. */
  readonly summary: string;
  /** If this is set, the step runs a shipped recipe for each of these, and no command of the configuration. */
  readonly applications?: readonly PlannedApplication[];
}

export interface NetworkDeviceRef {
  /** The name of the device's controller in the configuration. */
  readonly controller: string;
  readonly mac: string;
  readonly model: string;
  /** The firmware to install. It is missing if the device is only restarted. */
  readonly version?: string;
  /** The firmware that `version` replaces, if known. */
  readonly installedVersion?: string;
  /** True if the device is the gateway, through which all traffic to other networks passes. */
  readonly isWayOut?: true;
  /** True if the device is disconnected from its controller, so it is restarted over SSH. */
  readonly isAway?: true;
}

export interface ExporterRef {
  readonly kind: ExporterName;
  readonly on: string;
  /** The host name under which other machines know this machine. */
  readonly name: string;
  /** The command-line flags that proxroll sets, keyed by name without the leading dashes. */
  readonly flags: Readonly<Record<string, string>>;
}

export type StorageDependentGuest = GuestIdentity;

export type NodeStep =
  | RefreshPackageListsStep
  | DownloadPackagesStep
  | EnableHaMaintenanceStep
  | DrainStep
  | StopGuestsStep
  | SetNooutStep
  | UpgradeStep
  | BootKernelOnceStep
  | RebootStep
  | ManualMaintenanceStep
  | WaitForNodeRecoveryStep
  | MakeKernelDefaultStep
  | RejectStep
  | PinKernelStep
  | UnpinKernelStep
  | UnsetNooutStep
  | RestartCephStep
  | RestoreAutostartStep
  | StartOsdsStep
  | DisableHaMaintenanceStep
  | MoveGuestsBackStep
  | CanaryStep
  | ArmRebootAlertStep
  | DisarmRebootAlertStep
  | PackageCleanUpStep
  | DisableBalancerStep
  | EnableBalancerStep;

export type Step = NodeStep | MachineStep;
export type StepKind = Step['kind'];
export type NodeStepKind = NodeStep['kind'];
/** A step's kind without its stage. */
export type StepName = NodeStepKind | MachineStepName;

/**
 * The state of a node before it is patched. The node must return to this state afterwards. A missing field is not compared.
 */
export interface NodeHealthBaseline {
  readonly bootId: string;
  readonly failedUnits: readonly string[];
  /** The services that were already restarting themselves regularly. */
  readonly restartingUnits?: readonly string[];
  /** The essential systemd units that were active. */
  readonly activeServices: readonly string[];
  readonly storages: readonly string[];
  readonly zfsPools?: readonly string[];
  /** The pools that already lacked redundancy. It is missing if the node has no ZFS. */
  readonly degradedPools?: readonly string[];
  readonly redundantVolumes?: readonly VolumeBaseline[];
  readonly kernel?: string;
  readonly pveVersion?: string;
  readonly links?: readonly string[];
  readonly corosyncLinks?: readonly string[];
  readonly kernelErrors?: readonly string[];
  readonly clockSynchronised?: boolean;
  /** The VMIDs of the running guests that start on boot, except those under HA. */
  readonly onBoot?: readonly number[];
  /** The Ceph daemons that were running on the node. */
  readonly cephDaemons?: readonly CephDaemon[];
}

export function buildNodeStepId(node: string, kind: NodeStepKind): StepId {
  return `pve/${node}/${kind}`;
}

/** Returns a text such as `pve-qemu-kvm 10.1.2-1, 10.1.2-3`. */
export function formatRejectedVersions(versions: readonly RejectedVersion[]): string {
  return versions
    .map(({ package: name, version }, index) => (name === versions[index - 1]?.package ? version : `${name} ${version}`))
    .join(', ');
}

export function listFastRebootRejectionReasons({ insteadOf = [] }: Pick<RebootStep, 'insteadOf'>): readonly string[] {
  return insteadOf.map(({ by, why }) => `no ${fastRebootLabels[by]}: ${why}`);
}

/** Returns the fast reboot method of a reboot step. Returns `undefined` for a normal reboot and for all other steps. */
export function getFastRebootMethod(step: Step): FastRebootMethod | undefined {
  return step.kind === 'reboot' ? step.by : undefined;
}

export function listPlannedCephRestarts(steps: readonly Step[]): readonly CephDaemon[] {
  return steps.flatMap((step) => (step.kind === 'restart-ceph' ? step.daemons : []));
}

export function listCanarySteps(steps: readonly Step[]): readonly CanaryStep[] {
  return steps.filter((step) => step.kind === 'canary');
}

export function isMachineStep(step: Step): step is MachineStep {
  return step.kind.includes(':');
}

export function getStepStageName({ kind }: Pick<MachineStep, 'kind'>): MachineStageName {
  return kind.slice(0, kind.indexOf(':')) as MachineStageName;
}

/** Removes the stage prefix, so `guests:restart` becomes `restart`. The kind of a node step is returned unchanged. */
export function getStepKindWithoutStage(kind: MachineStep['kind']): MachineStepName;
export function getStepKindWithoutStage(kind: StepKind): StepName;
export function getStepKindWithoutStage(kind: string): string;
export function getStepKindWithoutStage(kind: string): string {
  return kind.slice(kind.indexOf(':') + 1);
}

export function findStepDefinition({ kind }: Pick<Step, 'kind'>): MachineStepDefinition | undefined {
  return findStoredStepDefinition(getStepKindWithoutStage(kind));
}

export function hasStepRole(step: Pick<Step, 'kind'>, ...roles: readonly StepRole[]): boolean {
  const role = findStepDefinition(step)?.role;
  return role !== undefined && roles.includes(role);
}
