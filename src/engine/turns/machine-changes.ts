/**
 * Reads from the journal what a run has installed on each machine, and which it has rebooted, however their turns have ended.
 *
 * A reboot begins with checks that may refuse it, so it counts as begun only from its `step.acting` event. For a step that the run has
 * given up on, the journal has what the handler's `readPartialResult` found.
 */
import { emptyPackageSet, type PackageSet } from '../../model/packages/package-set.ts';
import { getStepKindWithoutStage, isMachineStep, hasStepRole } from '../../model/plan/step.ts';
import { getEffectiveStepStatus, type RunState, type StepState } from '../journal/run-state.ts';
import { packageUpgradeStepNames } from '../../model/packages/package-manager.ts';
import type { StepRole, MachineStepName } from '../../model/plan/machine-steps.ts';

export type InstalledPackages = {
  /** The packages of the set that a failed upgrade has unpacked, but not configured. */
  readonly unconfigured?: readonly string[] | undefined;
} & (
  | { readonly extent: 'all' | 'part'; readonly set: PackageSet }
  /** `unknown` means that an upgrade has begun, and that the run has not seen how far it got. */
  | { readonly extent: 'none' | 'unknown'; readonly set: typeof emptyPackageSet }
);

function findStep({ steps, droppedSteps }: RunState, machine: string, ...names: readonly MachineStepName[]): StepState | undefined {
  return [...steps.values(), ...droppedSteps].find(
    ({ step }) => step.machine === machine && names.some((name) => name === getStepKindWithoutStage(step.kind)),
  );
}

export function hasRollbackBegun(machine: string, state: RunState): boolean {
  const rollback = findStep(state, machine, 'roll-back');
  return rollback !== undefined && getEffectiveStepStatus(rollback) !== 'waiting';
}

export function wasRolledBack(machine: string, state: RunState): boolean {
  return getRollbackOutcome(machine, state) === 'seen';
}

/**
 * A step that has seen the rollback succeed ends with the name of the snapshot, as the snapshot's step does. It also ends if the guest has
 * been started meanwhile, and nothing then shows whether the rollback took place.
 */
function getRollbackOutcome(machine: string, state: RunState): 'none' | 'seen' | 'unseen' {
  const [rollback, snapshot] = [findStep(state, machine, 'roll-back'), findStep(state, machine, 'snapshot')];
  if (rollback?.status !== 'done') return 'none';
  const name = snapshot?.status === 'done' ? snapshot.detail : state.guestRollback?.snapshot;
  return name !== undefined && name === rollback.detail ? 'seen' : 'unseen';
}

/** Returns whether the run has stopped working on a rollback without seeing its end. Each disk may then be from before the upgrade. */
function isLeftInRollback(machine: string, { phase, nodesDone, temporaryChanges }: RunState): boolean {
  if (phase === 'running' && !nodesDone.some((done) => done.machine === machine)) return false;
  return temporaryChanges.some((change) => change.kind === 'guest-stopped' && change.title === machine && change.rollbackTo !== undefined);
}

/** Extends the packages of a machine's upgrade step by those that were admitted right before it ran. */
export function withAddedPackages(set: PackageSet, machine: string, { addedPackages }: Pick<RunState, 'addedPackages'>): PackageSet {
  const added = addedPackages.flatMap(({ machine: title, changes }) => (title === machine ? changes : []));
  if (added.length === 0) return set;
  return { ...set, changes: [...new Map([...set.changes, ...added].map((change) => [change.name, change])).values()] };
}

export function getInstalledPackages(machine: string, state: RunState): InstalledPackages {
  const upgrade = findStep(state, machine, ...packageUpgradeStepNames);
  const planned = upgrade !== undefined && 'set' in upgrade.step ? upgrade.step.set : undefined;
  if (wasRolledBack(machine, state)) return { extent: 'none', set: emptyPackageSet };
  if (upgrade === undefined || planned === undefined) return getPackagesOfEarlierAttempts(machine, state);
  if (getRollbackOutcome(machine, state) === 'unseen' || isLeftInRollback(machine, state))
    return { extent: 'unknown', set: emptyPackageSet };
  if (upgrade.status === 'done') {
    // A machine's step keeps its original packages when the operator accepts further ones.
    const admitted = isMachineStep(upgrade.step) ? state.plan?.machines?.find(({ machine: title }) => title === machine)?.set : undefined;
    return { extent: 'all', set: withAddedPackages(admitted ?? planned, machine, state) };
  }
  if (upgrade.status === 'in-flight' && upgrade.installed !== undefined)
    return { extent: 'part', set: upgrade.installed, unconfigured: upgrade.unconfigured };
  if (getEffectiveStepStatus(upgrade) === 'waiting') return getPackagesOfEarlierAttempts(machine, state);
  return { extent: 'unknown', set: emptyPackageSet };
}

export function countConfiguredPackages({ set, unconfigured = [] }: InstalledPackages): number {
  return set.changes.length - unconfigured.length;
}

/** An interrupted upgrade may have installed packages, although its step has since been planned again or dropped. */
function getPackagesOfEarlierAttempts(machine: string, state: RunState): InstalledPackages {
  const addedPackages = state.addedPackages.filter(({ wereInstalled }) => wereInstalled === true);
  const set = withAddedPackages(emptyPackageSet, machine, { addedPackages });
  return set.changes.length === 0 ? { extent: 'none', set: emptyPackageSet } : { extent: 'part', set };
}

/** Returns how far the restart of a machine other than a node has got. It is `waiting` if none has begun. */
export function getRestartStatus(machine: string, state: RunState): StepState['status'] {
  const restart = findStep(state, machine, 'restart');
  return restart === undefined ? 'waiting' : getEffectiveStepStatus(restart);
}

/** These steps only read a machine, refresh its package lists or fill its package cache. */
const harmlessRoles: readonly StepRole[] = ['inspection', 'refresh', 'download'];

/** Returns whether the run has begun any other step. A change counts even if it has failed or was undone, because it may leave traces. */
export function hasRunChangedAnything({ steps, droppedSteps, guests, nodesDone }: RunState): boolean {
  if (guests.length > 0 || nodesDone.some(({ packages, rebooted }) => packages > 0 || rebooted)) return true;
  return [...steps.values(), ...droppedSteps].some(
    (known) => getEffectiveStepStatus(known) !== 'waiting' && !hasStepRole(known.step, ...harmlessRoles),
  );
}

/** Lists the machines that the run has rebooted. A machine that is still down is included once the run stops waiting for it. */
export function listRebootedMachines({ steps, droppedSteps, phase }: RunState): readonly string[] {
  const over = [...steps.values()].filter(({ status }) => status === 'done' || phase !== 'running');
  return [...over, ...droppedSteps].flatMap((known) =>
    (known.step.kind === 'reboot' || hasStepRole(known.step, 'restart')) && getEffectiveStepStatus(known) !== 'waiting'
      ? [known.step.machine]
      : [],
  );
}
