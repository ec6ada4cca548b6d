/** Skips the guests that lack the recent backup that `backups.newest` requires, unless the run is going to make it. */
import { getMaxBackupAgeMs } from '../../../config/machine-settings.ts';
import type { Config } from '../../../config/schema.ts';
import { createBackupChecker, formatBackupAdvice } from '../../../gates/backups/recent-backup.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { SkippedMachine, SkipReason } from '../../../model/plan/plan.ts';
import { formatDuration } from '../../../model/text/format.ts';
import type { MachinePatchSelection, MachineToPatch } from '../machine/machine.ts';

/** A guest with the setting `backup` stays selected, because only its plan shows whether it gets a backup. */
export function skipGuestsWithoutBackup(
  { machines, skippedMachines }: MachinePatchSelection,
  config: Config,
  cluster: ClusterState,
): MachinePatchSelection {
  const check = createRequirementCheck(config, cluster);
  const withoutBackup = machines.flatMap((machine): readonly SkippedMachine[] => {
    const reason = mayGetBackup(machine) ? undefined : check(machine);
    return reason === undefined ? [] : [{ subject: machine.title, ...reason }];
  });
  return {
    machines: machines.filter(({ title }) => withoutBackup.every(({ subject }) => subject !== title)),
    skippedMachines: [...skippedMachines, ...withoutBackup],
  };
}

/** Checks a selected machine whose plan turns out to have no backup. */
export function findUnmetBackupRequirement(machine: MachineToPatch, config: Config, cluster: ClusterState): SkipReason | undefined {
  return mayGetBackup(machine) ? createRequirementCheck(config, cluster)(machine) : undefined;
}

function mayGetBackup({ settings }: MachineToPatch): boolean {
  return typeof settings.backup === 'string';
}

function createRequirementCheck(config: Config, cluster: ClusterState): (machine: MachineToPatch) => SkipReason | undefined {
  const maxAgeMs = getMaxBackupAgeMs(config);
  if (maxAgeMs === undefined) return () => undefined;
  const judge = createBackupChecker(cluster, config);
  return ({ guest }) => {
    if (guest === undefined) return undefined;
    const verdict = judge(guest);
    if (verdict.kind === 'ok') return undefined;
    const why =
      verdict.kind === 'unknown'
        ? `cannot tell whether the guest has a recent backup: ${verdict.why}`
        : `the guest has no backup from the last ${formatDuration(maxAgeMs)}: ${verdict.why}`;
    return { why, remedy: formatBackupAdvice(verdict.kind, [guest], cluster) };
  };
}
