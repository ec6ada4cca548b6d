/** Asks a guest or machine whether the packages installed in it need a restart. */
import type { At } from '../../clients/at.ts';
import { changedSinceBoot } from '../../clients/dpkg.ts';
import { clockQuery, rebootMarkQuery, rebootPackagesQuery, rebootRequired, uptimeQuery } from '../../clients/host.ts';
import { installTimesInsideQuery, kernelPackagesQuery } from '../../clients/inside.ts';
import { askNamed } from '../../clients/query.ts';
import { known } from '../../model/reading.ts';
import type { StageStep } from '../../model/step.ts';
import { at, besideStep, type Context } from '../../run/context.ts';
import { valueOf } from '../../run/errors-that-pass.ts';
import { findMachine } from './steps/on-machine.ts';
import { otherSystems } from './systems.ts';
import { dueRestartReasons } from './track.ts';

/**
 * @returns the reasons, or an empty list if no restart is due.
 * @throws Unseen, ShellFailure
 */
export async function readRestartReasons(step: StageStep, context: Context): Promise<readonly string[]> {
  await findMachine(step, context);
  const on = at(context, step.node);
  const other = otherSystems.find(({ tool }) => context.state().steps.has(besideStep(step, `${tool}-upgrade`)));
  const { asked, changed, kernels } = other === undefined ? await readDpkgFacts(on) : { ...(await other.look(on)), asked: known([]) };
  return dueRestartReasons({ asked: valueOf(asked), changed: valueOf(changed), kernels: valueOf(kernels) }, step.guest?.kind);
}

async function readDpkgFacts(on: At) {
  const { mark, packages, times, nowMs, uptimeS, kernels } = await askNamed(on, {
    mark: rebootMarkQuery,
    packages: rebootPackagesQuery,
    times: installTimesInsideQuery,
    nowMs: clockQuery,
    uptimeS: uptimeQuery,
    kernels: kernelPackagesQuery,
  });
  return { asked: rebootRequired(mark, packages), changed: changedSinceBoot(times, nowMs, uptimeS), kernels };
}
