/** Finds what Ceph would lose while one node is down: a pool's last spare copy, the monitor quorum, its manager, or CephFS. */
import type { CephDaemonType, CephPool, PresentCephFacts } from '../../model/cluster/ceph.ts';
import type { Finding } from '../../model/run/finding.ts';
import { formatList, formatShortList } from '../../model/text/format.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/** The kinds of work on a node that Ceph's state can endanger. `stop-daemons` covers daemons of every type, including OSDs. */
export type CephWork = 'move-guests' | 'stop-daemons' | 'stop-osds' | 'reboot';

export interface CephProblem extends Pick<Finding, 'headline' | 'evidence' | 'advice' | 'passes'> {
  /** The work that must not be done while the problem lasts. */
  readonly endangers: readonly CephWork[];
}

/**
 * Lists the problems that Ceph would have while this node's daemons are stopped.
 *
 * @param cephFsGuests The running guests that would hang without CephFS.
 */
export function listCephRedundancyProblems(
  { name, work }: { readonly name: string; readonly work: readonly CephWork[] },
  ceph: PresentCephFacts,
  cephFsGuests: readonly string[],
): readonly CephProblem[] {
  // Without the list of daemons, each is assumed to have the name of its host, which is the default in Proxmox VE.
  const isOnNode = (type: CephDaemonType, id: string) =>
    (ceph.daemons?.find((daemon) => daemon.type === type && daemon.id === id)?.host ?? id) === name;
  return [
    ...(work.includes('stop-osds') ? listPoolProblems(name, ceph) : []),
    ...listQuorumProblems(name, ceph, isOnNode),
    ...listManagerProblems(name, ceph, isOnNode),
    ...(work.includes('reboot') ? listCephFsProblems(name, ceph, isOnNode, cephFsGuests) : []),
  ];
}

type DaemonLocator = (type: CephDaemonType, id: string) => boolean;

function listPoolProblems(node: string, { pools = [], indispensableHosts, unsettledPgs }: PresentCephFacts): readonly CephProblem[] {
  const withoutSpare = pools.filter(({ size, minSize }) => size <= minSize);
  // A pool without a spare copy may have no data on this node, so it is reported unless `ok-to-stop` allows stopping the node's OSDs. If
  // all pools have a spare copy, a refusal by `ok-to-stop` counts only while Ceph is clean, because it may be temporary during a recovery.
  const isRefused = indispensableHosts?.includes(node);
  if (withoutSpare.length > 0 ? isRefused !== false : isRefused === true && unsettledPgs === 0)
    return [
      {
        headline: `a Ceph pool would stop serving I/O without the OSDs of ${node}`,
        evidence:
          withoutSpare.length > 0
            ? describePools(withoutSpare)
            : '"ceph osd ok-to-stop" reports that stopping them is unsafe, although all placement groups are clean',
        advice: rich`make sure that each pool has a size above its min_size and keeps its copies on different hosts (see ${cmd`ceph osd pool ls detail`}); or set "reboot: never" to install updates only`,
        endangers: ['stop-osds'],
      },
    ];
  // An erasure code needs at least two data chunks, so a pool of three chunks has a single coding chunk.
  const withOneSpare = pools.filter(({ size, minSize, isErasureCoded }) => size > minSize && size === (isErasureCoded ? 3 : 2));
  if (withOneSpare.length === 0) return [];
  return [
    {
      headline: `some Ceph data has only one copy while the OSDs of ${node} are down`,
      evidence: describePools(withOneSpare),
      advice: 'a disk failure during that time would lose data; make sure that backups are current, or add redundancy to the pool',
      endangers: [],
    },
  ];
}

function describePools(pools: readonly CephPool[]): string {
  return formatShortList(pools.map(({ name, size, minSize }) => `pool ${name} (size ${size}, min_size ${minSize})`));
}

function listQuorumProblems(node: string, { monitors }: PresentCephFacts, isOnNode: DaemonLocator): readonly CephProblem[] {
  if (monitors === undefined) return [];
  const { inQuorum, configured } = monitors;
  const needed = Math.floor(configured / 2) + 1;
  if (inQuorum.filter((id) => !isOnNode('mon', id)).length >= needed) return [];
  return [
    {
      headline: `Ceph would lose monitor quorum without ${node}`,
      evidence: `${inQuorum.length} of ${configured} are in quorum, and ${needed} are needed`,
      advice: rich`start the monitors that are down (see ${cmd`ceph mon stat`}), or add a monitor on another node`,
      endangers: ['reboot'],
    },
  ];
}

function listManagerProblems(node: string, { managers }: PresentCephFacts, isOnNode: DaemonLocator): readonly CephProblem[] {
  if (managers === undefined || ![managers.active, ...managers.standbys].every((id) => isOnNode('mgr', id))) return [];
  return [
    {
      headline: `Ceph would have no manager without ${node}`,
      evidence: 'this node runs the active Ceph manager, and there is no standby',
      advice: rich`add a manager on another node: ${cmd`pveceph mgr create`}`,
      endangers: ['reboot'],
    },
  ];
}

/**
 * Checks that CephFS stays available without this node. Ceph's health does not show this if a file system has never had a standby server.
 */
function listCephFsProblems(
  node: string,
  { cephFs }: PresentCephFacts,
  isOnNode: DaemonLocator,
  guests: readonly string[],
): readonly CephProblem[] {
  if (cephFs === undefined) return [];
  // A server in standby-replay can only take over within its own file system, whereas the other standbys are shared.
  const needs = cephFs.fileSystems.flatMap(({ name, servers }) => {
    const lost = servers.filter((server) => server.state !== 'standby-replay' && isOnNode('mds', server.name));
    const followers = servers.filter((server) => server.state === 'standby-replay' && !isOnNode('mds', server.name));
    return lost.slice(followers.length).map(() => name);
  });
  if (needs.length <= cephFs.standbys.filter((id) => !isOnNode('mds', id)).length) return [];
  const usage = guests.length > 0 ? `it is used by ${formatShortList(guests)}` : 'clients that mount it would hang until the node is back';
  return [
    {
      headline: `CephFS would be unavailable without ${node}`,
      evidence: `no standby on another node can take over ${formatList([...new Set(needs)])}; ${usage}`,
      advice: rich`add a metadata server on another node: ${cmd`pveceph mds create`}`,
      endangers: guests.length > 0 ? ['reboot'] : [],
    },
  ];
}
