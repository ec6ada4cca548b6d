/** Finds out whether a rollback would discard what a guest has written to a database file. */
import { optionalQuery, tryQuery } from '../../../clients/core/query.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import type { DatabaseActivity } from '../../../gates/rollback/save-before-rollback.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { diskMountsQuery, writtenDatabaseFilesQuery } from '../clients/database-files.ts';

/** A database that was written within a month counts as in use. */
const inUseMinutes = 31 * 24 * 60;

/** @param sinceMs - The age of the snapshot. The guest's own clock measures it, so that clock may be wrong. */
export async function readDatabaseActivity(step: MachineStep, sinceMs: number, context: RunContext): Promise<DatabaseActivity> {
  // The margin covers the time until the search begins.
  const written = await findWrittenDatabases(step, Math.ceil(sinceMs / 60_000) + 2, context);
  if (written.known)
    return written.value.length === 0
      ? { kind: 'idle' }
      : { kind: 'written', evidence: `it has written to ${formatShortList(written.value)}` };
  const hadNone = getStepRecoveryData(context.state(), getSiblingStepId(step, 'snapshot'))?.['usesDatabases'] === false;
  return hadNone ? { kind: 'idle' } : { kind: 'written', evidence: 'it may have written to a database file' };
}

/** A guest that no longer boots cannot be asked, so one that could not be saved is asked before its snapshot too. */
export function withDatabaseBaseline(handler: MachineStepHandler): MachineStepHandler {
  return {
    ...handler,
    remember: async (step, context) => {
      const remembered = (await handler.remember?.(step, context)) ?? {};
      const files = step.withoutSave === undefined ? undefined : await findWrittenDatabases(step, inUseMinutes, context);
      return files?.known === true ? { ...remembered, usesDatabases: files.value.length > 0 } : remembered;
    },
  };
}

async function findWrittenDatabases(step: MachineStep, minutes: number, context: RunContext): Promise<QueryResult<readonly string[]>> {
  const inside = getHostShell(context, step.node);
  const mounts = await tryQuery(inside, diskMountsQuery);
  return mounts.known ? tryQuery(inside, optionalQuery(writtenDatabaseFilesQuery(mounts.value, minutes))) : mounts;
}
