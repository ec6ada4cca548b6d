/** Remembers the updates that have never run, and blames them first for the failure of a later start. */
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import { listDisruptedGuests } from '../../model/plan/disrupted-guests.ts';
import { listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';
import { describeUnusedUpdates, findCopyBeforeUnusedUpdate, scheduleVerification } from '../../model/records/unused-updates.ts';
import type { RunState } from '../journal/run-state.ts';
import { getInstalledPackages, wasRolledBack } from '../turns/machine-changes.ts';
import { findMachinePlan } from '../turns/turn-updates.ts';
import { hasLeftRestart, withHarmfulUpdate } from './harmful-update.ts';

/** Each package is listed with its newest version, and with the first run whose version has not run. */
export function addUnusedUpdates(record: MachineRecord, state: RunState): MachineRecord {
  const { title, lastTurn, versionsAwaitingRestart: earlier = [] } = record;
  if (lastTurn?.run !== state.run || findMachinePlan(title, state) === undefined || !hasLeftRestart(title, state)) return record;
  const versions = new Map(earlier.map((version) => [version.name, version]));
  for (const { name, from, to } of getInstalledPackages(title, state).set.changes)
    if (from !== undefined) versions.set(name, { name, to, run: versions.get(name)?.run ?? state.run });
  return versions.size === 0 ? record : { ...record, versionsAwaitingRestart: [...versions.values()] };
}

/** @param record - It has the problems that the run has left. */
export function judgeUnusedUpdates(record: MachineRecord, state: RunState): MachineRecord {
  const { versionsAwaitingRestart: unused = [], ...started } = record;
  const { title, harmfulUpdate } = record;
  const failed = listUnpassedTurns(record).find(({ run, faultyPool }) => run === state.run && faultyPool === undefined);
  const isRestartedByTurn = state.nodesDone.some(({ machine, rebooted }) => machine === title && rebooted) || wasRolledBack(title, state);
  if (unused.length === 0 || hasLeftRestart(title, state)) return record;
  // A node's turn compares less than a refresh does, so a guest that seems to work after it waits for that.
  if (!isRestartedByTurn && (failed === undefined || !wasRestartedForNode(title, state))) return record;
  if (state.guestRollback !== undefined) return started;
  if (failed === undefined) return unused[0]?.run === state.run ? started : scheduleVerification(record, state.lastAtMs);

  const unusedUpdate = describeUnusedUpdates(unused);
  const copy = findCopyBeforeUnusedUpdate(record)?.name;
  const blamed = {
    ...failed,
    cause: `${failed.cause}; the first suspect is ${unusedUpdate}`,
    ...(failed.brief && { brief: { ...failed.brief, unusedUpdate: { description: unusedUpdate, hasCopy: copy !== undefined } } }),
    copies: copy === undefined ? failed.copies : [copy],
  };
  const judged = { ...started, unverified: record.unverified?.map((turn) => (turn === failed ? blamed : turn)) };
  if (failed.verdict !== 'broken') return judged;
  const ofThisRun = harmfulUpdate?.isInstalled === true && record.lastTurn?.run === state.run ? harmfulUpdate.versions : [];
  const versions = [...new Set([...unused.map(getVersionKey), ...ofThisRun])];
  return withHarmfulUpdate(judged, { versions, isInstalled: true, atMs: state.lastAtMs }, state);
}

function wasRestartedForNode(title: string, { plan }: RunState): boolean {
  return (plan?.nodePlans ?? []).flatMap(listDisruptedGuests).some((guest) => guest.title === title);
}
