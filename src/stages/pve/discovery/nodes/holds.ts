/** Reads each node's hold file, with which an administrator keeps proxroll from patching that node. */
import { buildNodeConnectionTarget, type HostShell } from '../../../../clients/core/command.ts';
import { holdFilesQuery } from '../../../../clients/linux/host.ts';
import { readClusterMembers } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { findCurrentOrPlannedHold, type HoldStatus } from '../../../../model/holds-and-freezes/holds-and-freezes.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import type { Host } from '../../../../ports/shell.ts';
import { readClusterHoldFile } from '../../../../engine/turn-permission/cluster-hold.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import type { Runtime } from '../../../../engine/context/runtime.ts';
import { startTimer } from '../../../../engine/waiting/background.ts';

/** The timeout is short because `proxroll status` must not hang. */
const holdTimeoutMs = 5000;

export interface CurrentHolds {
  /** The cluster-wide hold, if any, and the nodes that are on hold or did not respond. Holds that begin later are included. */
  readonly holds: readonly HoldStatus[];
  readonly askedNodes: readonly string[];
}

export async function readCurrentHolds(
  local: HostShell,
  runtime: Pick<Runtime, 'ports' | 'config'>,
  scope: 'all-nodes' | 'own-node',
): Promise<CurrentHolds> {
  const members = await readOnlineMembers(local);
  const hosts = valueOrDefault(members, []).filter(({ own }) => own || scope === 'all-nodes');
  const nodeHolds = members.known ? hosts.map((host) => readNodeHold(host, runtime)) : [Promise.resolve(members)];
  const clusterHold = readClusterHoldFile(local).then((file) => file && findCurrentOrPlannedHold([file], runtime.ports.clock.now()));
  const holds = await Promise.all([clusterHold, ...nodeHolds]);
  return { holds: holds.flatMap((hold) => hold ?? []), askedNodes: hosts.map(({ name }) => name) };
}

async function readOnlineMembers(local: HostShell): Promise<QueryResult<readonly Host[]>> {
  try {
    const members = await readClusterMembers(local);
    if (members.kind === 'lone') return knownValue([{ name: members.ownNode, own: true }]);
    return knownValue(members.nodes.filter(({ online }) => online).map((node) => buildNodeConnectionTarget(node, members.ownNode)));
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return unknownValue(error.message);
  }
}

async function readNodeHold(host: Host, { ports, config }: Pick<Runtime, 'ports' | 'config'>): Promise<HoldStatus | undefined> {
  const answered = new AbortController();
  const query = runQuery({ shell: ports.shell, host }, holdFilesQuery(config.hold_paths)).then(
    (files): HoldStatus | undefined => {
      const hold = findCurrentOrPlannedHold(files, ports.clock.now());
      return hold && { node: host.name, known: true, ...hold };
    },
    (error: unknown): HoldStatus => {
      if (!isTransientError(error)) throw error;
      return { node: host.name, known: false, why: error.message };
    },
  );
  const timeout = startTimer(ports.clock, holdTimeoutMs, answered.signal).then((): HoldStatus => ({
    node: host.name,
    known: false,
    why: `${host.name} does not answer`,
  }));
  try {
    return await Promise.race([query, timeout]);
  } finally {
    answered.abort();
  }
}
