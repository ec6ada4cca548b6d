/** Verifies that an upgrade has installed the planned packages and left dpkg in a clean state. */
import { heldPackagesQuery } from '../../clients/apt/apt-get.ts';
import {
  wasDpkgBusyDuringAudit,
  listPackagesInDpkgAudit,
  formatDpkgAudit,
  dpkgAuditQuery,
  installedPackagesQuery,
  unmergedConffilesQuery,
  formatDpkgRepairCommands,
  listHalfInstalledPackages,
  type InstalledVersions,
} from '../../clients/apt/dpkg.ts';
import { bootIdQuery } from '../../clients/linux/host.ts';
import { optionalQuery, runQuery, runQueries } from '../../clients/core/query.ts';
import { pluralize } from '../../model/text/format.ts';
import { stripArchitecture, isPackageChangePending, type PackageChange, type PackageSet } from '../../model/packages/package-set.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { UpgradeStep } from '../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../engine/context/step-handler.ts';
import { mayRepairDpkg } from './dpkg-repair.ts';
import { buildPackageLockWaitResult } from './systemd-job.ts';
import { readRejections } from '../../clients/proxmox/cluster/rejections.ts';
import { posixQuoteAll } from '../../model/text/posix-quote.ts';
import { upgradeUnitName } from '../../clients/linux/systemd/unit-names.ts';
import { removeSystemdJob } from './systemd-job.ts';
import { readWantedPackages } from './pending-packages.ts';
import { reportRejectedInstalls } from './rejected-installs.ts';
import type { RejectionBaseline } from '../../model/rejected-versions/rejected-installs.ts';
import { getRejectionScope } from '../../model/rejected-versions/rejection.ts';
import { updateWithheldVersions } from '../../model/packages/withheld.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';

/** The machine's state before the upgrade, which is stored in the journal. */
export interface BeforeUpgrade extends RejectionBaseline {
  readonly [key: string]: string | boolean | readonly string[];
  /**
   * The node's boot ID when it was drained. If the ID changes, the node has rebooted and may be running guests again.
   */
  readonly bootId?: string;
  /** Whether dpkg was healthy before the upgrade. If so, any unfinished packages were caused by this upgrade. */
  readonly whole: boolean;
  readonly keptConffiles: readonly string[];
}

export type UpgradeTarget = Pick<UpgradeStep, 'id' | 'machine' | 'why' | 'set' | 'wholeBefore'>;

export function formatInterruptionAdvice(node: string): RichText {
  return rich`find the cause and repair dpkg on ${node}: ${formatDpkgRepairCommands('')}; then`;
}

/** The upgrade is done if no package is unfinished and every package has at least its planned version. */
export async function verifyUpgrade(
  step: UpgradeTarget,
  remembered: BeforeUpgrade,
  context: RunContext,
  unit: 'absent' | 'repaired' | 'succeeded',
): Promise<StepProbeResult> {
  const { machine } = step;
  const shell = getHostShell(context, machine);
  const [{ audit, installed, kept }, rejections] = await Promise.all([
    runQueries(shell, { audit: dpkgAuditQuery, installed: installedPackagesQuery, kept: optionalQuery(unmergedConffilesQuery) }),
    readRejections(shell.shell),
  ]);
  if (!audit.known) return { yes: false, evidence: audit.why };
  if (!installed.known) return { yes: false, evidence: installed.why };
  if (wasDpkgBusyDuringAudit(audit.value))
    return buildPackageLockWaitResult(
      'dpkg',
      machine,
      `another process that is working on ${listPackagesInDpkgAudit(audit.value).join(', ')}`,
    );
  const wanted = await readWantedPackages(step.set, installed.value, rejections, shell, context.runtime.ports.store);
  if (!wanted.known) return { yes: false, evidence: wanted.why };
  const set = wanted.value;
  const missing = set.changes.filter((change) => isPackageChangePending(change, installed.value));
  if (audit.value === '' && missing.length === 0) {
    if (!rejections.known && rejections.isDamaged !== true) return { yes: false, evidence: rejections.why };
    // A list that was damaged meanwhile must not hold up a machine that is already upgraded.
    const pins = rejections.known ? updateWithheldVersions(step.set, getRejectionScope(shell.host), rejections.value) : set.pins;
    await reportRejectedInstalls({ ...step, set }, { pins }, remembered, context);
    await warnAboutKeptConffiles(machine, remembered, kept, context);
    return buildUpgradeSuccess(step.set, set);
  }
  const evidence = audit.value === '' ? formatMissingPackages(missing, installed.value) : formatDpkgAudit(audit.value);
  if (unit !== 'succeeded' && audit.value === '')
    assertNotRebooted(
      machine,
      remembered.bootId,
      await runQuery(getHostShell(context, machine), bootIdQuery),
      `${missing.length} of ${pluralize(set.changes.length, 'package')} not installed`,
    );
  if (unit !== 'succeeded' && audit.value !== '' && mayRepairDpkg(step, remembered, audit.value, context.runtime.config.repair_dpkg)) {
    const interrupted = listHalfInstalledPackages(audit.value).join(', ') || 'its triggers';
    return {
      yes: false,
      evidence: `dpkg on ${machine} was interrupted while processing ${interrupted}${unit === 'repaired' ? '; apt will finish the rest' : ''}`,
      advice: formatInterruptionAdvice(machine),
      again: true,
    };
  }
  // If none of the planned packages is installed, the upgrade never began. The next attempt reports any unfinished packages.
  const hadNoEffect = audit.value === '' && missing.length === set.changes.length;
  if (unit !== 'succeeded' && (audit.value === '' || missing.length === set.changes.length))
    return { yes: false, evidence, again: true, hadNoEffect };
  const held = await listHeldPackages(missing, machine, context);
  // A finished job would keep the resumed step from running apt again.
  if (unit === 'succeeded' && missing.length > 0) await removeSystemdJob(shell, upgradeUnitName(context.state().run), 'succeeded');
  // The next attempt installs what is missing. An upgrade by hand would also install the rejected versions and the kernels that wait.
  const fixes = [
    ...(held.length === 0 ? [] : [cmd`apt-mark unhold ${posixQuoteAll(held)}`]),
    ...(audit.value === '' ? [] : [formatDpkgRepairCommands(audit.value)]),
  ];
  const repair = fixes.length === 0 ? rich`${cmd`apt-get -s dist-upgrade`}, to see what keeps these packages back` : joinText(fixes, '; ');
  const alternative = held.length === 0 ? '' : rich`; or, to keep the hold: ${cmd`proxroll cancel`}`;
  throw new PauseError('upgrade.incomplete', {
    headline:
      unit !== 'succeeded'
        ? `the upgrade of ${machine} was interrupted`
        : `the upgrade of ${machine} finished, but the installed packages do not match the plan`,
    evidence,
    advice: (retry) => rich`on ${machine}: ${repair}; then: ${retry}${alternative}`,
  });
}

