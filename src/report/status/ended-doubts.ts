/** A journal keeps the advice to accept a doubtful machine. The views of the present drop it once a person or a refresh has ended the doubt. */
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { toNoteFields, listCauses, type Cause } from '../../model/run/cause.ts';

export function markEndedDoubts(state: RunState, problems: readonly MachineProblem[]): RunState {
  const isOpen = (subject: string): boolean =>
    problems.some(({ machine, kind }) => machine === subject && (kind === 'doubt' || kind === 'damage'));
  const ended = state.warnings.filter(({ subject, isDoubt }) => isDoubt === true && !isOpen(subject));
  if (!isRunOver(state) || ended.length === 0) return state;
  return {
    ...state,
    warnings: state.warnings.filter((warning) => !ended.includes(warning)),
    nodesDone: state.nodesDone.map((turn) =>
      ended.some(({ subject }) => subject === turn.machine) ? { ...turn, ...toNoteFields(listCauses(turn).map(endDoubt)) } : turn,
    ),
  };
}

function endDoubt(cause: Cause): Cause {
  const { code, headline } = cause;
  return code === 'turn.doubtful' ? { code, headline: `${headline} (no longer open)` } : cause;
}
