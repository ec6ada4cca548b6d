/** Machines that give no useful answer: what a person is told, and how long is waited once the run was asked to stop. */
import { CommandFailedError, UnparsableOutputError } from '../../clients/core/command.ts';
import type { RunEvent } from '../../model/run/event.ts';
import { formatDuration } from '../../model/text/format.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { Clock } from '../../ports/clock.ts';
import { ShellError, type Argv, type Host, type Shell } from '../../ports/shell.ts';
import type { RunContext } from '../run-context.ts';

export type WarningEvent = Extract<RunEvent, { type: 'warned' }>;

/** @param during ends the sentence, such as `, in the middle of pve/pve2/upgrade`; may be empty */
export function createUnresponsiveHostPause(host: string, error: Error, during: string): PauseError {
  const [what, next] = describeHostFailure(host, error);
  return new PauseError('host.silent', { what: `${what}${during}`, seen: error.message, next: `${next}, then: proxroll resume` });
}

/** @returns the machine that gave no useful answer: the node, if a guest could not be reached through it */
export function getUnresponsiveHostName(error: unknown): string | undefined {
  if (error instanceof ShellError) return getUnresponsiveHostName(error.cause) ?? error.host;
  return error instanceof CommandFailedError || error instanceof UnparsableOutputError ? error.host : undefined;
}

/** A link that was cut for a moment is back by then. One question may hang for half a minute, and a silent node is to be named within a minute. */
const warnAfterMs = 30_000;

/**
 * @param silentMs how long the host has given no answer
 * @param leftMs until the run pauses for it, or does what `then` says
 * @returns the warning; nothing while it is too early
 */
export function createUnresponsiveHostWarning(
  error: Error,
  silentMs: number,
  leftMs: number,
  during: string,
  then = 'pauses',
): WarningEvent | undefined {
  if (!(error instanceof ShellError) || silentMs < warnAfterMs) return undefined;
  const host = getUnresponsiveHostName(error) ?? error.host;
  const [what, next] = describeHostFailure(host, error);
  const waits = `the run waits up to ${formatDuration(Math.max(0, leftMs))} more, then it ${then}`;
  return { type: 'warned', subject: host, what: `${what}${during}`, next: `${next}; ${waits}` };
}

export const reachableAgainMessage = 'it answers again';

/** Withdraws a warning once its reason is over, so that it is not in the report of a run that went well. @returns nothing, as the new warning */
export async function withdrawWarning(
  said: WarningEvent | undefined,
  what: string,
  context: Pick<RunContext, 'record'>,
): Promise<undefined> {
  if (said !== undefined) await context.record({ type: 'warned', subject: said.subject, what, next: '', takesBack: said.what });
}

function describeHostFailure(host: string, error: Error): readonly [what: string, next: string] {
  if (error instanceof ShellError && error.kind === 'login')
    return [`${host} refuses the login over ssh`, `look at the console of ${host} why sshd does so (journalctl -u ssh)`];
  if (error instanceof ShellError && error.kind === 'host-key')
    return [
      `${host} answers with a host key that the cluster does not know`,
      `find out who answers there; if ${host} was installed anew: pvecm updatecerts`,
    ];
  if (error instanceof ShellError) return [`${host} does not answer any more`, `look at the console of ${host}`];
  if (error instanceof CommandFailedError) return [`a command failed on ${host}`, `run it by hand on ${host} and fix what it reports`];
  return [`${host} gives no useful answer any more`, `look at ${host}`];
}

/** How long a look may still take after the run was asked to stop. */
const graceMs = 10_000;

/**
 * Cuts looks short once the run was asked to stop: systemd gives the service two minutes, and a node that hangs would take all of them. Commands that
 * change something are always waited for: their outcome would be unknown.
 */
export function abortQueriesAfterStop(inner: Shell, stop: AbortSignal, clock: Clock): Shell {
  // One listener for all looks: dozens of nodes are looked at together.
  const underWay = new Set<() => void>();
  stop.addEventListener('abort', () => underWay.forEach((countDown) => countDown()), { once: true });

  function briefly<T>(answer: Promise<T>, { name }: Host, argv: Argv): Promise<T> {
    return new Promise((resolve, reject) => {
      // Only for a run that was asked to stop: hardly a look ever needs it.
      let timer: AbortController | undefined;
      const countDown = (): void => {
        timer = new AbortController();
        void clock.sleep(graceMs, timer.signal).then(() => {
          reject(new ShellError('no-answer', name, argv, 'not waited for any longer, because the run was asked to stop'));
        }, reject);
      };
      if (stop.aborted) countDown();
      else underWay.add(countDown);
      const answered = (): void => {
        underWay.delete(countDown);
        timer?.abort();
      };
      void answer.then(resolve, reject).finally(answered);
    });
  }

  return {
    run: (host, command) => {
      const answer = inner.run(host, command);
      return command.effect === 'changes' ? answer : briefly(answer, host, command.argv);
    },
    runAll: (host, commands) => {
      const answers = inner.runAll(host, commands);
      const [first] = commands;
      return first === undefined ? answers : briefly(answers, host, first.argv);
    },
    disconnect: (host) => inner.disconnect(host),
  };
}
