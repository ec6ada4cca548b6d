/** Reads what a restart could cost a machine. The first queries can join another batch, and only DKMS and some disks need further round trips. */
import type { GuestKind } from '../../model/guests/guest.ts';
import { listKernelsWithHeaders } from '../../model/kernels/boot.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { compareVersions } from '../../model/packages/version.ts';
import { combineQueryResults, knownValue, mapQueryResult, valueOrDefault } from '../../model/query-result.ts';
import type { FstabFacts, RestartRiskFacts } from '../../model/restart-facts/restart-risks.ts';
import { installedPackagesQuery } from '../apt/dpkg.ts';
import { commandTimeoutsMs, readOnlyCommand, splitCommandLineAtSpaces, type HostShell } from '../core/command.ts';
import {
  ifInstalled,
  matchOutputOrThrow,
  nonEmptyLines,
  optionalQuery,
  runQueries,
  textQuery,
  tryQuery,
  type Query,
  type QueryResults,
} from '../core/query.ts';
import { dkmsModulesQuery, dkmsStatusQuery, outOfTreeModulesQuery } from './kernel/dkms.ts';
import { buildKernelFacts, readBootKernelConfiguration, resolveNextBootKernel } from './kernel/kernel.ts';
import { mdArraysQuery } from './md-arrays.ts';
import { containerUnlockedItemsQuery, unlockedDatasetsQuery, unlockedItemsQuery } from './unlocked.ts';
import { zpoolStatusQuery } from './zpool.ts';
import { diskUuidsQuery, readFstabDisks, requiredMountsQuery } from './fstab-disks.ts';
import { activeMountsAndSharesQuery } from './share-mounts.ts';
import { ephemeralWorkloadsQuery } from './ephemeral-workloads.ts';

/** A node's discovery reads its kernels, drivers and pools anyway. */
export const nodeRiskQueries = {
  mdArrays: optionalQuery(mdArraysQuery),
  unlockedDatasets: optionalQuery(unlockedDatasetsQuery),
  unlockedItems: optionalQuery(unlockedItemsQuery),
};

const machineQueries = {
  ...nodeRiskQueries,
  ephemeral: ephemeralWorkloadsQuery,
  zfs: optionalQuery(zpoolStatusQuery),
  dkmsBuilds: optionalQuery(ifInstalled(dkmsStatusQuery)),
  // A system without findmnt has no systemd, and so no emergency mode.
  requiredMounts: optionalQuery(ifInstalled(requiredMountsQuery)),
  diskUuids: optionalQuery(diskUuidsQuery),
};

/** A container sees the drivers and disks of its node, which its restart does not touch. */
const containerQueries = { unlockedItems: optionalQuery(containerUnlockedItemsQuery), ephemeral: ephemeralWorkloadsQuery };

/** The type names only what all kinds share. Pass all results on to `completeRestartRiskFacts`. */
export function selectRestartRiskQueries(kind: GuestKind | undefined): typeof containerQueries {
  return kind === 'lxc' ? containerQueries : machineQueries;
}

/** Lists the installed kernels, newest first, where /boot is not laid out like Debian's. */
const moduleTreesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, ...splitCommandLineAtSpaces('find /lib/modules/ -maxdepth 2 -name modules.order')),
  (text, source) =>
    nonEmptyLines(text)
      .map((line) => matchOutputOrThrow(line, /^\/lib\/modules\/([\w.+~-]{1,100})\/modules\.order$/, 'a kernel', source)[0])
      .sort((a, b) => compareVersions(b, a)),
);

/**
 * Takes the results of `selectRestartRiskQueries` out of a batch, and reads the details of any DKMS modules and disks.
 *
 * @throws ShellError
 */
export async function completeRestartRiskFacts<Batch extends Partial<QueryResults<typeof machineQueries>>>(
  hostShell: HostShell,
  { dkmsBuilds, requiredMounts, diskUuids, zfs, mdArrays, unlockedDatasets, unlockedItems, ephemeral: found, ...others }: Batch,
): Promise<{ readonly riskFacts: RestartRiskFacts; readonly others: Omit<Batch, keyof typeof machineQueries> }> {
  const drivers = dkmsBuilds === undefined ? {} : await readDrivers(hostShell, dkmsBuilds);
  const fstab = requiredMounts && diskUuids && (await readFstabFacts(hostShell, { requiredMounts, diskUuids }));
  const ephemeral = found?.known === true && found.value.length === 0 ? undefined : found;
  return { riskFacts: { ...omitUndefined({ fstab, zfs, mdArrays, unlockedDatasets, unlockedItems, ephemeral }), ...drivers }, others };
}

/** Returns `undefined` if every disk was found. */
async function readFstabFacts(
  hostShell: HostShell,
  { requiredMounts, diskUuids }: Pick<QueryResults<typeof machineQueries>, 'requiredMounts' | 'diskUuids'>,
): Promise<FstabFacts | undefined> {
  const mounts = mapQueryResult(requiredMounts, (all = []) => all.filter(({ place }) => place !== '/'));
  const disks = await readFstabDisks(hostShell, mounts);
  const { neededDisks, neededDevices = [] } = disks;
  const hasUuids = neededDisks?.known === true && neededDisks.value.every(({ uuid }) => diskUuids.known && diskUuids.value.includes(uuid));
  if (hasUuids && neededDevices.every(({ isPresent }) => valueOrDefault(isPresent, false))) return undefined;
  const active = await tryQuery(hostShell, activeMountsAndSharesQuery);
  return { ...disks, diskUuids, mountPoints: active.known ? active.value.paths : [] };
}

async function readDrivers(hostShell: HostShell, builds: QueryResults<typeof machineQueries>['dkmsBuilds']): Promise<RestartRiskFacts> {
  if (!builds.known) return { dkms: builds };
  if (builds.value === undefined || builds.value.length === 0) return {};
  const { installed, ...modules } = await runQueries(hostShell, {
    modules: dkmsModulesQuery,
    loaded: outOfTreeModulesQuery,
    installed: installedPackagesQuery,
  });
  const headers = knownValue(listKernelsWithHeaders(Object.keys(valueOrDefault(installed, {}))));
  const boot = await readBootKernelConfiguration(hostShell, 'machine');
  return {
    dkms: combineQueryResults({ ...modules, builds: knownValue(builds.value), headers }),
    kernel: boot.bootableKernels.known
      ? buildKernelFacts(boot)
      : resolveNextBootKernel(boot.runningKernel, knownValue({}), await tryQuery(hostShell, moduleTreesQuery)),
  };
}

/** @throws ShellError */
export async function readRestartRiskFacts(hostShell: HostShell, kind: GuestKind | undefined): Promise<RestartRiskFacts> {
  return (await completeRestartRiskFacts(hostShell, await runQueries(hostShell, selectRestartRiskQueries(kind)))).riskFacts;
}
