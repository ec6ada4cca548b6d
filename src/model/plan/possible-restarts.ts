/** Describes the restarts that a plan announces as possible, and limits them to those that someone has approved. */
import { formatShortList } from '../text/format.ts';
import type { MachinePlan, Plan, RestartCause } from './plan.ts';
import { findOwnRestart } from './planned-interruptions.ts';

/** Words a possible restart like a certain one, which a plan shows as `restart (REASON)`. */
export function describePossibleRestart(causes: readonly RestartCause[]): string {
  return `may restart (${describeRestartCauses(causes)})`;
}

/** Returns a condition such as `if old code of libssl3 is still in use after the upgrade`. */
export function describeRestartCauses(causes: readonly RestartCause[]): string {
  return causes.map((cause) => `if ${describeRestartCause(cause)}`).join(', or ');
}

function describeRestartCause({ kind, packages }: RestartCause): string {
  const names = formatShortList(packages);
  switch (kind) {
    case 'old-code':
    case 'security-fix':
      return `old code of ${names} is still in use after the upgrade`;
    case 'unread-changelog':
      return `the changelog of ${names}, which could not be fetched, names a CVE`;
    case 'reboot-request':
      return `the upgrade of ${names} requests a reboot`;
    case 'update-command':
      return 'the update command makes that necessary';
    default:
      return kind satisfies never;
  }
}

/**
 * Removes the possible restarts of the machines that the other plan does not restart. A run that is bound to the result reports such a
 * restart as remaining work.
 *
 * @param announced - The plan that was approved. Without it, all possible restarts are removed.
 */
export function limitPossibleRestarts(plan: Plan, announced: Plan | undefined): Plan {
  const restarted = new Set(announced?.machines?.flatMap((machinePlan) => findOwnRestart(machinePlan)?.title ?? []));
  return mapMachinePlans(plan, (machinePlan) => {
    const { restartCauses: _, ...limited } = machinePlan;
    return restarted.has(machinePlan.machine) ? machinePlan : limited;
  });
}

export function mapMachinePlans(plan: Plan, change: (machinePlan: MachinePlan) => MachinePlan): Plan {
  return plan.machines === undefined ? plan : { ...plan, machines: plan.machines.map(change) };
}
