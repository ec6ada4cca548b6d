/** Decides what `upgrade: security` means for a machine whose repositories do not identify security updates. */
import type { HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import type { PackageManagerName } from '../../../model/packages/package-manager.ts';
import type { DnfRepository } from '../../../model/inventory/fix-source.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { dnfRepositoriesQuery, dnfRepositoryAdvisoriesQuery } from '../package-managers/dnf/clients/advisories.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import { listUpgradingSchedules } from '../../../engine/schedules/schedule-scope.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { describeSettingsEdit } from '../machine/command-only.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import type { RunConfig } from '../../../config/run-config.ts';

/** apk has no advisories, and with dnf it depends on the repositories. */
export async function marksNoFixes(manager: PackageManagerName, hostShell: HostShell): Promise<boolean> {
  if (manager !== 'dnf') return manager === 'apk';
  return lacksBaseAdvisories(hostShell, valueOrDefault(await tryQuery(hostShell, dnfRepositoriesQuery), []));
}

/** CentOS Stream publishes no advisories. Those of another repository, such as EPEL, say nothing about the base system. */
export async function lacksBaseAdvisories(hostShell: HostShell, repositories: readonly DnfRepository[]): Promise<boolean> {
  const ids = repositories.flatMap(({ id, part }) => (part === 'base' ? id : []));
  const advised = await tryQuery(hostShell, dnfRepositoryAdvisoriesQuery(ids));
  return advised.known && advised.value.length === 0;
}

/** A schedule's limit overrules the machine's own `upgrade: full`, so only another schedule can patch it. That wait is no fault. */
export function explainSecurityOnlySkip(machine: MachineToPatch, tool: string, cluster: ClusterState, config: RunConfig): SkipReason {
  if (config.spec?.schedule?.upgrade !== 'security' || machine.settings.upgrade === 'security')
    return { blocker: 'withheld', why: describeCause(tool), remedy: describeSettingsEdit(machine, ['upgrade: full'], config) };
  const full = listSchedulesOfMachine(machine, cluster, config).find(({ isSecurityOnly }) => !isSecurityOnly);
  if (full === undefined) return describeMissingSchedule(tool);
  return {
    why: `${describeLack(tool)}, so it waits for the schedule ${full.name}`,
    remedy: 'to patch it sooner, include it in another schedule with upgrade: full',
    isExpected: true,
  };
}

/** A refresh applies no schedule, but must know if all of the machine's schedules skip it. */
export function findSkipByAllSchedules(
  machine: MachineToPatch,
  tool: string,
  cluster: ClusterState,
  config: RunConfig,
): SkipReason | undefined {
  const schedules = listSchedulesOfMachine(machine, cluster, config);
  return schedules.length > 0 && schedules.every(({ isSecurityOnly }) => isSecurityOnly) ? describeMissingSchedule(tool) : undefined;
}

function listSchedulesOfMachine(
  { guest, title }: MachineToPatch,
  cluster: ClusterState,
  config: RunConfig,
): NonNullable<ReturnType<typeof listUpgradingSchedules>> {
  const stage = guest !== undefined && findMachineConfigByVmid(config, guest.vmid) === undefined ? 'guests' : 'machines';
  return (listUpgradingSchedules(config, cluster) ?? []).filter(({ includesMachine }) => includesMachine(stage, title));
}

function describeMissingSchedule(tool: string): SkipReason {
  return { blocker: 'withheld', why: describeCause(tool), remedy: 'include it in a schedule with upgrade: full' };
}

function describeCause(tool: string): string {
  return `the setting upgrade: security is not supported, because ${describeLack(tool)}`;
}

function describeLack(tool: string): string {
  return `${tool === 'dnf' ? 'its repositories do' : `${tool} does`} not identify security updates`;
}