/** Reports a finished upgrade. If it differs from its plan, the journal gets the real set, so that no report claims a rejected fix. */
export function buildUpgradeSuccess(planned: PackageSet, installed: PackageSet): StepProbeResult {
  const count = pluralize(installed.changes.length, 'package');
  return installed === planned
    ? { yes: true, detail: count }
    : { yes: true, detail: `${count}; a planned version was rejected meanwhile`, installed };
}

export function isApplied({ changes, removals }: PackageSet, installed: InstalledVersions): boolean {
  return (
    !changes.some((change) => isPackageChangePending(change, installed)) &&
    removals.every((name) => installed[stripArchitecture(name)] === undefined)
  );
}

function formatMissingPackages(missing: readonly PackageChange[], installed: InstalledVersions): string {
  const listed = missing
    .slice(0, 3)
    .map(({ name, to }) => `${name} is ${installed[stripArchitecture(name)] ?? 'not installed'}, not ${to}`)
    .join('; ');
  return missing.length > 3 ? `${listed}; and ${missing.length - 3} more` : listed;
}

/** Warns about modified configuration files that dpkg kept although the package ships a new version. */
async function warnAboutKeptConffiles(
  node: string,
  { keptConffiles }: BeforeUpgrade,
  now: QueryResult<readonly string[]>,
  context: RunContext,
): Promise<void> {
  if (!now.known) return;
  const before = Array.isArray(keptConffiles) ? keptConffiles : now.value;
  const files = now.value.filter((file) => !before.includes(file)).map((file) => file.replace(/ [\d.]+$/, ''));
  if (files.length === 0) return;
  await context.record({
    type: 'warned',
    subject: node,
    headline: `kept ${pluralize(files.length, 'configuration file')} with local changes and saved the package's new version alongside: ${files.join(', ')}`,
    isPredicate: true,
    advice: `compare the versions on ${node}, merge any changes you want and delete the extra copy`,
  });
}

/**
 * Checks that the node has not rebooted since it was drained. After a reboot the node may no longer be empty, because stopped guests start
 * at boot, some of them after a delay.
 *
 * @throws PauseError if the node has rebooted.
 */
export function assertNotRebooted(node: string, expectedBootId: string | undefined, bootId: string, missing: string): void {
  if (expectedBootId === undefined || bootId === expectedBootId) return;
  throw new PauseError('upgrade.incomplete', {
    headline: `${node} rebooted before its upgrade finished`,
    evidence: `its boot ID has changed; ${missing}`,
    advice: (retry) =>
      rich`find out why ${node} went down, then: ${retry}; any guests that started at boot will be evacuated again before the upgrade continues`,
  });
}

async function listHeldPackages(missing: readonly PackageChange[], node: string, context: RunContext): Promise<readonly string[]> {
  const { holds } = await runQueries(getHostShell(context, node), { holds: heldPackagesQuery });
  return holds.known ? missing.map((change) => stripArchitecture(change.name)).filter((name) => holds.value.includes(name)) : [];
}
