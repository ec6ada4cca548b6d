/** Reads from a run's state which nodes it has changed, and which of them it has not verified. */
import { judgeTurn } from '../records/turn-result.ts';
import { getEffectiveStepStatus, type RunState } from './run-state.ts';

export function listChangedNodes({ steps }: RunState): readonly string[] {
  const begun = [...steps.values()].filter(
    (known) => ['upgrade', 'reboot'].includes(known.step.kind) && getEffectiveStepStatus(known) !== 'waiting',
  );
  return [...new Set(begun.map(({ step }) => step.node))];
}

export function listUnverifiedNodes(state: RunState): readonly string[] {
  const restartsCeph = [...state.steps.values()].flatMap((known) =>
    known.step.kind === 'restart-ceph' && getEffectiveStepStatus(known) === 'in-flight' ? known.step.node : [],
  );
  return [...listChangedNodes(state).filter((node) => judgeTurn(node, state) === 'damaged'), ...restartsCeph];
}
