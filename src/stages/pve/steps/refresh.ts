/** Records the outcome of a node's refresh. The plan learns of a broken repository from the node's record. */
import { findBrokenRepositories } from '../../../clients/apt/broken-repositories.ts';
import { canNodeDoWithout } from '../../../engine/package-lists/node-repositories.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import { recordBrokenRepositories, type RepositoryFailure } from '../../../engine/records/repository-problem.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import type { Step } from '../../../model/plan/step.ts';
import { findMachineRecord } from '../../../model/records/machine-record.ts';

export async function recordNodeRefresh(node: string, failure: RepositoryFailure | undefined, context: RunContext): Promise<boolean> {
  const { ports } = context.runtime;
  const record = findMachineRecord(await readMachineRecords(ports.store), node);
  return recordBrokenRepositories(getHostShell(context, node), record, failure, ports, context.getClusterState());
}

export async function tolerateVendorRepositories(
  { machine }: Pick<Step, 'machine'>,
  { log, cause }: { readonly log: string; readonly cause: string },
  context: RunContext,
): Promise<StepProbeResult | undefined> {
  const broken = findBrokenRepositories(log);
  if (broken === undefined || !(await canNodeDoWithout(broken, getHostShell(context, machine), context.getClusterState())))
    return undefined;
  const isRecorded = await recordNodeRefresh(machine, { ...broken, cause }, context);
  return isRecorded ? { yes: true, detail: `not every repository works: ${cause}` } : undefined;
}
