/** Holds what this process has seen while it verifies a machine. A resumed verification begins again. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getStepStartMs } from '../guest-tasks/guest-jobs.ts';
import type { HealthVerdict } from './verdict.ts';

interface VerificationProgress {
  readonly beganMs: number;
  /** The time spent waiting for the guest's lock, or before the second pass, which does not count towards the deadline. */
  uncountedMs: number;
  /** It is set in the second pass, which `after-hooks.ts` describes. */
  afterHooks?: 'succeeded' | 'failed';
  verdict: HealthVerdict | undefined;
  /** True once it has tried to mount the shares that the machine has missed at its start. */
  hasTriedMounts?: true;
  /** When the machine's servers were first asked, counted from the beginning of the verification. */
  firstAskedAtMs?: number;
  /** The `portOwners` that were seen while nothing was missing. */
  readonly portOwners: Set<string | undefined>;
  /** The last damage that was seen. It is missing until the machine has answered. */
  regressions?: readonly string[];
}

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    verifications?: Map<string, VerificationProgress>;
  }
}

export function getVerificationProgress(step: MachineStep, context: RunContext): VerificationProgress {
  const all = (context.perRun.verifications ??= new Map<string, VerificationProgress>());
  // The verification after a rollback has the same id, but a later start.
  const key = `${step.id} ${getStepStartMs(step, context)}`;
  const progress = all.get(key) ?? {
    beganMs: context.runtime.ports.clock.elapsed(),
    uncountedMs: 0,
    verdict: undefined,
    portOwners: new Set(),
  };
  all.set(key, progress);
  return progress;
}
