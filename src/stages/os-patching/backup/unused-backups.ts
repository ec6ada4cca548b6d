/** Deletes proxroll's own backups that no update has followed, once a newer one exists. They would pile up while a guest stays unpatched. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { listRuns, readRun } from '../../../engine/journal/stored-runs.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { catchTransientError } from '../../../engine/steps/transient-errors.ts';
import type { BackupVolume } from '../../../model/guests/backup.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { deleteBackupCommand, findRunInBackupNotes } from '../clients/vzdump.ts';
import { getShellOnNodeHostingGuest } from '../steps/define-step.ts';

/** @param made - The backup that this run has just made, which is before its first change of the guest. */
export async function deleteUnusedBackups(
  step: MachineStep,
  made: BackupVolume,
  existing: readonly BackupVolume[],
  context: RunContext,
): Promise<void> {
  const { hostShell } = getShellOnNodeHostingGuest(step, context);
  for (const backup of existing) {
    const { volume, isProtected, kind, atMs } = backup;
    const madeBy = findRunInBackupNotes(backup);
    if (madeBy === undefined || isProtected || kind !== made.kind || atMs >= made.atMs) continue;
    if (madeBy !== context.state().run && !(await wasLeftBySkippedTurn(step, backup, madeBy, context))) continue;
    const error = await catchTransientError(async () => void (await runCommandOrThrow(hostShell, deleteBackupCommand(volume))));
    if (error === undefined) continue;
    const headline = `its backup from run ${madeBy} could not be deleted: ${error.message}`;
    const advice = `let the storage's retention remove it, or delete it on ${hostShell.host.name}: pvesm free ${volume}`;
    await context.record({ type: 'warned', subject: step.node, headline, advice });
  }
}

/** Returns true if the run that made the backup has skipped this guest, and so has every run since that has planned it. */
async function wasLeftBySkippedTurn(
  { node, guest }: MachineStep,
  { atMs }: BackupVolume,
  madeBy: string,
  context: RunContext,
): Promise<boolean> {
  const hasChangedOwner = context
    .getClusterState()
    .nodes.some(
      ({ host }) => !host.answered || host.facts.vmidChanges?.some((change) => change.vmid === guest?.vmid && change.atMs >= atMs) === true,
    );
  const { store } = context.runtime.ports;
  const runs = (await listRuns(store)).filter((run) => run !== context.state().run);
  if (hasChangedOwner || !runs.includes(madeBy)) return false;
  for (const run of runs.slice(runs.indexOf(madeBy))) {
    const stored = await readRun(store, run);
    if (!stored.readable) return false;
    const { plan, nodesDone } = stored.state;
    const isPlanned = plan?.machines?.some(({ steps }) => steps.some((other) => other.guest?.vmid === guest?.vmid)) === true;
    const wasSkipped = nodesDone.some((turn) => turn.node === node && turn.isSkippedForFault === true);
    if (!wasSkipped && (isPlanned || run === madeBy)) return false;
  }
  return true;
}
