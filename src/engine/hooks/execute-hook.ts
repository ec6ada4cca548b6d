/** Executes one command of a hook on the local node, and journals its start and its result. */
import { CommandFailedError, runCommandOrThrow } from '../../clients/core/command.ts';
import { runConfiguredCommand } from '../../clients/core/configured-command.ts';
import { runQuery } from '../../clients/core/query.ts';
import {
  hookCompletionQuery,
  hookUnitGraceMs,
  keepHookLogCommand,
  removeHookFilesCommand,
  startHookUnitCommand,
} from '../../clients/linux/systemd/hook-unit.ts';
import { unitStateQuery } from '../../clients/linux/systemd/systemd.ts';
import { hookUnitName } from '../../clients/linux/systemd/unit-names.ts';
import {
  countResumedPauses,
  formatHookTitle,
  getHookSubjectId,
  type HookCall,
  type HookCompletion,
  type HookExecution,
} from '../../model/hooks/hook.ts';
import { buildHookEnvironment } from '../../model/hooks/environment-variables.ts';
import { isHookCommandMasked } from '../../model/hooks/hook-secrets.ts';
import { PauseError } from '../../model/run/pause.ts';
import { createArgvMask } from '../../model/secrets/echoed-arguments.ts';
import { formatList } from '../../model/text/format.ts';
import { secretPlaceholder, type Redact } from '../../model/secrets/redact.ts';
import { ProcessStoppedError } from '../requests/control-requests.ts';
import { getLocalShell, type RunContext } from '../context/run-context.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import { defaultMaxPollMs, waitUntil, type PendingPoll, type PollResult } from '../waiting/wait.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const pollMs = 500;
const localCommandTimeoutMs = 2 * 60_000;
const localRetryDelayMs = 2000;

/** Returns the latest execution of a hook's "before" or "after" command for one node, guest or machine, or for the whole run. */
export function findLastHookExecution(
  { hook, subject }: Pick<HookCall, 'hook' | 'subject'>,
  context: RunContext,
): HookExecution | undefined {
  return context
    .state()
    .hooks.filter((other) => other.hook === hook && getHookSubjectId(other.subject) === getHookSubjectId(subject))
    .at(-1);
}

/**
 * Runs a hook's command once and waits for it to end. If an earlier proxroll process left a command of the same hook running, this function
 * first waits for that command, so that the two never overlap. If that command was the one requested now, its result is returned and it is
 * not run again.
 *
 * @throws PauseError if systemd does not respond.
 * @throws ProcessStoppedError if this process is stopped. The command keeps running.
 */
export async function executeHookCommand(call: HookCall, context: RunContext): Promise<HookCompletion> {
  const earlier = findLastHookExecution(call, context);
  if (earlier !== undefined && earlier.end === undefined) {
    const completion = await waitForHookExecution(earlier, createRecoveredOutputMask(earlier, context), context);
    const isSameCall =
      earlier.phase === call.phase && earlier.outcome === call.outcome && earlier.resumedPauses === countResumedPauses(context.state());
    if (isSameCall && completion.result.kind !== 'interrupted') return completion;
  }
  if (context.stop.aborted) throw new ProcessStoppedError();
  await context.record({ type: 'hook.started', ...call });
  const execution = findLastHookExecution(call, context);
  if (execution === undefined) throw new Error('the journaled hook is missing from the run state');
  // The journal has the command without its arguments.
  await retryLocalCommand(call, context, () => startUnit({ ...execution, command: call.command }, context));
  return waitForHookExecution(execution, createConfiguredArgumentMask(call, context), context);
}

/** The configuration may have been edited since an earlier process started the command, so its arguments are unknown. */
function createRecoveredOutputMask(execution: HookExecution, context: RunContext): Redact {
  if (!isHookCommandMasked(execution.command)) return createConfiguredArgumentMask(execution, context);
  return (output) => (output.trim() === '' ? '' : 'not shown, because proxroll was interrupted while the hook ran');
}

function createConfiguredArgumentMask({ hook }: HookCall, context: RunContext): Redact {
  const { before = [], after = [] } = context.runtime.config.hooks[hook] ?? {};
  return createArgvMask(before, after);
}

