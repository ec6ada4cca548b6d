/**
 * Recovers from an interrupted dpkg run. First, `dpkg --configure -a` configures the unpacked packages, because apt refuses to work until
 * that is done. apt then reinstalls the half-unpacked packages along with the rest of the upgrade.
 */
import type { HostShell } from '../../clients/core/command.ts';
import { dpkgConfigureArgv } from '../../clients/apt/apt-get.ts';
import { listPackagesNeedingReinstall, listHalfInstalledPackages } from '../../clients/apt/dpkg.ts';
import { upgradeRepairUnitName } from '../../clients/linux/systemd/unit-names.ts';
import type { Config } from '../../config/schema.ts';
import { stripArchitecture, type PackageSet } from '../../model/packages/package-set.ts';
import type { UpgradeStep } from '../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../engine/context/step-handler.ts';
import {
  removeSystemdJob,
  readSystemdJobState,
  saveAptJobLog,
  buildPackageLockRetryResult,
  startSystemdJob,
  buildJobStillRunningResult,
} from './systemd-job.ts';

/**
 * Returns whether the `repair_dpkg` setting allows an automatic repair. The value `own` allows it only if dpkg was healthy when the upgrade
 * began (`whole` is true) and all unfinished packages belong to this upgrade.
 */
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

/** Lists the half-unpacked packages as `name=version`. Without a reinstall, apt would treat a half-unpacked new package as installed. */
export function listPackagesToReinstall(audit: string, { changes }: PackageSet): readonly string[] {
  const names = listPackagesNeedingReinstall(audit);
  return changes.filter(({ name }) => names.includes(stripArchitecture(name))).map(({ name, to }) => `${name}=${to}`);
}

export async function startDpkgRepair(node: string, context: RunContext): Promise<void> {
  await startSystemdJob(getHostShell(context, node), upgradeRepairUnitName(context.state().run), dpkgConfigureArgv());
}

/**
 * Checks the `dpkg --configure -a` job. Returns `none` if it was never started, `over` if it has ended (successfully or not), and a "not
 * yet" result if it is still running or must be retried because dpkg was locked.
 */
export async function checkDpkgRepairJob(
  node: string,
  context: RunContext,
  shell: HostShell = getHostShell(context, node),
): Promise<'none' | 'over' | StepProbeResult> {
  const unit = upgradeRepairUnitName(context.state().run);
  const state = await readSystemdJobState(shell, unit);
  if (state.kind === 'absent') return 'none';
  if (state.kind === 'working') return buildJobStillRunningResult(unit, node);
  await saveAptJobLog(node, unit, context, 'repair');
  if (state.kind === 'succeeded' || state.failure.kind !== 'locked') return 'over';
  await removeSystemdJob(shell, unit, 'failed');
  return buildPackageLockRetryResult('dpkg', node, state.failure.by);
}

/**
 * Removes the finished systemd unit of a dpkg repair once the upgrade continues or ends, so that a later interruption triggers a new
 * repair.
 */
export async function removeDpkgRepairUnit(node: string, context: RunContext): Promise<void> {
  const shell = getHostShell(context, node);
  const unit = upgradeRepairUnitName(context.state().run);
  const { kind } = await readSystemdJobState(shell, unit);
  if (kind === 'succeeded' || kind === 'failed') await removeSystemdJob(shell, unit, kind);
}
