/** Determines whether a guest or another machine needs a restart because of packages that are already installed. */
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { listSecurityFixes } from '../../../model/cves/security-fixes.ts';
import { restartsGuestsForFixes } from '../../../config/fix-restarts.ts';
import { withAddedPackages } from '../../../engine/turns/machine-changes.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import {
  isRestartDeferred,
  listOldCodeReasons,
  selectInstalledFixes,
  type RestartNeed,
} from '../../../model/restart-facts/restart-need.ts';
import { mapQueryResult } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { getListRecordedBeforePatching, refreshMachineConnectionTarget } from '../machine/define-step.ts';
import { readRebootRequests } from '../clients/any-linux.ts';
import { isCommandOnlyPlan } from '../../../model/plan/command-only.ts';
import { listDueRestartReasons } from './restart-reasons.ts';
import { readLoadedDrivers } from '../../../clients/linux/kernel/dkms.ts';
import { readOldCode } from './old-code.ts';
import { isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { packageManagerNames, getPackageStepName } from '../../../model/packages/package-manager.ts';
import { packageManagerDrivers } from '../package-managers/index.ts';

/**
 * Reads why the machine needs a restart. Of the updates that are meant to wait, only those of this turn are named.
 *
 * @throws UnreadableStateError, ShellError
 */
export async function readRestartNeed(step: MachineStep, context: RunContext): Promise<RestartNeed> {
  await refreshMachineConnectionTarget(step, context);
  const hostShell = getHostShell(context, step.machine);
  const { steps, plan } = context.state();
  const machinePlan = plan?.machines?.find(({ machine }) => machine === step.machine);
  if (machinePlan !== undefined && isCommandOnlyPlan(machinePlan)) {
    const requests = unwrapQueryResultOrThrow(await readRebootRequests(hostShell));
    return {
      reasons: listDueRestartReasons({ rebootRequiredBy: requests, changed: [], kernels: [] }, step.guest?.kind),
      isDeferred: false,
    };
  }
  const packageManager = machinePlan?.steps.find((planned) => planned.packageManager !== undefined)?.packageManager;
  const manager = packageManagerNames.find(
    (name) => name === packageManager || steps.has(getSiblingStepId(step, getPackageStepName(name, 'upgrade'))),
  );
  const driver = packageManagerDrivers[manager ?? 'apt'];
  const { rebootRequiredBy, changed, kernels } = await driver.readRestartFacts(hostShell);
  const systemReasons = listDueRestartReasons(
    {
      rebootRequiredBy: unwrapQueryResultOrThrow(rebootRequiredBy),
      changed: unwrapQueryResultOrThrow(changed),
      kernels: unwrapQueryResultOrThrow(kernels),
      loadedDrivers: await readLoadedDrivers(hostShell, unwrapQueryResultOrThrow(changed)),
    },
    step.guest?.kind,
  );
  if (systemReasons.length > 0) return { reasons: systemReasons, isDeferred: false };
  const { config, ports } = context.runtime;
  const installed = withAddedPackages(machinePlan?.set ?? emptyPackageSet, step.machine, context.state()).changes;
  const oldCode = await readOldCode(hostShell, ports.store, driver, {
    found: listSecurityFixes(machinePlan?.set?.changes ?? []),
    updates: installed.filter(({ from }) => from !== undefined),
  });
  const restartsForFixes = restartsGuestsForFixes(config);
  const hasWayBack = machinePlan?.steps.some((planned) => isStepOfKind(planned, 'snapshot', 'vzdump')) === true;
  const fixes = restartsForFixes ? oldCode.fixes : mapQueryResult(oldCode.fixes, (names) => selectInstalledFixes(names, installed));
  return {
    reasons: unwrapQueryResultOrThrow(listOldCodeReasons([], { ...oldCode, fixes })),
    isDeferred: isRestartDeferred([], oldCode, { restartsForFixes, hasWayBack }),
  };
}

/** @throws UnreadableStateError, ShellError */
export async function hasRestartedDuringTurn(step: MachineStep, context: RunContext): Promise<boolean> {
  const before = getListRecordedBeforePatching(step, 'start', context)?.[0];
  return before !== undefined && before !== (await runQuery(getHostShell(context, step.machine), bootIdAndPid1StartTimeQuery));
}
