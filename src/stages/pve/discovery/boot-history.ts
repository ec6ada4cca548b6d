/** Finds out whether a patched node has crashed since its baseline was taken. */
import type { HostShell } from '../../../clients/core/command.ts';
import { errorToUnknownQueryResult } from '../../../clients/core/query.ts';
import { getKernelBootId } from '../../../clients/linux/host.ts';
import { findUnexplainedBoots, wasShutDownAt } from '../../../gates/unexplained-boots.ts';
import type { BootFindings, BootHistory } from '../../../model/cluster/boot-history.ts';
import type { KernelRecord } from '../../../model/cluster/update-trials.ts';
import { valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { readBootHistory } from '../clients/boot/boot-history.ts';
import { readFaultsOfBoot } from './kernel-log.ts';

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
  if (findings.unexplained.length === 0) return wasShutDown ? { ...findings, wasShutDown } : findings;
  // A node whose journal cannot be read excuses nothing.
  const others = await Promise.all(
    shells.filter((shell) => shell !== own).map(async (shell) => valueOrDefault(await tryReadBootHistory(shell), [])),
  );
  return addFaultsOfCrash(findUnexplainedBoots(boots, history.value, others), own);
}

/** A logged fault shows that a single crash was no power cut. Several crashes need no such evidence, and an unreadable log gives none. */
async function addFaultsOfCrash(findings: BootFindings, shell: HostShell): Promise<BootFindings> {
  const [crash, ...later] = findings.unexplained;
  if (crash === undefined || later.length > 0) return findings;
  const faults = valueOrDefault(await readFaultsOfBoot(shell, crash.bootId), []);
  return faults.length === 0 ? findings : { ...findings, faults };
}

export function tryReadBootHistory(hostShell: HostShell): Promise<QueryResult<BootHistory>> {
  return readBootHistory(hostShell).catch(errorToUnknownQueryResult);
}
