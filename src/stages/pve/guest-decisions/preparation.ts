/** Decides what has to be done right before a drain or return begins an operation on a guest. */
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { GuestOperation } from '../../../model/run/event.ts';
import type { GuestAction } from './actions.ts';
import { isShutdownOperation } from './guest-state.ts';
import type { Situation } from './situation.ts';

/**
 * Returns the actions that prepare the operation, or `undefined` if that was done on this observation, so that the operation may begin.
 * The decision is made again after the preparation, because that takes time.
 *
 * @param admitOn - The cluster state on which a drain admits the guests that it interrupts. A return interrupts no further guest.
 */
export function prepareOperation(
  guest: GuestFacts,
  how: GuestOperation,
  { decided }: Situation,
  admitOn?: ClusterState,
): readonly GuestAction[] | undefined {
  const key = getPreparationKey(guest);
  if (decided.has(key)) return undefined;
  return [
    ...(admitOn === undefined ? [] : [{ kind: 'admit-guests', cluster: admitOn } as const]),
    ...(isShutdownOperation(how) || how === 'restart-migration' ? [{ kind: 'begin-disruption', guest } as const] : []),
    { kind: 'mark-decided', key },
    { kind: 'decide-again' },
  ];
}

/** @param turn - The node or server for which the guest was first stopped, so that hooks which have already agreed are not run again. */
export function prepareRepeatedShutdown(guest: GuestFacts, turn: string, situation: Situation): readonly GuestAction[] | undefined {
  return prepareOperation(guest, 'shutdown', situation)?.map((action) =>
    action.kind === 'begin-disruption' ? { ...action, turn } : action,
  );
}

export function getPreparationKey({ vmid }: Pick<GuestFacts, 'vmid'>): string {
  return `preparation:${vmid}`;
}
