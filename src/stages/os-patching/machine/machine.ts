/** Describes a guest or another machine that is not a node, and how to reach it. */
import type { PlannedApplication } from '../../../model/applications/application-record.ts';
import {
  overrideConfigWithMachineSettings,
  findMachineConfigByVmid,
  getGuestSettings,
  getMachineSshTarget,
  type MachineId,
  type MachineConfig,
} from '../../../config/machine-settings.ts';
import type { MachineSettings } from '../../../config/guest-patching.ts';
import type { Config } from '../../../config/schema.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { SkippedMachine } from '../../../model/plan/plan.ts';
import type { Host } from '../../../ports/shell.ts';
import { getGuestCommandTarget } from '../../../engine/context/guest-host.ts';
import type { Finding } from '../../../model/run/finding.ts';

export interface MachineToPatch {
  /** True if the run follows an approved plan that rules this machine's restart out. */
  readonly lacksRestartApproval?: true;
  /** True if a failed update has left an application down, which a restart would start on data that it may have converted. */
  readonly hasBrokenApplication?: true;
  /** What its restart would not bring back, once it has been inspected. */
  readonly restartRisks?: readonly Finding[];
  /** True if a rollback would leave the guest locked, so that only a person may ask for one. */
  readonly isRollbackLockedOut?: true;
  /** The name under which steps and reports show the machine. */
  readonly title: string;
  /** The hostname by which other machines may refer to this machine. */
  readonly name: string;
  readonly settings: MachineSettings;
  /** The applications that the run tries to update, once it has been inspected. */
  readonly dueApplications?: readonly PlannedApplication[];
  readonly guest?: GuestFacts;
  readonly product?: ApplianceProduct;
}

/** The configured machines, divided into those to inspect and those that are skipped without being contacted. */
export interface MachinePatchSelection {
  readonly machines: readonly MachineToPatch[];
  readonly skippedMachines: readonly SkippedMachine[];
}

/** An appliance is a system that its vendor updates as a whole. */
export interface ApplianceProduct {
  /** The product name as it is detected on the machine, such as `OpenMediaVault`. */
  readonly name: string;
}

/** Maps the `kind` setting of a configured machine to the product that the machine is expected to run. */
export const applianceProductsByMachineKind: Readonly<Partial<Record<MachineConfig['kind'], ApplianceProduct>>> = {
  pbs: { name: 'Proxmox Backup Server' },
  omv: { name: 'OpenMediaVault' },
};

export function guestToMachine(guest: GuestFacts, config: Pick<Config, 'guests' | 'machines'>): MachineToPatch {
  const title = formatGuestTitle(guest);
  const product = applianceProductsByMachineKind[findMachineConfigByVmid(config, guest.vmid)?.[1].kind ?? 'linux'];
  const settings = getGuestSettings(config, guest);
  return { title, name: guest.name, guest, settings, ...(product === undefined ? {} : { product }) };
}

export function getMachineId({ title: node, guest }: Pick<MachineToPatch, 'title' | 'guest'>): MachineId {
  return guest === undefined ? { machine: node } : { machine: node, guest: { kind: guest.kind, vmid: guest.vmid } };
}

export function getMachineConnectionTarget(
  machine: MachineToPatch,
  cluster: Pick<ClusterState, 'nodes' | 'ownNode'>,
  config: Config,
): Host {
  const { title: name, guest } = machine;
  return guest === undefined
    ? { name, own: false, ...getMachineSshTarget(config, getMachineId(machine)) }
    : getGuestCommandTarget(guest, cluster, config);
}

export function getEffectiveMachineConfig({ settings }: MachineToPatch, config: Config): Config {
  return overrideConfigWithMachineSettings(config, settings);
}
