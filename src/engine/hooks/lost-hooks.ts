/** Handles the "after" commands that are due, but have left the configuration, which is the only place that has their arguments. */
import type { HookConfig } from '../../config/sections/hooks.ts';
import { hasAfterHookFailed } from '../../gates/run-control/hooks.ts';
import { formatHookTitle, type HookCall } from '../../model/hooks/hook.ts';
import { isHookCommandMasked } from '../../model/hooks/hook-secrets.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { RunContext } from '../context/run-context.ts';
import { findLastHookExecution } from './execute-hook.ts';
import { rich } from '../../model/text/rich-text.ts';

/** Returns the hook's current settings, if they have an "after" command. */
export function findAfterHookSettings(hook: string, context: RunContext): HookConfig | undefined {
  const { hooks } = context.runtime.config;
  return Object.hasOwn(hooks, hook) && hooks[hook]?.after !== undefined ? hooks[hook] : undefined;
}

/**
 * Returns whether the command can neither be run, nor be given up without a decision. For a command that has failed, removing the hook is
 * that decision, because the run has advised it.
 */
export function isAfterCallLost(call: HookCall, context: RunContext): boolean {
  if (findAfterHookSettings(call.hook, context) !== undefined || !isHookCommandMasked(call.command)) return false;
  const last = findLastHookExecution(call, context);
  return last === undefined || !hasAfterHookFailed(last);
}

export function listLostAfterCalls(context: RunContext): readonly HookCall[] {
  return context
    .state()
    .temporaryChanges.flatMap((change) => (change.kind === 'hook' && isAfterCallLost(change.call, context) ? [change.call] : []));
}

export function createLostHookPause(call: HookCall): PauseError {
  return new PauseError('hook.failed', {
    headline: `${formatHookTitle(call)} cannot be run`,
    evidence: 'it is no longer configured, and its arguments were not stored',
    advice: (retry) => rich`restore the hook in the configuration, then: ${retry}`,
  });
}

export async function giveUpAfterHook(call: HookCall, { reason }: PauseError, context: RunContext): Promise<void> {
  const headline = `${reason.headline} (${reason.evidence})`;
  await context.record({ type: 'warned', subject: call.subject.title, headline, advice: 'undo what the hook did by hand' });
  const change = { kind: 'hook', node: context.hosts.own, call } as const;
  await context.record({ type: 'change.reverted', change, detail: 'given up, because the hook is no longer configured' });
}
