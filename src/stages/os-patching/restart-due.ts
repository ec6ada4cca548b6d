/** Determines whether a guest or another machine needs a restart because of packages that are already installed. */
import type { HostShell } from '../../clients/core/command.ts';
import { listPackagesChangedSinceBoot } from '../../clients/apt/dpkg.ts';
import {
  hostTimeQuery,
  rebootRequiredFileQuery,
  rebootRequiredPackagesQuery,
  listPackagesRequiringReboot,
  uptimeQuery,
} from '../../clients/linux/host.ts';
import { kernelAndRebootPackageInstallTimesQuery, kernelPackagesQuery } from '../../clients/linux/os-facts.ts';
import { runQueries } from '../../clients/core/query.ts';
import { knownValue } from '../../model/query-result.ts';
import { isMachineStep, type MachineStep } from '../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../engine/run-context.ts';
import { getSiblingStepId } from '../../engine/steps/step-ids.ts';
import { unwrapQueryResultOrThrow } from '../../engine/steps/transient-errors.ts';
import { refreshMachineConnectionTarget } from './steps/define-step.ts';
import { nonAptDistributions } from './non-apt-systems.ts';
import { listDueRestartReasons } from './plan-machine.ts';

/**
 * Reads the reasons why the machine needs a restart. The list is empty if no restart is needed.
 *
 * @throws UnreadableStateError, ShellError
 */
export async function readRestartReasons(step: MachineStep, context: RunContext): Promise<readonly string[]> {
  await refreshMachineConnectionTarget(step, context);
  const hostShell = getHostShell(context, step.node);
  const { steps } = context.state();
  const update = steps.get(getSiblingStepId(step, 'update-app'))?.step;
  const packageManager = update !== undefined && isMachineStep(update) ? update.packageManager : undefined;
  const nonApt = nonAptDistributions.find(({ tool }) => tool === packageManager || steps.has(getSiblingStepId(step, `${tool}-upgrade`)));
  const { rebootRequiredBy, changed, kernels } =
    nonApt === undefined ? await readDpkgFacts(hostShell) : { ...(await nonApt.readPackages(hostShell)), rebootRequiredBy: knownValue([]) };
  return listDueRestartReasons(
    {
      rebootRequiredBy: unwrapQueryResultOrThrow(rebootRequiredBy),
      changed: unwrapQueryResultOrThrow(changed),
      kernels: unwrapQueryResultOrThrow(kernels),
    },
    step.guest?.kind,
  );
}

async function readDpkgFacts(hostShell: HostShell) {
  const { mark, packages, times, nowMs, uptimeS, kernels } = await runQueries(hostShell, {
    mark: rebootRequiredFileQuery,
    packages: rebootRequiredPackagesQuery,
    times: kernelAndRebootPackageInstallTimesQuery,
    nowMs: hostTimeQuery,
    uptimeS: uptimeQuery,
    kernels: kernelPackagesQuery,
  });
  return {
    rebootRequiredBy: listPackagesRequiringReboot(mark, packages),
    changed: listPackagesChangedSinceBoot(times, nowMs, uptimeS),
    kernels,
  };
}
