/** Defines how far an upgrade has got. Its step's status does not show that, because a step that is planned again is `waiting` again. */
import { buildNodeStepId } from '../../model/plan/step.ts';
import type { RunState, StepState } from './run-state.ts';

/**
 * - `untouched`: no attempt can have changed the machine.
 * - `running`: an attempt has begun, and the journal has no end of it.
 * - `interrupted`: an attempt may have changed the machine, and the step has since been planned again, held back or dropped.
 */
export type UpgradeProgress = 'untouched' | 'running' | 'interrupted' | 'done';

export function getUpgradeProgress(known: StepState): UpgradeProgress {
  if (known.status === 'done') return 'done';
  if (known.status === 'waiting') return known.firstAtMs === undefined ? 'untouched' : 'interrupted';
  if (known.held === undefined) return 'running';
  return known.wasInterrupted === true || known.interruptedAttempts !== undefined ? 'interrupted' : 'untouched';
}

export function readNodeUpgrade({ steps, droppedSteps }: RunState, node: string): UpgradeProgress {
  const id = buildNodeStepId(node, 'upgrade');
  const known = steps.get(id);
  const progress = known === undefined ? 'untouched' : getUpgradeProgress(known);
  if (progress !== 'untouched') return progress;
  return droppedSteps.some((dropped) => dropped.step.id === id && getUpgradeProgress(dropped) !== 'untouched')
    ? 'interrupted'
    : 'untouched';
}
