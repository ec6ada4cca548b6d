/**
 * This file reads plain data from the hosts and the simulated cluster after a run. `verdict.ts` checks that data and
 * `report.ts` prints it.
 */
import { listProxmoxPackages } from '../packages/proxmox-packages.ts';
import { debianSuites } from '../suite.ts';
import type { World } from '../../sim/world/world.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { TimestampedLabEvent } from '../cluster/event-log.ts';

/** One line of a host's own record of package changes. */
export interface PackageChange {
  readonly atMs: number;
  readonly host: string;
  readonly name: string;
  readonly version: string;
  readonly what: 'begins' | 'done';
}

/** One line of a host's own quorum log. */
export interface QuorumLine {
  readonly atMs: number;
  readonly host: string;
  readonly text: string;
  /** This is not set for lines about the quorum monitor itself. */
  readonly quorate?: boolean;
}

export interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The period from when a peer's corosync lost a node until the node saw all members again. A single node is absent until it has booted. */
export interface NodeAbsence extends Interval {
  readonly host: string;
}

/** The versions of the lab's packages on one host. dpkg's state is appended if it is not "installed". */
export type PackageVersions = ReadonlyMap<string, string>;

export async function readPackageVersions(cluster: LabCluster, host: string): Promise<PackageVersions> {
  const stubs = debianSuites.flatMap((suite) => [...listProxmoxPackages(suite, 'v1'), ...listProxmoxPackages(suite, 'v2')]);
  const names = new Set(stubs.map(({ name }) => name));
  const answer = await cluster.ssh.run(cluster.node(host).address, "dpkg-query -W -f='${Package} ${Version} ${db:Status-Status}\\n'");
  const rows = answer.split('\n').map((line) => line.split(' '));
  return new Map(
    rows.flatMap(([name, version, state]) =>
      name !== undefined && names.has(name)
        ? [[name, state === 'installed' ? (version ?? '') : `${version ?? ''} (${state ?? ''})`] as const]
        : [],
    ),
  );
}

export async function readPackageChanges(cluster: LabCluster): Promise<readonly PackageChange[]> {
  const lines = await readLogOfAllNodes(cluster, '/var/log/proxroll-lab/packages.log');
  return lines.map(({ atMs, host, text }) => {
    const [name = '', version = '', what] = text.split(' ');
    return { atMs, host, name, version, what: what === 'begins' ? 'begins' : 'done' };
  });
}

export async function readQuorumLog(cluster: LabCluster): Promise<readonly QuorumLine[]> {
  const lines = await readLogOfAllNodes(cluster, '/var/log/proxroll-lab/quorum.log');
  return lines.map((line) => {
    const quorate = /^quorate=(\w+)/.exec(line.text)?.[1];
    return quorate === undefined ? line : { ...line, quorate: quorate === 'Yes' };
  });
}

/** Returns every period since `fromMs` in which a node was absent. */
export function listNodeAbsences(cluster: LabCluster, fromMs: number): readonly NodeAbsence[] {
  const { entries } = cluster.record;
  return entries.flatMap((down, position) => {
    if (down.type !== 'went-down' || down.atMs < fromMs) return [];
    const { index } = cluster.node(down.host);
    const back = entries.slice(position).find((later) => {
      if (later.host !== down.host) return false;
      if (cluster.nodes.length === 1) return later.type === 'booted';
      return later.type === 'quorum' && later.quorate && later.members.length === cluster.nodes.length;
    });
    // A node leaves corosync shortly before it is off, so its absence starts when a peer first missed it.
    const views = entries
      .slice(0, position)
      .filter((entry): entry is TimestampedLabEvent & { type: 'quorum' } => entry.type === 'quorum' && entry.host !== down.host);
    const lastSeen = views.map(({ members }) => members.includes(index)).lastIndexOf(true);
    const missedMs = views[lastSeen + 1]?.atMs ?? down.atMs;
    return [{ host: down.host, fromMs: missedMs, toMs: back?.atMs ?? Number.POSITIVE_INFINITY }];
  });
}

/** Returns the live and restart migrations that succeeded. */
export function listCompletedMigrations(
  world: World,
): readonly (Interval & { readonly vmid: number; readonly from: string; readonly to: string })[] {
  const { entries } = world.log;
  return entries.flatMap(({ event, atMs }, position) => {
    if (event.type !== 'migration.started') return [];
    const end = entries
      .slice(position)
      .find((later) => 'vmid' in later.event && later.event.vmid === event.vmid && migrationEndEvents.has(later.event.type));
    if (end === undefined || end.event.type === 'migration.failed') return [];
    return [{ vmid: event.vmid, from: event.from, to: event.to, fromMs: atMs, toMs: end.atMs }];
  });
}

const migrationEndEvents: ReadonlySet<string> = new Set(['guest.runs', 'guest.moved', 'migration.failed']);

/** Returns the total time that the intervals cover, counting overlaps only once. */
export function sumCoveredMs(intervals: readonly Interval[]): number {
  let total = 0;
  let until = 0;
  for (const { fromMs, toMs } of [...intervals].sort((a, b) => a.fromMs - b.fromMs)) {
    total += Math.max(0, toMs - Math.max(fromMs, until));
    until = Math.max(until, toMs);
  }
  return total;
}

/** Reads a log file from every node and merges the lines by time. Each line starts with the milliseconds since the epoch. */
export async function readLogOfAllNodes(
  cluster: LabCluster,
  path: string,
): Promise<readonly { atMs: number; host: string; text: string }[]> {
  const perHost = await Promise.all(
    cluster.nodes.map(async ({ name, address }) => {
      const text = await cluster.ssh.run(address, `if [ -e ${path} ]; then cat ${path}; fi`);
      const lines = text.split('\n').filter((line) => line !== '');
      return lines.map((line) => ({ atMs: Number(line.slice(0, 13)), host: name, text: line.slice(14) }));
    }),
  );
  return perHost.flat().sort((a, b) => a.atMs - b.atMs);
}
