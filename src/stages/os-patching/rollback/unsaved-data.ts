/** Reads what the gate in `gates/rollback/save-before-rollback.ts` needs right before a guest's volumes are reset. */
import { runQuery } from '../../../clients/core/query.ts';
import { chooseTasksQuery } from '../../../clients/proxmox/tasks.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { getStepRecoveryData, type RunState } from '../../../engine/journal/run-state.ts';
import { isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { findSaveGap, type SaveGap, type SaveProgress } from '../../../gates/rollback/save-before-rollback.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { VolumeSharer } from '../../../model/guests/shared-volumes.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { isGuestStopped } from '../guest-tasks/guest-jobs.ts';
import { findSavedState } from '../saved-state/retrieval-advice.ts';
import { judgeVolumeSharers, readVolumeSharers } from './volume-sharers.ts';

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
  const sharers = await readVolumeSharers(guest.vmid, context);
  const obstacle = judgeVolumeSharers(sharers, state);
  if (obstacle !== undefined) return obstacle;
  return findSaveGap(await readSaveProgress(title, guest, sharers, state, context), { isWaived: isSaveWaived(state) });
}

async function readSaveProgress(
  title: string,
  guest: LocatedGuest,
  sharers: readonly VolumeSharer[],
  state: RunState,
  context: RunContext,
): Promise<SaveProgress> {
  const saved = findSavedState(title, state);
  if (saved === undefined) return { state: 'missing' };
  const started = await listStartedSinceSave(title, [guest, ...sharers], state, context);
  const hasGuestRunSince = started.includes(guest.vmid) || !(await isGuestStopped(getHostShell(context, guest.node), guest));
  const startedSharer = sharers.find(({ vmid }) => started.includes(vmid))?.title;
  return { state: 'made', leftOut: saved.backup?.leftOut ?? [], hasGuestRunSince, ...omitUndefined({ startedSharer }) };
}

type GuestIds = readonly { readonly vmid: number }[];

/** The tasks also show a guest that has stopped again. They are compared by their IDs, because the clock may have been set. */
export async function listStartedSinceSave(
  title: string,
  guests: GuestIds,
  state: RunState,
  context: RunContext,
): Promise<readonly number[]> {
  const saving = [...state.steps.values()].find(({ step }) => step.machine === title && isStepOfKind(step, 'save-state'))?.step;
  const before = saving && getStepRecoveryData(state, saving.id)?.['starts'];
  if (typeof before !== 'object') return [];
  return (await listStartTasks(guests, context)).flatMap(({ upid, vmid }) => (before.includes(upid) ? [] : vmid));
}

/** Returns the tasks that have started the guest, or one that shares its volumes, before the save. */
export async function rememberStartTasks(vmid: number, context: RunContext): Promise<readonly string[]> {
  const sharers = await readVolumeSharers(vmid, context);
  return (await listStartTasks([{ vmid }, ...sharers], context)).map(({ upid }) => upid);
}

/** A node that boots tries to start a locked guest too, and fails. */
async function listStartTasks(guests: GuestIds, context: RunContext): Promise<readonly { readonly vmid: number; readonly upid: string }[]> {
  const tasks = await runQuery(getLocalShell(context), chooseTasksQuery(context.getClusterState()));
  return tasks.flatMap(({ id, type, upid, outcome = 'OK' }) =>
    guests.some(({ vmid }) => id === `${vmid}`) && /^(qm|vz)start$/.test(type) && /^(OK|WARNINGS)/.test(outcome)
      ? { vmid: Number(id), upid }
      : [],
  );
}
