/** Installs an exporter's package without the packages that it recommends. apt runs as a systemd unit, so it survives a lost connection. */
import { aptInstallArgv, aptUpdateArgv } from '../../../clients/apt/apt-get.ts';
import { getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import {
  wasDpkgBusyDuringAudit,
  formatDpkgAudit,
  dpkgAuditQuery,
  formatDpkgRepairCommands,
  listHalfInstalledPackages,
  listPackagesNeedingReinstall,
} from '../../../clients/apt/dpkg.ts';
import { exporterPackageQuery } from '../clients/exporter-service.ts';
import { holdFilesQuery } from '../../../clients/linux/host.ts';
import { runQuery, runQueries } from '../../../clients/core/query.ts';
import { exporterUnitName, packageListRefreshUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { getExporterPackageName } from '../../../model/packages/exporter.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { propertiesByStepKind } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { assertMachineNotOnHold } from '../../debian/machine-hold.ts';
import { createAptRefreshHandler } from '../../debian/refresh-and-download.ts';
import { removeDpkgRepairUnit, checkDpkgRepairJob, startDpkgRepair } from '../../debian/dpkg-repair.ts';
import {
  removeSystemdJob,
  readSystemdJobState,
  buildPackageLockWaitResult,
  buildPackageLockRetryResult,
  startSystemdJob,
  buildJobStillRunningResult,
} from '../../debian/systemd-job.ts';
import { findExporterPortConflict } from '../exporter-state.ts';
import { resolveHostAndReadExporterState, resolveExporterHostShell, type ExporterWithHostShell } from './locate.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

const refreshListsHandler = createAptRefreshHandler();

export const refreshExporterPackageListsHandler: MachineStepHandler = {
  traits: propertiesByStepKind.refresh,
  run: async (step, _memo, context) =>
    startSystemdJob(
      (await resolveExporterHostShell(step, context)).hostShell,
      packageListRefreshUnitName(context.state().run),
      aptUpdateArgv(),
    ),
  probe: async (step, memo, context) => {
    const { id } = await resolveExporterHostShell(step, context);
    return refreshListsHandler.probe({ machine: id.on }, memo, context);
  },
  onTimeout: (step, evidence, advice) => refreshListsHandler.onTimeout({ machine: step.exporter?.on ?? step.machine }, evidence, advice),
};

export const installExporterHandler: MachineStepHandler = {
  traits: { ...propertiesByStepKind.upgrade, awaited: 'apt-get install to finish', usuallyS: 20 },
  remember: async (step, context) => {
    const { hostShell, id } = await assertExporterPortFree(step, context);
    const { hold_paths = context.runtime.config.hold_paths } = getPlannedSettings({ ...step, machine: id.on }, context);
    const { audit, hold } = await runQueries(hostShell, { audit: dpkgAuditQuery, hold: holdFilesQuery(hold_paths) });
    assertMachineNotOnHold(id.on, hold, context);
    return { whole: audit.known && audit.value === '' };
  },
  run: async (step, { whole }, context) => {
    const { hostShell, id } = await resolveExporterHostShell(step, context);
    const unit = exporterUnitName(id.kind, context.state().run);
    if ((await readSystemdJobState(hostShell, unit)).kind === 'working') return;
    const repair = await checkDpkgRepairJob(id.on, context);
    if (typeof repair === 'object') return;
    const audit = await runQuery(hostShell, dpkgAuditQuery);
    if (wasDpkgBusyDuringAudit(audit)) return;
    if (audit !== '' && repair === 'none') {
      if (!mayRepair(audit, id, whole === true, context)) throw createUnfinishedPackagesPause(id, audit);
      return startDpkgRepair(id.on, context);
    }
    await startSystemdJob(
      hostShell,
      unit,
      aptInstallArgv(getExporterPackageName(id.kind), listPackagesNeedingReinstall(audit).includes(getExporterPackageName(id.kind))),
    );
    if (repair === 'over') await removeDpkgRepairUnit(id.on, context);
  },
  probe: async (step, _memo, context) => {
    const { hostShell, id } = await resolveExporterHostShell(step, context);
    const unit = exporterUnitName(id.kind, context.state().run);
    const state = await readSystemdJobState(hostShell, unit);
    if (state.kind === 'working') return buildJobStillRunningResult(unit, id.on);
    if (state.kind === 'absent') {
      const repair = await checkDpkgRepairJob(id.on, context);
      if (typeof repair === 'object') return repair;
    }
    const packageState = await runQuery(hostShell, exporterPackageQuery(id.kind));
    if (state.kind === 'succeeded' || state.kind === 'failed') await removeSystemdJob(hostShell, unit, state.kind);
    if (packageState.status === 'whole')
      return { yes: true, ...(packageState.version === undefined ? {} : { detail: packageState.version }) };
    if (state.kind !== 'failed') {
      const audit = await runQuery(hostShell, dpkgAuditQuery);
      if (wasDpkgBusyDuringAudit(audit)) return buildPackageLockWaitResult('dpkg', id.on, 'another process');
      return {
        yes: false,
        evidence: packageState.status === 'half' ? 'the package is only partly installed' : 'the package is not installed',
        again: true,
      };
    }
    if (state.failure.kind === 'locked') return buildPackageLockRetryResult('dpkg', id.on, state.failure.by);
    if (state.killed || state.failure.kind === 'interrupted')
      return { yes: false, evidence: `apt-get was interrupted: ${state.cause}`, again: true };
    throw new PauseError('upgrade.failed', {
      headline: `${getExporterPackageName(id.kind)} could not be installed on ${id.on}`,
      evidence: state.cause,
      advice: rich`on ${id.on}: ${formatDpkgRepairCommands('')}; then: ${cmd`proxroll run --stage exporters`}`,
    });
  },
  onTimeout: createPauseOnTimeoutHandler(
    'upgrade.deadline',
    (node, inTime) => `the installation of ${node} did not finish${inTime}`,
    rich`check what apt is doing on that machine, then: ${cmd`proxroll run --stage exporters`}`,
  ),
};

/**
 * Returns whether proxroll may repair the partly installed packages. By default, proxroll repairs only packages that this installation step
 * left unfinished. With `repair_dpkg: always`, it repairs any package.
 */
function mayRepair(audit: string, { kind }: ExporterWithHostShell['id'], wasDpkgClean: boolean, { runtime }: RunContext): boolean {
  const { repair_dpkg: policy } = runtime.config;
  if (policy === 'always') return true;
  // The exporter's dependencies are not known here, so every library package is assumed to be a dependency.
  return (
    policy === 'own' &&
    wasDpkgClean &&
    listHalfInstalledPackages(audit).every((name) => name === getExporterPackageName(kind) || name.startsWith('lib'))
  );
}

function createUnfinishedPackagesPause({ on }: ExporterWithHostShell['id'], audit: string): PauseError {
  return new PauseError('upgrade.failed', {
    headline: `the exporter was not installed, because dpkg on ${on} has partially installed packages`,
    evidence: formatDpkgAudit(audit),
    advice: rich`on ${on}: ${formatDpkgRepairCommands(audit)}; then: ${cmd`proxroll run --stage exporters`}`,
  });
}

/** @throws PauseError if another program uses the exporter's port. */
export async function assertExporterPortFree(step: MachineStep, context: RunContext): ReturnType<typeof resolveHostAndReadExporterState> {
  const exporter = await resolveHostAndReadExporterState(step, context);
  const conflict = findExporterPortConflict(exporter.id, exporter.state);
  if (conflict === undefined) return exporter;
  throw new PauseError('check.blocked', {
    headline: `the port for ${step.machine} is already in use`,
    evidence: `it is used by ${conflict}`,
    advice: formatExporterPortConflictHint(exporter.id.kind),
  });
}

export function formatExporterPortConflictHint(kind: ExporterWithHostShell['id']['kind']): string {
  return `stop that program, or choose another port with exporters.${kind}.listen, such as 192.0.2.0/24:9200`;
}
