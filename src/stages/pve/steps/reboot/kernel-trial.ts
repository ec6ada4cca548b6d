/**
 * Tries a new kernel for one boot while the running kernel stays the default. The new kernel only becomes the default once the node is
 * healthy again, so a power cycle before then boots the old one.
 */
import { bootIdQuery } from '../../../../clients/linux/host.ts';
import { runningKernelQuery } from '../../../../clients/linux/kernel/kernel.ts';
import { unpinKernel, clearOneShotBootEntry, isKernelTrialArmed, armKernelTrial } from '../../clients/boot/kernel-trial.ts';
import { readPinDuringTrial, setTrialPin } from '../../clients/boot/trial-pin.ts';
import { runQuery, runQueries } from '../../../../clients/core/query.ts';
import type { KernelTrialBoot } from '../../../../model/cluster/node.ts';
import { formatRevertCommand, type TemporaryChange } from '../../../../model/run/temporary-change.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { buildNodeStepId, type MakeKernelDefaultStep, type BootKernelOnceStep } from '../../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepHandler } from '../../../../engine/context/step-handler.ts';
import { UnreadableStateError } from '../../../../engine/errors/transient-errors.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

type KernelTrialChange = Extract<TemporaryChange, { kind: 'kernel-trial' }>;

export const armKernelTrialBootHandler: StepHandler<BootKernelOnceStep, { bootId: string }> = {
  remember: async ({ machine: node }, context) => ({ bootId: await runQuery(getHostShell(context, node), bootIdQuery) }),
  run: async ({ machine: node, trial }, { bootId }, context) => {
    if (isTrialEnabled(context)) await beginTrial(node, trial, bootId, context);
    else await endTrial(node, context);
  },
  probe: async ({ machine: node, trial }, _remembered, context) => {
    const change = findActiveKernelTrialBoot(node, context);
    if (!isTrialEnabled(context) && change === undefined) return { yes: true, detail: 'new_kernel: boot' };
    if (isTrialEnabled(context) && (await isTrialArmed(node, trial, context)))
      return { yes: true, detail: `${trial.kernel} selected for the next boot only, with ${trial.before} as the fallback` };
    return { yes: false, evidence: `the boot loader of ${node} is not set to boot kernel ${trial.kernel} once`, again: true };
  },
  onTimeout: ({ machine: node, trial }, evidence) => ({
    code: 'trial.failed',
    reason: {
      headline: `could not set up a one-time boot of kernel ${trial.kernel} on ${node}`,
      evidence,
      advice: rich`set "new_kernel: boot" to boot the new kernel without a trial, then: ${cmd`proxroll resume`}`,
    },
  }),
};

export const makeNewKernelDefaultHandler: StepHandler<MakeKernelDefaultStep> = {
  run: async ({ machine: node }, _remembered, context) => {
    const change = findActiveKernelTrialBoot(node, context);
    if (change === undefined) return;
    const shell = getHostShell(context, node);
    const { bootId, running } = await runQueries(shell, { bootId: bootIdQuery, running: runningKernelQuery });
    if (!bootId.known) throw new UnreadableStateError(bootId.why);
    if (!running.known) throw new UnreadableStateError(running.why);
    const hasPassed = running.value === change.kernel && context.state().steps.get(buildNodeStepId(node, 'rejoin'))?.status === 'done';
    // An administrator's pin stays in any case, so ending the trial cannot make an unverified kernel the default.
    if (bootId.value !== change.bootId && !hasPassed && (await readPinDuringTrial(shell, change)).owner !== 'administrator')
      throw buildUnverifiedKernelPause(change, running.value);
    await endTrial(node, context);
  },
  probe: ({ machine: node }, _remembered, context) => {
    const change = findActiveKernelTrialBoot(node, context);
    if (change === undefined) return Promise.resolve({ yes: true });
    return Promise.resolve({ yes: false, evidence: `${change.before} is still the default kernel on ${node}`, again: true });
  },
  onTimeout: createPauseOnTimeoutHandler(
    'trial.failed',
    (node) => `could not make the new kernel the default on ${node}`,
    (node) => rich`on ${node}: ${cmd`proxmox-boot-tool kernel unpin`}; ${cmd`proxmox-boot-tool refresh`}; then: ${cmd`proxroll resume`}`,
  ),
};

/** Sets the one-time boot entry again if it is gone, for example because a power failure has used it up. */
export async function rearmKernelTrialBoot(node: string, trial: KernelTrialBoot, bootId: string, context: RunContext): Promise<void> {
  if (isTrialEnabled(context) && !(await isTrialArmed(node, trial, context))) await beginTrial(node, trial, bootId, context);
}

