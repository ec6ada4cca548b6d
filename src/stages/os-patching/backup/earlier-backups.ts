/** Deletes proxroll's own earlier backups of a guest, once the guest has a new one and is verified. A problem here is only a warning. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { listRuns, readRun } from '../../../engine/journal/stored-runs.ts';
import { hasUpdateCommandFailed } from '../../../engine/machines/remaining-work.ts';
import { hasMachineChanged } from '../../../engine/machines/turn-progress.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { createPauseOnTimeoutHandler } from '../../../engine/steps/step-handler.ts';
import { catchTransientError } from '../../../engine/steps/transient-errors.ts';
import { judgeEarlierBackup, type BackupUse } from '../../../gates/guest-backup.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { MachineStep, StepId } from '../../../model/plan/step.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { deleteBackupCommand, findRunInBackupNotes } from '../clients/vzdump.ts';
import { defineMachineStep, getShellOnNodeHostingGuest } from '../steps/define-step.ts';
import { findJournaledBackup, getPlannedBackup } from './backup-facts.ts';

type BackupUsesByVmid = ReadonlyMap<number, BackupUse>;

declare module '../../../engine/per-run-state.ts' {
  interface PerRunState {
    finishedBackupCleanUps?: Set<StepId>;
    backupUsesByRun?: Map<string, Promise<BackupUsesByVmid | undefined>>;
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
      (node) => `the earlier backup of ${node} was not deleted in time`,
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
  for (const backup of listed.value) {
    const { volume, isProtected, kind } = backup;
    const madeBy = findRunInBackupNotes(backup);
    if (backup === latest || madeBy === undefined || isProtected || kind !== guest.kind) continue;
    // A pause has made this run's own first backup too old.
    const verdict = madeBy === run ? undefined : judgeEarlierBackup(volume, madeBy, await readUsesSince(madeBy, guest.vmid, context));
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

/** Returns `undefined` if a journal is damaged. The list is empty if that of the first run is gone. */
async function readUsesSince(first: string, vmid: number, context: RunContext): Promise<readonly BackupUse[] | undefined> {
  const { store } = context.runtime.ports;
  const cache = (context.perRun.backupUsesByRun ??= new Map());
  const runs = (await listRuns(store)).filter((run) => run !== context.state().run);
  const uses: BackupUse[] = [];
  for (const run of runs.includes(first) ? runs.slice(runs.indexOf(first)) : []) {
    if (!cache.has(run))
      cache.set(
        run,
        readRun(store, run).then((stored) => (stored.readable ? listBackupUses(stored.state) : undefined)),
      );
    const ofRun: BackupUsesByVmid | undefined = await cache.get(run);
    if (ofRun === undefined) return undefined;
    const use = ofRun.get(vmid);
    if (use !== undefined) uses.push(use);
  }
  return uses;
}

function listBackupUses(state: RunState): BackupUsesByVmid {
  const entries = (state.plan?.machines ?? []).flatMap(({ node: machine }) => {
    const { step, volume } = findJournaledBackup(machine, state) ?? {};
    if (step?.guest === undefined) return [];
    const hasSucceeded = state.nodesDone.some(({ node, failed }) => node === machine && failed !== true);
    const use = { run: state.run, ...omitUndefined({ volume }), isStillNeeded: hasMachineChanged(machine, state) && !hasSucceeded };
    return [[step.guest.vmid, use] as const];
  });
  return new Map(entries);
}
