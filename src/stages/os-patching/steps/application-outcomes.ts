/** Judges and journals what an updater has done to its application, and starts the services that it has left down if that is safe. */
import { summarizeCommandOutput } from '../../../clients/core/command.ts';
import { startWorkloadCommand } from '../../../clients/linux/start-workload.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { hasChangedNothing, type UpdateCommandVerdict } from '../../../gates/machine-health/update-command-result.ts';
import type { ApplicationOutcome, PlannedApplication } from '../../../model/applications/application-record.ts';
import { isSameApplication } from '../../../model/applications/application.ts';
import { isRunning, type Workload } from '../../../model/health/workload.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { listApplications } from '../applications/find-applications.ts';
import type { EndedUpdateJob } from '../clients/update-job.ts';
import { compareHealth } from '../health/compare-health.ts';
import { observeMachine } from '../health/observe-machine.ts';
import { getRecordedLists } from '../health/recorded-baseline.ts';

export interface EndedUpdate {
  readonly application: PlannedApplication;
  readonly job: EndedUpdateJob;
  readonly verdict: UpdateCommandVerdict;
  /** The updater's own words. */
  readonly words: string;
  readonly canRollBack: boolean;
}

const resultsByVerdict = { ran: 'updated', partial: 'updated', unchanged: 'unchanged', declined: 'refused', failed: 'failed' } as const;

/** Old code must not meet data that a failed update has converted, so services are started only if the updater has changed nothing. */
export async function recordApplicationOutcome(step: MachineStep, ended: EndedUpdate, context: RunContext): Promise<ApplicationOutcome> {
  const { application, job, verdict, words, canRollBack } = ended;
  const { folder: _folder, ...planned } = application;
  const hostShell = getHostShell(context, step.machine);
  const stopped = await readStoppedServices(step, ended, context);
  const found = planned.kind === 'command' ? [] : valueOrDefault(await listApplications(hostShell), []);
  const installedAfter = found.find((one) => isSameApplication(one, planned))?.installed;
  const result = stopped.length > 0 && resultsByVerdict[verdict.kind] !== 'updated' ? 'failed' : resultsByVerdict[verdict.kind];
  if (!canRollBack && hasChangedNothing(verdict, job)) await startServices(step, stopped, context);
  const why = job.kind !== 'exited' && 'why' in verdict ? verdict.why : words;
  const outcome: ApplicationOutcome = {
    ...planned,
    result,
    ...omitUndefined({ installedAfter }),
    ...(result === 'failed' || result === 'refused' ? { why } : {}),
    ...(result === 'failed' && stopped.length === 0 && hasChangedNothing(verdict, job) ? { isUntouched: true } : {}),
    ...(stopped.length === 0 ? {} : { stoppedServices: stopped.map(({ name }) => name) }),
  };
  await context.record({ type: 'application.ended', subject: step.machine, outcome });
  return outcome;
}

/**
 * A successful update may have replaced a service, and after a restart some have not started yet. Containers count only after the owner's
 * own command has failed, because the Compose recipe watches its own, and the verification does so after a success.
 */
async function readStoppedServices(
  step: MachineStep,
  { application, verdict }: EndedUpdate,
  context: RunContext,
): Promise<readonly Workload[]> {
  const [hasSucceeded, countsContainers] = [verdict.kind === 'ran', application.kind === 'command' && verdict.kind === 'failed'];
  const baseline = getRecordedLists(step, context);
  const { workloads } = compareHealth(baseline, await observeMachine(getHostShell(context, step.machine), baseline));
  return workloads.flatMap(({ before, now, loss }) => {
    if (before === undefined || !isRunning(before) || loss === undefined || !('history' in loss) || !loss.history.wasSteady) return [];
    if (before.kind === 'container' && !countsContainers) return [];
    if (now?.state === 'failed' || (before.kind === 'container' && now?.state === 'restarting')) return before;
    return !loss.history.wasRestarted && (now === undefined ? !hasSucceeded : now.state === 'stopped') ? before : [];
  });
}

async function startServices({ machine: subject }: MachineStep, services: readonly Workload[], context: RunContext): Promise<void> {
  if (services.length === 0) return;
  const { shell, host } = getHostShell(context, subject);
  await context.record({ type: 'workloads.starting', subject, workloads: services.map(({ kind, name }) => ({ kind, name })) });
  for (const service of services) {
    const result = await shell.run(host, startWorkloadCommand(service));
    if (result.exitCode === 0) continue;
    const headline = `${service.name} could not be started again (${summarizeCommandOutput(result)})`;
    await context.record({ type: 'warned', subject, headline, advice: 'fix that, and start it by hand' });
  }
}
