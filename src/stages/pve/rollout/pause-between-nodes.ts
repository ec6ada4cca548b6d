/**
 * Pauses the run after one node is finished and before the next begins, when no guest is waiting to move back and no node is in
 * maintenance.
 */
import { pluralize } from '../../../model/text/format.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { buildNodeStepId } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { pauseBetweenMachinesIfRequested } from '../../../engine/requests/control-requests.ts';
import type { MachinePatchOutcome, RunState } from '../../../engine/journal/run-state.ts';
import { isAtOrAfter } from '../../../model/time/age.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { hasWave } from '../../../engine/journal/turn-waves.ts';
import { readTurn } from '../../../engine/turns/turn-state.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/**
 * Pauses the run before the next node if the administrator asked for a pause or the `after_first_node` setting requires one.
 *
 * @param node The node that would be patched next.
 * @throws PauseError
 */
export async function pauseBeforeNodeIfRequested(node: string, context: RunContext): Promise<void> {
  const state = context.state();
  if (state.nodesDone.some((done) => done.machine === node) || hasTurnStarted(node, state)) return;
  await pauseBetweenMachinesIfRequested(node, context);
  const first = findCanaryNodeAwaitingReview(context);
  if (first === undefined) return;
  const kernel = getKernelAfterReboot(first.machine, state);
  throw new PauseError('first-node.done', {
    headline: `${first.machine} is patched; waiting for your go-ahead before patching ${node}`,
    evidence: `${pluralize(first.packages, 'package')}${kernel === undefined ? '' : `, now running kernel ${kernel}`}`,
    advice: rich`check that ${first.machine} works as expected, then: ${cmd`proxroll resume`}`,
  });
}

function hasTurnStarted(node: string, { waves }: RunState): boolean {
  return hasWave({ waves }, 'before', node);
}

/**
 * Returns the first patched node if the `after_first_node` setting requires the administrator to review it before the run continues. The
 * review counts as done if the run has paused for any reason since that node was patched.
 */
function findCanaryNodeAwaitingReview(context: RunContext): MachinePatchOutcome | undefined {
  const state = context.state();
  const wanted = context.runtime.config.after_first_node;
  if (wanted === 'continue') return undefined;
  const patched = state.nodesDone.filter(({ stage, givenUp, packages, rebooted }) => {
    return stage === undefined && givenUp !== true && (packages > 0 || rebooted);
  });
  const [first, ...others] = wanted === 'wait' ? patched : patched.filter(({ machine }) => hasNewKernel(machine, state));
  if (first === undefined || others.length > 0) return undefined;
  return state.paused !== undefined && isAtOrAfter(readTimeline(context), state.paused.atMs, first.atMs) ? undefined : first;
}

function hasNewKernel(node: string, state: RunState): boolean {
  const kernel = getKernelAfterReboot(node, state);
  return kernel !== undefined && kernel !== readTurn(state, node).baseline?.kernel;
}

/** Returns the kernel that the node booted in this run, or `undefined` if it did not reboot. */
function getKernelAfterReboot(node: string, { steps }: RunState): string | undefined {
  const reboot = steps.get(buildNodeStepId(node, 'reboot'));
  return reboot?.status === 'done' ? reboot.kernel : undefined;
}
