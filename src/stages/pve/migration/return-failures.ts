/** Decides what to do when a guest fails to move back to its home node, or fails to start there after the node was patched. */
import type { GuestOperation } from '../../../model/run/event.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { buildNodeStepId, type MoveGuestsBackStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { listMovesOfGuest, type RunState } from '../../../engine/journal/run-state.ts';
import { formatGuestLogHint } from './guest-operation.ts';
import type { GuestMoveRecord } from './guest-records.ts';

/**
 * What to do after a guest has failed to return to its original node:
 * - `at-once` and `later` retry the operation.
 * - `start-here` starts the stopped guest on its current node.
 * - `stays` leaves the guest as it is and reports it.
 * - `lost` reports that the guest stopped during its move and does not start again.
 */
export type GuestReturnFailureAction = 'at-once' | 'later' | 'start-here' | 'stays' | 'lost';

/**
 * Once the configured attempts are used up, a failed start is retried this many more times, once a minute. The guest's disks may be on a
 * storage VM that is still booting.
 */
const maxDelayedStartAttempts = 5;

/**
 * Matches the errors for a failed SSH connection to the target node. These failures cause no downtime, because `pct migrate` tests the
 * connection before it stops the container (`prepare` in PVE::LXC::Migrate).
 */
const sshRefusedPattern = /^(ssh: |Host key verification failed|Can't connect to destination address)/;

export interface GuestReturnFailure {
  readonly how: GuestOperation;
  /** False if `qm` or `pct` never ran, for example because SSH was refused. The guest is unaffected in that case. */
  readonly begun: boolean;
  readonly why: string;
  /** How many attempts have failed for this guest, including this one. */
  readonly failures: number;
  /** True if the guest was moved away while it ran, and false if the run only stopped it. */
  readonly wasMoved: boolean;
}

/**
 * Decides whether to retry, start the guest where it is, or give up after a guest has failed to return to its original node.
 *
 * @param maxAttempts The value of `attempts.guest` in the configuration.
 */
export function chooseActionAfterFailedGuestReturn(
  { how, begun, why, failures, wasMoved }: GuestReturnFailure,
  maxAttempts: number,
): GuestReturnFailureAction {
  const isLast = failures >= maxAttempts;
  switch (how) {
    case 'start':
      if (!isLast) return 'at-once';
      if (wasMoved) return 'lost';
      return failures < maxAttempts + maxDelayedStartAttempts ? 'later' : 'stays';
    case 'offline-migration':
      return begun || isLast ? 'start-here' : 'at-once';
    case 'halt':
      // The operation is not retried if its command has already run, because another attempt would interrupt the guest again.
      return begun || isLast ? 'stays' : 'at-once';
    case 'restart-migration':
      if (isLast || (begun && !sshRefusedPattern.test(why))) return 'stays';
      return begun ? 'later' : 'at-once';
    case 'live-migration':
      // A retry causes no downtime, and the cause, such as a network outage, may be temporary.
      return isLast ? 'stays' : begun ? 'later' : 'at-once';
    case 'disk-migration':
    case 'shutdown':
      return isLast ? 'stays' : 'at-once';
    default:
      return how satisfies never;
  }
}

/**
 * Matches the start error for a missing ISO image or disk (`activate_volume` in PVE::Storage::Plugin). Such an error concerns only one
 * guest and does not mean that the node is broken.
 */
const missingVolumePattern = /volume '[^']+' does not exist/;

/** Lists the guests that failed to start on the node for a reason that may affect other guests too. */
export function listFailedGuestStarts(
  { guests }: Pick<RunState, 'guests'>,
  node: string,
  records: readonly Pick<GuestMoveRecord, 'vmid' | 'strandedReason'>[],
): readonly { readonly vmid: number; readonly title: string; readonly why: string }[] {
  return records.flatMap(({ vmid, strandedReason: why }) => {
    if (why === undefined) return [];
    const last = listMovesOfGuest({ guests }, vmid)
      .filter(({ how, from }) => how === 'start' && from === node)
      .at(-1);
    return last?.end !== 'stayed' || last.begun === false || missingVolumePattern.test(why) ? [] : [{ vmid, title: last.title, why }];
  });
}

/**
 * Pauses the run if guests do not start on a patched node, because the same packages could break the next node too.
 *
 * @param next The node that will be patched after this one.
 * @throws PauseError
 */
export async function assertGuestsStartOnPatchedNode(
  { id, node }: MoveGuestsBackStep,
  next: string | undefined,
  records: readonly Pick<GuestMoveRecord, 'vmid' | 'strandedReason'>[],
  context: RunContext,
): Promise<void> {
  if (next === undefined || id !== buildNodeStepId(node, 'return')) return;
  const failed = listFailedGuestStarts(context.state(), node, records);
  const [first] = failed;
  if (first === undefined) return;
  const [does, they] = failed.length === 1 ? ['does', 'it is'] : ['do', 'they are'];
  throw new PauseError('guest.lost', {
    what: `${failed.map(({ title }) => title).join(', ')} ${does} not start on the patched node ${node}, and ${next} would get the same packages`,
    seen: failed.map(({ title, why }) => `${title}: ${why}`).join('; '),
    next: `find the cause before ${next} is patched${await formatGuestLogHint(first.vmid, context)}; then: proxroll resume (you can resume even if ${they} still stopped)`,
  });
}
