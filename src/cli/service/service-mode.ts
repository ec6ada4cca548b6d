/** Implements `run --service`, which executes the run in this process and logs each event with a journald priority. */
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import { pluralize } from '../../model/text/format.ts';
import { hasSchedule } from '../../config/schedules.ts';
import type { OperatorTrigger, RunTrigger } from '../../gates/admission/admission.ts';
import { isBlockingFinding } from '../../model/run/finding.ts';
import { formatHoldStatus } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { describeEmptyPlan, isSkippedAsUpToDate, type Plan } from '../../model/plan/plan.ts';
import { formatScheduledRunWaitMessage } from '../../report/status/last-start.ts';
import { formatSystemdStatusLine, formatRunStatus, formatSystemdOutcome } from '../../report/status/status.ts';
import { addJournaldPriority, formatRunLogLines, type RunLogLevel, formatFindingLogLines } from '../../logging/run-log.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { CliActions, RunCommandOutcome } from '../interfaces.ts';
import { Exit, type ExitCode } from '../errors/exit-codes.ts';
import { getOutcomeExitCode } from '../output/run-outcome.ts';
import type { CliSession } from '../session.ts';
import { findDrainedNode, isPausedForMaintenance } from '../../engine/journal/drained-node.ts';
import { describePauseWaitCondition } from '../../model/run/pause.ts';
import { describeRunningWork, describeSilentServiceWork, ProgressReporter } from '../output/progress.ts';

/**
 * Executes the run as `proxroll.service`.
 *
 * @param operator - The run options from the command line. They are ignored if the timer started the service.
 */
export async function runAsSystemdService(session: CliSession, nodes: readonly string[], operator: OperatorTrigger): Promise<ExitCode> {
  if (await isStartForMissedTime(session)) {
    const text = 'nothing was started: the timer fired for a time before it was turned on or changed; to start a run now: proxroll run';
    session.print(addJournaldPriority({ level: 'info', text }));
    return Exit.ok;
  }
  const progress = new ProgressReporter(session.environment, (text) => session.print(addJournaldPriority({ level: 'info', text })));
  const actions = await progress.during('checking this node', () => session.connect());
  await convertOldFiles(session);
  try {
    return await executeAndLog(session, actions, nodes, operator, progress);
  } finally {
    progress.set(undefined);
    await logWaitingSchedules(session, actions);
  }
}

/** A failure stops no run, because the files are also converted as they are read. */
async function convertOldFiles(session: CliSession): Promise<void> {
  try {
    const files = (await session.environment.upgradeInstallation?.(session.globals)) ?? [];
    const text = `converted ${pluralize(files.length, 'file')} after the upgrade; the originals are in /var/lib/proxroll/before-upgrade`;
    if (files.length > 0) session.print(addJournaldPriority({ level: 'info', text }));
  } catch (error) {
    const text = `the files from before the upgrade could not all be converted, so the next run tries again: ${(error as Error).message}`;
    session.print(addJournaldPriority({ level: 'warning', text }));
  }
}

/** If systemd cannot say, the start counts as a scheduled one. Otherwise a broken bus would end all scheduled runs. */
async function isStartForMissedTime(session: CliSession): Promise<boolean> {
  const { environment } = session;
  const timer = environment.startedByTimer === false ? undefined : await environment.openTimer?.();
  try {
    return (await timer?.isStartForMissedTime()) ?? false;
  } catch (error) {
    const text = `it is unknown whether the timer fired on time, so its start counts as scheduled: ${(error as Error).message}`;
    session.print(addJournaldPriority({ level: 'warning', text }));
    return false;
  }
}

/** A failure here must not hide the outcome of the run. The next start by the timer finds the same queue. */
async function logWaitingSchedules(session: CliSession, actions: CliActions): Promise<void> {
  try {
    const loaded = await session.environment.readConfig(session.globals);
    const waiting = await actions.requestNextScheduleTurn('config' in loaded ? loaded.config : undefined);
    if (waiting.length > 0)
      session.print(addJournaldPriority({ level: 'info', text: `schedules that are waiting: ${waiting.join(', ')}` }));
  } catch (error) {
    const text = `the next schedule could not be started (${String(error)}); for the waiting schedules: proxroll status`;
    session.print(addJournaldPriority({ level: 'err', text }));
  }
}

