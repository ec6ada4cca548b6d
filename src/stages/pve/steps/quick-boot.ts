/** A quick boot, from loading the next kernel to what the node has earned by it. */
import { CommandFailedError, runOrThrow, UnparsableOutputError, type HostShell } from '../../../clients/core/command.ts';
import { bootIdQuery } from '../../../clients/linux/host.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { wrapToRunOutsideSandbox } from '../../../clients/linux/sandbox.ts';
import { buildNodeStepId, type RebootStep } from '../../../model/plan/step.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { ShellCommand } from '../../../ports/shell.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { getHostFacts, getConfiguredRebootMethod } from '../discovery/node-selectors.ts';
import { allowQuickBoots, recordQuickBootAttempt, readQuickBootHistory, getQuickBootHistoryPath } from '../discovery/quick-boot-history.ts';
import { clearOneShotBootEntry } from '../clients/boot/kernel-trial.ts';
import {
  readKernelCommandLine,
  isKexecLoadedQuery,
  buildKexecLoadCommand,
  panicDelayQuery,
  kexecUnloadCommand,
  wasBootedByKexecQuery,
} from '../clients/boot/kexec.ts';

/** @returns false when the node must boot normally, which is told @throws ShellError */
export async function loadKexecKernel(
  { node, trial }: RebootStep,
  snapshot: ClusterState,
  bootId: string,
  context: RunContext,
): Promise<boolean> {
  const { kernel } = getHostFacts(snapshot, node);
  if (!kernel.known) return false;
  const on = getHostShell(context, node);
  const next = trial?.kernel ?? kernel.value.expected;
  try {
    await runKexec(
      on,
      buildKexecLoadCommand(next, await readKernelCommandLine(on, next, kernel.value.loader), await runQuery(on, panicDelayQuery)),
    );
  } catch (error) {
    if (!(error instanceof CommandFailedError || error instanceof UnparsableOutputError)) throw error;
    await context.record({
      type: 'warned',
      subject: node,
      what: `${node} boots normally, because kernel ${next} could not be loaded for a quick boot: ${error.message}`,
      next: `reboot_by_node: { ${node}: normal } if it stays so`,
    });
    return false;
  }
  if (!(await recordQuickBootAttempt(context.runtime.ports.store, node, bootId))) return false;
  // The loader was told to take the new kernel once, and would do so after a power cut.
  if (trial !== undefined) await clearOneShotBootEntry(on, trial.by);
  return true;
}

/**
 * For a quick boot that is not carried out, before or instead of a normal one: a loaded kernel would be started all the same, and what was noted
 * would count as a quick boot that has failed. @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function unloadKexecKernel(node: string, context: RunContext): Promise<void> {
  const on = getHostShell(context, node);
  const { store } = context.runtime.ports;
  if ((await readQuickBootHistory(store, node, await runQuery(on, bootIdQuery))) === 'earned') await allowQuickBoots(store, node);
  if (await runQuery(on, isKexecLoadedQuery)) await runKexec(on, kexecUnloadCommand);
}

/** On the node that runs proxroll, the sandbox of the service forbids the system calls of kexec. */
async function runKexec(on: HostShell, command: ShellCommand): Promise<void> {
  await runOrThrow(on, { ...command, argv: wrapToRunOutsideSandbox(command.argv, command.deadlineMs / 1000) });
}

/** When a node is healthy after its reboot it has earned quick boots, unless that should have been one and was not. */
export async function updateQuickBootEligibility(node: string, context: RunContext): Promise<void> {
  const wanted = getConfiguredRebootMethod(node, context.runtime.config);
  const reboot = context.state().steps.get(buildNodeStepId(node, 'reboot'));
  if ((wanted !== 'auto' && wanted !== 'quick') || reboot?.status !== 'done' || reboot.step.kind !== 'reboot' || reboot.step.by === 'soft')
    return;
  const { store } = context.runtime.ports;
  const on = getHostShell(context, node);
  const before = await readQuickBootHistory(store, node, await runQuery(on, bootIdQuery));
  if (before === 'not yet') await allowQuickBoots(store, node);
  if (before !== 'lost' || reboot.step.by !== 'quick') return;
  if (await runQuery(on, wasBootedByKexecQuery)) return allowQuickBoots(store, node);
  const what = `${node} was not healthy after its quick boot, and boots normally from now on`;
  if (context.state().warnings.some((warning) => warning.what === what)) return;
  await context.record({
    type: 'warned',
    subject: node,
    what,
    next: `to try again: rm /var/lib/proxroll/${getQuickBootHistoryPath(node)}`,
  });
}

/** What to do when something is missing after a quick boot: it has reset no hardware. */
export function findQuickBootRecoveryAdvice(node: string, { state }: RunContext): string | undefined {
  const reboot = state().steps.get(buildNodeStepId(node, 'reboot'));
  if (reboot?.step.kind !== 'reboot' || reboot.step.by !== 'quick') return undefined;
  return `a quick boot resets no hardware: if some of ${node} is missing, switch it off and on; else fix what was seen; then: proxroll resume`;
}
