/** Types for comparing a machine's health before and after a run disrupts it. The baseline and the problems found are stored in the journal. */
import type { GuestIdentity, GuestKind } from '../guests/guest.ts';
import { formatCause, toRemark, type Cause } from '../run/cause.ts';
import { rich, type RichText } from '../text/rich-text.ts';
import type { AgentAddress } from './interface-address.ts';

/** The probe that runs commands inside a machine. This name is stored in journals, so it must not change. */
export const shellProbe = 'its shell';

/** Records what worked before the run disrupted a machine. Only that has to work afterwards. */
export interface HealthBaseline extends ServedResources {
  /** The guest's `uid`, if it had one. */
  readonly uid?: string;
  /** The names of the probes that succeeded: the guest agent, the shell, DNS, and the entries of the `checks` setting, as written there. */
  readonly probes: readonly string[];
  /** The machine's address at which its configured checks succeeded. */
  readonly address?: string;
  /** The addresses that a VM's agent has reported for its network cards. */
  readonly agentAddresses?: readonly AgentAddress[];
  /** This is missing for a guest that proxroll may not or could not enter. */
  readonly system?: SystemBaseline;
  /** The devices of its node that a container binds. */
  readonly devices?: readonly DeviceBaseline[];
  /** The network shares that a guest's node had mounted for it, by their mount point. */
  readonly usedShares?: readonly NodeResourceUse[];
}

export interface DeviceBaseline {
  readonly node: string;
  readonly path: string;
  /** `MAJOR:MINOR` in decimal. */
  readonly number: string;
}

/** Records the state inside a machine. A field is missing if it could not be read. */
export interface SystemBaseline {
  /** True if systemd had finished booting the machine. */
  readonly booted?: true;
  /** The units that had already failed. */
  readonly failedUnits?: readonly string[];
  /** Its services and containers, as `serializeWorkload` writes them. */
  readonly workloads?: readonly string[];
  /** Identifies its boot. It is recorded only if something in it was started by hand. */
  readonly start?: string;
  /** The mount points of the file systems that `/etc/fstab` mounts at boot. */
  readonly mounts?: readonly string[];
  /** The network shares that `/etc/fstab` mounts at boot, and that were mounted. */
  readonly bootShares?: readonly string[];
  /** The shares that `/etc/fstab` mounts with `nofail`, and that were mounted. */
  readonly nofailShares?: readonly string[];
  /** A host name that the machine could resolve. */
  readonly resolvedName?: string;
}

/** What the nodes get from a machine, or reach through it. */
export interface ServedResources {
  /** The storages that were active, by their id. */
  readonly storages?: readonly NodeResourceUse[];
  /** The network shares that were mounted outside any storage, by their mount point. */
  readonly shares?: readonly NodeResourceUse[];
  /** The nodes that had the vote of the quorum device. */
  readonly qdeviceNodes?: readonly string[];
}

export interface NodeResourceUse {
  readonly name: string;
  readonly node: string;
}

export type StorageState = 'active' | 'inactive' | 'disabled';

export interface GuestHealthBaseline extends GuestIdentity, HealthBaseline {
  /** True if the VM is migrated live instead of being restarted. */
  readonly isMigratedLive?: true;
  /** The other guests whose shares this one mounts by itself. */
  readonly shareServers?: readonly ShareServer[];
  readonly servesSmb?: true;
  readonly servesNfs?: true;
}

export interface ShareServer {
  readonly vmid: number;
  /** Where it answered the local node. This is missing if it did not, for example because of its firewall. */
  readonly endpoint?: { readonly host: string; readonly port: number };
}

/** Identifies a guest, a node or a machine outside the cluster. */
export interface HealthSubject {
  readonly title: string;
  readonly guest?: { readonly kind: GuestKind; readonly vmid: number };
}

export interface MachineBaseline extends HealthSubject, HealthBaseline {}

/** A guest that did not work as before at the end of the last node's turn. */
export interface UnrecoveredGuest {
  readonly vmid: number;
  readonly title: string;
  /** It is set if a cause is suspected, such as the node's new kernel. */
  readonly advice?: RichText;
}

export interface HealthProblem {
  /** The name of the affected node, guest, machine or device. */
  readonly subject: string;
  readonly problem: RichText;
  /** The parts of `problem`, if it includes advice. */
  readonly causes?: readonly Cause[];
}

export function toHealthProblem(subject: string, cause: Cause): HealthProblem {
  return { subject, problem: formatCause(cause), causes: [cause] };
}

export function listProblemCauses({ problem, causes }: HealthProblem): readonly Cause[] {
  return causes ?? [toRemark(String(problem))];
}

export function formatHealthProblem({ subject, problem }: HealthProblem): RichText {
  return rich`${subject}: ${problem}`;
}

/** Names what happens to the guests of these baselines. */
export function describeInterruption(baselines: readonly GuestHealthBaseline[]): string {
  const kinds = new Set(baselines.map(({ isMigratedLive }) => (isMigratedLive === true ? 'migration' : 'restart')));
  return [...kinds].sort().join(' or ');
}
