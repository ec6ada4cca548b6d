/** Decides from the way a machine's `update` command ended whether the update ran, was declined or failed. */

export type UpdateCommandEnd =
  | { readonly kind: 'exited'; readonly exitCode: number }
  | { readonly kind: 'timed-out' }
  /** The command was started but left no result, for example because the machine lost power. */
  | { readonly kind: 'interrupted' };

export type UpdateCommandVerdict =
  /** The command reported no error. That does not prove that it updated anything. */
  | { readonly kind: 'ran' }
  /** The command says that it changed nothing, so there is nothing to roll back. */
  | { readonly kind: 'declined'; readonly why: string }
  /** The application may be half updated, which counts as damage that the run caused. */
  | { readonly kind: 'failed'; readonly why: string };

/** These are the exit codes with which the Proxmox VE community scripts refuse an unattended update. Any other command may use them too. */
const refusalsByExitCode: ReadonlyMap<number, string> = new Map([
  [75, 'it has to be run by hand, or later'],
  [113, 'too little CPU or memory'],
  [114, 'too little disk space'],
]);

export function judgeUpdateCommand(end: UpdateCommandEnd): UpdateCommandVerdict {
  if (end.kind === 'timed-out') return { kind: 'failed', why: 'it exceeded deadlines.update and was stopped' };
  if (end.kind === 'interrupted') return { kind: 'failed', why: 'it was interrupted, for example by a restart or a full disk' };
  if (end.exitCode === 0) return { kind: 'ran' };
  const refusal = refusalsByExitCode.get(end.exitCode);
  const exit = `exit code ${end.exitCode}`;
  return refusal === undefined ? { kind: 'failed', why: exit } : { kind: 'declined', why: `${exit}: ${refusal}` };
}
