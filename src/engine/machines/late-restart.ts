/**
 * Handles machines whose need for a restart only becomes known after the upgrade, for example because a package script requests a reboot
 * or a process keeps the old code of an update.
 *
 * A plan has a `restart` step if the restart is certain. Otherwise it has a `lateRestart`, which its `restartCauses` announce as possible.
 * A restart that was not announced is left as remaining work.
 */
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import { restartsGuestsForFixes } from '../../config/fix-restarts.ts';
import type { MachineSettings } from '../../config/guest-patching.ts';
import { getMachineSettings, withCurrentGuest } from '../../config/machine-settings.ts';
import { admitLateRestart } from '../../gates/approval/plan-revision.ts';
import type { MachinePlan, SkipReason } from '../../model/plan/plan.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import {
  describeDeferral,
  formatManualRestartAdvice,
  formatStageRestartCommand,
  type RestartNeed,
} from '../../model/restart-facts/restart-need.ts';
import { getAdmittedPlan } from '../approval/admit-revision.ts';
import type { RunContext } from '../context/run-context.ts';
import { runOrReturnSkipReason } from '../errors/failures.ts';
import { getPlannedMachine } from '../context/planned-settings.ts';
import { getStepStatus, isRestartStep } from '../turns/turn-progress.ts';
import { getMachinePatchSteps, wasMachineReplannedAfterUpgrade } from '../turns/turn-steps.ts';
import type { MachinePatchStage } from '../context/runtime.ts';
import type { Cause } from '../../model/run/cause.ts';
import { buildWaveName } from '../journal/turn-waves.ts';
import { cmd, type RichText } from '../../model/text/rich-text.ts';
import { findRestartObstacle } from '../../model/restart-facts/restart-risks.ts';
import { passRestartGate, readRestartRisks } from './restart-gate.ts';

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    /** The answer of each upgraded machine that its turn does not restart. */
    remainingRestartNeeds?: Map<string, RestartNeed>;
  }
}

/**
 * Adds a restart step to the machine's remaining steps if the upgrade requires a restart and proxroll is allowed to perform it. Removes a
 * planned one that is no longer allowed.
 */
export async function planRestartAfterUpgrade(machinePlan: MachinePlan, stage: MachinePatchStage, context: RunContext): Promise<void> {
  const { machine, lateRestart } = machinePlan;
  const state = context.state();
  const { rest } = getMachinePatchSteps(machine, state);
  const isForbidden = isRestartForbidden(machinePlan, context);
  if (rest.some((step) => isRestartStep(step) && getStepStatus(step, state) === 'waiting')) {
    // A pause may have made the answers stale.
    if (
      isForbidden ||
      !isRestartAdmitted(machine, context) ||
      (await isPlannedRestartDeferred(machinePlan, stage, context)) ||
      !(await passRestartGate(machinePlan, stage, context))
    )
      await context.record({
        type: 'steps.planned',
        wave: buildWaveName('after', machine),
        steps: rest.filter((step) => !isRestartStep(step)),
      });
    return;
  }
  const hasRestBegun = rest.some(({ id }) => state.steps.get(id)?.status !== 'waiting');
  if (isForbidden || lateRestart === undefined || wasMachineReplannedAfterUpgrade(machine, state) || hasRestBegun) return;
  const need = await readNeed(machinePlan, stage, context);
  // A failed query is ignored here. The verification step handles an unreachable machine, and the query is repeated after that step.
  if ('why' in need) return;
  const { reasons, isDeferred } = need;
  if (reasons.length === 0 || isDeferred) (context.perRun.remainingRestartNeeds ??= new Map()).set(machine, need);
  else if (isRestartAdmitted(machine, context) && (await passRestartGate(machinePlan, stage, context)))
    await context.record({
      type: 'steps.planned',
      wave: buildWaveName('after', machine),
      steps: [{ ...lateRestart, why: reasons.join('; ') }, ...rest],
    });
}

/** `restart_for_fixes` may have changed during a pause. */
async function isPlannedRestartDeferred(machinePlan: MachinePlan, stage: MachinePatchStage, context: RunContext): Promise<boolean> {
  if (restartsGuestsForFixes(context.runtime.config) || getRebootSetting(machinePlan, context) === 'always') return false;
  const need = await readNeed(machinePlan, stage, context);
  return !('why' in need) && need.isDeferred;
}

/** A refusal does not pause the run, because the machine is in service and must still be verified while it can be rolled back. */
function isRestartAdmitted(machine: string, context: RunContext): boolean {
  return admitLateRestart(machine, getAdmittedPlan(context));
}

/** Returns a note for the user if a machine that was patched without a restart needs one, or if that cannot be determined. */
export async function listPendingRestartNotes(
  machinePlan: MachinePlan,
  stage: MachinePatchStage,
  context: RunContext,
): Promise<readonly Cause[]> {
  return readRestartNotes(await readNeed(machinePlan, stage, context), machinePlan, stage, context);
}

/** Like `listPendingRestartNotes`, for a machine that has completed its turn. */
export async function listRestartNotesOfTurn(
  machinePlan: MachinePlan,
  stage: MachinePatchStage,
  context: RunContext,
): Promise<readonly Cause[]> {
  return readRestartNotes(await readRemainingNeed(machinePlan, stage, context), machinePlan, stage, context);
}

