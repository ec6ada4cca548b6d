/** Rolls a broken guest back to its snapshot. That discards everything written since the snapshot, so it has to happen promptly. */
import { failedBeforeReachingGuest } from '../../../clients/proxmox/guests/qm-pct.ts';
import { rollBackSnapshotArgv } from '../clients/guest-snapshots.ts';
import { journalWarningsQuery } from '../../../clients/linux/os-facts.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { isCausedByUpgrade } from '../../../gates/rollback.ts';
import { getTemporaryChangeId } from '../../../model/run/temporary-change.ts';
import type { PauseError, PauseCode } from '../../../model/run/pause.ts';
import { getStepStageName, getShortStepKind, type MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, getStepElapsedMs, type RunContext } from '../../../engine/run-context.ts';
import { createMachineStep, pauseOnTimeout, type MachineStepHandler } from '../../../engine/steps/step-handler.ts';
import { getSiblingStepId } from '../../../engine/steps/step-ids.ts';
import { saveRunFile } from '../../../engine/journal/stored-runs.ts';
import type { UndoPlan } from '../../../engine/runtime.ts';
import { buildMachineLogFileName, startSystemdJob } from '../../debian/systemd-job.ts';
import {
  repairInterruptedSnapshot,
  defineGuestJobStep,
  assertGuestJobNotFailed,
  isGuestStopped,
  requestGuestShutdown,
  requestGuestStart,
  readGuestUptimeS,
  type GuestJobOnNode,
} from '../steps/guest-jobs.ts';
import { buildGuestStoppedChange } from '../steps/restart.ts';
import { consultRollbackGate, assertRollbackAllowed } from './rollback-facts.ts';
import { getTurnSnapshotName } from './snapshot-steps.ts';

/** An upgrade that fails with one of these codes has not changed anything in the guest. */
const untouchedPauseCodes: readonly PauseCode[] = ['plan.moved', 'check.blocked'];

const upgradeWords: readonly string[] = ['upgrade', 'dnf-upgrade', 'apk-upgrade'];

/**
 * Plans what follows the failure of a guest with a snapshot.
 *
 * @returns `undefined` if the guest and its snapshot stay as they are.
 */
