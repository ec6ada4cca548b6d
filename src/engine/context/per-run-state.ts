/** Holds in-memory state for a run. It is not journaled, so a process that resumes the run starts without it. */
import type { ProgressByStep } from '../../model/run/progress.ts';
import type { WorkloadReading } from '../../model/health/workload.ts';

/**
 * The context does not know the code that uses it, so that code adds its own fields with `declare module`. A field is created on
 * first use.
 */
export interface PerRunState {
  /** The contents of the progress file, which all machines that are patched concurrently share. */
  stepProgress?: Promise<{ now: ProgressByStep }>;
  /** What the recovery gate last saw in each machine, by its title. */
  lastWorkloadReadings?: Map<string, WorkloadReading>;
  /** The VMIDs of the guests that were probed for a baseline. This includes guests without probes, for which no baseline is journaled. */
  probedVmids?: Set<number>;
  /** Since when an address has not answered DNS queries, or a machine has waited for another name server. */
  dnsSilenceSinceMs?: Map<string, number>;
}
