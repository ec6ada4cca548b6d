/** Collects what the release check needs to know about one node. It changes nothing on the node. */
import { unmergedConffilesQuery, type InstalledVersions } from '../../../clients/apt/dpkg.ts';
import { readPackageState } from '../../../clients/apt/package-state.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { runQuery, tryQuery } from '../../../clients/core/query.ts';
import { predictedInterfaceNamesQuery } from '../../../clients/linux/network.ts';
import { unitStateQuery, type SystemdUnitState } from '../../../clients/linux/systemd/systemd.ts';
import type { HostFacts, KernelFacts, RepositoryFacts } from '../../../model/cluster/node.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { combineQueryResults, knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { aptSourceFilesQuery, type AptSourceFile } from '../clients/release-upgrade/apt-sources.ts';
import {
  nextBootInterfaceNameQuery,
  physicalInterfaceNamesQuery,
  pinnedInterfaceNamesQuery,
} from '../clients/release-upgrade/interface-names.ts';
import { pve8to9Query, type Pve8to9Message } from '../clients/release-upgrade/pve8to9.ts';
import { renamedSysctlConfKeysQuery, sysctlConfKeysQuery } from '../clients/release-upgrade/sysctl.ts';
import { tryQueries, tryRead } from '../discovery/try-read.ts';
import { determineReleasePhase, isBeforeUpgrade, type ReleasePhase, type ReleasePhaseInput } from './phase.ts';
import { releaseUpgradeUnit } from '../../../model/cluster/supported-upgrade.ts';
import { areSourcesSwitched, translateSources, type TranslatedSourceFile } from './source-translation.ts';
import { tryNewSources, type SourceTrial } from './source-trial.ts';

export interface NodeReleaseFacts {
  readonly node: string;
  readonly phase: ReleasePhase;
  readonly isDrained: boolean;
  readonly host: HostFacts;
  readonly pveVersion: string;
  readonly kernel: KernelFacts;
  readonly installed: InstalledVersions;
  /** All updates in the node's current package lists, regardless of the `upgrade` setting. */
  readonly pending: QueryResult<PackageSet>;
  readonly upgradeUnit: SystemdUnitState;
  readonly sources: readonly TranslatedSourceFile[];
  /** It is missing while the node is being upgraded, because Proxmox VE's tools may not work then. */
  readonly checklist?: QueryResult<readonly Pve8to9Message[]>;
  readonly beforeUpgrade?: FactsBeforeUpgrade;
  readonly beforeReboot?: FactsBeforeReboot;
}

export interface FactsBeforeUpgrade extends Omit<SourceTrial, 'sources'> {
  readonly sysctlKeys: QueryResult<readonly string[]>;
  readonly interfaces: QueryResult<readonly PhysicalInterface[]>;
}

export interface FactsBeforeReboot {
  readonly renamedSysctlKeys: QueryResult<readonly string[]>;
  readonly unmergedConffiles: QueryResult<readonly string[]>;
  readonly interfaces: QueryResult<readonly InterfaceAtNextBoot[]>;
}

/** A physical interface that the node's network configuration names. */
export interface PhysicalInterface {
  readonly name: string;
  readonly isPinned: boolean;
}

export interface InterfaceAtNextBoot extends PhysicalInterface {
  /** The name that udev would choose, if it chooses one. */
  readonly nextName: string | undefined;
  /** The names that udev derives from the device's slot, path and address. */
  readonly candidateNames: readonly string[];
}

