/**
 * Checks whether a VM's guest agent responds. Nothing runs inside the VM, so this also works for Windows and for guests that proxroll does
 * not patch.
 */
import { commandTimeoutsMs, readOnlyCommand } from '../../core/command.ts';
import { rawQuery, type Query } from '../../core/query.ts';

/**
 * Matches the errors of `qm agent VMID ping` that mean that the guest agent is unavailable, as recorded on a real node. A busy agent causes
 * the "got timeout" error of QMPClient.pm.
 */
const agentUnavailablePattern = /QEMU guest agent is not running|No QEMU guest agent configured|VM \d{1,9} is not running|got timeout/;

/**
 * Returns why the agent does not respond, or `undefined` if it does. Any other failure of `qm` is thrown, because it says nothing about the
 * agent.
 */
export function guestAgentPingQuery(vmid: number): Query<string | undefined> {
  return rawQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'qm', 'agent', `${vmid}`, 'ping'), ({ exitCode, stderr }, _source, fail) => {
    if (exitCode === 0) return undefined;
    const reason = agentUnavailablePattern.exec(stderr)?.[0];
    if (reason === undefined) throw fail();
    return reason;
  });
}
