/** Asks the nodes, guests and machines which versions of a package they have installed or could install. */
import { offeredVersionsQuery } from '../clients/apt/offered-versions.ts';
import { installedSourcesQuery } from '../clients/apt/installed-sources.ts';
import type { HostShell } from '../clients/core/command.ts';
import { runQueries, tryQuery } from '../clients/core/query.ts';
import { osReleaseQuery } from '../clients/linux/os-facts.ts';
import type { PackageChange } from '../model/packages/package-set.ts';
import type { MachineVersions, PackageVersionsByMachine } from '../model/rejected-versions/rejection-request.ts';
import { getKernelSeriesPackage, matchesPackageName } from '../model/rejected-versions/rejection.ts';
import { ShellError, type Shell } from '../ports/shell.ts';
import { type InventoryTarget, getTargetNode } from './targets.ts';
import { findDriverForSystem } from '../stages/os-patching/package-managers/index.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import { mapMachines } from '../engine/context/each-machine.ts';

type Versions = Pick<MachineVersions, 'installed' | 'offered'>;

/**
 * Asks every machine, because each one that has a rejected version must stop counting as up to date.
 *
 * @param name A binary or source package.
 */
export async function surveyPackageVersions(
  runtime: Runtime,
  targets: readonly InventoryTarget[],
  name: string,
): Promise<PackageVersionsByMachine> {
  const answers = await mapMachines(targets, { done: 'inspected', getNode: getTargetNode }, runtime, async (target) => ({
    machine: target.row.title,
    isNode: target.kind === 'node',
    versions: target.kind === 'listed-only' ? undefined : await readVersions(runtime.ports.shell, target, name),
  }));
  return {
    machines: answers.flatMap(({ versions, ...machine }) => (versions === undefined ? [] : { ...machine, ...versions })),
    unread: answers.flatMap(({ versions, machine }) => (versions === undefined ? machine : [])),
  };
}

async function readVersions(
  shell: Shell,
  target: Exclude<InventoryTarget, { kind: 'listed-only' }>,
  name: string,
): Promise<Versions | undefined> {
  const hostShell = { shell, host: target.host };
  try {
    if (target.kind === 'machine') return await readMachineVersions(hostShell, name);
    const { host } = target.node;
    if (!host.answered) return undefined;
    const { pending } = host.facts;
    return await readAptVersions(hostShell, name, pending.known ? [...pending.value.changes, ...(pending.value.withheld ?? [])] : []);
  } catch (error) {
    if (error instanceof ShellError) return undefined;
    throw error;
  }
}

async function readMachineVersions(hostShell: HostShell, name: string): Promise<Versions | undefined> {
  const { system } = await runQueries(hostShell, { system: osReleaseQuery });
  if (!system.known) return undefined;
  const solver = findDriverForSystem(system.value)?.getSolver?.(hostShell);
  if (solver === undefined) return readAptVersions(hostShell, name, []);
  const pending = await solver.simulate({ mayKeepBack: true });
  if (!pending.known) return undefined;
  const changes = pending.value.changes.filter((change) => change.name === name);
  return { installed: changes.flatMap(({ from }) => from ?? []), offered: changes.map(({ to }) => to) };
}

/** @param pending The machine's pending updates. They include the kernel images, which are new packages. */
async function readAptVersions(hostShell: HostShell, name: string, pending: readonly PackageChange[]): Promise<Versions | undefined> {
  const { all } = await runQueries(hostShell, { all: installedSourcesQuery });
  if (!all.known) return undefined;
  const installed = all.value.filter((item) => item.source === name || item.name === name || getKernelSeriesPackage(item.name) === name);
  // apt lists only binary packages, so one of them stands for a source package.
  const isBinary = getKernelSeriesPackage(name) !== undefined || installed.some((item) => item.name === name);
  const offered = await tryQuery(hostShell, offeredVersionsQuery(isBinary ? name : (installed[0]?.name ?? name)));
  if (!offered.known) return undefined;
  return {
    installed: installed.map(({ version }) => version),
    offered: [...offered.value, ...pending.filter((change) => matchesPackageName(name, change.name)).map(({ to }) => to)],
  };
}
