/** Inspects one node, guest or machine and fills in its inventory row. */
import { addApplicationsToRow } from './applications.ts';
import { aptUpdateArgv, heldPackagesQuery } from '../clients/apt/apt-get.ts';
import { formatDpkgAudit, installedPackagesQuery } from '../clients/apt/dpkg.ts';
import { getPackageListsFetchedAtMs, lastAptUpdateTimeQuery, packageListAgeQueries } from '../clients/apt/package-lists.ts';
import { readPackageState, readPinnedSimulation } from '../clients/apt/package-state.ts';
import type { HostShell } from '../clients/core/command.ts';
import { optionalQuery, runQueries, tryQuery } from '../clients/core/query.ts';
import { readAhead } from '../clients/core/read-ahead.ts';
import { osVersionQuery } from '../clients/linux/support-dates.ts';
import { backupServerPackage } from '../clients/proxmox/backup-server.ts';
import type { Config } from '../config/schema.ts';
import { refreshHostLists, type KnownMachines } from '../engine/package-lists/refresh-package-lists.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import { formatCephDaemons, listOutdatedCephDaemons } from '../model/cluster/ceph.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { KernelFacts } from '../model/cluster/node.ts';
import { findOsSupportEnd, findProxmoxSupportEnd, type SupportEndDates } from '../model/inventory/end-of-support.ts';
import type {
  InventoryRow,
  PackageListRefreshAttempt,
  PendingUpdate,
  Release,
  UpdateClass,
  UpdateReading,
} from '../model/inventory/inventory.ts';
import { classifyUpdate, resolvePackageListTime } from '../model/inventory/merge.ts';
import { wasLeftInstalled } from '../model/rejected-versions/rejection-expiry.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { emptyPackageSet, selectSecurityUpdates, type PackageChange, type PackageSet } from '../model/packages/package-set.ts';
import { combineQueryResults, knownValue, mapQueryResult, unknownValue, valueOrDefault, type QueryResult } from '../model/query-result.ts';
import type { Argv } from '../ports/shell.ts';
import { excludeOtherMachinesAddresses, findMachineConfig } from '../config/machine-settings.ts';
import { listGuestsUsingMachineStorage } from '../gates/disruption/dependencies.ts';
import type { SkipReason } from '../model/plan/plan.ts';
import { inspectMachineOrSkip } from '../stages/os-patching/inspection/inspect-machine.ts';
import { findPackageManager } from '../stages/os-patching/inspection/find-package-manager.ts';
import { withReusedAptAnswers } from '../clients/apt/reused-answers.ts';
import type { FreshLists } from '../engine/package-lists/fresh-lists.ts';
import { findDependencyObstacle } from '../stages/os-patching/dependencies/dependency-obstacles.ts';
import { findFullPool } from '../stages/os-patching/storage/host-fault.ts';
import { chooseProtection } from '../stages/os-patching/plan/snapshot-or-backup.ts';
import {
  summarizePendingUpdates,
  type MachineInspection,
  type PatchableMachineInspection,
} from '../stages/os-patching/inspection/inspection.ts';
import {
  applianceProductsByMachineKind,
  getEffectiveMachineConfig,
  getMachineId,
  type MachineToPatch,
} from '../stages/os-patching/machine/machine.ts';
import { findSkipByAllSchedules } from '../stages/os-patching/inspection/unmarked-updates.ts';
import { findRestartBlocker } from '../stages/os-patching/plan/plan-machine.ts';
import { findPresentCeph } from '../stages/pve/discovery/nodes/node-selectors.ts';
import { rebootsNodeForFixes } from '../config/fix-restarts.ts';
import { readUnusedSecurityFixes, trackNewFixes, trackPendingUpdates, trackSecurityFixes } from '../engine/cves/unused-fixes.ts';
import { formatManualRestartAdvice, formatNodeRebootCommand, listRestartReasons } from '../model/restart-facts/restart-need.ts';
import { listCurrentRebootReasons } from '../stages/pve/plan/reboot/reboot-reasons.ts';
import { addSkipReason, type InventoryTarget } from './targets.ts';
import { markChangesNamingCves } from '../model/cves/security-selection.ts';
import { getPackageChangeKey, indexByPackageChange } from '../model/cves/source-updates.ts';
import { addCveFixesToRow, readMachineCves, trackInventoryFixes, type MachineCves } from './cves.ts';
import { findOutdatedKernelPin } from '../model/kernels/kernel-pin.ts';
import { getRejectionScope, listRejectedVersionsInUse, listRejectionsFor } from '../model/rejected-versions/rejection.ts';
import { updateWithheldVersions } from '../model/packages/withheld.ts';
import { getNodeSettings } from '../config/node-settings.ts';
import { findRebootRemedy } from '../stages/pve/plan/reboot/reboot-decision.ts';
import type { PatchHistory } from '../stages/os-patching/inspection/withhold-updates.ts';
import { packageManagerDrivers, findDriverForSystem } from '../stages/os-patching/package-managers/index.ts';
import type { RichText } from '../model/text/rich-text.ts';
import { withRestartRisks } from '../stages/os-patching/restart-need/restart-risks.ts';
import { findRestartObstacle } from '../model/restart-facts/restart-risks.ts';
import { ociContainerSkipReason } from '../stages/os-patching/machine/command-only.ts';
import { buildAptFixQueries, noHiddenFixes, readHiddenFixes, type HiddenFixes } from './hidden-fixes.ts';
import { aptSourceQueries, readFixSources, type FixSourceFacts } from './fix-sources.ts';
import { recordFixes } from './record-fixes.ts';

