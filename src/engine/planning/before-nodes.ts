/**
 * Avoids restarting a guest twice, once for its own updates and once for its node's reboot. Such a guest is upgraded before the nodes are
 * patched, restarts with its node, and is verified afterwards.
 *
 * The drawback is that a bad update is noticed late. If several guests get the same update, one of them is therefore restarted and verified
 * right away as a canary.
 */
import { listDisruptedGuests } from '../../model/plan/disrupted-guests.ts';
import type { MachinePlan, Plan, SkippedMachine } from '../../model/plan/plan.ts';
import { findOwnRestart } from '../../model/plan/planned-interruptions.ts';
import { getStepKindWithoutStage } from '../../model/plan/step.ts';
import { findPlannedUpdateCommand } from '../../model/plan/update-command.ts';
import { evacuationNeedsTargetNode, evacuationRestartsGuest, type EvacuationMethod } from '../../model/guest-policies/evacuation-method.ts';
import type { PlannedMachine, PlannedSkip } from '../context/runtime.ts';
import type { MachineStepName } from '../../model/plan/machine-steps.ts';

/**
 * Says how much of a guest's update happens before the nodes are patched.
 *
 * - `split`: the guest is upgraded now, restarted by its node, and verified after the nodes.
 * - `whole`: the guest is upgraded, restarted and verified now.
 * - `postponed`: the guest is not changed before the nodes.
 */
export type EarlyGuestPatchMode = 'split' | 'whole' | 'postponed';

export interface GuestVerificationResults {
  /** Guests that passed their verification after a restart. */
  readonly verified: readonly MachinePlan[];
  readonly failed: readonly MachinePlan[];
}

/**
 * Decides how much of a guest's update happens before the nodes are patched.
 *
 * @param early - All guests of the stage that are patched before the nodes, including this one.
 */
export function chooseEarlyGuestPatchMode(
  machinePlan: MachinePlan,
  early: readonly MachinePlan[],
  { verified, failed }: GuestVerificationResults,
): EarlyGuestPatchMode {
  const untried = new Set(listUpdates(machinePlan));
  for (const update of verified.flatMap(listUpdates)) untried.delete(update);
  const sharesUntried = (other: MachinePlan) =>
    other.machine !== machinePlan.machine && listUpdates(other).some((update) => untried.has(update));
  if (hasStep(machinePlan, 'restart')) return early.some(sharesUntried) ? 'whole' : 'split';
  // A guest without a planned restart cannot be the canary for an update.
  return failed.some(sharesUntried) ? 'postponed' : 'split';
}

/**
 * Returns the guests that are patched before the nodes. Guests that proxroll can restart itself come first, so that they can test an update
 * before the other guests get it.
 */
export function selectGuestsPatchedBeforeNodes(machinePlans: readonly MachinePlan[]): readonly MachinePlan[] {
  const early = machinePlans.filter(({ beforeNodes }) => beforeNodes === true);
  return [
    ...early.filter((machinePlan) => hasStep(machinePlan, 'restart')),
    ...early.filter((machinePlan) => !hasStep(machinePlan, 'restart')),
  ];
}

/**
 * Marks the guests that are patched before the nodes. Each guest that still has to restart twice gets a note in the plan that explains why.
 */
export function markGuestsToPatchBeforeNodes(
  machines: readonly PlannedMachine[],
  { nodePlans }: Pick<Plan, 'nodePlans'>,
): readonly MachinePlan[] {
  // A node that is not drained before its upgrade may turn out to restart no guest.
  const methods = new Map(
    nodePlans.filter(({ drained }) => drained).flatMap(({ guests }) => guests.map(({ vmid, method }) => [vmid, method] as const)),
  );
  const scheduled = machines.map((machine) => schedule(machine, methods));
  const notes = new Map<MachinePlan, string>();
  for (const stage of new Set(scheduled.map((machinePlan) => machinePlan.stage))) {
    const early = selectGuestsPatchedBeforeNodes(scheduled.filter((machinePlan) => machinePlan.stage === stage));
    const verified: MachinePlan[] = [];
    for (const machinePlan of early) {
      const isWhole = chooseEarlyGuestPatchMode(machinePlan, early, { verified, failed: [] }) === 'whole';
      if (isWhole) verified.push(machinePlan);
      notes.set(machinePlan, isWhole ? notesByTurn.whole : notesByTurn.split);
    }
  }
  return scheduled.map((machinePlan) => withNote(machinePlan, notes.get(machinePlan)));
}

