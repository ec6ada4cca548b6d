/** Refreshes the package lists of a run's machines, a few on each node at a time. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { mapMachines } from '../context/each-machine.ts';
import type { RunContext } from '../context/run-context.ts';
import { executeMachineStep } from '../machines/turn-outcome.ts';
import { startTimer } from '../waiting/background.ts';

/** A refresh that takes longer is waiting for a lock or for its repositories, maybe for an hour, and must not hold up the others. */
const maxBusyMs = 45_000;

export async function executeRefreshSteps(
  steps: readonly MachineStep[],
  { guests }: ClusterState,
  context: RunContext,
): Promise<readonly PromiseSettledResult<unknown>[]> {
  const nodesByVmid = new Map(valueOrDefault(guests, []).map(({ vmid, node }) => [vmid, node]));
  const getNode = ({ guest }: MachineStep): string | undefined => guest && nodesByVmid.get(guest.vmid);
  const begun = await mapMachines(steps, { done: 'refreshed', getNode }, context.runtime, async (step) => {
    const ended = new AbortController();
    const result = Promise.allSettled([executeMachineStep(step, context)]).finally(() => ended.abort());
    await Promise.race([result, startTimer(context.runtime.ports.clock, maxBusyMs, ended.signal)]);
    return { result };
  });
  return (await Promise.all(begun.map(({ result }) => result))).flat();
}
