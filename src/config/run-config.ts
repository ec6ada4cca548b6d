/** Defines what checks, plans and steps decide by: the settings as they apply to one run, with that run's specification and constraints. */
import type { KernelWaitPolicy } from '../model/kernels/kernel-waits.ts';
import type { NodeLimit } from '../model/run/node-limit.ts';
import type { Reservation } from '../model/run/reservation.ts';
import { getRunSpec, type RunSpec, type WithRunSpec } from '../model/run/run-spec.ts';
import type { Config } from './sections/top-level.ts';

export type RunConfig = Config & WithRunSpec & RunConstraints;

/** Unlike the specification, these follow from the circumstances, and can change while a run lasts. */
type RunConstraints = {
  /** The start of the run that an advance notice is planned for. The holds of that time apply. */
  readonly plannedStartMs?: number;
  /** Which waits for new kernels apply. */
  readonly kernelPolicy?: KernelWaitPolicy;
  /** What other runs have reserved while they are paused. */
  readonly reservations?: readonly Reservation[];
  /** The work on nodes that a run of the timer leaves out. */
  readonly nodeLimits?: readonly NodeLimit[];
};

/** Replaces parts of the specification, and changes no setting. */
export function amendRunSpec(config: RunConfig, changes: Partial<RunSpec>): RunConfig {
  return { ...config, spec: { ...getRunSpec(config), ...changes } };
}
