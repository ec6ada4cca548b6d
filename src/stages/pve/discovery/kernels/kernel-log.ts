/** Combines the readings of a node's kernel log into one list of messages. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { findFaultyDevice, labelKernelMessages, type DeviceRoles } from '../../clients/boot/device-labels.ts';
import { isKernelFault } from '../../../../model/kernels/kernel-faults.ts';
import { listDistinctKernelErrors } from '../../../../model/kernels/kernel-messages.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { deviceRolesQuery } from '../../clients/boot/kernel-devices.ts';
import { earlierKernelErrorsQuery, earlierKernelWarningsQuery } from '../../clients/boot/kernel-log.ts';
import { tryQueries } from '../try-read.ts';

type KernelLog = QueryResult<readonly string[]>;

interface KernelLogReadings {
  readonly kernelErrors: KernelLog;
  readonly kernelWarnings: KernelLog;
  /** The ring buffer may still have messages that the journal has dropped. It need not be readable. */
  readonly buffers?: readonly KernelLog[];
}

/** The node is asked for its devices only if a fault names one. */
export async function resolveKernelLog(
  shell: HostShell,
  { kernelErrors, kernelWarnings, buffers = [] }: KernelLogReadings,
  boot = '0',
): Promise<KernelLog> {
  if (!kernelErrors.known) return kernelErrors;
  if (!kernelWarnings.known) return kernelWarnings;
  const lines = [...buffers.flatMap((buffer) => valueOrDefault(buffer, [])), ...kernelErrors.value, ...kernelWarnings.value];
  const namesDevice = lines.some((line) => findFaultyDevice(line) !== undefined);
  const roles = namesDevice ? await tryQuery(shell, deviceRolesQuery(boot)) : knownValue<DeviceRoles>(new Map());
  return mapQueryResult(roles, (known) => listDistinctKernelErrors(labelKernelMessages(lines, known)));
}

export async function readFaultsOfBoot(shell: HostShell, bootId: string): Promise<KernelLog> {
  const boot = bootId.replaceAll('-', '');
  const readings = await tryQueries(shell, {
    kernelErrors: earlierKernelErrorsQuery(boot),
    kernelWarnings: earlierKernelWarningsQuery(boot),
  });
  return mapQueryResult(await resolveKernelLog(shell, readings, boot), (lines) => lines.filter(isKernelFault));
}
