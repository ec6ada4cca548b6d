/** Asks whether the guest agent of a VM answers. Nothing runs inside the VM, so this also works for Windows and for guests that are not patched. */
import { commandTimeoutsMs, readOnlyCommand } from '../../core/command.ts';
import { rawQuery, type Query } from '../../core/query.ts';

/** Source: recordings `qm-agent-ping-*`. A VM with a busy agent gives the timeout of QMPClient.pm. */
const agentUnavailablePattern = /QEMU guest agent is not running|No QEMU guest agent configured|VM \d{1,9} is not running|got timeout/;

/** The result is why the agent does not answer, or `undefined` if it does. Any other failure of `qm` says nothing about the agent. */
export function guestAgentPingQuery(vmid: number): Query<string | undefined> {
  return rawQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'qm', 'agent', `${vmid}`, 'ping'), ({ exitCode, stderr }, _source, fail) => {
    if (exitCode === 0) return undefined;
    const reason = agentUnavailablePattern.exec(stderr)?.[0];
    if (reason === undefined) throw fail();
    return reason;
  });
}
