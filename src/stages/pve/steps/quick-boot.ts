/** A quick boot, from loading the next kernel to what the node has earned by it. */
import { CommandFailed, mustRun, Unparsable, type At } from '../../../clients/at.ts';
import { bootIdQuery } from '../../../clients/host.ts';
import { ask } from '../../../clients/query.ts';
import { outsideSandbox } from '../../../clients/sandbox.ts';
import { stepId, type RebootStep } from '../../../model/step.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import type { Command } from '../../../ports/shell.ts';
import { at, type Context } from '../../../run/context.ts';
import { answered, wantedRestart } from '../look/node-now.ts';
import { earnQuickBoots, noteQuickBoot, quickBootsOf, quickBootsPath } from '../look/quick-boots.ts';
import { forgetOnce } from '../tools/kernel-trial.ts';
import { commandLineFor, isLoadedQuery, loadCommand, panicDelayQuery, unloadCommand, wasQuickQuery } from '../tools/quick-boot.ts';

/** @returns false when the node must boot normally, which is told @throws ShellFailure */
export async function loadNext({ node, trial }: RebootStep, snapshot: Snapshot, bootId: string, context: Context): Promise<boolean> {
  const { kernel } = answered(snapshot, node);
  if (!kernel.known) return false;
  const on = at(context, node);
  const next = trial?.kernel ?? kernel.value.expected;
  try {
    await runKexec(on, loadCommand(next, await commandLineFor(on, next, kernel.value.loader), await ask(on, panicDelayQuery)));
  } catch (error) {
    if (!(error instanceof CommandFailed || error instanceof Unparsable)) throw error;
    await context.record({
      type: 'warned',
      subject: node,
      what: `${node} boots normally, because kernel ${next} could not be loaded for a quick boot: ${error.message}`,
      next: `reboot_by_node: { ${node}: normal } if it stays so`,
    });
    return false;
  }
  if (!(await noteQuickBoot(context.site.ports.store, node, bootId))) return false;
  // The loader was told to take the new kernel once, and would do so after a power cut.
  if (trial !== undefined) await forgetOnce(on, trial.by);
  return true;
}

/**
 * For a quick boot that is not carried out, before or instead of a normal one: a loaded kernel would be started all the same, and what was noted
 * would count as a quick boot that has failed. @throws CommandFailed, Unparsable, ShellFailure
 */
export async function callOff(node: string, context: Context): Promise<void> {
  const on = at(context, node);
  const { store } = context.site.ports;
  if ((await quickBootsOf(store, node, await ask(on, bootIdQuery))) === 'earned') await earnQuickBoots(store, node);
  if (await ask(on, isLoadedQuery)) await runKexec(on, unloadCommand);
}

/** On the node that runs proxroll, the sandbox of the service forbids the system calls of kexec. */
async function runKexec(on: At, command: Command): Promise<void> {
  await mustRun(on, { ...command, argv: outsideSandbox(command.argv, command.deadlineMs / 1000) });
}

/** When a node is healthy after its reboot it has earned quick boots, unless that should have been one and was not. */
export async function settleQuickBoots(node: string, context: Context): Promise<void> {
  const wanted = wantedRestart(node, context.site.config);
  const reboot = context.state().steps.get(stepId(node, 'reboot'));
  if ((wanted !== 'auto' && wanted !== 'quick') || reboot?.status !== 'done' || reboot.step.kind !== 'reboot' || reboot.step.by === 'soft')
    return;
  const { store } = context.site.ports;
  const on = at(context, node);
  const before = await quickBootsOf(store, node, await ask(on, bootIdQuery));
  if (before === 'not yet') await earnQuickBoots(store, node);
  if (before !== 'lost' || reboot.step.by !== 'quick') return;
  if (await ask(on, wasQuickQuery)) return earnQuickBoots(store, node);
  const what = `${node} was not healthy after its quick boot, and boots normally from now on`;
  if (context.state().warnings.some((warning) => warning.what === what)) return;
  await context.record({ type: 'warned', subject: node, what, next: `to try again: rm /var/lib/proxroll/${quickBootsPath(node)}` });
}

/** What to do when something is missing after a quick boot: it has reset no hardware. */
export function wayOutOfQuickBoot(node: string, { state }: Context): string | undefined {
  const reboot = state().steps.get(stepId(node, 'reboot'));
  if (reboot?.step.kind !== 'reboot' || reboot.step.by !== 'quick') return undefined;
  return `a quick boot resets no hardware: if some of ${node} is missing, switch it off and on; else fix what was seen; then: proxroll resume`;
}
