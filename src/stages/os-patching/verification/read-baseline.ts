/** Reads what is running on a machine, as lists that can be compared before and after an upgrade. */
import type { HostShell } from '../../../clients/core/command.ts';
import {
  dockerContainersQuery,
  enabledServicesQuery,
  filterEnabledServices,
  listeningPortsQuery,
  dataFileSystemMountsQuery,
  globalIpAddressesQuery,
  podmanContainersQuery,
  runningServicesQuery,
  bootIdAndPid1StartTimeQuery,
} from '../../../clients/linux/os-facts.ts';
import {
  mountsExpectedAfterBootQuery,
  systemdServiceByProcessQuery,
  autostartContainersQuery,
  getContainerServiceName,
  isSwarmTask,
  swarmNodeCountQuery,
  listAutostartedItems,
  listFailedEnabledUnits,
  buildAutostartKey,
  type BootAutostartInventory,
} from '../clients/autostart.ts';
import { netstatListenersQuery, openrcEnabledServicesQuery, openrcStartedServicesQuery } from '../clients/openrc.ts';
import { runQueryList, runQueries } from '../../../clients/core/query.ts';
import { failedUnitsQuery } from '../../../clients/linux/systemd.ts';
import { unattendedUpgradesService } from '../../../clients/apt/unattended-upgrades.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { listPassingServiceChecks } from './service-probes.ts';

/**
 * Records what is running on a machine, as lists of names under keys such as `services` or `ports`. A key is absent if its list could not
 * be read.
 */
export interface MachineHealthBaseline {
  readonly [what: string]: readonly string[];
}

/** Additional lists, such as a backup server's datastores, that a stage compares before and after patching. */
export interface StageSpecificHealthChecks {
  read(step: MachineStep, context: RunContext): Promise<MachineHealthBaseline>;
  /** Maps the key of each list to a function that formats the message for an item that has disappeared. */
  readonly missing: Readonly<Record<string, (name: string) => string>>;
  /** Converts a baseline that an earlier release stored to the current format. */
  readonly upgradeStored?: (baseline: MachineHealthBaseline) => MachineHealthBaseline;
}

const baselineQueries = {
  running: runningServicesQuery,
  enabled: enabledServicesQuery,
  started: openrcStartedServicesQuery,
  runlevels: openrcEnabledServicesQuery,
  listeners: listeningPortsQuery,
  plainListeners: netstatListenersQuery,
  mounts: dataFileSystemMountsQuery,
  docker: dockerContainersQuery,
  podman: podmanContainersQuery,
  failed: failedUnitsQuery,
  addresses: globalIpAddressesQuery,
  start: bootIdAndPid1StartTimeQuery,
};

/**
 * Reads which services, ports, mounts and containers are up on the machine.
 *
 * @param isFirstReading True when called before the upgrade. That call also records what starts automatically at boot.
 */
export async function readBaseline(
  step: MachineStep,
  context: RunContext,
  extra: StageSpecificHealthChecks,
  isFirstReading: boolean,
): Promise<MachineHealthBaseline> {
  const hostShell = getHostShell(context, step.node);
  const {
    listeners: withPrograms,
    plainListeners,
    docker,
    podman,
    running,
    enabled: allEnabled,
    started,
    runlevels,
    start,
    ...facts
  } = await runQueries(hostShell, baselineQueries);
  // Every Linux system has a boot ID. If even that cannot be read, the other queries have failed too, and the baseline would be empty.
  if (isFirstReading && !start.known) throw new UnreadableStateError(start.why);
  const removedService = context.runtime.config.unattended_upgrades === 'remove' ? unattendedUpgradesService : undefined;
  const enabled = mapQueryResult(allEnabled, (all) => all.filter((name) => name !== removedService));
  // Systems without systemd or `ss` fall back to OpenRC and `netstat`.
  const services =
    running.known && enabled.known
      ? knownValue(filterEnabledServices(running.value, enabled.value))
      : keepRunlevelServices(started, runlevels);
  const listeners = withPrograms.known ? withPrograms : plainListeners;
  const ports = mapQueryResult(listeners, (all) => all.map(({ place }) => place));
  const programs = mapQueryResult(listeners, (all) => all.map(({ program = '' }) => program));
  // The `docker` command may be an alias for Podman, so duplicates are removed.
  const names = docker.known && podman.known ? knownValue([...new Set([...docker.value, ...podman.value])].sort()) : docker;
  const containers = mapQueryResult(names, (all) => [...new Set(all.map(getContainerServiceName))]);
  const lists = Object.entries({ ...facts, start: mapQueryResult(start, (value) => [value]), services, ports, programs, containers });
  const answers = await listPassingServiceChecks(
    step,
    { addresses: valueOrDefault(facts.addresses, []), ports: valueOrDefault(ports, []) },
    isFirstReading,
    context,
  );
  const readable = Object.fromEntries(lists.flatMap(([what, result]) => (result.known ? [[what, result.value]] : [])));
  const lasting = isFirstReading
    ? listAutostartedItems({
        enabled: valueOrDefault(enabled, []),
        listeners: valueOrDefault(listeners, []),
        mounts: valueOrDefault(facts.mounts, []),
        ...(await readAutostartFacts(
          hostShell,
          { docker: valueOrDefault(docker, []), podman: valueOrDefault(podman, []) },
          valueOrDefault(enabled, []),
        )),
      })
    : listFailedEnabledUnits(valueOrDefault(facts.failed, []), valueOrDefault(enabled, [])).map((name) =>
        buildAutostartKey('failed', name),
      );
  return { ...readable, answers, lasting, ...(await extra.read(step, context)) };
}

/**
 * Keeps the OpenRC services that belong to a runlevel. Services that were started by hand are not expected to come back after a restart.
 */
function keepRunlevelServices(
  started: QueryResult<readonly string[]>,
  runlevels: QueryResult<readonly string[]>,
): QueryResult<readonly string[]> {
  return started.known && runlevels.known ? knownValue(started.value.filter((name) => runlevels.value.includes(name))) : started;
}

async function readAutostartFacts(
  hostShell: HostShell,
  { docker, podman }: Readonly<Record<'docker' | 'podman', readonly string[]>>,
  enabled: readonly string[],
): Promise<Pick<BootAutostartInventory, 'owners' | 'mountedAtBoot' | 'containers' | 'restarted' | 'isSwarmAlone'>> {
  // Podman has no daemon, so its containers start at boot only if this service is enabled.
  const ofPodman = enabled.includes('podman-restart.service') ? podman : [];
  const { owners, mountedAtBoot } = await runQueries(hostShell, {
    owners: systemdServiceByProcessQuery,
    mountedAtBoot: mountsExpectedAfterBootQuery,
  });
  const restarted = await runQueryList(hostShell, [
    ...(docker.length === 0 ? [] : [autostartContainersQuery('docker', docker)]),
    ...(ofPodman.length === 0 ? [] : [autostartContainersQuery('podman', ofPodman)]),
  ]);
  return {
    owners: valueOrDefault(owners, []),
    mountedAtBoot: valueOrDefault(mountedAtBoot, []),
    containers: [...docker, ...podman],
    restarted: restarted.flatMap((names) => valueOrDefault(names, [])),
    isSwarmAlone: docker.some(isSwarmTask) && valueOrDefault((await runQueries(hostShell, { nodes: swarmNodeCountQuery })).nodes, 0) === 1,
  };
}
