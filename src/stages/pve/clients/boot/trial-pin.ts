/**
 * Sets the fallback pin of a trial boot, and tells it from an administrator's pin of the same kernel. `proxmox-boot-tool kernel pin`
 * rewrites its file each time, even if the kernel stays the same, so the file's modification time identifies a pin.
 */
import {
  assertNotCliOption,
  commandTimeoutsMs,
  mutatingCommand,
  runCommandOrThrow,
  type HostShell,
} from '../../../../clients/core/command.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { kernelPinsQuery, kernelPinTimeQuery } from '../../../../clients/linux/kernel/kernel.ts';

export type PinDuringTrial = { readonly owner: 'nobody' | 'trial' } | { readonly owner: 'administrator'; readonly kernel: string };

/**
 * Pins the kernel and returns the modification time of the pin's file.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function setTrialPin(target: HostShell, kernel: string): Promise<number> {
  await runCommandOrThrow(
    target,
    mutatingCommand(commandTimeoutsMs.loader, 'proxmox-boot-tool', 'kernel', 'pin', assertNotCliOption(kernel)),
  );
  return runQuery(target, kernelPinTimeQuery);
}

/**
 * Finds out who has set the pin in force.
 *
 * @param trial The journaled trial, if one has begun. It has no time if it was interrupted while it set the pin.
 *   Only the kernel can be compared then.
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function readPinDuringTrial(
  target: HostShell,
  trial: { readonly before: string; readonly pinnedAtMs?: number } | undefined,
): Promise<PinDuringTrial> {
  const { pinned, pinnedForNextBoot } = await runQuery(target, kernelPinsQuery);
  if (pinnedForNextBoot !== undefined) return { owner: 'administrator', kernel: pinnedForNextBoot };
  if (pinned === undefined) return { owner: 'nobody' };
  const isOwn =
    pinned === trial?.before && (trial.pinnedAtMs === undefined || trial.pinnedAtMs === (await runQuery(target, kernelPinTimeQuery)));
  return isOwn ? { owner: 'trial' } : { owner: 'administrator', kernel: pinned };
}
