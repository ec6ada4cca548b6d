/** Keeps withheld versions from the apt calls of an `update` command. */
import { readPackageState, readPinnedSimulation } from '../../../../clients/apt/package-state.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../../../engine/errors/transient-errors.ts';
import { emptyPackageSet, type WithheldVersion } from '../../../../model/packages/package-set.ts';
import type { MachineStep } from '../../../../model/plan/step.ts';
import { readWithheldVersions } from '../../../debian/pending-packages.ts';
import { hasApprovalPin, listUpdateCommandPins, pinToOwnChanges } from '../../../../model/packages/approved-versions.ts';
import { findMachinePlan } from '../../../../engine/turns/turn-updates.ts';

/** Returns the pins that apply to the command now. They include the updates for which apt would otherwise remove a rejected package. */
export async function readAptPins(step: MachineStep, context: RunContext): Promise<readonly WithheldVersion[]> {
  if ((step.packageManager ?? 'apt') !== 'apt') return [];
  const shell = getHostShell(context, step.machine);
  const planned = findMachinePlan(step.machine, context.state())?.set ?? emptyPackageSet;
  // The plan has no set for a machine that had no updates. With `upgrade: command`, an approval covers the command and no versions.
  const lacksPin = step.isCommandOnly !== true && context.runtime.config.spec?.approval?.versions !== undefined && !hasApprovalPin(planned);
  const pins = unwrapQueryResultOrThrow(await readWithheldVersions(lacksPin ? pinToOwnChanges(planned) : planned, shell));
  if (pins.length === 0) return [];
  return listUpdateCommandPins({
    pins,
    ...unwrapQueryResultOrThrow(await readPinnedSimulation(shell, await readPackageState(shell), pins)),
  });
}
