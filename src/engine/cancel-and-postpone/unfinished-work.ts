/** Describes the state in which a cancelled run leaves the nodes and machines that it has worked on. */
import { type MachinePlan, type PlannedTurn, getTurnMachine } from '../../model/plan/plan.ts';
import { buildNodeStepId, type MachineStep } from '../../model/plan/step.ts';
import { rebootAlwaysReason } from '../../model/restart-facts/restart-need.ts';
import { type UnfinishedMachine, listRemainingCauses } from '../../model/run/event.ts';
import { getEffectiveStepStatus, type RunState } from '../journal/run-state.ts';
import { listRestartNotesAfterCancellation } from '../machines/cancelled-turns.ts';
import { isMachineFinishedOrSkipped, listFailureNotes } from '../machines/turn-outcome.ts';
import { getStepStatus, hasMachineChanged, isRestartStep, isStepOfKind, isUpgradeStep, listTurnSteps } from '../turns/turn-progress.ts';
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import type { RunContext } from '../context/run-context.ts';
import { toNoteFields, type Cause } from '../../model/run/cause.ts';
import { readTurn } from '../turns/turn-state.ts';
import { hasWave } from '../journal/turn-waves.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export async function listUnfinishedMachines(context: RunContext): Promise<readonly UnfinishedMachine[]> {
  const state = context.state();
  const isInterrupted = (turn: PlannedTurn): boolean => !isMachineFinishedOrSkipped(getTurnMachine(turn), context);
  const nodes = (state.plan?.nodePlans ?? [])
    .filter(isInterrupted)
    .map(({ node }) => ({ machine: node, ...toNoteFields(describeInterruptedNode(node, state)) }));
  const machines = await Promise.all(
    (state.plan?.machines ?? []).filter(isInterrupted).map(async (machinePlan) => ({
      machine: machinePlan.machine,
      ...toNoteFields(await describeInterruptedMachine(machinePlan, context)),
    })),
  );
  const finished = state.nodesDone.map((done) => ({ machine: done.machine, ...toNoteFields(listRemainingCauses(done)) }));
  return [...finished, ...nodes, ...machines].filter(({ left }) => left.length > 0);
}

function describeInterruptedNode(node: string, state: RunState): readonly Cause[] {
  const { steps, waves } = state;
  const getStatus = (kind: 'reboot' | 'rejoin') => {
    const stepState = steps.get(buildNodeStepId(node, kind));
    return stepState && getEffectiveStepStatus(stepState);
  };
  const reboot = getStatus('reboot');
  const runAgain = cmd`proxroll run${formatScheduleOption(state.schedule?.name)}`;
  const { upgrade } = readTurn(state, node);
  if (upgrade === 'running' || upgrade === 'interrupted')
    return [
      {
        code: 'turn.interrupted',
        headline: 'its upgrade may be incomplete, so do not reboot it yet',
        advice: rich`on ${node}: ${cmd`dpkg --audit`}`,
      },
    ];
  if (reboot === 'in-flight')
    return [{ code: 'turn.interrupted', headline: 'its reboot was not completed', advice: rich`check the node, then: ${runAgain}` }];
  if (reboot === 'done')
    return getStatus('rejoin') === 'done'
      ? []
      : [{ code: 'turn.interrupted', headline: 'rebooted, but not verified', advice: cmd`proxroll check` }];
  if (upgrade === 'untouched') return [];
  // An ordinary run would find no reason to reboot a node that has nothing left to install.
  const isOnlyRequested = state.plan?.nodePlans.some((plan) => plan.node === node && plan.rebootReasons.includes(rebootAlwaysReason));
  if (reboot === 'waiting')
    return [
      {
        code: 'restart.due',
        headline: 'upgraded, but not rebooted',
        advice: isOnlyRequested === true ? cmd`proxroll run --reboot-only ${node}` : runAgain,
      },
    ];
  const isVerified = hasWave({ waves }, 'after', node) && (getStatus('rejoin') ?? 'done') === 'done';
  return isVerified ? [] : [{ code: 'turn.interrupted', headline: 'upgraded, but not verified', advice: cmd`proxroll check` }];
}

async function describeInterruptedMachine(machinePlan: MachinePlan, context: RunContext): Promise<readonly Cause[]> {
  const { machine } = machinePlan;
  const state = context.state();
  const steps = listTurnSteps(machine, state);
  const [first] = steps;
  if (first === undefined) return [];
  const unfinished = steps.filter((step) => getStepStatus(step, state) !== 'done');
  const changes = hasMachineChanged(machine, state)
    ? [
        ...unfinished
          .flatMap((step) => describeUnfinishedStep(step, state))
          .map((headline): Cause => ({ code: 'turn.interrupted', headline })),
        ...(await listRestartNotesAfterCancellation(machinePlan, context)),
      ]
    : [];
  const keepsOldState = unfinished.some((step) => isStepOfKind(step, 'drop-snapshot', 'drop-backup'));
  return [...changes, ...(keepsOldState ? await listFailureNotes(first, context) : [])];
}

function describeUnfinishedStep(step: MachineStep, state: RunState): readonly string[] {
  const hasBegun = getStepStatus(step, state) === 'in-flight';
  if (isStepOfKind(step, 'update-app')) return [hasBegun ? 'its update command was not completed' : 'its update command was not run'];
  if (isUpgradeStep(step)) return ['its upgrade was not completed'];
  if (isStepOfKind(step, 'settings')) return ['the settings that its upgrade changed were not applied'];
  if (isRestartStep(step) && hasBegun) return ['its restart was not completed'];
  return isStepOfKind(step, 'prove') ? ['it was not verified'] : [];
}
