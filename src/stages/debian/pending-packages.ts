/** Reads what a planned upgrade would install now, with the rejections that exist now. */
import { hasCachedPackageState, readPackageState, readPinnedSimulation, type HostPackageState } from '../../clients/apt/package-state.ts';
import { withReusedAptAnswers } from '../../clients/apt/reused-answers.ts';
import { downgradeSimulationQuery, partialUpgradeSimulationQuery, upgradeSimulationQuery } from '../../clients/apt/simulation.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { runQueries } from '../../clients/core/query.ts';
import { readRejections } from '../../clients/proxmox/cluster/rejections.ts';
import { getPackageSpec, isPackageChangePending, type PackageSet, type WithheldVersion } from '../../model/packages/package-set.ts';
import { getRejectionScope, type RejectionList } from '../../model/rejected-versions/rejection.ts';
import { copyWithholding, findMatchingPin, reviseWithheldUpgrade, updateWithheldVersions } from '../../model/packages/withheld.ts';
import { knownValue, mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import { PauseError } from '../../model/run/pause.ts';
import { damagedRejectionsAdvice } from '../../model/rejected-versions/rejection-text.ts';
import type { InstalledVersions } from '../../clients/apt/dpkg.ts';
import { addUnavailableUpdates, hasApprovalPin } from '../../model/packages/approved-versions.ts';
import { rich } from '../../model/text/rich-text.ts';
import type { StateStore } from '../../ports/store.ts';

/** @throws PauseError if the list of rejections is damaged. */
export async function readPendingPackages(planned: PackageSet, shell: HostShell, store: StateStore): Promise<QueryResult<PackageSet>> {
  const { chosen } = planned;
  if (planned.isDowngrade === true) return (await runQueries(shell, { pending: downgradeSimulationQuery(chosen ?? []) })).pending;
  const [rejections, unpinned] = await Promise.all([readRejections(shell.shell), simulateWithoutPins(chosen, shell, store)]);
  assertRejectionsIntact(rejections, shell.host.name);
  if (!rejections.known) return rejections;
  const pins = updateWithheldVersions(planned, getRejectionScope(shell.host), rejections.value);
  if (pins.length === 0) return unpinned.pending;
  const state = await readPackageState(shell);
  const allowed = await readPinnedSimulation(shell, state, pins);
  if (hasApprovalPin(planned)) return mapQueryResult(allowed, (set) => markUnavailableUpdates(set, planned, state));
  if (chosen === undefined || !allowed.known) return allowed;
  // apt installs a version that is named on its command line in spite of any pin.
  const { pins: allPins = pins, withheld = [] } = allowed.value;
  const stillChosen = chosen.filter((spec) => {
    const [name = '', to = ''] = spec.split('=');
    return !withheld.some((update) => getPackageSpec(update) === spec) && findMatchingPin(allPins, { name, to }) === undefined;
  });
  const { pending } = await runQueries(shell, { pending: partialUpgradeSimulationQuery(stillChosen, allPins) });
  return mapQueryResult(pending, (set) => copyWithholding(set, allowed.value));
}

/** The plan's answer still holds if none of apt's and dpkg's files has changed since. */
function simulateWithoutPins(
  chosen: PackageSet['chosen'],
  shell: HostShell,
  store: StateStore,
): Promise<Pick<HostPackageState, 'pending'>> {
  if (chosen === undefined && hasCachedPackageState(shell)) return readPackageState(shell);
  const pending = chosen === undefined ? upgradeSimulationQuery : partialUpgradeSimulationQuery(chosen);
  return runQueries(withReusedAptAnswers(shell.host, { shell: shell.shell, store }), { pending });
}

/** A planned package may also be missing because it is on hold or dpkg was interrupted. The upgrade reports and repairs those itself. */
function markUnavailableUpdates(now: PackageSet, planned: PackageSet, { installed, aptHolds, dpkgAudit }: HostPackageState): PackageSet {
  if (!installed.known || !aptHolds.known || !dpkgAudit.known || dpkgAudit.value !== '') return now;
  const isHeld = planned.changes.some(({ name }) => aptHolds.value.includes(name));
  return isHeld ? now : addUnavailableUpdates(now, planned, installed.value);
}

/**
 * Lists the versions that are withheld from a machine now.
 *
 * @throws PauseError if the list of rejections is damaged.
 */
export async function readWithheldVersions(
  planned: PackageSet,
  { shell, host }: HostShell,
): Promise<QueryResult<readonly WithheldVersion[]>> {
  const rejections = await readRejections(shell);
  assertRejectionsIntact(rejections, host.name);
  return mapQueryResult(rejections, (value) => updateWithheldVersions(planned, getRejectionScope(host), value));
}

/** @throws PauseError if the list of rejections is damaged. */
export function assertRejectionsIntact(rejections: RejectionList, machine: string): void {
  if (rejections.known || rejections.isDamaged !== true) return;
  throw new PauseError('check.blocked', {
    headline: `${machine} cannot be upgraded, because it is unknown which versions are rejected`,
    evidence: rejections.why,
    advice: (retry) => rich`${damagedRejectionsAdvice}; then: ${retry}`,
  });
}

/**
 * Returns what an upgrade has to install in view of the versions that were rejected after it was planned. That is the planned set itself
 * if none of its missing packages is affected.
 *
 * @throws PauseError if packages are missing and the list of rejections is damaged.
 */
export async function readWantedPackages(
  planned: PackageSet,
  installed: InstalledVersions,
  rejections: RejectionList,
  shell: HostShell,
  store: StateStore,
): Promise<QueryResult<PackageSet>> {
  if (!planned.changes.some((change) => isPackageChangePending(change, installed))) return knownValue(planned);
  assertRejectionsIntact(rejections, shell.host.name);
  if (!rejections.known) return rejections;
  if (updateWithheldVersions(planned, getRejectionScope(shell.host), rejections.value).length === 0) return knownValue(planned);
  const now = await readPendingPackages(planned, shell, store);
  // apt may be unable to simulate anything after an interruption, which the caller finds in dpkg's audit.
  return knownValue(now.known ? reviseWithheldUpgrade(planned, now.value, installed) : planned);
}
