/**
 * Steps are data. A plan lists them, the journal records them, the handlers of their stage carry them out. The same id is in plan, journal, log and
 * report: `pve/pve2/reboot`.
 */
import type { ExporterName } from '../packages/exporter.ts';
import type { GuestKind, NamedGuest } from '../guests/guest.ts';
import type { KernelTrial } from '../cluster/node.ts';
import type { PackageSet } from '../packages/package-set.ts';

export type StepId = string;

interface StepBase {
  readonly id: StepId;
  /** The machine: a node, or what another stage works on. */
  readonly node: string;
  /** The reason, as it is printed in plan and journal. */
  readonly why: string;
}

interface StepWithKind<K extends string> extends StepBase {
  readonly kind: K;
}

export type RefreshStep = StepWithKind<'refresh'>;
/** Downloads what will be installed, on all nodes before the first one is changed. */
export interface FetchStep extends StepWithKind<'fetch'> {
  /** Only these, as `name=version`; everything if missing. */
  readonly chosen?: readonly string[];
}
export type MaintenanceOnStep = StepWithKind<'maintenance-on'>;
export interface DrainStep extends StepWithKind<'drain'> {
  /** Guests that are shut down for their node keep running until `stop-guests`. */
  readonly sparesStopped?: true;
}
/** Shuts down the last guests right before the reboot. */
export type StopGuestsStep = StepWithKind<'stop-guests'>;
/** Sets Ceph's noout for this host, so that no data is moved while its OSDs are away. */
export type SetNooutStep = StepWithKind<'protect'>;
export interface UpgradeStep extends StepWithKind<'upgrade'> {
  /** The simulated changes; what is installed afterwards must be the same. */
  readonly set: PackageSet;
  /** A boot interrupted this run while it installed packages, so half-installed ones are its own. */
  readonly wholeBefore?: true;
}
/** `soft`: only its programs start anew. `quick`: its kernel starts the next one, without firmware and boot loader. */
export type FastRebootMethod = 'soft' | 'quick';
export const fastRebootLabels: Readonly<Record<FastRebootMethod, string>> = { soft: 'soft reboot', quick: 'quick boot' };

export interface RebootStep extends StepWithKind<'reboot'> {
  /** Missing if it is unknown which kernel will boot; then any is accepted. */
  readonly expectedKernel?: string;
  /** The boot loader takes the expected kernel for this boot only. */
  readonly trial?: KernelTrial;
  /** Missing for a normal reboot. */
  readonly by?: FastRebootMethod;
  /** Where the config allows a faster one: why it is a normal one. */
  readonly insteadOf?: readonly { readonly by: FastRebootMethod; readonly why: string }[];
}
/** The new kernel boots once; a power cycle brings back the present one. */
export interface TryKernelStep extends StepWithKind<'try-kernel'> {
  readonly trial: KernelTrial;
}
/** Makes the new kernel the default once the node is healthy. */
export type KeepKernelStep = StepWithKind<'keep-kernel'>;
/** Waits until the node is as healthy as before. */
export interface RejoinStep extends StepWithKind<'rejoin'> {
  readonly before: NodeBaseline;
}
export type UnsetNooutStep = StepWithKind<'protect-off'>;
export type MaintenanceOffStep = StepWithKind<'maintenance-off'>;
/** Moves guests back and starts stopped ones. */
export interface ReturnGuestsStep extends StepWithKind<'return'> {
  /** Only these; if missing, all that left the node or made room for its guests. */
  readonly vmids?: readonly number[];
}
/** Timers on other nodes that send an alert if this node, which runs proxroll, does not come back from its reboot. */
export interface ArmRebootAlertStep extends StepWithKind<'guard-on'> {
  readonly peers: readonly string[];
}
export type DisarmRebootAlertStep = StepWithKind<'guard-off'>;
export interface CleanUpStep extends StepWithKind<'clean-up'> {
  readonly what: 'none' | 'kernels' | 'autoclean' | 'autoremove';
  /** The kernel before the node's turn, which is kept to go back to. Missing if unknown. */
  readonly kernelBefore?: string;
}
/** Stops ProxLB on the node, or the HA manager's balancer from there, for the time of the run. */
export interface BalancerOffStep extends StepWithKind<'balancer-off'> {
  /** ProxLB if missing. */
  readonly balancer?: 'ha-manager';
}
export interface BalancerOnStep extends StepWithKind<'balancer-on'> {
  readonly balancer?: 'ha-manager';
}

