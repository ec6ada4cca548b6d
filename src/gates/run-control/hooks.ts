/** Decides which hooks apply to a machine, whether a hook's program can be trusted, and what the result of a command means for the run. */
import type { HookConfig } from '../../config/sections/hooks.ts';
import { matchGuestSelector, parseGuestSelector } from '../../model/guest-selectors/selector.ts';
import { getHookSubjectId, hookRetryExitCode, type HookExecution, type HookResult, type HookSubject } from '../../model/hooks/hook.ts';
import type { ResolvedPath } from '../../model/resolved-path.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

/**
 * Returns whether a hook applies to a machine or to the whole run. Without `only`, it applies to everything that `for` names. If it is
 * unknown whether a selector matches a guest, the hook applies, so that no guest is stopped without its hook.
 */
export function doesHookApply({ for: scope, only }: Pick<HookConfig, 'for' | 'only'>, subject: HookSubject): boolean {
  if (subject.kind === 'run') return scope === 'run';
  const { guest, name } = subject;
  const isListed = (id: string | undefined) => id !== undefined && (only?.includes(id) ?? true);
  if (scope === 'nodes') return subject.kind === 'node' && isListed(name);
  if (scope === 'machines') return isListed(subject.configKey);
  if (scope === 'run' || guest === undefined) return false;
  const selectors = only?.flatMap((item) => parseGuestSelector(String(item)) ?? []);
  return selectors?.some((selector) => matchGuestSelector(selector, { ...guest, name }) !== 'no-match') ?? true;
}

/**
 * Returns whether a run calls the hooks with `for: run`. A drain does not, because they would take it for a patch run.
 *
 * @param manualNode - The node that the run drains for manual maintenance, if any.
 */
export function callsWholeRunHooks(manualNode: string | undefined): boolean {
  return manualNode === undefined;
}

export type HookVerdict = 'proceed' | 'retry' | 'stop';

export function judgeHookResult(result: HookResult): HookVerdict {
  if (result.kind !== 'exited') return 'stop';
  if (result.exitCode === 0) return 'proceed';
  return result.exitCode === hookRetryExitCode ? 'retry' : 'stop';
}

/**
 * Returns whether a hook's "before" command has already succeeded for the current update, so that it need not run again. It must run again
 * after a pause, during which anything may have changed, and once the hook's "after" command has started.
 *
 * @param last - The latest execution of the hook's "before" or "after" command for the same machine or run.
 */
export function hasHookConsented(last: HookExecution | undefined, turn: string, resumedPauses: number): boolean {
  if (last?.end === undefined) return false;
  return (
    last.phase === 'before' &&
    last.subject.turn === turn &&
    last.resumedPauses === resumedPauses &&
    judgeHookResult(last.end.result) === 'proceed'
  );
}

/**
 * Returns whether `subject` must stay up because a hook's "after" command failed to put another machine back into service. A hook often
 * removes its machine from a group that can spare only one member at a time. The failure is ignored if both machines are interrupted by the
 * update of the same node, because they go down together anyway.
 *
 * @param last - The latest execution of the hook's "before" or "after" command for the other machine.
 */
export function doesFailedHookBlockDisruption(last: HookExecution, subject: HookSubject): boolean {
  const isOtherDisruption = last.subject.turn !== subject.turn && getHookSubjectId(last.subject) !== getHookSubjectId(subject);
  return isOtherDisruption && hasAfterHookFailed(last);
}

/** A failure with the outcome `paused` does not count, because the command runs again with the final outcome. */
export function hasAfterHookFailed({ end, outcome = 'paused' }: HookExecution): boolean {
  return end !== undefined && outcome !== 'paused' && judgeHookResult(end.result) !== 'proceed';
}

export interface HookProgramProblem {
  readonly headline: string;
  readonly fix: RichText;
}

/**
 * Returns why a hook's program must not be run, if there is a reason. Hooks run as root, so the program and all its parent folders must be
 * writable only by root.
 */
export function findHookProgramProblem(program: string, { components, error }: ResolvedPath): HookProgramProblem | undefined {
  const file = components.at(-1);
  if (error !== undefined || file === undefined)
    return {
      headline: `${program} cannot be found (${error ?? 'no such path'})`,
      fix: 'create it, or correct the path in the configuration',
    };
  if (!file.mode.startsWith('-')) return { headline: `${program} is not a regular file`, fix: 'correct the path in the configuration' };
  // The mode of a symbolic link has no meaning. Who can replace the link depends on its folder.
  for (const { path, mode, owner } of components.filter((component) => !component.mode.startsWith('l'))) {
    const name = path === program ? program : `${path}, which leads to ${program},`;
    const fix = (command: RichText) => rich`move the program to a folder such as /usr/local/sbin, or run: ${command}`;
    if (owner !== 'root') return { headline: `${name} belongs to ${owner} instead of root`, fix: fix(cmd`chown root ${posixQuote(path)}`) };
    if (mode[5] !== 'w' && mode[8] !== 'w') continue;
    // A sticky folder such as /tmp is meant to be shared, so its mode must not be changed.
    const isShared = mode[9] === 't';
    return {
      headline: `${name} is writable by users other than root`,
      fix: isShared ? 'move the program to a folder such as /usr/local/sbin' : fix(cmd`chmod go-w ${posixQuote(path)}`),
    };
  }
  return /[xst]/.test(file.mode)
    ? undefined
    : { headline: `${program} is not executable`, fix: rich`run: ${cmd`chmod u+x ${posixQuote(program)}`}` };
}
