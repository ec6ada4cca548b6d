/**
 * Some storages can only return to a guest's newest snapshot. proxroll's own newer ones hold nothing but states that the rollback takes
 * back, so they are deleted once the present state is saved.
 */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { listOwnNewerSnapshots } from '../../../gates/rollback/rollback-storage.ts';
import { zfsSaveReserveBytes } from '../../../gates/rollback/zfs-rollback.ts';
import { getZfsSaveBase } from '../../../model/guests/zfs-save.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { rich } from '../../../model/text/rich-text.ts';
import type { Argv } from '../../../ports/shell.ts';
import { deleteSnapshotArgv, describeSnapshotCommand } from '../clients/guest-snapshots.ts';
import { extendZfsSaveArgv, toZfsSaveTarget } from '../clients/zfs-save.ts';
import { CopyTracker } from '../copies/copy-tracker.ts';
import { finishGuestJob, type HostedGuest } from '../copies/own-snapshots.ts';
import { readGuestWithStorages, readRollbackStorages } from '../storage/storage-readiness.ts';
import { formatGuestRollbackCommand } from '../../../model/run/guest-rollback.ts';
import { createRollbackRefusal } from './rollback-facts.ts';

/**
 * A save that needs one of them gets the changes between the two snapshots first, and then needs the older one instead.
 *
 * @throws PauseError
 */
export async function deleteOwnNewerSnapshots(step: MachineStep, hosted: HostedGuest, target: string, context: RunContext): Promise<void> {
  const [{ hostShell, guest }, { name: node }] = [hosted, hosted.hostShell.host];
  const newer = listOwnNewerSnapshots(await readRollbackStorages(await readGuestWithStorages(guest.vmid, context)), target);
  if (newer.length === 0) return;
  const finish = async (argv: Argv, failure: string): Promise<void> => {
    const job = await finishGuestJob(hosted, context, argv);
    if (job.kind === 'succeeded') return;
    const retry = formatGuestRollbackCommand({ guest: `${guest.vmid}`, snapshot: target });
    const cause = job.kind === 'failed' ? job.cause : `${node} has restarted`;
    throw createRollbackRefusal(step, `${failure}: ${cause}`, context, rich`fix the cause; then: ${retry}`);
  };
  const tracker = await CopyTracker.open(step.machine, context);
  for (const snapshot of [...newer].reverse()) {
    for (const save of tracker.list()) {
      const { name = '', zfs } = save;
      if (zfs === undefined || getZfsSaveBase(zfs) !== snapshot) continue;
      await finish(extendZfsSaveArgv(toZfsSaveTarget(name, zfs), target, snapshot, zfsSaveReserveBytes), `save ${name} needs ${snapshot}`);
      await runCommandOrThrow(hostShell, describeSnapshotCommand(node, guest, target, 'save-base'));
      await tracker.record({ ...save, zfs: { ...zfs, parts: [{ from: target, node }, ...zfs.parts] } }, 'kept');
    }
    await finish(deleteSnapshotArgv(guest, snapshot), `its newer snapshot ${snapshot} could not be deleted`);
    for (const copy of tracker.list().filter(({ name }) => name === snapshot)) await tracker.record(copy, 'gone');
  }
}
