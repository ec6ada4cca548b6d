/** Lets the commands report and release a drain whose journal is lost. */
import { isRunOver } from '../engine/journal/run-state.ts';
import { listOrphanedDrainFindings, type OrphanedDrain } from '../model/run/orphaned-drain.ts';
import { buildOrphanedDrainReleaseJson, formatOrphanedDrainNotice, formatOrphanedDrainRelease } from '../report/status/orphaned-drain.ts';
import { describeAcceptancesOrThrow } from './options/acceptances.ts';
import { Exit } from './errors/exit-codes.ts';
import type { CliActions } from './interfaces.ts';
import type { CliSession } from './session.ts';
import { releasedDrainOutput } from './json/temporary-changes.ts';

/** An unreadable lock only causes a notice, because these commands must work on the stored runs even if `/etc/pve` is down. */
export async function findOrphanedDrain(session: CliSession, actions: CliActions): Promise<OrphanedDrain | undefined> {
  const drain = await actions.readOrphanedDrain();
  if (drain.known) return drain.value === 'none' ? undefined : drain.value;
  session.printNotice(`proxroll: cannot tell from the cluster lock whether a node is drained: ${drain.why}`);
  return undefined;
}

/** Call this before reading the stored runs, because a damaged journal ends the command with an error. */
export async function reportOrphanedDrain(session: CliSession, actions: CliActions): Promise<OrphanedDrain | undefined> {
  const drain = await findOrphanedDrain(session, actions);
  if (drain !== undefined) session.printNotice(formatOrphanedDrainNotice(drain, session.textOptions().width));
  return drain;
}

interface ReleaseOptions {
  readonly command: 'undrain' | 'cancel';
  readonly accept?: readonly string[] | undefined;
  readonly json: boolean;
}

export async function releaseOrphanedDrain(
  session: CliSession,
  actions: CliActions,
  drain: OrphanedDrain,
  { command, accept = [], json }: ReleaseOptions,
): Promise<void> {
  for (const notice of describeAcceptancesOrThrow(accept, listOrphanedDrainFindings(drain))) session.printNotice(notice);
  const remains = await actions.releaseOrphanedDrain(drain, command, accept);
  if (json) session.printJson(releasedDrainOutput, buildOrphanedDrainReleaseJson(drain, remains));
  else session.print(formatOrphanedDrainRelease(drain, remains, command === 'undrain', session.textOptions().width));
  // A restored state folder may hold an older run, which the timer would now resume.
  for (const run of await actions.readRuns())
    if (run.kind === 'read' && !isRunOver(run.state))
      session.printNotice(`proxroll: run ${run.state.run} is unfinished too; to see it: proxroll status; to end it: proxroll cancel`);
  // A caller may go on to the next node if the command succeeds.
  if (remains.changes.length > 0 || remains.unknown.length > 0) session.exit = Exit.incomplete;
}
