/** Every machine's health is compared before and after patching. This file adds the checks that are specific to backup and file servers. */
import { btrfsMountsQuery, btrfsDeviceErrorsQuery, btrfsMissingBytesQuery, smartDisksQuery, smartHealthQuery } from './clients/disks.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { pbsDaemonVersionQuery, pbsFingerprintQuery, pbsUsableDatastoresQuery } from './clients/pbs.ts';
import { predictedInterfaceNamesQuery, activeInterfaceNamesQuery } from '../../clients/linux/network.ts';
import { omvPendingModulesQuery } from './clients/openmediavault.ts';
import { runQueryList, runQueries } from '../../clients/core/query.ts';
import { findMachineConfig } from '../../config/machine-settings.ts';
import { mapQueryResult, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import { getHostShell } from '../../engine/context/run-context.ts';
import type { StageSpecificHealthChecks } from '../os-patching/health/read-baseline.ts';
import type { MachineHealthBaseline } from '../os-patching/health/recorded-baseline.ts';
import { buildDiskCheckKey, describeDiskCheck } from './disk-checks.ts';
import { mdArraysQuery } from '../../clients/linux/md-arrays.ts';

export const storageServerHealthChecks: StageSpecificHealthChecks = {
  read: async (step, context) => {
    const hostShell = getHostShell(context, step.machine);
    const settings = findMachineConfig(context.runtime.config, step);
    return {
      ...(settings?.kind === 'pbs' ? await readBackupServerHealth(hostShell) : await readDiskHealth(hostShell)),
      ...(settings?.kind === 'omv' ? keepKnownLists(await runQueries(hostShell, { settings: omvPendingModulesQuery })) : {}),
      ...(step.guest === undefined ? { interfaces: await listInterfacesKeepingNameAtBoot(hostShell) } : {}),
    };
  },
  missing: {
    stores: (name) => `datastore ${name} is unavailable`,
    fingerprint: (text) => `the TLS certificate has changed, but clients still expect the fingerprint ${text}`,
    disks: (key) => `this disk check passed before the upgrade but fails now: ${describeDiskCheck(key)}`,
  },
};

/** Keeps the lists that were read successfully and drops the results of failed queries. */
function keepKnownLists(results: Readonly<Record<string, QueryResult<readonly string[]>>>): MachineHealthBaseline {
  return Object.fromEntries(Object.entries(results).flatMap(([what, result]) => (result.known ? [[what, result.value]] : [])));
}

async function readBackupServerHealth(hostShell: HostShell): Promise<MachineHealthBaseline> {
  const { stores, fingerprint, daemon } = await runQueries(hostShell, {
    stores: pbsUsableDatastoresQuery,
    fingerprint: pbsFingerprintQuery,
    daemon: pbsDaemonVersionQuery,
  });
  const troubles = mapQueryResult(daemon, ({ installed, running }) =>
    installed === running ? [] : [`the backup daemon is still running version ${running}, although ${installed} is installed`],
  );
  return keepKnownLists({ stores, fingerprint: mapQueryResult(fingerprint, (text) => [text]), troubles });
}

async function readDiskHealth(hostShell: HostShell): Promise<MachineHealthBaseline> {
  const { arrays, mounts, drives } = await runQueries(hostShell, {
    arrays: mdArraysQuery,
    mounts: btrfsMountsQuery,
    drives: smartDisksQuery,
  });
  if (!arrays.known || !mounts.known || !drives.known) return {};
  const [missing, errors, healths] = await Promise.all([
    runQueryList(hostShell, mounts.value.map(btrfsMissingBytesQuery)),
    runQueryList(hostShell, mounts.value.map(btrfsDeviceErrorsQuery)),
    runQueryList(hostShell, drives.value.map(smartHealthQuery)),
  ]);
  return {
    disks: [
      ...arrays.value.filter(({ isComplete: whole }) => whole).map(({ name }) => buildDiskCheckKey('raid-complete', name)),
      ...missing.flatMap((count, index) =>
        valueOrDefault(count, 1) === 0 ? [buildDiskCheckKey('btrfs-complete', mounts.value[index] ?? '')] : [],
      ),
      ...errors.flatMap((counts) =>
        Object.entries(valueOrDefault(counts, {})).flatMap(([device, count]) =>
          count === 0 ? [buildDiskCheckKey('btrfs-error-free', device)] : [],
        ),
      ),
      ...healths.flatMap((passed, index) =>
        valueOrDefault(passed, undefined) === true ? [buildDiskCheckKey('smart-passed', drives.value[index] ?? '')] : [],
      ),
    ],
  };
}

/** Lists the interfaces that will keep their names at the next boot. An interface that udev renames would come up without an address. */
export async function listInterfacesKeepingNameAtBoot(hostShell: HostShell): Promise<readonly string[]> {
  const { links } = await runQueries(hostShell, { links: activeInterfaceNamesQuery });
  const names = valueOrDefault(links, []);
  const udevNames = await runQueryList(hostShell, names.map(predictedInterfaceNamesQuery));
  return names.filter((name, index) => udevNames[index]?.known === true && udevNames[index].value.includes(name));
}
