/**
 * Rolls a broken guest back to its snapshot. A rollback discards everything written since the snapshot, so it must happen soon after the
 * failure.
 */
import { rollBackSnapshotArgv } from '../clients/guest-snapshots.ts';
import { isGuestFailureCausedByUpgrade } from '../../../gates/rollback/automatic-guest-rollback.ts';
import { PauseError, type PauseCode } from '../../../model/run/pause.ts';
import { getStepStageName, getStepKindWithoutStage, type MachineStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import {
  createMachineStep,
  createPauseOnTimeoutHandler,
  formatInTime,
  type MachineStepHandler,
} from '../../../engine/context/step-handler.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { saveGuestLogs } from './save-logs.ts';
import type { MachineFailure, MachineUndoPlan } from '../../../engine/context/runtime.ts';
import { buildMachineLogFileName, startSystemdJob } from '../../debian/systemd-job.ts';
import { defineGuestJobStep, locateStepGuest, readDependenciesOfRunningGuest, hasStartedDuringStep } from '../guest-tasks/guest-jobs.ts';
import { decideGuestRollback, assertRollbackAllowed, describeDiscardedWrites } from './rollback-facts.ts';
import { getRollbackSnapshotName, isGuestUnderHa } from '../snapshots/snapshot-steps.ts';
import {
  closeRefusedRollback,
  getRollbackProgress,
  readSnapshotLeftovers,
  recordUnfinishedRollback,
  recoverUnfinishedRollback,
} from '../snapshot-repair/snapshot-repair.ts';
import { findUnfinishedRollback } from '../../pve/guest-decisions/guest-state.ts';
import { requestPowerGoal, verifyPowerGoal } from '../../pve/migration/round.ts';
import { defineMachineStep } from '../machine/define-step.ts';
import { assertGuestOutsideHa } from './ha-steps.ts';
import { listObservedDamage } from './rollback-result.ts';
import { formatRunFileLocation } from '../../../model/run/run-files.ts';
import { wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { assertStoragesCanRollBack } from './rollback-readiness.ts';
import { retryAfterLockRefusal } from '../guest-tasks/guest-lock.ts';
import { packageUpgradeStepNames } from '../../../model/packages/package-manager.ts';
import type { MachineStepName } from '../../../model/plan/machine-steps.ts';
import { withRestore } from './restore-step.ts';
import { assertSavedStateCurrent } from './save-step.ts';

/** An upgrade or `update` command that fails with one of these codes has not changed anything in the guest. */
const untouchedPauseCodes: readonly PauseCode[] = ['plan.moved', 'check.blocked'];

/** These steps change the guest's software. They are listed in the order in which they run. */
const upgradeWords: readonly MachineStepName[] = [...packageUpgradeStepNames, 'update-app'];

/**
 * Plans the recovery after patching has failed in a guest that has a snapshot. The plan either rolls the guest back or only deletes the
 * snapshot.
 *
 * @returns `undefined` if the guest and its snapshot should be left as they are.
 */
export function planGuestRollback(
  step: MachineStep,
  { code, reason, isHostFault = false }: MachineFailure,
  context: RunContext,
  handlers: Readonly<
    Record<'ha-off' | 'ha-on' | 'shut-down' | 'save-state' | 'roll-back' | 'start' | 'prove' | 'drop-snapshot', MachineStepHandler>
  >,
): MachineUndoPlan | undefined {
  const { machine, guest } = step;
  if (guest === undefined || getRollbackSnapshotName(step, context) === undefined) return undefined;
  const buildStep = (stepWord: keyof typeof handlers, why: string) => ({
    ...createMachineStep(getStepStageName(step), machine, stepWord, handlers[stepWord], why),
    guest,
  });
  const drop = buildStep('drop-snapshot', 'the snapshot is no longer needed');
  const getStatus = (word: MachineStepName) => context.state().steps.get(getSiblingStepId(step, word))?.status ?? 'waiting';
  const firstStarted = upgradeWords.find((word) => getStatus(word) !== 'waiting');
  const failedWord = getStepKindWithoutStage(step.kind);
  if (upgradeWords.includes(failedWord) && (firstStarted ?? failedWord) === failedWord && untouchedPauseCodes.includes(code))
    return { steps: [drop], undone: { code: 'turn.undone', headline: 'the guest was not changed', advice: reason.advice } };
  const logFile = buildMachineLogFileName(failedWord === 'update-app' ? 'update' : 'journal', machine);
  const failure = { code, isHostFault, hasUpgradeStarted: firstStarted !== undefined, isVerified: getStatus('prove') === 'done' };
  if (!decideGuestRollback(step, context, { isCausedByUpgrade: isGuestFailureCausedByUpgrade(failure) }).allowed) return undefined;
  const isUnderHa = isGuestUnderHa(step, context);
  return {
    steps: [
      ...listRollbackSteps(
        buildStep,
        { ...buildStep('roll-back', 'the upgrade broke the guest'), damage: listObservedDamage(step, code, context) },
        isUnderHa,
      ),
      drop,
    ],
    undone: {
      code: 'turn.undone',
      headline: `the guest was rolled back to its snapshot and works again; ${describeDiscardedWrites(step, context)}`,
      advice: `see ${formatRunFileLocation(context.state(), logFile)}`,
    },
  };
}

type SurroundingStepName = 'ha-off' | 'ha-on' | 'shut-down' | 'save-state' | 'start' | 'prove';

export function listRollbackSteps(
  buildStep: (name: SurroundingStepName, why: string) => MachineStep,
  rollBack: MachineStep,
  isUnderHa: boolean,
): readonly MachineStep[] {
  return [
    ...(isUnderHa ? [buildStep('ha-off', 'the HA manager must not start the guest during the rollback')] : []),
    buildStep('shut-down', 'shutting down for the rollback'),
    buildStep('save-state', 'saving what the rollback discards'),
    rollBack,
    buildStep('start', 'starting the guest after the rollback'),
    ...(isUnderHa ? [buildStep('ha-on', 'the guest runs again')] : []),
    buildStep('prove', 'checking that all services are back'),
  ];
}

const stepTraits = {
  deadlineKeys: ['guest'],
  attempts: 'other',
  usuallyS: 15,
  work: 'waiting for healthy nodes',
  restoresNode: true,
} as const;

export const shutDownForRollbackHandler = defineMachineStep(
  { ...stepTraits, awaited: 'the guest to shut down' },
  {
    dependencies: (step, _memo, context) => readDependenciesOfRunningGuest(step, context),
    run: async (step, _memo, context) => {
      await saveGuestLogs(step, context);
      await assertGuestOutsideHa(step, context);
      assertRollbackAllowed(step, context);
      await requestPowerGoal({ goal: 'stopped-for-rollback', guest: locateStepGuest(step, context) }, context);
    },
    probe: (step, _memo, context) => verifyPowerGoal({ goal: 'stopped-for-rollback', guest: locateStepGuest(step, context) }, context),
    onTimeout: createPauseOnTimeoutHandler('rejoin.deadline', (node) => `${node} did not shut down`, 'check its console'),
  },
);

const rollBackToSnapshotHandler = defineGuestJobStep(
  { ...stepTraits, awaited: 'the rollback to finish' },
  {
    run: async (step, tool, context) => {
      const { hostShell, unit, guest, job } = tool;
      const name = getRollbackSnapshotName(step, context) ?? '';
      const hasBegun = findUnfinishedRollback(context.state(), guest.vmid) !== undefined;
      if (hasBegun && job.kind === 'succeeded') getRollbackProgress(context).set(step.id, 'succeeded');
      // The probe of a resumed step may have started a repair, which the next probe follows up.
      if (job.kind === 'working' || (hasBegun && job.kind !== 'absent')) return;
      // It may also be waiting to start one. Until then, the lock of the first attempt would refuse another.
      if (hasBegun && (await readSnapshotLeftovers(tool, name, 'rollback')).kind !== 'none') return;
      await assertGuestOutsideHa(step, context);
      assertRollbackAllowed(step, context);
      // The shutdown may have taken minutes. After a refusal the guest is started again.
      await wrapQueryErrorAsStepNotStarted(assertStoragesCanRollBack(step, context));
      await wrapQueryErrorAsStepNotStarted(assertSavedStateCurrent(step, context));
      // The guest is recorded as stopped by this run even if it is still running, because the rollback will stop it.
      await recordUnfinishedRollback(step, name, context);
      if (!hasBegun) getRollbackProgress(context).set(step.id, 'first-attempt');
      await startSystemdJob(hostShell, unit, rollBackSnapshotArgv(guest, name));
    },
    onRefused: closeRefusedRollback,
    satisfied: async (step, tool, context) => {
      const name = getRollbackSnapshotName(step, context) ?? '';
      if (tool.job.kind === 'succeeded' || getRollbackProgress(context).get(step.id) === 'succeeded') {
        await recordUnfinishedRollback(step, undefined, context);
        return { yes: true, detail: name };
      }
      // A second rollback would discard what the guest has written since it started. If the first rollback never happened, the verification
      // step will find the guest still broken.
      if (tool.job.kind !== 'failed' && (await hasStartedDuringStep(step, context))) {
        await recordUnfinishedRollback(step, undefined, context);
        return { yes: true, detail: 'the guest has already been started again' };
      }
      return (
        (await recoverUnfinishedRollback(step, tool, name, context, assertSavedStateCurrent)) ?? {
          yes: false,
          evidence: 'the rollback has not started',
          again: true,
        }
      );
    },
    onTimeout: ({ machine }, evidence, advice = "check the guest's task log in Proxmox VE", limit) => ({
      code: 'rejoin.deadline',
      reason: { headline: `the rollback of ${machine} did not finish${formatInTime(limit)}`, evidence, advice },
    }),
  },
);

export const rollBackGuestHandler = withRestore(rollBackToSnapshotHandler);

export const startAfterRollbackHandler = defineMachineStep(
  { ...stepTraits, awaited: 'the guest to start' },
  {
    dependencies: (step, _memo, context) => readDependenciesOfRunningGuest(step, context),
    run: (step, _memo, context) => requestPowerGoal({ goal: 'running', guest: locateStepGuest(step, context) }, context),
    probe: (step, _memo, context) =>
      verifyPowerGoal(
        { goal: 'running', guest: locateStepGuest(step, context) },
        context,
        async ({ job }) =>
          (await retryAfterLockRefusal(step, job, context)) ??
          new PauseError('rejoin.deadline', {
            headline: `${step.machine} failed to start`,
            evidence: job.cause,
            advice: "check the guest's task log in Proxmox VE",
          }),
      ),
    onTimeout: createPauseOnTimeoutHandler('rejoin.deadline', (node, inTime) => `${node} did not start${inTime}`, 'check its console'),
  },
);
