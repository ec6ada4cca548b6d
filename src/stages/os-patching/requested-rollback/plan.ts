/** Plans the single turn of `proxroll rollback GUEST`. */
import { listRollbackSuspects, type GuestRollback } from '../../../model/run/guest-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { Runtime, StagePlan } from '../../../engine/context/runtime.ts';
import type { OsPatchingHandlers } from '../steps/index.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { isSameGuest, getGuestFingerprint } from '../../../model/records/guest-fingerprint.ts';
import { formatGuestRollbackCommand, toGuestRollbackRequest } from '../../../model/run/guest-rollback.ts';
import { cmd } from '../../../model/text/rich-text.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { createMachineStep } from '../../../engine/context/step-handler.ts';
import { getMachineId } from '../machine/machine.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { getGuestUid } from '../../../model/guests/guest.ts';
import { toSelectableGuest } from '../../../model/guest-selectors/selector.ts';
import { listRollbackSteps } from '../rollback/rollback-steps.ts';
import { updateCommandName } from '../../../model/rejected-versions/rejection-expiry.ts';
import { getVersionKey } from '../../../model/packages/suspect-update.ts';
import { formatSuspectSet } from '../../../model/rejected-versions/rejection-text.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { formatZonedDateTime } from '../../../model/time/time-zone.ts';
import { judgeRequestedSave, planRequestedSave } from './requested-save.ts';
import { describeSharedWork } from './requested-sharing.ts';
import { describeWaitingMachines } from './waiting-machines.ts';
import { describeRestoreWork } from './requested-restore.ts';
import { listRestoredResources } from '../clients/config-text.ts';
import { assessRestore } from '../restore/assess-restore.ts';
import { getCopyKind, isBackupName } from '../../../model/records/rollback-snapshots.ts';
import { estimateBackupS, getRequestedSaveLimitMs } from '../../../gates/rollback/save-before-rollback.ts';
import { describeRollbackSave, describeSaveDuration } from '../../../model/plan/rollback-save.ts';
import { listOwnNewerSnapshots } from '../../../gates/rollback/rollback-storage.ts';
import { listGuestStorages } from '../storage/read-pools.ts';
import { readRollbackStorages } from '../storage/storage-readiness.ts';
import { readStartObstacle, startsIfStopped } from '../machine/start-obstacles.ts';

export async function planRequestedRollback(
  rollback: GuestRollback,
  cluster: ClusterState,
  runtime: Runtime,
  handlers: OsPatchingHandlers,
): Promise<StagePlan> {
  const { title, stage, snapshot, snapshotAtMs, runs, updates } = rollback;
  const guest = valueOrDefault(cluster.guests, []).find((one) => isSameGuest(getGuestFingerprint(one), rollback.guest));
  if (guest === undefined)
    return { machines: [], skippedMachines: [{ subject: title, why: 'the guest can no longer be found', remedy: cmd`proxroll updates` }] };
  const restore = isBackupName(snapshot) ? await assessRestore(guest, snapshot, cluster, runtime) : undefined;
  if (restore !== undefined && restore.kind !== 'possible') {
    const remedy = formatGuestRollbackCommand(toGuestRollbackRequest(rollback));
    return { machines: [], skippedMachines: [{ subject: title, why: restore.why, remedy }] };
  }
  const restoreS = restore && estimateBackupS(restore.dataBytes);
  const restores = restore && listRestoredResources(guest.kind, snapshot, restore.archived);
  const save = await planRequestedSave(rollback, guest, cluster, runtime);
  const refusal = judgeRequestedSave(rollback, save, runtime);
  if (refusal !== undefined)
    return {
      machines: [],
      skippedMachines: [{ subject: title, why: `it cannot be saved, because ${refusal.evidence}`, remedy: refusal.advice }],
    };
  const isStopped = valueOrDefault(guest.status, undefined)?.kind === 'stopped';
  const staysStopped = isStopped && guest.ha === undefined && startsIfStopped(guest, runtime.config);
  const obstacle = staysStopped ? await readStartObstacle(guest, cluster, runtime.ports, 'start') : undefined;
  if (obstacle !== undefined) return { machines: [], skippedMachines: [{ subject: title, ...obstacle }] };
  const buildStep = (name: keyof OsPatchingHandlers, why: string): MachineStep => ({
    ...createMachineStep(stage, title, name, handlers[name], why),
    ...getMachineId({ title, guest }),
    ...omitUndefined({ guestUid: getGuestUid(guest) }),
    plannedGuest: toSelectableGuest(guest),
    ...(name === 'save-state' ? { save } : {}),
    ...(name === 'roll-back' ? omitUndefined({ usuallyS: restoreS, restores }) : {}),
    ...(name === 'save-state' && save.kind === 'backup' ? omitUndefined({ usuallyS: save.usuallyS }) : {}),
  });
  const steps = [
    buildStep('look', 'reading what worked before the update'),
    ...listRollbackSteps(buildStep, buildStep('roll-back', 'a person has asked for it'), guest.ha !== undefined),
  ];
  const storages = restore === undefined ? listGuestStorages(guest, cluster, runtime.ports.shell) : [];
  const newer = listOwnNewerSnapshots(await readRollbackStorages({ guest, storages }), snapshot);
  const plannedWork = [
    `goes back to ${getCopyKind(snapshot)} ${snapshot}, from before ${runs.length === 1 ? 'its last update' : `its last ${runs.length} runs`}`,
    `discards all changes to its disks and settings since ${formatZonedDateTime(snapshotAtMs)} (${formatDuration(Math.max(0, cluster.takenAtMs - snapshotAtMs))} ago)`,
    ...(restore === undefined ? [] : describeRestoreWork(restore, guest)),
    ...describeSharedWork(guest, cluster),
    ...updates.map(({ name, from, to }) => {
      if (name === updateCommandName) return 'undoes what its update command has done';
      return from === to ? `undoes the update of ${name}` : `${name} from ${to} back to ${from}`;
    }),
    describeRollbackSave(save),
    ...describeSaveDuration(save, getRequestedSaveLimitMs(runtime.config)),
    ...newer.map((name) => `loses proxroll's newer snapshot ${name}, because its storage can only return to the newest one`),
    isStopped
      ? `is stopped now, and will be ${staysStopped ? 'started, verified and stopped again' : 'started and verified'}`
      : 'is shut down, started again and verified',
    ...describeLaterRuns(rollback),
    ...(await describeWaitingMachines(rollback, cluster, runtime)),
  ];
  return { machines: [{ stage, machine: title, steps, plannedWork, ...(staysStopped ? { isStopped: true } : {}) }], skippedMachines: [] };
}

function describeLaterRuns(rollback: GuestRollback): readonly string[] {
  const suspected = new Set(listRollbackSuspects(rollback).map(getVersionKey));
  const later = rollback.updates.filter((update) => !suspected.has(getVersionKey(update)));
  if (later.length === 0) return suspected.size === 0 ? [] : ['later runs will not repeat this update in it'];
  const rest = suspected.size === 0 ? '' : ', and the rest stays blocked';
  return [`these later updates will be reinstalled (${formatSuspectSet(later)})${rest}`];
}
