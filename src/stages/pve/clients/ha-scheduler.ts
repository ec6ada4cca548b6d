/** The HA manager's own balancer: `crs` of datacenter.cfg. */
import { assertNotOption, mutatingCommand, runOrThrow, commandTimeoutsMs, type HostShell } from '../../../clients/core/command.ts';

/** Whether the manager moves guests by itself. Off is the default. */
export function isHaRebalanceEnabled(crs: string | undefined): boolean {
  return /(^|,)ha-auto-rebalance=(1|yes|on|true)(,|$)/.test(crs ?? '');
}

/** Whether it chooses nodes only by their number of services, which is the default. */
export function isBasicHaScheduler(crs: string | undefined): boolean {
  return !/(^|,)(ha=)?(static|dynamic)(,|$)/.test(crs ?? '');
}

/** Whether it goes by the load that nodes broadcast, and not by what its services may use. */
export function isDynamicHaScheduler(crs: string | undefined): boolean {
  return /(^|,)(ha=)?dynamic(,|$)/.test(crs ?? '');
}

/** @returns the same setting with rebalancing switched off */
export function withHaRebalanceDisabled(crs: string): string {
  return crs
    .split(',')
    .map((word) => (word.startsWith('ha-auto-rebalance=') ? 'ha-auto-rebalance=0' : word))
    .join(',');
}

/** Writes the whole of `crs`; needs quorum. Moves that are under way go on. @throws CommandFailedError, ShellError */
export async function setHaSchedulerOptions(at: HostShell, crs: string): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.pvesh, 'pvesh', 'set', '/cluster/options', '--crs', assertNotOption(crs)));
}
