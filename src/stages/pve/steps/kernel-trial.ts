/**
 * A new kernel boots once, with the running one as the default, and becomes the default when its node is back to normal. A node that is switched
 * off and on in between boots the old kernel.
 */
import { bootIdQuery } from '../../../clients/linux/host.ts';
import { kernelPinsQuery, runningKernelQuery, type KernelPins } from '../../../clients/linux/kernel.ts';
import { unpinKernel, clearOneShotBootEntry, isKernelTrialArmed, armKernelTrial } from '../clients/boot/kernel-trial.ts';
import { runQuery, runQueries } from '../../../clients/core/query.ts';
import type { KernelTrial } from '../../../model/cluster/node.ts';
import { formatRevertCommand, type TemporaryChange } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { buildNodeStepId, type KeepKernelStep, type TryKernelStep } from '../../../model/plan/step.ts';
import { getHostShell, pauseOnTimeout, type RunContext, type StepHandler } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';

type KernelTrialChange = Extract<TemporaryChange, { kind: 'kernel-trial' }>;

export const tryKernelHandler: StepHandler<TryKernelStep, { bootId: string }> = {
  remember: async ({ node }, context) => ({ bootId: await runQuery(getHostShell(context, node), bootIdQuery) }),
  run: async ({ node, trial }, { bootId }, context) => {
    if (isTrialEnabled(context)) await beginTrial(node, trial, bootId, context);
    else await endTrial(node, context);
  },
  probe: async ({ node, trial }, _remembered, context) => {
    const loan = findKernelTrial(node, context);
    if (!isTrialEnabled(context) && loan === undefined) return { yes: true, detail: 'new_kernel: boot' };
    if (isTrialEnabled(context) && (await isTrialArmed(node, trial, context)))
      return { yes: true, detail: `${trial.kernel} once, then ${trial.before}` };
    return { yes: false, seen: `the boot loader of ${node} does not have kernel ${trial.kernel} for one boot`, again: true };
  },
  onTimeout: ({ node, trial }, seen) => ({
    code: 'trial.failed',
    reason: {
      what: `the boot loader of ${node} cannot be told to try kernel ${trial.kernel} once`,
      seen,
      next: 'set new_kernel: boot to boot it as usual, then: proxroll resume',
    },
  }),
};

export const keepKernelHandler: StepHandler<KeepKernelStep> = {
  run: async ({ node }, _remembered, context) => {
    const loan = findKernelTrial(node, context);
    if (loan === undefined) return;
    const { bootId, running } = await runQueries(getHostShell(context, node), { bootId: bootIdQuery, running: runningKernelQuery });
    if (!bootId.known) throw new UnreadableStateError(bootId.why);
    if (!running.known) throw new UnreadableStateError(running.why);
    const hasPassed = running.value === loan.kernel && context.state().steps.get(buildNodeStepId(node, 'rejoin'))?.status === 'done';
    if (bootId.value !== loan.bootId && !hasPassed) throw buildUnverifiedKernelPause(loan, running.value);
    await endTrial(node, context);
  },
  probe: ({ node }, _remembered, context) => {
    const loan = findKernelTrial(node, context);
    if (loan === undefined) return Promise.resolve({ yes: true });
    return Promise.resolve({ yes: false, seen: `${loan.before} is still the default of ${node}`, again: true });
  },
  onTimeout: pauseOnTimeout(
    'trial.failed',
    (node) => `the new kernel could not be made the default of ${node}`,
    (node) => `on ${node}: proxmox-boot-tool kernel unpin; proxmox-boot-tool refresh; then: proxroll resume`,
  ),
};

/** A power cut uses up what was set for one boot. @throws PauseError, what asking the node throws */
export async function renewKernelTrial(node: string, trial: KernelTrial, bootId: string, context: RunContext): Promise<void> {
  if (isTrialEnabled(context) && !(await isTrialArmed(node, trial, context))) await beginTrial(node, trial, bootId, context);
}

