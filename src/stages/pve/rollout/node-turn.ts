/** Patches one node: reads its state again, drains it, upgrades it, and reboots it if the upgrade requires that. */
import { bootIdQuery } from '../../../clients/linux/host.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { buildNodeStepId } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { mayBeMissingQuorumVotes, waitForNodeChecksToPass } from '../steps/wait-for-checks.ts';
import { isLastBeforeRepair, waitUntilRepairMayContinue } from './rollback-turn.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { drainAgainBeforeUpgrade, restoreHaMaintenanceForDrain } from './drain-again.ts';
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import { admitResumedSteps } from './admit-turn.ts';
import { withdrawInheritedHaMaintenanceRequest } from '../steps/ha/ha-maintenance.ts';
import { recordGuestsForcedOff } from '../steps/return/return-guests.ts';
import { undoDrain, undoRebootPreparation } from './failures/limit-turn.ts';
import { findNodeLimit } from '../../../model/run/node-limit.ts';
import { readTurn } from '../../../engine/turns/turn-state.ts';
import { planRebootWave, planUpgradeWave } from './plan-turn.ts';
import { rebootAndVerify } from './finish-turn.ts';
import { startWorkloadsInGuests } from '../../../engine/health/start-workloads.ts';

/**
 * Continues a node's turn from its phase in the journal.
 *
 * @param afterPause Whether the run is resuming after a pause, which has reverted temporary changes.
 * @throws PauseError
 */
export async function patchSingleNode(node: string, context: RunContext, afterPause: boolean): Promise<void> {
  const turn = readTurn(context.state(), node);
  if (turn.phase === 'ended') return;
  if (afterPause) await recordGuestsForcedOff(node, context);
  switch (turn.phase) {
    case 'unplanned':
    case 'planned':
      // The checks behind an unused plan may be hours old.
      return beginTurn(node, context, afterPause);
    case 'preparing':
      return afterPause ? beginTurn(node, context, afterPause) : resumeTurn(node, turn.wave, context, afterPause);
    case 'upgrading':
      return resumeTurn(node, turn.wave, context, afterPause);
    case 'finishing':
      // Both waves use the same ids for a drain, so the first one continues it, unless a limit has called it off.
      return findNodeLimit(context.state(), node) === undefined
        ? resumeTurn(node, turn.wave, context, afterPause)
        : rebootAndVerify(node, turn.wave, context, afterPause);
    case 'drain-given-up':
      await undoDrain(node, context);
      return beginTurn(node, context, afterPause);
    case 'reboot-given-up':
      await undoRebootPreparation(node, context);
      await planRebootWave(node, turn.wave, context);
      return rebootAndVerify(node, turn.wave, context, afterPause);
    case 'stopped':
    case 'undoing':
      throw new Error(`${node} cannot be patched in the phase ${turn.phase}`);
  }
}

async function beginTurn(node: string, context: RunContext, afterPause: boolean): Promise<void> {
  const wave = await planUpgradeWave(node, context);
  if (wave === undefined) return;
  await drainAndUpgrade(node, wave, context, afterPause);
  await rebootAndVerify(node, wave, context, afterPause);
}

async function resumeTurn(node: string, wave: PlannedStepGroup, context: RunContext, afterPause: boolean): Promise<void> {
  if (afterPause) await admitResumedSteps(node, wave, context);
  if (context.state().steps.get(buildNodeStepId(node, 'maintenance-on'))?.status === 'in-flight')
    await withdrawInheritedHaMaintenanceRequest(node, context);
  await restoreHaMaintenanceForDrain(node, context);
  await drainAgainBeforeUpgrade(node, wave, context, afterPause);
  await drainAndUpgrade(node, wave, context, afterPause);
  await rebootAndVerify(node, wave, context, afterPause);
}

async function drainAndUpgrade(node: string, wave: PlannedStepGroup, context: RunContext, afterPause: boolean): Promise<void> {
  const drainAgain = () => drainAgainBeforeUpgrade(node, wave, context, afterPause);
  const ensureStillDrained = async () => {
    // The node is only drained again if it has not rebooted in the meantime. The upgrade step detects and reports an unexpected reboot
    // itself.
    if ((await runQuery(getHostShell(context, node), bootIdQuery)) === context.getLastBootId(node)) await drainAgain();
  };
  for (const step of wave.steps) {
    const begins = step.kind === 'upgrade' && context.state().steps.get(step.id)?.status === 'waiting';
    // Guests may have been started on the node while we waited.
    if (begins && (await waitIfVotesAreMissing(node, context))) await drainAgain();
    await executeStep(step, context, step.kind === 'upgrade' ? ensureStillDrained : undefined);
    if (step.kind === 'drain') await startWorkloadsInGuests(context);
    if (isLastBeforeRepair(step, wave, context)) await waitUntilRepairMayContinue(node, context);
  }
}

/**
 * Checks whether another node has gone down since the turn began. A cheap local query counts the quorum votes, and the full checks only
 * run if a vote is missing.
 *
 * @returns Whether the full checks had to run.
 * @throws PauseError
 */
async function waitIfVotesAreMissing(node: string, context: RunContext): Promise<boolean> {
  if (!(await mayBeMissingQuorumVotes(context))) return false;
  await waitForNodeChecksToPass(node, context);
  return true;
}