/** Returns the node's facts, or the reason why its phase cannot be determined. */
export async function inspectNodeRelease(
  target: HostShell,
  host: HostFacts,
  { isDrained, isAwaitingReboot }: Pick<ReleasePhaseInput, 'isDrained' | 'isAwaitingReboot'>,
): Promise<QueryResult<NodeReleaseFacts>> {
  const packages = await tryRead(() => readPackageState(target));
  if (!packages.known) return packages;
  const { installed, pending } = packages.value;
  const { pveVersion, codename, kernel, dpkgAudit, repositories, changedSinceBoot } = host;
  const read = await tryQueries(target, { upgradeUnit: unitStateQuery(releaseUpgradeUnit), files: aptSourceFilesQuery });
  const required = combineQueryResults({ pveVersion, codename, kernel, dpkgAudit, repositories, installed, ...read });
  if (!required.known) return required;
  const state = required.value;
  const sources = translateSources(state.files, state.repositories);
  const phase = determineReleasePhase({
    ...state,
    changedSinceBoot,
    libcVersion: state.installed['libc6'],
    pending: valueOrDefault(pending, undefined),
    isDrained,
    isAwaitingReboot,
    isUpgradeRunning: state.upgradeUnit.kind === 'working',
    areSourcesSwitched: areSourcesSwitched(sources),
  });
  const facts: NodeReleaseFacts = {
    node: target.host.name,
    phase,
    isDrained,
    host,
    pveVersion: state.pveVersion,
    kernel: state.kernel,
    installed: state.installed,
    pending,
    upgradeUnit: state.upgradeUnit,
    sources,
  };
  if (phase === 'done' || phase === 'upgrading') return knownValue(facts);
  const [checklist, details] = await Promise.all([
    tryQuery(target, pve8to9Query),
    isBeforeUpgrade(phase) ? inspectBeforeUpgrade(target, host, state.files, state.repositories) : undefined,
  ]);
  const beforeReboot = phase === 'upgraded' ? { beforeReboot: await inspectBeforeReboot(target, host) } : {};
  return knownValue({ ...facts, checklist, ...details, ...beforeReboot });
}

async function inspectBeforeUpgrade(
  target: HostShell,
  host: HostFacts,
  files: readonly AptSourceFile[],
  known: readonly RepositoryFacts[],
): Promise<Required<Pick<NodeReleaseFacts, 'sources' | 'beforeUpgrade'>>> {
  const { sources, ...trial } = await tryNewSources(target, files, known);
  const beforeUpgrade = {
    ...trial,
    sysctlKeys: await tryQuery(target, sysctlConfKeysQuery),
    interfaces: await readPhysicalInterfaces(target, host),
  };
  return { sources, beforeUpgrade };
}

async function readPhysicalInterfaces(
  target: HostShell,
  { configuredLinks }: HostFacts,
): Promise<QueryResult<readonly PhysicalInterface[]>> {
  const names = combineQueryResults({
    configured: configuredLinks ?? unknownValue('the network configuration was not read'),
    ...(await tryQueries(target, { physical: physicalInterfaceNamesQuery, pinned: pinnedInterfaceNamesQuery })),
  });
  if (!names.known) return names;
  const { configured, physical, pinned } = names.value;
  // A VLAN such as `eno1.20` depends on the name of its parent.
  const isConfigured = (name: string) => configured.some((other) => other === name || other.startsWith(`${name}.`));
  return knownValue(physical.filter(isConfigured).map((name) => ({ name, isPinned: pinned.includes(name) })));
}

async function inspectBeforeReboot(target: HostShell, host: HostFacts): Promise<FactsBeforeReboot> {
  const files = await tryQueries(target, { renamedSysctlKeys: renamedSysctlConfKeysQuery, unmergedConffiles: unmergedConffilesQuery });
  const physical = await readPhysicalInterfaces(target, host);
  if (!physical.known) return { ...files, interfaces: physical };
  const interfaces = await tryRead(async () => {
    const predicted: InterfaceAtNextBoot[] = [];
    for (const { name, isPinned } of physical.value) {
      const nextName = await runQuery(target, nextBootInterfaceNameQuery(name));
      predicted.push({ name, isPinned, nextName, candidateNames: await runQuery(target, predictedInterfaceNamesQuery(name)) });
    }
    return predicted;
  });
  return { ...files, interfaces };
}
