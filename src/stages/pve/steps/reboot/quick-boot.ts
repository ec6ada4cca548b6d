/** Prepares and cancels quick boots (kexec), and tracks whether each node is eligible for them. */
import { CommandFailedError, runCommandOrThrow, UnparsableOutputError } from '../../../../clients/core/command.ts';
import { bootIdQuery } from '../../../../clients/linux/host.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { buildNodeStepId, type RebootStep } from '../../../../model/plan/step.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { getHostFacts } from '../../discovery/nodes/node-selectors.ts';
import {
  markNodeEligibleForKexec,
  recordKexecBootAttempt,
  readKexecBootHistory,
  getKexecBootHistoryPath,
} from '../../discovery/kernels/quick-boot-history.ts';
import { clearOneShotBootEntry } from '../../clients/boot/kernel-trial.ts';
import {
  readKernelCommandLine,
  isKexecLoadedQuery,
  buildKexecLoadCommand,
  kernelPanicRebootDelayQuery,
  kexecUnloadCommand,
  wasBootedByKexecQuery,
} from '../../clients/boot/kexec.ts';
import { getNodeSettings } from '../../../../config/node-settings.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

/**
 * Loads the next kernel for a quick boot, and warns if kexec rejects it.
 *
 * @returns `false` if the node must reboot normally.
 */
export async function loadKexecKernel(
  { machine: node, trial }: RebootStep,
  cluster: ClusterState,
  bootId: string,
  context: RunContext,
): Promise<boolean> {
  const { kernel } = getHostFacts(cluster, node);
  if (!kernel.known) return false;
  const shell = getHostShell(context, node);
  const next = trial?.kernel ?? kernel.value.expected;
  try {
    await runCommandOrThrow(
      shell,
      buildKexecLoadCommand(
        next,
        await readKernelCommandLine(shell, next, kernel.value.loader),
        await runQuery(shell, kernelPanicRebootDelayQuery),
      ),
    );
  } catch (error) {
    if (!(error instanceof CommandFailedError || error instanceof UnparsableOutputError)) throw error;
    await context.record({
      type: 'warned',
      subject: node,
      headline: `${node} will reboot normally because kernel ${next} could not be loaded for a quick boot: ${error.message}`,
      advice: `if this keeps happening, set nodes.${node}.reboot_by: normal`,
    });
    return false;
  }
  if (!(await recordKexecBootAttempt(context.runtime.ports.store, node, bootId))) return false;
  // The boot loader's one-time entry for the new kernel is removed, because it would otherwise be used after a power failure.
  if (trial !== undefined) await clearOneShotBootEntry(shell, trial.by);
  return true;
}

/**
 * Cancels a prepared quick boot. Otherwise even a normal reboot would start the loaded kernel, and the recorded attempt would count as a
 * failed quick boot.
 */
export async function unloadKexecKernel(node: string, context: RunContext): Promise<void> {
  const shell = getHostShell(context, node);
  const { store } = context.runtime.ports;
  if ((await readKexecBootHistory(store, node, await runQuery(shell, bootIdQuery))) === 'earned')
    await markNodeEligibleForKexec(store, node);
  if (await runQuery(shell, isKexecLoadedQuery)) await runCommandOrThrow(shell, kexecUnloadCommand);
}

/** Makes a node eligible for quick boots once it is healthy after a reboot, unless that reboot was a quick boot that failed. */
export async function updateKexecEligibility(node: string, context: RunContext): Promise<void> {
  const wanted = getNodeSettings(context.runtime.config, node).reboot_by;
  const reboot = context.state().steps.get(buildNodeStepId(node, 'reboot'));
  if ((wanted !== 'auto' && wanted !== 'quick') || reboot?.status !== 'done' || reboot.step.kind !== 'reboot' || reboot.step.by === 'soft')
    return;
  const { store } = context.runtime.ports;
  const shell = getHostShell(context, node);
  const before = await readKexecBootHistory(store, node, await runQuery(shell, bootIdQuery));
  if (before === 'not yet') await markNodeEligibleForKexec(store, node);
  if (before !== 'lost' || reboot.step.by !== 'quick') return;
  if (await runQuery(shell, wasBootedByKexecQuery)) return markNodeEligibleForKexec(store, node);
  const headline = `${node} was not healthy after its quick boot, so it will reboot normally from now on`;
  if (context.state().warnings.some((warning) => warning.headline === headline)) return;
  await context.record({
    type: 'warned',
    subject: node,
    headline,
    advice: rich`to allow quick boots again: ${cmd`rm /var/lib/proxroll/${getKexecBootHistoryPath(node)}`}`,
  });
}

/** Returns advice for a node that has not recovered from a quick boot, which does not reset any hardware. */
export function findKexecRecoveryAdvice(node: string, { state }: RunContext): RichText | undefined {
  const reboot = state().steps.get(buildNodeStepId(node, 'reboot'));
  if (reboot?.step.kind !== 'reboot' || reboot.step.by !== 'quick') return undefined;
  return rich`a quick boot does not reset hardware, so power-cycle ${node} if a device is missing; otherwise fix the problem above; then: ${cmd`proxroll resume`}`;
}
