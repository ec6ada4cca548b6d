/** Reads what a snapshot operation that did not succeed has left on a guest, and cleans up what belongs to this run. */
import { runQuery } from '../../../clients/core/query.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { didCommandFailBeforeTouchingGuest } from '../../../clients/proxmox/guests/qm-pct.ts';
import { chooseTasksQuery, filterRunningTasks } from '../../../clients/proxmox/tasks.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { getGuestCliTool } from '../../../model/guests/guest.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { MachineStep, StepId } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { formatRollbackCompletion, listRemovedDisks } from '../../../model/run/temporary-change.ts';
import { startSystemdJob } from '../../debian/systemd-job.ts';
import { findGuestChange, findUnfinishedRollback } from '../../pve/guest-decisions/guest-state.ts';
import { buildStoppedChange } from '../../pve/guest-decisions/power.ts';
import { guestSnapshotStateQuery, repairSnapshotArgv } from '../clients/guest-snapshots.ts';
import { isGuestStopped, locateStepGuest, type GuestJobTargetAndState } from '../guest-tasks/guest-jobs.ts';
import { listMissingChainImages, listMissingDisks, recreateDisks } from '../storage/missing-disks.ts';
import { assessRollbackOnStorages, readGuestWithStorages } from '../storage/storage-readiness.ts';
import { decideSnapshotLeftovers, type SnapshotLeftovers, type SnapshotOperation } from './snapshot-leftovers.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    stepsWithSnapshotRepair?: Set<StepId>;
    rollbackProgress?: Map<StepId, 'first-attempt' | 'succeeded'>;
  }
}

export async function readSnapshotLeftovers(
  { hostShell, guest, job }: GuestJobTargetAndState,
  name: string,
  operation: SnapshotOperation,
): Promise<SnapshotLeftovers> {
  const [state, isStopped] = await Promise.all([
    runQuery(hostShell, guestSnapshotStateQuery(hostShell.host.name, guest)),
    isGuestStopped(hostShell, guest),
  ]);
  const wasRefused = job.kind === 'failed' && didCommandFailBeforeTouchingGuest(job.log);
  return decideSnapshotLeftovers({ ...state, name, operation, isStopped, wasRefused });
}

/**
 * Starts the repair, or waits until it can start. A repair that has failed is not tried again, but one whose result is unknown is.
 *
 * @returns `undefined` if there is nothing that proxroll can repair.
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function repairSnapshotLeftovers(
  { id, machine }: MachineStep,
  { hostShell, unit, guest, job }: GuestJobTargetAndState,
  name: string,
  leftovers: SnapshotLeftovers,
  context: RunContext,
): Promise<StepProbeResult | undefined> {
  const tried = (context.perRun.stepsWithSnapshotRepair ??= new Set());
  if (leftovers.kind !== 'repairable' || (job.kind === 'failed' && tried.has(id))) return undefined;
  const { name: host } = hostShell.host;
  // A node without quorum cannot change a guest's configuration.
  if (context.getClusterState().membership.kind !== 'lone' && !(await runQuery(hostShell, quorumQuery)).quorate)
    return { yes: false, evidence: `${host} has no quorum yet` };
  const task = filterRunningTasks(await runQuery(getLocalShell(context), chooseTasksQuery(context.getClusterState()))).find(
    (other) => other.id === `${guest.vmid}`,
  );
  if (task !== undefined) return { yes: false, evidence: `another task is running for ${machine} (${task.type} on ${task.node})` };
  const { ownLock, repair } = leftovers;
  const cause = `a snapshot operation on ${host} did not finish`;
  const what =
    ownLock === undefined ? `left ${name} incomplete; deleting it` : `left the guest locked (${ownLock}); removing the stale lock`;
  await context.record({ type: 'warned', subject: machine, headline: `${cause} and ${what}`, advice: '' });
  await startSystemdJob(hostShell, unit, repairSnapshotArgv(guest, name, repair));
  tried.add(id);
  return { yes: false, evidence: `${host} is repairing the snapshot` };
}

/** Returns the commands with which an administrator removes the run's snapshot, and its lock if it has left one. */
export function formatSnapshotRemovalCommands(
  { kind, vmid }: GuestJobTargetAndState['guest'],
  name: string,
  leftovers: SnapshotLeftovers,
): RichText {
  const tool = getGuestCliTool(kind);
  const unlock = leftovers.kind === 'repairable' && leftovers.ownLock !== undefined ? rich`${cmd`${tool} unlock ${vmid}`}; ` : '';
  return rich`${unlock}${cmd`${tool} delsnapshot ${vmid} ${posixQuote(name)}${leftovers.kind === 'none' ? '' : ' --force'}`}`;
}

/**
 * Repeats a rollback that has failed or was interrupted after it had locked the guest.
 *
 * @param assertSaved - Refuses the repetition if it would reset something that is not saved.
 * @returns `undefined` if the rollback has neither failed nor locked the guest.
 * @throws PauseError if the rollback has failed for good.
 */
