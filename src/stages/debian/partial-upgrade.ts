/** Reads which packages an upgrade has installed before it failed or was given up. */
import { dpkgAuditQuery, installedPackagesQuery, listHalfInstalledPackages, wasDpkgBusyDuringAudit } from '../../clients/apt/dpkg.ts';
import { runQuery } from '../../clients/core/query.ts';
import { upgradeUnitName } from '../../clients/linux/systemd/unit-names.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import { isPackageChangePending, stripArchitecture, type PackageSet } from '../../model/packages/package-set.ts';
import type { PartialStepResult } from '../../model/run/event.ts';
import { readSystemdJobState } from './systemd-job.ts';
import { withAddedPackages } from '../../engine/turns/machine-changes.ts';

/**
 * Returns `undefined` while the upgrade is still running. An unconfigured package is listed too, because its new files are in place.
 *
 * @throws ShellError, CommandFailedError
 */
export async function readPartialAptUpgrade(
  machine: string,
  planned: PackageSet,
  context: RunContext,
): Promise<PartialStepResult | undefined> {
  const set = withAddedPackages(planned, machine, context.state());
  const shell = getHostShell(context, machine);
  if ((await readSystemdJobState(shell, upgradeUnitName(context.state().run))).kind === 'working') return undefined;
  const [audit, versions] = await Promise.all([runQuery(shell, dpkgAuditQuery), runQuery(shell, installedPackagesQuery)]);
  if (wasDpkgBusyDuringAudit(audit)) return undefined;
  const changes = set.changes.filter((change) => !isPackageChangePending(change, versions));
  const removals = set.removals.filter((name) => versions[stripArchitecture(name)] === undefined);
  if (audit === '' && changes.length + removals.length === 0) return { effect: 'none' };
  const unfinished = new Set(listHalfInstalledPackages(audit).map(stripArchitecture));
  const unconfigured = changes.flatMap(({ name }) => (unfinished.has(stripArchitecture(name)) ? name : []));
  return { effect: 'partial', installed: { ...set, changes, removals }, ...(unconfigured.length === 0 ? {} : { unconfigured }) };
}
