/**
 * Builds the warnings and pause errors for hosts that stop responding. It also limits how long proxroll waits for such hosts when it shuts
 * down.
 */
import { CommandFailedError, UnparsableOutputError } from '../../clients/core/command.ts';
import type { RunEvent } from '../../model/run/event.ts';
import { formatDuration } from '../../model/text/format.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { Clock } from '../../ports/clock.ts';
import { ShellError, type Argv, type Host, type Shell } from '../../ports/shell.ts';
import type { RunContext } from '../context/run-context.ts';
import { startTimer } from './background.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export type WarningEvent = Extract<RunEvent, { type: 'warned' }>;

/**
 * Creates the pause for a host that stopped responding.
 *
 * @param suffix - Text appended to the headline to say when the host stopped responding. It may be empty.
 */
export function createUnresponsiveHostPause(host: string, error: Error, suffix: string): PauseError {
  const [headline, advice] = describeHostFailure(host, error);
  return new PauseError(
    'host.silent',
    {
      headline: `${headline}${suffix}`,
      evidence: error.message,
      advice: (retry) => rich`${advice}, then: ${retry}`,
      suspects: [host],
    },
    { cause: error },
  );
}

/** Returns the name of the host that caused the error. If a guest was unreachable because of its node, the node's name is returned. */
export function getUnresponsiveHostName(error: unknown): string | undefined {
  if (error instanceof ShellError) return getUnresponsiveHostName(error.cause) ?? error.host;
  return error instanceof CommandFailedError || error instanceof UnparsableOutputError ? error.host : undefined;
}

/**
 * The warning is delayed so that a brief network interruption does not trigger it. A query can hang for another 30 s, so an unreachable
 * node is reported within a minute.
 */
const warnAfterMs = 30_000;

/**
 * Returns a warning about an unreachable host, or `undefined` if it is too early to warn.
 *
 * @param silentMs - How long the host has been unreachable.
 * @param leftMs - How much longer the run will wait.
 * @param then - What the run will do after that.
 */
export function createUnresponsiveHostWarning(
  error: Error,
  silentMs: number,
  leftMs: number,
  suffix: string,
  then = 'pauses',
): WarningEvent | undefined {
  if (!(error instanceof ShellError) || silentMs < warnAfterMs) return undefined;
  const host = getUnresponsiveHostName(error) ?? error.host;
  const [headline, advice] = describeHostFailure(host, error);
  const waits = `the run will wait up to ${formatDuration(Math.max(0, leftMs))} more, then it ${then}`;
  return { type: 'warned', subject: host, headline: `${headline}${suffix}`, advice: rich`${advice}; ${waits}` };
}

/**
 * How long a transient error must persist before a warning is logged. The delay is longer than the one for an unreachable node, because
 * transient errors often clear by themselves.
 */
const stuckWarningDelayMs = 5 * 60_000;

/** Returns a warning about an error that persists, or `undefined` if it is too early to warn. */
export function createStuckWarning(subject: string, evidence: string, stuckMs: number, leftMs: number): WarningEvent | undefined {
  if (stuckMs < stuckWarningDelayMs) return undefined;
  const headline = `no progress for ${formatDuration(stuckMs)}: ${evidence}`;
  const waits = Number.isFinite(leftMs)
    ? `will pause if the error persists for another ${formatDuration(leftMs)}`
    : 'will wait until the error clears';
  return { type: 'warned', subject, headline, advice: `investigate the error; the run ${waits}` };
}

export const hostReachableAgainMessage = 'it answers again';

/**
 * Withdraws a warning that no longer applies, so that it does not appear in the report of a successful run.
 *
 * @returns Always `undefined`, so that callers can use the result to clear their variable.
 */
export async function retractRunWarning(
  warning: WarningEvent | undefined,
  headline: string,
  context: Pick<RunContext, 'record'>,
): Promise<undefined> {
  if (warning !== undefined)
    await context.record({ type: 'warned', subject: warning.subject, headline, advice: '', takesBack: warning.headline });
}

function describeHostFailure(host: string, error: Error): readonly [what: string, next: RichText] {
  if (error instanceof ShellError && error.isSudoRefusal)
    return [`${host} lacks the sudo rule for its SSH user`, `let that user run every command on ${host} without a password`];
  if (error instanceof ShellError && error.kind === 'login')
    return [`${host} refused the SSH login`, rich`check the SSH log on the console of ${host} (${cmd`journalctl -u ssh`})`];
  if (error instanceof ShellError && error.kind === 'host-key')
    return [
      `${host} presents an SSH host key that the cluster does not know`,
      rich`verify that it is the right machine; if ${host} was reinstalled: ${cmd`pvecm updatecerts`}`,
    ];
  if (error instanceof ShellError) return [`${host} does not answer any more`, `check the console of ${host}`];
  if (error instanceof CommandFailedError) return [`a command failed on ${host}`, `run it by hand on ${host} and fix what it reports`];
  return [`${host} returned an unexpected response`, `check ${host}`];
}

/** How long a running query may continue after the process was asked to stop. */
const graceMs = 10_000;

/**
 * Wraps a shell so that read-only commands are aborted shortly after the process is asked to stop. Otherwise a hung node could use up
 * systemd's two-minute stop timeout. Commands that change something are never aborted, because their outcome would then be unknown.
 */
export function wrapShellToAbortQueriesOnStop(inner: Shell, stop: AbortSignal, clock: Clock): Shell {
  // All queries share one abort listener, because dozens of nodes are queried at once.
  const pending = new Set<() => void>();
  stop.addEventListener('abort', () => pending.forEach((countDown) => countDown()), { once: true });

  function briefly<T>(result: Promise<T>, { name }: Host, argv: Argv): Promise<T> {
    return new Promise((resolve, reject) => {
      // The timer is created only after a stop request, because most queries never need one.
      let timer: AbortController | undefined;
      const countDown = (): void => {
        timer = new AbortController();
        void startTimer(clock, graceMs, timer.signal).then(() => {
          reject(new ShellError('no-answer', name, argv, 'aborted because the run was asked to stop'));
        }, reject);
      };
      if (stop.aborted) countDown();
      else pending.add(countDown);
      const answered = (): void => {
        pending.delete(countDown);
        timer?.abort();
      };
      void result.then(resolve, reject).finally(answered);
    });
  }

  return {
    run: (host, command) => {
      const result = inner.run(host, command);
      return command.effect === 'changes' ? result : briefly(result, host, command.argv);
    },
    runAll: (host, commands) => {
      const results = inner.runAll(host, commands);
      const [first] = commands;
      return first === undefined ? results : briefly(results, host, first.argv);
    },
    disconnect: (host) => inner.disconnect(host),
  };
}
