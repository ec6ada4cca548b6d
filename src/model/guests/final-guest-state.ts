/** Guests that are not where the plan had them at the end of a run, and those that still run an old QEMU. */
import { formatHealthProblem, type HealthProblem } from '../run/health.ts';
import type { TemporaryChange } from '../run/temporary-change.ts';

export interface FinalGuestState {
  /** Not where the plan had them, or not running although they ran before. */
  readonly elsewhere: readonly DisplacedGuest[];
  /** VMs that started before QEMU was upgraded. */
  readonly oldQemu: readonly { readonly vmid: number; readonly title: string; readonly on: string }[];
  /** Nodes that do not answer at the end. */
  readonly silent?: readonly { readonly node: string; readonly why: string }[];
  /** Machines that are not known to be down, but do not answer as they did before the run. */
  readonly unresponsive?: readonly HealthProblem[];
  /** Why some of it could not be seen. */
  readonly unseen?: string;
}

export interface DisplacedGuest {
  readonly vmid: number;
  readonly title: string;
  /** Missing when it is gone. */
  readonly on?: string;
  readonly planned: string;
  readonly stopped?: true;
  readonly why: string;
}

export const placedByHaManagerReason = 'the HA manager has it there';

/** What a person should look at, without guests whose temporary changes are reported already. */
export function listFinalGuestProblems(
  { elsewhere, silent = [], unresponsive = [], unseen }: FinalGuestState,
  loans: readonly TemporaryChange[],
): readonly string[] {
  const onLoan = new Set(loans.flatMap((loan) => ('vmid' in loan ? [loan.vmid] : [])));
  const ours = elsewhere.filter(({ vmid, why }) => !onLoan.has(vmid) && why !== placedByHaManagerReason);
  return [
    ...ours.map((guest) => `${guest.title} is ${formatDisplacedGuest(guest)}`),
    ...silent.map(({ node, why }) => `${node}: ${formatUnreachableNode(why)}`),
    ...unresponsive.map(formatHealthProblem),
    ...(unseen === undefined ? [] : [`some guests could not be checked: ${unseen}`]),
  ];
}

export function formatUnreachableNode(why: string): string {
  return `it does not answer any more (${why})`;
}

/** What needs no action. */
export function listFinalGuestRemarks({ elsewhere, oldQemu }: FinalGuestState): readonly string[] {
  const kept = elsewhere
    .filter(({ why }) => why === placedByHaManagerReason)
    .map((guest) => `${guest.title} is ${formatDisplacedGuest(guest)}`);
  const old = oldQemu.map(({ title, on }) => `${title} on ${on}`);
  return [...kept, ...(old.length === 0 ? [] : [`still on the old QEMU: ${old.join(', ')}`])];
}

/** `on pve3 and not on pve2: pve2: it is on hold`. */
export function formatDisplacedGuest({ on, planned, why }: DisplacedGuest): string {
  if (on === undefined) return `gone: ${why}`;
  return on === planned ? `on ${on}, but ${why}` : `on ${on} and not on ${planned}: ${why}`;
}

export function formatOldQemuNotice({ on }: { readonly on: string }): string {
  return `on ${on}, with the old QEMU; it gets the new one when it moves or is stopped and started`;
}
