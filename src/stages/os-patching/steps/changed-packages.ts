/** Checks the updates of a machine whose turn continues after a pause, before anything is shut down or a snapshot is taken for it. */
import { mayInstallOtherPackages } from '../../../gates/approval/plan-revision.ts';
import { isPackageSubset, revisePackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import { replacePackageSet } from '../../../model/plan/revise-plan.ts';
import { hasStepRole, type MachineStep } from '../../../model/plan/step.ts';
import { admitRevisedPlan, getAdmittedPlan } from '../../../engine/approval/admit-revision.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { runOrReturnSkipReason } from '../../../engine/errors/failures.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { needsPlanningChecks } from '../../debian/upgrade.ts';
import { refreshMachineConnectionTarget } from '../machine/define-step.ts';
import { findDriverForUpgrade } from '../package-managers/index.ts';

/** @throws PauseError if the machine would now get packages that the run may not install without the operator's consent. */
export async function admitPackagesAfterPause({ machine, steps, set }: MachinePlan, context: RunContext): Promise<void> {
  const state = context.state();
  const upgrade = steps.find((step) => hasStepRole(step, 'package-upgrade') && state.steps.get(step.id)?.status === 'waiting');
  if (set === undefined || upgrade === undefined || mayInstallOtherPackages(state, context.runtime.config)) return;
  const now = await runOrReturnSkipReason(machine, context.runtime, () => readPackagesToInstall(upgrade, set, context));
  // The upgrade step checks again. It reports a machine that cannot be read, and changes that cannot be accepted.
  if ('why' in now || isPackageSubset(now, set) || needsPlanningChecks(set, now)) return;
  await admitRevisedPlan(replacePackageSet(getAdmittedPlan(context), machine, revisePackageSet(set, now)), context);
}

async function readPackagesToInstall(upgrade: MachineStep, planned: PackageSet, context: RunContext): Promise<PackageSet> {
  const driver = findDriverForUpgrade(upgrade);
  if (driver === undefined) throw new Error(`step ${upgrade.id} is no package upgrade`);
  await refreshMachineConnectionTarget(upgrade, context);
  const shell = getHostShell(context, upgrade.machine);
  return unwrapQueryResultOrThrow(await driver.readPending(planned, shell, context.runtime.ports.store));
}
