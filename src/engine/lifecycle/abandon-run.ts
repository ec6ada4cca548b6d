/** Ends a run that was cancelled or refused. */
import { runQuery } from '../../clients/core/query.ts';
import { resetFailedUnit, proxrollUnitsQuery, stopUnit, unitStateQuery } from '../../clients/linux/systemd.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatUnrevertedChange } from '../../model/run/temporary-change.ts';
import { runHooksAfterRun } from '../hooks/whole-run-hooks.ts';
import { finishCancelledTurns } from '../machines/cancelled-turns.ts';
import { getHostShell, type RunContext } from '../run-context.ts';
import { endAllDisruptions } from '../safety/disruptions.ts';
import { catchTransientError } from '../steps/transient-errors.ts';
import {
  clearControlRequest,
  sendControlRequest,
  sendRefusal,
  readPauseOrCancelRequestUser,
  readRefusalReason,
} from './control-requests.ts';
import { checkHealthAfterCancellation } from '../safety/final-health-check.ts';
import { executeRevertSteps } from './revert-changes.ts';
import { listUnfinishedMachines } from './unfinished-work.ts';
import { listChangesToHandOver } from './rollback-handover.ts';
import type { Step } from '../../model/plan/step.ts';
import { recordPartialResult } from '../steps/partial-result.ts';

/**
 * Reverts as many temporary changes as possible and ends the run. The last journal entry lists the changes that are still in place.
 *
 * @param refusal - The reason why the run was not allowed to start. It is omitted if a user cancelled the run.
 * @throws ProcessStoppedError if this process is stopped first. The next process then reverts the rest.
 */
export async function revertAndAbandonRun(context: RunContext, refusal?: string): Promise<void> {
  const { store } = context.runtime.ports;
  const by = await readPauseOrCancelRequestUser(store);
  const refused = refusal ?? (await readRefusalReason(store));
  await (refused === undefined ? sendControlRequest(store, 'cancel', by) : sendRefusal(store, refused));
  const revertChanges = async (): Promise<void> => {
    // The HA manager brings its guests home once the maintenance ends, and nothing would then show that they were away.
    await context.runtime.stages.nodes.recordHaActivity(context);
    await executeRevertSteps(planFinalRevertSteps(context), context, true);
    await context.runtime.stages.nodes.recordHaActivity(context, true);
  };
  await finishCancelledTurns(revertChanges, context);
  for (const { step } of [...context.state().steps.values()]) await recordPartialResult(step, context);
  // A rollback that takes the run over is about to repair the damage.
  const damaged = context.runtime.replacedBy === undefined ? await checkHealthAfterCancellation(context) : [];
  const unfinished = [
    ...(await listUnfinishedMachines(context)),
    ...damaged.map(({ subject, problem }) => ({ node: subject, left: [problem] })),
  ];
  await endAllDisruptions(context, 'cancelled');
  await runHooksAfterRun(refused === undefined ? 'cancelled' : 'failed', context);
  const [kernels] = await Promise.all([context.runtime.stages.nodes.listFinalKernelProblems(context), removeFinishedUnits(context)]);
  const unhealthy = [...damaged, ...kernels];
  for (const { subject, problem } of unhealthy) await context.record({ type: 'warned', subject, headline: problem, advice: '' });
  await context.record({
    type: 'run.abandoned',
    outstanding: context.state().temporaryChanges.map(formatUnrevertedChange),
    ...(unfinished.length === 0 ? {} : { unfinished }),
    ...(unhealthy.length === 0 ? {} : { unhealthy }),
    ...omitUndefined({ by, refused, handedOver: context.runtime.replacedBy?.node }),
  });
  await clearControlRequest(store);
}

function planFinalRevertSteps({ runtime: { stages, replacedBy }, state }: RunContext): readonly Step[] {
  if (replacedBy === undefined) return stages.nodes.planRevertSteps(state().temporaryChanges);
  const handedOver = listChangesToHandOver(state(), replacedBy);
  const changes = state().temporaryChanges.filter((change) => !handedOver.includes(change));
  const vmids = changes.flatMap((change) => ('vmid' in change ? [change.vmid] : []));
  return stages.nodes.planRevertSteps(changes).map((step) => (step.kind === 'return' ? { ...step, vmids } : step));
}

/** Removes this run's finished transient systemd units, which would block the next run. Units that are still running are kept. */
async function removeFinishedUnits(context: RunContext): Promise<void> {
  const { run } = context.state();
  for (const { name: node } of context.getClusterState().nodes.filter((candidate) => candidate.host.answered)) {
    const remove = () => catchTransientError(() => removeFinishedUnitsOf(node, context));
    // One failed command is not worth a blocked timer, but a node that is down must not delay the cancellation for long.
    const error = (await remove()) && (await remove());
    if (error !== undefined)
      await context.record({
        type: 'warned',
        subject: node,
        headline: `temporary systemd units that this run started may still be running on ${node}: ${error.message}`,
        advice: `on ${node}: systemctl stop 'proxroll-*${run}*'`,
      });
  }
}

async function removeFinishedUnitsOf(node: string, context: RunContext): Promise<void> {
  const shell = getHostShell(context, node);
  for (const unit of (await runQuery(shell, proxrollUnitsQuery)).filter((name) => name.includes(context.state().run))) {
    const { kind } = await runQuery(shell, unitStateQuery(unit));
    if (kind === 'succeeded') await stopUnit(shell, unit);
    if (kind === 'failed') await resetFailedUnit(shell, unit);
  }
}