/** Saving new times restarts the timer, so the `systemctl restart` that follows looks like its start. That must not make a schedule due. */
async function chooseTrigger(session: CliSession, operator: OperatorTrigger): Promise<RunTrigger> {
  const { startedByTimer } = session.environment;
  if (startedByTimer === false) return operator;
  return startedByTimer === 'possibly' && hasSchedule(await session.config()) ? { kind: 'timer', isDirectStart: true } : { kind: 'timer' };
}

async function executeAndLog(
  session: CliSession,
  actions: CliActions,
  nodes: readonly string[],
  operator: OperatorTrigger,
  progress: ProgressReporter,
): Promise<ExitCode> {
  const write = (level: RunLogLevel, text: string) => session.print(addJournaldPriority({ level, text }));
  actions.setServiceStatus('inspecting Proxmox VE');
  progress.set(describeSilentServiceWork(undefined));
  let summary: string | undefined;
  const outcome = await actions.startOrResume({
    nodes,
    targets: session.globals.targets,
    schedule: session.globals.schedule,
    trigger: await chooseTrigger(session, operator),
    dryRun: false,
    onWait: (findings, remainingMs) => {
      const text = formatScheduledRunWaitMessage(findings, remainingMs);
      write('warning', text);
      progress.set(undefined);
      actions.setServiceStatus(text);
    },
    onFindings: (findings) =>
      formatFindingLogLines(findings.filter(({ severity }) => severity !== 'info')).forEach(({ level, text }) => write(level, text)),
    onEvent: (entry, state) => {
      const lines = formatRunLogLines(entry.event, state, session.globals.debug);
      for (const { level, text } of lines) write(level, text);
      if (summary === undefined || state.plan === undefined || !entry.event.type.startsWith('step.')) summary = formatSystemdOutcome(state);
      actions.setServiceStatus(formatSystemdStatusLine(state, summary));
      const silentWork = describeSilentServiceWork(state);
      if (silentWork === undefined) progress.remind(describeRunningWork(state), lines.length > 0);
      else progress.set(silentWork);
    },
    onReport: (written) =>
      written.kind === 'written'
        ? write('info', `report written: /var/lib/proxroll/${written.path}; view it as text with: proxroll report`)
        : write('warning', `the report could not be written (${written.why}); generate it again with: proxroll report`),
  });
  const finalMessage = buildFinalLogMessage(outcome);
  finalMessage.text.split('\n').forEach((line) => (line.trim() === '' ? undefined : write(finalMessage.level, line)));
  actions.setServiceStatus(
    'state' in outcome && outcome.kind !== 'leaving' ? formatSystemdStatusLine(outcome.state) : (finalMessage.text.split('\n')[0] ?? ''),
  );
  const closingWork = 'state' in outcome ? describeSilentServiceWork(outcome.state) : undefined;
  await progress.during(closingWork ?? 'sending notifications', () => actions.flushListeners());
  // If the run was cancelled while its pause notification was being sent, the service continues in order to carry out the cancellation.
  if (outcome.kind === 'paused' && (await actions.isCancelled()))
    return executeAndLog(session, await session.connect(), nodes, operator, progress);
  // A pause that the operator requested must not mark the unit as failed.
  const code = outcome.kind === 'paused' ? outcome.state.paused?.code : undefined;
  const exit = code === 'asked' || code === 'node.drained' ? Exit.ok : getOutcomeExitCode(outcome);
  if (exit !== Exit.ok) write('info', formatExitCodeNote(exit, outcome));
  return exit;
}