/** A step of a machine that is not a node. It says itself what reports need to know. */
export interface MachineStep extends StepBase {
  /** The name of its stage and a word of its own: `guests:restart`. */
  readonly kind: `${string}:${string}`;
  readonly awaited: string;
  /** An estimate in seconds, until the step has been measured. */
  readonly usuallyS?: number;
  /** If the machine is a guest. */
  readonly guest?: { readonly kind: GuestKind; readonly vmid: number };
  readonly set?: PackageSet;
  /** If the machine is a network device. */
  readonly device?: NetworkDeviceRef;
  /** The name of the certificate in the configuration. */
  readonly certificate?: string;
  readonly exporter?: ExporterRef;
  /** The machine casts the vote of the cluster's quorum device. */
  readonly isVoting?: boolean;
  /** Guests with disks on the machine, which are shut down for its turn. */
  readonly dependants?: readonly DependentGuest[];
}

export interface NetworkDeviceRef {
  /** Its name in the configuration. */
  readonly controller: string;
  readonly mac: string;
  readonly model: string;
  /** The firmware to install. It is missing if the device is only restarted. */
  readonly version?: string;
  /** The firmware that `version` replaces, if known. */
  readonly installedVersion?: string;
  /** The gateway: all traffic to other networks goes through it. */
  readonly isWayOut?: true;
  /** It is not connected to its controller, and gets its order over ssh. */
  readonly isAway?: true;
}

export interface ExporterRef {
  readonly kind: ExporterName;
  readonly on: string;
  /** The machine's name for others. */
  readonly name: string;
  /** The arguments that proxroll sets, by their names without dashes. */
  readonly flags: Readonly<Record<string, string>>;
}

export type DependentGuest = NamedGuest;

export type NodeStep =
  | RefreshStep
  | FetchStep
  | MaintenanceOnStep
  | DrainStep
  | StopGuestsStep
  | SetNooutStep
  | UpgradeStep
  | TryKernelStep
  | RebootStep
  | RejoinStep
  | KeepKernelStep
  | UnsetNooutStep
  | MaintenanceOffStep
  | ReturnGuestsStep
  | ArmRebootAlertStep
  | DisarmRebootAlertStep
  | CleanUpStep
  | BalancerOffStep
  | BalancerOnStep;

export type Step = NodeStep | MachineStep;
export type StepKind = Step['kind'];
export type NodeStepKind = NodeStep['kind'];

/** How a node was before its turn. Optional fields are missing in older journals; then they are not compared. */
export interface NodeBaseline {
  readonly bootId: string;
  readonly failedUnits: readonly string[];
  /** Active units that a node cannot do without. */
  readonly activeServices: readonly string[];
  readonly storages: readonly string[];
  readonly kernel?: string;
  readonly pveVersion?: string;
  readonly links?: readonly string[];
  readonly corosyncLinks?: readonly string[];
  readonly kernelErrors?: readonly string[];
  readonly clockSynchronised?: boolean;
  /** Running guests that start with the node, except those of the HA manager. */
  readonly onBoot?: readonly number[];
}

export function buildNodeStepId(node: string, kind: NodeStepKind): StepId {
  return `pve/${node}/${kind}`;
}

export function listFastRebootRefusals({ insteadOf = [] }: Pick<RebootStep, 'insteadOf'>): readonly string[] {
  return insteadOf.map(({ by, why }) => `no ${fastRebootLabels[by]}: ${why}`);
}

/** @returns nothing for a normal reboot, and for other steps */
export function getFastRebootMethod(step: Step): FastRebootMethod | undefined {
  return step.kind === 'reboot' ? step.by : undefined;
}

export function isMachineStep(step: Step): step is MachineStep {
  return step.kind.includes(':');
}

export function getStepStageName({ kind }: Pick<MachineStep, 'kind'>): string {
  return kind.slice(0, kind.indexOf(':'));
}

/** `restart` of `guests:restart`; the whole kind of a node's step. */
export function getShortStepKind(kind: string): string {
  return kind.slice(kind.indexOf(':') + 1);
}
