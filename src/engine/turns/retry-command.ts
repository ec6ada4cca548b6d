/** Chooses the command that gives one machine another turn. */
import { formatCommandWithScope } from '../../model/plan/targets.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, type RichText } from '../../model/text/rich-text.ts';
import type { RunState } from '../journal/run-state.ts';
import { findGuestIdentity } from '../../model/guests/guest-identities.ts';

/**
 * Names the machine, so that the command disrupts no other. It repeats the whole run for a machine that is no target, and for a schedule
 * with its own `upgrade` or `reboot`, because a run for the machine alone would do more than those allow.
 */
export function formatMachineRetryCommand(
  title: string,
  state: Pick<RunState, 'plan' | 'targets' | 'schedule' | 'overrides' | 'identities'>,
): RichText {
  const hasOwnSettings = (state.schedule?.upgrade ?? state.schedule?.reboot ?? state.overrides?.reboot) !== undefined;
  const target = hasOwnSettings ? undefined : findTarget(title, state);
  return target === undefined ? cmd`proxroll ${formatCommandWithScope('run', state)}` : cmd`proxroll run ${target}`;
}

/** A guest that has only been moved or stopped for its node may not be selected for patching. */
function findTarget(title: string, { plan, identities }: Pick<RunState, 'plan' | 'identities'>): string | undefined {
  const turn = plan?.machines?.find(({ machine }) => machine === title);
  const vmid = findGuestIdentity(title, { identities })?.vmid;
  if (vmid === undefined) return turn?.stage === 'machines' ? posixQuote(title) : undefined;
  return turn !== undefined || plan?.skippedMachines.some(({ subject }) => subject === title) === true ? `${vmid}` : undefined;
}
