/**
 * Finishes an interrupted dpkg run. `dpkg --configure -a` runs once: apt refuses to work before, and it configures what is unpacked. Packages that
 * were being unpacked are reinstalled by apt, with the rest of the upgrade.
 */
import { dpkgConfigureArgv } from '../../clients/apt/apt-get.ts';
import { listPackagesNeedingReinstall, listHalfInstalledPackages } from '../../clients/apt/dpkg.ts';
import { repairUnitName } from '../../clients/linux/unit-names.ts';
import type { Config } from '../../config/schema.ts';
import { stripArchitecture, type PackageSet } from '../../model/packages/package-set.ts';
import type { UpgradeStep } from '../../model/plan/step.ts';
import { getHostShell, type RunContext, type StepProbeResult } from '../../engine/run-context.ts';
import {
  removeSystemdJob,
  readSystemdJobState,
  saveAptJobLog,
  retryAfterPackageLock,
  startSystemdJob,
  jobStillRunningResult,
} from './systemd-job.ts';

/** Whether we may finish the work: dpkg was healthy when this step began, and only its packages are unfinished. */
export function mayRepairDpkg(
  { set }: Pick<UpgradeStep, 'set'>,
  { whole }: { readonly whole: boolean },
  audit: string,
  policy: Config['repair_dpkg'],
): boolean {
  if (policy === 'always') return true;
  const ours = set.changes.map((change) => stripArchitecture(change.name));
  return policy === 'own' && whole && listHalfInstalledPackages(audit).every((name) => ours.includes(name));
}

/** Packages to reinstall, as `name=version`: apt would take a first version that was being unpacked for installed. */
export function listPackagesToReinstall(audit: string, { changes }: PackageSet): readonly string[] {
  const names = listPackagesNeedingReinstall(audit);
  return changes.filter(({ name }) => names.includes(stripArchitecture(name))).map(({ name, to }) => `${name}=${to}`);
}

export async function startDpkgRepair(node: string, context: RunContext): Promise<void> {
  await startSystemdJob(getHostShell(context, node), repairUnitName(context.state().run), dpkgConfigureArgv());
}

/** @returns `over` after it has ended, with any result; its state while it runs or waits for a lock */
export async function checkDpkgRepair(node: string, context: RunContext): Promise<'none' | 'over' | StepProbeResult> {
  const on = getHostShell(context, node);
  const unit = repairUnitName(context.state().run);
  const state = await readSystemdJobState(on, unit);
  if (state.kind === 'absent') return 'none';
  if (state.kind === 'working') return jobStillRunningResult(unit, node);
  await saveAptJobLog(node, unit, context, 'repair');
  if (state.kind === 'succeeded' || state.failure.kind !== 'locked') return 'over';
  await removeSystemdJob(on, unit, 'failed');
  return retryAfterPackageLock('dpkg', node, state.failure.by);
}

/** When the upgrade continues or is over, so that the next interruption gets its own repair. */
export async function removeDpkgRepairUnit(node: string, context: RunContext): Promise<void> {
  const on = getHostShell(context, node);
  const unit = repairUnitName(context.state().run);
  const { kind } = await readSystemdJobState(on, unit);
  if (kind === 'succeeded' || kind === 'failed') await removeSystemdJob(on, unit, kind);
}