/** A guest that proxroll may not restart for its own updates leaves no work if patching the nodes restarts it anyway. */
export function creditRestartByNodes({ whyIfRestarted, ...skipped }: PlannedSkip, { nodePlans }: Pick<Plan, 'nodePlans'>): SkippedMachine {
  const { subject, onlyNeedsRestart } = skipped;
  const isRestarted = (): boolean => nodePlans.flatMap(listDisruptedGuests).some(({ title }) => title === subject);
  const { causes: _withRestart, ...rest } = skipped;
  if (whyIfRestarted !== undefined && isRestarted()) return { ...rest, why: whyIfRestarted };
  return onlyNeedsRestart === true && isRestarted()
    ? { subject, why: 'nothing pending; patching its node gives it the restart that is due', upToDate: true, onlyNeedsRestart }
    : skipped;
}

const notesByTurn = {
  whole: 'restarts twice: first to test its update before other guests get it, and again when its node reboots',
  split: 'patched before the nodes, because patching its node restarts it anyway',
  possible: 'may restart twice (when its node reboots and after its own upgrade)',
} as const;

function schedule(planned: PlannedMachine, methods: ReadonlyMap<number, EvacuationMethod>): MachinePlan {
  const { restart, mayRollBack: _, precheck, ...machinePlan } = planned;
  const guest = machinePlan.steps[0]?.guest;
  const method = guest === undefined ? undefined : methods.get(guest.vmid);
  if (guest === undefined || method === undefined || !evacuationRestartsGuest(method, guest.kind)) return machinePlan;
  if (restart === undefined || precheck === undefined)
    return withNote(machinePlan, findOwnRestart(machinePlan)?.certainty === 'possible' ? notesByTurn.possible : undefined);
  const obstacle = findSplitObstacle(planned, method);
  if (obstacle === undefined) return { ...machinePlan, beforeNodes: true, precheck };
  return withNote(machinePlan, `restarts twice (when its node reboots and after its own upgrade), because ${obstacle}`);
}

function findSplitObstacle(planned: PlannedMachine, method: EvacuationMethod): string | undefined {
  if (planned.alone === true)
    return planned.hasHooks === true
      ? 'its upgrade and restart must happen together, between its before and after hooks'
      : 'other machines depend on it, so it is patched on its own';
  if (planned.mayRollBack === true) return 'an automatic rollback is only possible shortly after the snapshot';
  if (evacuationNeedsTargetNode(method) && hasStep(planned, 'snapshot'))
    return 'the snapshot taken for its upgrade could keep it from migrating off its node';
  if (hasStep(planned, 'close')) return 'it would otherwise be unavailable to clients from its upgrade until its node reboots';
  return undefined;
}

function withNote(machinePlan: MachinePlan, note: string | undefined): MachinePlan {
  return note === undefined
    ? machinePlan
    : { ...machinePlan, note: machinePlan.note === undefined ? note : `${machinePlan.note}; ${note}` };
}

function hasStep({ steps }: MachinePlan, name: MachineStepName): boolean {
  return steps.some(({ kind }) => getStepKindWithoutStage(kind) === name);
}

/**
 * Lists identifiers for a machine's planned updates. The hash of its `update` command is included, because guests with the same command may
 * receive the same new application version.
 */
function listUpdates(machinePlan: MachinePlan): readonly string[] {
  const packages = machinePlan.set?.changes.map(({ name, to }) => `${name}=${to}`) ?? [];
  const command = findPlannedUpdateCommand(machinePlan);
  return command === undefined ? packages : [...packages, command.sha256];
}
