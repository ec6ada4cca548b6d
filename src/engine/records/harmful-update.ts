/** Remembers the update that has broken a machine, and which of its versions have worked on others. */
import { wasDamagedBefore } from '../../gates/failure-limits/failed-updates.ts';
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import { findDamagingTurn, type MachineRecord } from '../../model/records/machine-record.ts';
import { listRemainingCauses } from '../../model/run/event.ts';
import type { RunState } from '../journal/run-state.ts';
import {
  findInstallFailure,
  findMachinePlan,
  hasCommandOfTurnFailed,
  listSuspectedUpdates,
  listTurnUpdates,
} from '../turns/turn-updates.ts';
import { judgeTurn } from '../outcome/turn-result.ts';
import { wasRolledBack } from '../turns/machine-changes.ts';
import { findDoubt } from '../turns/remaining-work.ts';

type HarmfulUpdate = NonNullable<MachineRecord['harmfulUpdate']>;

/** @param record - It has the run's turn, but still the problems from before the run. */
export function updateHarmfulUpdate(record: MachineRecord, state: RunState): MachineRecord {
  const { title, lastTurn, includedTurns, harmfulUpdate: earlier } = record;
  const isNewTurn = lastTurn?.run === state.run && includedTurns?.[state.run] === undefined;
  const versions = isNewTurn ? findBlamedVersions(title, wasDamagedBefore(state.run, record), state) : undefined;
  if (versions !== undefined)
    return withHarmfulUpdate(record, { versions, isInstalled: lastTurn?.result === 'damaged', atMs: state.lastAtMs }, state);
  if (earlier === undefined) return record;
  return withHarmfulUpdate(record, { ...earlier, isInstalled: earlier.isInstalled && findDamagingTurn(record) !== undefined }, state);
}

/** @param state - The run whose turns show where the versions work. */
export function withHarmfulUpdate(record: MachineRecord, harmful: Omit<HarmfulUpdate, 'passedElsewhere'>, state: RunState): MachineRecord {
  const passes = listPasses(harmful.versions, state);
  const own = harmful.isInstalled ? [] : (passes.get(record.title) ?? []);
  passes.delete(record.title);
  const elsewhere = new Set([...(record.harmfulUpdate?.passedElsewhere ?? []), ...[...passes.values()].flat()]);
  const versions = harmful.versions.filter((version) => !own.includes(version));
  return { ...record, harmfulUpdate: { ...harmful, versions, passedElsewhere: versions.filter((version) => elsewhere.has(version)) } };
}

/** Returns those of the versions with which each machine of the run has passed its verification. */
export function listPasses(versions: readonly string[], state: RunState): Map<string, readonly string[]> {
  const passes = new Map<string, readonly string[]>();
  const hasInstallationFailed = (state.plan?.machines ?? []).some(
    (turn) =>
      findInstallFailure(turn, state, undefined) !== undefined &&
      listTurnUpdates(turn).some((one) => versions.includes(getVersionKey(one))),
  );
  for (const turn of state.plan?.machines ?? []) {
    const shared = listSuspectedUpdates(turn, state)
      .map(getVersionKey)
      .filter((version) => versions.includes(version));
    // A machine whose restart is still due has passed with the old code, which shows only that the versions can be installed.
    const isUntried = !hasInstallationFailed && hasLeftRestart(turn.machine, state);
    if (shared.length === 0 || findDoubt(turn.machine, state) !== undefined || isUntried) continue;
    if (['verified', 'work-left', 'failed'].includes(judgeTurn(turn.machine, state) ?? '')) passes.set(turn.machine, shared);
  }
  return passes;
}

/** Returns `undefined` unless the machine's turn has broken it or taken an update back. The list is empty if its update is not to blame. */
export function findBlamedVersions(title: string, wasDamaged: boolean, state: RunState): readonly string[] | undefined {
  const [turn, result] = [findMachinePlan(title, state), judgeTurn(title, state)];
  const isInstalled = result === 'damaged';
  if (turn === undefined || (isInstalled ? wasDamaged : result !== 'rolled-back')) return undefined;
  // A machine that is merely unverified, after a failed command or a cancellation, says nothing about its updates.
  const isUnverified = isInstalled && (hasCommandOfTurnFailed(turn, state) || !state.nodesDone.some(({ machine }) => machine === title));
  const isCleared = state.nodesDone.some(({ machine, isUpdateBlamed }) => machine === title && isUpdateBlamed === false);
  const isBlameless = isUnverified || isCleared || (isInstalled && wasRolledBack(title, state));
  return isBlameless ? [] : listSuspectedUpdates(turn, state).map(getVersionKey);
}

export function hasLeftRestart(title: string, { nodesDone }: RunState): boolean {
  const causes = nodesDone.flatMap((turn) => (turn.machine === title ? listRemainingCauses(turn) : []));
  return causes.some(({ code }) => code === 'restart.due' || code === 'restart.withheld');
}
