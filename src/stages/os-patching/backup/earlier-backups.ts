/** Deletes proxroll's own earlier backups of a guest, once the guest has a new one and is verified. A problem here is only a warning. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { hasUpdateCommandFailed } from '../../../engine/machines/remaining-work.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { createPauseOnTimeoutHandler } from '../../../engine/steps/step-handler.ts';
import { catchTransientError } from '../../../engine/steps/transient-errors.ts';
import { createGuestCreationLookup } from '../../../gates/backups.ts';
import { judgeEarlierBackup } from '../../../gates/guest-history.ts';
import type { MachineStep, StepId } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { deleteBackupCommand, findRunInBackupNotes } from '../clients/vzdump.ts';
import { describeVerifiedTurn, readTurnsSince, type RecordedTurn } from '../guest-turns.ts';
import { defineMachineStep, getShellOnNodeHostingGuest } from '../steps/define-step.ts';
import { diffMachineHealthAgainstBaseline } from '../verification/baseline-diff.ts';
import { findJournaledBackup, getPlannedBackup } from './backup-facts.ts';

declare module '../../../engine/per-run-state.ts' {
  interface PerRunState {
    finishedBackupCleanUps?: Set<StepId>;
  }
}

export const deleteEarlierBackupsHandler = defineMachineStep(
  { deadlineKeys: ['rejoin'], attempts: 'other', usuallyS: 5, work: 'cleaning up', awaited: 'its earlier backup to be deleted' },
  {
    run: async (step, _memo, context) => {
      if (!hasUpdateCommandFailed(step, context.state())) await deleteEarlierBackups(step, context);
      (context.perRun.finishedBackupCleanUps ??= new Set()).add(step.id);
    },
    probe: ({ id }, _memo, { perRun }) =>
      Promise.resolve(
        perRun.finishedBackupCleanUps?.has(id) === true ? { yes: true } : { yes: false, evidence: 'it was interrupted', again: true },
      ),
    onTimeout: createPauseOnTimeoutHandler(
      'clean-up.failed',
      (node, inTime) => `the earlier backup of ${node} was not deleted${inTime}`,
      "check the guest's task log in Proxmox VE",
    ),
  },
);

async function deleteEarlierBackups(step: MachineStep, context: RunContext): Promise<void> {
  const { run } = context.state();
  const journaled = findJournaledBackup(step.node, context.state());
  if (journaled === undefined) return;
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const [{ storage }, { name: node }] = [getPlannedBackup(journaled.step), hostShell.host];
  const warn = (headline: string, advice: string) => context.record({ type: 'warned', subject: step.node, headline, advice });
  const listed = await tryQuery(hostShell, guestBackupsQuery(node, storage, guest.vmid));
  if (!listed.known) return warn(`cannot look for its earlier backups on storage ${storage}: ${listed.why}`, 'the next run tries again');
  // The guest may have moved away from the local storage that holds its new backup.
  const latest = listed.value.find(({ volume }) => volume === journaled.volume);
  if (latest === undefined || findRunInBackupNotes(latest) !== run) return;
  const { guests, nodes } = context.getClusterState();
  const facts = valueOrDefault(guests, []).find(({ vmid }) => vmid === guest.vmid);
  if (facts === undefined)
    return warn('its earlier backups were kept, because it is not in the list of guests', 'the next run tries again');
  // Older backups are those of a destroyed guest with this VMID, and may be all that is left of it.
  const createdAtMs = createGuestCreationLookup(nodes)(facts);
  for (const backup of listed.value.filter(({ atMs }) => atMs >= createdAtMs)) {
    const { volume, isProtected, kind } = backup;
    const madeBy = findRunInBackupNotes(backup);
    if (backup === latest || madeBy === undefined || isProtected || kind !== guest.kind) continue;
    // A pause has made this run's own first backup too old.
    const verdict = madeBy === run ? undefined : judgeEarlierBackup(volume, madeBy, await readTurns(madeBy, step, context), hasLostNothing);
    const byHand = `delete it on ${node}: pvesm free ${volume}`;
    if (verdict?.kind === 'keep') {
      await warn(`its backup from run ${madeBy} was kept, because ${verdict.why}`, `when you no longer need it, ${byHand}`);
      continue;
    }
    const error = await catchTransientError(async () => void (await runCommandOrThrow(hostShell, deleteBackupCommand(volume))));
    if (error !== undefined)
      await warn(
        `its backup from run ${madeBy} could not be deleted: ${error.message}`,
        `let the storage's retention remove it, or ${byHand}`,
      );
  }
}

async function readTurns(first: string, step: MachineStep, context: RunContext): Promise<readonly RecordedTurn[] | undefined> {
  const earlier = await readTurnsSince(first, step, context);
  return earlier && [...earlier, describeVerifiedTurn(step, context.state())];
}

function hasLostNothing(earlier: RecordedTurn, later: RecordedTurn): boolean {
  const { regressions, beyondRollback } = diffMachineHealthAgainstBaseline(earlier.baseline, later.baseline);
  return regressions.length === 0 && beyondRollback.length === 0;
}
