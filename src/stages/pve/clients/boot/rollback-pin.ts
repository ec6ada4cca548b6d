/**
 * Sets and lifts the kernel pin of `proxroll rollback`. A record on the node says that the pin is proxroll's. It names the time at which
 * proxmox-boot-tool wrote the pin, so a pin that an administrator sets later is theirs, even if it names the same kernel.
 */
import { z } from 'zod';
import {
  assertNotCliOption,
  commandTimeoutsMs,
  mutatingCommand,
  readOnlyCommand,
  runCommandOrThrow,
  type HostShell,
} from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, isFileNotFound, rawQuery, runQueries, runQuery, type Query } from '../../../../clients/core/query.ts';
import type { KernelPins } from '../../../../clients/linux/kernel/kernel.ts';
import type { BootLoader, RollbackPin } from '../../../../model/cluster/node.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';

const recordPath = '/etc/kernel/proxroll-pin';

const releaseSchema = z.string().regex(/^\d[\w.+~-]{0,99}$/);
const recordSchema = z.object({
  kernel: releaseSchema,
  badKernel: releaseSchema,
  isMoved: z.literal(true).exactOptional(),
  atMs: z.number(),
});

/** Reads the record. One that is damaged proves nothing, so the pin then counts as an administrator's. */
export const rollbackPinRecordQuery: Query<RollbackPin | 'none' | 'damaged'> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', recordPath),
  (result, _source, fail) => {
    if (isFileNotFound(result)) return 'none';
    if (result.exitCode !== 0) throw fail();
    try {
      return recordSchema.safeParse(JSON.parse(result.stdout)).data ?? 'damaged';
    } catch (error) {
      if (error instanceof SyntaxError) return 'damaged';
      throw error;
    }
  },
);

/** Reads when proxmox-boot-tool last wrote the permanent pin. */
export const pinWrittenAtQuery: Query<number | 'none'> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%Y', '/etc/kernel/proxmox-boot-pin'),
  (result, source, fail) => {
    if (isFileNotFound(result)) return 'none';
    if (result.exitCode !== 0) throw fail();
    if (!/^\d{1,12}\n?$/.test(result.stdout)) throw createUnparsableOutputError(source, 'a time', result.stdout);
    return Number(result.stdout) * 1000;
  },
);

/**
 * Returns the pin in force if proxroll has set it. A node without a pin is not asked.
 *
 * @throws ShellError
 */
export async function readRollbackPin(target: HostShell, pins: KernelPins): Promise<QueryResult<RollbackPin | undefined>> {
  if (pins.pinned === undefined || pins.pinnedForNextBoot !== undefined) return knownValue(undefined);
  const { record, atMs } = await runQueries(target, { record: rollbackPinRecordQuery, atMs: pinWrittenAtQuery });
  if (!record.known) return record;
  if (typeof record.value === 'string') return knownValue(undefined);
  if (!atMs.known) return atMs;
  return knownValue(record.value.kernel === pins.pinned && record.value.atMs === atMs.value ? record.value : undefined);
}

/**
 * Pins the kernel. The record is written last, so it also shows that the boot loader has been updated. The function is idempotent.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function setRollbackPin(target: HostShell, pin: Omit<RollbackPin, 'atMs'>, loader: BootLoader): Promise<void> {
  await changePin(target, loader, 'pin', assertNotCliOption(pin.kernel));
  const atMs = await runQuery(target, pinWrittenAtQuery);
  const stdin = `${JSON.stringify({ kernel: pin.kernel, badKernel: pin.badKernel, isMoved: pin.isMoved, atMs })}\n`;
  await runCommandOrThrow(target, { ...mutatingCommand(commandTimeoutsMs.file, 'tee', recordPath), stdin });
  // The node is about to reboot, and its present kernel may not shut down cleanly.
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.file, 'sync', recordPath));
}

/**
 * Makes the newest kernel the default again. The record is removed last. The function is idempotent.
 *
 * @throws CommandFailedError, ShellError
 */
export async function liftRollbackPin(target: HostShell, loader: BootLoader): Promise<void> {
  await changePin(target, loader, 'unpin');
  await removeRollbackPinRecord(target);
}

export async function removeRollbackPinRecord(target: HostShell): Promise<void> {
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', recordPath));
}

/** EFI partitions that proxmox-boot-tool manages are only updated by `refresh` (see its manual). */
async function changePin(target: HostShell, loader: BootLoader, ...args: readonly string[]): Promise<void> {
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.loader, 'proxmox-boot-tool', 'kernel', ...args));
  if (loader.kind === 'managed') await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.loader, 'proxmox-boot-tool', 'refresh'));
}
