/**
 * These steps snapshot a guest before its first change and delete the snapshot once the guest is verified. Snapshots from earlier runs are
 * left to `copies/prune-copies.ts`.
 */
import {
  deleteSnapshotArgv,
  isProxrollSnapshot,
  guestSnapshotsQuery,
  lacksSnapshotSupport,
  isSnapshotKeptForTpm,
  wasDeletionRefusedForNow,
  lacksSnapshotSpace,
} from '../clients/guest-snapshots.ts';
import { haResourcesQuery, readHaState } from '../../../clients/proxmox/ha-manager.ts';
import { runQuery, tryQuery } from '../../../clients/core/query.ts';
import { getHaServiceId, getGuestCliTool } from '../../../model/guests/guest.ts';
import { getStepKindWithoutStage, getStepStageName, type MachineStep } from '../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createMachineStep, createPauseOnTimeoutHandler } from '../../../engine/context/step-handler.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { startSystemdJob } from '../../debian/systemd-job.ts';
import { defineGuestJobStep, type GuestJobTargetAndState } from '../guest-tasks/guest-jobs.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { MachineUndoPlan } from '../../../engine/context/runtime.ts';
import { getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { formatSnapshotRemovalCommands, readSnapshotLeftovers, repairSnapshotLeftovers } from '../snapshot-repair/snapshot-repair.ts';
import { getTurnSnapshotName } from '../machine/snapshot-name.ts';
import { findCopyPileUp } from '../copies/retention-policy.ts';
import { CopyTracker } from '../copies/copy-tracker.ts';
import { identifySnapshots } from '../copies/own-snapshots.ts';
import { getGuestsLackingSnapshotSpace } from './snapshot-shortage.ts';
import { keepSnapshotForTpm } from './tpm-snapshot.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import { findStayingSnapshot, keepSnapshot, probeStayingSnapshot } from '../copies/keep-snapshot.ts';
import { readCopyProgress, startCopy } from '../copies/make-copy.ts';

/** Lists the guest's snapshots that were created by proxroll, in this run or an earlier one, oldest first. */
async function listProxrollSnapshots({ hostShell, guest }: GuestJobTargetAndState): Promise<readonly string[]> {
  return (await runQuery(hostShell, guestSnapshotsQuery(hostShell.host.name, guest))).filter(isProxrollSnapshot);
}

export function formatDeleteSnapshotCommand({ kind, vmid }: GuestJobTargetAndState['guest'], name: string): RichText {
  return cmd`${getGuestCliTool(kind)} delsnapshot ${vmid} ${posixQuote(name)}`;
}

const stepTraits = { attempts: 'other', usuallyS: 15, work: 'settings of the cluster' } as const;

export const takeSnapshotHandler = defineGuestJobStep(
  { ...stepTraits, deadlineKeys: ['drain'], awaited: 'the snapshot to be taken' },
  {
    // The HA state is read again instead of being taken from the cache. proxroll takes guests out of HA while it patches their node, and
    // the cached state may be from that period.
    remember: async (step, context) => {
      await assertNoSnapshotPileUp(step, context);
      const { guest } = step;
      const local = getLocalShell(context);
      const resources = context.getClusterState().ha.known ? (await readHaState(local)).resources : await runQuery(local, haResourcesQuery);
      const sid = guest === undefined ? '' : getHaServiceId(guest);
      return { managed: resources.some((resource) => resource.sid === sid && resource.requested !== 'ignored') };
    },
    run: async (step, tool, context) => void (await startCopy(step, { kind: 'snapshot', purpose: 'update', tool }, context)),
    satisfied: async (step, tool, context) => {
      const progress = await readCopyProgress(step, { kind: 'snapshot', purpose: 'update', tool }, context);
      if (progress.kind === 'absent') return { yes: false, evidence: 'the snapshot does not exist yet', again: true };
      if (progress.kind === 'working') return progress.result;
      if (progress.kind === 'made') return { yes: true, detail: progress.name };
      const log = tool.job.kind === 'failed' ? tool.job.log : '';
      if (lacksSnapshotSpace(log)) getGuestsLackingSnapshotSpace(context).add(step.machine);
      throw createSnapshotFailure(step, progress.failure.why, lacksSnapshotSupport(log));
    },
    onTimeout: createPauseOnTimeoutHandler(
      'protect.failed',
      (node, inTime) => `the snapshot of ${node} did not finish${inTime}`,
      "check the guest's task log in Proxmox VE",
    ),
  },
);

function createSnapshotFailure({ machine }: MachineStep, evidence: string, isUnsupported: boolean): PauseError {
  return new PauseError('protect.failed', {
    headline: `the snapshot of ${machine} failed, so the guest was not patched`,
    evidence,
    advice: isUnsupported
      ? 'move its disks to a storage that supports snapshots, or remove snapshot: true from the configuration'
      : "check the guest's task log in Proxmox VE",
  });
}

/**
 * Plans the removal of what a failed snapshot step has left on the guest.
 *
 * @returns `undefined` if another step has failed, or if the guest has no snapshot of this run.
 */
export async function planFailedSnapshotCleanUp(
  step: MachineStep,
  { reason }: Pick<PauseError, 'reason'>,
  context: RunContext,
): Promise<MachineUndoPlan | undefined> {
  const { id, kind, machine, guest } = step;
  if (guest === undefined || getStepKindWithoutStage(kind) !== 'snapshot' || context.state().steps.get(id)?.status !== 'in-flight')
    return undefined;
  const { hostShell } = getShellOnNodeHostingGuest(step, context);
  const names = await tryQuery(hostShell, guestSnapshotsQuery(hostShell.host.name, guest));
  if (names.known && !names.value.includes(getTurnSnapshotName(step, context))) return undefined;
  const drop = createMachineStep(
    getStepStageName(step),
    machine,
    'drop-snapshot',
    deleteSnapshotHandler,
    'removing what the failed snapshot has left',
  );
  return { steps: [{ ...drop, guest }], undone: { code: 'turn.undone', headline: 'the guest was not changed', advice: reason.advice } };
}

export const deleteSnapshotHandler = defineGuestJobStep(
  { ...stepTraits, deadlineKeys: ['rejoin'], awaited: 'the snapshot to be deleted' },
  {
    run: async (step, tool, context) => {
      const name = getTurnSnapshotName(step, context);
      const staying = await findStayingSnapshot(step, context);
      if (staying !== undefined) await keepSnapshot(staying, step);
      else if ((await listProxrollSnapshots(tool)).includes(name))
        await startSystemdJob(tool.hostShell, tool.unit, deleteSnapshotArgv(tool.guest, name));
    },
    satisfied: async (step, tool, context) => {
      const staying = await findStayingSnapshot(step, context);
      if (staying !== undefined) return probeStayingSnapshot(staying);
      const { hostShell, guest, job } = tool;
      const name = getTurnSnapshotName(step, context);
      const names = await listProxrollSnapshots(tool);
      if (!names.includes(name)) return { yes: true };
      const leftovers = await readSnapshotLeftovers(tool, name, getRollbackSnapshotName(step, context) === undefined ? 'create' : 'delete');
      const repair = await repairSnapshotLeftovers(step, tool, name, leftovers, context);
      if (repair !== undefined) return repair;
      const isOver = job.kind === 'failed' || (job.kind === 'succeeded' && leftovers.kind === 'manual');
      if (!isOver) return { yes: false, evidence: `snapshot ${name} still exists`, again: true };
      // The next run knows only a snapshot whose step has succeeded.
      const isIntact = leftovers.kind === 'none' && getRollbackSnapshotName(step, context) !== undefined;
      if (isIntact && job.kind === 'failed' && wasDeletionRefusedForNow(job.log))
        return { yes: true, detail: `${name} is left for the next run` };
      if (isIntact && job.kind === 'failed' && isSnapshotKeptForTpm(job.log)) return keepSnapshotForTpm(step, tool, names, context);
      const locked = leftovers.kind === 'repairable' && leftovers.ownLock !== undefined ? ' and keeps the guest locked' : '';
      // A leftover snapshot is only a warning, because the guest itself is fine.
      await context.record({
        type: 'warned',
        subject: step.machine,
        headline: `snapshot ${name} could not be deleted${locked}: ${job.kind === 'failed' ? job.cause : `see the guest's task log in Proxmox VE`}`,
        advice: rich`delete it on ${hostShell.host.name}: ${formatSnapshotRemovalCommands(guest, name, leftovers)}`,
      });
      return { yes: true, detail: 'the snapshot still exists' };
    },
    onTimeout: createPauseOnTimeoutHandler(
      'clean-up.failed',
      (node, inTime) => `the snapshot of ${node} was not deleted${inTime}`,
      "check the guest's task log in Proxmox VE, and raise deadlines.rejoin if its storage is only slow, as LVM is with saferemove",
    ),
  },
);

/** @throws PauseError if the guest's earlier snapshots still cannot be deleted. */
async function assertNoSnapshotPileUp(step: MachineStep, context: RunContext): Promise<void> {
  const tracker = await CopyTracker.open(step.machine, context);
  if (findCopyPileUp(tracker.list(), undefined) === undefined) return;
  await identifySnapshots(tracker, getShellOnNodeHostingGuest(step, context));
  const { why, remedy = '' } = findCopyPileUp(tracker.list(), undefined) ?? {};
  if (why === undefined) return;
  throw new PauseError('protect.failed', {
    headline: `${step.machine} got no snapshot, so it was not patched`,
    evidence: why,
    advice: remedy,
  });
}

/**
 * Returns the name of the snapshot to which this guest would be rolled back.
 */
export function getRollbackSnapshotName(step: MachineStep, context: RunContext): string | undefined {
  const taken = context.state().steps.get(getSiblingStepId(step, 'snapshot'));
  return taken?.status === 'done' ? taken.detail : context.state().guestRollback?.snapshot;
}

/**
 * Returns whether HA manages the guest. For such a guest, `qm` and `pct` only pass requests on to the HA manager, which executes them at
 * some later time.
 */
export function isGuestUnderHa(step: MachineStep, context: RunContext): boolean {
  const { guest } = step;
  const { guests } = context.getClusterState();
  const wasManaged = getStepRecoveryData(context.state(), getSiblingStepId(step, 'snapshot'))?.['managed'] === true;
  return wasManaged || (guests.known && guests.value.some(({ vmid, ha }) => vmid === guest?.vmid && ha !== undefined));
}
