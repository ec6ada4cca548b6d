/** Types for the live progress of a running step. Progress is not written to the journal. */
import type { StepId } from '../plan/step.ts';

export const aptProgressActions = ['downloading', 'unpacking', 'setting up', 'removing', 'running triggers of'] as const;

export interface AptProgress {
  readonly action: (typeof aptProgressActions)[number];
  /** The name of the package that apt is working on. */
  readonly name?: string;
  /** The number of the current package or file, out of the total in `of`. */
  readonly count?: number;
  readonly of?: number;
}

export interface StepProgress extends AptProgress {
  readonly sinceMs: number;
}

export type ProgressByStep = Readonly<Record<StepId, StepProgress | undefined>>;
