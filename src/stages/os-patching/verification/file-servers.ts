/** Detects an outage of the servers whose shares a machine uses. They are probed from outside, because a broken guest may not answer. */
import { isPortAnswering } from '../../../clients/linux/service-check.ts';
import { maxShareServers } from '../../../clients/linux/share-mounts.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import type { ServerAddress } from '../../../ports/net.ts';
import type { MachineHealthBaseline } from './recorded-baseline.ts';

/** Returns the entries of the baseline's list `fileServers`. The machine itself is left out, because its update can stop its own shares. */
export function formatFileServers(servers: readonly ServerAddress[], ownAddresses: readonly string[]): readonly string[] {
  const others = servers.filter(({ host }) => !ownAddresses.includes(host));
  return [...new Set(others.map(({ host, port }) => `${host}:${port}`))].slice(0, maxShareServers);
}

/** A server that is silent before the update, perhaps behind a firewall, says nothing about a later failure. */
export async function omitSilentFileServers(baseline: MachineHealthBaseline, context: RunContext): Promise<MachineHealthBaseline> {
  const silent = await listSilentFileServers(baseline, context);
  const { fileServers = [] } = baseline;
  return silent.length === 0 ? baseline : { ...baseline, fileServers: fileServers.filter((server) => !silent.includes(server)) };
}

export async function listSilentFileServers({ fileServers = [] }: MachineHealthBaseline, context: RunContext): Promise<readonly string[]> {
  const answers = await Promise.all(fileServers.map((server) => isPortAnswering(parseFileServer(server), context.runtime.ports)));
  return fileServers.filter((_, index) => answers[index] === false);
}

function parseFileServer(entry: string): ServerAddress {
  const index = entry.lastIndexOf(':');
  return { host: entry.slice(0, index), port: Number(entry.slice(index + 1)) };
}
