/** What runs have learned about updates on the nodes that got them first. It outlives a run, so that a cancellation forgets nothing. */
import type { CanaryRecord, FailedGuest } from './canary-record.ts';
import type { NodeHealthBaseline } from '../plan/step.ts';
import type { QueryResult } from '../query-result.ts';

export const updateTrialsPath = 'update-trials.json';

export interface UpdateTrials {
  /** The oldest record comes first. */
  readonly kernels: readonly KernelRecord[];
  readonly canaries: readonly CanaryRecord[];
}

export const noUpdateTrials: UpdateTrials = { kernels: [], canaries: [] };

/** `unhealthy` ends when the node's turn does, because its cause may have been anything. The other causes need a decision. */
export const kernelFailureCauses = ['no-return', 'fell-back', 'errors', 'unhealthy', 'went-down', 'pinned-back'] as const;

export interface KernelFailure {
  readonly cause: (typeof kernelFailureCauses)[number];
  readonly detail: string;
  /** When the node was found silent, if that is the only evidence. The kernel is cleared if the node was shut down then. */
  readonly silentAtMs?: number | undefined;
  /** The guests whose failure is the only evidence. The kernel is cleared when they work on it. */
  readonly guests?: readonly FailedGuest[] | undefined;
  /** The kernel on which they last worked, until they are repaired or the node has returned to it. */
  readonly workedOn?: string | undefined;
}

/** How long the lead node has run a kernel. Nobody can set the uptime, so a change of the clock does not shorten that. */
export interface KernelSoak {
  /** The kernel's id of the last observed boot, which a soft reboot does not change. */
  readonly bootId: string;
  /** The uptime at which the count began. It is negative if earlier boots count too. */
  readonly startUptimeMs: number;
  /** True if the count began again, because a boot of this kernel is not known to have ended with a shutdown. */
  readonly hasRebooted: boolean;
  /** The most whole days without a crash. It is missing while the node is damaged. */
  readonly cleanDays?: number | undefined;
  /** Set once the node has lost something on this kernel. A reboot may only hide that, so the count begins again when it ends. */
  readonly damage?: 'open' | 'ended' | undefined;
}

/** The `run` of a kernel that was found on the lead node. */
export const noRun = 'none';

/** A kernel on one node. A run writes the record before it installs the kernel, and again before it boots it. */
export interface KernelRecord {
  readonly node: string;
  readonly kernel: string;
  readonly run: string;
  readonly stage: 'planned' | 'rebooting' | 'verified';
  /** The node's boot id before its reboot or, once it is verified, after it. */
  readonly bootId: string;
  /** The firmware, microcode and driver packages that came with the kernel, each with its version. */
  readonly companions: readonly string[];
  readonly failure?: KernelFailure | undefined;
  /** The node's state before the update. Only its latest record has one. */
  readonly baseline?: NodeHealthBaseline | undefined;
  /** The node's problems that the administrator has accepted in that run. */
  readonly acceptedIds?: readonly string[] | undefined;
  /**
   * The areas of its health in which the node was worse when the cluster went on to a later kernel. They stay watched even if no node
   * waits for this kernel, until it is accepted, or the node leaves it in good health.
   */
  readonly openAreas?: readonly string[] | undefined;
  /** The last boot in which the node was seen healthy after days on this kernel. */
  readonly provenBootId?: string | undefined;
  readonly soak?: KernelSoak | undefined;
  /** The new faults that the lead node has logged in any boot. They count against its later kernels too, until no node waits for it. */
  readonly faults?: readonly string[] | undefined;
}

/** Returns no records if the file cannot be read, which the check `failed-kernel` reports. */
export function listKernelRecords({ updateTrials }: { readonly updateTrials?: QueryResult<UpdateTrials> }): readonly KernelRecord[] {
  return updateTrials?.known === true ? updateTrials.value.kernels : [];
}
