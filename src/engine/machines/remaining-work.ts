import type { RunState } from '../journal/run-state.ts';

/** Describes the work that the machine's steps left undone without failing, such as an `update` command that declined to update. */
export function listRemainingWorkNotes(machine: string, { warnings }: Pick<RunState, 'warnings'>): readonly string[] {
  return warnings
    .filter(({ subject, isRemainingWork }) => subject === machine && isRemainingWork === true)
    .map(({ what, next }) => `${what}; next: ${next}`);
}
