/** Finds out whether a rollback can end, and whether an outage makes it pointless, while the guest is still running. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { hasSyncWaitTimedOut } from '../../pve/migration/running-syncs.ts';
import { withGuestLockAndSync } from '../guest-tasks/guest-lock.ts';
import { findSilentFileServer } from '../health/file-servers.ts';
import { createRollbackRefusal, createUnsavedRefusal, adviseRequestedRollback, getRollbackTimeLeftMs } from './rollback-facts.ts';
import { judgeVolumeSharers, readVolumeSharers } from './volume-sharers.ts';
import { getRollbackSnapshotName } from '../snapshots/snapshot-steps.ts';
import { assessRollbackOnStorages, readGuestWithStorages } from '../storage/storage-readiness.ts';
import { isBackupName } from '../../../model/records/rollback-snapshots.ts';
import { assessRestore, type PossibleRestore } from '../restore/assess-restore.ts';
import { findGuest, readCurrentCluster } from '../storage/read-pools.ts';
import { formatGuestRollbackCommand } from '../../../model/run/guest-rollback.ts';
import { rich } from '../../../model/text/rich-text.ts';

/** A guest that is shut down later than this before its snapshot becomes too old would probably be stopped for nothing. */
const shutdownMarginMs = 2 * 60_000;

export function withRollbackReadiness(handler: MachineStepHandler): MachineStepHandler {
  const checked: MachineStepHandler = {
    ...handler,
    remember: async (step, context) => {
      const remembered = await handler.remember?.(step, context);
      await assertRollbackPossible(step, context);
      return remembered ?? {};
    },
  };
  return withGuestLockAndSync(checked, {
    lock: getRollbackTimeLeftMs,
    sync: (step, context) => getRollbackTimeLeftMs(step, context) - shutdownMarginMs,
  });
}

/** @throws PauseError */
async function assertRollbackPossible(step: MachineStep, context: RunContext): Promise<void> {
  if (hasSyncWaitTimedOut(step, context)) throw createRollbackRefusal(step, 'its replication did not finish in time', context);
  const server = context.state().guestRollback === undefined ? await findSilentFileServer(step, context) : undefined;
  if (server !== undefined) {
    const advice = rich`once that server works, restart the guest; otherwise, ${adviseRequestedRollback(step, context)}`;
    throw createRollbackRefusal(step, `its file server ${server} does not answer, which may explain the failure`, context, advice);
  }
  const sharing = step.guest && judgeVolumeSharers(await readVolumeSharers(step.guest.vmid, context), context.state());
  if (sharing !== undefined) throw createUnsavedRefusal(step, sharing, context);
  await assertStoragesCanRollBack(step, context);
}

/** @throws PauseError, or a transient error while a storage cannot be read. */
export async function assertStoragesCanRollBack(step: MachineStep, context: RunContext): Promise<void> {
  const snapshot = getRollbackSnapshotName(step, context) ?? '';
  if (isBackupName(snapshot)) return void (await assertRestorePossible(step, context));
  const verdict = await assessRollbackOnStorages(await readGuestWithStorages(step.guest?.vmid, context), snapshot);
  if (verdict.kind === 'possible') return;
  if (verdict.kind === 'unknown') throw new UnreadableStateError(verdict.why);
  const retry = adviseRequestedRollback(step, context);
  const advice = verdict.kind === 'not-ready' ? rich`repair the guest; or ${verdict.remedy}, and then, ${retry}` : retry;
  throw createRollbackRefusal(step, verdict.why, context, advice);
}

/** @throws PauseError, or a transient error while the backup or a storage cannot be read. */
export async function assertRestorePossible(step: MachineStep, context: RunContext): Promise<PossibleRestore> {
  const cluster = await readCurrentCluster(context);
  const guest = findGuest(cluster, step.guest?.vmid);
  if (guest === undefined) throw new UnreadableStateError(`${step.machine} is not in the list of guests`);
  const archive = getRollbackSnapshotName(step, context) ?? '';
  const assessment = await assessRestore(guest, archive, cluster, context.runtime);
  if (assessment.kind === 'possible') return assessment;
  if (assessment.kind === 'unknown') throw new UnreadableStateError(assessment.why);
  const { why, remedy } = assessment;
  const retry = formatGuestRollbackCommand({ guest: `${guest.vmid}`, snapshot: archive });
  throw createRollbackRefusal(
    step,
    why,
    context,
    remedy === undefined ? rich`to see another snapshot or backup: ${retry}` : rich`${remedy}; then: ${retry}`,
  );
}