export interface InspectionContext {
  readonly runtime: Runtime;
  readonly cluster: ClusterState;
  readonly history: PatchHistory;
  readonly distroInfo: SupportEndDates;
  readonly freshLists: FreshLists;
  /** If true, the package lists are refreshed first. */
  readonly fetchLists: boolean;
  /** If true, the changelogs that are not cached are downloaded. */
  readonly fetchChangelogs: boolean;
  /** The machine's row in the stored inventory. */
  readonly previous?: InventoryRow | undefined;
}

/**
 * Inspects one node, guest or machine and returns its inventory row.
 *
 * @throws ShellError if the machine stops responding during the inspection.
 */
export async function inspectTarget(target: InventoryTarget, context: InspectionContext): Promise<InventoryRow> {
  if (target.kind === 'listed-only') return target.row;
  if (context.previous !== undefined) await trackInventoryFixes(target.row.title, context.previous, context.runtime.ports.store);
  if (target.kind === 'node') return inspectNode(target, context);
  const inspected = await inspectGuestOrMachine(context.fetchLists ? await refreshGuestOrMachine(target, context) : target, context);
  return addApplicationsToRow(inspected, target, context);
}

async function inspectNode(
  { row: listed, host, node }: Extract<InventoryTarget, { kind: 'node' }>,
  { cluster, runtime, fetchLists, fetchChangelogs, previous, history, freshLists }: InspectionContext,
): Promise<InventoryRow> {
  if (!node.host.answered) return { ...listed, readError: `it does not answer: ${node.host.why}` };
  const { facts } = node.host;
  const hostShell = { shell: runtime.ports.shell, host };
  const release = valueOrDefault(
    mapQueryResult(facts.pveVersion, (version) => buildProxmoxRelease('Proxmox VE', version, runtime.ports.clock.now())),
    undefined,
  );
  const known = { records: history.records, cluster, freshLists };
  const row = {
    ...(fetchLists ? await refreshLists(listed, hostShell, aptUpdateArgv(), runtime, known) : listed),
    ...omitUndefined({ release }),
  };
  // `node` lists only the updates that the configuration selects. The full list comes from the cache that cluster discovery has filled.
  const [state, { updatedAtMs }] = await Promise.all([
    readPackageState(hostShell),
    runQueries(hostShell, { updatedAtMs: optionalQuery(lastAptUpdateTimeQuery) }),
  ]);
  const { aptHolds, fetched } = state;
  const { rejections = knownValue([]) } = cluster;
  if (!rejections.known) return { ...row, readError: rejections.why };
  const pins = updateWithheldVersions(valueOrDefault(facts.pending, emptyPackageSet), node.name, rejections.value);
  const pending = await readPinnedSimulation(hostShell, state, pins);
  if (!pending.known) return { ...row, readError: `cannot read its pending updates: ${pending.why}` };
  const hidden = await readHiddenFixes(hostShell, 'apt', pending.value, fetchLists);
  const { pinned, installed } = valueOrDefault(hidden, noHiddenFixes);
  const { changelogs, fixes } = await readMachineCves(hostShell, { ...pending.value, pinned }, previous, runtime.ports, fetchChangelogs);
  const ceph = findPresentCeph(cluster);
  const outdatedCeph = ceph === undefined ? [] : listOutdatedCephDaemons(ceph, node);
  const systemReasons = [
    ...listCurrentRebootReasons(facts),
    ...(outdatedCeph.length === 0 ? [] : [`old Ceph code in ${formatCephDaemons(outdatedCeph)}`]),
  ];
  const { upgrade } = getNodeSettings(runtime.config, node.name);
  const awaitsNextReboot = systemReasons.length === 0 && !rebootsNodeForFixes(runtime.config, node.name);
  const manualReboot =
    findRebootRemedy(node.name, cluster, runtime.config) ?? (awaitsNextReboot ? formatNodeRebootCommand(node.name) : undefined);
  await trackSecurityFixes(runtime.ports.store, host.name, installed);
  const reasons = listRestartReasons(
    systemReasons,
    await readUnusedSecurityFixes(hostShell, runtime.ports.store, trackPendingUpdates(pending.value.changes)),
  );
  const { kernel, rebootRequired, changedSinceBoot = knownValue([]) } = facts;
  const rejected = await readRejectedVersions(hostShell, cluster, kernel.known ? kernel.value : undefined);
  if (!rejected.known) return { ...row, readError: rejected.why };
  const nowMs = runtime.ports.clock.now();
  const fixSources = await readFixSources(hostShell, { name: node.name, manager: 'apt', kind: 'node' }, nowMs);
  const reading: UpdateReading = {
    ...describePackages(pending.value, changelogs, { ...runtime.config, upgrade }, nowMs, fixSources),
    listsFetchedAtMs: resolvePackageListTime(getPackageListsFetchedAtMs({ fetched, updatedAtMs }), row.lastListRefresh),
    heldPackages: valueOrDefault(aptHolds, []),
    ...omitUndefined({ kernelPin: findOutdatedKernelPin(facts), rejectedVersions: rejected.value }),
    ...(manualReboot === undefined ? {} : describeManualRestart(reasons, manualReboot)),
    restartReasons:
      !reasons.known || reasons.value.length > 0
        ? reasons
        : mapQueryResult(combineQueryResults({ kernel, rebootRequired, changedSinceBoot, ceph: cluster.ceph }), () => []),
  };
  // apt no longer lists an update as pending once it has been unpacked, even if its installation was never completed.
  const audit = valueOrDefault(facts.dpkgAudit, '').trim();
  const readError = audit === '' ? undefined : `some packages are only partly installed: ${formatDpkgAudit(audit)}`;
  const runningKernel = valueOrDefault(kernel, undefined)?.running;
  const sources = {
    hostShell,
    driver: packageManagerDrivers.apt,
    hidden,
    changelogs,
    previous,
    fetchLists,
    isContainer: false,
    runningKernel,
    restartAdvice: manualReboot ?? formatNodeRebootCommand(node.name),
  };
  return addCveFixesToRow(await recordFixes({ ...row, reading, ...omitUndefined({ readError }) }, sources, runtime.ports.store), fixes);
}

