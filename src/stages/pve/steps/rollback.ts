/** Implements the steps that reject a bad version, pin the previous kernel, and lift that pin again. */
import { runQueries, runQuery } from '../../../clients/core/query.ts';
import { bootLoaderQuery, kernelPinsQuery, type KernelPins } from '../../../clients/linux/kernel/kernel.ts';
import { addRejections, readRejections, RejectionListError } from '../../../clients/proxmox/cluster/rejections.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepHandler } from '../../../engine/context/step-handler.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { describePartitionsLackingKernel } from '../../../gates/boot-safety/boot-readiness.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import { findRejection } from '../../../model/rejected-versions/rejection.ts';
import {
  buildNodeStepId,
  formatRejectedVersions,
  type PinKernelStep,
  type RejectStep,
  type UnpinKernelStep,
} from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { clearOneShotBootEntry } from '../clients/boot/kernel-trial.ts';
import {
  liftRollbackPin,
  readRollbackPin,
  removeRollbackPinRecord,
  rollbackPinRecordQuery,
  setRollbackPin,
} from '../clients/boot/rollback-pin.ts';
import { readPinDuringTrial } from '../clients/boot/trial-pin.ts';
import { getHostFacts } from '../discovery/nodes/node-selectors.ts';
import { findKernelReplacingPin } from '../plan/reboot/kernel-pin.ts';
import { findActiveKernelTrialBoot } from './reboot/kernel-trial.ts';
import { waitForNodeFacts } from './wait-for-checks.ts';
import { formatRollbackCommand, toRollbackRequest } from '../../../model/run/rollback.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

const rejectionAdvice = rich`check the quorum with ${cmd`pvecm status`}, and the list with ${cmd`proxroll reject`}; then: ${cmd`proxroll resume`}`;

function describeFailedRejection(node: string): string {
  return `the bad version could not be rejected, so ${node} was not rolled back`;
}

export const rejectHandler: StepHandler<RejectStep> = {
  run: async ({ machine: node, versions, reason }, _remembered, context) => {
    const { shell, clock } = context.runtime.ports;
    const { by } = context.state().handover ?? context.state();
    const origin = { reason, atMs: clock.now(), ...omitUndefined({ by }) };
    const rejections = versions.map((version) => ({ ...version, ...origin }));
    try {
      await addRejections(shell, rejections);
    } catch (error) {
      if (!(error instanceof RejectionListError)) throw error;
      throw new PauseError('rollback.failed', {
        headline: describeFailedRejection(node),
        evidence: error.message,
        advice: rejectionAdvice,
      });
    }
  },
  probe: async ({ machine: node, versions }, _remembered, context) => {
    const rejections = unwrapQueryResultOrThrow(await readRejections(context.runtime.ports.shell));
    const missing = versions.filter(({ package: name, version }) => findRejection(rejections, node, name, version) === undefined);
    return missing.length === 0
      ? { yes: true }
      : { yes: false, evidence: `not rejected yet: ${formatRejectedVersions(missing)}`, again: true };
  },
  onTimeout: createPauseOnTimeoutHandler('rollback.failed', describeFailedRejection, rejectionAdvice),
};

/** `keepsPin` means that an administrator has pinned the same kernel since the plan. That pin stays theirs. */
type PinDecision = { readonly keepsPin?: true };

export const pinKernelHandler: StepHandler<PinKernelStep, PinDecision> = {
  remember: async (step, context) => {
    const { id, machine: node, kernel } = step;
    const shell = getHostShell(context, node);
    const pins = await runQuery(shell, kernelPinsQuery);
    const isOwn = await isPinOwnOrThrow(step, pins, context);
    // An earlier attempt may have set the pin without writing its record.
    if (isOwn || pins.pinned !== kernel || context.state().steps.get(id)?.firstAtMs !== undefined) return {};
    return (await readPinDuringTrial(shell, findActiveKernelTrialBoot(node, context))).owner === 'trial' ? {} : { keepsPin: true };
  },
  run: async (step, { keepsPin }, context) => {
    const { machine: node, kernel } = step;
    const shell = getHostShell(context, node);
    const results = await runQueries(shell, { pins: kernelPinsQuery, loader: bootLoaderQuery });
    const pins = unwrapQueryResultOrThrow(results.pins);
    await isPinOwnOrThrow(step, pins, context);
    if (keepsPin === true && pins.pinned === kernel) return;
    const trial = findActiveKernelTrialBoot(node, context);
    if (trial !== undefined) await clearOneShotBootEntry(shell, trial.by);
    await setRollbackPin(shell, step, unwrapQueryResultOrThrow(results.loader));
    // Ending the trial in the usual way would make the bad kernel the default.
    if (trial !== undefined) await context.record({ type: 'change.reverted', change: trial });
  },
  probe: async ({ machine: node, kernel, badKernel }, { keepsPin }, context) => {
    const shell = getHostShell(context, node);
    const pins = await runQuery(shell, kernelPinsQuery);
    const own = unwrapQueryResultOrThrow(await readRollbackPin(shell, pins));
    if (keepsPin === true && own === undefined && pins.pinned === kernel && pins.pinnedForNextBoot === undefined)
      return { yes: true, detail: 'someone has pinned this kernel since the plan, and no run will lift that pin' };
    if (own?.kernel !== kernel || own.badKernel !== badKernel || findActiveKernelTrialBoot(node, context) !== undefined)
      return { yes: false, evidence: `${node} is not set to boot kernel ${kernel}`, again: true };
    // The plan has assumed that the pin copies the kernel, and the refresh only warns about a partition that it cannot write.
    const lacking = describePartitionsLackingKernel(await runQuery(shell, bootLoaderQuery), kernel);
    return lacking === undefined ? { yes: true } : { yes: false, evidence: `kernel ${kernel} is ${lacking}`, again: true };
  },
  onTimeout: createPauseOnTimeoutHandler(
    'rollback.failed',
    (node) => `the previous kernel could not be pinned on ${node}`,
    (node) => rich`on ${node}: ${cmd`proxmox-boot-tool status`}, and repair what it reports; then: ${cmd`proxroll resume`}`,
  ),
};