export async function recoverUnfinishedRollback(
  step: MachineStep,
  tool: GuestJobTargetAndState,
  name: string,
  context: RunContext,
  assertSaved: (step: MachineStep, context: RunContext) => Promise<void>,
): Promise<StepProbeResult | undefined> {
  const { guest, job } = tool;
  const leftovers = await readSnapshotLeftovers(tool, name, 'rollback');
  if (leftovers.kind !== 'none') {
    getRollbackProgress(context).delete(step.id);
    // Its leftovers prove that the rollback has begun.
    await recordUnfinishedRollback(step, name, context);
  }
  // A job that has failed without locking the guest has touched no disk.
  const mayHaveTouchedDisks =
    leftovers.kind !== 'none' || (job.kind !== 'failed' && findUnfinishedRollback(context.state(), guest.vmid) !== undefined);
  const waiting = mayHaveTouchedDisks ? await prepareRepeatedRollback(step, tool, name, context) : undefined;
  if (waiting !== undefined) return waiting;
  if (leftovers.kind === 'repairable') await assertSaved(step, context);
  const repair = await repairSnapshotLeftovers(step, tool, name, leftovers, context);
  if (repair !== undefined || job.kind !== 'failed') return repair;
  await closeRefusedRollback(step, context);
  const headline = `${step.machine} could not be rolled back to its snapshot`;
  if (findUnfinishedRollback(context.state(), guest.vmid) === undefined)
    throw new PauseError('rejoin.deadline', { headline, evidence: job.cause, advice: "check the guest's task log in Proxmox VE" });
  throw new PauseError('rejoin.deadline', {
    headline: `${headline}, and stays ${leftovers.kind === 'none' ? 'stopped' : 'locked'} because only some of its disks may have been rolled back`,
    evidence: job.cause,
    advice: rich`fix the cause, then ${formatRollbackCompletion(buildStoppedChange(locateStepGuest(step, context)), name)}`,
  });
}

/** A pool is rarely repaired within seconds, and each query of it starts several programs. */
const storagePollMs = 15_000;

/**
 * Recreates the disks that an earlier attempt has removed. A further attempt would remove the next one, so it waits for the storages too.
 *
 * @returns `undefined` if the rollback may be repeated.
 * @throws PauseError if a disk on a volume chain is missing.
 */
async function prepareRepeatedRollback(
  step: MachineStep,
  { hostShell, guest }: GuestJobTargetAndState,
  name: string,
  context: RunContext,
): Promise<StepProbeResult | undefined> {
  const current = await readGuestWithStorages(guest.vmid, context);
  const missing = await listMissingDisks(current.storages, name);
  const missingImages = await listMissingChainImages(current.storages, name);
  if (missingImages.length > 0) {
    const disks = { missingImages, ...(missing.length === 0 ? {} : { missingDisks: missing }) };
    const change = { ...buildStoppedChange(locateStepGuest(step, context)), rollbackTo: name, ...disks };
    await context.record({ type: 'change.made', change });
    throw new PauseError('rejoin.deadline', {
      headline: `${step.machine} stays stopped, because its rollback has removed a disk that proxroll does not recreate`,
      evidence: `${listRemovedDisks(change).join(', ')} exists only as snapshot ${name}`,
      advice: rich`do not delete any of its snapshots; once the storage has free space for that disk, ${formatRollbackCompletion(change, name)}`,
    });
  }
  const isNews = await recordMissingDisks(step, name, missing, context);
  const verdict = await assessRollbackOnStorages(current, name);
  if (verdict.kind !== 'possible') {
    const completion = formatRollbackCompletion({ ...buildStoppedChange(locateStepGuest(step, context)), missingDisks: missing }, name);
    const advice = rich`${verdict.kind === 'not-ready' ? verdict.remedy : 'fix the cause'}; then ${completion}`;
    if (missing.length === 0) return { yes: false, evidence: verdict.why, advice, afterMs: storagePollMs };
    const evidence = `${missing.join(', ')} exists only as snapshot ${name}, and cannot be recreated while ${verdict.why}`;
    const adviceForDisks = rich`do not delete that snapshot; ${advice}; without these commands, the next run does the same`;
    if (isNews) await context.record({ type: 'warned', subject: step.machine, headline: evidence, advice, isWait: true });
    return { yes: false, evidence, advice: adviceForDisks, afterMs: storagePollMs };
  }
  if (missing.length === 0) return undefined;
  await recreateDisks(step.machine, missing, name, hostShell, context);
  await recordMissingDisks(step, name, [], context);
  // The last attempt may have failed only for the missing disk.
  context.perRun.stepsWithSnapshotRepair?.delete(step.id);
  return undefined;
}

/** Returns true if the journal had other disks. */
async function recordMissingDisks(step: MachineStep, rollbackTo: string, disks: readonly string[], context: RunContext): Promise<boolean> {
  const change = buildStoppedChange(locateStepGuest(step, context));
  const known = findGuestChange(context.state(), change.vmid);
  const journaled = known?.kind === 'guest-stopped' ? (known.missingDisks ?? []) : [];
  if (journaled.join() === disks.join()) return false;
  await context.record({ type: 'change.made', change: { ...change, rollbackTo, ...(disks.length === 0 ? {} : { missingDisks: disks }) } });
  return true;
}

/** Proxmox VE locks the guest before it touches a disk. After any attempt but the first, somebody may have removed that lock. */
export async function closeRefusedRollback(step: MachineStep, context: RunContext): Promise<void> {
  if (getRollbackProgress(context).get(step.id) === 'first-attempt') await recordUnfinishedRollback(step, undefined, context);
}

/** Returns what only this process knows about each rollback: that it has watched the only attempt from its start, or has seen one succeed. */
export function getRollbackProgress({ perRun }: RunContext): Map<StepId, 'first-attempt' | 'succeeded'> {
  return (perRun.rollbackProgress ??= new Map());
}

/** Journals that the guest's rollback to `snapshot` has begun, or with `undefined` that all its disks are from the same time. */
export async function recordUnfinishedRollback(step: MachineStep, snapshot: string | undefined, context: RunContext): Promise<void> {
  const change = buildStoppedChange(locateStepGuest(step, context));
  if (findUnfinishedRollback(context.state(), change.vmid) === snapshot) return;
  await context.record({ type: 'change.made', change: { ...change, ...omitUndefined({ rollbackTo: snapshot }) } });
}
