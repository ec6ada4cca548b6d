/**
 * Deletes the downloaded packages of the machines that a run has upgraded and verified. This is not a step: it disrupts nothing, needs no
 * approval and cannot fail a machine. Whatever it misses goes after the machine's next upgrade.
 */
import type { RunEventPayload } from '../../model/run/event.ts';
import { hasTurnFailed } from '../outcome/outcome.ts';
import type { RunContext } from '../context/run-context.ts';
import { runOrReturnSkipReason } from '../errors/failures.ts';
import { catchTransientError } from '../errors/transient-errors.ts';
import { findDoubt } from '../turns/remaining-work.ts';
import { findMachinePlan } from '../turns/turn-updates.ts';

/**
 * Returns a warning for each machine on which this has failed.
 *
 * @param started - A container that is about to be stopped again. Without it, all machines that stay up are meant.
 */
export async function deleteDownloads(context: RunContext, started?: string): Promise<readonly RunEventPayload<'warned'>[]> {
  const { runtime } = context;
  const state = context.state();
  const isMeant = (machine: string): boolean =>
    started === undefined ? findMachinePlan(machine, state)?.isStopped !== true : machine === started;
  const upgraded = state.nodesDone.filter(
    (turn) => isMeant(turn.machine) && turn.packages > 0 && !hasTurnFailed(turn) && findDoubt(turn.machine, state) === undefined,
  );
  const warnings = upgraded.map(async ({ machine, stage }): Promise<readonly RunEventPayload<'warned'>[]> => {
    const owner = stage === undefined ? runtime.stages.nodes : runtime.stages.later.find(({ name }) => name === stage);
    const failure = await runOrReturnSkipReason(machine, runtime, () =>
      catchTransientError(async () => owner?.deleteDownloads?.(machine, context)),
    );
    if (failure === undefined) return [];
    const headline = `its downloaded packages were not deleted: ${failure instanceof Error ? failure.message : failure.why}`;
    return [{ subject: machine, headline, advice: 'proxroll tries again after its next update' }];
  });
  return (await Promise.all(warnings)).flat();
}
