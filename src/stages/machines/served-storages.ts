/** Finds the cluster's storages that a machine serves, and the guest backups that are written to them. */
import type { ScheduledStorageServerJob } from '../../clients/proxmox/backup-server.ts';
import { globalIpAddressesQuery } from '../../clients/linux/os-facts.ts';
import { backupJobsQuery } from '../../clients/proxmox/cluster/backup-jobs.ts';
import { chooseTasksQuery, filterRunningTasks } from '../../clients/proxmox/tasks.ts';
import { runQueries } from '../../clients/core/query.ts';
import { excludeOtherMachinesAddresses, findMachineConfig } from '../../config/machine-settings.ts';
import { listStoragesServedByMachine } from '../../gates/disruption/dependencies.ts';
import { formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../engine/context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../engine/errors/transient-errors.ts';

async function readServedStorages(step: MachineStep, context: RunContext): Promise<readonly string[]> {
  const { addresses } = await runQueries(getHostShell(context, step.machine), { addresses: globalIpAddressesQuery });
  const sshAddress = context.hosts.get(step.machine).ssh?.address;
  const name = findMachineConfig(context.runtime.config, step)?.name ?? step.machine;
  const claimed = [...valueOrDefault(addresses, []), ...(sshAddress === undefined ? [] : [sshAddress])];
  const ownAddresses = excludeOtherMachinesAddresses(claimed, step, context.runtime.config);
  return listStoragesServedByMachine(
    { name, addresses: ownAddresses, ...omitUndefined({ vmid: step.guest?.vmid }) },
    context.getClusterState(),
  );
}

export interface GuestBackupActivity {
  readonly running: readonly string[];
  readonly next: readonly ScheduledStorageServerJob[];
}

/**
 * Lists the running and scheduled guest backups that write to this machine. Proxmox does not report which storage a running backup writes
 * to, so every running backup is included if the machine serves any backup storage.
 *
 * @throws UnreadableStateError, ShellError
 */
export async function readGuestBackupActivity(step: MachineStep, context: RunContext): Promise<GuestBackupActivity> {
  const served = await readServedStorages(step, context);
  const holdsBackups = valueOrDefault(context.getClusterState().storages, []).some(
    ({ storage, content }) => served.includes(storage) && content.includes('backup'),
  );
  if (!holdsBackups) return { running: [], next: [] };
  const { clock } = context.runtime.ports;
  const { tasks, jobs } = await runQueries(getLocalShell(context), {
    tasks: chooseTasksQuery(context.getClusterState()),
    jobs: backupJobsQuery(clock.now()),
  });
  const nowMs = clock.now();
  return {
    running: filterRunningTasks(unwrapQueryResultOrThrow(tasks))
      .filter(({ type }) => type === 'vzdump')
      .map(
        ({ node, id, startedAtS }) =>
          `backup of ${id === '' ? 'guests' : `guest ${id}`} on ${node}, running for ${formatDuration(Math.max(0, nowMs - startedAtS * 1000))}`,
      ),
    next: valueOrDefault(jobs, []).flatMap(({ storage = '', nextRunAtMs: atMs }) =>
      served.includes(storage) ? [{ what: `backup of guests to ${storage}`, atMs }] : [],
    ),
  };
}
