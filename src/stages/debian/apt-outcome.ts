/**
 * Reports the warnings of a finished apt job, and decides whether the job succeeded from the state of the packages instead of its exit
 * code.
 */
import { dpkgAuditQuery, installedPackagesQuery, type InstalledVersions } from '../../clients/apt/dpkg.ts';
import { runQueries } from '../../clients/core/query.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import { findBootWarnings, findFailedAptHook, type AptWarning } from './clients/apt-warnings.ts';
import { rich } from '../../model/text/rich-text.ts';

export async function reportBootWarnings(machine: string, log: string, context: RunContext): Promise<void> {
  for (const warning of findBootWarnings(log)) await warnOnce(machine, warning, context);
}

/**
 * Checks whether an apt job failed only because of a hook, and records a warning if so. apt exits with 100 when a hook fails, even if dpkg
 * has done all its work. Call this before removing the job's systemd unit, so that a crash cannot lose the warning.
 *
 * @param isDone Decides from the installed packages whether the job has reached its goal.
 * @returns Whether only a hook failed. This is false if the state of the packages cannot be read.
 */
export async function tolerateAptHookFailure(
  machine: string,
  log: string,
  isDone: (installed: InstalledVersions) => boolean,
  context: RunContext,
): Promise<boolean> {
  const hook = findFailedAptHook(log);
  if (hook === undefined) return false;
  const { audit, installed } = await runQueries(getHostShell(context, machine), {
    audit: dpkgAuditQuery,
    installed: installedPackagesQuery,
  });
  if (!audit.known || audit.value !== '' || !installed.known || !isDone(installed.value)) return false;
  await warnOnce(
    machine,
    { what: `the packages were changed as planned, but an apt hook failed: ${hook}`, fix: aptHookFailureAdvice },
    context,
  );
  return true;
}

export const aptHookFailureAdvice = 'correct or remove that hook in /etc/apt/apt.conf.d';

/** Records a warning unless the run already has the same warning. Duplicates can occur because a resumed step reads the same log again. */
async function warnOnce(machine: string, { what: headline, fix }: AptWarning, context: RunContext): Promise<void> {
  if (context.state().warnings.some((warning) => warning.subject === machine && warning.headline === headline)) return;
  await context.record({ type: 'warned', subject: machine, headline, advice: rich`on ${machine}: ${fix}` });
}
