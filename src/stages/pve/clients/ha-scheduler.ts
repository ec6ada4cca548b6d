/** Reads and writes the settings of the HA scheduler, which are in the `crs` option of datacenter.cfg. */
import {
  assertNotCliOption,
  mutatingCommand,
  runCommandOrThrow,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';

/** Returns whether the `crs` option of datacenter.cfg enables automatic HA rebalancing, which is off by default. */
export function isHaRebalanceEnabled(crs: string | undefined): boolean {
  return /(^|,)ha-auto-rebalance=(1|yes|on|true)(,|$)/.test(crs ?? '');
}

/** Returns whether the HA manager chooses a new node for each stopped guest that it starts, which is off by default. */
export function isHaRebalanceOnStartEnabled(crs: string | undefined): boolean {
  return /(^|,)ha-rebalance-on-start=(1|yes|on|true)(,|$)/.test(crs ?? '');
}

export function withHaRebalanceDisabled(crs: string): string {
  return crs
    .split(',')
    .map((option) => (option.startsWith('ha-auto-rebalance=') ? 'ha-auto-rebalance=0' : option))
    .join(',');
}

/**
 * Replaces the whole `crs` option, which requires quorum. Migrations that have already started continue.
 *
 * @throws CommandFailedError, ShellError
 */
export async function setHaSchedulerOptions(target: HostShell, crs: string): Promise<void> {
  await runCommandOrThrow(
    target,
    mutatingCommand(commandTimeoutsMs.pvesh, 'pvesh', 'set', '/cluster/options', '--crs', assertNotCliOption(crs)),
  );
}