/** `proxroll.service` calls this after its main process was killed. An invalid configuration must not keep the kill from being counted. */
export async function handleKilledService(session: CliSession, signal: string): Promise<void> {
  const actions = await session.connectForControl();
  await actions.reportKilledService(signal, (entry, state) => {
    for (const line of formatRunLogLines(entry.event, state, session.globals.debug)) session.print(addJournaldPriority(line));
  });
}

/**
 * Formats a log line that explains proxroll's exit code. The line is needed because systemd logs its own misleading name for the code, such
 * as `status=4/NOPERMISSION`.
 */
function formatExitCodeNote(exit: ExitCode, outcome: RunCommandOutcome): string {
  const codeName = Object.entries(Exit).find(([, code]) => code === exit)?.[0] ?? '';
  const drained = 'state' in outcome && isPausedForMaintenance(outcome.state) ? findDrainedNode(outcome.state) : undefined;
  const meaning = drained === undefined ? `"${codeName}"` : `that ${drained.node} is drained`;
  return `exit code ${exit} means ${meaning}; ignore the generic name that systemd shows for this exit code`;
}

function buildFinalLogMessage(outcome: RunCommandOutcome): { readonly level: RunLogLevel; readonly text: string } {
  switch (outcome.kind) {
    case 'finished':
    case 'paused':
      // The reason for a pause has already been logged as an error, so the summary is only informational.
      return { level: 'info', text: formatRunSummary(outcome.state) };
    case 'abandoned':
      return { level: outcome.state.temporaryChanges.length === 0 ? 'info' : 'err', text: formatRunSummary(outcome.state) };
    case 'leaving':
      return { level: 'info', text: `${outcome.state.node} is rebooting; the run continues when it is back` };
    case 'nothing-to-do':
      return { level: 'info', text: `${describeEmptyPlan(outcome.plan)}: ${formatSkippedMachines(outcome.plan)}` };
    case 'blocked':
      return {
        level: 'err',
        text: `nothing was started: ${pluralize(outcome.findings.filter(isBlockingFinding).length, 'problem')} found; see above, or run: proxroll check${formatScheduleOption(outcome.schedule)}`,
      };
    case 'busy':
      return { level: 'err', text: `nothing was started: ${outcome.holder} holds the cluster lock` };
    case 'held':
      return { level: 'warning', text: String(formatHoldStatus(outcome.hold)) };
    case 'needs-operator': {
      const { run, paused } = outcome.state;
      const { node } = findDrainedNode(outcome.state) ?? {};
      if (node !== undefined)
        return {
          level: 'warning',
          text: `nothing was started: ${node} is drained for manual maintenance; when the work is done: proxroll undrain ${node}`,
        };
      return {
        level: 'err',
        text: `nothing was started by the timer: run ${run} is waiting for ${paused === undefined ? 'you' : describePauseWaitCondition(paused.code)} (${paused?.headline ?? 'reason unknown'}); to continue it: proxroll resume; to cancel it: proxroll cancel`,
      };
    }
    case 'wait-cancelled':
      return { level: 'warning', text: 'nothing was started: the scheduled run was cancelled while it was waiting to start' };
    case 'not-due':
      return {
        level: 'info',
        text: `nothing was started: ${outcome.heldSchedule === undefined ? 'no schedule is due' : `schedule ${outcome.heldSchedule} is on hold`}; to patch now: proxroll run${formatScheduleOption(outcome.heldSchedule)}`,
      };
    case 'dry-run':
      return { level: 'info', text: `this was a dry run, so the following was not executed: ${outcome.refused}` };
    default:
      return outcome satisfies never;
  }
}

function formatSkippedMachines({ skippedMachines }: Plan): string {
  const withPendingWork = skippedMachines.filter((skipped) => !isSkippedAsUpToDate(skipped));
  return withPendingWork.length === 0
    ? 'no selected machine has pending updates'
    : withPendingWork.map(({ subject, why }) => `${subject}: ${why}`).join('; ');
}

function formatRunSummary(state: RunState): string {
  return formatRunStatus(state, state.lastAtMs, { width: 120, colour: false });
}