/** Returns true if an upgraded machine ends its turn with old code, or if that is unknown. */
export async function isRestartLeft(machinePlan: MachinePlan, stage: MachinePatchStage, context: RunContext): Promise<boolean> {
  const need = await readRemainingNeed(machinePlan, stage, context);
  return 'why' in need || need.reasons.length > 0;
}

/** The machine is asked once, so that the fate of its snapshot and the result of its turn agree. */
async function readRemainingNeed(
  machinePlan: MachinePlan,
  stage: MachinePatchStage,
  context: RunContext,
): Promise<RestartNeed | SkipReason> {
  if (getMachinePatchSteps(machinePlan.machine, context.state()).rest.some(isRestartStep)) return noNeed;
  const needs = (context.perRun.remainingRestartNeeds ??= new Map<string, RestartNeed>());
  const need = needs.get(machinePlan.machine) ?? (await readNeed(machinePlan, stage, context));
  if (!('why' in need)) needs.set(machinePlan.machine, need);
  return need;
}

async function readRestartNotes(
  need: RestartNeed | SkipReason,
  machinePlan: MachinePlan,
  stage: MachinePatchStage,
  context: RunContext,
): Promise<readonly Cause[]> {
  if ('why' in need)
    return [
      {
        code: 'restart.due',
        headline: `cannot determine whether it needs a restart: ${need.why}`,
        advice: cmd`proxroll plan${formatScheduleOption(context.state().schedule?.name)}`,
      },
    ];
  const { reasons, isDeferred } = need;
  if (reasons.length === 0) return [];
  const risk = findRestartObstacle(await readRestartRisks(machinePlan, stage, context));
  if (risk !== undefined)
    return [
      {
        ...risk,
        code: isDeferred ? 'restart.due' : 'restart.withheld',
        headline: `a restart is due (${reasons.join('; ')}) but ${risk.headline}`,
      },
    ];
  const unannounced = isRestartUnannounced(machinePlan, context) ? ' but the plan did not announce it' : '';
  const isLeftToOwner = machinePlan.lateRestart === undefined && restartsGuestsForFixes(context.runtime.config);
  const obstacle = isDeferred && !isLeftToOwner ? ` but ${describeDeferral(restartsGuestsForFixes(context.runtime.config))}` : unannounced;
  return [
    {
      code: 'restart.due',
      headline: `a restart is due (${reasons.join('; ')})${obstacle}`,
      advice: formatRestartAdvice(machinePlan, context),
    },
  ];
}

/**
 * Returns a note if a planned restart has not happened although the machine asks for none, as with `reboot: always`. No later run would
 * make up for it, so the advice is a manual restart.
 */
export async function listOmittedRestartNotes(
  restart: MachineStep,
  stage: MachinePatchStage,
  context: RunContext,
): Promise<readonly Cause[]> {
  const { machine, why } = restart;
  if (stage.hasRestartedDuringTurn === undefined) return [];
  const hasRestarted = await runOrReturnSkipReason(machine, context.runtime, () => stage.hasRestartedDuringTurn?.(restart, context));
  if (hasRestarted === true) return [];
  const advice = formatAdviceToRestartByHand(machine, context);
  return typeof hasRestarted === 'object'
    ? [{ code: 'restart.due', headline: `cannot determine whether it got its planned restart (${why}): ${hasRestarted.why}`, advice }]
    : [{ code: 'restart.due', headline: 'its planned restart was skipped', evidence: why, advice }];
}

/** Returns true if only the admission gate keeps the machine from being restarted. */
function isRestartUnannounced(machinePlan: MachinePlan, context: RunContext): boolean {
  const isAllowed = machinePlan.lateRestart !== undefined && !isRestartForbidden(machinePlan, context);
  return isAllowed && !isRestartAdmitted(machinePlan.machine, context);
}

/** Returns true if the plan has or allows a restart, but the machine has got `reboot: never` since. */
function isRestartForbidden(machinePlan: MachinePlan, context: RunContext): boolean {
  return getRebootSetting(machinePlan, context) === 'never';
}

/** Returns the current setting of a machine whose plan has or allows a restart. */
function getRebootSetting({ steps, lateRestart }: MachinePlan, context: RunContext): MachineSettings['reboot'] {
  const restart = lateRestart ?? steps.find(isRestartStep);
  if (restart === undefined) return undefined;
  const machine = withCurrentGuest(getPlannedMachine(restart, context), context.getClusterState().guests);
  return getMachineSettings(context.runtime.config, machine).reboot;
}

function formatRestartAdvice(machinePlan: MachinePlan, context: RunContext): RichText {
  const { machine, stage, steps, lateRestart } = machinePlan;
  if ((lateRestart !== undefined || steps.some(isRestartStep)) && !isRestartForbidden(machinePlan, context))
    return formatStageRestartCommand(stage);
  return formatAdviceToRestartByHand(machine, context);
}

function formatAdviceToRestartByHand(node: string, context: RunContext): RichText {
  const { through } = context.hosts.get(node);
  return formatManualRestartAdvice(node, through && { ...through, node: through.node.name });
}

const noNeed: RestartNeed = { reasons: [], isDeferred: false };

function readNeed(
  { machine, steps: [step] }: MachinePlan,
  stage: MachinePatchStage,
  context: RunContext,
): Promise<RestartNeed | SkipReason> {
  return runOrReturnSkipReason(machine, context.runtime, () =>
    step === undefined ? noNeed : (stage.readRestartNeed?.(step, context) ?? noNeed),
  );
}