/**
 * Returns whether the pin in force is that of a rollback.
 *
 * @throws PauseError if someone has pinned another kernel than the step would.
 */
async function isPinOwnOrThrow({ machine: node, kernel }: PinKernelStep, pins: KernelPins, context: RunContext): Promise<boolean> {
  const own = unwrapQueryResultOrThrow(await readRollbackPin(getHostShell(context, node), pins));
  const expected = [kernel, own?.kernel, findActiveKernelTrialBoot(node, context)?.before];
  const foreign = pins.pinnedForNextBoot ?? (expected.includes(pins.pinned) ? undefined : pins.pinned);
  if (foreign === undefined) return own !== undefined;
  throw new PauseError('rollback.failed', {
    headline: `someone has pinned another kernel on ${node} since the rollback was planned`,
    evidence: `${foreign} is pinned`,
    advice: rich`to keep that pin: ${cmd`proxroll cancel`}; or on ${node}: ${cmd`proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh`}; then: ${cmd`proxroll resume`}`,
  });
}

type UnpinDecision = {
  readonly lifts: boolean;
  /** These two describe the pin that takes the place of the lifted one. */
  readonly kernel?: string;
  readonly badKernel?: string;
};

export const unpinKernelHandler: StepHandler<UnpinKernelStep, UnpinDecision> = {
  remember: ({ machine: node }, context) => decideUnpinning(node, context),
  run: async ({ machine: node }, { lifts, kernel, badKernel }, context) => {
    if (!lifts) return;
    const next = kernel === undefined || badKernel === undefined ? undefined : { kernel, badKernel };
    const shell = getHostShell(context, node);
    const results = await runQueries(shell, { pins: kernelPinsQuery, loader: bootLoaderQuery });
    const pins = unwrapQueryResultOrThrow(results.pins);
    const isPinned = (pins.pinnedForNextBoot ?? pins.pinned) !== undefined;
    const isOwn = unwrapQueryResultOrThrow(await readRollbackPin(shell, pins)) !== undefined;
    // An interrupted attempt may have moved the pin without writing its record.
    if (next !== undefined && (isOwn || (pins.pinned === next.kernel && pins.pinnedForNextBoot === undefined)))
      await setRollbackPin(shell, { ...next, isMoved: true }, unwrapQueryResultOrThrow(results.loader));
    else if (isPinned && !isOwn) await removeRollbackPinRecord(shell);
    else await liftRollbackPin(shell, unwrapQueryResultOrThrow(results.loader));
  },
  probe: async ({ machine: node }, { lifts, kernel }, context) => {
    if (!lifts)
      return { yes: true, detail: 'the pin stays, because the later kernel is missing or rejected, or someone has changed the pin' };
    const record = await runQuery(getHostShell(context, node), rollbackPinRecordQuery);
    if (record === 'none' || (record !== 'damaged' && record.kernel === kernel)) return { yes: true };
    return { yes: false, evidence: `${node} still has the pin of its rollback`, again: true };
  },
  onTimeout: createPauseOnTimeoutHandler(
    'rollback.failed',
    (node) => `the kernel pin of an earlier rollback could not be lifted on ${node}`,
    (node) => rich`on ${node}: ${cmd`proxmox-boot-tool status`}, and repair what it reports; then: ${cmd`proxroll resume`}`,
  ),
};

/**
 * Checks that a rollback has reached its kernel. The reboot follows whichever pin is in force, and someone may have changed that.
 *
 * @throws PauseError
 */
export async function assertKernelRolledBack(node: string, context: RunContext): Promise<void> {
  const { rollback } = context.state();
  if (rollback?.kind !== 'kernel') return;
  const { running, expected } = unwrapQueryResultOrThrow(getHostFacts(await waitForNodeFacts(node, context), node).kernel);
  if (running === rollback.to && expected === rollback.to) return;
  // The node may have booted the bad kernel before the pin was written. A reboot that the plan did not show needs a new plan.
  const lacksReboot = expected === rollback.to && context.state().steps.get(buildNodeStepId(node, 'reboot')) === undefined;
  const retry = lacksReboot ? 'to plan its reboot' : rich`on ${node}: ${cmd`proxmox-boot-tool kernel list`}; to try again`;
  throw new PauseError('rollback.failed', {
    headline: `${node} is not rolled back to kernel ${rollback.to}`,
    evidence: `it runs ${running}, and will boot ${expected}${lacksReboot ? '; this rollback was planned without a reboot' : ''}`,
    advice: rich`${retry}: ${formatRollbackCommand(toRollbackRequest(rollback))}; to leave the node as it is: ${cmd`proxroll cancel`}`,
  });
}

/** The plan only predicted the later kernel, which may have been rejected or withdrawn since. */
async function decideUnpinning(node: string, context: RunContext): Promise<UnpinDecision> {
  const kernel = unwrapQueryResultOrThrow(getHostFacts(await waitForNodeFacts(node, context), node).kernel);
  const rejections = unwrapQueryResultOrThrow(await readRejections(context.runtime.ports.shell));
  const replacement = findKernelReplacingPin(node, kernel, emptyPackageSet, rejections, context.runtime.config);
  if (replacement === undefined || kernel.rollbackPin === undefined) return { lifts: false };
  return replacement.needsPin ? { lifts: true, kernel: replacement.kernel, badKernel: kernel.rollbackPin.badKernel } : { lifts: true };
}
