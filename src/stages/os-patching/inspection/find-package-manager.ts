/** Finds out whether proxroll may refresh a machine's package lists, without asking apt about lists that are about to be replaced. */
import { configuredRepositoriesQuery } from '../../../clients/apt/apt-get.ts';
import { dpkgAuditQuery } from '../../../clients/apt/dpkg.ts';
import { runQueries } from '../../../clients/core/query.ts';
import { applianceDetectionFilesQuery, detectVendorApplianceName } from '../../../clients/linux/appliance-detection.ts';
import { holdFilesQuery } from '../../../clients/linux/host.ts';
import { osReleaseQuery, packageDiskSpaceQuery } from '../../../clients/linux/os-facts.ts';
import { runsSystemdQuery } from '../../../clients/linux/systemd/systemd.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { runOrReturnSkipReason } from '../../../engine/errors/failures.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { combineQueryResults } from '../../../model/query-result.ts';
import { getEffectiveMachineConfig, getMachineConnectionTarget, type MachineToPatch } from '../machine/machine.ts';
import type { PackageManagerDriver } from '../package-managers/driver.ts';
import { findDriverForSystem, packageManagerDrivers } from '../package-managers/index.ts';
import { findApplianceMismatch } from './appliance-mismatch.ts';
import { readDiskShortage } from './disk-space.ts';
import { inspectMachineOrSkip } from './inspect-machine.ts';
import { findHoldSkipReason } from './inspection.ts';
import type { PatchHistory } from './withhold-updates.ts';

/** A machine that has failed to answer for this long would only hang again. */
const hangMs = 10_000;

export interface PackageManagerAccess {
  readonly driver: PackageManagerDriver;
  /** True if a run would not patch the machine now. */
  readonly isSkipped: boolean;
}

/**
 * Returns `undefined` if the machine's updates cannot be read. Any machine with the slightest obstacle gets the full inspection.
 *
 * @param stop If this signal is given, the function waits for a machine that is still booting, until the signal is aborted.
 */
export async function findPackageManager(
  machine: MachineToPatch,
  cluster: ClusterState,
  history: PatchHistory,
  runtime: Runtime,
  stop?: AbortSignal,
): Promise<PackageManagerAccess | undefined> {
  const { clock } = runtime.ports;
  const beganMs = clock.elapsed();
  const isPlain = await runOrReturnSkipReason(machine.title, runtime, () => isPlainAptMachine(machine, cluster, runtime));
  if (isPlain === true) return { driver: packageManagerDrivers.apt, isSkipped: false };
  if (isPlain !== false && clock.elapsed() - beganMs >= hangMs) return undefined;
  const { kind, system, observed } = await inspectMachineOrSkip(machine, cluster, history, runtime, stop);
  const driver = system && observed && findDriverForSystem(system);
  return driver && { driver, isSkipped: kind === 'skipped' };
}

async function isPlainAptMachine(machine: MachineToPatch, cluster: ClusterState, { ports, config: common }: Runtime): Promise<boolean> {
  const guestConfig = machine.guest?.config;
  const isWindows = guestConfig?.known === true && guestConfig.value.isWindows === true;
  if (isWindows || machine.settings.upgrade === 'command' || cluster.rejections?.known === false) return false;
  const config = getEffectiveMachineConfig(machine, common);
  const hostShell = { shell: ports.shell, host: getMachineConnectionTarget(machine, cluster, common) };
  const facts = await runQueries(hostShell, {
    system: osReleaseQuery,
    marks: applianceDetectionFilesQuery,
    runsSystemd: runsSystemdQuery,
    hold: holdFilesQuery(config.hold_paths),
    audit: dpkgAuditQuery,
    // This fails on a malformed source.
    repositories: configuredRepositoriesQuery,
    fileSystems: packageDiskSpaceQuery,
  }).then(combineQueryResults);
  if (!facts.known) return false;
  const { system, marks, runsSystemd, hold, audit, fileSystems } = facts.value;
  return (
    findDriverForSystem(system)?.name === 'apt' &&
    runsSystemd &&
    audit === '' &&
    findApplianceMismatch(machine, system, detectVendorApplianceName(system, marks), config) === undefined &&
    findHoldSkipReason(hold, ports.clock.now()) === undefined &&
    (await readDiskShortage(hostShell, fileSystems, config)) === undefined
  );
}
