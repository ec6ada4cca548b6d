/** Detects an outage of the servers whose shares a machine uses. */
import { tryQuery } from '../../../clients/core/query.ts';
import { reachesPortQuery } from '../clients/port-probe.ts';
import { isPortAnswering } from '../../../clients/linux/service-check.ts';
import { maxShareServers } from '../../../clients/linux/share-mounts.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { ServerAddress } from '../../../ports/net.ts';
import { getRecordedLists, type MachineHealthBaseline } from './recorded-baseline.ts';

/** Returns the entries of the baseline's list `fileServers`. The machine itself is left out, because its update can stop its own shares. */
export function formatFileServers(servers: readonly ServerAddress[], ownAddresses: readonly string[]): readonly string[] {
  const others = servers.filter(({ host }) => !ownAddresses.includes(host) && !/^(localhost$|127\.)/.test(host));
  return [...new Set(others.map(({ host, port }) => `${host}:${port}`))].slice(0, maxShareServers);
}

/** A server that is silent before the update, such as a retired one in `/etc/fstab`, cannot explain later damage. */
export async function omitSilentFileServers(
  baseline: MachineHealthBaseline,
  step: MachineStep,
  context: RunContext,
): Promise<MachineHealthBaseline> {
  const { fileServers } = baseline;
  if (fileServers === undefined) return baseline;
  const answers = await Promise.all(fileServers.map((entry) => isAnswering(entry, step, context)));
  return { ...baseline, fileServers: fileServers.filter((_, index) => answers[index] === true) };
}

export async function findSilentFileServer(step: MachineStep, context: RunContext): Promise<string | undefined> {
  const { fileServers = [] } = getRecordedLists(step, context);
  for (const entry of fileServers) if (!(await isAnswering(entry, step, context))) return entry;
  return undefined;
}

/** The local node tries first, because a broken guest may not answer. Only the guest may reach a server in its own network. */
async function isAnswering(entry: string, step: MachineStep, context: RunContext): Promise<boolean> {
  const server = parseFileServer(entry);
  if (await isPortAnswering(server, context.runtime.ports)) return true;
  return valueOrDefault(await tryQuery(getHostShell(context, step.machine), reachesPortQuery(server)), false);
}

function parseFileServer(entry: string): ServerAddress {
  const index = entry.lastIndexOf(':');
  return { host: entry.slice(0, index), port: Number(entry.slice(index + 1)) };
}
