/** Repeats a refresh or download of a timer's run while its repositories cannot be reached. A person who starts a run is told at once. */
import { isMachineStep, type Step } from '../../model/plan/step.ts';
import { PauseError } from '../../model/run/pause.ts';
import { readRecordBeforeRun } from '../records/record-store.ts';
import type { RunContext } from '../context/run-context.ts';
import { getTimeLeftMs } from '../time-budget/time-left.ts';
import { minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';

const minIntervalMs = 60_000;
const maxIntervalMs = 10 * 60_000;
/** Every machine of the run waits meanwhile, and a run without nodes is usually repeated soon. */
const maxWaitWithoutNodesMs = 30 * 60_000;

/** The failure of a repository that may be back in a few minutes. */
export class OutageError extends PauseError {}

export async function retryAfterOutage(first: unknown, attempt: () => Promise<void>, step: Step, context: RunContext): Promise<void> {
  const { trigger, waves, beganAtMs } = context.state();
  if (!(first instanceof OutageError) || trigger !== 'timer') throw first;
  // A machine that was already cut off must not delay the others every night.
  const fault = isMachineStep(step) ? (await readRecordBeforeRun(step.machine, context))?.outage : undefined;
  if (fault !== undefined && fault.sinceMs < beganAtMs) throw first;
  const hasNodes = !isMachineStep(step) || waves.some(({ wave }) => wave === 'refresh');
  const limitMs = hasNodes ? minutesToMs(context.runtime.config.deadlines.drain) : maxWaitWithoutNodesMs;
  // The other half is for the machines that can be patched.
  const timeoutMs = Math.min(limitMs, minutesToMs(Math.floor(getTimeLeftMs(context) / 2 / 60_000)));
  let failure = first;
  let polls = 0;
  const poll = async (waitedMs: number): Promise<PollResult<void>> => {
    // Each attempt records the machine's broken repositories, and the next one must see them to end that problem.
    delete context.perRun.machineRecords;
    try {
      if (polls++ > 0) return { value: await attempt() };
    } catch (error) {
      if (!(error instanceof OutageError)) throw error;
      failure = error;
    }
    return {
      waitingFor: `its repositories to answer: ${failure.reason.evidence}`,
      afterMs: Math.max(minIntervalMs, Math.min(Math.round(waitedMs / 2), maxIntervalMs)),
      onTimeout: () => {
        throw failure;
      },
    };
  };
  const notice = { subject: step.machine, afterMs: 0, cleared: 'its repositories answer again, and the run continues' };
  await waitUntil({ purpose: 'precondition', timeoutMs, pollMs: minIntervalMs, notice, poll }, context);
  delete context.perRun.machineRecords;
}
