/** Judges a finished apt job by the state of the packages instead of its exit code, and passes its warnings on. */
import { auditQuery, installedQuery, type InstalledVersions } from '../../clients/dpkg.ts';
import { askNamed } from '../../clients/query.ts';
import { at, type Context } from '../../run/context.ts';
import { findBootWarnings, findFailedHook, type AptWarning } from './tools/apt-warnings.ts';

export async function reportBootWarnings(machine: string, log: string, context: Context): Promise<void> {
  for (const warning of findBootWarnings(log)) await warnOnce(machine, warning, context);
}

/**
 * apt exits with 100 if a hook fails after dpkg has done all its work. That is reported as a warning. Call this before the unit is
 * removed, so that the warning survives a crash.
 *
 * @param isDone tells from the installed packages whether the job has reached its goal.
 * @returns whether only a hook failed. It is false if the state of the packages cannot be read.
 */
export async function acceptHookFailure(
  machine: string,
  log: string,
  isDone: (installed: InstalledVersions) => boolean,
  context: Context,
): Promise<boolean> {
  const hook = findFailedHook(log);
  if (hook === undefined) return false;
  const { audit, installed } = await askNamed(at(context, machine), { audit: auditQuery, installed: installedQuery });
  if (!audit.known || audit.value !== '' || !installed.known || !isDone(installed.value)) return false;
  await warnOnce(machine, { what: `the packages were changed as planned, but an apt hook failed: ${hook}`, fix: hookFix }, context);
  return true;
}

export const hookFix = 'correct or remove that hook in /etc/apt/apt.conf.d';

/** A resumed step reads the same log again. */
async function warnOnce(machine: string, { what, fix }: AptWarning, context: Context): Promise<void> {
  if (context.state().warnings.some((warning) => warning.subject === machine && warning.what === what)) return;
  await context.record({ type: 'warned', subject: machine, what, next: `on ${machine}: ${fix}` });
}
