/** Makes the save of a stopped guest on ZFS. Like a backup, it runs as a systemd unit on the guest's node. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { stopUnit } from '../../../clients/linux/systemd/systemd.ts';
import { backupUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { UnreadableStateError, unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { zfsSaveReserveBytes } from '../../../gates/rollback/zfs-rollback.ts';
import { getZfsSaveName, type ZfsSave } from '../../../model/guests/zfs-save.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { measureAge } from '../../../model/time/age.ts';
import { pollSystemdJob, removeSystemdJob, startSystemdJob } from '../../debian/systemd-job.ts';
import { describeSnapshotCommand } from '../clients/guest-snapshots.ts';
import { createZfsSaveArgv, deleteZfsSaveCommand, toZfsSaveTarget } from '../clients/zfs-save.ts';
import { hasBackupStarted, type CopyProgress } from '../copies/make-copy.ts';
import { getStepStartMs } from '../guest-tasks/guest-jobs.ts';
import { getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { getRollbackSnapshotName } from '../snapshots/snapshot-steps.ts';
import { findGuest, readCurrentCluster } from '../storage/read-pools.ts';
import { readResetZfsVolumes } from './measure-zfs-save.ts';
import { findSavedState } from './retrieval-advice.ts';

export async function readZfsSaveOfStep(step: MachineStep, context: RunContext): Promise<{ readonly name: string; readonly zfs: ZfsSave }> {
  const [cluster, from] = [await readCurrentCluster(context), getRollbackSnapshotName(step, context) ?? ''];
  const guest = findGuest(cluster, step.guest?.vmid);
  if (guest === undefined) throw new UnreadableStateError(`${step.machine} is not in the list of guests`);
  const volumes = unwrapQueryResultOrThrow(await readResetZfsVolumes(guest, from, cluster, context.runtime.ports.shell));
  return { name: getZfsSaveName(guest.vmid, context.state().run), zfs: { volumes, parts: [{ from, node: guest.node }] } };
}

async function discardUnfinishedSave(step: MachineStep, context: RunContext): Promise<void> {
  const { name, zfs } = await readZfsSaveOfStep(step, context);
  await runCommandOrThrow(getShellOnNodeHostingGuest(step, context).hostShell, deleteZfsSaveCommand(toZfsSaveTarget(name, zfs)));
}

/**
 * Removes what a power cut has left of an earlier attempt. That comes before the step's checks, because the boot may have started the
 * guest, which ends the rollback.
 *
 * @returns False if the save is made or being made.
 */
export async function prepareZfsSave(step: MachineStep, context: RunContext): Promise<boolean> {
  if (findSavedState(step.machine, context.state()) !== undefined || (await hasBackupStarted(step, context))) return false;
  await discardUnfinishedSave(step, context);
  return true;
}

export async function startZfsSave(step: MachineStep, context: RunContext): Promise<void> {
  const [{ hostShell, guest }, { name, zfs }] = [getShellOnNodeHostingGuest(step, context), await readZfsSaveOfStep(step, context)];
  const argv = createZfsSaveArgv(toZfsSaveTarget(name, zfs), zfs.parts[0].from, zfsSaveReserveBytes);
  await startSystemdJob(hostShell, backupUnitName(guest.vmid, context.state().run), argv);
}

/** Only the job's success proves a whole and checked save, so one whose job is gone is made again. */
export async function readZfsSaveProgress(step: MachineStep, limitMs: number, context: RunContext): Promise<CopyProgress> {
  const [{ hostShell, guest }, { run }] = [getShellOnNodeHostingGuest(step, context), context.state()];
  const [unit, { name: node }, name] = [backupUnitName(guest.vmid, run), hostShell.host, getZfsSaveName(guest.vmid, run)];
  const job = await pollSystemdJob(hostShell, unit, context);
  const isLate = measureAge(readTimeline(context), getStepStartMs(step, context)).ms > limitMs;
  const tooSlow = { kind: 'failed', failure: { code: 'too-slow', why: `that took more than ${formatDuration(limitMs)}` } } as const;
  switch (job.kind) {
    case 'absent':
      if (findSavedState(step.machine, context.state()) !== undefined) return { kind: 'made', name };
      if (!isLate) return { kind: 'absent' };
      await discardUnfinishedSave(step, context);
      return tooSlow;
    case 'working':
      if (isLate) await stopUnit(hostShell, unit);
      return { kind: 'working', result: { yes: false, evidence: `its changes are still being saved on ${node}`, alsoMs: limitMs } };
    case 'failed':
      await removeSystemdJob(hostShell, unit, job.kind);
      await discardUnfinishedSave(step, context);
      return isLate ? tooSlow : { kind: 'failed', failure: { code: 'incomplete', why: job.cause } };
    case 'succeeded':
      await runCommandOrThrow(hostShell, describeSnapshotCommand(node, guest, getRollbackSnapshotName(step, context) ?? '', 'save-base'));
      await removeSystemdJob(hostShell, unit, job.kind);
      return { kind: 'made', name };
  }
}
