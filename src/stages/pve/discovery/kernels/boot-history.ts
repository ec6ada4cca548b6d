/** Finds out whether a patched node has crashed, or logged a fault before a reboot, since its baseline was taken. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { errorToUnknownQueryResult } from '../../../../clients/core/query.ts';
import { getKernelBootId } from '../../../../clients/linux/host.ts';
import { findUnexplainedBoots, wasShutDownAt, type WatchedBoots } from '../../../../gates/kernels/unexplained-boots.ts';
import type { BootFindings, BootHistory } from '../../../../model/kernels/boot-history.ts';
import type { KernelRecord } from '../../../../model/kernels/update-trials.ts';
import { valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { readBootHistory } from '../../clients/boot/boot-history.ts';
import { readFaultsOfBoot } from './kernel-log.ts';
import { mayBeCausedByShutdown } from '../../../../model/kernels/kernel-faults.ts';

/**
 * Reading a large journal takes seconds. So the node's is read only if it has rebooted, and those of the others only if it has crashed.
 *
 * @param watched - The node, with the kernel and the boot id of its baseline.
 * @param shells - All nodes that answer.
 */
export async function readBootFindings(
  watched: Pick<KernelRecord, 'node' | 'kernel' | 'bootId' | 'failure'>,
  currentBootId: string,
  shells: readonly HostShell[],
): Promise<BootFindings> {
  const boots = { kernel: watched.kernel, firstBootId: getKernelBootId(watched.bootId), currentBootId: getKernelBootId(currentBootId) };
  if (boots.firstBootId === boots.currentBootId) return { unexplained: [] };
  const own = shells.find(({ host }) => host.name === watched.node);
  if (own === undefined) return { unexplained: [], unknown: 'it does not answer' };
  const history = await tryReadBootHistory(own);
  if (!history.known) return { unexplained: [], unknown: history.why };
  const findings = findUnexplainedBoots(boots, history.value, []);
  const silentAtMs = watched.failure?.silentAtMs;
  const wasShutDown = silentAtMs !== undefined && wasShutDownAt(silentAtMs, history.value);
  const earlier = await readFaultsBeforeReboots(boots, history.value, own);
  if (findings.unexplained.length === 0) return withFaults(wasShutDown ? { ...findings, wasShutDown } : findings, earlier);
  // A node whose journal cannot be read excuses nothing.
  const others = await Promise.all(
    shells.filter((shell) => shell !== own).map(async (shell) => valueOrDefault(await tryReadBootHistory(shell), [])),
  );
  const crashes = findUnexplainedBoots(boots, history.value, others);
  return withFaults(crashes, [...earlier, ...(await readFaultsOfCrash(crashes, own))]);
}

function withFaults(findings: BootFindings, faults: readonly string[]): BootFindings {
  return faults.length === 0 ? findings : { ...findings, faults };
}

/** Each refresh records the faults that it finds, so older boots have usually been read before. */
const maxOrderlyBoots = 3;

/** An administrator often reboots a node because of a fault, and so clears its log before proxroll has seen it. */
async function readFaultsBeforeReboots(watched: WatchedBoots, history: BootHistory, shell: HostShell): Promise<readonly string[]> {
  const first = history.findIndex(({ bootId }) => bootId === watched.firstBootId);
  const ended = history
    .slice(Math.max(first, 0))
    .filter(({ bootId, kernel, ending }) => bootId !== watched.currentBootId && kernel === watched.kernel && ending === 'orderly');
  const logs = await Promise.all(ended.slice(-maxOrderlyBoots).map(({ bootId }) => readFaultsOfBoot(shell, bootId)));
  return logs.flatMap((log) => valueOrDefault(log, [])).filter((line) => !mayBeCausedByShutdown(line));
}

/** A logged fault shows that a single crash was no power cut. Several crashes need no such evidence, and an unreadable log gives none. */
async function readFaultsOfCrash({ unexplained: [crash, ...later] }: BootFindings, shell: HostShell): Promise<readonly string[]> {
  return crash === undefined || later.length > 0 ? [] : valueOrDefault(await readFaultsOfBoot(shell, crash.bootId), []);
}

export function tryReadBootHistory(hostShell: HostShell): Promise<QueryResult<BootHistory>> {
  return readBootHistory(hostShell).catch(errorToUnknownQueryResult);
}
