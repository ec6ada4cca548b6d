/** This file collects the evidence of a run from the hosts and the simulated cluster, for `verdict.ts` to check. */
import { listNodeAbsences, readPackageChanges, readQuorumLog, readPackageVersions } from './evidence.ts';
import { getKernelRelease } from '../packages/proxmox-packages.ts';
import { buildDefaultGuests } from '../cluster/simulated-cluster.ts';
import type { World } from '../../sim/world/world.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { PackageVersions } from './evidence.ts';
import type { RunEvidence } from './verdict.ts';

/**
 * Collects the evidence.
 *
 * @param beganMs Events before this time are ignored.
 */
export async function gatherEvidence(cluster: LabCluster, world: World, beganMs: number): Promise<RunEvidence> {
  const hosts = cluster.nodes.map(({ name }) => name);
  const each = async <T>(read: (address: string) => Promise<T>) =>
    new Map(await Promise.all(cluster.nodes.map(async ({ name, address }) => [name, await read(address)] as const)));
  const home = buildDefaultGuests(hosts.length);
  return {
    suite: cluster.plan.suite,
    hosts,
    beganMs,
    lastKernel: getKernelRelease(cluster.plan.suite, 'v2'),
    after: await readPackageVersionsByNode(cluster),
    audit: await each((address) => cluster.ssh.run(address, 'dpkg --audit')),
    kernels: await each(async (address) => (await cluster.ssh.run(address, 'uname -r')).trim()),
    boots: new Map(hosts.map((host) => [host, cluster.record.boots(host).map(({ bootId }) => bootId)])),
    changes: await readPackageChanges(cluster),
    away: listNodeAbsences(cluster, beganMs),
    quorum: await readQuorumLog(cluster),
    guests: world.guests.all.map((guest) => ({
      vmid: guest.vmid,
      title: `${guest.title} ${guest.name}`,
      home: home[guest.vmid]?.on ?? '',
      node: guest.node,
      running: guest.status === 'running',
      interruptions: guest.interruptions.length,
      mayStop: guest.kind === 'lxc' || hosts.length === 1,
      inHa: guest.ha !== undefined,
    })),
  };
}

export async function readPackageVersionsByNode(cluster: LabCluster): Promise<ReadonlyMap<string, PackageVersions>> {
  return new Map(await Promise.all(cluster.nodes.map(async ({ name }) => [name, await readPackageVersions(cluster, name)] as const)));
}