type MachineTarget = Extract<InventoryTarget, { kind: 'machine' }>;

/** A machine that a run would skip is refreshed all the same, so that its missing fixes are known. */
async function refreshGuestOrMachine(target: MachineTarget, context: InspectionContext): Promise<MachineTarget> {
  const { runtime, cluster, history, freshLists } = context;
  const access = await findPackageManager(target.machine, cluster, { ...history, records: [] }, runtime);
  if (access === undefined) return target;
  const hostShell = { shell: runtime.ports.shell, host: target.host };
  const known = { records: history.records, cluster, freshLists };
  return { ...target, row: await refreshLists(target.row, hostShell, access.driver.refreshArgv, runtime, known) };
}

async function inspectGuestOrMachine(
  target: MachineTarget,
  context: InspectionContext,
  done: { readonly hidden?: QueryResult<HiddenFixes> } = {},
): Promise<InventoryRow> {
  const { runtime, cluster, fetchLists, fetchChangelogs, previous } = context;
  const { host } = target;
  // The records may be older than the refresh, whose error the row shows anyway.
  const inspection = await inspectMachineOrSkip(target.machine, cluster, { ...context.history, records: [] }, runtime);
  const machine = withRestartRisks(target.machine, inspection, cluster, runtime.config, context.history);
  const { system, observed, plannedHold } = inspection;
  const driver = (system && findDriverForSystem(system)) ?? packageManagerDrivers.apt;
  const aptQueries = { ...packageListAgeQueries, held: optionalQuery(heldPackagesQuery) };
  const ahead = {
    ...(done.hidden === undefined && buildAptFixQueries(fetchLists)),
    ...aptSourceQueries,
    updatedAtMs: aptQueries.updatedAtMs,
    held: aptQueries.held,
  };
  const hostShell = await readAhead(
    withReusedAptAnswers(host, runtime.ports),
    driver.name === 'apt' && observed !== undefined ? Object.values(ahead) : [],
  );
  const hidden =
    done.hidden ??
    (observed === undefined ? knownValue(noHiddenFixes) : await readHiddenFixes(hostShell, driver.name, observed.available, fetchLists));
  // A fix that somebody else has installed may need a restart, which the inspection did not know.
  if (done.hidden === undefined && hidden.known && (await trackNewFixes(runtime.ports.store, host.name, hidden.value.installed)))
    return inspectGuestOrMachine(target, context, { hidden });

  const subject = {
    name: target.row.name,
    manager: driver.name,
    kind: machine.guest === undefined ? 'machine' : 'guest',
    isBackupServer: machine.product === applianceProductsByMachineKind.pbs,
  } as const;
  const fixSources: FixSourceFacts =
    observed === undefined ? { missing: undefined } : await readFixSources(hostShell, subject, runtime.ports.clock.now());
  const scheduleSkip = fixSources.marksNoFixes && findSkipByAllSchedules(machine, driver.name, cluster, runtime.config);
  const skipReason =
    inspection.kind === 'skipped'
      ? inspection.reason
      : (scheduleSkip ?? (await findPlanningObstacle(machine, inspection, cluster, runtime)));
  const nowMs = runtime.ports.clock.now();
  const release = system && limitToCommunity(await readRelease(machine, system.name, hostShell, context.distroInfo, nowMs), fixSources);
  const listed = addSkipReason(target.row, skipReason);
  const patchStatus = buildPatchStatus(machine, inspection, listed);
  const row = { ...listed, ...omitUndefined({ release, patchStatus, plannedHold }), ...describeExpectedSkip(inspection) };
  if (inspection.kind === 'patchable' && inspection.commandOnly !== undefined)
    return { ...row, reading: buildCommandOnlyReading(machine, inspection, nowMs) };
  if (observed === undefined) {
    const count = patchStatus?.packages;
    const countOnly = count === undefined ? {} : { reading: buildCountOnlyReading(count, nowMs) };
    return { ...row, ...countOnly, readError: skipReason?.why ?? 'cannot read its pending updates' };
  }

  const apt = driver.name === 'apt' ? await runQueries(hostShell, aptQueries) : undefined;
  const rejected = driver.name === 'apt' ? await readRejectedVersions(hostShell, cluster) : knownValue(undefined);
  if (!rejected.known) return { ...row, readError: rejected.why };
  const { pinned } = valueOrDefault(hidden, noHiddenFixes);
  const { changelogs, fixes } =
    driver.name === 'apt'
      ? await readMachineCves(hostShell, { ...observed.available, pinned }, previous, runtime.ports, fetchChangelogs)
      : { changelogs: [], fixes: [] };
  const restartReasons = observed.restart;
  const reading: UpdateReading = {
    ...describePackages(observed.available, changelogs, getEffectiveMachineConfig(machine, runtime.config), nowMs, fixSources),
    listsFetchedAtMs: resolvePackageListTime(apt && getPackageListsFetchedAtMs(apt), row.lastListRefresh),
    heldPackages: apt === undefined ? [] : valueOrDefault(apt.held, []),
    restartReasons,
    ...(findRestartBlocker(machine) === undefined && observed.awaitsNextRestart !== true && driver.name !== 'apk'
      ? {}
      : describeManualRestart(restartReasons, adviseRestart(machine))),
    ...omitUndefined({ rejectedVersions: rejected.value }),
  };
  const isContainer = machine.guest?.kind === 'lxc';
  const sources = { hostShell, driver, hidden, changelogs, previous, fetchLists, isContainer, restartAdvice: adviseRestart(machine) };
  return addCveFixesToRow(await recordFixes({ ...row, reading }, sources, runtime.ports.store), fixes, isContainer);
}

