/** Describes the guests that ended up in an unexpected place or state after a run, and those that still run an old QEMU. */
import { formatHealthProblem, type HealthProblem } from '../health/health.ts';
import type { TemporaryChange } from '../run/temporary-change.ts';
import type { RichText } from '../text/rich-text.ts';

export interface PostRunGuestCheck {
  /** The guests that are not on their planned node, or that were running before the run and are stopped now. */
  readonly displacedGuests: readonly GuestInUnexpectedState[];
  /** VMs that started before QEMU was upgraded. */
  readonly oldQemu: readonly { readonly vmid: number; readonly title: string; readonly on: string }[];
  /** True if the run has downgraded QEMU, so that the VMs in `oldQemu` still run the bad version. */
  readonly isQemuRolledBack?: true;
  /** The nodes that are unreachable at the end of the run. */
  readonly unreachableNodes?: readonly { readonly node: string; readonly why: string }[];
  /** The machines that are not known to be down, but fail a probe that they passed before the run. */
  readonly unresponsive?: readonly HealthProblem[];
  /** The reason why some guests could not be checked. */
  readonly uncheckedReason?: string;
}

export interface GuestInUnexpectedState {
  readonly vmid: number;
  readonly title: string;
  /** The guest's current node. It is missing if the guest no longer exists. */
  readonly on?: string;
  readonly planned: string;
  readonly stopped?: true;
  /** True if the HA manager chose the guest's node, in which case the administrator does not need to act. */
  readonly placedByHa?: true;
  /** True if the guest cannot return because its planned node runs an older release. That is intended, so it is not a problem. */
  readonly onNewerRelease?: true;
  readonly why: string;
}

export function needsNoAction({ placedByHa, onNewerRelease }: GuestInUnexpectedState): boolean {
  return onNewerRelease ?? placedByHa ?? false;
}

/**
 * Lists the problems that need attention. Guests with an unreverted temporary change are omitted, because those are reported separately.
 */
export function listPostRunGuestProblems(
  { displacedGuests, unreachableNodes = [], unresponsive = [], uncheckedReason }: PostRunGuestCheck,
  changes: readonly TemporaryChange[],
): readonly RichText[] {
  const reportedVmids = new Set(changes.flatMap((change) => ('vmid' in change ? [change.vmid] : [])));
  const displaced = displacedGuests.filter((guest) => !reportedVmids.has(guest.vmid) && !needsNoAction(guest));
  return [
    ...displaced.map((guest) => `${guest.title} is ${formatUnexpectedGuestState(guest)}`),
    ...unreachableNodes.map(({ node, why }) => `${node}: ${formatUnreachableNode(why)}`),
    ...unresponsive.map(formatHealthProblem),
    ...(uncheckedReason === undefined ? [] : [`some guests could not be checked: ${uncheckedReason}`]),
  ];
}

export function formatUnreachableNode(why: string): string {
  return `it does not answer any more (${why})`;
}

/** Lists informational notes about guests after a run: guests that are elsewhere for a good reason, and VMs that still run the old QEMU. */
export function listPostRunGuestNotices({ displacedGuests, oldQemu, isQemuRolledBack }: PostRunGuestCheck): readonly string[] {
  const displaced = displacedGuests.filter(needsNoAction).map((guest) => `${guest.title} is ${formatUnexpectedGuestState(guest)}`);
  const onOldQemu = oldQemu.map(({ title, on }) => `${title} on ${on}`);
  return [
    ...displaced,
    ...(onOldQemu.length === 0
      ? []
      : [`still on the ${isQemuRolledBack === true ? 'bad QEMU until shut down and started' : 'old QEMU'}: ${onOldQemu.join(', ')}`]),
  ];
}

/** Describes where a guest is and why it is not where or how the plan expected it. */
export function formatUnexpectedGuestState({ on, planned, why }: GuestInUnexpectedState): string {
  if (on === undefined) return `gone: ${why}`;
  return on === planned ? `on ${on}, but ${why}` : `on ${on} and not on ${planned}: ${why}`;
}

export function formatOldQemuNotice({ on }: { readonly on: string }, isRolledBack = false): string {
  if (isRolledBack) return `on ${on}, still running the bad QEMU; stop and start it to use the previous version`;
  return `on ${on}, still running the old QEMU; migrate it or stop and start it to use the new version`;
}
