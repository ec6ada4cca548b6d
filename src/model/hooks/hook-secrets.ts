/**
 * Keeps a hook's arguments out of plans and journals. A run takes the command that it executes from the configuration. A plan identifies a
 * masked command by its hash, so that an approval still covers exactly one command.
 */
import { hashArgv, toPublicArgv } from '../secrets/public-form.ts';
import { secretPlaceholder } from '../secrets/redact.ts';
import type { HookPhase, PlannedHook } from './hook.ts';

export function isHookCommandMasked(command: readonly string[]): boolean {
  return command.some((word) => word.includes(secretPlaceholder));
}

/** A hook without arguments is returned as it is. */
export function maskPlannedHook(hook: PlannedHook): PlannedHook {
  return (['before', 'after'] as const).reduce((result, phase): PlannedHook => {
    const masked = toPublicArgv(hook[phase] ?? []);
    return isHookCommandMasked(masked) ? { ...result, [phase]: masked, [`${phase}Sha256`]: hashHookCommand(hook, phase) } : result;
  }, hook);
}

/** Returns the hash of the real command, whether or not the plan has masked it. */
export function hashHookCommand(hook: PlannedHook | undefined, phase: HookPhase): string | undefined {
  if (hook?.[phase] === undefined) return undefined;
  return hook[`${phase}Sha256`] ?? hashArgv(hook[phase]);
}

/** Returns what stands for a command in a plan's digest. */
export function identifyHookCommand(hook: PlannedHook, phase: HookPhase): string | readonly string[] | undefined {
  return maskPlannedHook(hook)[`${phase}Sha256`] ?? hook[phase];
}
