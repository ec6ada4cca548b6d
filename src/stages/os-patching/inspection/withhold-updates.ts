/**
 * Keeps from a guest or another machine what is rejected for it, what has broken others, and what only a broken repository offers.
 *
 * These pins are decided while planning, and each kind has its own end:
 * - A part of a set that was rolled back waits until it passes a retry or has a new version (`model/rejected-versions/rejection-expiry.ts`).
 * - A version that has broken several machines waits until their damage or their rejections end (`gates/failure-limits/failure-limit.ts`).
 * - A version that has broken one machine waits only on those without automatic rollback (`gates/failure-limits/suspect-versions.ts`).
 * - What only a broken repository offers waits until a refresh succeeds.
 * - A container's NVIDIA libraries wait until its node has loaded the same version.
 */
import type { HostShell } from '../../../clients/core/command.ts';
import { readCachedCves } from '../../../engine/cves/pending-cves.ts';
import { readInventory } from '../../../engine/inventory/inventory-file.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import {
  findVersionsAtFailureLimit,
  getFailureLimit,
  isRejectionOfGoneGuest,
  listFixesOnTrial,
} from '../../../gates/failure-limits/failure-limit.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { markChangesNamingCves } from '../../../model/cves/security-selection.ts';
import { getVersionKey } from '../../../model/packages/suspect-update.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import {
  describeCommandAsUpdate,
  findRejectedUpdate,
  listRetryChoices,
  mayBeSecurityFix,
  omitInstalledRejections,
  omitSetsWithCulprit,
  updateCommandName,
  wasLeftInstalled,
} from '../../../model/rejected-versions/rejection-expiry.ts';
import {
  stripArchitecture,
  type PackageChange,
  type PackageSet,
  type WithheldUpdate,
  type WithheldVersion,
} from '../../../model/packages/package-set.ts';
import {
  findRejection,
  getRejectionScope,
  isSameRejection,
  listAutomaticRejections,
  type Rejection,
} from '../../../model/rejected-versions/rejection.ts';
import { findMatchingPin, listWithheldVersions } from '../../../model/packages/withheld.ts';
import { planUpdateCommand } from '../../../model/plan/update-command.ts';
import { mapQueryResult, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { findRecipeCall } from '../../../model/recipes/update-setting.ts';
import { findMachineRecord, type MachineRecord } from '../../../model/records/machine-record.ts';
import type { Ports } from '../../../ports/ports.ts';
import { findOutsideRollbacks, listOutsideRejections } from '../rollback/outside-rollbacks.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { readBrokenRepositoryPins } from '../../debian/broken-repository-pins.ts';
import { allowsAutomaticRollback } from '../../../gates/rollback/automatic-guest-rollback.ts';
import {
  explainWait,
  findSuspicions,
  getWaitEndMs,
  listSuspicions,
  needsAutomaticRollback,
  type Suspicion,
} from '../../../gates/failure-limits/suspect-versions.ts';
import { isNvidiaDriverUpdate, listGpuLibraryPins } from '../../../gates/boot-safety/gpu-libraries.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { nvidiaVersionQuery } from '../../../clients/linux/kernel/dkms.ts';
import { ephemeralWorkloadsQuery } from '../../../clients/linux/ephemeral-workloads.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { isContainerEngineUpdate } from '../health/engine-updates.ts';

/** What earlier runs and refreshes have learned. It is read once for all machines. */
export interface PatchHistory {
  /** The machines with updates that have never run. The inventory needs these too, although it leaves out `records`. */
  readonly recordsAwaitingRestart?: readonly MachineRecord[];
  readonly records: readonly MachineRecord[];
  readonly rejections: readonly Rejection[];
  readonly versionsAtFailureLimit: ReadonlyMap<string, readonly string[]>;
  readonly suspicions: readonly Suspicion[];
  /** The guests whose plan has no automatic rollback, whatever their settings ask for. */
  readonly guestsWithoutRollback?: readonly string[];
}

export async function readPatchHistory(ports: Pick<Ports, 'shell' | 'store'>, cluster: ClusterState): Promise<PatchHistory> {
  const { store } = ports;
  const records = await readMachineRecords(store, cluster);
  const stored = (cluster.rejections?.known === true ? cluster.rejections.value : []).filter(
    (one) => !isRejectionOfGoneGuest(one, records),
  );
  const unstored = (await findOutsideRollbacks(ports, cluster, records)).flatMap(listOutsideRejections);
  const rejections = [...stored, ...unstored.filter((one) => !stored.some((other) => isSameRejection(one, other)))];
  // A guest that was repaired with the version installed no longer speaks against it. The refresh that saw the repair also shows that.
  const inventory = rejections.some(wasLeftInstalled) ? valueOrDefault(await readInventory(store), undefined) : undefined;
  const counted = rejections.flatMap((one) => {
    const offered = inventory?.rows.find(({ vmid }) => String(vmid) === one.machine)?.reading?.updates;
    return offered === undefined ? one : omitInstalledRejections([one], offered);
  });
  return {
    records,
    recordsAwaitingRestart: records.filter(({ versionsAwaitingRestart }) => versionsAwaitingRestart !== undefined),
    rejections,
    versionsAtFailureLimit: findVersionsAtFailureLimit(records, counted),
    suspicions: listSuspicions(records, counted),
  };
}

export interface WithholdingInput extends Pick<Runtime, 'ports' | 'config'> {
  readonly machine: MachineToPatch;
  readonly hostShell: HostShell;
  readonly history: PatchHistory;
}

/**
 * @param offered - What the package manager would install without pins.
 * @param simulate - Returns what it installs with these pins.
 * @throws ShellError if the machine does not respond.
 */
export async function withholdUpdates(
  offered: PackageSet,
  simulate: (pins: readonly WithheldVersion[]) => Promise<QueryResult<PackageSet>>,
  input: WithholdingInput,
): Promise<QueryResult<PackageSet>> {
  const { machine, hostShell, history, ports } = input;
  const { update, upgrade } = machine.settings;
  const brokenRepositories = upgrade === 'command' ? undefined : findMachineRecord(history.records, machine.title)?.brokenRepositories;
  const unusable = await readBrokenRepositoryPins(offered.changes, brokenRepositories, hostShell);
  if (!unusable.known) return unusable;
  const scope = getRejectionScope({ name: machine.title, ...omitUndefined({ through: machine.guest }) });
  const manual = history.rejections.filter(({ automatic }) => automatic !== true);
  const automatic = omitSetsWithCulprit(
    omitInstalledRejections(listAutomaticRejections(scope, history.rejections), offered.changes),
    (member) => findRejection(manual, scope, member.package, member.version) !== undefined,
  );
  const command = update === undefined ? undefined : describeCommandAsUpdate(planUpdateCommand(update));
  const changelogs =
    automatic.length + history.suspicions.length === 0 ? [] : await readCachedCves(ports.store, machine.title, offered.changes);
  const updates = markChangesNamingCves(offered, changelogs)
    .changes.concat(command ?? [])
    .filter(({ name, to }) => findRejection(manual, scope, name, to) === undefined);
  const others = [
    ...listFailedElsewherePins(updates, input),
    ...listSuspectPins(updates, input),
    ...unusable.value,
    ...(await readGpuLibraryPins(updates, input)),
    ...(await readContainerEnginePins(updates, input)),
  ];
  for (const { withheld, fixes } of listRetryChoices(automatic, updates, ports.clock.now(), upgrade === 'command')) {
    const pins = [...listWithheldVersions({ machine: scope, rejections: [...manual, ...withheld] }), ...others];
    const allowed = await simulate(pins.filter((pin) => pin.package !== updateCommandName));
    if (fixes.length > 0 && !fixes.some((fix) => allowed.known && findRejectedUpdate(fix, allowed.value.changes) !== undefined)) continue;
    const withheldCommand = command && findWithheldCommand(command, pins, input);
    return mapQueryResult(allowed, (set) => ({ ...set, ...omitUndefined({ withheldCommand, brokenRepositories }) }));
  }
  throw new Error('the last choice must try no fix');
}

/** A container that is reached over SSH sees its node's module in its own /sys. */
async function readGpuLibraryPins(
  updates: readonly PackageChange[],
  { machine, hostShell: { shell, host } }: WithholdingInput,
): Promise<readonly WithheldVersion[]> {
  if (machine.guest?.kind !== 'lxc' || !updates.some(isNvidiaDriverUpdate)) return [];
  return listGpuLibraryPins(updates, await tryQuery({ shell, host: host.through?.node ?? host }, nvidiaVersionQuery));
}

/** An update of the engine stops its containers, as a restart of the machine does. */
async function readContainerEnginePins(
  updates: readonly PackageChange[],
  { hostShell }: WithholdingInput,
): Promise<readonly WithheldVersion[]> {
  const engines = updates.filter(isContainerEngineUpdate);
  if (engines.length === 0) return [];
  const found = valueOrDefault(await tryQuery(hostShell, ephemeralWorkloadsQuery), []);
  const reason = formatShortList(found.flatMap(({ kind, name }) => (kind === 'container' ? name : [])));
  if (found.every(({ kind }) => kind !== 'container')) return [];
  return engines.map(({ name, to }) => ({ package: stripArchitecture(name), version: to, cause: 'ends-container', reason }));
}

/** A command that the approved plan left out stays out, because the approval would not cover the run otherwise. */
function findWithheldCommand(
  command: PackageChange,
  pins: readonly WithheldVersion[],
  { machine, config }: WithholdingInput,
): WithheldUpdate | undefined {
  const pin = findMatchingPin(pins, command);
  if (pin !== undefined) return { ...command, cause: pin.cause, reason: pin.reason };
  return config.spec?.approval?.versions?.get(machine.title)?.withheldCommand && { ...command, cause: 'not-approved', reason: '' };
}

/** At the failure limit, `listFailedElsewherePins` decides instead. */
function listSuspectPins(updates: readonly PackageChange[], { machine, history, ports }: WithholdingInput): readonly WithheldVersion[] {
  if (allowsAutomaticRollback(machine.settings.snapshot) && history.guestsWithoutRollback?.includes(machine.title) !== true) return [];
  return updates.flatMap((update): readonly WithheldVersion[] => {
    const suspicions = findSuspicions(update, machine.title, history.suspicions);
    if (history.versionsAtFailureLimit.has(getVersionKey(update)) || !needsAutomaticRollback(update, suspicions, ports.clock.now()))
      return [];
    const why = explainWait(suspicions, getWaitEndMs(mayBeSecurityFix(update), suspicions), 'this one has no automatic rollback');
    return [{ package: stripArchitecture(update.name), version: update.to, ...why }];
  });
}

/** These recipes update another application in each guest. */
const genericRecipes: readonly (string | undefined)[] = ['community-scripts', 'docker-compose'];

/** The machines that a version has broken are exempt, because their own retries show whether it is to blame. */
function listFailedElsewherePins(updates: readonly PackageChange[], { machine, history }: WithholdingInput): readonly WithheldVersion[] {
  const onTrial = listFixesOnTrial(updates, history.records);
  return updates.flatMap((update): readonly WithheldVersion[] => {
    const broken = history.versionsAtFailureLimit.get(getVersionKey(update));
    if (broken === undefined || broken.includes(machine.title)) return [];
    if (onTrial.includes(update) && broken.length === getFailureLimit(false)) return [];
    if (update.name === updateCommandName && genericRecipes.includes(findRecipeCall(machine.settings.update ?? '')?.name)) return [];
    const suspicions = history.suspicions.filter(
      ({ machine: other, version }) => broken.includes(other) && version === getVersionKey(update),
    );
    return [{ package: stripArchitecture(update.name), version: update.to, ...explainWait(suspicions, Infinity) }];
  });
}
