/** Asks the disruption gate whether anything depends on the machines that a step takes down. */
import { assessMachineDowntime, type MachineDependency } from '../../gates/disruption/disruption.ts';
import type { Step } from '../../model/plan/step.ts';
import { unknownValue, type QueryResult } from '../../model/query-result.ts';
import type { StepCrashRecoveryData } from '../../model/run/event.ts';
import { offerInterruption, parseInterruptionId } from '../../model/run/interruption.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { RunContext } from '../context/run-context.ts';
import { getStepHandler, minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import type { Obstacle } from './obstacles.ts';
import { rich, type RichText } from '../../model/text/rich-text.ts';

/** How long to wait until nothing depends on the machine. Ten minutes are enough for another node to reboot or a DNS server to restart. */
const timeoutMs = 10 * 60_000;

/** Returns `undefined` if nothing depends on what the step takes down. */
export async function findDependencyObstacle(
  step: Step,
  remembered: StepCrashRecoveryData,
  context: RunContext,
  hadNoEffect?: boolean,
): Promise<Obstacle | undefined> {
  const verdict = assessMachineDowntime(await readDependencies(step, remembered, context, hadNoEffect));
  if (verdict.kind === 'proceed') return undefined;
  // These steps restart guests, and a backup that such a guest serves or is locked by gets as much time as it does in a drain.
  const restartsGuests = ['maintenance-on', 'maintenance-off', 'canary'].includes(step.kind);
  const waitMs = restartsGuests ? minutesToMs(context.runtime.config.deadlines.drain) : timeoutMs;
  const pause = createUnsafeRebootPause(step, verdict);
  return {
    kind: 'dependency',
    waitingFor: `this problem to clear: ${pause.reason.headline}: ${verdict.why}`,
    advice: verdict.fix,
    timeoutMs: verdict.kind === 'wait' ? waitMs : 0,
    pause,
  };
}

async function readDependencies(
  step: Step,
  remembered: StepCrashRecoveryData,
  context: RunContext,
  hadNoEffect?: boolean,
): Promise<readonly QueryResult<MachineDependency>[]> {
  const { handler } = getStepHandler(step, context.runtime.stages);
  if (handler.dependencies === undefined) throw new Error(`${step.id} takes a machine down, but does not report what depends on it`);
  try {
    return await handler.dependencies(step, remembered, context, hadNoEffect);
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return [unknownValue(error.message)];
  }
}

export function createUnsafeRebootPause(
  step: Pick<Step, 'machine'> & Partial<Pick<Step, 'kind'>>,
  { why, fix, acceptanceIds }: { readonly why: string; readonly fix: RichText; readonly acceptanceIds?: readonly string[] },
): PauseError {
  return new PauseError('reboot.unsafe', {
    headline: describeRefusal(step),
    evidence: why,
    advice: (retry) =>
      acceptanceIds === undefined ? rich`${fix}; then: ${retry}` : rich`${fix}, and try again; ${offerInterruption(acceptanceIds, retry)}`,
    ...omitUndefined({ acceptable: acceptanceIds?.flatMap((id) => parseInterruptionId(id) ?? []) }),
  });
}

function describeRefusal({ machine, kind }: Pick<Step, 'machine'> & Partial<Pick<Step, 'kind'>>): string {
  if (kind === 'restart-ceph') return `the Ceph daemons of ${machine} cannot be restarted safely`;
  if (kind === 'canary') return `a canary on ${machine} cannot be restarted now`;
  if (kind === 'maintenance-on') return `${machine} cannot enter HA maintenance, because HA would restart a container that is in use`;
  if (kind === 'maintenance-off') return `${machine} must stay in HA maintenance, because HA would restart a container that is in use`;
  return `${machine} cannot be taken offline safely`;
}
