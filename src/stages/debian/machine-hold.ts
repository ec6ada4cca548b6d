/** Checks for hold files, with which an administrator blocks a machine's upgrade and reboot even after patching has begun. */
import { findActiveHold, formatHoldSummary, formatReleaseHoldHint } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import type { HoldFileContents } from '../../model/cluster/node.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { RunContext } from '../../engine/context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../engine/errors/transient-errors.ts';
import { rich } from '../../model/text/rich-text.ts';
import { findGuestIdentity } from '../../model/guests/guest-identities.ts';

/**
 * Pauses the run if an administrator has put the machine on hold with a hold file.
 *
 * @param files - The hold files, freshly read from the machine.
 * @throws PauseError if a hold file exists.
 * @throws UnreadableStateError if the files could not be read.
 */
export function assertMachineNotOnHold(node: string, files: QueryResult<readonly HoldFileContents[]>, context: RunContext): void {
  const hold = findActiveHold(unwrapQueryResultOrThrow(files), context.runtime.ports.clock.now());
  if (hold === 'none') return;
  const { path } = hold;
  const words = formatHoldSummary(hold.text);
  throw new PauseError('check.blocked', {
    headline: `${node} was put on hold while it was being patched`,
    evidence: `${path}${words === '' ? ' exists' : ` says: ${words}`}`,
    advice: (retry) => rich`${formatReleaseHoldHint(node, path, findGuestIdentity(node, context.state())?.vmid)}; then: ${retry}`,
  });
}