function describeExpectedSkip(inspection: MachineInspection): Pick<InventoryRow, 'hold' | 'exclusion'> {
  if (inspection.kind !== 'skipped') return {};
  const { hold, reason, system } = inspection;
  if (hold !== undefined) return { hold };
  const lacksDriver = system === undefined || findDriverForSystem(system) === undefined;
  return reason === ociContainerSkipReason || (reason.isExpected === true && lacksDriver) ? { exclusion: 'unsupported' } : {};
}

function describeManualRestart(reasons: QueryResult<readonly string[]>, advice: RichText): Pick<UpdateReading, 'manualRestartAdvice'> {
  return reasons.known && reasons.value.length > 0 ? { manualRestartAdvice: advice } : {};
}

/** Reads which rejected versions a machine with apt still has. It is not asked if nothing is rejected for it. */
async function readRejectedVersions(
  hostShell: HostShell,
  { rejections = knownValue([]) }: ClusterState,
  kernels?: KernelFacts,
): Promise<QueryResult<readonly string[] | undefined>> {
  if (!rejections.known) return rejections;
  const machine = getRejectionScope(hostShell.host);
  const own = listRejectionsFor(machine, rejections.value).filter((one) => !wasLeftInstalled(one));
  if (own.length === 0) return knownValue(undefined);
  const installed = await tryQuery(hostShell, installedPackagesQuery);
  if (!installed.known) return unknownValue(`cannot tell whether it has a rejected version: ${installed.why}`);
  const versions = listRejectedVersionsInUse(own, machine, installed.value, kernels);
  return knownValue(versions.length === 0 ? undefined : versions);
}

