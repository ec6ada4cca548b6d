/** Reads what the gate in `gates/rollback/save-before-rollback.ts` needs right before a guest's volumes are reset. */
import { runQuery } from '../../../clients/core/query.ts';
import { clusterTasksQuery } from '../../../clients/proxmox/pvesh.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { getStepRecoveryData, type RunState } from '../../../engine/journal/run-state.ts';
import { isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { findSaveGap, type SaveGap, type SaveProgress } from '../../../gates/rollback/save-before-rollback.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { isGuestStopped } from '../guest-tasks/guest-jobs.ts';
import { findSavedState } from '../saved-state/retrieval-advice.ts';

type LocatedGuest = Pick<GuestFacts, 'kind' | 'vmid' | 'node'>;

export function isSaveWaived({ guestRollback }: RunState): boolean {
  return guestRollback?.skipsSave === true;
}

/**
 * Returns what a reset would lose now, if anything.
 *
 * @param state - Of the run that has begun the rollback, which may be an earlier one.
 */
export async function findUnsavedData(
  title: string,
  guest: LocatedGuest,
  state: RunState,
  context: RunContext,
): Promise<SaveGap | undefined> {
  return findSaveGap(await readSaveProgress(title, guest, state, context), { isWaived: isSaveWaived(state) });
}

async function readSaveProgress(title: string, guest: LocatedGuest, state: RunState, context: RunContext): Promise<SaveProgress> {
  const saved = findSavedState(title, state);
  if (saved === undefined) return { state: 'missing' };
  const hasGuestRunSince =
    (await hasStartedSinceSave(title, guest.vmid, state, context)) || !(await isGuestStopped(getHostShell(context, guest.node), guest));
  return { state: 'made', leftOut: saved.backup?.leftOut ?? [], hasGuestRunSince };
}

/** The tasks also show a guest that has stopped again. They are compared by their IDs, because the clock may have been set. */
export async function hasStartedSinceSave(title: string, vmid: number, state: RunState, context: RunContext): Promise<boolean> {
  const saving = [...state.steps.values()].find(({ step }) => step.node === title && isStepOfKind(step, 'save-state'))?.step;
  const before = saving && getStepRecoveryData(state, saving.id)?.['starts'];
  return typeof before === 'object' && (await listStartTasks(vmid, context)).some((task) => !before.includes(task));
}

/** A node that boots tries to start a locked guest too, and fails. */
export async function listStartTasks(vmid: number, context: RunContext): Promise<readonly string[]> {
  const tasks = await runQuery(getLocalShell(context), clusterTasksQuery);
  return tasks.flatMap(({ id, type, upid, outcome = 'OK' }) =>
    id === `${vmid}` && /^(qm|vz)start$/.test(type) && /^(OK|WARNINGS)/.test(outcome) ? upid : [],
  );
}
