/** Which nodes are on hold now: one file a node, without waiting for nodes that do not answer at once. */
import { buildNodeHost, type HostShell } from '../../../clients/core/command.ts';
import { holdFilesQuery } from '../../../clients/linux/host.ts';
import { readClusterMembers } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { findActiveHold, type HoldStatus } from '../../../model/cluster/hold.ts';
import type { Host } from '../../../ports/shell.ts';
import { readClusterHold } from '../../../engine/safety/cluster-hold.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import type { Runtime } from '../../../engine/runtime.ts';

/** `proxroll status` must not hang. */
const holdTimeoutMs = 5000;

/** @returns nodes that are on hold, or did not answer, and the whole cluster if it is; no nodes where not even the members are known */
export async function readCurrentHolds(own: HostShell, site: Pick<Runtime, 'ports' | 'config'>): Promise<readonly HoldStatus[]> {
  const hosts = await readOnlineMembers(own);
  const holds = await Promise.all([readClusterHold(own, site.ports.clock), ...hosts.map((host) => readNodeHold(host, site))]);
  return holds.flatMap((hold) => hold ?? []);
}

async function readOnlineMembers(own: HostShell): Promise<readonly Host[]> {
  try {
    const members = await readClusterMembers(own);
    if (members.kind === 'lone') return [{ name: members.ownNode, own: true }];
    return members.nodes.filter(({ online }) => online).map((node) => buildNodeHost(node, members.ownNode));
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return [];
  }
}

async function readNodeHold(host: Host, { ports, config }: Pick<Runtime, 'ports' | 'config'>): Promise<HoldStatus | undefined> {
  const answered = new AbortController();
  const asked = runQuery({ shell: ports.shell, host }, holdFilesQuery(config.hold_paths)).then(
    (files): HoldStatus | undefined => {
      const hold = findActiveHold(files, ports.clock.now());
      return hold === 'none' ? undefined : { node: host.name, known: true, ...hold };
    },
    (error: unknown): HoldStatus => {
      if (!isTransientError(error)) throw error;
      return { node: host.name, known: false, why: error.message };
    },
  );
  const late = ports.clock
    .sleep(holdTimeoutMs, answered.signal)
    .then((): HoldStatus => ({ node: host.name, known: false, why: `${host.name} does not answer` }));
  try {
    return await Promise.race([asked, late]);
  } finally {
    answered.abort();
  }
}
