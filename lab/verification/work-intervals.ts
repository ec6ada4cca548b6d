/** This file measures the time that proxroll cannot shorten, because it is spent in apt, guest commands or the HA manager. */
import type { World } from '../../sim/world/world.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { readLogOfAllNodes } from './evidence.ts';
import type { Interval } from './evidence.ts';

/** Returns the periods in which `apt-get update` ran or apt called dpkg. */
export async function readAptIntervals(cluster: LabCluster): Promise<readonly Interval[]> {
  const lines = await readLogOfAllNodes(cluster, '/var/log/proxroll-lab/apt.log');
  return lines.flatMap(({ atMs, host, text }, position) => {
    const [what, edge] = text.split(' ');
    if (edge !== 'begins') return [];
    const end = lines.slice(position).find((later) => later.host === host && later.text === `${what ?? ''} done`);
    return end === undefined ? [] : [{ fromMs: atMs, toMs: end.atMs }];
  });
}

/** Returns the periods from each maintenance request until the HA manager confirmed it. */
export function listHaMaintenanceWaits(cluster: LabCluster, world: World): readonly Interval[] {
  return cluster.calls.flatMap(({ argv, atMs }) => {
    if (argv[0] !== 'ha-manager' || argv[2] !== 'node-maintenance') return [];
    const end = world.log.entries.find(
      (fact) =>
        fact.atMs >= atMs &&
        fact.event.type === 'ha.maintenance' &&
        fact.event.node === argv[4] &&
        fact.event.on === (argv[3] === 'enable'),
    );
    return end === undefined ? [] : [{ fromMs: atMs, toMs: end.atMs }];
  });
}

/** Returns the periods in which a command migrated, stopped or started a guest. */
export function listGuestCommandIntervals(cluster: LabCluster): readonly Interval[] {
  return cluster.calls.flatMap(({ argv: [program, what], atMs, endMs }) =>
    (program === 'qm' || program === 'pct') && ['migrate', 'shutdown', 'start'].includes(what ?? '') && endMs !== undefined
      ? [{ fromMs: atMs, toMs: endMs }]
      : [],
  );
}

/** Counts the calls of a Proxmox program since `fromMs`. */
export function countProgramCalls(cluster: LabCluster, program: string, fromMs: number): number {
  return cluster.calls.filter(({ argv, atMs }) => argv[0] === program && atMs >= fromMs).length;
}
