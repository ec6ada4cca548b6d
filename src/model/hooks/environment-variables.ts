/** Builds the environment variables that a hook receives. */
import { describeArgv } from '../secrets/public-form.ts';
import { posixQuoteAll } from '../text/posix-quote.ts';
import { toSingleLine } from '../text/untrusted-text.ts';
import { defaultScheduleName } from '../schedules/run-schedule.ts';
import type { HookCall, HookRun } from './hook.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';

/**
 * Builds the environment variables that tell a hook command for which machine and phase it runs. Machine names are passed only in the
 * environment, so that a shell cannot interpret them as code.
 */
export function buildHookEnvironment({ hook, phase, subject, outcome }: HookCall, run?: HookRun): Readonly<Record<string, string>> {
  const machine = subject.kind === 'run' ? undefined : subject;
  const values = {
    PROXROLL_HOOK: hook,
    PROXROLL_PHASE: phase,
    PROXROLL_KIND: subject.kind,
    PROXROLL_NAME: machine?.name,
    PROXROLL_VMID: machine?.guest?.vmid.toString(),
    PROXROLL_NODE: machine?.kind === 'node' ? machine.name : machine?.guest?.node,
    PROXROLL_CAUSE: machine === undefined || machine.turn === machine.title ? undefined : machine.turn,
    PROXROLL_OUTCOME: outcome,
    PROXROLL_RUN: run?.run,
    PROXROLL_SCHEDULE: run?.schedule?.name ?? (run?.trigger === 'timer' ? defaultScheduleName : undefined),
  };
  return Object.fromEntries(Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [[name, toSingleLine(value)]])));
}

/**
 * Formats a command line with which the administrator can repeat the call in a shell. Arguments are not stored, so a command that has any is
 * named by its setting.
 *
 * @param run - The run's own log and journal leave it out.
 */
export function formatHookCommandLine(call: HookCall, run?: HookRun): RichText {
  const environment = buildHookEnvironment(call, run);
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${posixQuoteAll([value])}`);
  if (call.command.length > 1)
    return rich`run the ${call.phase} command of hook ${call.hook}, with the variables ${cmd`${variables.join(' ')}`}`;
  return cmd`${[...variables, describeArgv(call.command)].join(' ')}`;
}
