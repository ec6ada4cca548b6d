/**
 * Rolls a broken guest back to its snapshot. A rollback discards everything written since the snapshot, so it must happen soon after the
 * failure.
 */
import { didCommandFailBeforeTouchingGuest } from '../../../clients/proxmox/guests/qm-pct.ts';
import { rollBackSnapshotArgv } from '../clients/guest-snapshots.ts';
import { journalWarningsQuery } from '../../../clients/linux/os-facts.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { isGuestFailureCausedByUpgrade } from '../../../gates/rollback.ts';
import { getTemporaryChangeId } from '../../../model/run/temporary-change.ts';
import type { PauseError, PauseCode } from '../../../model/run/pause.ts';
import { getStepStageName, getStepKindWithoutStage, type MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, getStepElapsedMs, type RunContext } from '../../../engine/run-context.ts';
import { createMachineStep, createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/steps/step-handler.ts';
import { getSiblingStepId } from '../../../engine/steps/step-ids.ts';
import { writeFileToRunDirectory } from '../../../engine/journal/stored-runs.ts';
import type { MachineUndoPlan } from '../../../engine/runtime.ts';
import { buildMachineLogFileName, startSystemdJob } from '../../debian/systemd-job.ts';
import {
  defineGuestJobStep,
  assertGuestJobNotFailed,
  isGuestStopped,
  requestGuestShutdown,
  requestGuestStart,
  readGuestUptimeS,
  type GuestJobTargetAndState,
} from '../steps/guest-jobs.ts';
import { buildStoppedGuestJournalEntry } from '../steps/restart.ts';
import { decideGuestRollback, assertRollbackAllowed } from './rollback-facts.ts';
import { getRollbackSnapshotName } from './snapshot-steps.ts';
import { recoverUnfinishedRollback } from './snapshot-repair.ts';

/** An upgrade or `update` command that fails with one of these codes has not changed anything in the guest. */
const untouchedPauseCodes: readonly PauseCode[] = ['plan.moved', 'check.blocked'];

/** These steps change the guest's software. They are listed in the order in which they run. */
const upgradeWords: readonly string[] = ['upgrade', 'dnf-upgrade', 'apk-upgrade', 'update-app'];

/**
 * Plans the recovery after patching has failed in a guest that has a snapshot. The plan either rolls the guest back or only deletes the
 * snapshot.
 *
 * @returns `undefined` if the guest and its snapshot should be left as they are.
 */
export function planGuestRollback(
  step: MachineStep,
  { code, reason }: Pick<PauseError, 'code' | 'reason'>,
  context: RunContext,
  handlers: Readonly<Record<'shut-down' | 'roll-back' | 'start' | 'prove' | 'drop-snapshot', MachineStepHandler>>,
): MachineUndoPlan | undefined {
  const { node, guest } = step;
  if (guest === undefined || getRollbackSnapshotName(step, context) === undefined) return undefined;
  const buildStep = (stepWord: keyof typeof handlers, why: string) => ({
    ...createMachineStep(getStepStageName(step), node, stepWord, handlers[stepWord], why),
    guest,
  });
  const drop = buildStep('drop-snapshot', 'the snapshot is no longer needed');
  const getStatus = (word: string) => context.state().steps.get(getSiblingStepId(step, word))?.status ?? 'waiting';
  const firstStarted = upgradeWords.find((word) => getStatus(word) !== 'waiting');
  const failedWord = getStepKindWithoutStage(step.kind);
  if (upgradeWords.includes(failedWord) && (firstStarted ?? failedWord) === failedWord && untouchedPauseCodes.includes(code))
    return { steps: [drop], undone: `the guest was not changed; next: ${reason.next}` };
  const logFile = buildMachineLogFileName(failedWord === 'update-app' ? 'update' : 'journal', node);
  const failure = { code, hasUpgradeStarted: firstStarted !== undefined, isVerified: getStatus('prove') === 'done' };
  if (!decideGuestRollback(step, context, { isCausedByUpgrade: isGuestFailureCausedByUpgrade(failure) }).allowed) return undefined;
  return {
    steps: [
      buildStep('shut-down', 'shutting down for the rollback'),
      buildStep('roll-back', 'the upgrade broke the guest'),
      buildStep('start', 'starting the guest after the rollback'),
      buildStep('prove', 'checking that all services are back'),
      drop,
    ],
    undone: `the guest was rolled back to its snapshot and works again; next: see ${logFile} in the run's folder`,
  };
}

const stepTraits = {
  deadlineKeys: ['guest'],
  attempts: 'other',
  usuallyS: 15,
  work: 'waiting for healthy nodes',
  restoresNode: true,
} as const;

/** The rollback discards the guest's system log, so a copy is saved first. */
async function saveGuestJournal({ node }: MachineStep, context: RunContext): Promise<void> {
  const journal = await tryQuery(getHostShell(context, node), journalWarningsQuery);
  const text = journal.known ? journal.value : `${journal.why}\n`;
  await writeFileToRunDirectory(context.runtime.ports.store, context.state().run, buildMachineLogFileName('journal', node), text);
}

export const shutDownForRollbackHandler = defineGuestJobStep(
  { ...stepTraits, awaited: 'the guest to shut down' },
  {
    run: async (step, { hostShell, guest, unit }, context) => {
      await saveGuestJournal(step, context);
      assertRollbackAllowed(step, context);
      // The shutdown is written to the journal first, so that a run that is interrupted here still knows that it stopped the guest.
      await context.record({ type: 'loan.taken', loan: buildStoppedGuestJournalEntry(step, hostShell.host.name) });
      if (!(await isGuestStopped(hostShell, guest))) await requestGuestShutdown(hostShell, unit, guest);
    },
    satisfied: async (step, { hostShell, guest, job }, context) => {
      if (await isGuestStopped(hostShell, guest)) return { yes: true };
      // The shutdown is retried if the request never reached the guest, for example because a backup had locked the guest.
      if (job.kind === 'failed' && didCommandFailBeforeTouchingGuest(job.log))
        return { yes: false, seen: job.cause, again: true, afterMs: 60_000 };
      if (job.kind !== 'failed') return { yes: false, seen: 'the guest is still running', again: true };
      // The guest may still stop, and must then be started even if the rollback is refused. The request is dated again, because it would
      // look too old to matter if the clock has jumped forward in the meantime.
      await context.record({ type: 'loan.taken', loan: buildStoppedGuestJournalEntry(step, hostShell.host.name) });
      // A guest with a hung kernel cannot shut down. That is acceptable, because the rollback stops it and discards its state anyway.
      return { yes: true, detail: `the shutdown failed: ${job.cause}` };
    },
    onTimeout: createPauseOnTimeoutHandler('rejoin.deadline', (node) => `${node} did not shut down`, 'check its console'),
  },
);

/**
 * Returns whether the guest has been started since this step began. This can happen if the guest's node loses power and then starts the
 * guest automatically at boot.
 */
async function hasStartedSince(step: MachineStep, { hostShell, guest }: GuestJobTargetAndState, context: RunContext): Promise<boolean> {
  const upS = await readGuestUptimeS(hostShell, guest);
  return upS !== undefined && upS * 1000 < getStepElapsedMs(step, context);
}

export const rollBackGuestHandler = defineGuestJobStep(
  { ...stepTraits, awaited: 'the rollback to finish' },
  {
    run: async (step, { hostShell, unit, guest }, context) => {
      assertRollbackAllowed(step, context);
      // The guest is recorded as stopped by this run even if it is still running, because the rollback will stop it.
      const change = buildStoppedGuestJournalEntry(step, hostShell.host.name);
      if (!context.state().loans.some((other) => getTemporaryChangeId(other) === getTemporaryChangeId(change)))
        await context.record({ type: 'loan.taken', loan: change });
      await startSystemdJob(hostShell, unit, rollBackSnapshotArgv(guest, getRollbackSnapshotName(step, context) ?? ''));
    },
    satisfied: async (step, tool, context) => {
      const name = getRollbackSnapshotName(step, context) ?? '';
      if (tool.job.kind === 'succeeded') return { yes: true, detail: name };
      // A second rollback would discard what the guest has written since it started. If the first rollback never happened, the verification
      // step will find the guest still broken.
      if (tool.job.kind !== 'failed' && (await hasStartedSince(step, tool, context)))
        return { yes: true, detail: 'the guest has already been started again' };
      return (
        (await recoverUnfinishedRollback(step, tool, name, context)) ?? {
          yes: false,
          seen: 'the rollback has not started',
          again: true,
        }
      );
    },
    onTimeout: createPauseOnTimeoutHandler(
      'rejoin.deadline',
      (node) => `the rollback of ${node} did not finish in time`,
      "check the guest's task log in Proxmox VE",
    ),
  },
);

export const startAfterRollbackHandler = defineGuestJobStep(
  { ...stepTraits, awaited: 'the guest to start' },
  {
    run: async (_step, { hostShell, guest, unit }) => {
      if (await isGuestStopped(hostShell, guest)) await requestGuestStart(hostShell, unit, guest);
    },
    satisfied: async (step, tool, context) => {
      const { hostShell, guest } = tool;
      assertGuestJobNotFailed(tool, 'rejoin.deadline', {
        what: `${step.node} failed to start`,
        next: "check the guest's task log in Proxmox VE",
      });
      if (await isGuestStopped(hostShell, guest)) return { yes: false, seen: 'the guest is stopped', again: true };
      await context.record({ type: 'loan.returned', loan: buildStoppedGuestJournalEntry(step, hostShell.host.name) });
      return { yes: true, detail: `on ${hostShell.host.name}` };
    },
    onTimeout: createPauseOnTimeoutHandler('rejoin.deadline', (node) => `${node} did not start in time`, 'check its console'),
  },
);