export function planGuestRollback(
  step: MachineStep,
  { code, reason }: Pick<PauseError, 'code' | 'reason'>,
  context: RunContext,
  handlers: Readonly<Record<'shut-down' | 'roll-back' | 'start' | 'prove' | 'drop-snapshot', MachineStepHandler>>,
): UndoPlan | undefined {
  const { node, guest } = step;
  if (guest === undefined || getTurnSnapshotName(step, context) === undefined) return undefined;
  const buildStep = (stepWord: keyof typeof handlers, why: string) => ({
    ...createMachineStep(getStepStageName(step), node, stepWord, handlers[stepWord], why),
    guest,
  });
  const drop = buildStep('drop-snapshot', 'it is not needed any more');
  if (upgradeWords.includes(getShortStepKind(step.kind)) && untouchedPauseCodes.includes(code))
    return { steps: [drop], undone: `nothing was changed in it; next: ${reason.next}` };
  const getStatus = (word: string) => context.state().steps.get(getSiblingStepId(step, word))?.status ?? 'waiting';
  const hasUpgradeStarted = upgradeWords.some((word) => getStatus(word) !== 'waiting');
  const failure = { code, hasUpgradeStarted, isVerified: getStatus('prove') === 'done' };
  if (!consultRollbackGate(step, context, { isCausedByUpgrade: isCausedByUpgrade(failure) }).allowed) return undefined;
  return {
    steps: [
      buildStep('shut-down', 'it goes back to its snapshot'),
      buildStep('roll-back', 'it does not run as before'),
      buildStep('start', 'it ran before'),
      buildStep('prove', 'checking that everything runs as before'),
      drop,
    ],
    undone: `it is back at its snapshot from before, and runs as it did then; next: see ${buildMachineLogFileName('journal', node)} in the run's folder`,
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
  await saveRunFile(context.runtime.ports.store, context.state().run, buildMachineLogFileName('journal', node), text);
}

export const shutDownForRollbackHandler = defineGuestJobStep(
  { ...stepTraits, awaited: 'its shutdown' },
  {
    run: async (step, { hostShell, guest, unit }, context) => {
      await saveGuestJournal(step, context);
      assertRollbackAllowed(step, context);
      // The temporary change is recorded first, so that an interrupted run still knows that it stopped the guest.
      await context.record({ type: 'loan.taken', loan: buildGuestStoppedChange(step, hostShell.host.name) });
      if (!(await isGuestStopped(hostShell, guest))) await requestGuestShutdown(hostShell, unit, guest);
    },
    satisfied: async (_step, { hostShell, guest, job }) => {
      if (await isGuestStopped(hostShell, guest)) return { yes: true };
      // The request never reached the guest, for example because a backup holds its lock, so it is retried.
      if (job.kind === 'failed' && failedBeforeReachingGuest(job.log)) return { yes: false, seen: job.cause, again: true, afterMs: 60_000 };
      // A guest with a hung kernel cannot shut down. That is acceptable, because the rollback stops it and discards its state anyway.
      if (job.kind === 'failed') return { yes: true, detail: `it does not: ${job.cause}` };
      return { yes: false, seen: 'it runs', again: true };
    },
    onTimeout: pauseOnTimeout('rejoin.deadline', (node) => `${node} does not shut down`, 'look at its console'),
  },
);

/** Detects that the node lost power after the rollback was requested and then started the guest at boot. */
async function hasStartedSince(step: MachineStep, { hostShell, guest }: GuestJobOnNode, context: RunContext): Promise<boolean> {
  const upS = await readGuestUptimeS(hostShell, guest);
  return upS !== undefined && upS * 1000 < getStepElapsedMs(step, context);
}

export const rollBackGuestHandler = defineGuestJobStep(
  { ...stepTraits, awaited: 'its disks to be as before' },
  {
    run: async (step, { hostShell, unit, guest }, context) => {
      assertRollbackAllowed(step, context);
      // The guest may still be running, in which case the rollback stops it.
      const change = buildGuestStoppedChange(step, hostShell.host.name);
      if (!context.state().loans.some((other) => getTemporaryChangeId(other) === getTemporaryChangeId(change)))
        await context.record({ type: 'loan.taken', loan: change });
      await startSystemdJob(hostShell, unit, rollBackSnapshotArgv(guest, getTurnSnapshotName(step, context) ?? ''));
    },
    satisfied: async (step, tool, context) => {
      assertGuestJobNotFailed(tool, 'rejoin.deadline', {
        what: `${step.node} could not be taken back to its snapshot`,
        next: 'see its tasks in Proxmox VE',
      });
      const name = getTurnSnapshotName(step, context) ?? '';
      if (tool.job.kind === 'succeeded') return { yes: true, detail: name };
      // A second rollback would discard what the guest has written since it started. If the first one never happened, the verification
      // notices.
      if (await hasStartedSince(step, tool, context)) return { yes: true, detail: 'it has started since' };
      return (
        (await repairInterruptedSnapshot(step, tool, name, 'roll-back', context)) ?? { yes: false, seen: 'it has not begun', again: true }
      );
    },
    onTimeout: pauseOnTimeout('rejoin.deadline', (node) => `${node} was not back at its snapshot in time`, 'see its tasks in Proxmox VE'),
  },
);

export const startAfterRollbackHandler = defineGuestJobStep(
  { ...stepTraits, awaited: 'its start' },
  {
    run: async (_step, { hostShell, guest, unit }) => {
      if (await isGuestStopped(hostShell, guest)) await requestGuestStart(hostShell, unit, guest);
    },
    satisfied: async (step, tool, context) => {
      const { hostShell, guest } = tool;
      assertGuestJobNotFailed(tool, 'rejoin.deadline', { what: `${step.node} does not start`, next: 'see its tasks in Proxmox VE' });
      if (await isGuestStopped(hostShell, guest)) return { yes: false, seen: 'it is down', again: true };
      await context.record({ type: 'loan.returned', loan: buildGuestStoppedChange(step, hostShell.host.name) });
      return { yes: true, detail: `on ${hostShell.host.name}` };
    },
    onTimeout: pauseOnTimeout('rejoin.deadline', (node) => `${node} has not started`, 'look at its console'),
  },
);
