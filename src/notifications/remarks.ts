/** Lists what keeps a finished run from being a plain success. Each remark has an identity that does not depend on its wording. */
import { hasTurnFailed, wasTurnSkipped } from '../engine/outcome/outcome.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { listSkippedMachines } from '../engine/outcome/skipped-machines.ts';
import { isSkipExpected } from '../engine/outcome/unpatched-machines.ts';
import { formatUnexpectedGuestState, needsNoAction } from '../model/guests/final-guest-state.ts';
import { isSkippedAsUpToDate } from '../model/plan/plan.ts';
import { getStepKindWithoutStage } from '../model/plan/step.ts';
import { listRemainingMachineWork } from '../model/run/event.ts';
import { describeTemporaryChange, getTemporaryChangeId } from '../model/run/temporary-change.ts';

export interface Remark {
  readonly subject: string;
  /** It identifies the remark among those of its subject. */
  readonly topic: string;
  readonly text: string;
  /** True if somebody must unlock the machine, which is news whatever other problem it has. */
  readonly needsUnlock?: true;
}

/** What a successful turn has left undone, which is usually a restart. It is one condition, however many fixes wait for it. */
export const waitingWorkTopic = 'waiting-work';

export function listRemarks(state: RunState): readonly Remark[] {
  return [
    ...state.temporaryChanges.map((change) => ({
      subject: 'not undone',
      topic: getTemporaryChangeId(change),
      text: describeTemporaryChange(change),
    })),
    ...listSkippedMachines(state)
      .filter((skipped) => !isSkippedAsUpToDate(skipped) && !isSkipExpected(skipped))
      .map(({ subject, why }) => ({ subject, topic: 'skipped', text: why })),
    ...state.nodesDone.flatMap((turn) => {
      const topic = hasTurnFailed(turn) ? 'failed' : wasTurnSkipped(turn, state) ? 'skipped' : waitingWorkTopic;
      return listRemainingMachineWork(turn).map((text) => ({ subject: turn.machine, topic, text: String(text) }));
    }),
    ...listFinalCheckRemarks(state),
    ...listWarningRemarks(state),
  ];
}

/** Returns true if the run shows that no restart or other work waits on the machine. */
export function isWaitingWorkDone(machine: string, state: RunState): boolean {
  const turn = state.nodesDone.find(({ machine: title }) => title === machine);
  if (turn !== undefined) return listRemainingMachineWork(turn).length === 0;
  const skipped = listSkippedMachines(state).find(({ subject }) => subject === machine);
  if (skipped !== undefined) return isSkippedAsUpToDate(skipped);
  // A machine that a scheduled run of everything does not mention is gone, or is no longer patched.
  return state.trigger === 'timer' && state.phase === 'finished' && (state.targets ?? state.stages) === undefined;
}

function listFinalCheckRemarks({ after }: RunState): readonly Remark[] {
  const { displacedGuests = [], unreachableNodes = [], unresponsive = [], uncheckedReason } = after ?? {};
  return [
    ...displacedGuests
      .filter((guest) => !needsNoAction(guest))
      .map((guest) => ({ subject: guest.title, topic: 'displaced', text: String(formatUnexpectedGuestState(guest)) })),
    ...unreachableNodes.map(({ node }) => ({ subject: node, topic: 'unreachable', text: 'it does not answer any more' })),
    ...unresponsive.map(({ subject, problem }) => ({ subject, topic: 'unresponsive', text: String(problem) })),
    ...(uncheckedReason === undefined ? [] : [{ subject: 'guests', topic: 'unchecked', text: 'some could not be checked' }]),
  ];
}

/** A warning is identified by the step that has raised it, and by its position among the warnings of that step. */
function listWarningRemarks(state: RunState): readonly Remark[] {
  const counts = new Map<string, number>();
  return state.warnings.map(({ subject, headline: text, atMs, isRestartDue, needsUnlock }) => {
    // Each restart locks the machine again.
    if (needsUnlock === true) return { subject, topic: `unlock/${state.run}`, text, needsUnlock };
    if (isRestartDue === true) return { subject, topic: waitingWorkTopic, text };
    const step = identifyStepAt(atMs, subject, state);
    const position = (counts.get(`${subject}/${step}`) ?? 0) + 1;
    counts.set(`${subject}/${step}`, position);
    return { subject, topic: `warning/${step}/${position}`, text };
  });
}

/** A completed upgrade is never repeated, so its warnings, such as a kept configuration file, are new each time. */
function identifyStepAt(atMs: number, machine: string, { steps, droppedSteps, run }: RunState): string {
  const last = [...steps.values(), ...droppedSteps]
    .flatMap((known) => (known.step.machine === machine && known.status !== 'waiting' && known.startedAtMs < atMs ? known : []))
    .sort((a, b) => a.startedAtMs - b.startedAtMs)
    .at(-1);
  if (last?.status === 'done' && getStepKindWithoutStage(last.step.kind) === 'upgrade') return run;
  // Which step comes last depends on the night's updates.
  return last === undefined || (last.status === 'done' && last.endedAtMs < atMs) ? 'none' : last.step.kind;
}
