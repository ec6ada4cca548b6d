/** What is going on within a step at this moment. The journal does not keep it. */
import type { StepId } from '../plan/step.ts';

export const aptActions = ['downloading', 'unpacking', 'setting up', 'removing', 'running triggers of'] as const;

export interface AptProgress {
  readonly action: (typeof aptActions)[number];
  /** The package. */
  readonly name?: string;
  /** The how manyth package, or file, this action has come to. */
  readonly count?: number;
  readonly of?: number;
}

export interface StepProgress extends AptProgress {
  readonly sinceMs: number;
}

export type ProgressByStep = Readonly<Record<StepId, StepProgress | undefined>>;
