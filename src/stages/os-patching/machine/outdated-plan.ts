/**
 * Compares the steps that were planned for a machine with today's configuration. Both the configuration and a guest's tags may have been
 * edited while the run was paused.
 */
import {
  decideGuestSelection,
  describePatchConflict,
  findGuestConfigByVmid,
  findPatchConflict,
  type MachineSettings,
} from '../../../config/guest-patching.ts';
import { findMachineConfig, getMachineSettings, withCurrentGuest } from '../../../config/machine-settings.ts';
import type { Config } from '../../../config/schema.ts';
import { findUnmatchedSelectors, isProtectionAddedSinceStart, type SelectorUse } from '../../../config/selector-problems.ts';
import { identifyPlannedMachine } from '../../../engine/context/planned-settings.ts';
import { isUpgradeStep } from '../../../engine/turns/turn-progress.ts';
import { findGuestName, type SelectableGuest } from '../../../model/guest-selectors/selector.ts';
import { isSecuritySelection } from '../../../model/packages/package-set.ts';
import { isCommandOnlyPlan } from '../../../model/plan/command-only.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import { findPlannedBackup, findReasonForNoSnapshot, takesSnapshot } from '../../../model/plan/protection.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import { isNamedByPerson } from './report-only.ts';

/** Returns why the configuration forbids these steps, or `undefined` if it allows them. A forbidden restart is dropped elsewhere. */
export function explainOutdatedPlan(
  steps: readonly MachineStep[],
  config: Config,
  guests: QueryResult<readonly SelectableGuest[]>,
  protectedAtStart?: readonly string[],
): string | undefined {
  const [first] = steps;
  if (first === undefined) return undefined;
  const machine = withCurrentGuest(identifyPlannedMachine(first, undefined, guests), guests);
  const entry = findMachineConfig(config, machine);
  const name = machine.kind === 'guest' ? findGuestName(machine.guest) : undefined;
  const expectedName = first.guest && (entry ?? findGuestConfigByVmid(config, first.guest.vmid))?.name;
  if (name !== undefined && expectedName !== undefined && name !== expectedName)
    return `the configuration now expects the name ${expectedName}`;
  if (entry === undefined) {
    if (machine.kind === 'host') return undefined;
    const { guest } = machine;
    const conflict = findPatchConflict(config, guest);
    if (conflict !== undefined) return describePatchConflict(conflict, guest, config).why;
    const selection = decideGuestSelection(config, guest);
    if (selection.kind === 'unknown') return `cannot tell whether guests.patch.${selection.selector} applies to the guest`;
    if (selection.kind !== 'selected') return 'guests.patch no longer selects it';
  }
  // Any planned guest may be the one that a mistyped entry was meant to protect.
  const isNew = (use: SelectorUse) => isProtectionAddedSinceStart(use, protectedAtStart);
  const [mistyped] = first.guest !== undefined && guests.known ? findUnmatchedSelectors(config, guests.value, isNew) : [];
  if (mistyped !== undefined) return `${mistyped.path.join('.')} names a guest that does not exist (${mistyped.why})`;
  const isReportOnly = getMachineSettings(config, machine).upgrade === 'none';
  if (isReportOnly && !isNamedByPerson({ machine: first.machine, vmid: first.guest?.vmid, name }, config))
    return 'it now has upgrade: none';
  const upgrades = steps.filter(isUpgradeStep);
  if (upgrades.length === 0) return undefined;
  if (config.upgrade === 'none') return 'upgrade is now set to none';
  const settings = getMachineSettings(config, machine);
  const upgrade = isReportOnly ? config.upgrade : (settings.upgrade ?? config.upgrade);
  const missing = findMissingProtection({ steps }, settings);
  if (missing !== undefined) return `it was planned without the ${missing} that the configuration now asks for`;
  if (upgrade === 'command' && !isCommandOnlyPlan({ steps })) return 'it was planned before it got upgrade: command';
  const installsEverything = upgrades.some(({ set }) => set !== undefined && !isSecuritySelection(set));
  return upgrade === 'security' && installsEverything ? 'it was planned with all updates, but upgrade is now set to security' : undefined;
}

function findMissingProtection(turn: Pick<MachinePlan, 'steps'>, { snapshot, backup }: MachineSettings): string | undefined {
  if (takesSnapshot(turn)) return undefined;
  const hasBackup = typeof backup === 'string';
  const mayGoWithout = findReasonForNoSnapshot(turn) !== undefined && (snapshot === 'if-possible' || hasBackup);
  if (snapshot !== false && !mayGoWithout) return 'snapshot';
  return hasBackup && findPlannedBackup(turn)?.storage !== backup ? `backup to ${backup}` : undefined;
}
