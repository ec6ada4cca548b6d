/** Starts again what a machine's restart, its rollback or the update of its container engine has stopped, and nothing else would start. */
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { startWorkloads } from '../../../engine/health/start-workloads.ts';
import { listDueStarts, listStartedByHand } from '../../../model/health/started-by-hand.ts';
import { listKnownWorkloads } from '../../../model/health/workload.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { HealthReading } from './read-baseline.ts';
import { buildAutostartKey, listBaselineWorkloads, type MachineHealthBaseline } from './recorded-baseline.ts';

/** Container engines mount the file system of each container while it runs. */
const engineMountPattern = /^\/run\/|\/(docker|containerd|containers)\/(.*\/)?[\da-f]{64}\b/;

/**
 * Nothing is started while a file system of the fstab is missing, and no container while any is, because an application would take the
 * empty folder for a new installation. A service may be what mounts the others.
 *
 * @returns True if it has started anything.
 */
export function startInterruptedWorkloads(
  { machine: title }: MachineStep,
  baseline: MachineHealthBaseline,
  { observation: { lists, workloads }, comparison }: HealthReading,
  context: RunContext,
): Promise<boolean> {
  const { mounts = [], lasting = [], nofailShares = [] } = baseline;
  const missing = mounts.filter((path) => lists['mounts']?.includes(path) !== true && !engineMountPattern.test(path));
  const lacksBootMount = missing.some((path) => lasting.includes(buildAutostartKey('mounts', path)) || nofailShares.includes(path));
  const all = listBaselineWorkloads(baseline);
  const interrupted = all
    .filter(({ kind }) => (kind === 'container' ? missing.length === 0 : !lacksBootMount))
    .filter(({ kind, name }) =>
      comparison.workloads.some(({ before, history }) => before?.kind === kind && before.name === name && history.wasRestarted),
    );
  const machine = { title, hostShell: getHostShell(context, title), start: lists['start']?.[0] ?? '' };
  const current = listKnownWorkloads(workloads);
  const due = listDueStarts(
    listStartedByHand(all).filter((one) => interrupted.includes(one)),
    current,
  );
  return startWorkloads(machine, { due, before: interrupted, current }, context);
}
