/**
 * Runs the "before" and "after" commands of the hooks for a node, guest or machine, or for the whole run, and acts on their exit codes. The
 * "after" command is recorded in the journal before the "before" command starts, and stays there until it has succeeded.
 *
 * Hooks are journal events, not steps. Plans and journals hold only a command's public form, so what runs comes from the configuration.
 */
import { getUnmaskedHookLog } from '../../clients/linux/systemd/hook-unit.ts';
import { runQuery } from '../../clients/core/query.ts';
import { resolvedPathQuery } from '../../clients/linux/namei.ts';
import type { HookConfig } from '../../config/sections/hooks.ts';
import {
  doesFailedHookBlockDisruption,
  doesHookApply,
  findHookProgramProblem,
  hasHookConsented,
  judgeHookResult,
} from '../../gates/run-control/hooks.ts';
import type { DisruptionOutcome } from '../../model/run/disruption.ts';
import {
  countResumedPauses,
  describeHookResult,
  formatHookTitle,
  summarizeHookOutput,
  type HookCall,
  type HookCompletion,
  type HookPhase,
  type HookSubject,
} from '../../model/hooks/hook.ts';
import { isHookCommandMasked } from '../../model/hooks/hook-secrets.ts';
import { PauseError } from '../../model/run/pause.ts';
import { getTemporaryChangeId, type PendingAfterHook } from '../../model/run/temporary-change.ts';
import { formatDuration } from '../../model/text/format.ts';
import { ProcessStoppedError, throwIfPauseOrCancelRequested } from '../requests/control-requests.ts';
import { getLocalShell, type RunContext } from '../context/run-context.ts';
import { minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { executeHookCommand, findLastHookExecution, hasMaskedFailure, retryLocalCommand } from './execute-hook.ts';
import { createLostHookPause, findAfterHookSettings, giveUpAfterHook, isAfterCallLost } from './lost-hooks.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const minRetryDelayMs = 15_000;
const maxRetryDelayMs = 120_000;

/**
 * Runs the "before" commands of the hooks that apply to a machine or to the whole run, in the order of the configuration. A command is
 * skipped if it has already succeeded for this update and the run has not paused since.
 *
 * @param mayRetry - If false, a command that asks to be run again later is treated as failed.
 * @returns True if a command was run, which may have taken a long time.
 * @throws PauseError if a command fails or its program is not safe to run.
 * @throws ProcessStoppedError or CancelRequestedError.
 */
export async function runBeforeHooks(subject: HookSubject, context: RunContext, mayRetry = true): Promise<boolean> {
  // Hooks that have only an "after" command are recorded first, so that they still run if another hook's "before" command fails.
  const hooks = Object.entries(context.runtime.config.hooks)
    .filter(([, settings]) => doesHookApply(settings, subject))
    .sort(([, one], [, other]) => Number(one.before !== undefined) - Number(other.before !== undefined));
  let hasRun = false;
  for (const [hook, settings] of hooks) {
    const [before, after] = [buildCall(hook, 'before', subject, settings), buildCall(hook, 'after', subject, settings)];
    const last = findLastHookExecution({ hook, subject }, context);
    const isDue = before !== undefined && !hasHookConsented(last, subject.turn, countResumedPauses(context.state()));
    const isNewAfter = after !== undefined && !isJournaled(after, context);
    if (isDue || isNewAfter) hasRun = (await retryFailedAfterHooks(hook, subject, context)) || hasRun;
    // A "before" command may take its machine out of service. Only those of a rollback, which are not retried, still run after a request.
    if (isDue && mayRetry) await throwIfPauseOrCancelRequested(`the next step is ${formatHookTitle(before)}`, context);
    if (isDue) await assertProgramTrusted(before, context);
    if (isNewAfter) {
      await assertProgramTrusted(after, context);
      await context.record({ type: 'change.made', change: toTemporaryChange(after, context) });
    }
    if (!isDue) continue;
    await runUntilVerdict(before, mayRetry ? minutesToMs(settings.retry_minutes) : 0, context);
    hasRun = true;
  }
  return hasRun;
}

/**
 * Gives the "before" commands one attempt ahead of a guest's rollback, and only warns if one fails. They may depend on the guest that is
 * broken, and retries could use up the time in which a rollback is allowed.
 *
 * @returns True if a command may have run.
 */
export async function tryBeforeHooksForRollback(subject: HookSubject, context: RunContext): Promise<boolean> {
  try {
    return await runBeforeHooks(subject, context, false);
  } catch (error) {
    if (!(error instanceof PauseError) || error.code !== 'hook.failed') throw error;
    const headline = `${error.draft.headline} (${error.draft.evidence}), but the guest is rolled back to its snapshot anyway`;
    await context.record({ type: 'warned', subject: subject.title, headline, advice: 'check the guest after the run' });
    return true;
  }
}

/**
 * Retries, once each, the "after" commands of this hook that failed for other machines. Those machines may still be out of service, so
 * `subject` must not be taken down until the commands have succeeded.
 *
 * @returns True if a command was run.
 * @throws PauseError if a command fails again.
 */
async function retryFailedAfterHooks(hook: string, subject: HookSubject, context: RunContext): Promise<boolean> {
  const failed = listDueAfterCalls(context).flatMap((call) => {
    const last = call.hook === hook ? findLastHookExecution(call, context) : undefined;
    return last?.outcome !== undefined && doesFailedHookBlockDisruption(last, subject) ? [{ ...call, outcome: last.outcome }] : [];
  });
  for (const call of failed)
    try {
      await runAfterHook(call, false, context);
    } catch (error) {
      if (!(error instanceof PauseError) || error.code !== 'hook.failed') throw error;
      throw new PauseError('hook.failed', {
        ...error.draft,
        headline: `${subject.title} was left running, because ${error.draft.headline}`,
      });
    }
  return failed.length > 0;
}

/**
 * Runs the pending "after" commands of hooks, newest first. If a command fails, the other commands still run.
 *
 * @param getOutcome - Takes the machine or run that a command belongs to, and returns the outcome to pass to the command, or `undefined` to
 * skip the command.
 * @returns One error for each command that failed. Those commands stay in the journal.
 * @throws ProcessStoppedError, CancelRequestedError, or a PauseError if a user asks for a pause.
 */
export async function runAfterHooks(
  getOutcome: (subject: HookSubject) => Promise<DisruptionOutcome | undefined> | DisruptionOutcome | undefined,
  context: RunContext,
): Promise<readonly PauseError[]> {
  const failures: PauseError[] = [];
  for (const call of listDueAfterCalls(context).reverse()) {
    const outcome = await getOutcome(call.subject);
    if (outcome === undefined || (outcome === 'paused' && !isDueAtPause(call, context))) continue;
    try {
      // While the run is pausing, the command is not retried. Retries would delay the pause, and the command runs again after the resume.
      await runAfterHook({ ...call, outcome }, outcome !== 'paused', context);
    } catch (error) {
      if (!(error instanceof PauseError) || error.code !== 'hook.failed') throw error;
      failures.push(error);
    }
  }
  return failures;
}

/** Journals failed hooks as warnings, for callers that continue in spite of them. */
export async function warnAboutFailedHooks(failures: readonly PauseError[], context: RunContext): Promise<void> {
  for (const { reason } of failures)
    await context.record({
      type: 'warned',
      subject: context.hosts.own,
      headline: `${reason.headline} (${reason.evidence})`,
      advice: rich`to see which hook command has not succeeded yet, run: ${cmd`proxroll changes`}`,
    });
}

async function runAfterHook(journaled: HookCall, mayRetry: boolean, context: RunContext): Promise<void> {
  const { hook, subject } = journaled;
  if (isAfterCallLost(journaled, context)) throw createLostHookPause(journaled);
  // The current settings take precedence, because the administrator may have corrected the command while the run was paused.
  const settings = findAfterHookSettings(hook, context);
  const call = { ...journaled, ...(settings === undefined ? {} : buildCall(hook, 'after', subject, settings)) };
  const change = toTemporaryChange(call, context);
  if (!isJournaled(call, context)) await context.record({ type: 'change.made', change });
  try {
    // The program would get the placeholder instead of its arguments.
    if (settings === undefined && isHookCommandMasked(call.command)) throw createLostHookPause(call);
    await assertProgramTrusted(call, context);
    await runUntilVerdict(call, mayRetry ? minutesToMs(settings?.retry_minutes ?? 0) : 0, context);
  } catch (error) {
    // If the hook has been removed from the configuration, its failure only causes a warning. This lets the administrator get past an
    // "after" command that will never succeed.
    if (settings !== undefined || !(error instanceof PauseError) || error.code !== 'hook.failed') throw error;
    return giveUpAfterHook(call, error, context);
  }
  await context.record({ type: 'change.reverted', change });
}

/**
 * Lists the "after" commands that still have to run: those that are pending in the journal, and those that last ran with the outcome
 * `paused` and must run again with the final outcome.
 */
function listDueAfterCalls(context: RunContext): HookCall[] {
  const { temporaryChanges, hooks } = context.state();
  const journaled = temporaryChanges.flatMap((change) => (change.kind === 'hook' ? [change.call] : []));
  const ranAtPause = hooks
    .filter((execution) => execution.outcome === 'paused' && findLastHookExecution(execution, context) === execution)
    .filter((execution) => findAfterHookSettings(execution.hook, context) !== undefined && findJournaled(execution, context) === undefined)
    .map(({ hook, phase, subject, command, timeoutMs }) => ({ hook, phase, subject, command, timeoutMs }));
  return [...ranAtPause.reverse(), ...journaled];
}

/**
 * Returns whether a pending "after" command should run when the run pauses. A command that has already failed with its final outcome is not
 * repeated, because that failure may be the cause of the pause.
 */
function isDueAtPause(call: HookCall, context: RunContext): boolean {
  return findJournaled(call, context) !== undefined && (findLastHookExecution(call, context)?.outcome ?? 'paused') === 'paused';
}

function buildCall(hook: string, phase: HookPhase, subject: HookSubject, settings: HookConfig): HookCall | undefined {
  const command = settings[phase];
  return command === undefined ? undefined : { hook, phase, subject, command, timeoutMs: minutesToMs(settings.timeout_minutes) };
}

function toTemporaryChange(call: HookCall, context: RunContext): PendingAfterHook {
  return { kind: 'hook', node: context.hosts.own, call };
}

function findJournaled(call: HookCall, context: RunContext): HookCall | undefined {
  const id = getTemporaryChangeId(toTemporaryChange(call, context));
  const change = context.state().temporaryChanges.find((other) => getTemporaryChangeId(other) === id);
  return change?.kind === 'hook' ? change.call : undefined;
}

function isJournaled(call: HookCall, context: RunContext): boolean {
  return findJournaled(call, context)?.subject.turn === call.subject.turn;
}

/**
 * Checks that a hook's program is safe to run as root.
 *
 * @throws PauseError if the program is missing, or if someone other than root could have changed it.
 */
async function assertProgramTrusted(call: HookCall, context: RunContext): Promise<void> {
  const [program = ''] = call.command;
  const path = await retryLocalCommand(call, context, () => runQuery(getLocalShell(context), resolvedPathQuery(program)));
  const problem = findHookProgramProblem(program, path);
  if (problem !== undefined)
    throw new PauseError('hook.failed', {
      headline: `${formatHookTitle(call)} cannot be run`,
      evidence: problem.headline,
      advice: (retry) => rich`on ${context.hosts.own}: ${problem.fix}; then: ${retry}`,
    });
}

/** Runs a hook's command, and repeats it for up to `retryMs` while its exit code requests a retry. Any other failure pauses the run. */
function runUntilVerdict(call: HookCall, retryMs: number, context: RunContext): Promise<void> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  let isRetry = false;
  const poll = async (): Promise<PollResult<void>> => {
    if (isRetry) await assertProgramTrusted(call, context);
    isRetry = true;
    const completion = await executeHookCommand(call, context);
    const verdict = judgeHookResult(completion.result);
    if (verdict === 'proceed') return { value: undefined };
    if (verdict === 'stop' || retryMs === 0) throw createHookPause(call, completion, retryMs);
    return {
      waitingFor: formatHookTitle(call),
      afterMs: Math.min(Math.max(minRetryDelayMs, Math.round((clock.elapsed() - beganMs) / 4)), maxRetryDelayMs),
      onTimeout: () => {
        throw createHookPause(call, completion, retryMs);
      },
    };
  };
  const createStopError = () => new ProcessStoppedError();
  return waitUntil({ purpose: 'precondition', timeoutMs: retryMs, pollMs: minRetryDelayMs, createStopError, poll }, context);
}

function createHookPause(call: HookCall, completion: HookCompletion, retryMs: number): PauseError {
  const { result } = completion;
  const hasRetried = judgeHookResult(result) === 'retry' && retryMs > 0;
  const limit = hasRetried ? 'retry_minutes' : result.kind === 'timed-out' ? 'timeout_minutes' : undefined;
  const unmasked = hasMaskedFailure(completion) ? `; unmasked, for root: ${getUnmaskedHookLog(call)}` : '';
  const raise = limit === undefined ? '' : `, raise its ${limit}`;
  return new PauseError('hook.failed', {
    headline: `${formatHookTitle(call)} ${hasRetried ? `was still not ready after ${formatDuration(retryMs)}` : describeHookResult(result, call.timeoutMs)}`,
    evidence: `${summarizeHookOutput(completion) || 'it printed nothing'}${unmasked}`,
    advice: (retry) => rich`fix the cause${raise} or remove the hook from the configuration; then: ${retry}`,
  });
}