/** Returns true if the mask may hide why the command has failed. Its unmasked output is then kept. */
export function hasMaskedFailure({ result, output }: HookCompletion): boolean {
  return (result.kind !== 'exited' || result.exitCode !== 0) && output.some((line) => line.includes(secretPlaceholder));
}

async function startUnit(execution: HookExecution, context: RunContext): Promise<void> {
  const { run } = context.state();
  const hostShell = getLocalShell(context);
  const unit = hookUnitName(run, execution.number);
  const command = startHookUnitCommand({ ...execution, unit, environment: buildHookEnvironment(execution, context.state()) });
  const result = await runConfiguredCommand(hostShell, command, execution.command);
  // `systemd-run` also fails if the unit already exists, which happens when an earlier attempt started it but its response was lost. That
  // case is not an error.
  if (result.exitCode !== 0 && (await runQuery(hostShell, unitStateQuery(unit))).kind === 'absent')
    throw new CommandFailedError(hostShell.host.name, ['systemd-run', `--unit=${unit}`], result);
}

async function waitForHookExecution(execution: HookExecution, mask: Redact, context: RunContext): Promise<HookCompletion> {
  const hostShell = getLocalShell(context);
  const unit = hookUnitName(context.state().run, execution.number);
  const running: PendingPoll<void> = {
    waitingFor: formatHookTitle(execution),
    onTimeout: () => {
      throw new PauseError('hook.failed', {
        headline: `${formatHookTitle(execution)} has timed out, and systemd cannot stop it`,
        evidence: `${unit} is still running`,
        advice: (retry) => rich`on ${context.hosts.own}: ${cmd`systemctl status ${unit}`}; once it has ended: ${retry}`,
      });
    },
  };
  const poll = async (): Promise<PollResult<void>> => {
    const { kind } = await retryLocalCommand(execution, context, () => runQuery(hostShell, unitStateQuery(unit)));
    return kind === 'working' ? running : { value: undefined };
  };
  const timeoutMs = execution.timeoutMs + 2 * hookUnitGraceMs;
  await waitUntil({ purpose: 'completion', timeoutMs, pollMs, maxPollMs: defaultMaxPollMs, createStopError, poll }, context);
  const query = hookCompletionQuery(unit, mask);
  const completion = await retryLocalCommand(execution, context, () => runQuery(hostShell, query));
  await context.record({ type: 'hook.ended', number: execution.number, ...completion });
  if (completion.leftovers.length > 0)
    await context.record({
      type: 'warned',
      subject: execution.subject.title,
      headline: `${formatHookTitle(execution)} left processes behind, which were stopped: ${formatList(completion.leftovers)}`,
      advice: 'make the hook wait for them, or start them with systemd-run',
    });
  // A repeated move fails if only the answer to the first one was lost, so the exit code is not judged.
  if (hasMaskedFailure(completion))
    await retryLocalCommand(execution, context, () => hostShell.shell.run(hostShell.host, keepHookLogCommand(unit, execution)));
  await retryLocalCommand(execution, context, () => runCommandOrThrow(hostShell, removeHookFilesCommand(unit)));
  return completion;
}

/**
 * Calls `attempt`, which runs a command on the local node on behalf of a hook, and retries it after transient errors.
 *
 * @throws PauseError if the errors persist until the timeout.
 * @throws ProcessStoppedError if this process is stopped.
 */
export function retryLocalCommand<T>(call: HookCall, context: RunContext, attempt: () => Promise<T>): Promise<T> {
  const poll = async (): Promise<PollResult<T>> => {
    try {
      return { value: await attempt() };
    } catch (error) {
      if (!isTransientError(error)) throw error;
      return {
        waitingFor: formatHookTitle(call),
        onTimeout: () => {
          throw new PauseError('hook.failed', {
            headline: `${formatHookTitle(call)} could not be run`,
            evidence: error.message,
            advice: (retry) => rich`on ${context.hosts.own}: ${cmd`systemctl is-system-running`}; fix the error, then: ${retry}`,
          });
        },
      };
    }
  };
  return waitUntil({ purpose: 'completion', timeoutMs: localCommandTimeoutMs, pollMs: localRetryDelayMs, createStopError, poll }, context);
}

function createStopError(): Error {
  return new ProcessStoppedError();
}
