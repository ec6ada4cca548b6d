/** Lists what a machine's turn installs, with its `update` command as one of the updates, and which of that may have broken it. */
import { describeApplicationAsUpdate, describeOutcomeAsUpdate, isApplicationUpdate } from '../../model/applications/application-record.ts';
import { describeCommandAsUpdate, findRejectedUpdate, updateCommandName } from '../../model/rejected-versions/rejection-expiry.ts';
import { stripArchitecture, type PackageChange } from '../../model/packages/package-set.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import { findPlannedUpdateCommand } from '../../model/plan/update-command.ts';
import { listRollbackSuspects } from '../../model/run/guest-rollback.ts';
import { getEffectiveStepStatus, type RunState } from '../journal/run-state.ts';
import { getSiblingStepId } from './step-ids.ts';
import {
  listApplicationOutcomes,
  hasUpdateCommandChangedNothing,
  hasUpdateCommandFailed,
  listRemainingWorkNotes,
} from './remaining-work.ts';
import { findWave } from '../journal/turn-waves.ts';
import { listAutomaticRejections, type Rejection, type RejectionList } from '../../model/rejected-versions/rejection.ts';
import { hasStepRole } from '../../model/plan/step.ts';

export function findMachinePlan(machine: string, { plan }: Pick<RunState, 'plan'>): MachinePlan | undefined {
  return plan?.machines?.find(({ machine: title }) => title === machine);
}

/** A new package is left out. It is only ever installed for an upgraded one, and the fixed version of that one may need it. */
export function listTurnUpdates(turn: Pick<MachinePlan, 'set' | 'steps'>): readonly PackageChange[] {
  const command = findPlannedUpdateCommand(turn);
  const upgrades = turn.set?.changes.filter(({ from }) => from !== undefined) ?? [];
  if (command === undefined) return upgrades;
  return [...upgrades, ...(command.applications?.map(describeApplicationAsUpdate) ?? [describeCommandAsUpdate(command)])];
}

/** Returns true if the `update` command has failed, whether or not the turn went on. */
export function hasCommandOfTurnFailed({ steps: [step] }: MachinePlan, state: RunState): boolean {
  if (step === undefined) return false;
  const id = getSiblingStepId(step, 'update-app');
  // A turn that ends without an undo only drops its failed step.
  const wasDropped = state.droppedSteps.some((known) => known.step.id === id && getEffectiveStepStatus(known) === 'in-flight');
  return hasUpdateCommandFailed(step, state) || state.failedWith.has(id) || wasDropped;
}

/** A command is no suspect if the turn did not get to it, or if it declined or changed nothing. */
export function listSuspectedUpdates(turn: MachinePlan, state: RunState): readonly PackageChange[] {
  if (state.guestRollback !== undefined) return listRollbackSuspects(state.guestRollback);
  const { machine, steps } = turn;
  const hasRun = steps.some(({ id, updateCommand }) => updateCommand !== undefined && state.steps.get(id)?.status === 'done');
  const hasChanged = hasRun && !hasUpdateCommandChangedNothing(machine, state) && listRemainingWorkNotes(machine, state).length === 0;
  const isCommandSuspected = hasChanged || hasCommandOfTurnFailed(turn, state);
  const applications = listApplicationOutcomes(machine, state).filter(
    ({ kind, result }) => kind !== 'command' && (result === 'updated' || result === 'failed'),
  );
  return listTurnUpdates(turn)
    .filter((update) => !isApplicationUpdate(update) && (update.name !== updateCommandName || isCommandSuspected))
    .concat(applications.map(describeOutcomeAsUpdate));
}

/** Returns `undefined` unless the package manager has failed. The failure is repeated if it has failed at one of these versions before. */
export function findInstallFailure(
  turn: MachinePlan,
  { failedWith }: RunState,
  rejections: RejectionList | undefined,
): Rejection['installFailure'] {
  const upgrade = turn.steps.find((step) => hasStepRole(step, 'package-upgrade') && failedWith.has(step.id));
  if (upgrade === undefined) return undefined;
  const earlier = listAutomaticRejections(String(upgrade.guest?.vmid), rejections?.known === true ? rejections.value : []);
  const updates = listTurnUpdates(turn);
  return earlier.some((one) => one.installFailure !== undefined && findRejectedUpdate(one, updates) !== undefined) ? 'repeated' : 'first';
}

/** Returns the first of the turn's updates that apt's error names, if that error has led to a rollback. */
export function findFailedPackage(turn: MachinePlan, { failedWith, waves }: RunState): string | undefined {
  const [step] = turn.steps;
  if (step === undefined || !failedWith.has(getSiblingStepId(step, 'upgrade'))) return undefined;
  const output = findWave({ waves }, 'undo', turn.machine)?.failed?.causes?.[0].evidence ?? '';
  const names = listTurnUpdates(turn).map(({ name }) => stripArchitecture(name));
  // An error may name the guest, which is often named after one of its packages.
  const words = output.replaceAll(turn.machine, '').split(/[\s:,()]+/);
  return words.find((word) => names.includes(word));
}