/** Builds the `PauseError` for a node that should have booted a new kernel on trial but came back on the old one. */
export function buildOldKernelBootedPauseError(node: string, running: string, { kernel }: KernelTrialBoot): PauseError {
  return new PauseError('reboot.old-kernel', {
    headline: `${node} came back on its old kernel`,
    evidence: `either kernel ${kernel} failed its trial boot or the node lost power afterwards; ${running} is running and remains the default`,
    advice: formatFailedBootAdvice(node, kernel, running),
  });
}

function isTrialEnabled(context: RunContext): boolean {
  return context.runtime.config.new_kernel !== 'boot';
}

export function findActiveKernelTrialBoot(node: string, context: RunContext): KernelTrialChange | undefined {
  return context
    .state()
    .temporaryChanges.find((change): change is KernelTrialChange => change.kind === 'kernel-trial' && change.node === node);
}

async function isTrialArmed(node: string, trial: KernelTrialBoot, context: RunContext): Promise<boolean> {
  const shell = getHostShell(context, node);
  const change = findActiveKernelTrialBoot(node, context);
  return change !== undefined && (await readPinDuringTrial(shell, change)).owner === 'trial' && (await isKernelTrialArmed(shell, trial));
}

async function beginTrial(node: string, trial: KernelTrialBoot, bootId: string, context: RunContext): Promise<void> {
  const shell = getHostShell(context, node);
  const active = findActiveKernelTrialBoot(node, context);
  const pin = await readPinDuringTrial(shell, active);
  if (pin.owner === 'administrator') {
    // A one-time boot entry that is already set would override that pin.
    await endTrial(node, context);
    throw new PauseError('trial.failed', {
      headline: `someone pinned a kernel on ${node} during the run, which prevents the trial boot of ${trial.kernel}`,
      evidence: `${pin.kernel} is pinned`,
      advice: rich`on ${node}: ${cmd`proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh`}, or set "new_kernel: boot" in the configuration; then: ${cmd`proxroll resume`}`,
    });
  }
  if (pin.owner === 'nobody' || active?.pinnedAtMs === undefined) {
    const change: KernelTrialChange = { kind: 'kernel-trial', node, bootId: active?.bootId ?? bootId, ...trial };
    // The time of an earlier pin has to go first, or the new pin would look like an administrator's after a crash.
    if (active === undefined || active.pinnedAtMs !== undefined) await context.record({ type: 'change.made', change });
    await context.record({ type: 'change.made', change: { ...change, pinnedAtMs: await setTrialPin(shell, trial.before) } });
  }
  await armKernelTrial(shell, trial);
}

/** Makes the newest kernel the default again, unless someone else has pinned a kernel in the meantime. */
async function endTrial(node: string, context: RunContext): Promise<void> {
  const change = findActiveKernelTrialBoot(node, context);
  if (change === undefined) return;
  const shell = getHostShell(context, node);
  await clearOneShotBootEntry(shell, change.by);
  const pin = await readPinDuringTrial(shell, change);
  if (pin.owner !== 'administrator') await unpinKernel(shell, change.by);
  // A rollback relies on that pin. Advice to remove it would bring the rejected kernel back.
  else if (context.state().rollback?.to !== pin.kernel)
    await context.record({
      type: 'warned',
      subject: node,
      headline: `${node} will not boot its newest kernel: someone pinned ${pin.kernel} during the run, and that pin was kept`,
      advice: formatRevertCommand(change),
    });
  await context.record({ type: 'change.reverted', change });
}

function buildUnverifiedKernelPause(change: KernelTrialChange, running: string): PauseError {
  const { node, kernel, before } = change;
  const [evidence, advice] =
    running === kernel
      ? [
          `${kernel} is running, but the node has not passed its health checks`,
          rich`to make ${kernel} the default: ${formatRevertCommand(change)}`,
        ]
      : [
          `${running} is running: either ${kernel} failed to boot or the node lost power afterwards`,
          formatFailedBootAdvice(node, kernel, running),
        ];
  return new PauseError('reboot.old-kernel', { headline: `${before} remains the default kernel on ${node}`, evidence, advice });
}

function formatFailedBootAdvice(node: string, kernel: string, running: string): RichText {
  return rich`check the console and ${cmd`journalctl -b -1`} on ${node}; either keep ${running} as the default with ${cmd`proxroll rollback ${node}`}, or select ${kernel} in the boot menu, then: ${cmd`proxroll resume`}`;
}
