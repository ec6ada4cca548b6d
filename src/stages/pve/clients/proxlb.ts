/** Detects, stops and starts ProxLB, a third-party load balancer that would move guests during a run. */
import type { ShellCommand } from '../../../ports/shell.ts';
import { mutatingCommand, runCommandOrThrow, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../../clients/core/command.ts';
import { rawQuery, createUnparsableOutputError, type Query } from '../../../clients/core/query.ts';

export const proxlbUnit = 'proxlb.service';

/** Matches the active states of a systemd unit in which its program may be running. */
export const runningUnitStatePattern = /^(active|activating|deactivating|reloading|refreshing)$/;

/**
 * Reads whether ProxLB is running, starting or stopping on this node. systemd reports `inactive` if it is not installed.
 *
 * @throws UnparsableOutputError
 */
export const isProxlbActiveQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-active', proxlbUnit),
  (result, source) => {
    const state = result.stdout.trim();
    if (!/^[a-z-]+$/.test(state)) throw createUnparsableOutputError(source, proxlbUnit, result.stdout || result.stderr);
    return runningUnitStatePattern.test(state);
  },
);

export function stopProxlbCommand(): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'stop', proxlbUnit);
}

/**
 * Stops ProxLB until `startProxlb` is called or the node reboots. This interrupts any rebalancing in progress.
 *
 * @throws CommandFailedError, ShellError
 */
export async function stopProxlb(target: HostShell): Promise<void> {
  await runCommandOrThrow(target, stopProxlbCommand());
}

export function startProxlbCommand(): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'start', proxlbUnit);
}

/**
 * Starts the ProxLB service on a node.
 *
 * @throws CommandFailedError, ShellError
 */
export async function startProxlb(target: HostShell): Promise<void> {
  await runCommandOrThrow(target, startProxlbCommand());
}
