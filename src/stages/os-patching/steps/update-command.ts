/**
 * This step runs the administrator's `update` command, or the recipe of each application that is due, after the package upgrade and before
 * the verification. Each runs once, as a job of its own, and none follows one that has failed.
 */
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { recordApplicationOutcome } from './application-outcomes.ts';
import { formatRecipeCall, isManaged } from '../applications/selection.ts';
import { describeOwnCommand, type PlannedApplication } from '../../../model/applications/application-record.ts';
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { runQueries, runQuery } from '../../../clients/core/query.ts';
import { holdFilesQuery } from '../../../clients/linux/host.ts';
import { getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import { saveProgramLog } from '../../../engine/stored-runs/program-logs.ts';
import { listApplicationOutcomes, listRemainingWorkNotes } from '../../../engine/turns/remaining-work.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepProbeResult } from '../../../engine/context/step-handler.ts';
import { unwrapQueryResultOrThrow, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import {
  hasChangedNothing,
  type UpdateCommandVerdict,
  temporaryFailureExitCode,
  asksForDebian13,
  hasSurvivedFailedCommand,
  judgeUpdateCommand,
} from '../../../gates/machine-health/update-command-result.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import type { InstalledVersion, RejectionBaseline } from '../../../model/rejected-versions/rejected-installs.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { formatMachineRetryCommand } from '../../../engine/turns/retry-command.ts';
import { planUpdateCommand } from '../../../model/plan/update-command.ts';
import { findRecipeCall } from '../../../model/recipes/update-setting.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { createShellCodeMask } from '../../../model/secrets/echoed-arguments.ts';
import { describeUrl, isShortened } from '../../../model/secrets/public-form.ts';
import { secretPlaceholder, type Redact } from '../../../model/secrets/redact.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { assertMachineNotOnHold } from '../../debian/machine-hold.ts';
import { readWithheldVersions } from '../../debian/pending-packages.ts';
import {
  describeRejectedInstalls,
  manualDowngradeAdvice,
  prepareInstallation,
  readRejectedInstalls,
} from '../../debian/rejected-installs.ts';
import { buildMachineLogFileName } from '../../debian/systemd-job.ts';
import {
  getJobFolder,
  maxDeadlineFactor,
  startUpdateJobCommand,
  updateJobsFolder,
  updateJobStateQuery,
  type EndedUpdateJob,
} from '../clients/update-job.ts';
import { osReleaseOrDefaultQuery } from '../clients/any-linux.ts';
import { isHomeAssistantOs } from '../machine/command-only.ts';
import { decideGuestRollback } from '../rollback/rollback-facts.ts';
import { defineMachineStep, getListRecordedBeforePatching } from '../machine/define-step.ts';
import { formatRunFileLocation } from '../../../model/run/run-files.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import { formatGuestReleaseCheck } from '../../../model/cluster/supported-upgrade.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import { readAptPins } from '../package-managers/apt/command-pins.ts';
import type { PackageManagerDriver } from '../package-managers/driver.ts';
import { packageManagerDrivers, findDriverByName } from '../package-managers/index.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import type { UpdateCommandResult } from '../../../model/run/update-command-result.ts';

export const runUpdateCommandHandler = defineMachineStep(
  {
    // The background job kills a command that has been idle for `deadlines.update`. This step waits longer, so that it can still read the
    // job's result.
    deadlineKeys: ['update', 'rejoin'],
    attempts: 'other',
    mustStayReachable: true,
    awaited: 'the update command to finish',
    usuallyS: 120,
    work: 'installing packages',
    runsDetached: true,
  },
  {
    remember: prepareUpdateCommand,
    run: startCurrentJob,
    probe: async (step, baseline, context) => {
      const { machine } = step;
      const index = getJobIndex(step, context);
      const query = updateJobStateQuery(context.state().run, getJobsFolder(baseline), createOutputMask(step, context), index);
      const job = await runQuery(getHostShell(context, machine), query);
      const alsoMs = (index + 1) * maxDeadlineFactor * minutesToMs(context.runtime.config.deadlines.update);
      const working = { yes: false, evidence: `the update command is still running on ${machine}`, alsoMs } as const;
      if (job.kind === 'working') return working;
      if (job.kind === 'blocked')
        throw new PauseError('check.blocked', {
          headline: `the update command of ${machine} was not started`,
          evidence: 'the update command of an earlier run is still running',
          advice: (retry) => rich`wait until it has finished or timed out, then: ${retry}`,
        });
      if (job.kind !== 'absent') return (await reportEndedJob(step, job, baseline, context)) ?? working;
      if (index > 0) {
        if (findUnchangedCommand(step, context) === undefined) return concludeApplications(step, context);
        await startCurrentJob(step, baseline, context);
        return working;
      }
      if (findUnchangedCommand(step, context) !== undefined)
        return { yes: false, evidence: 'the update command has not started', again: true, hadNoEffect: true, timeoutCode: 'check.blocked' };
      const change =
        usesRecipe(step, context) && step.updateCommand?.applications === undefined
          ? 'it was edited, or a new version of proxroll changed its recipe,'
          : 'it was changed or removed';
      const what = `the update command was not run, because ${change} after the plan was made`;
      await recordRemainingWork(machine, what, formatMachineRetryCommand(machine, context.state()), context);
      return endWith('not run');
    },
    pollMs: 2000,
    onTimeout: createPauseOnTimeoutHandler(
      'upgrade.deadline',
      (machine, inTime) => `the update command of ${machine} did not report success or failure${inTime}`,
      (_node, retry) => rich`check ${updateJobsFolder} on the machine, then: ${retry}`,
    ),
  },
);

type UpdateCommandMemo = RejectionBaseline & { readonly hasVolatileVar?: true };

/** Selects the first application without an outcome, or else the last one that has run. */
function getJobIndex({ machine, updateCommand }: MachineStep, context: RunContext): number {
  const outcomes = listApplicationOutcomes(machine, context.state());
  const isOver = outcomes.at(-1)?.result === 'failed' || outcomes.length === (updateCommand?.applications?.length ?? 1);
  return isOver ? outcomes.length - 1 : outcomes.length;
}

/** Returns `undefined` with `upgrade: command`, where the command updates the system. */
function findCurrentApplication(step: MachineStep, context: RunContext): PlannedApplication | undefined {
  const { updateCommand, isCommandOnly } = step;
  if (updateCommand === undefined || isCommandOnly === true) return undefined;
  return updateCommand.applications?.[getJobIndex(step, context)] ?? describeOwnCommand(updateCommand.sha256);
}

async function startCurrentJob(step: MachineStep, memo: UpdateCommandMemo, context: RunContext): Promise<void> {
  const command = findUnchangedCommand(step, context);
  if (command === undefined) return;
  const pins = await wrapQueryErrorAsStepNotStarted(readAptPins(step, context));
  const timeoutS = context.runtime.config.deadlines.update * 60;
  const comparedRoot = step.isCommandOnly === true ? undefined : '/';
  const job = { run: context.state().run, index: getJobIndex(step, context), command, timeoutS, pins, comparedRoot };
  await runCommandOrThrow(getHostShell(context, step.machine), startUpdateJobCommand(job, getJobsFolder(memo)));
}

/** @throws PauseError if the machine is on hold, or the list of rejections is damaged. */
async function prepareUpdateCommand(step: MachineStep, context: RunContext): Promise<UpdateCommandMemo> {
  if (step.packageManager !== 'other') return prepareInstallation(step.machine, findStepDriver(step)?.installedQuery, context);
  const { hold, system } = await runQueries(getHostShell(context, step.machine), {
    hold: holdFilesQuery(context.runtime.config.hold_paths),
    system: osReleaseOrDefaultQuery,
  });
  assertMachineNotOnHold(step.machine, hold, context);
  return isHomeAssistantOs(unwrapQueryResultOrThrow(system)) ? { hasVolatileVar: true } : {};
}

/** Home Assistant OS keeps `/var` in memory, and the job's files must survive a power cut, or the command would run twice. */
function getJobsFolder({ hasVolatileVar }: UpdateCommandMemo): string {
  return hasVolatileVar === true ? '/mnt/data/proxroll-update' : updateJobsFolder;
}

function findStepDriver({ packageManager = 'apt' }: MachineStep): PackageManagerDriver | undefined {
  return findDriverByName(packageManager);
}

/** Only apt takes pins, and a command can get around them, for example by naming a version or through `sudo`. */
async function readRejectedInstallsOfCommand(
  step: MachineStep,
  baseline: RejectionBaseline,
  context: RunContext,
): Promise<readonly InstalledVersion[]> {
  if (baseline.rejections === undefined) return [];
  const shell = getHostShell(context, step.machine);
  const pins = unwrapQueryResultOrThrow(
    await readWithheldVersions(findMachinePlan(step.machine, context.state())?.set ?? emptyPackageSet, shell),
  );
  return readRejectedInstalls({ shell, pins, installedQuery: findStepDriver(step)?.installedQuery }, [baseline]);
}

/** Returns the configured command if it is still the one in the plan. The configuration or a recipe may change during a pause. */
function findUnchangedCommand(step: MachineStep, context: RunContext): string | undefined {
  const settings = getPlannedSettings(step, context);
  const application = step.updateCommand?.applications?.[getJobIndex(step, context)];
  if (application !== undefined) return isManaged(application, settings) ? formatRecipeCall(application) : undefined;
  const { update } = settings;
  return update !== undefined && planUpdateCommand(update).sha256 === step.updateCommand?.sha256 ? update : undefined;
}

/** If the command or a check's query was edited during the run, its secrets are no longer known, so none of the output can be shown. */
function createOutputMask(step: MachineStep, context: RunContext): Redact {
  const withhold = (edited: string) => () => `not shown, because ${edited} has been edited; it is below ${updateJobsFolder} on the machine`;
  const command = findUnchangedCommand(step, context);
  if (command === undefined && isShortened(step.updateCommand?.summary ?? '')) return withhold('the command');
  const { checks } = getPlannedSettings(step, context);
  const passed = getListRecordedBeforePatching(step, 'answers', context) ?? [];
  const isQueryLost = passed.some((name) => isShortened(name) && !checks.map(describeUrl).includes(name));
  return isQueryLost ? withhold('a check') : createShellCodeMask(command ?? '', checks);
}

function usesRecipe(step: MachineStep, context: RunContext): boolean {
  const { update } = getPlannedSettings(step, context);
  return step.updateCommand?.applications !== undefined || (update !== undefined && findRecipeCall(update) !== undefined);
}

/**
 * Saves the output of the finished `update` command in the run's folder, and converts the command's result to the step's result.
 *
 * A command that has installed a rejected version has failed, whatever its exit code.
 *
 * A guest that can be rolled back goes on to its restart and verification after a failure, because only those show whether a rollback is
 * worth the loss of its package updates and data. Any other machine is left as it is, because a restart could take its application down. But
 * a command may fail for months, so a machine that has survived the failure before goes on too, and gets its fixes into use.
 *
 * @returns `undefined` if another application follows.
 * @throws PauseError if the command failed, and the turn cannot go on.
 */
async function reportEndedJob(
  step: MachineStep,
  job: EndedUpdateJob,
  baseline: UpdateCommandMemo,
  context: RunContext,
): Promise<StepProbeResult | undefined> {
  const { machine } = step;
  const [index, application] = [getJobIndex(step, context), findCurrentApplication(step, context)];
  const logFile = buildMachineLogFileName('update', index === 0 ? machine : `${machine} ${index + 1}`);
  await saveProgramLog(logFile, job.output.map((line) => `${line}\n`).join(''), context);
  const verdict = judgeUpdateCommand(job, findUnchangedCommand(step, context));
  const output = summarizeOutput(job.output);
  const unmasked = job.output.some((line) => line.includes(secretPlaceholder))
    ? ` (unmasked, for root: ${getJobFolder(context.state().run, getJobsFolder(baseline), index)}/log on the machine)`
    : '';
  const log = `${formatRunFileLocation(context.state(), logFile)}${unmasked}`;
  const rejected = await readRejectedInstallsOfCommand(step, baseline, context);
  const canRollBack = decideGuestRollback(step, context, { isCausedByUpgrade: true }).allowed;
  const needsDebian13 = step.guest !== undefined && asksForDebian13(job.output);
  const words = `${needsDebian13 ? 'it needs Debian 13: ' : ''}${listLastLines(job.output).join(' / ') || ('why' in verdict ? verdict.why : '')}`;
  const judged: UpdateCommandVerdict = rejected.length === 0 ? verdict : { kind: 'failed', why: '' };
  const outcome =
    application &&
    (listApplicationOutcomes(machine, context.state())[index] ??
      (await recordApplicationOutcome(step, { application, job, verdict: judged, words, canRollBack }, context)));
  if (rejected.length > 0) {
    const causes = [`it installed ${describeRejectedInstalls(rejected)}`, ...('why' in verdict ? [verdict.why] : []), output];
    return reportFailure(step, causes.join('; '), `see ${log}; ${manualDowngradeAdvice}`, canRollBack, context);
  }
  // A recipe has been removed from the machine, so only another run can repeat it.
  // Only a run that names the machine repeats an application's failed update.
  const isNamed = step.updateCommand?.applications !== undefined && step.guest !== undefined;
  const retry = isNamed ? cmd`proxroll run ${step.guest.vmid}` : formatMachineRetryCommand(machine, context.state());
  const advice = usesRecipe(step, context) ? rich`see ${log} and fix the cause, then: ${retry}` : `see ${log}, and run the command by hand`;
  if (verdict.kind === 'failed' || outcome?.result === 'failed') {
    const isUntouched = outcome !== undefined && hasChangedNothing(verdict, job);
    const goesOn = canRollBack || isUntouched || (job.kind !== 'interrupted' && (await isKnownHarmlessFailure(step, context)));
    const stopped = outcome?.stoppedServices === undefined ? [] : [`it left ${formatShortList(outcome.stoppedServices)} down`];
    const name = application === undefined || application.kind === 'command' ? [] : [`application ${application.name}`];
    return reportFailure(
      step,
      [...name, ...(verdict.kind === 'failed' ? [verdict.why] : []), ...stopped, output].join('; '),
      advice,
      goesOn,
      context,
    );
  }
  const remedy =
    step.guest !== undefined && needsDebian13
      ? rich`it needs Debian 13; to prepare that upgrade: ${formatGuestReleaseCheck(step.guest.vmid)}`
      : job.kind === 'exited' && job.exitCode === temporaryFailureExitCode
        ? rich`later runs try again; to find the cause, ${advice}`
        : advice;
  const refusal = 'why' in verdict ? `the update command skipped its update (${verdict.why}; ${output})` : undefined;
  // A refusal is no fault of the machine. The daily check reports one that lasts, so only a run outside the schedules warns.
  if (refusal !== undefined && (outcome === undefined || verdict.kind === 'partial'))
    await recordRemainingWork(machine, refusal, remedy, context);
  else if (
    refusal !== undefined &&
    context.state().schedule === undefined &&
    !context.state().warnings.some((one) => one.subject === machine && one.headline === refusal)
  )
    await context.record({ type: 'warned', subject: machine, headline: refusal, advice: remedy });
  if (step.updateCommand?.applications !== undefined)
    return getJobIndex(step, context) > index ? undefined : concludeApplications(step, context);
  if (verdict.kind === 'ran') return { yes: true, detail: `exit code 0; ${output}` };
  return endWith(verdict.kind);
}

function concludeApplications({ machine }: MachineStep, context: RunContext): StepProbeResult {
  const results = listApplicationOutcomes(machine, context.state()).map(({ result }) => result);
  return results.includes('updated') ? { yes: true } : endWith(results.includes('unchanged') ? 'unchanged' : 'declined');
}

/** A machine with half-installed packages may not boot. */
async function isKnownHarmlessFailure({ machine, packageManager = 'apt' }: MachineStep, context: RunContext): Promise<boolean> {
  if (!hasSurvivedFailedCommand(await readRecordBeforeRun(machine, context))) return false;
  // If the command is what upgrades the system, nothing shows that it has not stopped halfway.
  if (packageManager === 'other') return false;
  return (await packageManagerDrivers[packageManager].hasHalfInstalledPackages?.(getHostShell(context, machine))) !== true;
}

async function reportFailure(
  { machine }: MachineStep,
  evidence: string,
  advice: RichText,
  goesOn: boolean,
  context: RunContext,
): Promise<StepProbeResult> {
  if (!goesOn) throw new PauseError('upgrade.failed', { headline: `the update command of ${machine} failed`, evidence, advice });
  await recordRemainingWork(machine, `the update command failed (${evidence})`, advice, context);
  return endWith('failed');
}

function endWith(commandResult: UpdateCommandResult): StepProbeResult {
  return { yes: true, detail: commandResult, commandResult };
}

const summaryLines = 3;
const maxSummaryLineLength = 150;

/** A recipe may end with a summary, which the updater's other lines would only obscure. */
function listLastLines(lines: readonly string[]): readonly string[] {
  return lines
    .slice(lines.lastIndexOf('summary:') + 1)
    .slice(-summaryLines)
    .map((line) => toSingleLine(line, maxSummaryLineLength));
}

function summarizeOutput(lines: readonly string[]): string {
  const last = listLastLines(lines);
  return last.length === 0 ? 'no output' : `last output: ${last.join(' / ')}`;
}

/**
 * Records a warning about work that was left undone on a machine. A resumed run checks the step again, so nothing is recorded if the
 * journal already has such a warning for the machine.
 */
async function recordRemainingWork(subject: string, headline: string, advice: RichText, context: RunContext): Promise<void> {
  if (listRemainingWorkNotes(subject, context.state()).length > 0) return;
  await context.record({ type: 'warned', subject, headline, advice, isRemainingWork: true });
}
