/**
 * Checks that nothing depends on a machine before a step takes the machine down. The check is part of the step executor, so that no stage
 * can bypass it.
 */
import { assessMachineDowntime, type MachineDependency } from '../../gates/disruption.ts';
import { formatDuration } from '../../model/text/format.ts';
import type { StepCrashRecoveryData } from '../../model/run/event.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { getStepKindWithoutStage, type Step } from '../../model/plan/step.ts';
import type { RunContext } from '../run-context.ts';
import type { StepHandler } from '../steps/step-handler.ts';
import { ProcessStoppedError } from '../lifecycle/control-requests.ts';
import { wrapQueryErrorAsStepNotStarted } from '../steps/transient-errors.ts';
import { retractRunWarning, type WarningEvent } from '../steps/unresponsive-hosts.ts';

const disruptiveSteps: ReadonlySet<string> = new Set([
  'reboot',
  'restart',
  'restart-ceph',
  'shut-down',
  'shut-guests',
  'roll-back',
  'manual',
]);

/** How long to wait until nothing depends on the machine. Ten minutes are enough for another node to reboot or a DNS server to restart. */
const timeoutMs = 10 * 60_000;
const pollMs = 5000;
const warnAfterMs = 30_000;

export function isDisruptiveStep({ kind }: Pick<Step, 'kind'>): boolean {
  return disruptiveSteps.has(getStepKindWithoutStage(kind));
}

/**
 * Waits until nothing depends on the machine that the step will take down.
 *
 * @throws PauseError if a dependency is permanent or outlasts the timeout.
 * @throws ProcessStoppedError if the process is stopped during the wait.
 * @throws StepNotStartedError if the dependencies cannot be read right now.
 */
export async function waitUntilMachineMayGoDown(
  step: Step,
  handler: StepHandler<Step>,
  remembered: StepCrashRecoveryData,
  context: RunContext,
): Promise<void> {
  if (handler.dependencies === undefined) throw new Error(`${step.id} takes a machine down, but does not report what depends on it`);
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  let warning: WarningEvent | undefined;
  for (;;) {
    const dependencies: readonly QueryResult<MachineDependency>[] = await wrapQueryErrorAsStepNotStarted(
      handler.dependencies(step, remembered, context),
    );
    const verdict = assessMachineDowntime(dependencies);
    if (verdict.kind === 'proceed') return retractRunWarning(warning, 'it is now safe to take it down', context);
    const waitedMs = clock.elapsed() - beganMs;
    if (verdict.kind === 'refuse' || waitedMs >= timeoutMs) throw createUnsafeRebootPause(step, verdict);
    if (context.stop.aborted) throw new ProcessStoppedError(step);
    if (warning === undefined && waitedMs >= warnAfterMs) {
      const what = `the run will wait up to ${formatDuration(timeoutMs)} before ${step.kind === 'restart-ceph' ? 'the restart' : 'taking this machine offline'}: ${verdict.why}`;
      warning = { type: 'warned', subject: step.node, what, next: verdict.fix };
      await context.record(warning);
    }
    await clock.sleep(pollMs, context.stop);
  }
}

export function createUnsafeRebootPause(
  { node, kind }: Pick<Step, 'node'> & Partial<Pick<Step, 'kind'>>,
  { why, fix }: { readonly why: string; readonly fix: string },
): PauseError {
  return new PauseError('reboot.unsafe', {
    what: kind === 'restart-ceph' ? `the Ceph daemons of ${node} cannot be restarted safely` : `${node} cannot be taken offline safely`,
    seen: why,
    next: (retry) => `${fix}; then: ${retry}`,
  });
}
