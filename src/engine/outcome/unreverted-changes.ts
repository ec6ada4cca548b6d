/** Describes the changes that a run leaves behind. The change of a moved guest does not show that the guest has failed to start. */
import { getGuestCliTool } from '../../model/guests/guest.ts';
import { formatUnrevertedChange, type TemporaryChange } from '../../model/run/temporary-change.ts';
import { findNodeOfFailedStart, type RunState } from '../journal/run-state.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

/** Describes each change together with the command that reverts it, or that starts its guest if that has failed to start. */
export function formatUnrevertedChanges(changes: readonly TemporaryChange[], run: Pick<RunState, 'guests'>): readonly RichText[] {
  return changes.map((change) => {
    const node = 'vmid' in change ? findNodeOfFailedStart(change, run) : undefined;
    if (node === undefined || !('vmid' in change)) return formatUnrevertedChange(change);
    const { title, home, guest, vmid } = change;
    return rich`${title} of ${home} is down on ${node} (undo it with: on ${node}: ${cmd`${getGuestCliTool(guest)} start ${vmid}`})`;
  });
}
