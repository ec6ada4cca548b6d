/** Describes steps in plain words for the ordinary log. The debug log and rehearsals show step ids instead. */
import { describeStep } from '../model/plan/step-descriptions.ts';
import type { PartialStepResult, RunEvent } from '../model/run/event.ts';
import { pluralize } from '../model/text/format.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { getStepKindWithoutStage, type Step } from '../model/plan/step.ts';
import { isSingleServerRun } from '../model/run/single-server.ts';
import { findSnapshotKeeping } from '../model/plan/protection.ts';

type StepEvent = Extract<RunEvent, { type: 'step.started' | 'step.retried' | 'step.done' | 'step.abandoned' }>;

/** Formats an event as a line such as `pve2: bringing its guests back`. */
export function describeStepEvent(event: StepEvent, state: RunState): string {
  const step = state.steps.get(event.step)?.step;
  const { machine, activity: usualActivity, needsReason } = describeStep(event.step);
  const activity = (isSingleServerRun(state) ? describeSingleServerStep(step) : undefined) ?? usualActivity;
  const keeping = describeSnapshotKeeping(event, step, state);
  if (keeping !== undefined) return `${machine}: ${keeping}`;
  if (event.type === 'step.started') return `${machine}: ${needsReason ? addReason(activity, event.why) : activity}`;
  if (event.type === 'step.retried') return `${machine}: ${activity}, trying again${formatDetailInParentheses(event.detail)}`;
  if (event.type === 'step.abandoned') return `${machine}: gave up ${activity} (${describePartialResult(event)})`;
  // The administrator ends this step, usually long after the node was handed over.
  if (event.step.endsWith('/manual') && event.detail !== undefined) return `${machine}: ${event.detail}`;
  // Only the next process can see the end of the reboot of proxroll's own node.
  const isOwnReboot = step?.kind === 'reboot' && machine === state.node;
  return `${machine}: ${event.how === 'ran' || isOwnReboot ? 'finished' : 'had already finished'} ${activity}${formatDetailInParentheses(event.detail)}`;
}

/** The step that deletes a snapshot may also keep it, and has a result only then. */
function describeSnapshotKeeping(event: StepEvent, step: Step | undefined, state: RunState): string | undefined {
  if (step === undefined || getStepKindWithoutStage(step.kind) !== 'drop-snapshot') return undefined;
  if (event.type === 'step.done' && event.detail !== undefined) return `its snapshot stays (${event.detail})`;
  const days = findSnapshotKeeping(state.plan?.machines?.find(({ machine }) => machine === step.machine) ?? { steps: [] })?.days ?? 0;
  return event.type === 'step.started' && days > 0 ? event.why : undefined;
}

/** The guests of a single server move nowhere. */
function describeSingleServerStep(step: Step | undefined): string | undefined {
  if (step?.kind === 'drain' && step.sparesStopped === true) return 'checking its guests';
  if (step?.kind === 'drain' || step?.kind === 'stop-guests') return 'shutting down its guests';
  return step?.kind === 'return' ? 'starting its guests' : undefined;
}

/** Some reasons begin by naming the activity themselves. */
function addReason(activity: string, why: string): string {
  return why.startsWith(activity) ? why : `${activity}${formatDetailInParentheses(why)}`;
}

export function describePartialResult(result: PartialStepResult): string {
  if (result.effect === 'went-down') return 'it went down';
  if (result.effect === 'none') return 'it had no effect';
  const unconfigured = result.unconfigured === undefined ? '' : `, ${result.unconfigured.length} of them not configured`;
  return `${pluralize(result.installed.changes.length, 'package')} installed${unconfigured}`;
}

/** Puts a detail in parentheses after a space, or returns an empty string if there is none. */
export function formatDetailInParentheses(detail: string | undefined): string {
  return detail === undefined || detail === '' ? '' : ` (${detail})`;
}