/** The pause for a node that was to try a kernel and came up with the old one. */
export function buildOldKernelPause(node: string, running: string, { kernel }: KernelTrial): PauseError {
  return new PauseError('reboot.old-kernel', {
    what: `${node} came back on the kernel before`,
    seen: `kernel ${kernel} was set for one boot, and it runs ${running}, which stays its default: ${kernel} has not come up, or the power was cut since`,
    next: formatFailedBootAdvice(node, kernel, running),
  });
}

function isTrialEnabled(context: RunContext): boolean {
  return context.runtime.config.new_kernel !== 'boot';
}

export function findKernelTrial(node: string, context: RunContext): KernelTrialChange | undefined {
  return context.state().loans.find((loan): loan is KernelTrialChange => loan.kind === 'kernel-trial' && loan.node === node);
}

async function isTrialArmed(node: string, trial: KernelTrial, context: RunContext): Promise<boolean> {
  const on = getHostShell(context, node);
  return (
    findKernelTrial(node, context) !== undefined &&
    isTrialPin(await runQuery(on, kernelPinsQuery), trial) &&
    (await isKernelTrialArmed(on, trial))
  );
}

async function beginTrial(node: string, trial: KernelTrial, bootId: string, context: RunContext): Promise<void> {
  const on = getHostShell(context, node);
  if (findKernelTrial(node, context) === undefined) {
    const { pinned, pinnedForNextBoot } = await runQuery(on, kernelPinsQuery);
    if (pinned !== undefined || pinnedForNextBoot !== undefined)
      throw new PauseError('trial.failed', {
        what: `somebody has pinned a kernel on ${node} meanwhile, so ${trial.kernel} cannot be tried once`,
        seen: `${pinnedForNextBoot ?? pinned ?? ''} is pinned`,
        next: `on ${node}: proxmox-boot-tool kernel unpin, or set new_kernel: boot; then: proxroll resume`,
      });
    await context.record({ type: 'loan.taken', loan: { kind: 'kernel-trial', node, bootId, ...trial } });
  }
  await armKernelTrial(on, trial);
}

/** Makes the newest kernel the default again, unless somebody else has pinned one meanwhile. */
async function endTrial(node: string, context: RunContext): Promise<void> {
  const loan = findKernelTrial(node, context);
  if (loan === undefined) return;
  const on = getHostShell(context, node);
  await clearOneShotBootEntry(on, loan.by);
  const pins = await runQuery(on, kernelPinsQuery);
  const { pinned, pinnedForNextBoot } = pins;
  if (isTrialPin(pins, loan) || (pinned === undefined && pinnedForNextBoot === undefined)) await unpinKernel(on, loan.by);
  else
    await context.record({
      type: 'warned',
      subject: node,
      what: `${node} does not boot its newest kernel: ${pinnedForNextBoot ?? pinned ?? ''} was pinned by somebody else meanwhile, and stays so`,
      next: formatRevertCommand(loan),
    });
  await context.record({ type: 'loan.returned', loan });
}

function isTrialPin({ pinned, pinnedForNextBoot }: KernelPins, { before }: KernelTrial): boolean {
  return pinned === before && pinnedForNextBoot === undefined;
}

function buildUnverifiedKernelPause(loan: KernelTrialChange, running: string): PauseError {
  const { node, kernel, before } = loan;
  const [seen, next] =
    running === kernel
      ? [`${kernel} runs, but the node has not passed its gates`, `when ${kernel} is to be the default: ${formatRevertCommand(loan)}`]
      : [`it runs ${running}: ${kernel} has not come up, or the power was cut since`, formatFailedBootAdvice(node, kernel, running)];
  return new PauseError('reboot.old-kernel', { what: `${before} stays the default of ${node}`, seen, next });
}

function formatFailedBootAdvice(node: string, kernel: string, running: string): string {
  return `find out why (its console; journalctl -b -1 on ${node}); proxroll cancel leaves ${running} as the default; or boot ${kernel} from its menu, then: proxroll resume`;
}
