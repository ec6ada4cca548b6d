/** Prevents a plan from reporting "nothing to do" for a machine whose package lists are so old that they may hide updates. */
import { readPackageListsFetchedAtMs } from '../clients/apt/package-lists.ts';
import { readInventory } from '../engine/inventory/inventory-file.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import { resolvePackageListTime } from '../model/inventory/merge.ts';
import { explainStalePackageLists } from '../model/inventory/status.ts';
import { isCommandOnlyPlan } from '../model/plan/command-only.ts';
import { isSkippedAsUpToDate, type Plan } from '../model/plan/plan.ts';
import { findPlannedUpdateCommand } from '../model/plan/update-command.ts';
import type { Finding } from '../model/run/finding.ts';
import { listInventoryTargets } from './targets.ts';
import { cmd, rich } from '../model/text/rich-text.ts';

interface PlanWithFindings {
  readonly cluster: ClusterState;
  readonly plan: Plan;
  readonly findings: readonly Finding[];
}

/**
 * Checks the package lists of the machines for which the plan found no updates. If they are stale, a warning is added, and the plan gives
 * that as the reason for skipping a machine. The plan's digest does not change, because it does not cover the reasons.
 */
export async function flagStalePackageLists({ ports, config }: Runtime, planned: PlanWithFindings): Promise<PlanWithFindings> {
  const { cluster, plan, findings } = planned;
  const withoutUpdates = new Set([
    ...plan.skippedMachines.filter(isSkippedAsUpToDate).map(({ subject }) => subject),
    ...(plan.machines ?? [])
      .filter((machine) => machine.set === undefined && findPlannedUpdateCommand(machine) && !isCommandOnlyPlan(machine))
      .map(({ machine }) => machine),
  ]);
  if (withoutUpdates.size === 0) return planned;
  // A failed refresh also updates apt's time stamp, so only the inventory knows that it failed.
  const inventory = await readInventory(ports.store);
  const lastRefreshes = new Map(inventory.known ? inventory.value.rows.map((row) => [row.title, row.lastListRefresh]) : []);
  const checked = await Promise.all(
    listInventoryTargets(cluster, config).map(async (target) => {
      if (target.kind === 'listed-only' || !withoutUpdates.has(target.row.title)) return [];
      const fetchedAtMs = await readPackageListsFetchedAtMs({ shell: ports.shell, host: target.host });
      const why = explainStalePackageLists(resolvePackageListTime(fetchedAtMs, lastRefreshes.get(target.row.title)), ports.clock.now());
      return why === undefined ? [] : [[target.row.title, why] as const];
    }),
  );
  const stale = new Map(checked.flat());
  const advice = rich`refresh the lists: ${cmd`proxroll updates --refresh`}`;
  const skippedMachines = plan.skippedMachines.map((skipped) => {
    const why = isSkippedAsUpToDate(skipped) ? stale.get(skipped.subject) : undefined;
    return why === undefined
      ? skipped
      : { subject: skipped.subject, blocker: 'unreadable' as const, why: `its updates are unknown, because ${why}`, remedy: advice };
  });
  const warnings = [...stale].map(([subject, evidence]): Finding => ({
    check: 'packages',
    severity: 'warning',
    subject,
    headline: `${subject} may have updates that its package lists do not show`,
    evidence,
    advice,
  }));
  return { cluster, plan: { ...plan, skippedMachines }, findings: [...findings, ...warnings] };
}
