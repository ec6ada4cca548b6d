/** Keeps what has broken a machine in this run from those without automatic rollback, by the rule that the next plan will apply. */
import { wasDamagedBefore } from '../../gates/failure-limits/failed-updates.ts';
import { describeSuspectRestart, listHeldSuspects, toSuspicions, type Suspicion } from '../../gates/failure-limits/suspect-versions.ts';
import { describeSuspectUpdates, getVersionKey, type SuspectUpdate } from '../../model/packages/suspect-update.ts';
import { hasAutomaticRollback, type MachinePlan } from '../../model/plan/plan.ts';
import { formatMachineRetryCommand } from '../turns/retry-command.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import type { Cause } from '../../model/run/cause.ts';
import type { Finding } from '../../model/run/finding.ts';
import { rich } from '../../model/text/rich-text.ts';
import type { RunState } from '../journal/run-state.ts';
import { findWave } from '../journal/turn-waves.ts';
import { findBlamedVersions, listPasses } from '../records/harmful-update.ts';
import { getInstalledPackages } from '../turns/machine-changes.ts';
import { isStepOfKind, isRestartStep } from '../turns/turn-progress.ts';
import { findInstallFailure, listSuspectedUpdates, listTurnUpdates } from '../turns/turn-updates.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { maxAutoRollbackSnapshotAgeMs } from '../../gates/rollback/automatic-guest-rollback.ts';

/** The next plan leaves out only the suspects, but this one cannot be changed any more. */
export function findSuspectUpdateCause(turn: MachinePlan, records: readonly MachineRecord[], state: RunState): Cause | undefined {
  const suspects = listSuspectsOfTurn(turn, records, state);
  if (suspects.length === 0) return undefined;
  const advice = rich`to install its other updates before the next run: ${formatMachineRetryCommand(turn.machine, state)}`;
  return {
    code: 'turn.skipped',
    blocker: 'withheld',
    headline: `it has no automatic rollback, and ${describeSuspectUpdates(suspects).join(', and ')}`,
    ...(listTurnUpdates(turn).length === suspects.length ? {} : { advice }),
  };
}

/** A machine that has already installed a suspect goes on with the old code, which is known to work. */
export function findSuspectRestartRisk(turn: MachinePlan, records: readonly MachineRecord[], state: RunState): Finding | undefined {
  return describeSuspectRestart(turn.machine, listSuspectsOfTurn(turn, records, state));
}

/** Two machines that try a version at the same time would both break, so one without automatic rollback waits for the other's verdict. */
export function mustAwaitVerdict(next: MachinePlan, running: readonly MachinePlan[], state: RunState): boolean {
  if (hasAutomaticRollback(next)) return false;
  const onTrial = new Set(running.flatMap(listUpgradedVersions));
  const untried = new Set(listUpgradedVersions(next).filter((version) => onTrial.has(version)));
  for (const turn of state.plan?.machines ?? []) {
    if (untried.size === 0) return false;
    if (!running.some(({ machine }) => machine === turn.machine))
      for (const change of getInstalledPackages(turn.machine, state).set.changes) untried.delete(getVersionKey(change));
  }
  return untried.size > 0;
}

function listUpgradedVersions({ set }: MachinePlan): readonly string[] {
  return (set?.changes ?? []).filter(({ from }) => from !== undefined).map(getVersionKey);
}

function listSuspectsOfTurn(turn: MachinePlan, records: readonly MachineRecord[], state: RunState): readonly SuspectUpdate[] {
  if (hasAutomaticRollback(turn) && !hasSnapshotAged(turn, state)) return [];
  return listHeldSuspects(listTurnUpdates(turn), turn.machine, listSuspicionsOfRun(records, state), state.lastAtMs);
}

/** A pause or a long queue before the restart takes the automatic rollback away. */
function hasSnapshotAged({ steps, lateRestart }: MachinePlan, state: RunState): boolean {
  const findState = (step: MachineStep | undefined) => step && state.steps.get(step.id);
  const snapshot = findState(steps.find((step) => isStepOfKind(step, 'snapshot')));
  const restart = findState(steps.find(isRestartStep) ?? lateRestart);
  const untilMs = restart === undefined || restart.status === 'waiting' ? state.lastAtMs : restart.startedAtMs;
  return snapshot?.status === 'done' && untilMs - snapshot.startedAtMs > maxAutoRollbackSnapshotAgeMs;
}

function listSuspicionsOfRun(records: readonly MachineRecord[], state: RunState): readonly Suspicion[] {
  const ended = new Map(state.nodesDone.map(({ machine, failed }) => [machine, failed === true]));
  const undone = new Set(state.waves.flatMap(({ failed, steps }) => (failed === undefined ? [] : (steps[0]?.machine ?? []))));
  return (state.plan?.machines ?? []).flatMap((turn) => {
    const { machine } = turn;
    if (!(ended.get(machine) ?? undone.has(machine))) return [];
    const isRolledBack = findWave(state, 'undo', machine)?.steps.some((step) => isStepOfKind(step, 'roll-back')) === true;
    // A guest whose rollback is still in progress is known to be broken too.
    const versions = ended.has(machine)
      ? (findBlamedVersions(machine, wasDamagedBefore(state.run, findMachineRecord(records, machine)), state) ?? [])
      : (isRolledBack ? listSuspectedUpdates(turn, state) : []).map(getVersionKey);
    if (versions.length === 0) return [];
    const passed = new Set([...listPasses(versions, state).values()].flat());
    const hasInstallationFailed = isRolledBack && findInstallFailure(turn, state, undefined) !== undefined;
    return toSuspicions(machine, { versions, atMs: state.lastAtMs, hasInstallationFailed }, passed);
  });
}
