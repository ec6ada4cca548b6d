/** ProxLB, a third-party balancer, would move guests at the same time. */
import type { ShellCommand } from '../../../ports/shell.ts';
import { mutatingCommand, runOrThrow, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../../clients/core/command.ts';
import { rawQuery, unparsableOutput, type Query } from '../../../clients/core/query.ts';

const proxlbUnit = 'proxlb.service';

/** Whether it runs on this node, or is on its way up or down. A node without it says `inactive`. @throws UnparsableOutputError */
export const isProxlbActiveQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-active', proxlbUnit),
  (answer, source) => {
    const word = answer.stdout.trim();
    if (!/^[a-z-]+$/.test(word)) throw unparsableOutput(source, proxlbUnit, answer.stdout || answer.stderr);
    return /^(active|activating|deactivating|reloading|refreshing)$/.test(word);
  },
);

export function stopProxlbCommand(): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'stop', proxlbUnit);
}

/** Until `startProxlb` or the node's next boot. A round of its own that is under way is interrupted. @throws CommandFailedError, ShellError */
export async function stopProxlb(at: HostShell): Promise<void> {
  await runOrThrow(at, stopProxlbCommand());
}

export function startProxlbCommand(): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'start', proxlbUnit);
}

/** @throws CommandFailedError, ShellError */
export async function startProxlb(at: HostShell): Promise<void> {
  await runOrThrow(at, startProxlbCommand());
}
