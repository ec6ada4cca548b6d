/** Reads from a run's state which nodes it has changed, and which of them it has not verified. */
import { judgeTurn } from './turn-result.ts';
import { getEffectiveStepStatus, type RunState } from '../journal/run-state.ts';
import { readTurn } from '../turns/turn-state.ts';

export function listChangedNodes(state: RunState): readonly string[] {
  const upgrades = [...state.steps.values(), ...state.droppedSteps].filter(
    ({ step }) => step.kind === 'upgrade' && readTurn(state, step.machine).upgrade !== 'untouched',
  );
  const reboots = [...state.steps.values()].filter((known) => known.step.kind === 'reboot' && getEffectiveStepStatus(known) !== 'waiting');
  return [...new Set([...upgrades, ...reboots].map(({ step }) => step.machine))];
}

export function listUnverifiedNodes(state: RunState): readonly string[] {
  const restartsCeph = [...state.steps.values()].flatMap((known) =>
    known.step.kind === 'restart-ceph' && getEffectiveStepStatus(known) === 'in-flight' ? known.step.machine : [],
  );
  return [...listChangedNodes(state).filter((node) => judgeTurn(node, state) === 'damaged'), ...restartsCeph];
}
