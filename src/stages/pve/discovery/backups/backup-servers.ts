/**
 * Reads the work of backup servers and NAS that run inside guests. A guest is only queried if draining its node would restart it, because a
 * live migration does not interrupt its work.
 */
import { backupServerTasksQuery, pbsScheduledJobsQueries } from '../../../../clients/proxmox/backup-server.ts';
import { globalIpAddressesQuery } from '../../../../clients/linux/os-facts.ts';
import { backupJobsQuery } from '../../../../clients/proxmox/cluster/backup-jobs.ts';
import { runQueries, tryQuery } from '../../../../clients/core/query.ts';
import { getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { guestToMachineIdentity, listStoragesServedByMachine } from '../../../../gates/disruption/dependencies.ts';
import { formatDuration } from '../../../../model/text/format.ts';
import { findMachineConfigByVmid } from '../../../../config/machine-settings.ts';
import { mayGuestBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { evacuationRestartsGuest, chooseEvacuationMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { getGuestCommandTarget } from '../../../../engine/context/guest-host.ts';
import type { Runtime } from '../../../../engine/context/runtime.ts';
import type { SambaWriter } from '../../../../clients/linux/file-shares.ts';
import type { MachineDependency } from '../../../../gates/disruption/disruption.ts';
import { readSambaWriters } from '../storage/share-writers.ts';

type QueryRuntime = Pick<Runtime, 'ports' | 'config'>;

export async function addBackupServerTasksToGuests(cluster: ClusterState, runtime: QueryRuntime): Promise<ClusterState> {
  const { guests } = cluster;
  if (!guests.known || !guests.value.some((guest) => isRunningServer('pbs', guest, runtime))) return cluster;
  const all = guests.value.map(async (guest) =>
    isServerRestartedByDrain(guest, cluster, runtime) ? { ...guest, ...(await readBackupServerTasks(guest, cluster, runtime)) } : guest,
  );
  return { ...cluster, guests: knownValue(await Promise.all(all)) };
}

export async function readBackupServerTasks(
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: QueryRuntime,
): Promise<Pick<GuestFacts, 'serverTasks'>> {
  if (!isRunningServer('pbs', guest, runtime)) return {};
  const host = getGuestCommandTarget(guest, cluster, runtime.config);
  return { serverTasks: await tryQuery({ shell: runtime.ports.shell, host }, backupServerTasksQuery) };
}

/** The HA manager restarts a container up to a minute after the request, and the container needs time to start again. */
const haRestartMs = 2 * 60_000;

/** Reads the jobs that would begin on a backup server between a request to the HA manager and the restart that follows it. */
export async function readImminentJobs(
  guest: GuestFacts,
  cluster: ClusterState,
  context: RunContext,
): Promise<readonly QueryResult<MachineDependency>[]> {
  const { runtime } = context;
  if (
    !isRunningServer('pbs', guest, runtime) ||
    guest.kind !== 'lxc' ||
    chooseEvacuationMethod(guest, cluster, runtime.config) !== 'ha-manager'
  )
    return [];
  const nowMs = runtime.ports.clock.now();
  const target = { shell: runtime.ports.shell, host: getGuestCommandTarget(guest, cluster, runtime.config) };
  const { addresses, ...own } = await runQueries(target, { addresses: globalIpAddressesQuery, ...pbsScheduledJobsQueries });
  const served = listStoragesServedByMachine({ ...guestToMachineIdentity(guest), addresses: valueOrDefault(addresses, []) }, cluster);
  const backups = served.length === 0 ? knownValue([]) : await tryQuery(getLocalShell(context), backupJobsQuery(nowMs));
  if (!backups.known) return [backups];
  const jobs = [
    // Older releases cannot list every kind of job, so failed queries are ignored.
    ...Object.values(own).flatMap((result) => valueOrDefault(result, [])),
    ...backups.value.flatMap(({ storage = '', nextRunAtMs: atMs }) =>
      served.includes(storage) ? [{ what: `backup of guests to ${storage}`, atMs }] : [],
    ),
  ];
  return jobs
    .filter(({ atMs }) => atMs > nowMs && atMs - nowMs < haRestartMs)
    .map(({ what, atMs }) => knownValue({ kind: 'scheduled-job', job: `${what} starts in ${formatDuration(atMs - nowMs)}` }));
}

/** Reads who is writing to a NAS over SMB. The nodes do not count, because the guests whose disks they write are a dependency of their own. */
export async function readFileServerDependencies(
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: QueryRuntime,
): Promise<readonly QueryResult<MachineDependency>[]> {
  if (!isRunningServer('omv', guest, runtime)) return [];
  const target = { shell: runtime.ports.shell, host: getGuestCommandTarget(guest, cluster, runtime.config) };
  const writers = await readSambaWriters(target);
  const isNode = ({ address }: SambaWriter) => address !== undefined && cluster.nodes.some((node) => node.address === address);
  return [
    mapQueryResult(writers, (all): MachineDependency => {
      return { kind: 'file-server', writers: all.filter((writer) => !isNode(writer)).map(({ client }) => client) };
    }),
  ];
}

function isRunningServer(kind: 'pbs' | 'omv', guest: GuestFacts, { config }: QueryRuntime): boolean {
  const machine = findMachineConfigByVmid(config, guest.vmid)?.[1];
  // If the guest's name differs from the configured name, the VMID now belongs to a different guest. An empty name is accepted, because
  // guest names are briefly unknown after a node boots.
  const isServer = machine?.kind === kind && (guest.name === '' || machine.name === guest.name);
  return isServer && mayGuestBeRunning(guest);
}

/** Returns true for a guest that is listed under `machines`, unless it migrates live and so keeps serving its clients. */
export function isServerRestartedByDrain(guest: GuestFacts, cluster: ClusterState, { config }: QueryRuntime): boolean {
  return (
    findMachineConfigByVmid(config, guest.vmid) !== undefined &&
    evacuationRestartsGuest(chooseEvacuationMethod(guest, cluster, config), guest.kind)
  );
}
