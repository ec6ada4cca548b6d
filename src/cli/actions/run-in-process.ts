/** Executes a run in this process, and passes its events and outcome to the listeners. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { deleteRunRequest, deleteUnusedRunRequest } from '../../engine/service-options/run-request.ts';
import type { RunOptions } from '../../engine/run-execution/execute-run.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { localLockHolderDescription, startOrResumeRun } from '../../engine/start-and-resume/start-or-resume.ts';
import { isLimitedToDueWork } from '../../engine/start-and-resume/direct-start.ts';
import type { Requester } from '../../engine/requests/requester.ts';
import { findDrainedNode } from '../../engine/journal/drained-node.ts';
import { findUnfinishedRun } from '../../engine/stored-runs/stored-runs.ts';
import type { StateStore } from '../../ports/store.ts';
import { explainUnwritableDisk, RunStoppedByDiskError } from '../errors/error-messages.ts';
import type { RunCommandOutcome, StartRunOptions } from '../interfaces.ts';
import { remindOfPausedRun } from './notifications/drain-reminder.ts';
import { writeReportFiles } from './report-files.ts';
import type { CliActionDependencies } from './action-dependencies.ts';
import { getRunOutcome } from '../../engine/outcome/outcome.ts';
import { cmd } from '../../model/text/rich-text.ts';

export async function executeRunInProcess(
  runtime: Runtime,
  given: StartRunOptions,
  {
    stop,
    requested,
    requester,
    caller,
    listener,
    redact,
    warn,
  }: Pick<CliActionDependencies, 'listener' | 'redact' | 'warn'> & {
    readonly stop: AbortSignal;
    readonly requested: Pick<RunOptions, 'stages' | 'rebootOnly' | 'overrides'>;
    /** It is missing unless a command has started the service. */
    readonly requester: Requester | undefined;
    readonly caller: string | undefined;
  },
): Promise<RunCommandOutcome> {
  const isDirectStart = given.trigger.kind === 'operator' && requester === undefined;
  const isDueOnly = isDirectStart && (await isLimitedToDueWork(runtime, selectsWork(given, requested)));
  const options: StartRunOptions = isDueOnly ? { ...given, trigger: { kind: 'timer', isDirectStart } } : given;
  const origin = requester ?? (caller === undefined ? { isDirectStart: true as const } : { by: caller });
  const writeReport = async (run: string): Promise<void> => {
    const written = await writeReportFiles(runtime.ports.store, run, redact);
    options.onReport?.(written);
  };
  const outcome = await startOrResumeRun(
    { ...runtime, flushNotifications: () => listener.waitForPending() },
    {
      ...requested,
      only: options.nodes,
      trigger: options.trigger,
      // A command whose start came to nothing may have left its user and reason behind.
      ...(given.trigger.kind === 'timer' ? { by: 'the timer' } : origin),
      ...omitUndefined({ targets: options.targets, schedule: options.schedule, onWait: options.onWait }),
      stop,
      onEvent: (entry, state) => {
        options.onEvent(entry, state);
        listener.onEvent(entry, state);
      },
      onFindings: (findings, clusterState) => {
        listener.onClusterState(clusterState);
        options.onFindings(findings);
      },
      onRefusal: (finding) => options.onFindings([finding]),
      onMissedStart: (start) => {
        warn(`schedule ${start.schedule}: ${start.finding.headline}; ${start.finding.advice}`);
        listener.onMissedStart?.(start);
      },
      onReplaced: ({ run }) => writeReport(run),
      onClusterState: (clusterState) => listener.onClusterState(clusterState),
    },
  ).catch(async (error: unknown) => {
    await deleteUnusedRunRequest(runtime.ports.store, warn);
    const canResume = await hasRunToResume(runtime.ports.store);
    listener.onError(error, canResume);
    await listener.flush(stop.aborted);
    const explanation = canResume ? explainUnwritableDisk(error, cmd`proxroll resume`) : undefined;
    throw explanation === undefined ? error : new RunStoppedByDiskError(explanation);
  });
  if (outcome.kind === 'needs-operator') await remindOfPausedRun(runtime.ports, listener, outcome.state, 'timer-start', outcome.heldUp);
  else listener.onEnd(outcome, options.trigger.kind === 'timer');
  // The saved command-line options of the run (the run request) are kept if the run is, or may be, unfinished.
  const keepsRequest = ['leaving', 'paused', 'busy', 'held', 'needs-operator', 'not-due'].includes(outcome.kind);
  if (outcome.kind === 'blocked' && options.trigger.kind === 'timer') await deleteUnusedRunRequest(runtime.ports.store, warn);
  else if (!keepsRequest) await deleteRunRequest(runtime.ports.store);
  // If another process on this node holds the lock, the saved run request belongs to that process and must not be deleted.
  if (outcome.kind === 'busy' && outcome.holder !== localLockHolderDescription) await deleteUnusedRunRequest(runtime.ports.store, warn);
  if (outcome.kind === 'finished' || outcome.kind === 'paused' || outcome.kind === 'abandoned') await writeReport(outcome.state.run);
  if (outcome.kind !== 'finished' || getRunOutcome(outcome.state) !== 'finished') return outcome;
  const { plan } = outcome.state;
  return plan !== undefined && isEmptyPlan(plan) ? { kind: 'nothing-to-do', findings: [], plan } : outcome;
}

function selectsWork(
  { nodes, targets = [], schedule, trigger }: StartRunOptions,
  { stages = [], rebootOnly, overrides }: Pick<RunOptions, 'stages' | 'rebootOnly' | 'overrides'>,
): boolean {
  const { kind: _kind, ...wishes } = trigger;
  return (
    [nodes, targets, stages, Object.keys(wishes)].some(({ length }) => length > 0) || (schedule ?? rebootOnly ?? overrides) !== undefined
  );
}

/** `proxroll resume` refuses a drained node, and a run whose journal cannot be read. The error that is being reported says why. */
function hasRunToResume(store: StateStore): Promise<boolean> {
  return findUnfinishedRun(store).then(
    (run) => run !== undefined && findDrainedNode(run) === undefined,
    () => false,
  );
}
