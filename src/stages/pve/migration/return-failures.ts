/** What follows when a guest on its way home refuses, or does not start on its patched node. */
import type { GuestOperation } from '../../../model/run/event.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { buildNodeStepId, type ReturnGuestsStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { listMovesOfGuest, type RunState } from '../../../engine/journal/run-state.ts';
import { formatGuestLogHint } from './guest-operation.ts';

/**
 * `at-once` and `later`: the same again. `start-here`: it is down, and is started where it is. `stays`: it is left where and as it is, and named.
 * `lost`: it went down on its way and does not start.
 */
export type ReturnFailureAction = 'at-once' | 'later' | 'start-here' | 'stays' | 'lost';

/** Disks may be served by a guest that has only just been started itself, so a start is tried so often again, once a minute. */
const maxDelayedStartAttempts = 5;

/** `pct migrate` looks whether the target's ssh answers before it shuts the container down (`prepare` in PVE::LXC::Migrate). */
const sshRefusedPattern = /^(ssh: |Host key verification failed|Can't connect to destination address)/;

export interface ReturnFailure {
  readonly how: GuestOperation;
  /** Whether its tool ran; a refused connection costs the guest nothing. */
  readonly begun: boolean;
  readonly why: string;
  /** How often it was asked in vain, this time included. */
  readonly times: number;
  /** It ran when it left, and was on its way home. */
  readonly wasMoved: boolean;
}

/** @param attempts how often a guest is asked: `attempts.guest` of the config */
export function decideAfterReturnFailure({ how, begun, why, times, wasMoved }: ReturnFailure, attempts: number): ReturnFailureAction {
  const isLast = times >= attempts;
  switch (how) {
    case 'start':
      if (!isLast) return 'at-once';
      if (wasMoved) return 'lost';
      return times < attempts + maxDelayedStartAttempts ? 'later' : 'stays';
    case 'offline-migration':
      return begun || isLast ? 'start-here' : 'at-once';
    case 'halt':
      // Another attempt would interrupt it again.
      return begun || isLast ? 'stays' : 'at-once';
    case 'restart-migration':
      if (isLast || (begun && !sshRefusedPattern.test(why))) return 'stays';
      return begun ? 'later' : 'at-once';
    case 'live-migration':
      // It costs the guest nothing, and what cut it off, such as a link, may pass.
      return isLast ? 'stays' : begun ? 'later' : 'at-once';
    case 'disk-migration':
    case 'shutdown':
      return isLast ? 'stays' : 'at-once';
    default:
      return how satisfies never;
  }
}

/** A CD image or a disk that is gone (`activate_volume` of PVE::Storage::Plugin): no other guest has it. */
const missingVolumePattern = /volume '[^']+' does not exist/;

/** @param stays why guests stay where they are, by vmid @returns those that the node has refused to start */
export function listFailedGuestStarts(
  { guests }: Pick<RunState, 'guests'>,
  node: string,
  stays: ReadonlyMap<number, string>,
): readonly { readonly vmid: number; readonly title: string; readonly why: string }[] {
  return [...stays].flatMap(([vmid, why]) => {
    const last = listMovesOfGuest({ guests }, vmid)
      .filter(({ how, from }) => how === 'start' && from === node)
      .at(-1);
    return last?.end !== 'stayed' || last.begun === false || missingVolumePattern.test(why) ? [] : [{ vmid, title: last.title, why }];
  });
}

/**
 * What keeps guests from starting on their patched node may come with the same packages to the next one.
 * @param next the node that is patched after this one @throws PauseError
 */
export async function assertGuestsStartOnPatchedNode(
  { id, node }: ReturnGuestsStep,
  next: string | undefined,
  stays: ReadonlyMap<number, string>,
  context: RunContext,
): Promise<void> {
  if (next === undefined || id !== buildNodeStepId(node, 'return')) return;
  const refused = listFailedGuestStarts(context.state(), node, stays);
  const [first] = refused;
  if (first === undefined) return;
  const [does, they] = refused.length === 1 ? ['does', 'it does'] : ['do', 'they do'];
  throw new PauseError('guest.lost', {
    what: `${refused.map(({ title }) => title).join(', ')} ${does} not start on ${node} since it was patched, and ${next} would get the same packages`,
    seen: refused.map(({ title, why }) => `${title}: ${why}`).join('; '),
    next: `find out why before ${next} is patched${await formatGuestLogHint(first.vmid, context)}; proxroll resume goes on, also while ${they} not start`,
  });
}