/** Like the plan, it gives a reason only for a machine that has something to do, or whose pool is full. */
async function findPlanningObstacle(
  machine: MachineToPatch,
  inspection: PatchableMachineInspection,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<SkipReason | undefined> {
  const { config } = runtime;
  const { packages, restartDue } = summarizePendingUpdates(inspection) ?? {};
  const changesSoftware = packages !== 0 || machine.settings.update !== undefined;
  const fullPool = findFullPool(machine.guest, config, cluster);
  if (fullPool !== undefined || (!changesSoftware && restartDue !== true)) return fullPool;
  const id = getMachineId(machine);
  const addresses = excludeOtherMachinesAddresses(inspection.identity.addresses, id, config);
  const identity = { ...inspection.identity, addresses, ...omitUndefined({ vmid: machine.guest?.vmid }) };
  const guests = listGuestsUsingMachineStorage(identity, cluster);
  const consumers = { machine: identity, guests, canStopGuests: findMachineConfig(config, id) !== undefined };
  const obstacle = findDependencyObstacle(consumers, cluster, config);
  if (obstacle !== undefined || !changesSoftware) return obstacle;
  const protection = await chooseProtection(machine, identity, inspection, cluster, runtime);
  return 'why' in protection ? protection : undefined;
}

function buildCountOnlyReading(unnamedUpdates: number, readAtMs: number): UpdateReading {
  const unknown = unknownValue('this system reports only the number of pending updates, without details');
  return { readAtMs, unnamedUpdates, updates: [], keptBack: [], heldPackages: [], listsFetchedAtMs: unknown, restartReasons: unknown };
}

/** Only the command can ask for a restart, so the lack of a request does not show that none is needed. */
function buildCommandOnlyReading(machine: MachineToPatch, inspection: PatchableMachineInspection, readAtMs: number): UpdateReading {
  const { restart } = inspection;
  const unknown = unknownValue('only its update command updates it');
  return {
    readAtMs,
    isCommandOnly: true,
    ...omitUndefined({ unnamedUpdates: summarizePendingUpdates(inspection)?.packages }),
    updates: [],
    keptBack: [],
    heldPackages: [],
    listsFetchedAtMs: unknown,
    restartReasons: valueOrDefault(restart, []).length > 0 ? restart : unknown,
    ...(findRestartBlocker(machine) === undefined ? {} : describeManualRestart(restart, adviseRestart(machine))),
  };
}

function adviseRestart({ title, guest, restartRisks }: MachineToPatch): RichText {
  return findRestartObstacle(restartRisks)?.advice ?? formatManualRestartAdvice(title, guest);
}

function buildPatchStatus(machine: MachineToPatch, inspection: MachineInspection, row: InventoryRow): InventoryRow['patchStatus'] {
  const due = inspection.kind === 'patchable' ? summarizePendingUpdates(inspection) : inspection.due;
  const restartLeft = row.skipReason !== undefined || findRestartBlocker(machine) !== undefined;
  return due && { ...due, restartLeft, ...omitUndefined({ awaitsNextRestart: inspection.observed?.awaitsNextRestart }) };
}

/**
 * Refreshes the package lists and records the attempt in the row. If another process holds the package manager's lock, the row is
 * unchanged.
 */
async function refreshLists(
  row: InventoryRow,
  hostShell: HostShell,
  argv: Argv,
  { ports }: Runtime,
  known: KnownMachines,
): Promise<InventoryRow> {
  const result = await refreshHostLists(hostShell, argv, ports, known);
  if (result.known && result.value?.passes === true) return row;
  const error = result.known ? result.value?.evidence : result.why;
  const lastListRefresh: PackageListRefreshAttempt = { atMs: ports.clock.now(), ...omitUndefined({ error }) };
  return { ...row, lastListRefresh };
}

function describePackages(
  unmarked: PackageSet,
  changelogs: MachineCves['changelogs'],
  { upgrade, upgrade_also }: Config,
  nowMs: number,
  { missing: missingFixSource, marksNoFixes, advised = [] }: FixSourceFacts,
): Pick<UpdateReading, 'readAtMs' | 'updates' | 'keptBack' | 'missingFixSource' | 'marksNoFixes'> {
  const advisedSpecs = new Set(advised.map(({ name, version }) => `${name}=${version}`));
  const classify = (change: PackageChange): UpdateClass => classifyUpdate(change, advisedSpecs.has(`${change.name}=${change.to}`));
  const available = markChangesNamingCves(unmarked, changelogs);
  const changelogsByChange = indexByPackageChange(changelogs);
  const selected = upgrade === 'security' ? new Set(selectSecurityUpdates(available, upgrade_also)) : undefined;
  const updates = available.changes.map((change) => {
    const { name, from, to } = change;
    // A package that is not installed yet is not marked as skipped by `upgrade: security`, because it is only ever installed as a
    // dependency.
    const isSkipped = upgrade === 'none' || (selected !== undefined && from !== undefined && !selected.has(`${name}=${to}`));
    return {
      name,
      ...omitUndefined({ from }),
      to,
      class: classify(change),
      firstSeenAtMs: nowMs,
      ...omitUndefined({ cves: changelogsByChange.get(getPackageChangeKey(change))?.cves }),
      ...(isSkipped ? { skippedByConfig: true as const } : {}),
    };
  });
  const withheld = (unmarked.withheld ?? []).map(({ cause, reason, indirect, ...change }): PendingUpdate => {
    const cves = changelogsByChange.get(getPackageChangeKey(change))?.cves;
    const namesCves = cves?.known === true && cves.value.length > 0;
    return {
      name: change.name,
      ...omitUndefined({ from: change.from, cves }),
      to: change.to,
      class: namesCves ? 'security' : classify(change),
      firstSeenAtMs: nowMs,
      withheld: { cause, reason, ...omitUndefined({ indirect }) },
    };
  });
  return {
    readAtMs: nowMs,
    updates: [...updates, ...withheld],
    keptBack: available.keptBack,
    ...omitUndefined({ missingFixSource, marksNoFixes }),
  };
}

/**
 * Reads a machine's release and its end of support. For Proxmox Backup Server the product's own date is used, because its support ends long
 * before that of the underlying Debian release.
 */
async function readRelease(
  machine: MachineToPatch,
  name: string,
  hostShell: HostShell,
  distroInfo: SupportEndDates,
  nowMs: number,
): Promise<Release> {
  if (machine.product === applianceProductsByMachineKind.pbs) {
    const version = valueOrDefault(await tryQuery(hostShell, installedPackagesQuery), undefined)?.[backupServerPackage];
    return version === undefined ? { name } : buildProxmoxRelease('Proxmox Backup Server', version, nowMs);
  }
  const version = await tryQuery(hostShell, osVersionQuery);
  return { name, ...(version.known ? findOsSupportEnd(version.value, distroInfo, nowMs) : {}) };
}

/** A machine is supported only for as long as all its packages are. */
function limitToCommunity(release: Release, { communityEnd }: FixSourceFacts): Release {
  const endsOn = communityEnd?.supportEndsOn;
  if (endsOn === undefined || endsOn >= (release.supportEndsOn ?? '9999')) return release;
  return { name: `${release.name} with community packages`, ...communityEnd };
}

function buildProxmoxRelease(product: Parameters<typeof findProxmoxSupportEnd>[0], version: string, nowMs: number): Release {
  return { name: `${product} ${version}`, ...findProxmoxSupportEnd(product, version, nowMs) };
}
